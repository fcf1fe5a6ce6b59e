// SPDX-License-Identifier: Apache-2.0
// Pieces that several of these pages show, and the links between the pages.

import {code, el, link, withAttributes} from '../kit/kit.js';

/** @import {Content, View} from '../kit/kit.js' */

export const PAGE_ITEMS = 50;

/**
 * @param {View} view
 * @param {string[]} names
 * @returns {Record<string, string | null>} Those parameters of the address.
 */
export function paramsOf(view, names) {
    return Object.fromEntries(
        names.map((name) => [name, view.params.get(name)]));
}

/**
 * Adds a place for the result of an action, outside the page's polled region.
 * @param {View} view
 * @returns {(outcome: HTMLElement) => void} Shows a result there.
 */
export function outcomePlace(view) {
    const place = withAttributes(el('div', 'notice'), {role: 'status'});

    view.root.append(place);
    return (outcome) => {
        place.replaceChildren(outcome);
        place.scrollIntoView({block: 'nearest'});
    };
}

/**
 * @param {Content} main
 * @param {Content} [note] A smaller line below it.
 * @returns {HTMLElement}
 */
export function noted(main, note) {
    return el('div', 'noted', el('div', '', main),
        note ? el('small', '', note) : null);
}

/**
 * @param {string} text From a user. Right-to-left text in it must not reorder
 *     the words around it.
 * @returns {HTMLElement}
 */
export function isolated(text) {
    return el('bdi', '', text);
}

/**
 * @param {string | undefined} api
 * @returns {Content} Nothing for the default API.
 */
export function apiNote(api) {
    return api && api !== 'default'
        ? ['API ', link(code(api), 'apis', {api})] : null;
}

/**
 * @param {string} channel Or a wildcard.
 * @param {string} [api] Absent for the default API.
 * @returns {HTMLElement}
 */
export function channelLink(channel, api = 'default') {
    return link(code(channel), 'channels', {pattern: channel, api});
}

/**
 * @param {string} identifier
 * @returns {HTMLElement}
 */
export function eventLink(identifier) {
    return withAttributes(link(code(identifier), 'explain', {identifier}),
        {title: 'Look up this event'});
}
