// SPDX-License-Identifier: Apache-2.0
// One connection: who it is, its subscriptions, what it was refused, and the
// button that closes it.

import {adminOnly, ago, badge, button, bytes, card, code, confirm, copyable,
    count, duration, el, empty, facts, labelOf, link, live, missing, moment,
    nameOf, nodeLink, none, post, table, toast} from '../kit/kit.js';
import {PAGE_ITEMS, channelLink, isolated, noted} from './cells.js';
import {status, userName} from './connection_cells.js';

/** @import {Content, View} from '../kit/kit.js' */
/** @import {Connection, Connections, Subscription}
 *     from './connection_cells.js' */

const POLL_MS = 3000;

/**
 * @param {Connection} item
 * @param {() => Promise<void>} refresh
 */
async function close(item, refresh) {
    if (await confirm({
        title: 'Close this connection?',
        text: ['The node disconnects ', el('strong', '', userName(item)),
            '. The client can connect again; revoke its credential to prevent ',
            'that.'],
        action: 'Close connection',
        danger: true,
        run: () => post('/connections/close', {id: item.id}),
    })) {
        toast('Connection closed');
        await refresh();
    }
}

/**
 * @param {Connection} item
 * @returns {Content}
 */
function clientCard(item) {
    const {user, api = 'default', address} = item;

    return card('Client', facts([
        ['User', user ? link(userName(item), 'connections',
            {user, state: 'all'}) : userName(item)],
        ['Authorization', item.mode && nameOf(item.mode)],
        item.expires_ms !== undefined &&
            ['Credential expiry', ago(item.expires_ms)],
        ['Address',
            link(code(address), 'connections', {address, state: 'all'})],
        ['Transport', nameOf(item.transport)],
        ['API', link(code(api), 'apis', {api})],
    ]));
}

/**
 * @param {Connection} item
 * @returns {Content}
 */
function connectionCard(item) {
    return card('Connection', facts([
        ['Status', status(item)],
        ['ID', item.id && copyable(item.id, 'Connection ID')],
        ['Node', nodeLink(item.node)],
        item.opened_ms !== undefined && ['Opened', moment(item.opened_ms)],
        item.ended_ms !== undefined && ['Ended', moment(item.ended_ms)],
        item.age_ms !== undefined && ['Duration', duration(item.age_ms)],
        ['Close code', item.code],
        item.unsent_bytes !== undefined &&
            ['Unsent output', bytes(item.unsent_bytes)],
    ]));
}

/**
 * @param {Connection} item
 * @param {Subscription} one
 * @returns {Content}
 */
function subscriptionState(item, {state}) {
    return item.state === 'open'
        ? badge(labelOf(state), state === 'live' ? 'good' : 'info')
        : badge(`Was ${state}`);
}

/**
 * @param {Connection} item
 * @param {Subscription} one
 * @returns {Content} Its own user, and its filter or interval.
 */
function notes(item, {user, filter, interval_ms: ms}) {
    const who = user && user !== item.user && ['as ', isolated(user)];
    const option = filter ? ['Filter ', isolated(filter)]
        : ms !== undefined && `Interval ${duration(ms)}`;

    return who && option ? [who, ' · ', option] : who || option;
}

/**
 * @param {View} view
 * @param {Connection} item
 * @returns {Content} Links to the subscriptions that one response cannot hold.
 */
function otherSubscriptions(view, item) {
    const {id, subscriptions = [], subscription_count: total = 0} = item;
    const skip = Number(view.params.get('skip'));
    const end = skip + subscriptions.length;

    return (skip > 0 || end < total) && el('div', 'paging',
        el('span', '', `${count(subscriptions.length)} of ${count(total)}`),
        skip > 0 && link('First', view.path, {id}),
        end < total && item.state === 'open' &&
            link('Next', view.path, {id, skip: end}));
}

/**
 * @param {View} view
 * @param {Connection} item
 * @returns {Content}
 */
function subscriptionsCard(view, item) {
    return card('Subscriptions', table({
        label: 'Subscriptions',
        rows: item.subscriptions ?? [],
        key: (one) => one.id ?? one.channel,
        empty: empty('No subscriptions', item.state === 'open'
            ? 'This client receives no events.' : 'None was open at the end.'),
        columns: [
            {title: 'Channel', cell: (one) => noted(
                channelLink(one.channel, item.api), notes(item, one))},
            {title: 'ID', wide: true,
                cell: (one) => one.id ? code(one.id) : none()},
            {title: 'State', cell: (one) => subscriptionState(item, one)},
            {title: 'Subscribed', cell: (one) => moment(one.subscribed_ms)},
            {title: 'Log position', numeric: true,
                cell: (one) => count(one.position)},
            {title: 'Records behind', numeric: true,
                cell: (one) => count(one.behind)},
        ],
    }), otherSubscriptions(view, item));
}

/**
 * @param {Connection[]} rows
 * @returns {Content}
 */
function historyCard(rows) {
    const label = 'Refusals and ended subscriptions';

    return rows.length > 0 && card(label, table({
        label,
        rows,
        key: (row) => row.order,
        columns: [
            {title: 'What happened', cell: status},
            {title: 'Channel', cell(row) {
                const channel = row.channel ?? row.subscriptions?.[0]?.channel;

                return channel ? channelLink(channel, row.api) : none();
            }},
            {title: 'When', numeric: true, cell: (row) => ago(row.ended_ms)},
        ],
    }));
}

/**
 * @param {View} view
 * @param {Connections[]} lists The open connection, and its records.
 * @param {() => Promise<void>} refresh
 * @returns {Content}
 */
function draw(view, [open, ended], refresh) {
    // It is in both lists if it closed between the two requests.
    const item = ended.items.find(({state}) => state === 'closed') ??
        open.items[0];
    const others = ended.items.filter((one) => one !== item);
    const {user} = item ?? others[0] ?? {};

    if (!item && others.length === 0) {
        return [missing(open), el('div', 'table', empty(
            'No node knows this connection',
            'A node keeps only its latest closed connections, and forgets ' +
            'them when it restarts.'))];
    }
    return [
        !item && missing(open),
        el('div', 'pair', clientCard(item ?? others[0]),
            item && connectionCard(item)),
        el('div', 'row spread',
            user && link('Look up an event for this user', 'explain', {user}),
            item?.state === 'open' && adminOnly(button('Close connection',
                () => close(item, refresh), 'danger'))),
        item && subscriptionsCard(view, item),
        historyCard(others),
    ];
}

/**
 * @param {View} view
 * @param {string} id
 */
export function showConnection(view, id) {
    const params = {id, skip: view.params.get('skip'), limit: PAGE_ITEMS};

    view.setTitle('Connection', true);
    view.root.append(live(view, {
        // In this order, a connection that closes meanwhile is not missed.
        load: async (get) => [
            await get('/connections', {...params, state: 'open'}),
            await get('/connections', {...params, state: 'ended'})],
        draw: (lists, refresh) => draw(view, lists, refresh),
        everyMs: POLL_MS,
    }));
}
