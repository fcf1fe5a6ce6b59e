// SPDX-License-Identifier: Apache-2.0
// The cluster's nodes: as a table, their links as a matrix, and one in detail.

import {badge, bytes, card, code, copyable, count, duration, el, facts, labelOf,
    link, moment, nodeLink, none, plural, soft, table} from '../kit/kit.js';
import {behind, recent, reporters} from './samples.js';

/** @import {Column, Content, Tone} from '../kit/kit.js' */
/** @import {Capacity, Member, Reporter, Stats} from './samples.js' */

/** @type {Record<string, Tone>} */
const TONES = {alive: 'good', suspect: 'warn', dead: 'bad'};

/**
 * @param {number} ms A percentile.
 * @returns {string} The histograms resolve nothing outside of these bounds.
 */
export function latencyText(ms) {
    return ms < 1 ? '< 1 ms' : ms >= 5000 ? '> 5 s' : duration(ms);
}

/**
 * @param {Member} member
 * @returns {Content}
 */
function state(member) {
    const trouble = member.responded ? member.readiness !== 'ok' && 'not ready'
        : member.state === 'alive' && 'no response';

    return [badge(member.state, TONES[member.state]), ' ',
        trouble && badge(trouble, 'warn'),
        member.state !== 'alive' && soft(`for ${duration(member.since_ms)}`)];
}

/**
 * @param {{ms: number, events: number} | null} lag
 * @returns {Content}
 */
function lagText(lag) {
    if (lag === null) {
        return none();
    }
    return lag.ms === 0 ? soft('up to date') : [
        el('strong', 'behind', `${duration(lag.ms)} behind`),
        el('small', 'below', `at most ${plural(lag.events, 'event')}`)];
}

/**
 * @param {Record<string, number>} gauges
 * @param {string} name Of a gauge that has a limit, NAME_max.
 * @param {(value: number) => string} format
 * @returns {Content}
 */
function used(gauges, name, format) {
    const limit = gauges[`${name}_max`];

    return [format(gauges[name]), limit > 0 && soft(` of ${format(limit)}`)];
}

/**
 * @param {string} title
 * @param {(node: Reporter) => Content} cell
 * @param {boolean} [numeric]
 * @returns {Column<Member>} A column that only responding nodes can fill.
 */
function reported(title, cell, numeric = true) {
    return {title, numeric, cell: (one) => one.responded ? cell(one) : none()};
}

/**
 * @param {Stats} stats
 * @returns {HTMLElement}
 */
export function nodeTable(stats) {
    return card('Nodes', table({
        label: 'Nodes',
        rows: stats.nodes,
        key: ({node}) => node,
        columns: [
            {title: 'Node', cell: (one) => [nodeLink(one.node), ' ',
                one.self && badge('this node'),
                el('small', 'below', [one.responded && one.host, one.address]
                    .filter(Boolean).join(' · '))]},
            {title: 'State', cell: (one) => state(one)},
            {title: 'Replication', cell: (one) => lagText(behind(stats, one))},
            reported('Version', ({version}) => version, false),
            reported('Uptime', (one) => duration(one.uptime_ms)),
            reported('Connections', ({node, gauges}) =>
                link(count(gauges.connections_open), 'connections', {node})),
            reported('Subscriptions',
                ({gauges}) => count(gauges.subscriptions_open)),
            reported('Publish p99', ({node}) => {
                const ms = recent(node).percentile('publish', 0.99);

                return ms === null ? none() : latencyText(ms);
            }),
            reported('Memory',
                ({gauges}) => bytes(gauges.process_resident_memory_bytes)),
            reported('Free disk', ({gauges}) => bytes(gauges.disk_free_bytes)),
        ],
    }));
}

/**
 * @param {Reporter} from
 * @param {Member} to
 * @returns {Content}
 */
function linkCell(from, to) {
    const peer = from.peers.find(({node}) => node === to.node);

    if (from.node === to.node) {
        return none();
    }
    if (peer?.link !== 'open') {
        return badge('no link', to.state === 'left' ? 'plain' : 'bad');
    }
    return [badge('open', 'good'), ' ',
        peer.lag_ms ? duration(peer.lag_ms) : '< 1 ms',
        peer.behind_ms ? el('small', 'below behind',
            `${duration(peer.behind_ms)} behind`) : null];
}

