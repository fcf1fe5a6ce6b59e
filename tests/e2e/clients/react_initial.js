// SPDX-License-Identifier: Apache-2.0
// The option `initial` of the React hooks, with React in StrictMode and a real
// node. Each render gets a new copy of its options, made through JSON.
// react_guides.test hydrates such a page in a browser.
'use strict';

const assert = require('assert');
const path = require('path');
const {createRequire} = require('module');
const tap = require('./tap');
const {project} = require('./example');
const {Weir: Node, stopAll} = require('./weir');
const {opened} = require('./weir_js_world');

const dir = project(['weir-client', 'react', 'react-dom', 'ws']);
const load = createRequire(path.join(dir, 'x.js'));
const {StrictMode, createElement, useEffect} = load('react');
const {renderToString} = load('react-dom/server');
const {createRoot} = load('react-dom/client');
const WebSocket = load('ws');

// The test renderer does not repeat effects in StrictMode. React DOM does, and
// needs no more of a browser than this for components that render nothing.
Object.assign(globalThis, {window: {HTMLIFrameElement: class {}}});
const container = () =>
    ({nodeType: 1, tagName: 'DIV', ownerDocument: null, addEventListener() {}});

const same = assert.deepStrictEqual;
const SETTINGS = `namespace "chat" { presence = true }
    namespace "short" { events_max = 2 }
    namespace "v" { keep = latest }`;
const node = new Node(SETTINGS);
/** @type {(() => void)[]} What a case leaves to be ended. */
const cleanups = [];
/** @type {any} The client of the server that renders. */
let server;
/** @type {any} */
let Weir;
/** @type {Function} */
let useLatest;
/** @type {Function} */
let useSubscription;

/** @param {any} value */
const copy = (value) => value && JSON.parse(JSON.stringify(value));

/** @param {any} result The events or the values of a hook. */
const contents = ({events, values}) => values
    ? [...values.values()].sort((a, b) => a - b)
    : events.map((/** @type {any} */ {event}) => event.n ?? event);

/** A browser's client, with its HTTP requests and the events it received. */
function browser() {
    /** @type {any[]} */
    const received = [];
    const weir = new Weir({url: node.url, apiKey: node.key, random: () => 0.01,
        WebSocket: class extends WebSocket {
            /** @param {any[]} args */
            emit(...args) {
                if (args[0] === 'message') {
                    received.push(JSON.parse(args[1]));
                }
                return super.emit(...args);
            }
        },
        fetch(/** @type {string} */ url, /** @type {object} */ init) {
            weir.requests++;
            return fetch(url, init);
        }});

    cleanups.push(() => weir.close());
    return Object.assign(weir, {requests: 0, received: () => received
        .filter(({type}) => type === 'data')
        .map(({event}) => JSON.parse(event))});
}

/**
 * Mounts a hook. `first` is its first result, and `value` its latest.
 * @param {Function} hook
 * @param {any} props `weir`, `channel` and the hook's options. A feed has an
 * `onEvent` unless `listens` is false.
 */
async function mount(hook, props) {
    /** @type {any} */
    const it = {heard: [], renders: [], mounts: 0};
    /** @param {any} input */
    const Component = (input) => {
        const {weir, channel, listens = hook === useSubscription, ...options} =
            input;
        const value = hook(weir, channel, {...copy(options),
            onEvent: !listens ? undefined
                : (/** @type {unknown} */ event) => it.heard.push(event)});

        useEffect(() => void it.mounts++, []);
        useEffect(() => {
            it.value = value;
            it.input = input;
            it.renders.push(value);
        });
        return null;
    };
    const element = () =>
        createElement(StrictMode, null, createElement(Component, props));
    const root = createRoot(container());

    root.render(element());
    cleanups.unshift(() => root.unmount());
    it.change = async (/** @type {object} */ change) => {
        const step = Symbol('step');

        props = {...props, ...change, step};
        root.render(element());
        await tap.until(() => it.input.step === step, 'a render');
    };
    it.shows = (/** @type {unknown[]} */ ...wanted) => tap.until(
        () => it.value.live && `${contents(it.value)}` === `${wanted}`,
        `a live ${wanted}`).catch(() => same(it.value, wanted));
    await tap.until(() => it.mounts === 2, 'the two mounts of StrictMode');
    [it.first] = it.renders;
    return it;
}

/**
 * @param {Function} hook
 * @param {string} channel
 * @param {object} options
 */
const onServer = (hook, channel, options) => renderToString(createElement(
    () => contents(hook(undefined, channel, options)).join(' ')));

/**
 * Publishes events, and returns the page that a server then reads.
 * @param {string} channel
 * @param {unknown[]} events
 * @param {object} [options]
 */
async function pageOf(channel, events, options = {last: 50}) {
    for (const event of events) {
        await server.publish(channel, event);
    }
    return server.history(channel, options);
}

