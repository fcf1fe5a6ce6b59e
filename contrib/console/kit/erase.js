// SPDX-License-Identifier: Apache-2.0
// The button that erases a channel or an event, and the message that makes every
// tab of the console drop what it has loaded of those events.

import {confirm} from './confirm.js';
import {button, el, withAttributes} from './dom.js';
import {plural} from './format.js';
import {banner, code, nodeLink} from './parts.js';
import {PREFIX, isAdmin, remove} from './request.js';

/** @import {Content} from './dom.js' */
/**
 * @typedef {object} Target
 * @property {string} api
 * @property {string} channel Not a wildcard.
 * @property {string} [identifier] Without one, all events so far.
 */
/**
 * @typedef {object} Erasure
 * @property {{node: string, reason: string, message: string}[]} pending
 * @property {string[]} [not_found]
 * @property {string} [warning]
 */

const TOPIC = `${PREFIX}weir-erased`;
const announcements = new BroadcastChannel(TOPIC);

/**
 * @param {(target: Target) => void} forget Called after each erasure in any tab.
 * @param {AbortSignal} [signal]
 */
export function whenErased(forget, signal) {
    const listener = new BroadcastChannel(TOPIC);

    listener.addEventListener('message', ({data}) => forget(data));
    signal?.addEventListener('abort', () => listener.close());
}

/**
 * @param {Content} what
 * @param {Erasure} erasure
 * @returns {HTMLElement}
 */
function outcome(what, {pending, warning, not_found: notFound = []}) {
    const found = notFound.length === 0;

    return banner(pending.length > 0 || warning || !found ? 'warn' : 'good',
        found ? 'Erased ' : 'No node found ', what, '. ',
        pending.length > 0 && [
            el('strong', '', `Not confirmed by ${
                plural(pending.length, 'node')}, which may still serve it: `),
            pending.map(({node, message}, i) =>
                [i > 0 && ', ', nodeLink(node), ` (${message})`]), '. '],
        warning);
}

/**
 * @param {Target} target
 * @param {(outcome: HTMLElement) => void} show
 * @returns {HTMLElement | null} Null unless the session is an admin's.
 */
export function eraseButton(target, show) {
    const {api, channel, identifier} = target;
    const whole = !('identifier' in target);
    const what = () => [whole ? 'all events so far'
        : ['the event ', code(identifier)], ' of ', code(channel),
    api !== 'default' && [' in the API ', code(api)]];
    const ask = () => confirm({
        title: whole ? 'Erase this channel?' : 'Erase this event?',
        text: ['Every node erases ', what(), '. You cannot undo this. ' +
            'Clients, sinks and earlier backups keep what they have.'],
        action: 'Erase',
        danger: true,
        async run() {
            const erasure = await remove(
                `${api === 'default' ? '' : `/apis/${api}`}/event`,
                {channel, identifier});

            announcements.postMessage(target);
            show(outcome(what(), erasure));
        },
    });

    // A query omits an empty identifier, which would erase the whole channel.
    return isAdmin() && (whole || identifier) ? withAttributes(
        button('Erase…', ask),
        {'aria-label': `Erase ${whole ? channel : 'this event'}`}) : null;
}
