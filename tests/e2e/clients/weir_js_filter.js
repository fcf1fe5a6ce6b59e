// SPDX-License-Identifier: Apache-2.0
// Cases of weir_js.js for filters and intervals, also in the React hooks.
'use strict';

const assert = require('assert');
const path = require('path');
const tap = require('./tap');
const {project} = require('./example');
const {Weir: Node} = require('./weir');
const PATHS = require('../lib/filter_paths.json');

const same = assert.deepStrictEqual;
const EU = {region: ['eu']};
const ALL = {all: true};
const eu = (n) => ({n, region: 'eu'});
const us = (n) => ({n, region: 'us'});
const numbers = (items) => items.map(({event}) => event.n);

// A client's options that record its traffic. With `ignores`, the node never
// sees a filter, and so behaves like AWS.
function wire(WebSocket, ignores) {
    const it = {subscribes: [], unsubscribes: [], received: []};

    it.options = {
        WebSocket: class extends WebSocket {
            send(text) {
                const message = JSON.parse(text);

                it.socket = this;
                if (message.type === 'subscribe') {
                    it.subscribes.push(message);
                } else if (message.type === 'unsubscribe') {
                    it.unsubscribes.push(message);
                }
                super.send(ignores
                    ? JSON.stringify({...message, filter: undefined}) : text);
            }

            emit(name, data, ...rest) {
                if (name === 'message') {
                    it.received.push(JSON.parse(data));
                }
                return super.emit(name, data, ...rest);
            }
        },
    };
    return it;
}

// Renders a hook in a component, which holds its latest result in `value`.
async function hooks() {
    const dir = project(['weir-client', 'react', 'react-test-renderer']);
    const load = (name) => import(path.join(dir, 'node_modules', name));
    const {createElement} = await load('react/index.js');
    const {create} = await load('react-test-renderer/index.js');

    return {...await load('weir-client/react.js'), render(hook, first) {
        const it = {};
        const Component = ({input}) => {
            it.value = hook(input);
            return null;
        };
        const root = create(createElement(Component, {input: first}));

        it.update = (input) => root.update(createElement(Component, {input}));
        it.unmount = () => root.unmount();
        return it;
    }};
}

function becomes(read, expected) {
    return tap.until(() => JSON.stringify(read()) === JSON.stringify(expected),
        JSON.stringify(expected));
}

const filters = ({listen, arrived}) => ({
    async 'values are compared by type, live and in history'(weir, channel) {
        const events = [{a: 1}, {a: '1'}, {a: true}, {a: null}, {a: [1]}, {},
            [1], 'a', null, {a: 1, b: 2}];

        for (const event of events) {
            await weir.publish(channel, [event]);
        }
        for (const [filter, wanted] of [[{a: [1]}, [0, 4, 9]],
            [{a: ['1', true]}, [1, 2]], [{a: [null], b: undefined}, [3]],
            [{a: [1], b: {not: [2]}}, [0, 4]], [{length: [1]}, []], [{a: []}, []],
            [{a: {not: [1, null]}}, [1, 2, 5, 6, 7, 8]]]) {
            let live = false;
            const got = listen(weir, channel,
                {filter, replay: ALL, onLive: () => live = true});
            const page = await weir.history(channel, {filter});

            await tap.until(() => live, 'the end of the replay');
            same(got.events, wanted.map((n) => events[n]));
            same(page.events.map(({event}) => event), got.events);
        }
    },
    async 'dots reach nested members, and arrays stand for their elements'(
        weir, channel) {
        for (const event of PATHS.events) {
            await weir.publish(channel, [event]);
        }
        for (const [filter, wanted] of PATHS.filters) {
            let live = false;
            const got = listen(weir, channel,
                {filter, replay: ALL, onLive: () => live = true});
            const page = await weir.history(channel, {filter});

            await tap.until(() => live, 'the end of the replay');
            same([filter, got.events],
                [filter, wanted.map((n) => PATHS.events[n])]);
            same(page.events.map(({event}) => event), got.events);
        }
    },
    async 'a filter outlasts a reconnect, and the cursor passes what it hides'(
        weir, channel, traffic) {
        const got = listen(weir, channel, {filter: EU});

        await got.sub.ready;
        await weir.publish(channel, [us(0), eu(1), us(2)]);
        await tap.until(async () => (await weir.history(channel,
            {after: got.sub.cursor})).events.length === 0, 'a later cursor');
        same(traffic.received.filter(({type}) => type === 'data').length, 1);
        traffic.socket.terminate();
        await weir.publish(channel, [us(3), eu(4)], {transport: 'http'});
        await arrived(got, 2);
        same([got.events, got.gaps], [[eu(1), eu(4)], []]);
    },
    async 'a batch is filtered, and the end of a stream passes'(weir, channel) {
        const got = listen(weir, channel,
            {filter: EU, batch: true, until: 'end'});

        await got.sub.ready;
        await weir.publish(channel, us(0));
        await weir.publish(channel, [eu(1), us(2), us(3)], {end: true});
        await tap.until(() => got.sub.closed, 'the end');
        same(got.events.flat(), [eu(1), us(3)]);
        assert.ok(got.events.every(({length}) => length > 0));
        same(numbers((await weir.history(channel, {filter: EU})).events),
            [1, 3]);
    },
    async 'the hooks follow the content of a filter'(weir, channel, traffic) {
        const {render, useStream, useSubscription} = await hooks();

        await weir.publish(channel, [eu(0), us(1), us(2), eu(3), us(4)]);
        const feed = render(({region}) => useSubscription(weir, channel,
            {last: 1, filter: {region: [region]}}), {region: 'eu'});
        const listed = () => feed.value?.live && numbers(feed.value.events);

        await becomes(listed, [3]);
        await feed.value.loadOlder();
        await becomes(listed, [0, 3]);
        feed.update({region: 'eu'});
        await weir.publish(channel, [us(5), eu(6)], {end: true});
        await becomes(listed, [0, 3, 6]);
        same(traffic.subscribes.map(({filter}) => filter), [EU]);
        feed.update({region: 'asia'});
        await becomes(listed, [6]);
        feed.unmount();
        const stream = render(() =>
            useStream(weir, channel, {filter: {region: ['eu']}}));

        await becomes(() => stream.value?.status, 'finished');
        same(stream.value.events, [eu(0), eu(3), eu(6)]);
        stream.unmount();
    },
});

