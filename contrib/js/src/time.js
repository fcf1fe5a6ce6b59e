// SPDX-License-Identifier: Apache-2.0
// Timers, and the delays that several modules share.

export const FIRST_RETRY_MS = 200;
export const RETRY_MS = 500; // doubled with each failure, up to:
export const RETRY_MS_MAX = 30000;
export const WAITING_PROBE_MS = 4000; // of silence, while a request waits
export const PROBE_TIMEOUT_MS = 5000; // doubled after each timeout
export const FAST_MS = 1000; // a response within this time has met no backlog
export const TICK_MS = 1000;

/** @typedef {ReturnType<typeof setTimeout> | undefined} Timer */

/**
 * Rejects on the signal, even if the promise never settles.
 * @template T
 * @param {Promise<T>} promise
 * @param {AbortSignal} signal
 * @returns {Promise<T>}
 */
export function abortable(promise, signal) {
    return new Promise((resolve, reject) => {
        const abort = () => reject(signal.reason);

        promise.then(resolve, reject)
            .then(() => signal.removeEventListener('abort', abort));
        if (signal.aborted) {
            abort();
        }
        signal.addEventListener('abort', abort);
    });
}

/**
 * setTimeout() fires at once for a delay of over 24 days.
 * @param {(value: void) => void} call
 * @param {number} ms
 */
export function later(call, ms) {
    return setTimeout(call, Math.min(ms, 2 ** 31 - 1));
}

/**
 * @param {number} ms
 * @param {AbortSignal} signal
 */
export function pause(ms, signal) {
    /** @type {Timer} */
    let timer;

    return abortable(new Promise((resolve) => timer = later(resolve, ms)),
        signal).finally(() => clearTimeout(timer));
}
