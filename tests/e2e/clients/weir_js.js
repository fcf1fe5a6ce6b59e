// SPDX-License-Identifier: Apache-2.0
// Drives contrib/js/weir.js under Node with the package ws, and with the
// platform's own WebSocket where there is one.
'use strict';

const assert = require('assert');
const fs = require('fs');
const http = require('http');
const path = require('path');
const {createRequire} = require('module');
const {fork, spawnSync} = require('child_process');
const {json} = require('stream/consumers');
const {serve} = require('./providers');
const tap = require('./tap');
const callbacks = require('./weir_js_callbacks');
const clock = require('./weir_js_clock');
const filter = require('./weir_js_filter');
const latest = require('./weir_js_latest');
const optionCases = require('./weir_js_options');
const queue = require('./weir_js_queue');
const streams = require('./weir_js_streams');
const {project} = require('./example');
const {Weir: Node, stopAll} = require('./weir');

const client = createRequire(path.join(process.env.clients, 'x.js'));
const WebSocket = client('ws');
const CHANNEL = '/default/js/room';
let library;
let Weir;

function numbers(from, count) {
    return Array.from({length: count}, (_, i) => ({number: from + i}));
}

// A subscription that keeps what it gets.
function listen(weir, channel, options = {}) {
    const got = {events: [], metas: [], gaps: [], errors: []};

    got.sub = weir.subscribe(channel, {
        onEvent: (event, meta) => {
            got.events.push(event);
            got.metas.push(meta);
        },
        onGap: (gap) => got.gaps.push(gap),
        onError: (error) => got.errors.push(error),
        ...options,
    });
    return got;
}

function arrived(got, count) {
    return tap.until(() => got.events.length >= count, `${count} events`);
}

function make(node, options = {}) {
    const states = [];
    const weir = new Weir({url: node.url, apiKey: node.key, WebSocket,
        onState: (state) => states.push(state),
        ...options.urls && {random: () => 0.1}, // starts at the first
        ...options});

    weir.states = states;
    return weir;
}

// With a client that is closed afterwards, whatever happened.
async function using(node, options, body) {
    const weir = make(node, options);

    try {
        await body(weir);
    } finally {
        weir.close();
    }
}

async function basics(node, Implementation) {
    await using(node, {WebSocket: Implementation}, async (weir) => {
        await weir.connect({timeoutMs: tap.SETTLE_MS});
        const room = listen(weir, CHANNEL);
        const all = listen(weir, '/default/js/*');

        await Promise.all([room.sub.ready, all.sub.ready]);
        for (const transport of ['ws', 'http']) {
            const {successful, failed} = await weir.publish(CHANNEL,
                [{from: transport}, 'Größe 🎈'], {transport});

            assert.deepStrictEqual(failed, []);
            assert.deepStrictEqual(successful.map(({index}) => index), [0, 1]);
        }
        for (const got of [room, all]) {
            await arrived(got, 4);
            assert.deepStrictEqual(got.events, [{from: 'ws'}, 'Größe 🎈',
                {from: 'http'}, 'Größe 🎈']);
            assert.strictEqual(got.metas[0].channel, CHANNEL);
            assert.strictEqual(got.metas[0].text, '{"from":"ws"}');
            assert.match(got.metas[3].cursor, /^[A-Za-z0-9_-]+$/);
            assert.strictEqual(got.sub.cursor, got.metas[3].cursor);
            assert.deepStrictEqual([got.gaps, got.errors], [[], []]);
        }
        room.sub.unsubscribe();
        await weir.publish(CHANNEL, [1]);
        await arrived(all, 5);
        assert.strictEqual(room.events.length, 4);
        assert.deepStrictEqual(weir.states, ['connecting', 'open']);
    });
}

async function errors(node) {
    await using(node, {}, async (weir) => {
        const refused = {errorType: 'BadRequestException'};

        for (const transport of ['ws', 'http']) {
            await assert.rejects(
                weir.publish('/default/*', [1], {transport}), refused);
        }
        await assert.rejects(weir.publish(CHANNEL, [undefined]), TypeError);
        const got = listen(weir, '/other/room');

        await assert.rejects(got.sub.ready,
            {errorType: 'UnauthorizedException'});
        assert.strictEqual(got.errors.length, 1);
        assert.strictEqual(got.sub.closed, true);
    });
    await using(node, {publishesMax: 2}, async (weir) => {
        const first = [weir.publish(CHANNEL, [1]), weir.publish(CHANNEL, [2])];

        await assert.rejects(weir.publish(CHANNEL, [3]),
            {errorType: 'TooManyPublishes'});
        await Promise.all(first);
        await weir.publish(CHANNEL, [4]);
    });
}

