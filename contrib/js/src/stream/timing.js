// SPDX-License-Identifier: Apache-2.0
// Pauses, timeouts and the detection of sleep. An AbortSignal ends each wait.
import {StatusError} from './status_error.js';

export const RETRY_MIN_MS = 500;
const RETRY_MAX_MS = 15_000;
const SILENCE_MS = 45_000; // a node sends something every 15 seconds
const TICK_MS = 1000;
const ASLEEP_MS = 10_000; // a tick that is so late shows that the device slept
const TIMER_MAX_MS = 2 ** 31 - 1;

/**
 * Returns a controller that also aborts when `parent` does.
 * @param {AbortSignal} parent
 */
export function childOf(parent) {
    const child = new AbortController();

    parent.addEventListener('abort', () => child.abort(),
        {signal: child.signal});
    if (parent.aborted) {
        child.abort();
    }
    return child;
}

/**
 * Resolves after `ms`, or when `signal` aborts.
 * @param {number} ms
 * @param {AbortSignal} signal
 * @returns {Promise<void>}
 */
export function sleep(ms, signal) {
    return new Promise((resolve) => {
        const wake = () => {
            clearTimeout(timer);
            signal.removeEventListener('abort', wake);
            resolve();
        };
        const timer = setTimeout(wake,
            signal.aborted ? 0 : Math.min(ms, TIMER_MAX_MS));

        signal.addEventListener('abort', wake);
    });
}

/** @param {unknown} error */
export function retryAfter(error) {
    return error instanceof StatusError ? Math.max(0, error.waitMs) : 0;
}

/**
 * @param {number} failures
 * @param {unknown} error
 */
export function backoff(failures, error) {
    const limit = Math.min(RETRY_MAX_MS, RETRY_MIN_MS * 2 ** failures);

    return retryAfter(error) + limit * (0.25 + 0.75 * Math.random());
}

/**
 * Calls `wake` when the page may have missed something. Its argument says that
 * the network may have changed, rather than that only the tab was hidden.
 * @param {(moved: boolean) => void} wake
 * @param {AbortSignal} signal
 */
export function watchWaking(wake, signal) {
    const look = () =>
        ({wall: Date.now(), run: performance.now(), hidden: document.hidden});
    let last = look();
    // No event reports a sleep. Most systems stop performance.now() during one.
    // On the others a tick is late, but so are those of any hidden tab.
    const timer = setInterval(() => {
        const before = last;

        last = look();
        if (last.wall - before.wall > ASLEEP_MS +
            (before.hidden || last.hidden ? last.run - before.run : TICK_MS)) {
            wake(true);
        }
    }, TICK_MS);

    signal.addEventListener('abort', () => clearInterval(timer));
    globalThis.addEventListener?.('online', () => wake(true), {signal});
    document.addEventListener('visibilitychange', () => {
        last.hidden = true;
        if (!document.hidden) {
            wake(false);
        }
    }, {signal});
}

/**
 * Aborts a request if `step` takes too long, as on a network that has gone.
 * @template T
 * @param {Promise<T>} step
 * @param {AbortController} request
 */
export function watched(step, request) {
    const timer = setTimeout(() => request.abort(), SILENCE_MS);

    return step.finally(() => clearTimeout(timer));
}
