// SPDX-License-Identifier: Apache-2.0
// Calls the application's listeners, and warns on the console.
/** @import * as api from '../weir.js' */
/** @import {WeirError} from './errors.js' */
import {quote} from './errors.js';

export const WARN_MS = 60000; // between two warnings about retries of one kind
const CLOSE_TOO_SLOW = 1008;

/**
 * Calls a listener without waiting for it. Its error is reported as uncaught,
 * or printed where that would end a Node process.
 * @param {() => unknown} listener
 */
export function notify(listener) {
    /** @type {(error: unknown, ...events: string[]) => void} */
    const report = (error, ...events) => {
        const {process} = globalThis;

        if (events.some((name) => process?.listenerCount?.(name) !== 0)) {
            throw error;
        }
        console.error('weir: a listener failed:', error);
    };

    try {
        Promise.resolve(listener()).catch((error) =>
            report(error, 'unhandledRejection', 'uncaughtException'));
    } catch (error) {
        queueMicrotask(() => report(error, 'uncaughtException'));
    }
}

// Tells the application of retries, and of other trouble that fails no call.
export class Reporter {
    #onRetry;
    /** @type {Map<string, number>} */
    #quietUntil = new Map();

    /** @param {api.Options['onRetry']} onRetry */
    constructor(onRetry) {
        this.#onRetry = onRetry;
    }

    /**
     * @param {string} topic
     * @param {string} text
     * @param {number} quietMs Until the next warning on this topic.
     */
    warn(topic, text, quietMs = Infinity) {
        if (Date.now() >= (this.#quietUntil.get(topic) ?? 0)) {
            this.#quietUntil.set(topic, Date.now() + quietMs);
            console.warn(`weir: ${text}`);
        }
    }

    /**
     * A single failure is routine, and gets no warning unless it is a timeout.
     * @param {WeirError} error
     * @param {api.Retry} retry
     * @param {unknown} [told] Another listener gets the error.
     */
    retry(error, retry, told) {
        const {operation, channel, attempt} = retry;
        const cause = error.cause?.cause?.message; // behind "fetch failed"

        if (this.#onRetry) {
            notify(() => this.#onRetry?.(error, retry));
        } else if (!told &&
            (attempt > 1 || error.silent || error.code === CLOSE_TOO_SLOW)) {
            this.warn(operation, `retrying ${operation}` +
                `${channel ? ` ${quote(channel)}` : ''}: ${error.message}` +
                (cause ? ` (${cause})` : ''), WARN_MS);
        }
    }
}
