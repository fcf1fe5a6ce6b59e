// SPDX-License-Identifier: Apache-2.0
// One sink: its state, the events that it cannot deliver, its latest attempts
// and its settings.

import {ago, badge, banner, bytes, capitalized, card, code, count, duration, el,
    empty, facts, isAdmin, labelOf, link, live, missing, moment, nodeLink, none,
    paging, plural, post, pre, soft, table, tiles} from '../kit/kit.js';
import {channelLink, eventLink, noted} from './cells.js';
import {SinkActions} from './sink_actions.js';
import {channelsOf, lag, toneOf} from './sink_cells.js';

/** @import {Column, Content, Get, View} from '../kit/kit.js' */
/** @import {Blocking, Sink} from './sink_cells.js' */
/**
 * @typedef {object} Parked
 * @property {string} identifier
 * @property {string} channel Empty for a gap.
 * @property {number} status
 * @property {number} [time_ms]
 * @property {boolean} [skipped]
 * @property {boolean} [retrying]
 * @property {string} [event] Absent for a monitor.
 */
/**
 * @typedef {object} Attempt
 * @property {string} key
 * @property {number} time_ms
 * @property {number} duration_ms
 * @property {string} node
 * @property {string} result
 * @property {number} status
 * @property {string} kind
 * @property {number} events
 * @property {string} [identifier]
 * @property {string} [reason]
 * @property {string} [body] Absent for a monitor.
 * @property {number} [body_bytes]
 * @property {boolean} [erased] It sent an event that has since been erased.
 */
/**
 * @typedef {{items: Attempt[], missing: {node: string, reason: string}[]}}
 *     Attempts
 * @typedef {{sink: Sink, parked: Parked[], attempts: Attempts}} Details
 */

const POLL_MS = 2000;
const PARKED_SHOWN = 10;
const ATTEMPTS_SHOWN = 10;
const ATTEMPTS_MAX = 1000;

/** @type {Record<string, string>} */
const KINDS = {first: 'First try', retry: 'Retry', parked: 'Parked event',
    gap: 'Gap notice', check: 'Endpoint check'};

/**
 * @param {number} status 0 if there was no response.
 * @returns {HTMLElement}
 */
function statusBadge(status) {
    return badge(status || 'No response',
        status >= 200 && status < 300 ? 'good' : 'bad');
}

/**
 * @param {Sink} sink
 * @returns {Content}
 */
function summary(sink) {
    const {state, node, parked, gaps, next_try_ms: wait} = sink;

    return tiles([
        {label: 'State', value: labelOf(state), tone: toneOf(sink),
            note: node ? ['On node ', nodeLink(node)] : 'No node runs it'},
        {label: 'Lag', value: lag(sink),
            note: wait !== undefined && `Next retry in ${duration(wait)}`},
        {label: 'Delivered', value: count(sink.delivered),
            note: sink.last_success_ms !== undefined &&
                ['Last success ', ago(sink.last_success_ms)]},
        ...sink.confirmed === undefined ? [] : [{label: 'Confirmed',
            value: count(sink.confirmed), note: 'Received, so not sent'}],
        {label: 'Parked', value: count(parked),
            tone: parked > 0 ? 'warn' : 'plain'},
        ...gaps > 0 ? [{label: 'Gaps', value: count(gaps),
            note: 'Events expired undelivered'}] : [],
    ]);
}

/**
 * @template Row
 * @param {(row: Row) => Content} cell
 * @returns {Column<Row>[]} A column of buttons, for an admin.
 */
function buttonColumn(cell) {
    return isAdmin() ? [{title: '', cell}] : [];
}

/**
 * @param {Sink} sink
 * @param {SinkActions} actions
 * @returns {Content}
 */
