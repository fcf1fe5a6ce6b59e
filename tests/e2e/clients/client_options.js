// SPDX-License-Identifier: Apache-2.0
// The cases of client_options.test.
'use strict';

const assert = require('assert/strict');
const fs = require('fs');
const path = require('path');
const {project} = require('./example');
const tap = require('./tap');
const {Weir: Node, stopAll} = require('./weir');

const dir = project(
    ['weir-client', 'ai', 'react', 'react-dom', 'ws', 'y-protocols', 'yjs']);
const node = new Node('namespace "default" { presence = true }');
const CHANNEL = '/default/a';
let lib;

const newClient = (options) => new lib.Weir(
    {url: node.url, apiKey: node.key, WebSocket: lib.WebSocket, ...options});
const refuses = (call, message) =>
    assert.rejects(async () => call(), {name: 'TypeError', message});

function render(hook) {
    lib.server.renderToString(lib.React.createElement(() => {
        hook();
        return null;
    }));
}

// Each call that takes options, and the interface that declares them.
function callsOf(weir) {
    const owner = {weir, user: 'ann'};
    const hook = (name) => (it) => render(() => lib[name](weir, CHANNEL, it));

    return [
        ['new Weir()', 'weir Options', newClient],
        ['connect()', null, (it) => weir.connect(it)],
        ['subscribe()', 'weir SubscribeOptions',
            (it) => weir.subscribe(CHANNEL, it).unsubscribe()],
        ['latest()', 'weir LatestOptions',
            (it) => weir.latest(CHANNEL, it).unsubscribe()],
        ['publish()', 'weir PublishOptions',
            (it) => weir.publish(CHANNEL, 1, it)],
        ['history()', 'weir HistoryOptions', (it) => weir.history(CHANNEL, it)],
        ['recheck()', null, (it) => weir.recheck({user: 'ann', ...it})],
        ['useSubscription()', 'react FeedOptions', hook('useSubscription')],
        ['useLatest()', 'react ValuesOptions', hook('useLatest')],
        ['useStream()', null, hook('useStream')],
        ['usePresence()', 'react Member', hook('usePresence')],
        ['new WeirProvider()', 'yjs ProviderOptions', (it) =>
            new lib.WeirProvider(weir, CHANNEL, new lib.Doc(), it).destroy()],
        ['new WeirChatTransport()', null,
            (it) => new lib.WeirChatTransport({...owner, ...it})],
        ['follow()', 'ai FollowOptions',
            (it) => new lib.WeirChatTransport(owner).follow({id: 'a'}, it)()],
        ['publishAnswer()', 'ai AnswerOptions',
            (it) => lib.publishAnswer({...owner, ...it})],
        ['new WeirEventSource()', 'stream WeirEventSourceOptions',
            (it) => new lib.WeirEventSource(node.url, it).close()],
    ];
}

function declared(file, type) {
    const [body] = fs.readFileSync(
        `${dir}/node_modules/weir-client/${file}.d.ts`, 'utf8')
        .match(new RegExp(`^export interface ${type}\\b[^]*?^}`, 'm'));

    return body.match(/(?<=^ {4})\w+/gm);
}

const CASES = {
    async 'each call names an unknown option, and does nothing'(weir) {
        for (const [name, , call] of callsOf(weir)) {
            await refuses(() => call({zebra: 'private'}), new RegExp(
                `^weir: ${name.slice(0, -2)}\\(\\) has no option "zebra"; ` +
                'its options are [\\w, ]+$'));
        }
        assert.equal(weir.state, 'closed');
        assert.deepEqual((await weir.history(CHANNEL)).events, []);
    },

    async 'a near miss gets the right spelling'(weir) {
        const subscribe = (it) => () => weir.subscribe(CHANNEL, it);

        for (const [call, message] of [
            [subscribe({after: 'c'}), /write replay: \{after: \.\.\.\}$/],
            [subscribe({last: 3}), /write replay: \{last: \.\.\.\}$/],
            [subscribe({on_event() {}}), /write onEvent:/],
            [subscribe({replay: {second: 3}}), /"replay" in .*write seconds:/],
            [subscribe({presence: {name: 'Ann'}}), /"name".* are id, info$/],
            [() => weir.publish(CHANNEL, 1, {idempotencyKey: 'k'}),
                /write idempotencyKeys:/],
            [() => weir.history(CHANNEL, {channel: '/default/b'}), /"channel"/],
            [() => newClient({apikey: 'k'}), /write apiKey:/],
            [() => new lib.WeirChatTransport({weir, user: 'a', header: {}}),
                /write headers:/],
        ]) {
            await refuses(call, message);
        }
    },

    async 'options and filters must be objects'(weir) {
        await refuses(() => weir.subscribe(CHANNEL, () => {}), /an object/);
        await refuses(() => weir.history(CHANNEL, 10), /an object/);
        for (const filter of ['{"a":[1]}', '', false, [], () => true]) {
            for (const name of ['subscribe', 'history', 'latest']) {
                await refuses(() => weir[name](CHANNEL, {filter}), /filter/);
            }
        }
    },

    async 'every declared option is known, and undefined is no option'(weir) {
        for (const [, type, call] of callsOf(weir).filter((it) => it[1])) {
            const options = Object.fromEntries(
                declared(...type.split(' ')).map((name) => [name, null]));

            // The check stops at the first unknown name.
            await refuses(() => call({...options, yak: undefined, zebra: 1}),
                /has no option "zebra"/);
        }
    },

    async "other people's objects keep their own members"(weir) {
        const page = {...await weir.history(CHANNEL), loadedAt: 1};

        render(() => lib.useSubscription(weir, CHANNEL, {initial: page}));
        weir.latest(CHANNEL, {initial: page}).unsubscribe();
        await weir.subscribe(CHANNEL,
            {presence: {info: {zebra: 1}}, filter: {zebra: [1]}}).ready;
        assert.equal(new lib.WeirChatTransport({weir, user: 'ann', api: '/ask',
            credentials: 'include', headers: {a: 'b'}, body: {zebra: 1}, fetch,
            prepareSendMessagesRequest() {}}).api, '/ask');
    },
};

async function main() {
    const file = path.join(dir, 'all.mjs');

    fs.writeFileSync(file, `${['', '/ai', '/react', '/stream', '/yjs']
        .map((entry) => `export * from 'weir-client${entry}';`).join('')}
        export {default as React} from 'react';
        export {default as server} from 'react-dom/server';
        export {WebSocket} from 'ws';
        export {Doc} from 'yjs';`);
    lib = await import(file);
    await node.start();
    for (const [name, body] of Object.entries(CASES)) {
        const weir = newClient();

        await tap.run(name, () => body(weir));
        weir.close();
    }
    await tap.run('the node ends cleanly', stopAll);
}

main().catch((error) => tap.report('the node starts', error.stack))
    .then(tap.end);