/** @param {string} channel A page of a node with other data. */
async function foreignPage(channel) {
    const other = await new Node(SETTINGS).start();
    const weir = new Weir({url: other.url, apiKey: other.key});

    await weir.publish(channel, 9, {transport: 'http'});
    return weir.history(channel).finally(() => other.stop());
}

/** @type {Record<string, (channel: string, weir: any) => Promise<void>>} */
const feeds = {
    async 'a feed continues without a request, a gap or a repeat'(
        channel, weir) {
        const initial = await pageOf(channel, [1, 2]);

        same(onServer(useSubscription, channel, {initial}), '1 2');
        await server.publish(channel, 3);
        const feed = await mount(useSubscription, {channel, initial});

        same([contents(feed.first), feed.first.loading], [[1, 2], false]);
        same(feed.first.events[0].time, new Date(initial.events[0].time));
        await feed.change({weir}); // as from a provider
        await feed.shows(1, 2, 3);
        await feed.change({});
        await server.publish(channel, 4);
        await feed.shows(1, 2, 3, 4);
        same([weir.requests, weir.received(), feed.heard, feed.value.gap],
            [0, [3, 4], [3, 4], null]);
        assert.ok(feed.renders.every((/** @type {any} */ it) => !it.loading));
    },
    async 'an empty page is continued too'(channel, weir) {
        const initial = await pageOf(channel, []);

        await server.publish(channel, 1);
        const feed = await mount(useSubscription, {weir, channel, initial});

        await feed.shows(1);
        same([feed.first.loading, weir.requests], [false, 0]);
    },
    async 'a page from any position is continued'(channel, weir) {
        const {previous} = await pageOf(channel, [1, 2, 3], {last: 1});

        for (const options of [{limit: 1}, {before: previous}, {seconds: 99}]) {
            const initial = await server.history(channel, options);

            await (await mount(useSubscription, {weir, channel, initial}))
                .shows(1, 2, 3);
        }
        same(weir.requests, 0);
    },
    async 'a page that is far behind gives way to the last events'(channel) {
        const initial = await pageOf(channel, [1]);
        const {now} = Date;
        /** @type {(options: object, wanted: number[]) => Promise<any>} */
        const check = async (options, wanted) => {
            const weir = browser();
            const feed = await mount(useSubscription,
                {weir, channel, initial, last: 2, listens: false, ...options});

            await feed.shows(...wanted);
            return {feed, weir};
        };

        await server.publish(channel, [2, 3, 4, 5]);
        const whole = [await check({}, [1, 2, 3, 4, 5])]; // recent events

        Date.now = () => now() + 120000;
        cleanups.push(() => Date.now = now);
        for (const options of [{last: 4}, {last: 0}, {listens: true}]) {
            whole.push(await check(options, [1, 2, 3, 4, 5]));
        }
        const {feed, weir} = await check({}, [4, 5]);

        await server.publish(channel, [6, 7, 8]);
        await feed.shows(4, 5, 6, 7, 8);
        same([weir.requests, feed.value.hasOlder, feed.value.error],
            [1, true, null]);
        for (const other of whole) {
            await other.feed.shows(1, 2, 3, 4, 5, 6, 7, 8);
            same(other.weir.requests, 0);
        }
        Date.now = now; // before the case's duration is measured
    },
    async 'older events adjoin a page, also one that max has cut'(
        channel, weir) {
        const initial = await pageOf(channel, [1, 2, 3, 4], {last: 3});

        for (const max of [2, 3]) {
            const feed =
                await mount(useSubscription, {weir, channel, initial, max});

            same([feed.first.events.length, feed.first.hasOlder], [max, true]);
            await feed.value.loadOlder();
            await feed.shows(1, 2, 3, 4);
            same(feed.value.hasOlder, false);
        }
        same(weir.requests, 2);
    },
    async 'onEvent misses nothing with max 0, last 0 or presence'(
        channel, weir) {
        const initial = await pageOf(channel, [1]);

        await server.publish(channel, 2);
        for (const options of [{max: 0}, {max: 0, last: 0}, {last: 0},
            {presence: {id: 'ann'}}]) {
            const feed = await mount(useSubscription,
                {weir, channel, initial, ...options});

            await tap.until(() => feed.heard.length > 0, 'the event');
            await feed.shows(...options.max === 0 ? [] : [1, 2]);
            await tap.until(() => !options.presence ||
                JSON.stringify(feed.value.presence).includes('"id":"ann"'),
            'the member');
            same(feed.heard, [2]);
        }
        same(weir.requests, 0);
    },
    async 'a filter and a wildcard apply, and another filter loads'(
        channel, weir) {
        const filter = {n: [1, 3]};

        await server.publish(`${channel}/a`, [{n: 1}, {n: 2}]);
        const initial = await server.history(`${channel}/*`, {filter});

        await server.publish(`${channel}/b/c`, [{n: 3}, {n: 4}]);
        const feed = await mount(useSubscription,
            {weir, channel: `${channel}/*`, initial, filter});

        await feed.shows(1, 3);
        same(weir.requests, 0);
        await feed.change({filter: {n: [2, 4]}});
        await feed.shows(2, 4);
        same(weir.requests, 1);
    },
    async 'hooks share a page, with any spelling of the channel'(
        channel, weir) {
        const initial = await pageOf(channel, [1]);
        const all = await Promise.all([channel, channel.slice(1), `${channel}/`]
            .map((it) => mount(useSubscription, {weir, channel: it, initial})));

        await server.publish(channel, 2);
        await Promise.all(all.map((feed) => feed.shows(1, 2)));
        same(weir.requests, 0);
    },
    async 'erased and expired events are gaps, in the page and after it'(
        channel, weir) {
        const {events: [, second]} = await pageOf(channel, [1, 2, 3]);
        const short = await pageOf('/short/a', [1]);

        await server.erase(channel, [second.identifier]);
        const initial = await pageOf(channel, []);
        const feed = await mount(useSubscription, {weir, channel, initial});

        same(feed.first.gap.reason, 'erased');
        await feed.shows(1, 3);
        await server.publish('/short/a', [2, 3, 4]);
        await feed.change({channel: '/short/a', initial: short});
        await feed.shows(1, 3, 4);
        same([feed.value.gap.reason, weir.requests], ['retention', 0]);
    },
    async 'a navigation uses the new page, and a refresh changes nothing'(
        channel, weir) {
        const other = `${channel}/other`;
        const feed = await mount(useSubscription,
            {channel, initial: await pageOf(channel, [1])});

        await feed.change({initial: await pageOf(channel, [2])});
        same(contents(feed.value), [1, 2]); // without a client, it follows
        await feed.change({weir});
        await feed.shows(1, 2);
        await feed.change({initial: await pageOf(channel, [3], {last: 1})});
        await feed.shows(1, 2, 3);
        await feed.change({channel: other, initial: await pageOf(other, [7])});
        same(contents(feed.value), [7]);
        await server.publish(other, 8);
        await feed.shows(7, 8);
        same([weir.requests, feed.heard], [0, [3, 8]]);
    },
    async 'a page that stays is not used for another channel'(channel, weir) {
        const other = `${channel}/other`;

        await server.publish(other, 7);
        for (const events of [[], [1]]) {
            const initial = await pageOf(channel, events);
            const feed =
                await mount(useSubscription, {weir, channel: null, initial});

            same(contents(feed.first), []);
            weir.requests = 0;
            await feed.change({channel});
            await feed.shows(...events);
            same(weir.requests, 0);
            await feed.change({channel: other});
            await feed.shows(7);
            await feed.change({channel});
            await feed.shows(...events);
            same(weir.requests, 2);
        }
    },
    async 'a page that stays is not shown to the next user'(channel, weir) {
        const initial = await pageOf(channel, [1]);
        const feed = await mount(useSubscription, {weir, channel, initial});
        const next = browser();

        await feed.shows(1);
        await feed.change({weir: undefined});
        same(contents(feed.value), []);
        await feed.change({weir: next});
        await feed.shows(1);
        same(next.requests, 1);
    },
    async 'a feed whose page the node rejects loads the events'(channel, weir) {
        await server.publish(channel, 1);
        const feed = await mount(useSubscription,
            {weir, channel, initial: await foreignPage(channel)});

        await feed.shows(1);
        same([contents(feed.first), feed.value.error], [[9], null]);
    },
    async 'a wrong page is a TypeError that names the mistake'(channel, weir) {
        const page = await pageOf(channel, [1]);

        for (const hook of [useSubscription, useLatest]) {
            for (const [initial, message] of [
                [Promise.resolve(page), /"initial" of use\w+\(\) is a promise/],
                [JSON.stringify(page), /is a string/],
                [page.events, /needs "events" and "next"/],
                [{events: page.events}, /needs "events" and "next"/],
                [new Map(), /needs "events" and "next"/],
                [copy(weir.latest('/v/unready')), /needs "events" and "next"/],
                [{...page, events: [null]}, /an item without "channel"/],
                [await pageOf(`${channel}x`, [1]), /has an event of .*x, but/],
            ]) {
                assert.throws(() => onServer(hook, channel, {initial}),
                    {name: 'TypeError', message});
            }
            assert.throws(() => onServer(hook, `${channel.slice(0, -1)}/*`,
                {initial: page}), /has an event of/);
            same(onServer(hook, channel, {initial: null}), '');
        }
        assert.throws(() => weir.latest('/v/*', {initial: page.events}),
            /"initial" of latest\(\) needs/);
    },
};

