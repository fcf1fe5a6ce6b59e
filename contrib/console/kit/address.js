// SPDX-License-Identifier: Apache-2.0
// The addresses of pages: #/PATH?PARAMETERS. The fragment never reaches a server
// or a proxy's log, although filters may name users.

import {el} from './dom.js';

/** @import {Content} from './dom.js' */
/**
 * @typedef {Record<string, string | number | boolean | null | undefined>}
 *     Params
 */

/**
 * @param {Params} [params] Those without a value are left out.
 * @returns {string} Empty, or a query with its "?".
 */
export function query(params = {}) {
    const text = Object.entries(params)
        .filter(([, value]) => (value ?? '') !== '')
        .map(([name, value]) => `${name}=${encodeURIComponent(String(value))}`)
        .join('&').replaceAll('%2F', '/');

    return text && `?${text}`;
}

/**
 * @param {string} path
 * @param {Params} [params]
 * @returns {string}
 */
export function address(path, params) {
    return `#/${path}${query(params)}`;
}

/** @returns {{path: string, params: URLSearchParams}} */
export function here() {
    const [, path = '', rest = ''] =
        /^#\/([^?]*)(.*)$/.exec(location.hash) ?? [];

    return {path, params: new URLSearchParams(rest)};
}

/**
 * Shows a page. The current page is loaded again.
 * @param {string} path
 * @param {Params} [params]
 */
export function go(path, params) {
    const target = address(path, params);

    if (location.hash === target) {
        dispatchEvent(new HashChangeEvent('hashchange'));
    } else {
        location.hash = target;
    }
}

/**
 * @param {Content} content
 * @param {string} path
 * @param {Params} [params]
 * @returns {HTMLAnchorElement}
 */
export function link(content, path, params) {
    const made = el('a', '', content);

    made.href = address(path, params);
    return made;
}
