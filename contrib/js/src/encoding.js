// SPDX-License-Identifier: Apache-2.0
// Converts the application's values to what a server expects.

export const SMALL_BYTES = 4096;
/** @type {Record<string, number>} */
const HISTORY_MAX = {limit: 1000, wait: 60};

/**
 * 'http://host:1/event/' -> 'http://host:1'
 * @param {string} text
 */
export function baseUrl(text) {
    const url = new URL(text);

    url.protocol = {'ws:': 'http:', 'wss:': 'https:'}[url.protocol] ??
        url.protocol;
    return url.origin + url.pathname.replace(/(\/event)?(\/realtime)?\/*$/, '');
}

/** @param {string} text */
export function base64url(text) {
    const bytes = new TextEncoder().encode(text);

    return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''))
        .replace(/\+/g, '-').replace(/\//g, '_').replace(/=/g, '');
}

/**
 * Omits the options that are undefined, null or NaN, so that defaults apply.
 * @param {object} [options]
 * @returns {Record<string, any>}
 */
export function given(options) {
    return Object.fromEntries(Object.entries(options ?? {}).filter(
        ([, it]) => it !== undefined && it !== null && !Number.isNaN(it)));
}

/**
 * Translates the options of a replay or of history() for the server.
 * @param {object} [options]
 * @returns {[string, any][]}
 */
export function position(options) {
    return Object.entries(given(options)).filter(([, it]) => it !== false)
        .map(([name, value]) => {
            if (value === Infinity && ['last', 'seconds'].includes(name)) {
                return ['all', true];
            }
            return [name, value === Infinity ? HISTORY_MAX[name] ?? value
                : value.toJSON?.() ?? value];
        });
}

/** @param {string} text */
export function utf8Length(text) {
    return /[^\0-\x7f]/.test(text) ? new TextEncoder().encode(text).length
        : text.length;
}

// randomUUID is not there on pages that came over plain HTTP from elsewhere
// than this machine.
export function uuid() {
    if (typeof globalThis.crypto?.randomUUID === 'function') {
        return crypto.randomUUID();
    }
    const random = globalThis.crypto
        ? crypto.getRandomValues(new Uint8Array(16))
        : Uint8Array.from({length: 16}, () => Math.random() * 256);

    return Array.from(random, (n) => n.toString(16).padStart(2, '0')).join('');
}
