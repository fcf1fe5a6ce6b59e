// SPDX-License-Identifier: Apache-2.0
// The list of the cluster's connections: open, closed and refused.

import {ago, apiField, code, count, el, empty, filters, link, live, missing,
    moment, nameOf, nodeName, none, paging, soft, table} from '../kit/kit.js';
import {PAGE_ITEMS, apiNote, channelLink, noted, paramsOf} from './cells.js';
import {showConnection} from './connection.js';
import {status, userName} from './connection_cells.js';

/** @import {Column, Content, Field, Page, View} from '../kit/kit.js' */
/** @import {Connection, Connections} from './connection_cells.js' */

const POLL_MS = 5000;
const CHANNELS_SHOWN = 3;
const FILTERS = ['user', 'channel', 'address', 'node', 'api'];
const STATES = [['', 'Open'], ['closed', 'Closed'], ['refused', 'Refused'],
    ['paced', 'Paced'], ['unsubscribed', 'Unsubscribed'], ['all', 'All']];

/** @type {Record<string, string>} */
const NOUNS = {open: 'connection', closed: 'connection', refused: 'refusal'};

/**
 * @param {View} view
 * @returns {Field[]}
 */
function fields(view) {
    return [
        {name: 'state', label: 'State', options: STATES},
        {name: 'user', label: 'User', placeholder: 'Subject or key ID'},
        {name: 'channel', label: 'Channel', placeholder: '/chat/*', mono: true},
        {name: 'address', label: 'Address', placeholder: '10.0.0.0/8',
            mono: true},
        // Nobody types a node's ID; it comes with a link.
        ...view.params.has('node')
            ? [{name: 'node', label: 'Node', mono: true}] : [],
        apiField(),
    ];
}

/**
 * @param {Connection} item
 * @returns {Content}
 */
function channels({channel, subscriptions = [], api, ...item}) {
    const names = channel ? [channel] : subscriptions.map((one) => one.channel);
    const more = Math.max(0, names.length - CHANNELS_SHOWN) +
        (item.subscriptions_omitted ?? 0);

    return noted(names.length + more === 0 ? none() : el('div', 'names',
        names.slice(0, CHANNELS_SHOWN).map((name) => channelLink(name, api)),
        more > 0 && soft(`and ${count(more)} more`)), apiNote(api));
}

/**
 * @param {View} view
 * @param {string} state
 * @returns {Column<Connection>[]}
 */
function columns(view, state) {
    const current = paramsOf(view, ['state', ...FILTERS]);

    return [
        {title: 'User', cell: (item) => noted(
            item.id && !(item.state === 'paced' && item.transport === 'http')
                ? link(userName(item), view.path, {id: item.id})
                : userName(item),
            [item.transport, item.mode ?? ''].filter(Boolean).map(nameOf)
                .join(' · '))},
        {title: 'Status', cell: status, wide: state !== 'open'},
        {title: 'Channels', cell: channels, wide: true},
        {title: 'Address', cell: (item) => code(item.address)},
        {title: 'Node', cell: ({node}) =>
            link(nodeName(node), view.path, {...current, node})},
        {title: state === 'open' ? 'Connected' : 'When', numeric: true,
            cell: (item) => ago(item.state === 'open' ? item.opened_ms
                : item.ended_ms)},
    ];
}

/**
 * @param {View} view
 * @param {string} state
 * @returns {Content}
 */
function nothingFound(view, state) {
    const filtered = FILTERS.some((name) => view.params.get(name));

    if (state !== 'open') {
        return empty(filtered ? 'No record matches' : 'Nothing is recorded',
            'Each node keeps its latest closed connections, refusals and ' +
            'paced clients in memory, until it restarts.');
    }
    return empty(
        filtered ? 'No open connection matches' : 'No client is connected',
        'A client may have disconnected, or may have been refused.',
        link('Include closed and refused connections', view.path,
            {...paramsOf(view, FILTERS), state: 'all'}));
}

/**
 * @param {View} view
 * @param {string} state
 * @param {Connections} list
 * @returns {Content}
 */
function draw(view, state, list) {
    const user = view.params.get('user');

    return [
        missing(list),
        table({label: 'Connections', columns: columns(view, state),
            rows: list.items, key: (item) => item.order,
            empty: nothingFound(view, state)}),
        paging(view, list, NOUNS[state] ?? 'record'),
        state !== 'open' && list.forgotten_ms !== undefined &&
            el('p', 'footnote', 'The nodes have discarded some records from ',
                moment(list.forgotten_ms), ' and earlier.'),
        user !== null && el('p', 'footnote',
            link('Look up the events of this user', 'explain', {user})),
    ];
}

/** @type {Page} */
export const connections = {
    path: 'connections',
    title: 'Connections',
    show(view) {
        const id = view.params.get('id');
        const state = view.params.get('state') || 'open';

        if (id) {
            showConnection(view, id);
            return;
        }
        view.describe('WebSockets and event streams on all nodes, newest first.');
        view.root.append(filters(view, fields(view)), live(view, {
            load: (get) => get('/connections', {state, limit: PAGE_ITEMS,
                ...paramsOf(view, [...FILTERS, 'after'])}),
            draw: (list) => draw(view, state, list),
            everyMs: POLL_MS,
        }));
    },
};