async function namesChannel(node) {
    await using(node, {}, async (weir) => {
        for (const [channel, message] of [
            ['/default/a_1', /^Invalid.*"\/default\/a_1" is not.*either end$/],
            ['/default/*/a', /a wildcard is a final/],
            [`/\n\x9b${'x'.repeat(200)}`, /"\/\\n%C2%9Bx{97}\.\.\." is/],
            ['/other/a', /"\/other\/a", or that namespace does not exist$/]]) {
            for (const call of [() => listen(weir, channel).sub.ready,
                () => weir.publish(channel, 1), () => weir.history(channel),
                () => weir.publish(channel, 1, {transport: 'http'})]) {
                await assert.rejects(call, {message});
            }
        }
        await assert.rejects(weir.erase('/a_1'),
            {errorType: 'BadRequestException', message: /"\/a_1" is not/});
    });
    await using(node, {apiKey: node.issue('--subscribe', '/default/a')},
        (weir) => assert.rejects(weir.history('/default/b'),
            {status: 403, message: /history permission.*"\/default\/b"$/}));
}

async function namesTokenLimit(node) {
    for (const [key, message] of [
        ['eyJ'.padEnd(16385, 'a'), /has 16385 bytes.* JWT is 16384\)$/],
        ['eyJ'.padEnd(30000, 'a'), /has 30000 bytes.* JWT is 16384\)$/],
        ['eyJ'.padEnd(200000, 'a'), /has 200000 bytes.* JWT is 16384\)$/],
        ['Bearer '.padEnd(8193, 'a'), /has 8193 bytes.* authorizer is 8192/],
        ['eyJ'.padEnd(16384, 'a'), /for an authorizer, .* 8192 bytes\)$/],
        ['eyJ'.padEnd(8192, 'a'), /^(?!.*bytes)/]]) {
        for (const apiKey of [key, () => key]) {
            await using(node, {apiKey}, async (weir) => {
                await assert.rejects(weir.publish(CHANNEL, 1,
                    {transport: 'http', idempotencyKeys: false}), {message});
                await assert.rejects(new Promise((resolve, reject) => {
                    weir.watchState((_, {error}) => error && reject(error));
                    weir.connect().then(resolve, reject);
                }), {message});
            });
        }
    }
}

async function namesSubscriptionLimit(node) {
    await using(node, {}, async (weir) => {
        await Promise.all(
            numbers(0, 200).map(() => listen(weir, CHANNEL).sub.ready));
        await assert.rejects(listen(weir, '/default/more').sub.ready,
            {errorType: 'MaxSubscriptionsReachedError', message:
                /"\/default\/more" exceeds limits.subscriptions_max.* 200 /});
    });
}

async function generatedFiles() {
    const source = path.join(__dirname, '../../../contrib/js');
    const copy = path.join(project(['weir-client']), 'node_modules/weir-client');
    const check = () => spawnSync(process.execPath,
        [path.join(copy, './src/build.mjs'), '--check'], {encoding: 'utf8'});

    for (const directory of ['src', 'dist']) {
        fs.mkdirSync(path.join(copy, directory));
        fs.cpSync(path.join(source, directory), path.join(copy, directory),
            {recursive: true});
    }
    const current = check();

    assert.strictEqual(current.status, 0, current.stderr);
    for (const name of ['./src/time.js', 'yjs.js']) {
        fs.chmodSync(path.join(copy, name), 0o644);
        fs.appendFileSync(path.join(copy, name), 'export let changed;\n');
    }
    const {status, stderr} = check();

    assert.deepStrictEqual([status, stderr.match(/\S+(?= is outdated)/g)],
        [1, ['weir.js', 'dist/yjs.cjs']]);
}

async function refusedEvents(node) {
    const large = 'x'.repeat(250000);
    const indexes = (list) => list.map(({index}) => index);

    for (const given of [{}, {rejectFailed: true}]) {
        await using(node, given, async (weir) => {
            for (const options of [given, {transport: 'http'},
                {replace: true}]) {
                const {errorType, successful, failed} = await weir.publish(
                    CHANNEL, [1, large], options).catch((error) => error);

                assert.strictEqual(errorType, 'EventsRefused');
                assert.deepStrictEqual([successful, failed].map(indexes),
                    [[0], [1]]);
            }
            await assert.rejects(
                weir.publish(CHANNEL, 1, {rejectFailed: false}),
                {name: 'TypeError', message: /catch EventsRefused/});
        });
    }
    assert.throws(() => make(node, {rejectFailed: false}),
        /catch EventsRefused/);
}