/**
 * @param {Stats} stats
 * @param {string | null} id Only the links from this node.
 * @returns {Content}
 */
export function linkTable(stats, id) {
    const rows = reporters(stats, id);

    return stats.nodes.length > 1 && rows.length > 0 && card('Links',
        el('p', 'soft', 'The round-trip time of each link, and how far the ' +
            'other node is behind.'),
        table({
            label: 'Links',
            rows,
            key: ({node}) => node,
            columns: [
                {title: 'From', cell: ({node}) => nodeLink(node)},
                ...stats.nodes.map((to) => ({
                    title: `To ${to.node.slice(0, 8)}`,
                    cell: (/** @type {Reporter} */ from) => linkCell(from, to),
                })),
            ],
        }));
}

/**
 * @param {Reporter} node
 * @returns {HTMLElement}
 */
function resources({node, gauges}) {
    return card('Resources', facts([
        ['Connections', [link(count(gauges.connections_open),
            'connections', {node}),
        soft(` of ${count(gauges.connections_max)}`)]],
        ['Subscriptions', count(gauges.subscriptions_open)],
        ['Memory', bytes(gauges.process_resident_memory_bytes)],
        ['Free disk', [bytes(gauges.disk_free_bytes),
            soft(` of ${bytes(gauges.disk_size_bytes)}`)]],
        ['Log', [used(gauges, 'log_window_bytes', bytes),
            soft(`, ${plural(gauges.log_events, 'event')}`)]],
        ['Log index', used(gauges, 'log_index_bytes', bytes)],
        ['Publish queue', used(gauges, 'queue_bytes', bytes)],
        ['Unsent to clients', bytes(gauges.unsent_bytes)],
    ]));
}

/**
 * @param {Stats} stats
 * @param {Member} one
 * @returns {HTMLElement}
 */
export function nodeDetail(stats, one) {
    const clock = one.clock_ms;

    return el('div', 'pair', card('Node', facts([
        ['ID', copyable(one.node, 'Node ID')],
        ['State', state(one)],
        ['Replication', lagText(behind(stats, one))],
        one.responded && ['Host', one.host],
        one.responded && ['Version', one.version],
        one.responded && ['Started', [moment(one.started_ms),
            soft(`, up for ${duration(one.uptime_ms)}`)]],
        one.address !== '' && ['Peer address', code(one.address)],
        one.urls?.length ? ['Client URLs',
            one.urls.map((url) => el('div', '', code(url)))] : null,
        clock ? ['Clock offset',
            `${clock < 0 ? '−' : '+'}${duration(Math.abs(clock))}`] : null,
    ])), one.responded && resources(one));
}

/**
 * @param {Capacity} entry
 * @returns {Content}
 */
function capacityUse({unit, used: value, limit, expires_ms: expires}) {
    const format = unit === 'bytes' ? bytes : count;

    if (expires !== undefined) {
        return ['Valid until ', new Date(expires).toISOString().slice(0, 10)];
    }
    return unit === 'seconds'
        ? [`Keeps ${duration(limit * 1000)}`,
            soft(` of ${duration(value * 1000)}`)]
        : [format(value), soft(` of ${format(limit)}`)];
}

/**
 * @param {Reporter} node
 * @returns {Content}
 */
export function capacityTable({capacity, capacity_omitted: omitted}) {
    return card('Capacity', table({
        label: 'Capacity',
        rows: capacity,
        key: ({resource, name}) => `${resource} ${name}`,
        columns: [
            {title: 'Resource', cell: ({resource, name}) =>
                [labelOf(resource), name !== undefined && [' ', code(name)]]},
            {title: 'Use', cell: capacityUse},
            {title: 'State', cell: ({warning}) =>
                warning ? badge('warning', 'warn') : soft('ok')},
        ],
    }), omitted ? el('p', 'footnote', `${omitted} more did not fit.`) : null);
}
