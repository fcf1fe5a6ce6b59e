// SPDX-License-Identifier: Apache-2.0
// The APIs page: all APIs, or with the parameter `api` one API with its
// namespaces and keys. The Namespaces page lists those of all APIs. The catalog
// has no secrets, so both roles see the same.

import {ago, badge, banner, bytes, capitalized, card, catalog, code, copyable,
    count, duration, el, empty, facts, link, live, moment, nameOf, nodeTime,
    none, plural, soft, table} from '../kit/kit.js';

/** @import {Column, Content, Page, View} from '../kit/kit.js' */
/**
 * @typedef {object} Namespace
 * @property {string} name
 * @property {string} durability
 * @property {number} copies
 * @property {boolean} history
 * @property {string} keep
 * @property {number | null} events_max
 * @property {number | null} bytes_max
 * @property {number | null} age_max_ms
 * @property {number} resume_ms
 * @property {number} replay_ms
 * @property {number} abandon_ms
 * @property {number} write_delay_ms
 * @property {number} update_interval_ms
 * @property {boolean} presence
 * @property {boolean} wildcard
 * @property {string[]} publish_modes
 * @property {string[]} subscribe_modes
 * @property {string | null} on_publish
 * @property {string | null} on_subscribe
 * @property {{engine: string, topic: string, publish: boolean} | null} source
 */
/**
 * @typedef {object} Key
 * @property {string} id
 * @property {string} description
 * @property {string} hint
 * @property {number} created_ms
 * @property {number} expires_ms
 */
/**
 * @typedef {object} Api
 * @property {string} id
 * @property {string} name
 * @property {string} label The name, made unique. Only catalog() adds it.
 * @property {string} path
 * @property {string} dns
 * @property {boolean} tls
 * @property {string[]} domains
 * @property {string[]} connect_modes
 * @property {string[]} publish_modes
 * @property {string[]} subscribe_modes
 * @property {{mode: string, name?: string, issuer?: string}[]} providers
 * @property {boolean} any_namespace
 * @property {Namespace[]} namespaces
 * @property {Key[]} keys
 */
/**
 * @typedef {object} Fault
 * @property {string} kind
 * @property {string | null} api
 * @property {string} name
 * @property {boolean} served
 * @property {string | null} reason Null for a monitor.
 */
/**
 * @typedef {{items: Api[], issuers: string[], faults: Fault[],
 *     faults_total: number, log_age_max_ms?: number,
 *     log_bytes_max?: number}} Catalog
 */

const EXPIRES_SOON_MS = 3 * 86400000;

/**
 * @param {string[]} all
 * @returns {Content}
 */
function modes(all) {
    return all.map(nameOf).join(', ') || none();
}

/**
 * @param {Fault[]} all
 * @param {number} [total] Including those that the response left out.
 * @returns {Content}
 */
function faults(all, total = all.length) {
    return total > 0 && banner('warn',
        el('strong', '', `The catalog has ${plural(total, 'fault')}.`),
        all.some(({reason}) => reason === null) &&
            ' Only an admin key can read the reasons.',
        el('ul', 'problems', all.map(({kind, api, name, served, reason}) =>
            el('li', '', served ? badge('served', 'warn')
                : badge('not served', 'bad'),
            el('span', '', `${capitalized(kind)} `, code(name),
                api && [' of API ', link(api, 'apis', {api})],
                reason && `: ${reason}`)))));
}

/**
 * @param {Namespace} namespace
 * @param {Catalog} found
 * @returns {Content}
 */
function retention({history, keep, events_max, bytes_max, age_max_ms}, found) {
    const ageMs = keep === 'latest' ? age_max_ms
        : age_max_ms ?? found.log_age_max_ms;

    return !history ? soft('no history') : [
        keep === 'latest' ? 'latest value'
            : events_max !== null && plural(events_max, 'event'),
        bytes_max !== null && bytes(bytes_max),
        ageMs && duration(ageMs),
    ].filter(Boolean).join(', ') || 'until the log is full';
}

/**
 * @param {Namespace} one
 * @returns {Content}
 */
function features(one) {
    const all = [
        one.on_publish && 'publish handler',
        one.on_subscribe && 'subscribe handler',
        one.source && 'source',
        one.presence && 'presence',
        one.resume_ms > 0 && `resume ${duration(one.resume_ms)}`,
        one.replay_ms > 0 && `replay ${duration(one.replay_ms)}`,
        one.abandon_ms > 0 && `abandon after ${duration(one.abandon_ms)}`,
        one.write_delay_ms > 0 && `write delay ${duration(one.write_delay_ms)}`,
        one.update_interval_ms > 0 &&
            `update interval ${duration(one.update_interval_ms)}`,
        !one.wildcard && 'no wildcards',
    ].filter(Boolean);

    return all.length === 0 ? none() : all.map((text) => [badge(text), ' ']);
}

/**
 * @param {Api} api
 * @param {Catalog} found
 * @param {string} title
 * @returns {HTMLElement}
 */