function blockingCard({blocking = [], blocked = 0, api}, actions) {
    const label = 'Events that block their channel';
    /** @type {Column<Blocking>[]} */
    const columns = [
        {title: 'Event', cell: (row) => eventLink(row.identifier)},
        {title: 'Channel', wide: true,
            cell: (row) => channelLink(row.channel, api)},
        {title: 'Last status', cell: (row) => statusBadge(row.status)},
        {title: 'Failures', numeric: true, cell: (row) => count(row.failures)},
        ...buttonColumn((/** @type {Blocking} */ row) => actions.button(
            'Park', () => actions.skip(row.identifier), 'small')),
    ];

    return blocking.length > 0 && card(label,
        table({label, columns, rows: blocking, key: (row) => row.identifier}),
        blocked > blocking.length && el('p', 'footnote',
            `These are the oldest ${blocking.length} of ${count(blocked)}.`));
}

/**
 * @param {Sink} sink
 * @param {SinkActions} actions
 * @returns {Column<Parked>[]}
 */
function parkedColumns({api}, actions) {
    return [
        {title: 'Event', cell: ({identifier, channel, event}) => channel
            ? [eventLink(identifier), event !== undefined &&
                el('details', '', el('summary', '', 'Data'), pre(event))]
            : 'A notice of a gap'},
        {title: 'Channel', wide: true,
            cell: ({channel}) => channel ? channelLink(channel, api) : none()},
        {title: 'Last status', cell: (row) => noted(statusBadge(row.status),
            row.retrying ? 'Retrying' : row.skipped && 'Parked by an admin')},
        {title: 'Parked', numeric: true, cell: (row) => ago(row.time_ms)},
        ...buttonColumn((/** @type {Parked} */ {identifier}) => [
            actions.button('Retry', () => actions.retry({identifier}), 'small'),
            actions.button('Discard', () => actions.discard({identifier}),
                'small danger')]),
    ];
}

/**
 * @param {View} view
 * @param {Details} details
 * @param {SinkActions} actions
 * @returns {Content}
 */
function parkedCard(view, {sink, parked}, actions) {
    const label = 'Parked events';
    const items = parked.slice(0, PARKED_SHOWN);
    const next = parked.length > items.length ? items.at(-1)?.identifier : null;
    const paged = Boolean(next) || view.params.has('after');

    return (paged || items.length > 0) && card(label,
        el('div', 'row spread',
            soft('The sink has set these aside, and continued with their ' +
                'channels.'),
            isAdmin() && el('div', 'row',
                actions.button('Retry all', () => actions.retry({all: true}),
                    'small'),
                actions.button('Discard all',
                    () => actions.discard({all: true}), 'small danger'))),
        table({label, columns: parkedColumns(sink, actions), rows: items,
            key: (row) => row.identifier, empty: empty('No more events')}),
        paged && paging(view, {items, next, total: sink.parked}, 'event'));
}

/**
 * @param {Attempt} attempt
 * @returns {Content}
 */
function response(attempt) {
    const {status, result, reason, body, body_bytes: size = 0} = attempt;
    // The usual reason only repeats the status.
    const why = reason?.endsWith(`status ${status}`) ? '' : reason;
    const cut = size > new TextEncoder().encode(body).length;

    return el('div', 'response',
        badge(status || 'No response', result === 'success' ? 'good' : 'bad'),
        noted(attempt.erased ? soft('Erased with its event')
            : body ? [code(body), cut && soft(` … (${bytes(size)})`)] : null,
        why && capitalized(why)));
}

/** @type {Column<Attempt>[]} */
const ATTEMPT_COLUMNS = [
    {title: 'Time', cell: (row) => moment(row.time_ms)},
    {title: 'Response', wide: true, cell: response},
    {title: 'Request', wide: true, cell: ({kind, events, identifier}) => [
        KINDS[kind] ?? labelOf(kind), events > 0 && [', ', identifier
            ? link(plural(events, 'event'), 'explain', {identifier})
            : plural(events, 'event')]]},
    {title: 'Node', cell: (row) => nodeLink(row.node)},
    {title: 'Duration', numeric: true,
        cell: (row) => duration(row.duration_ms)},
];

/**
 * @param {Attempts} attempts
 * @param {{shown: string}} choice Of the user; it outlasts a redraw.
 * @returns {Content}
 */
