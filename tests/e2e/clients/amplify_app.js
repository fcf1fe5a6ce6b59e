// SPDX-License-Identifier: Apache-2.0
// An application on aws-amplify: amplify_app.js LIBRARY SOCKET URL KEY. Reports
// each case to the process that started it, and asks it for the node's restart.
'use strict';

const assert = require('assert');
const path = require('path');
const {createRequire} = require('module');
const {inspect} = require('util');
const tap = require('./tap');

const client = createRequire(path.join(process.env.clients, 'x.js'));
const [library, socket, url, key, signal] = process.argv.slice(2);
const RESTARTS_MAX = 3;

process.on('unhandledRejection', (error) => {
    throw error;
});

if (socket === 'ws') {
    globalThis.WebSocket = client('ws');
}
const {Amplify} = client(library);
const {events} = client(`${library}/data`);
const old = library === 'aws-amplify-old';
const STORY_MAX = 40;
const story = [];
let ok = true;

// What amplify says to itself is told when a case fails.
client(`${library}/utils`).ConsoleLogger.LOG_LEVEL = 'DEBUG';
for (const level of ['log', 'warn', 'error']) {
    console[level] = (...words) => {
        const line = words.map((word) => (typeof word === 'string' ? word
            : inspect(word, {depth: 1, maxStringLength: 100}))).join(' ');

        story.push(line.slice(0, 200));
        story.splice(0, story.length - STORY_MAX);
    };
}

async function run(name, body) {
    const begin = Date.now();
    const error = await tap.attempt(name, body);

    ok = ok && error === null;
    process.send({name, error, story, ms: Date.now() - begin});
}

function configure(apiKey) {
    Amplify.configure({API: {Events: {
        endpoint: `${url}/event`,
        region: 'us-east-1',
        defaultAuthMode: 'apiKey',
        apiKey,
    }}});
}

// Subscribe and collect; the older library does not say when it is ready, so it
// is once a probe comes back.
async function collect(name) {
    const channel = await events.connect(name);
    const seen = {channel, list: [], errors: []};

    seen.sub = channel.subscribe({
        next: (data) => seen.list.push(data.event),
        error: (error) => seen.errors.push(error),
    });
    if (!old) {
        const ready = await seen.sub.ready;

        assert.ok(ready.subscriptionId);
        return seen;
    }
    const probe = name.replace('*', 'probe');
    let number = 0;

    await tap.until(async () => {
        assert.strictEqual(await events.post(probe, `probe ${++number}`),
            undefined);
        await tap.pause(50);
        return seen.list.length > 0;
    }, 'a probe');
    await tap.until(() => seen.list.includes(`probe ${number}`), 'the last');
    seen.list.length = 0;
    return seen;
}

// Exactly these events, in this order, and none for a while after.
async function arrive(seen, list) {
    await tap.until(() => seen.list.length >= list.length,
        `${list.length} events rather than ${seen.list.length}`);
    await tap.pause(50);
    assert.deepStrictEqual(seen.list, list);
    assert.deepStrictEqual(seen.errors, []);
    seen.list.length = 0;
}

// The error with which `promise` fails before aws-amplify's own timeout.
async function failure(promise) {
    let value;

    try {
        value = await promise;
    } catch (error) {
        assert.doesNotMatch(text(error), /timeout/i);
        return error;
    }
    throw new Error(`${JSON.stringify(value)} rather than a failure`);
}

function text(error) {
    return error instanceof Error ? `${error.name}: ${error.message}`
        : JSON.stringify(error);
}

function post(channel, value) {
    return events.post(channel, value);
}

const values = [{a: 1, b: ['x', null, true]}, 'text', 42, null, 'Größe 🎈 "\\'];

// The older library connects no earlier than it subscribes.
async function refuseKey() {
    configure('eyJ3ZWlyIjoxfQ.forged');
    if (!old) {
        const error = await failure(events.connect('/default/room'));

        assert.match(text(error), /Unauthorized/);
    }
    const refused = await failure(post('/default/room', 1));

    assert.strictEqual(refused.name, 'UnauthorizedException');
    assert.strictEqual(refused.message,
        'You are not authorized to make this call.');
    configure(key);
}

async function publishBothWays() {
    const room = await collect('/default/room');

    assert.strictEqual(await post('/default/room', values), undefined);
    await arrive(room, values);
    if (!old) {
        await room.channel.publish(values);
        await room.channel.publish({one: 1});
        await arrive(room, [...values, {one: 1}]);
    }
    room.sub.unsubscribe();
}

// It knows no cursors: the namespace gives it what came before.
async function past() {
    const wanted = [...values];

    assert.strictEqual(await post('/recent/room', values), undefined);
    for (const name of ['/recent/room', '/recent/*']) {
        const seen = {list: [], errors: []};

        seen.channel = await events.connect(name);
        seen.sub = seen.channel.subscribe({
            next: (data) => seen.list.push(data.event),
            error: (error) => seen.errors.push(error),
        });
        await arrive(seen, wanted);
        assert.strictEqual(await post('/recent/room', name), undefined);
        await arrive(seen, [name]);
        wanted.push(name);
        seen.sub.unsubscribe();
        seen.channel.close();
    }
}

async function wildcard() {
    const all = await collect('/default/deep/*');

    await post('/default/deep/a', 'a');
    await post('/default/deep/a/b/c', 'c');
    await post('/default/deepest/a', 'not below');
    await post('default/deep/z', 'z');
    await arrive(all, ['a', 'c', 'z']);
    all.sub.unsubscribe();
}

