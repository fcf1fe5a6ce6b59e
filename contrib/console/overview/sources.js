// SPDX-License-Identifier: Apache-2.0
// The sources page: each namespace that an engine feeds, as every node sees it.

import {badge, banner, capitalized, card, catalog, code, count, duration, el,
    empty, link, live, missing, nodeLink, plural, soft, table}
    from '../kit/kit.js';
import {reporters, sum} from './samples.js';

/** @import {Column, Content, Page} from '../kit/kit.js' */
/** @import {Api} from './apis.js' */
/** @import {Source, Stats} from './samples.js' */
/** @typedef {Source & {node: string}} Row */

const POLL_MS = 5000;

/** @type {Column<Row>[]} */
const COLUMNS = [
    {title: 'Node', cell: ({node}) => nodeLink(node)},
    {title: 'State', wide: true, cell: ({state, reason}) =>
        [badge(state, state === 'up' ? 'good' : 'bad'), ' ',
            reason && capitalized(reason)]},
    {title: 'Partitions read here', numeric: true, cell: (row) => [
        `${count(row.reading)} of ${count(row.partitions)}`,
        row.stopped > 0 &&
            el('small', 'below behind', `${count(row.stopped)} stopped`)]},
    {title: 'Records read here', numeric: true,
        cell: ({records}) => count(records)},
    {title: 'Lag', numeric: true, cell: (row) => row.lag_records === 0
        ? soft(row.state === 'up' ? 'up to date' : 'unknown')
        : [plural(row.lag_records, 'record'),
            el('small', 'below', `for ${duration(row.lag_ms)}`)]},
];

/**
 * @param {Row[]} rows Of one source.
 * @param {Api[]} apis
 * @returns {HTMLElement}
 */
function sourceCard(rows, apis) {
    const {namespace, name = namespace, api: id = 'default'} = rows[0];
    const api = apis.find((one) => one.id === id);
    const source = api?.namespaces.find((one) => one.name === name)?.source;
    const troubled = rows.filter(({state}) => state !== 'up');
    const state = troubled.length === 0 ? badge('up', 'good')
        : badge(`${troubled[0].state} on ${troubled.length} of ` +
            plural(rows.length, 'node'),
        troubled.length === rows.length ? 'bad' : 'warn');

    return card([name, ' ', state],
        el('p', 'soft',
            source && ['Topic ', code(source.topic), ' of engine ',
                code(source.engine), ' feeds '],
            link(code(`/${name}/*`), 'channels',
                {pattern: `/${name}/*`, api: apis.length > 1 ? id : null}),
            id !== 'default' &&
                [' of ', link(api?.name || id, 'apis', {api: id})], '.',
            source?.publish && ' Publishes are written to the engine.'),
        table({label: `Source ${namespace}`, columns: COLUMNS, rows,
            key: ({node}) => node}));
}

/**
 * @param {Stats} stats
 * @param {Api[]} apis
 * @returns {Content}
 */
function draw(stats, apis) {
    const nodes = reporters(stats);
    const rows = nodes.flatMap(({node, sources}) =>
        sources.map((source) => ({...source, node})));
    const names = [...new Set(rows.map(({namespace}) => namespace))].sort();
    const omitted = sum(nodes.map((one) => one.sources_omitted ?? 0));

    return [
        missing(stats),
        omitted > 0 && banner('warn',
            `The response had no room for ${plural(omitted, 'more row')}.`),
        names.length === 0 && el('div', 'table', empty('No sources',
            ['A source feeds a namespace from Kafka, NATS or PostgreSQL. To ' +
                'add one, give a namespace a ', code('source'),
            ' section in the configuration file.'])),
        names.map((name) => sourceCard(
            rows.filter(({namespace}) => namespace === name), apis)),
    ];
}

/** @type {Page} */
export const sources = {
    path: 'sources',
    title: 'Sources',
    show(view) {
        /** @type {Api[] | undefined} */
        let apis;

        view.describe('Namespaces that Kafka, NATS or PostgreSQL feeds.');
        view.root.append(live(view, {
            async load(get) {
                apis ??= (await catalog(view.signal)).items;
                return get('/cluster/stats');
            },
            draw: (stats) => draw(stats, apis ?? []),
            everyMs: POLL_MS,
        }));
    },
};