/** @param {string} channel */
async function readMap(channel) {
    const map = server.latest(channel);

    await map.ready;
    map.unsubscribe();
    return copy(map);
}

/** @type {typeof feeds} */
const maps = {
    async 'values continue with only the changes'(prefix) {
        const channel = `${prefix}/*`;

        for (const read of [readMap, () => server.history(channel)]) {
            const weir = browser();

            for (const n of [1, 2, 3]) {
                await server.publish(`${prefix}/${n}`, n);
            }
            const initial = await read(channel);

            same(onServer(useLatest, channel, {initial}), '1 2 3');
            await server.publish(`${prefix}/1`, [null]);
            await server.publish(`${prefix}/2`, 5);
            const map = await mount(useLatest, {weir, channel, initial});

            same([contents(map.first), map.first.loading], [[1, 2, 3], false]);
            await map.shows(3, 5);
            await map.change({});
            await server.publish(`${prefix}/2`, 6);
            await map.shows(3, 6);
            same([weir.requests, weir.received()], [0, [null, 5, 6]]);
        }
    },
    async 'values continue from an empty page or a part'(prefix, weir) {
        const channel = `${prefix}/*`;
        const empty = [await server.history(channel), await readMap(channel)];

        for (const n of [1, 2, 3]) {
            await server.publish(`${prefix}/${n}`, n);
        }
        const part = await mount(useLatest, {weir, channel,
            initial: await server.history(channel, {limit: 2})});

        await part.shows(1, 2, 3);
        same([part.first.loading, part.value.loading, weir.received()],
            [true, false, [3]]);
        for (const initial of empty) {
            const map = await mount(useLatest, {weir, channel, initial});

            same(map.first.loading, false);
            await map.shows(1, 2, 3);
        }
    },
    async 'values of an ordinary namespace are an error'(_, weir) {
        const map = await mount(useLatest, {weir, channel: '/chat/*'});

        await tap.until(() => map.value.error, 'the error');
        assert.match(map.value.error.message, /keep = latest/);
        same([map.value.loading, map.value.live], [false, false]);
    },
    async 'values follow an erasure, an interval and a navigation'(
        prefix, weir) {
        await server.publish(`${prefix}/a/1`, 1);
        await server.publish(`${prefix}/a/2`, 2);
        const channel = `${prefix}/a/*`;
        const initial = await server.history(channel);

        await server.erase(`${prefix}/a/1`);
        const map =
            await mount(useLatest, {weir, channel, initial, intervalMs: 20});

        await map.shows(2);
        map.renders.length = 0;
        await map.change({intervalMs: 30});
        await server.publish(`${prefix}/a/3`, 3);
        await map.shows(2, 3);
        assert.ok(!map.renders.flatMap(contents).includes(1));
        await server.publish(`${prefix}/b`, 7);
        await map.change({channel: `${prefix}/b`});
        await map.shows(7);
        await map.change({channel, initial: await server.history(channel)});
        same([contents(map.value), map.value.loading], [[2, 3], false]);
    },
    async 'values without a usable cursor give way to a snapshot'(
        prefix, weir) {
        const page = await foreignPage(`${prefix}/gone`);

        await server.publish(`${prefix}/a`, 1);
        for (const next of [page.next, 'damaged', null]) {
            const map = await mount(useLatest,
                {weir, channel: `${prefix}/*`, initial: {...page, next}});

            await map.shows(1);
            same([contents(map.first), map.value.error], [[9], null]);
        }
    },
    async 'a map has no position while its next snapshot arrives'() {
        const world = await opened();
        const events = [{channel: '/v/a', event: 1}];
        const map = world.weir.latest('/v/*', {initial: {events, next: 'a'}});

        await map.ready;
        same(copy(map), {events, next: 'c'});
        world.socket.say({type: 'gap', id: world.sent.at(-1).id,
            reason: 'reset', from: 'c', to: 'd'});
        same(copy(map), {events, next: null});
        world.weir.close();
    },
};

async function main() {
    const library = path.join(dir, 'node_modules/weir-client');
    let count = 0;

    ({Weir} = await import(`${library}/weir.js`));
    ({useLatest, useSubscription} = await import(`${library}/react.js`));
    await node.start();
    server = new Weir(
        {url: node.url, apiKey: node.key, WebSocket});
    for (const [space, cases] of Object.entries({chat: feeds, v: maps})) {
        for (const [name, body] of Object.entries(cases)) {
            await tap.run(name, () => body(`/${space}/c${++count}`, browser()));
            cleanups.splice(0).forEach((end) => end());
        }
    }
    server.close();
    await tap.run('every node ends cleanly', stopAll);
    tap.end();
}

main();