async function droppedEnd() {
    const node = new Node('');

    fs.writeFileSync(`${node.dir}/filter.js`, `export function onPublish(ctx) {
        return ctx.events.filter((event) => event.payload); }`);
    node.config = `namespace "default" { code = "${node.dir}/filter.js" }`;
    await node.start();
    await using(node, {}, async (weir) => {
        for (const transport of ['ws', 'http']) {
            await weir.publish(CHANNEL, null, {transport});
            await weir.publish(CHANNEL, 1, {transport, end: true});
            await assert.rejects(
                weir.publish(CHANNEL, null, {transport, end: true}),
                {errorType: 'EndDropped', message: /js\/room" is still open/});
        }
    });
}

async function wrongKey(node) {
    const weir = make(node, {apiKey: 'wrong'});
    const got = listen(weir, CHANNEL);
    const refused = {errorType: 'UnauthorizedException'};

    await assert.rejects(weir.connect(), refused);
    await assert.rejects(got.sub.ready, refused);
    assert.strictEqual(weir.state, 'closed');
    assert.strictEqual(got.errors.length, 1);
    await assert.rejects(weir.publish(CHANNEL, [1], {transport: 'http'}),
        refused);
    await using(node, {apiKey: async () => { throw new Error('no key'); },
        random: () => 0}, (other) => assert.rejects(other.connect(),
        {errorType: 'ApiKeyError', message: 'no key'}));
    await using(node, {apiKey: async () => node.key},
        (other) => other.connect({timeoutMs: tap.SETTLE_MS}));
}

async function replays(node) {
    await using(node, {}, async (weir) => {
        const channel = '/default/js/replay';

        for (let i = 0; i < 20; i += 5) {
            await weir.publish(channel, numbers(i, 5));
        }
        const all = listen(weir, channel, {replay: {all: true}});

        await arrived(all, 20);
        assert.deepStrictEqual(all.events, numbers(0, 20));
        const cases = [
            [{last: 3}, 17], [{seconds: 3600}, 0],
            [{after: all.metas[9].cursor}, 10],
        ];

        for (const [replay, from] of cases) {
            const got = listen(weir, channel, {replay});

            await arrived(got, 20 - from);
            assert.deepStrictEqual(got.events, numbers(from, 20 - from));
            got.sub.unsubscribe();
        }
        const page = await weir.history(channel, {last: 5, limit: 2});

        assert.deepStrictEqual(page.events.map(({event}) => event),
            numbers(15, 2));
        const rest = await weir.history(channel, {after: page.next});

        assert.deepStrictEqual(rest.events.map(({event}) => event),
            numbers(17, 3));
    });
}

// Reads slower than is published: the subscription waits for the reader.
async function iterates(node) {
    await using(node, {}, async (weir) => {
        const channel = '/default/js/iterated';
        const count = 3000;
        const sub = weir.subscribe(channel);
        const iterator = sub[Symbol.asyncIterator]();

        await sub.ready;
        for (let i = 0; i < count; i += 500) {
            await Promise.all(Array.from({length: 100}, (_, n) =>
                weir.publish(channel, numbers(i + 5 * n, 5))));
        }
        for (let i = 0; i < count; i++) {
            const {value} = await tap.within(tap.SETTLE_MS, iterator.next(),
                `event ${i}`);

            assert.strictEqual(value.event.number, i);
        }
        sub.unsubscribe();
        assert.strictEqual((await iterator.next()).done, true);
    });
}

// Publishes numbered events all the time, through three crashes.
async function crashes(node) {
    await using(node, {}, async (weir) => {
        const channel = '/default/js/crash';
        const got = listen(weir, channel);
        let sent = 0;
        let stop = false;

        await got.sub.ready;
        const publisher = (async () => {
            for (; !stop; sent++) {
                await weir.publish(channel, numbers(sent, 1),
                    {transport: sent % 2 ? 'http' : 'ws'});
            }
        })();

        for (let i = 0; i < 3; i++) {
            await tap.pause(300);
            await node.restart('SIGKILL');
            const before = sent;

            await tap.until(() => sent > before + 10, 'it goes on');
        }
        stop = true;
        await publisher;
        await arrived(got, sent);
        await tap.pause(200);
        assert.deepStrictEqual(got.events, numbers(0, sent));
        assert.deepStrictEqual([got.gaps, got.errors], [[], []]);
        assert.ok(weir.states.includes('waiting'));
    });
}

// Nothing reaches a client that is away and nothing is missing afterwards.
async function resumesMany(node) {
    await using(node, {}, async (weir) => {
        const channels = ['/default/many/a', '/default/many/b', '/default/many/*'];
        const got = channels.map((channel) => listen(weir, channel));

        await Promise.all(got.map(({sub}) => sub.ready));
        await weir.publish(channels[0], numbers(0, 2));
        await Promise.all([arrived(got[0], 2), arrived(got[2], 2)]);
        await node.restart();
        await using(node, {}, async (other) => {
            await other.publish(channels[0], numbers(2, 2));
            await other.publish(channels[1], numbers(0, 5));
        });
        await Promise.all([arrived(got[0], 4), arrived(got[1], 5),
            arrived(got[2], 9)]);
        assert.deepStrictEqual(got[0].events, numbers(0, 4));
        assert.deepStrictEqual(got[1].events, numbers(0, 5));
        assert.strictEqual(got[2].events.length, 9);
    });
}

// This program again, as a process that can be stopped: tells its parent what
// it gets.
async function sleeper(url, key, channel) {
    const weir = new Weir({url, apiKey: key, WebSocket,
        onState: (state) => process.send({state})});

    weir.subscribe(channel, {
        onEvent: (event) => process.send({event}),
        onGap: (gap) => process.send({gap}),
        onError: (error) => process.send({error: error.message}),
    }).ready.then(() => process.send({ready: true}));
    process.on('disconnect', () => process.exit(0));
}

async function sleeps(node) {
    const channel = '/default/js/sleep';
    const child = fork(__filename, ['sleeper', node.url, node.key, channel]);
    const told = [];
    const text = 'x'.repeat(200000);

    child.on('message', (message) => told.push(message));
    try {
        await tap.until(() => told.some(({ready}) => ready), 'it listens');
        await using(node, {}, async (weir) => {
            await weir.publish(channel, [{number: 0}]);
            await tap.until(() => told.some(({event}) => event), 'an event');
            child.kill('SIGSTOP');
            // More than sockets hold, and then the connection is gone too.
            for (let i = 1; i <= 300; i += 5) {
                await weir.publish(channel, numbers(i, 5)
                    .map((event) => ({...event, text})));
            }
            await node.restart('SIGKILL');
            await weir.publish(channel, [{number: 301}]);
            // Longer than the client takes for its machine's sleep.
            await tap.pause(11000);
        });
        child.kill('SIGCONT');
        await tap.until(() => told.some(({event}) => event?.number === 301),
            'the last event');
        assert.deepStrictEqual(told.filter(({event}) => event)
            .map(({event}) => event.number), numbers(0, 302)
            .map(({number}) => number));
        assert.deepStrictEqual(told.filter(({gap, error}) => gap || error), []);
        assert.ok(told.some(({state}) => state === 'waiting'));
    } finally {
        child.kill('SIGKILL');
    }
}

// The smallest window there is, and more than it holds while away.
async function gaps() {
    const node = await new Node(`
        log { bytes_max = 16M }
        namespace "default" {}`).start();
    const channel = '/default/js/gap';
    const text = 'x'.repeat(200000);

    await using(node, {}, async (weir) => {
        const got = listen(weir, channel);

        await got.sub.ready;
        await weir.publish(channel, [{number: 0}]);
        await arrived(got, 1);
        const from = got.sub.cursor;

        got.sub.pause();
        for (let i = 1; i <= 200; i++) {
            await weir.publish(channel, [{number: i, text}]);
        }
        await node.upkeep();
        got.sub.resume();
        await tap.until(() => got.events.at(-1).number === 200, 'the last');
        assert.strictEqual(got.gaps.length, 1);
        assert.strictEqual(got.gaps[0].reason, 'retention');
        assert.strictEqual(got.gaps[0].from, from);
        const first = got.events[1].number;

        assert.ok(first > 1);
        assert.deepStrictEqual(got.events.slice(1).map(({number}) => number),
            numbers(first, 201 - first).map(({number}) => number));
    });
    await node.stop();
}

async function badCursor(node) {
    await using(node, {}, async (weir) => {
        const got = listen(weir, CHANNEL, {replay: {after: 'nonsense'}});

        await assert.rejects(got.sub.ready, {errorType: 'InvalidCursorError'});
        assert.strictEqual(got.errors.length, 1);
        await assert.rejects(weir.history(CHANNEL, {after: 'nonsense'}),
            {errorType: 'InvalidCursorError', status: 400});
    });
}

// The server comes back without its data.
async function lostData(node) {
    await using(node, {}, async (weir) => {
        const got = listen(weir, CHANNEL);

        await got.sub.ready;
        await weir.publish(CHANNEL, [0]);
        await arrived(got, 1);
        const from = got.sub.cursor;

        await node.stop();
        fs.rmSync(path.join(node.dir, 'data'), {recursive: true});
        await node.start();
        await tap.until(() => got.gaps.length > 0, 'the gap');
        const [{reason, to, error, ...rest}] = got.gaps;

        assert.deepStrictEqual([reason, rest.from, to], ['cursor', from, null]);
        assert.strictEqual(error.errorType, 'UnknownCursorError');
        await weir.publish(CHANNEL, [1]);
        await arrived(got, 2);
        assert.deepStrictEqual(got.events, [0, 1]);
    });
}

function deadUrl() {
    const server = http.createServer();

    return new Promise((resolve) => server.listen(0, '127.0.0.1', () => {
        const {port} = server.address();

        server.close(() => resolve(`http://127.0.0.1:${port}`));
    }));
}

async function severalUrls(node) {
    const urls = [await deadUrl(), node.url];

    assert.deepStrictEqual([0, 0.49, 0.5, 1].map((value) =>
        make(node, {urls, random: () => value}).url),
    [urls[0], urls[0], urls[1], urls[1]]);
    assert.strictEqual(
        make(node, {urls, urlOrder: 'listed', random: () => 1}).url, urls[0]);
    assert.throws(() => make(node, {urls, urlOrder: 'first'}), /urlOrder/);
    await using(node, {urls}, (weir) => weir.connect());
    await using(node, {urls}, async (weir) => {
        await weir.publish(CHANNEL, [1], {transport: 'http'});
        assert.strictEqual(weir.url, node.url);
        await weir.connect({timeoutMs: tap.SETTLE_MS});
        assert.strictEqual(weir.url, node.url);
        await weir.publish(CHANNEL, [1]);
        await weir.history(CHANNEL, {last: 1});
    });
    await using(node, {urls: [await deadUrl()]}, (weir) => assert.rejects(
        weir.connect({timeoutMs: 300}), {errorType: 'ConnectionTimeout'}));
}

// Servers that share nothing: the second is asked twice, the first is gone.
async function strangers(node) {
    const other = await new Node('namespace "default" {}').start();
    const keys = {[other.url]: other.key, [node.url]: node.key};
    let user;

    await using(other, {urls: Object.keys(keys),
        apiKey: () => keys[user.url]}, async (weir) => {
        user = weir;
        const got = listen(weir, CHANNEL);

        await got.sub.ready;
        await weir.publish(CHANNEL, ['here']);
        await arrived(got, 1);
        const from = got.sub.cursor;

        await other.stop('SIGKILL');
        await tap.until(() => got.gaps.length > 0, 'the gap');
        assert.strictEqual(got.gaps[0].reason, 'cursor');
        assert.strictEqual(got.gaps[0].from, from);
        assert.strictEqual(weir.url, node.url);
        await weir.publish(CHANNEL, ['there']);
        await tap.until(() => got.events.at(-1) === 'there', 'the event');
    });
}

// A server that takes connections and says no more than it has to.
async function silence(node) {
    const server = new WebSocket.Server({port: 0, host: '127.0.0.1',
        handleProtocols: () => 'aws-appsync-event-ws'});

    await new Promise((resolve) => server.once('listening', resolve));
    server.on('connection', (socket) => socket.once('message', () =>
        socket.send('{"type":"connection_ack","connectionTimeoutMs":1000}')));
    const urls = [`http://127.0.0.1:${server.address().port}`, node.url];

    await using(node, {urls}, async (weir) => {
        const got = listen(weir, CHANNEL);

        await got.sub.ready;
        assert.strictEqual(weir.url, node.url);
        assert.deepStrictEqual(weir.states,
            ['connecting', 'open', 'waiting', 'connecting', 'open']);
    });
    server.close();
}

// Answers that are lost on the way: what is sent again is stored once.
async function lostAnswers(node) {
    await using(node, {}, async (weir) => {
        const channel = '/default/js/once';

        for (let i = 0; i < 5; i++) {
            const sent = weir.publish(channel, [{number: i}]);

            await node.stop('SIGKILL');
            await node.start();
            await sent;
        }
        const {events} = await weir.history(channel, {all: true});

        assert.deepStrictEqual(events.map(({event}) => event), numbers(0, 5));
    });
}

// A key that ends is renewed in time: the connection stays.
async function renews(node) {
    const SECONDS = Math.ceil(tap.RESPONSE_MS / 1000);
    let keys = 0;
    const apiKey = () => node.issue('--publish', '*', '--subscribe', '*',
        '--valid', ++keys === 1 ? `${SECONDS}s` : '1h');

    await using(node, {apiKey}, async (weir) => {
        await weir.connect({timeoutMs: tap.SETTLE_MS});
        const ends = Date.now() + (SECONDS + 1) * 1000;
        const got = listen(weir, '/default/js/renewed');

        await got.sub.ready;
        await weir.renew();
        await tap.until(() => Date.now() > ends, 'the end of the first key');
        await weir.publish('/default/js/renewed', [{number: 0}]);
        await arrived(got, 1);
        assert.strictEqual(keys, 2);
        assert.deepStrictEqual(weir.states, ['connecting', 'open']);
    });
}

// A key that ends ends the connection, which is made again with the next.
async function keyEnds(node) {
    let keys = 0;
    const apiKey = () => node.issue('--publish', '*', '--subscribe', '*',
        '--valid', ++keys === 1 ? `${Math.ceil(tap.RESPONSE_MS / 1000)}s` : '1h');

    await using(node, {apiKey}, async (weir) => {
        const got = listen(weir, '/default/js/ended');

        await got.sub.ready;
        await tap.until(() => keys > 1, 'the end of the first key');
        await weir.publish('/default/js/ended', [{number: 0}]);
        await arrived(got, 1);
        assert.deepStrictEqual([got.gaps, got.errors], [[], []]);
    });
}

// Runs `body` with a client whose authorizer accepts the tokens in `valid`.
// `ttl` is the authorizer's; `token` is what the client's apiKey returns.
async function withAuthorizer(ttl, body) {
    const auth = {token: 'Bearer 1', valid: ['Bearer 1'], asked: [],
        fails: () => false};
    const url = await serve(async (request, response) => {
        const {authorizationToken: token, requestContext} = await json(request);

        auth.asked.push([token, requestContext.operation]);
        response.statusCode = auth.fails(requestContext) ? 500 : 200;
        response.end(JSON.stringify({isAuthorized: auth.valid.includes(token) &&
            requestContext.channel !== '/default/denied',
        ttlOverride: requestContext.channel ? ttl : 3600}));
    });
    const modes = '[API_KEY, AWS_LAMBDA]';
    const node = await new Node(`auth { connect = ${modes}
        publish = ${modes}; subscribe = ${modes}
        lambda { url = "${url}" } }`).start();

    auth.replace = (token) => {
        auth.token = token;
        auth.valid = [token];
    };
    await using(node, {apiKey: async () => auth.token},
        (weir) => body(weir, auth, node));
    await node.stop();
}

function renewsAuthorizerToken() {
    return withAuthorizer(3600, async (weir, auth, node) => {
        const got = listen(weir, CHANNEL);

        await got.sub.ready;
        await weir.renew();
        auth.replace('Bearer 2');
        await weir.renew();
        await weir.publish(CHANNEL, numbers(0, 1));
        await arrived(got, 1);
        assert.deepStrictEqual(auth.asked.slice(2), ['CONNECT', 'SUBSCRIBE',
            'PUBLISH'].map((name) => ['Bearer 2', `EVENT_${name}`]));
        const revoked = await fetch(`${node.url}/revocations`, {method: 'POST',
            headers: {'x-api-key': node.key},
            body: JSON.stringify({credential: 'Bearer 1'})});

        assert.strictEqual(revoked.status, 200);
        await weir.publish(CHANNEL, numbers(1, 1));
        await arrived(got, 2);
        assert.deepStrictEqual([got.events, got.gaps, got.errors, weir.states],
            [numbers(0, 2), [], [], ['connecting', 'open']]);
    });
}

function outlivesAuthorizer() {
    return withAuthorizer(1, async (weir, auth) => {
        const got = listen(weir, CHANNEL);
        const asks = async (token) => {
            auth.asked = [];
            await tap.until(() => auth.asked.some(([shown, operation]) =>
                shown === token && operation === 'EVENT_SUBSCRIBE'), token);
        };

        await got.sub.ready;
        auth.replace('Bearer 2'); // expires without a renew()
        await asks('Bearer 2');
        await weir.publish(CHANNEL, numbers(0, 1));
        await arrived(got, 1);
        auth.fails = ({operation}) => operation === 'EVENT_SUBSCRIBE';
        auth.replace('Bearer 3');
        await Promise.all([asks('Bearer 3'), weir.renew()]);
        await weir.publish(CHANNEL, numbers(1, 1));
        auth.fails = () => false;
        await weir.publish(CHANNEL, numbers(2, 1));
        await arrived(got, 3);
        assert.deepStrictEqual([got.events, got.gaps, got.errors],
            [numbers(0, 3), [], []]);
    });
}

function racesExpiry() {
    return withAuthorizer(0, async (weir, auth) => {
        const denied = {errorType: 'UnauthorizedException'};

        await weir.connect();
        auth.replace('Bearer 2');
        await Promise.all(numbers(0, 5).map((event) =>
            weir.publish(CHANNEL, event, {idempotencyKeys: false})));
        auth.replace('Bearer 3');
        const got = listen(weir, CHANNEL, {replay: {all: true}});

        await got.sub.ready;
        const overHttp = weir.publish(CHANNEL, numbers(5, 1),
            {transport: 'http', idempotencyKeys: false});

        auth.replace('Bearer 4');
        await overHttp;
        await arrived(got, 6);
        assert.deepStrictEqual(got.events, numbers(0, 6));
        await assert.rejects(listen(weir, '/default/denied').sub.ready, denied);
        for (const transport of ['ws', 'http']) {
            await assert.rejects(
                weir.publish('/default/denied', 1, {transport}), denied);
        }
    });
}

// At a node with AWS's limit, and by a JWT.
async function paced() {
    const jose = client('jose');
    const pair = await jose.generateKeyPair('ES256');
    const apiKey = await new jose.SignJWT({iss: 'me'}).setExpirationTime('1h')
        .setProtectedHeader({alg: 'ES256'}).sign(pair.privateKey);
    const node = new Node('');

    require('fs').writeFileSync(`${node.dir}/jwks`,
        JSON.stringify({keys: [await jose.exportJWK(pair.publicKey)]}));
    node.limits = [];
    node.config = `auth { oidc "me" { issuer = me; jwks = "${node.dir}/jwks"
        client_id = ".*"; publish = ["*"]; subscribe = ["*"] }
        connect = [OPENID_CONNECT]; publish = [OPENID_CONNECT]
        subscribe = [OPENID_CONNECT] }`;
    await using(await node.start(), {apiKey}, async (weir) => {
        const got = listen(weir, '/default/paced');

        await got.sub.ready;
        await Promise.all(numbers(0, 60).map(
            (event) => weir.publish('/default/paced', [event])));
        await arrived(got, 60);
        assert.deepStrictEqual(got.events, numbers(0, 60));
    });
}

async function pacedThroughRestart() {
    const channel = '/default/paced';
    const node = new Node('limits.key_events_per_second = 20');

    await using(await node.start(), {}, async (weir) => {
        const got = listen(weir, channel);

        await got.sub.ready;
        const published = Promise.all(numbers(0, 80).map(
            (event) => weir.publish(channel, [event])));

        await arrived(got, 25);
        await node.restart('SIGKILL');
        await published;
        await arrived(got, 80);
        assert.deepStrictEqual(got.events, numbers(0, 80));
    });
}

// The socket refuses the first publish, as a server without pacing would.
async function refusedFirst(node) {
    const channel = '/default/js/refused';
    let refused = false;

    class Refusing extends WebSocket {
        send(text) {
            const {type, id} = JSON.parse(text);

            if (type !== 'publish' || refused) {
                super.send(text);
                return;
            }
            setImmediate(() => {
                this.emit('message', Buffer.from(JSON.stringify({
                    type: 'publish_error', id,
                    errors: [{errorType: 'LimitExceededError'}]})), false);
                refused = true;
            });
        }
    }

    await using(node, {WebSocket: Refusing, random: () => 1}, async (weir) => {
        const got = listen(weir, channel);

        await got.sub.ready;
        const first = weir.publish(channel, numbers(0, 1));

        await tap.until(() => refused, 'the refusal');
        await Promise.all([first, weir.publish(channel, numbers(1, 1))]);
        await arrived(got, 2);
        assert.deepStrictEqual(got.events, numbers(0, 2));
    });
}

async function erases(node) {
    await using(node, {}, async (weir) => {
        const channel = '/default/erase/a';
        const stored = async () => (await weir.history(channel, {all: true}))
            .events.map(({event}) => event);
        const replay = {after: (await weir.history(channel)).next};
        const {successful} = await weir.publish(channel, [0, 1, 2]);
        const {identifier} = successful[1];

        for (const bad of [undefined, null, '', identifier, [],
            {}, {identifier}, new Set(), Array(101).fill(identifier)]) {
            await assert.rejects(weir.erase(channel, bad), TypeError);
        }
        for (const bad of [[''], [undefined]]) {
            await assert.rejects(weir.erase(channel, bad), {status: 400});
        }
        assert.deepStrictEqual(await stored(), [0, 1, 2]);
        const {identifiers, pending} = await weir.erase(channel, [identifier]);

        assert.deepStrictEqual([identifiers, pending], [[identifier], []]);
        for (const [options, reasons] of [[{}, ['erased']],
            [{onGap: undefined}, []]]) {
            const got = listen(weir, channel, {replay, ...options});

            await arrived(got, 2);
            assert.deepStrictEqual(
                [got.events, got.gaps.map(({reason}) => reason), got.errors],
                [[0, 2], reasons, []]);
        }
        const first = await weir.history(channel, {...replay, limit: 1});
        const rest = await weir.history(channel, {after: first.next});

        assert.deepStrictEqual(
            [rest.gap.reason, rest.events.map(({event}) => event)],
            ['erased', [2]]);
        await weir.erase('/default/erase/*');
        assert.deepStrictEqual(await stored(), []);
    });
}

async function main() {
    const node = await new Node(`namespace "default" {}
        namespace "members" { presence = true }
        namespace "unretained" { presence = true; history = false }
        namespace "short" { events_max = 2 }
        namespace "values" { keep = latest }
        namespace "hasty" { abandon_after = 1s }`).start();
    const bodies = {
        'errors are told': errors,
        'an error names its channel and the rule': namesChannel,
        'an error names the limit of a token': namesTokenLimit,
        'an error names the limit of subscriptions': namesSubscriptionLimit,
        'a refused event is an error that lists the stored ones': refusedEvents,
        'an end that a handler drops is an error': droppedEnd,
        'a wrong key is refused': wrongKey,
        ...callbacks({library, using, listen, arrived}),
        ...clock,
        ...queue,
        ...optionCases({using, listen, arrived, client}),
        ...streams({using, WebSocket}),
        ...latest({using, WebSocket}),
        ...filter({using, listen, arrived, WebSocket}),
        'a key is renewed while the connection stays': renews,
        'a key that ends is replaced and nothing is missed': keyEnds,
        'renew() renews the subscriptions of an authorizer token':
            renewsAuthorizerToken,
        'a subscription outlives its token and an authorizer failure':
            outlivesAuthorizer,
        'what races an expiry is retried once, in order': racesExpiry,
        'a subscription begins where it is asked to': replays,
        'an iterator that is slow misses nothing': iterates,
        'through crashes every event comes once and in order': crashes,
        'each subscription resumes from its own cursor': resumesMany,
        'what is published again is stored once': lostAnswers,
        'what is missed in a sleep comes after it': sleeps,
        'what has left the window is told as a gap': gaps,
        'erase() erases only what it names, and readers continue': erases,
        'a burst keeps its order under a limit': paced,
        'a paced burst keeps its order through a crash': pacedThroughRestart,
        'a later publish does not overtake a refused one': refusedFirst,
        'the generated files are current': generatedFiles,
        'a bad cursor is refused': badCursor,
        'the next server is tried': severalUrls,
        'a server that knows no cursor is left, then believed': strangers,
        'a silent server is left': silence,
        'lost data is told as a gap': lostData,
    };

    await tap.run('ws: what is published comes', () => basics(node, WebSocket));
    await tap.run('native: what is published comes', () => basics(node,
        globalThis.WebSocket));
    for (const [name, body] of Object.entries(bodies)) {
        await tap.run(name, () => body(node));
    }
    await tap.run('every node ends cleanly', stopAll);
    tap.end();
}

(async () => {
    library = await import(path.join(__dirname, '../../../contrib/js/weir.js'));
    ({Weir} = library);
    await (process.argv[2] === 'sleeper' ? sleeper(...process.argv.slice(3))
        : main());
})();
