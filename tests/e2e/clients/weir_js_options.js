// SPDX-License-Identifier: Apache-2.0
// Cases of weir_js.js about unusual options, presence info and Vue.
'use strict';

const assert = require('assert');
const vm = require('vm');
const tap = require('./tap');

const same = assert.deepStrictEqual;
const all = (names, value) =>
    Object.fromEntries(names.split(/\s+/).map((name) => [name, value]));

const options = ({using, listen, arrived}) => ({
    async 'an option that is undefined or null has its default'(node) {
        for (const unset of [undefined, null]) {
            const channel = `/members/${unset}`;

            await using(node, all(`urls urlOrder apiKeyTimeoutMs apiKeyTries
                fetch onState onRetry random publishTimeoutMs publishesMax
                publishBytesMax rejectFailed followCells`, unset),
            async (weir) => {
                await Promise.all([weir.connect({timeoutMs: unset}),
                    weir.connect(unset), weir.subscribe(channel, unset).ready,
                    weir.history(channel, unset)]);
                const got = listen(weir, channel, {replay: {after: unset},
                    presence: all('id info', unset),
                    ...all('until batch onLive onState onPresence', unset)});

                await got.sub.ready;
                await Promise.all([weir.publish(channel, 1, unset),
                    weir.publish(channel, 2, all(`transport raw end replace
                        idempotencyKeys rejectFailed`, unset))]);
                await arrived(got, 2);
                await weir.history(channel, all(`after before last seconds since
                    all complete limit wait until signal`, unset));
            });
        }
    },
    async 'Infinity, and 0 for a timeout, mean no limit'(node) {
        for (const value of [0, 2 ** 31, Infinity]) {
            const channel = `/default/limit-${value}`;

            await using(node, {apiKey: () => tap.pause(5).then(() => node.key),
                ...all('apiKeyTimeoutMs publishTimeoutMs', value),
                ...all('publishesMax publishBytesMax', Infinity),
            }, async (weir) => {
                await Promise.all([weir.connect({timeoutMs: value || Infinity}),
                    weir.publish(channel, 1),
                    weir.publish(channel, 2, {transport: 'http'})]);
                for (const name of ['last', 'seconds']) {
                    const {events} = await weir.history(channel,
                        all(`${name} limit wait`, Infinity));

                    same(events.length, 2);
                    await arrived(
                        listen(weir, channel, {replay: {[name]: Infinity}}), 2);
                    await weir.subscribe(channel,
                        {replay: {[name]: 0}}).ready;
                    await weir.history(channel, {[name]: 0, wait: 0});
                }
            });
        }
    },
    async 'a value that JSON would change is refused at any depth'(node) {
        const channel = '/default/changed';
        const bytes = Uint8Array.of(1);

        await using(node, {}, async (weir) => {
            const refuses = (events, message) => assert.rejects(
                weir.publish(channel, events), {name: 'TypeError', message});

            for (const value of [bytes, bytes.buffer, Buffer.from('a'),
                new DataView(bytes.buffer), new Blob(['a']), new Map([[1, 2]]),
                new Set([1]), Promise.resolve(1), {then() {}}, /a/, NaN,
                Object.assign(new Error('a'), {code: 1}), -Infinity, Symbol(),
                new Date(NaN), new URLSearchParams('a=1'), [1].values(),
                vm.runInNewContext('new Map([[1, 2]])')]) {
                await refuses([1, value], /^weir: event is /);
                await refuses({a: [0, {b: value}]}, /event\.a\.1\.b is /);
            }
            for (const value of [undefined, () => 1]) {
                await refuses(value, /event is /);
                await refuses({a: [value]}, /event\.a\.0 is /);
            }
            await refuses({a: Array(1)}, /event\.a\.0 is undefined/);
            await refuses(bytes, /Uint8Array.*base64/);
            await refuses(Promise.resolve(1), /await/);
            same((await weir.history(channel)).events, []);
        });
    },
    async 'an error is published if JSON keeps its message'(node) {
        const channel = '/default/errors';
        const members = {code: 1, message: 'declined'};

        await using(node, {}, async (weir) => {
            await weir.publish(channel, Object.assign(new Error(), members));
            same((await weir.history(channel)).events[0].event, members);
        });
    },
    async 'a value with a faithful JSON form is published'(node) {
        const channel = '/default/faithful';

        class Point {
            x = 1;

            get [Symbol.toStringTag]() {
                return 'Point';
            }
        }
        await using(node, {}, async (weir) => {
            await weir.publish(channel, {unset: undefined, method() {},
                then: 'later', list: [new Date(0), new URL('http://a/'),
                    new Point(), new (class {})(), Object.create(null),
                    Object(''), new Proxy({a: [null]}, {}),
                    Object.assign(new Set([1]), {toJSON: () => [1]})]});
            same((await weir.history(channel)).events[0].event,
                {then: 'later', list: ['1970-01-01T00:00:00.000Z', 'http://a/',
                    {x: 1}, {}, {}, '', {a: [null]}, [1]]});
        });
    },
});