async function paces(weir, traffic) {
    const {render, useLatest} = await hooks();
    const fast = weir.latest('/v/a');
    const slow = weir.latest('/v/a', {intervalMs: 60000});
    const hook = render((intervalMs) => useLatest(weir, '/v/a', {intervalMs}),
        59000);
    const shown = () => hook.value?.live && [...hook.value.values.values()];

    await Promise.all([fast.ready, slow.ready, becomes(shown, [])]);
    await weir.publish('/v/a', 1);
    await becomes(() => [slow.values.get('/v/a'), shown()], [1, [1]]);
    await weir.publish('/v/a', 2);
    await becomes(() => fast.values.get('/v/a'), 2);
    same([slow.values.get('/v/a'), shown()], [1, [1]]);
    hook.update(undefined);
    await becomes(shown, [2]);
    hook.unmount();
    same(traffic.received.filter(({type}) => type === 'subscribe_success')
        .map(({intervalMs}) => intervalMs),
    [undefined, 60000, 59000, undefined]);
    await assert.rejects(weir.history('/v/a', {filter: EU}), /keep = latest/);
}

async function refuses(weir) {
    const nine = Object.fromEntries([...'abcdefghi'].map((it) => [it, []]));

    for (const [filter, message] of [['eu', /must be an object/],
        [[], /must be an object/], [new Map(), /must be an object/],
        [{a: 'eu'}, /"a" must be a list/], [{a: {gt: [1]}}, /must be a list/],
        [{a: [undefined]}, /can list only/], [{a: [NaN]}, /can list only/],
        [{a: [2 ** 53]}, /rounded/], [nine, /8 members/],
        [{a: Array(101).fill(1)}, /100 values/]]) {
        const error = {name: 'TypeError', message};

        assert.throws(() => weir.subscribe('/default/a', {filter}), error);
        await assert.rejects(weir.history('/default/a', {filter}), error);
    }
    for (const intervalMs of ['500', 0.5, -1, 60001]) {
        assert.throws(() => weir.latest('/v/a', {intervalMs}), /0 to 60000/);
    }
    assert.throws(() => weir.latest('/v/a', {filter: EU}), /takes no filter/);
    same(weir.state, 'closed');
}

async function reports(weir) {
    const {render, useLatest, useSubscription} = await hooks();
    const feed = render(
        (filter) => useSubscription(weir, '/default/a', {filter}), {a: [1n]});
    const values = render(() => useLatest(weir, '/v/b', {filter: EU}));
    const error = (hook) => hook.value?.error?.message.match(
        /can list only|must be an object|takes no filter/)[0] ?? null;

    await becomes(() => error(values), 'takes no filter');
    await becomes(() => error(feed), 'can list only');
    for (const [filter, wanted] of [[{a: [null]}, null],
        [{a: [undefined]}, 'can list only'], [{}, null],
        [new Map(), 'must be an object'], [undefined, null],
        [() => true, 'must be an object']]) {
        feed.update(filter);
        await becomes(() => [error(feed), feed.value.live], [wanted, !wanted]);
    }
    feed.unmount();
    values.unmount();
}

async function failsUnconfirmed(weir, traffic) {
    const events = [];
    const errors = [];
    const [filtered, plain] = [EU, undefined].map((filter) =>
        weir.subscribe('/default/unconfirmed', {filter,
            onEvent: (event) => events.push([filter, event]),
            onError: ({errorType}) => errors.push(errorType)}));

    await assert.rejects(filtered.ready, {errorType: 'FilterUnsupported'});
    await plain.ready;
    await weir.publish('/default/unconfirmed', us(0));
    await tap.until(() => events.length > 0, 'the event');
    same([events, errors, filtered.closed],
        [[[undefined, us(0)]], ['FilterUnsupported'], true]);
    same(traffic.unsubscribes.map(({id}) => id), [traffic.subscribes[0].id]);
}

module.exports = (tools) => {
    const {using, WebSocket} = tools;
    const cases = {};
    let channels = 0;
    let shared;
    // Its keep-alives are frequent, and progress comes with them.
    const run = async (body, ignores = false) => {
        const traffic = wire(WebSocket, ignores);

        shared ??= await new Node(`websocket { keepalive = 1s }
            namespace "default" {}
            namespace "v" { keep = latest }`).start();
        await using(shared, traffic.options, (weir) => body(weir, traffic));
    };

    for (const [name, body] of Object.entries(filters(tools))) {
        cases[name] = () => run((weir, traffic) =>
            body(weir, `/default/c${++channels}`, traffic));
    }
    return {...cases,
        'a subscription fails if the server does not confirm its filter': () =>
            run(failsUnconfirmed, true),
        'latest() and useLatest() take an interval': () => run(paces),
        'a hook reports a wrong filter until it changes': () =>
            run(reports),
        'a wrong filter or interval is a TypeError': () => run(refuses)};
};