function namespaces({id, namespaces: rows, any_namespace: any}, found, title) {
    const anyText = 'This development node accepts any namespace name. ' +
        'Declare yours before you go to production.';

    return card(title, any && rows.length > 0 && el('p', 'soft', anyText),
        table({
            label: title,
            rows,
            empty: empty('No namespaces', any ? anyText
                : 'Clients cannot publish or subscribe until the API has one.'),
            columns: [
                {title: 'Name', cell: ({name}) => link(code(name), 'channels',
                    {pattern: `/${name}/*`, api: id})},
                {title: 'Durability', cell: ({durability, copies}) =>
                    [durability, durability === 'quorum' && copies > 1 &&
                        soft(`, ${copies} copies`)]},
                {title: 'Retention per channel',
                    cell: (one) => retention(one, found)},
                {title: 'Publish', cell: (one) => modes(one.publish_modes)},
                {title: 'Subscribe', cell: (one) => modes(one.subscribe_modes)},
                {title: 'Features', wide: true, cell: features},
            ],
        }), found.log_bytes_max !== undefined && rows.length > 0 &&
        el('p', 'soft', 'All namespaces share a log of ',
            bytes(found.log_bytes_max), '. A full log deletes events earlier.'));
}

/**
 * @param {Key} key
 * @returns {Content}
 */
function expiry({expires_ms: at}) {
    const leftMs = at ? at - nodeTime() : Infinity;

    return [at ? ago(at) : 'never', ' ', leftMs <= 0 ? badge('expired', 'bad')
        : leftMs < EXPIRES_SOON_MS && badge('soon', 'warn')];
}

/** @type {Column<Key>[]} */
const KEY_COLUMNS = [
    {title: 'Key', cell: ({hint}) => code(hint)},
    {title: 'Description', wide: true, cell: (key) => key.description || none()},
    {title: 'ID in logs', wide: true, cell: ({id}) => copyable(id, 'Key ID')},
    {title: 'Created', cell: (key) => moment(key.created_ms)},
    {title: 'Expires', cell: expiry},
];

/**
 * @param {Api} api
 * @returns {HTMLElement}
 */
function summary(api) {
    const s = api.tls ? 's' : '';

    return el('div', 'pair', card('Endpoints', facts([
        ['ID', copyable(api.id, 'API ID')],
        ['HTTP', copyable(`http${s}://${api.dns}/event`, 'URL')],
        ['WebSocket', copyable(`ws${s}://${api.dns}/event/realtime`, 'URL')],
        api.domains.length > 0 && ['Domains',
            api.domains.map((name) => el('div', '', code(name)))],
    ])), card('Authorization', facts([
        ['Connect', modes(api.connect_modes)],
        ['Publish', modes(api.publish_modes)],
        ['Subscribe', modes(api.subscribe_modes)],
        api.providers.some(({issuer}) => issuer) && ['Token issuers',
            api.providers.map(({mode, issuer}) => issuer &&
                el('div', '', code(issuer), ' ', soft(modes([mode]))))],
    ])));
}

/**
 * @param {View} view
 * @param {Catalog} found
 * @returns {Content}
 */
function drawOne(view, found) {
    const {items: [api], faults: all} = found;

    if (!api) {
        return el('div', 'table', empty('The cluster has no such API',
            'It may have been deleted.', link('Show all APIs', 'apis')));
    }
    view.setTitle(api.name || api.id, true);
    view.describe(link('Open in Pub/Sub', 'pubsub', {api: api.id}), ' · ',
        link('Connections', 'connections', {api: api.id}));
    return [faults(all.filter((one) => one.api === api.id)), summary(api),
        namespaces(api, found, 'Namespaces'),
        card('API keys', table({label: 'API keys', columns: KEY_COLUMNS,
            rows: api.keys,
            empty: empty('No stored keys', ['Keys from ', code('weir key issue'),
                ' are not stored, so they are not listed.'])}))];
}

/**
 * @param {Api} api
 * @returns {Content}
 */
function keyCount({keys}) {
    const expired = keys.filter(({expires_ms: at}) => at && at <= nodeTime());

    return [expired.length > 0 && badge(`${expired.length} expired`, 'warn'),
        ' ', count(keys.length)];
}

/**
 * @param {Catalog} found
 * @returns {Content}
 */
function drawAll({items, issuers, faults: all, faults_total: total}) {
    return [faults(all, total), table({
        label: 'APIs',
        rows: items,
        columns: [
            {title: 'API', cell: ({id, name}) => [
                link(name || id, 'apis', {api: id}),
                name !== id && el('small', 'below', code(id))]},
            {title: 'Endpoint', wide: true, cell: ({dns}) => code(dns)},
            {title: 'Authorization', wide: true,
                cell: (api) => modes(api.connect_modes)},
            {title: 'Namespaces', numeric: true, cell: (api) =>
                api.any_namespace ? 'any' : count(api.namespaces.length)},
            {title: 'Stored keys', numeric: true, cell: keyCount},
        ],
    }), issuers.length > 0 && card('Trusted issuers',
        el('p', 'soft', 'This node accepts the keys that these issuers sign.'),
        el('ul', '', issuers.map((key) =>
            el('li', '', copyable(key, 'Public key')))))];
}

/** @type {Page} */
export const apis = {
    path: 'apis',
    title: 'APIs',
    show(view) {
        const api = view.params.get('api');

        if (api) {
            view.setTitle('API', true);
        } else {
            view.describe('Each API has its own namespaces, keys and channels.');
        }
        view.root.append(live(view, {
            load: (get) => api ? get('/catalog', {api}) : catalog(view.signal),
            draw: (found) => api ? drawOne(view, found) : drawAll(found),
        }));
    },
};

/** @type {Page} */
export const allNamespaces = {
    path: 'namespaces',
    title: 'Namespaces',
    show(view) {
        view.describe('The first segment of a channel is its namespace.');
        view.root.append(live(view, {
            load: () => catalog(view.signal),
            draw: (/** @type {Catalog} */ found) => [
                faults(found.faults, found.faults_total),
                found.items.map((api) =>
                    namespaces(api, found, `API ${api.label}`))],
        }));
    },
};