async function setsInfo({using, listen, arrived, client}, node) {
    const channel = '/unretained/info';
    const lists = [];
    let socket;
    let subscribes = 0;

    class WebSocket extends client('ws') {
        send(text) {
            socket = this;
            subscribes += text.includes('"subscribe"');
            super.send(text);
        }
    }

    await using(node, {WebSocket}, async (weir) => {
        const got = listen(weir, channel, {presence: {id: 'ann', info: 'first'},
            onPresence: ({members}) => lists.push(members)});
        const shows = (info) => tap.until(() => lists.length > 0 &&
            lists.at(-1)[0].info === info, `the info ${info}`);

        for (const [n, info] of ['early', undefined, 'last'].entries()) {
            [...Array(100).keys(), info].forEach((it) => got.sub.setInfo(it));
            await Promise.all([weir.publish(channel, n), shows(info)]);
        }
        await arrived(got, 3);
        same([got.events, got.gaps], [[0, 1, 2], []]);
        assert.ok(subscribes <= 5, `${subscribes} subscribes`);
        assert.ok(lists.splice(0).every(({length}) => length === 1));
        got.sub.setInfo('é'.repeat(512));
        socket.terminate();
        await shows('last');
        same(got.errors.map((it) => it.errorType), ['InfoTooLarge']);
    });
}

async function keepsInfo({using, listen, arrived, client}, node) {
    let subscribes = 0;

    // Without `window`, a node announces none, like AWS.
    class WebSocket extends client('ws') {
        send(text) {
            subscribes += text.includes('"subscribe"');
            super.send(text.replace(',"window":true', ''));
        }
    }

    await using(node, {WebSocket}, async (weir) => {
        const got = listen(weir, '/unretained/aws', {presence: {id: 'ann'}});

        await got.sub.ready;
        got.sub.setInfo('typing');
        await weir.publish('/unretained/aws', 1);
        await arrived(got, 1);
        same([subscribes, got.events, got.errors], [1, [1], []]);
    });
}

module.exports = (tools) => ({
    ...options(tools),
    'setInfo() changes a member, and repeats or misses no event':
        (node) => setsInfo(tools, node),
    'setInfo() sends nothing to a server like AWS':
        (node) => keepsInfo(tools, node),
    async "a client and its subscriptions work in Vue's state"(node) {
        const {reactive, ref} = tools.client('vue');

        await tools.using(node, {}, async (plain) => {
            const weir = ref(plain).value;

            await weir.publish('/members/vue', reactive({n: 1}));
            await weir.publish('/values/vue', reactive({n: 1}));
            const {sub, latest} = reactive({latest: weir.latest('/values/vue'),
                sub: weir.subscribe('/members/vue', {replay: {all: true}})});

            sub.setInfo(reactive({typing: true}));
            for await (const {event} of sub) {
                same(event, {n: 1});
                break;
            }
            await latest.ready;
            same(latest.values.get('/values/vue').n, 1);
            latest.unsubscribe();
            same([weir.state, sub.closed, latest.closed], ['open', true, true]);
        });
    },
});
