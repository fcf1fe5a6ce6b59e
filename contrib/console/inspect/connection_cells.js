// SPDX-License-Identifier: Apache-2.0
// The items of GET /connections, and what the list and the details both show.

import {badge, bytes, capitalized, el, labelOf, plural, soft}
    from '../kit/kit.js';
import {isolated, noted} from './cells.js';

/** @import {Content, Tone} from '../kit/kit.js' */
/**
 * @typedef {object} Subscription
 * @property {string} [id]
 * @property {string} channel
 * @property {string} [user]
 * @property {string} [filter] Its JSON, which may be cut short or hidden.
 * @property {number} [interval_ms]
 * @property {string} state
 * @property {number} subscribed_ms
 * @property {string} position
 * @property {number} behind
 */
/**
 * An open or closed connection, a subscription that ended, or a refusal.
 * @typedef {object} Connection
 * @property {string} order
 * @property {string} [id]
 * @property {string} state
 * @property {string} transport
 * @property {string} node
 * @property {string} address
 * @property {string} [user]
 * @property {string} [mode]
 * @property {string} [api]
 * @property {number} [opened_ms]
 * @property {number} [ended_ms]
 * @property {number} [age_ms]
 * @property {number} [expires_ms]
 * @property {number} [unsent_bytes]
 * @property {string} [paced_by]
 * @property {string} [reason]
 * @property {string} [message]
 * @property {number} [code]
 * @property {number} [count]
 * @property {string} [operation]
 * @property {string} [channel]
 * @property {number} [subscription_count]
 * @property {number} [subscriptions_omitted]
 * @property {Subscription[]} [subscriptions]
 */
/**
 * @typedef {object} Connections
 * @property {Connection[]} items
 * @property {string} [next]
 * @property {number} total
 * @property {number} [forgotten_ms]
 * @property {{node: string, reason: string}[]} missing
 */

const ORDINARY_ENDS = ['client_closed', 'unsubscribed', 'operator', 'shutdown',
    'stream_ended'];

/**
 * @param {Connection} item
 * @returns {HTMLElement}
 */
export function userName({user}) {
    return user ? isolated(user) : el('em', '', 'Unidentified');
}

/**
 * @param {Connection} item An open connection.
 * @returns {HTMLElement}
 */
function openStatus({subscriptions = [], unsent_bytes: unsent = 0,
    paced_by: limit}) {
    const replaying = subscriptions.filter(({state}) => state === 'replaying');
    const behind = Math.max(0, ...replaying.map((one) => one.behind));
    const notes = [limit && `By ${limit}`,
        behind > 0 && `${plural(behind, 'record')} behind`,
        unsent > 0 && `${bytes(unsent)} unsent`];

    return noted(limit ? badge('Paced', 'warn')
        : replaying.length > 0 ? badge('Replaying', 'info')
            : badge('Open', 'good'), notes.filter(Boolean).join(' · '));
}

/**
 * @param {Connection} item
 * @returns {Content} Its state, with the backlog or the reason.
 */
export function status(item) {
    const {state, reason = '', message = '', operation, count = 1} = item;

    if (state === 'open') {
        return openStatus(item);
    }
    if (state === 'paced') {
        return noted([badge('Paced', 'warn'),
            soft(` ${plural(count, 'delay')}`)], `By ${message}`);
    }
    /** @type {Tone} */
    const tone = state === 'refused' ? 'bad'
        : ORDINARY_ENDS.includes(reason) ? 'plain' : 'warn';
    const what = [operation && `${labelOf(operation)}:`,
        reason !== state &&
            (operation ? reason.replaceAll('_', ' ') : labelOf(reason))];

    return noted([badge(labelOf(state), tone), ' ',
        what.filter(Boolean).join(' '), count > 1 && soft(` (${count} times)`)],
    capitalized(message));
}
