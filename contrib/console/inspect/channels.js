// SPDX-License-Identifier: Apache-2.0
// The cluster's channels, by name or busiest first.

import {ago, apiField, bytes, code, count, duration, el, empty, eraseButton,
    filters, isAdmin, link, live, missing, none, paging, plural, table,
    withAttributes} from '../kit/kit.js';
import {PAGE_ITEMS, apiNote, noted, outcomePlace, paramsOf} from './cells.js';

/** @import {Column, Content, Page, View} from '../kit/kit.js' */
/**
 * A wildcard that somebody subscribes to has only the first four members.
 * @typedef {object} Channel
 * @property {string} api
 * @property {string} channel
 * @property {boolean} wildcard
 * @property {number} subscribers
 * @property {number} [wildcard_subscribers]
 * @property {number} [events]
 * @property {number} [bytes]
 * @property {boolean} [bytes_exact]
 * @property {number} [last_event_ms]
 * @property {number} [events_per_second]
 * @property {number} [bytes_per_second]
 */
/**
 * @typedef {object} Channels
 * @property {Channel[]} items
 * @property {string} [next]
 * @property {number} total
 * @property {boolean} total_exact
 * @property {number} [window_ms]
 * @property {boolean} [sampled]
 * @property {{node: string, reason: string}[]} missing
 */

// A page by name makes every node scan all its channels.
const BY_NAME_POLL_MS = 15000;
const BY_RATE_POLL_MS = 2000;

/**
 * @param {Channel} row
 * @returns {Content}
 */
function subscribers(row) {
    const {channel, api, wildcard_subscribers: covering = 0} = row;
    const total = row.subscribers + covering;

    return total === 0 ? '0' : el('div', 'tally',
        withAttributes(link(count(total), 'connections', {channel, api}),
            {'aria-label': `${plural(total, 'subscriber')} of ${channel}`}),
        covering > 0 && el('small', '', `${count(covering)} by wildcard`));
}

/**
 * @param {Channel[]} rows
 * @returns {Column<Channel>}
 */
function rateColumn(rows) {
    const max = Math.max(0.1,
        ...rows.map((row) => row.events_per_second ?? 0));

    return {title: 'Events per second', wide: true,
        cell: ({events_per_second: value = 0, bytes_per_second: flow = 0}) =>
            el('div', 'rate', withAttributes(el('progress'),
                {max, value, 'aria-hidden': 'true'}),
            el('span', '', value.toLocaleString('en',
                {minimumFractionDigits: 1})),
            el('small', '', `${bytes(flow)}/s`))};
}

/**
 * @param {Channel[]} rows
 * @param {boolean} byRate
 * @param {(outcome: HTMLElement) => void} tell
 * @returns {Column<Channel>[]}
 */
function columns(rows, byRate, tell) {
    /** @type {Column<Channel>} */
    const erase = {title: '', cell: ({api, channel, wildcard}) =>
        !wildcard && eraseButton({api, channel}, tell)};

    return [
        {title: 'Channel',
            cell: (row) => noted(code(row.channel), apiNote(row.api))},
        ...byRate ? [rateColumn(rows)] : [],
        {title: 'Subscribers', numeric: true, cell: subscribers},
        {title: 'Retained events', numeric: true,
            cell: (row) => row.wildcard ? none() : count(row.events ?? 0)},
        {title: 'Retained size', numeric: true,
            cell: (row) => row.wildcard ? none()
                : (row.bytes_exact ? '' : '~') + bytes(row.bytes ?? 0)},
        {title: 'Last event', numeric: true,
            cell: (row) => ago(row.last_event_ms)},
        {title: '', cell: ({channel, api}) => withAttributes(
            link('Watch', 'pubsub', {channel, api}),
            {'aria-label': `Watch ${channel}`})},
        ...isAdmin() ? [erase] : [],
    ];
}

/**
 * @param {View} view
 * @param {Channels} list
 * @returns {Content}
 */
function nothingFound(view, {window_ms: windowMs}) {
    if (windowMs) {
        return empty('No recent events',
            `No matching channel had an event in the last ${
                duration(windowMs)}.`,
            link('List channels by name', view.path,
                paramsOf(view, ['pattern', 'api'])));
    }
    return empty(view.params.get('pattern') || view.params.get('api')
        ? 'No channel matches' : 'No channels yet',
    'A channel is listed while it has retained events or subscribers.',
    !view.params.get('events') && link('Include expired events', view.path,
        {...paramsOf(view, ['pattern', 'api']), events: 'stored'}));
}

/**
 * @param {View} view
 * @param {Channels} list
 * @param {(outcome: HTMLElement) => void} tell
 * @returns {Content}
 */
function draw(view, list, tell) {
    const {items, window_ms: windowMs, sampled} = list;
    const notes = items.length === 0 ? [] : [
        windowMs && `Rates are averages of the last ${duration(windowMs)}.`,
        sampled && 'They come from a sample, so quiet channels may be absent.',
        !windowMs && !list.total_exact && 'The total is a lower bound.',
        'Sinks count as subscribers.'];

    return [
        missing(list),
        table({label: 'Channels',
            columns: columns(items, Boolean(windowMs), tell),
            rows: items, key: (row) => row.api + row.channel,
            empty: nothingFound(view, list)}),
        !windowMs && paging(view, list, 'channel'),
        notes.length > 0 &&
            el('p', 'footnote', notes.filter(Boolean).join(' ')),
    ];
}

/** @type {Page} */
export const channels = {
    path: 'channels',
    title: 'Channels',
    show(view) {
        const byRate = view.params.get('order') === 'rate';
        const tell = outcomePlace(view);

        view.describe('Channels with events or subscribers, on any node.');
        view.root.append(filters(view, [
            {name: 'pattern', label: 'Channel or wildcard', mono: true,
                wide: true, placeholder: '/chat/*'},
            {name: 'order', label: 'Order',
                options: [['', 'By name'], ['rate', 'Busiest first']]},
            {name: 'events', label: 'Events',
                options: [['', 'Retained'], ['stored', 'Also expired']]},
            apiField(),
        ]), live(view, {
            load: (get) => get('/channels', {limit: PAGE_ITEMS,
                channel: view.params.get('pattern'),
                events: view.params.get('events') || 'retained',
                ...paramsOf(view, ['api', 'order', 'after'])}),
            draw: (list) => draw(view, list, tell),
            everyMs: byRate ? BY_RATE_POLL_MS : BY_NAME_POLL_MS,
        }));
    },
};
