// SPDX-License-Identifier: Apache-2.0
// The header Retry-After (RFC 9110, 10.2.3), and the waits that it asks for.
/** @import {WeirError} from './errors.js' */

/**
 * NaN unless the text is a date in one of HTTP's three forms. All begin with
 * the weekday and are in GMT, which one of them does not say.
 * @param {string | null} text
 */
function parseDate(text) {
    return text && /^[A-Z][a-z]{2}/.test(text)
        ? Date.parse(text.replace(/( GMT)?$/, ' GMT')) : NaN;
}

/**
 * The wait that a response asks for, or 0. A date counts from the server's own
 * time if that can be read, because this machine's clock may be wrong.
 * @param {Headers} headers
 */
export function readRetryAfter(headers) {
    const text = headers.get('retry-after') ?? '';
    const ms = /^\d+$/.test(text) ? 1000 * Number(text)
        : parseDate(text) - (parseDate(headers.get('date')) || Date.now());

    return ms > 0 ? ms : 0;
}

// When one request may return to each node. A 429 slows the caller down, and
// any other error concerns only its node.
export class Holds {
    #all = 0;
    /** @type {Map<string, number>} */
    #nodes = new Map();

    /**
     * @param {string} url
     * @param {WeirError} error
     */
    add(url, {status, retryAfterMs}) {
        if (retryAfterMs && status === 429) {
            this.#all = Date.now() + retryAfterMs;
        } else if (retryAfterMs) {
            this.#nodes.set(url, Date.now() + retryAfterMs);
        }
    }

    /** @param {string} url */
    leftMs(url) {
        return Math.max(0,
            Math.max(this.#all, this.#nodes.get(url) ?? 0) - Date.now());
    }

    /**
     * The index of the node that may be asked first, counting from `start`.
     * @param {string[]} urls
     * @param {number} start
     */
    earliest(urls, start) {
        const turn = urls.map((_, n) => (start + n) % urls.length);
        const now = Date.now();
        /** @param {number} index */
        const at = (index) => Math.max(now, this.#nodes.get(urls[index]) ?? 0);

        return turn.reduce((best, it) => at(it) < at(best) ? it : best);
    }
}
