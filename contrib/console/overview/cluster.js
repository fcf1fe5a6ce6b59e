// SPDX-License-Identifier: Apache-2.0
// The cluster page: health, totals, nodes, plots and links. With the parameter
// `node`, the same for one node.

import {badge, banner, count, duration, el, empty, link, live, none, plural,
    tiles} from '../kit/kit.js';
import {capacityTable, latencyText, linkTable, nodeDetail, nodeTable}
    from './nodes.js';
import {plots} from './plot.js';
import {POLL_MS, record, reporters, steps} from './samples.js';

/** @import {Content, Page} from '../kit/kit.js' */
/** @import {Plot} from './plot.js' */
/** @import {Problem, Stats, Step} from './samples.js' */

/**
 * @param {number} value
 * @returns {string} Such as 0.5, 120 or 35K.
 */
function amount(value) {
    return value.toLocaleString('en', value >= 10000
        ? {notation: 'compact', maximumSignificantDigits: 3}
        : {maximumFractionDigits: value < 10 ? 1 : 0});
}

/**
 * @param {number} ms
 * @returns {string} Never rounded to minutes, so that the labels stay exact.
 */
function timeAxis(ms) {
    return ms < 1000 ? `${ms} ms` : `${count(ms / 1000)} s`;
}

/**
 * @param {string} title
 * @param {string} name Of the histogram.
 * @param {string} idle
 * @returns {Plot}
 */
function latency(title, name, idle) {
    return {title, idle, format: latencyText, axis: timeAxis, lines: [
        {name: 'median', of: (step) => step.percentile(name, 0.5)},
        {name: 'p99', of: (step) => step.percentile(name, 0.99)},
    ]};
}

const NO_DATA = 'No data';

/** @type {Plot[]} */
const PLOTS = [
    {title: 'Publishes per second', format: amount, idle: NO_DATA, lines: [
        {name: 'received', of: (step) => step.rate('publishes')},
        {name: 'refused', of: (step) => step.rate('publishes_refused')},
        {name: 'paced', of: (step) => step.rate('publishes_delayed')},
    ]},
    {title: 'Deliveries per second', format: amount, idle: NO_DATA,
        lines: [{name: 'sent', of: (step) => step.rate('deliveries')}]},
    {title: 'Connections', format: amount, idle: NO_DATA,
        lines: [{name: 'open', of: (step) => step.gauge('connections_open')}]},
    latency('Publish latency', 'publish', 'No publishes'),
    latency('Delivery latency', 'deliver', 'No deliveries'),
    {title: 'Replication lag', format: duration, axis: timeAxis,
        idle: 'No peers', lines: [{name: 'highest', of: (step) => step.behindMs}]},
];

/**
 * @param {Problem} problem
 * @returns {Content} A link to the page that says more.
 */
function problemLink({node, source, sink}) {
    if (sink !== undefined) {
        return link('Show sink', 'sinks', {name: sink});
    }
    if (source !== undefined) {
        return link('Show sources', 'sources');
    }
    return node !== undefined && link('Show node', 'cluster', {node});
}

/**
 * @param {Problem[]} problems
 * @param {(problem: Problem) => Content} more
 * @returns {HTMLElement}
 */
function problemList(problems, more) {
    return el('ul', 'problems', problems.map((one) => el('li', '',
        badge(one.severity, one.severity === 'error' ? 'bad' : 'warn'),
        el('span', '', one.message, ' ', more(one)))));
}

/**
 * @param {Stats} stats
 * @returns {HTMLElement}
 */
function health({health: {status, problems, problems_omitted: omitted}}) {
    return banner(
        status === 'healthy' ? 'good' : status === 'degraded' ? 'warn' : 'bad',
        el('strong', '', `The cluster is ${status}.`),
        problems.length > 0 && problemList(problems, problemLink),
        omitted ? el('p', '', `${plural(omitted, 'more problem')}.`) : null);
}

/**
 * @param {Stats} stats
 * @param {Step} step The latest.
 * @returns {HTMLElement}
 */
function totals(stats, step) {
    const members = stats.nodes.filter(({state}) => state !== 'left');
    const alive = members.filter(({state}) => state === 'alive').length;
    const versions = [...new Set(reporters(stats).map((one) => one.version))];
    const [events, deliveries] = ['events', 'deliveries'].map((name) => {
        const rate = step.rate(name);

        return rate === null ? none() : amount(rate);
    });
    const gauge = (/** @type {string} */ name) => step.gauge(name) ?? 0;

    return tiles([
        {label: 'Nodes alive', value: `${alive} of ${members.length}`,
            tone: alive < members.length ? 'bad' : 'plain',
            note: `Version ${versions.sort().join(', ')}`},
        {label: 'Connections', value: count(gauge('connections_open')),
            note: `${count(gauge('websockets_open'))} WebSocket, ${count(
                Math.max(0, gauge('connections_open') -
                    gauge('websockets_open')))} HTTP`},
        {label: 'Events per second', value: events, note: 'Accepted'},
        {label: 'Deliveries per second', value: deliveries,
            note: `To ${plural(gauge('subscriptions_open'), 'subscription')}`},
    ]);
}

/**
 * @param {Stats} stats
 * @returns {Content}
 */
function drawCluster(stats) {
    const all = steps(null);

    // The problems already name the nodes that are missing.
    return [health(stats), totals(stats, all[all.length - 1]),
        stats.missing.length > 0 && el('p', 'footnote', 'The totals leave out ' +
            `${plural(stats.missing.length, 'node')} that did not respond.`),
        nodeTable(stats), plots(PLOTS, all), linkTable(stats, null)];
}

/**
 * @param {Stats} stats
 * @param {string} id
 * @returns {Content}
 */
function drawNode(stats, id) {
    const member = stats.nodes.find(({node}) => node === id);
    const problems = stats.health.problems.filter(({node}) => node === id);

    if (!member) {
        return el('div', 'table', empty('The cluster has no such node',
            'It may have been forgotten.', link('Show all nodes', 'cluster')));
    }
    return [
        problems.length > 0 && banner(
            problems[0].severity === 'error' ? 'bad' : 'warn',
            problemList(problems, () => null)),
        nodeDetail(stats, member),
        member.responded && plots(PLOTS, steps(id)),
        linkTable(stats, id),
        member.responded && capacityTable(member),
    ];
}

/** @type {Page} */
export const cluster = {
    path: 'cluster',
    title: 'Cluster',
    show(view) {
        const id = view.params.get('node');

        if (id) {
            view.setTitle(`Node ${id.slice(0, 8)}`, true);
        } else {
            view.describe('The health and the load of all nodes.');
        }
        view.root.append(live(view, {
            async load(get) {
                const stats = await get('/cluster/stats');

                record(stats);
                return stats;
            },
            draw: (stats) => id ? drawNode(stats, id) : drawCluster(stats),
            everyMs: POLL_MS,
        }));
    },
};