async function order() {
    const room = await collect('default/order');
    const sent = [];
    const answers = [];

    for (let i = 0; i < 40; i++) {
        const batch = [5 * i, 5 * i + 1, 5 * i + 2, 5 * i + 3, 5 * i + 4];

        sent.push(...batch);
        if (old) {
            await post('default/order', batch);
        } else {
            answers.push(room.channel.publish(batch));
            await tap.pause(0);
        }
    }
    await Promise.all(answers);
    await arrive(room, sent);
    room.sub.unsubscribe();
}

async function bigEvents() {
    const room = await collect('/default/big');
    const big = [1, 2, 3, 4, 5].map((digit) => `${digit}`.repeat(200000));

    await post('/default/big', big);
    await arrive(room, big);
    if (!old) {
        await room.channel.publish(big);
        await arrive(room, big);
    }
    const failed = await post('/default/big', ['x'.repeat(250000), 'small']);

    assert.strictEqual(failed.length, 1);
    assert.strictEqual(failed[0].code, 'EventTooLargeException');
    assert.strictEqual(failed[0].index, 0);
    await arrive(room, ['small']);
    room.sub.unsubscribe();
}

async function sixEvents() {
    const room = await collect('/default/six');
    const six = [1, 2, 3, 4, 5, 6];
    const error = await failure(post('/default/six', six));

    assert.strictEqual(error.name, 'BadRequestException');
    assert.strictEqual(error.message, 'Input exceeded 5 event limit');
    if (!old) {
        assert.match(text(await failure(room.channel.publish(six))),
            /InvalidInputError/);
    }
    await post('/default/six', 7);
    await arrive(room, [7]);
    room.sub.unsubscribe();
}

async function refusedSubscriptions() {
    const cases = [
        ['/default/no_such', {}, /BadRequestException.*Invalid Channel Format/],
        ['/default/*/x', {}, /BadRequestException.*Invalid Channel Format/],
        ['/nowhere/room', {}, /UnauthorizedException/],
        ['/default/room', {apiKey: 'no key'}, /UnauthorizedException/],
    ];
    const good = await collect('/default/room');

    for (const [name, options, wanted] of cases) {
        const channel = await events.connect(name);
        const errors = [];
        const sub = channel.subscribe(
            {next: () => {}, error: (e) => errors.push(e)}, options);

        assert.match(text(await failure(sub.ready)), wanted);
        await tap.until(() => errors.length > 0, 'the observer hears of it');
    }
    await post('/default/room', 'good');
    await arrive(good, ['good']);
    good.sub.unsubscribe();
}

async function refusedPublishes() {
    const room = await collect('/default/room');
    const wrong = await events.connect('/default/*');

    assert.match(text(await failure(wrong.publish(1))), /BadRequestException/);
    assert.match(
        text(await failure(room.channel.publish(1, {apiKey: 'no key'}))),
        /UnauthorizedException/);
    assert.match(text(await failure(post('/nowhere/room', 1))),
        /^UnauthorizedException: .* not a declared namespace$/);
    await room.channel.publish('good');
    await arrive(room, ['good']);
    room.sub.unsubscribe();
}

async function unsubscribe() {
    const gone = await collect('/default/leave');
    const stays = await collect('/default/leave');

    gone.list.length = 0;
    await post('/default/leave', 1);
    await arrive(gone, [1]);
    await arrive(stays, [1]);
    gone.sub.unsubscribe();
    await tap.pause(200);
    await post('/default/leave', 2);
    await arrive(stays, [2]);
    assert.deepStrictEqual(gone.list, []);
    stays.sub.unsubscribe();
}

async function connectAgain() {
    await events.closeAll();
    const room = await collect('/default/again');

    await post('/default/again', 'again');
    await arrive(room, ['again']);
    room.sub.unsubscribe();
}

async function restart() {
    const restarted = new Promise((resolve) => {
        process.once('message', resolve);
    });

    process.send({restart: true});
    await restarted;
}

// It misses nothing, and gets an event twice only after a kill. amplify tries
// once, and on a busy machine now and then not even that: then it is done again.
async function reconnect(restarts = RESTARTS_MAX) {
    const room = await collect('/default/lasting');

    await post('/default/lasting', 'before');
    await arrive(room, ['before']);
    await restart();
    let next = 0;

    try {
        await tap.until(async () => {
            await post('/default/lasting', next++);
            await tap.pause(100);
            return room.list.length > 0;
        }, 'the first event after the restart');
    } catch (error) {
        if (restarts === 1) {
            throw error;
        }
        room.sub.unsubscribe();
        await reconnect(restarts - 1);
        return;
    }
    await post('/default/lasting', [next, next + 1, next + 2]);
    const earlier = room.list.filter((e) => /^(probe \d+|before)$/.test(e));
    const wanted = signal === 'SIGKILL' ? [...new Set(earlier)] : [];

    for (let i = 0; i < next + 3; i++) {
        wanted.push(i);
    }
    await arrive(room, wanted);
    if (!old) {
        await room.channel.publish('over the new connection');
        await arrive(room, ['over the new connection']);
    }
    room.sub.unsubscribe();
}

(async () => {
    await run('a wrong key is refused at once', refuseKey);
    await run('what is published comes, over either way', publishBothWays);
    await run('a wildcard takes what lies below, at any depth', wildcard);
    await run('a namespace that replays gives it what came before', past);
    await run('200 events come once and in order', order);
    await run('events of 200 KB come, one of 250 KB fails alone', bigEvents);
    await run('six events are refused', sixEvents);
    if (!old) {
        await run('a refused subscription fails', refusedSubscriptions);
        await run('a refused publish fails alone', refusedPublishes);
    }
    await run('nothing comes after unsubscribing', unsubscribe);
    await run('the subscription outlives a restart of the node', reconnect);
    // The last: after closeAll() amplify itself does not reconnect.
    await run('a closed connection is opened again', connectAgain);
    process.exit(ok ? 0 : 1);
})();