function attemptsCard({items}, choice) {
    const label = 'Latest attempts';
    /** @type {Record<string, Attempt[]>} */
    const lists = {Newest: items.slice(0, ATTEMPTS_SHOWN),
        Failed: items.filter(({result}) => result !== 'success'), All: items};
    const list = () => table({label, columns: ATTEMPT_COLUMNS,
        rows: lists[choice.shown], key: (row) => row.key,
        empty: empty(items.length > 0 ? 'No failure is recorded'
            : 'No attempt is recorded',
        'Each node keeps its latest attempts in memory.')});
    const radios = el('fieldset', 'choice', el('legend', '', 'Attempts shown'),
        Object.keys(lists).map((value) => el('label', '',
            Object.assign(el('input'), {type: 'radio', name: 'attempts', value,
                checked: value === choice.shown}), el('span', '', value))));
    const made = card(label, items.length > 0 && radios, list());

    made.classList.add('attempts');
    radios.addEventListener('change', ({target}) => {
        choice.shown = /** @type {HTMLInputElement} */ (target).value;
        made.lastElementChild?.replaceWith(list());
    });
    return made;
}

/**
 * @param {Sink} sink
 * @returns {Content}
 */
function settingsCard(sink) {
    const {definition: set} = sink;

    return set && card('Settings', facts([
        ['URL', set.url && code(set.url)],
        ['Engine', set.engine && [set.engine, ', topic ', code(set.topic)]],
        ['Channels', channelsOf(sink)],
        ['Only if unconfirmed after',
            set.unconfirmed_after_ms && duration(set.unconfirmed_after_ms)],
        set.url && ['Format', set.format],
        set.url && ['Timeout', duration(set.timeout_ms)],
        ['Requests', `Up to ${count(set.concurrency_max)} at once, each with ` +
            `up to ${plural(set.batch_events_max, 'event')}`],
        ['Retry delay', `${duration(set.retry_min_ms)} to ${
            duration(set.retry_max_ms)}`],
        ['Parking', `After ${plural(set.tries_max, 'failure')}, up to ${
            plural(set.parked_max, 'event')}`],
        ['Defined by', sink.from === 'command' ? code('weir sink add')
            : 'A configuration file or template'],
    ]));
}

/**
 * @param {View} view
 * @param {string} name
 * @param {Get} get
 * @returns {Promise<Details | null>} Null just after the sink was added.
 */
async function load(view, name, get) {
    const {sinks: [sink]} = await post('/sinks', {action: 'show', name});

    if (!sink) {
        return null;
    }
    // One more than a page holds tells whether another page follows.
    const [{parked}, attempts] = await Promise.all([
        post('/sinks', {action: 'parked', name, limit: PARKED_SHOWN + 1,
            after: view.params.get('after') ?? undefined}),
        get('/sinks/attempts', {name, limit: ATTEMPTS_MAX})]);

    return {sink, parked, attempts};
}

/**
 * @param {View} view
 * @param {Details} details
 * @param {SinkActions} actions
 * @param {{shown: string}} choice
 * @returns {Content}
 */
function draw(view, details, actions, choice) {
    const {sink, attempts} = details;

    return [
        missing(attempts),
        sink.reason !== '' &&
            banner(sink.state === 'failing' ? 'bad' : 'warn',
                el('strong', '', sink.state === 'paused' ? 'Paused: '
                    : 'Last failure: '), sink.reason),
        summary(sink),
        actions.toolbar(sink),
        blockingCard(sink, actions),
        parkedCard(view, details, actions),
        attemptsCard(attempts, choice),
        settingsCard(sink),
    ];
}

/**
 * @param {View} view
 * @param {string} name
 */
export function showSink(view, name) {
    const actions = new SinkActions(name);
    const choice = {shown: 'Newest'};
    const absent = () => el('div', 'table', empty('There is no such sink',
        'It may have been removed.', link('List the sinks', view.path)));

    view.setTitle(name, true);
    view.root.append(actions.outcome, live(view, {
        load: (get) => load(view, name, get),
        draw(details, refresh) {
            actions.refresh = refresh;
            return details ? draw(view, details, actions, choice) : absent();
        },
        failed: ({status}) => status === 404 && absent(),
        everyMs: POLL_MS,
    }));
}
