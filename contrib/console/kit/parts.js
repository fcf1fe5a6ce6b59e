// SPDX-License-Identifier: Apache-2.0
// The small parts that pages are made of.

import {link} from './address.js';
import {button, copy, el, withAttributes} from './dom.js';
import {plural} from './format.js';

/** @import {Content} from './dom.js' */
/** @typedef {'good' | 'warn' | 'bad' | 'info' | 'plain'} Tone */

/** @type {Record<string, string>} The reasons that are unclear by themselves. */
const ABSENCES = {unsupported: 'older release', unlinked: 'no link',
    left: 'shut down'};

/**
 * @param {Content} text
 * @param {Tone} [tone]
 * @returns {HTMLElement}
 */
export function badge(text, tone = 'plain') {
    return el('span', `badge tone-${tone}`, text);
}

/**
 * @param {Tone} tone
 * @param {...Content} content
 * @returns {HTMLElement}
 */
export function banner(tone, ...content) {
    return el('div', `banner tone-${tone}`, content);
}

/**
 * @param {...Content} content
 * @returns {HTMLElement}
 */
export function soft(...content) {
    return el('span', 'soft', content);
}

/**
 * @param {Content} text
 * @returns {HTMLElement}
 */
export function code(text) {
    return el('code', '', text);
}

/**
 * @param {Content} text
 * @returns {HTMLElement}
 */
export function pre(text) {
    return el('pre', 'block', text);
}

/**
 * @param {string} text
 * @param {string} what Its name, such as "Identifier".
 * @returns {HTMLElement}
 */
export function copyable(text, what) {
    return withAttributes(button(text, () => copy(text, what), 'copyable'),
        {title: 'Copy'});
}

/**
 * @param {string} id
 * @returns {HTMLElement}
 */
export function nodeName(id) {
    return withAttributes(el('code', 'node', id.slice(0, 8)), {title: id});
}

/**
 * @param {string} id
 * @returns {HTMLElement}
 */
export function nodeLink(id) {
    return link(nodeName(id), 'cluster', {node: id});
}

/**
 * @param {{missing?: {node: string, reason: string, message?: string}[]}}
 *     response
 * @returns {HTMLElement | null} A warning, if any node did not respond.
 */
export function missing({missing: absent = []}) {
    const names = absent.map(({node, reason, message = ''}, i) => [
        i > 0 && ', ', nodeLink(node),
        withAttributes(el('span', '', ` (${ABSENCES[reason] ?? reason})`),
            {title: message})]);

    return absent.length === 0 ? null : banner('warn',
        el('strong', '', `${plural(absent.length, 'node')} did not respond: `),
        names, '. This page may be incomplete.');
}

/**
 * @param {string} title
 * @param {Content} [text]
 * @param {...Content} content
 * @returns {HTMLElement}
 */
export function empty(title, text, ...content) {
    return el('div', 'empty', el('strong', '', title),
        text ? el('p', '', text) : null, content);
}

/**
 * @param {Content} title
 * @param {...Content} content
 * @returns {HTMLElement}
 */
export function card(title, ...content) {
    return el('section', 'card', el('h3', '', title), content);
}

/**
 * @param {([string, Content] | null | undefined | false)[]} entries
 * @returns {HTMLElement}
 */
export function facts(entries) {
    return el('dl', 'facts', entries.map((entry) =>
        entry && (entry[1] ?? false) !== false &&
            el('div', '', el('dt', '', entry[0]), el('dd', '', entry[1]))));
}

/**
 * @param {{label: string, value: Content, note?: Content, tone?: Tone}[]} all
 * @returns {HTMLElement}
 */
export function tiles(all) {
    return el('dl', 'tiles', all.map(({label, value, note, tone = 'plain'}) =>
        el('div', `tone-${tone}`, el('dt', '', label),
            el('dd', 'figure', value), note ? el('dd', 'soft', note) : null)));
}
