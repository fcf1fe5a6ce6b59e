// SPDX-License-Identifier: Apache-2.0
// A sink as /sinks describes it, and what the list and the details both show.

import {badge, duration, el, labelOf, none} from '../kit/kit.js';
import {apiNote, channelLink, noted} from './cells.js';

/** @import {Content, Tone} from '../kit/kit.js' */
/**
 * @typedef {object} Blocking
 * @property {string} identifier
 * @property {string} channel
 * @property {number} status
 * @property {number} failures
 */
/**
 * The last four members come only with the action `show`.
 * @typedef {object} Sink
 * @property {string} name
 * @property {string} state
 * @property {string} reason
 * @property {string} [node]
 * @property {number} lag_ms
 * @property {number} delivered
 * @property {number} [confirmed]
 * @property {number} gaps
 * @property {number} parked
 * @property {string} from
 * @property {number} [last_success_ms]
 * @property {string[]} [channels]
 * @property {string} [api]
 * @property {string} [target]
 * @property {number} [next_try_ms]
 * @property {number} [blocked]
 * @property {Blocking[]} [blocking]
 * @property {Record<string, any>} [definition]
 */

/** @type {Record<string, Tone>} */
const TONES = {running: 'good', failing: 'bad', paused: 'warn',
    waiting: 'warn'};

/**
 * @param {Sink} sink
 * @returns {Tone}
 */
export function toneOf({state}) {
    return TONES[state] ?? 'plain';
}

/**
 * @param {Sink} sink
 * @returns {HTMLElement}
 */
export function stateBadge(sink) {
    return badge(labelOf(sink.state), toneOf(sink));
}

/**
 * @param {Sink} sink
 * @returns {string}
 */
export function lag({lag_ms: ms}) {
    return ms > 0 ? duration(ms) : 'None';
}

/**
 * @param {Sink} sink
 * @returns {Content}
 */
export function channelsOf({channels, api}) {
    return channels ? noted(el('div', 'names',
        channels.map((name) => channelLink(name, api))), apiNote(api)) : none();
}
