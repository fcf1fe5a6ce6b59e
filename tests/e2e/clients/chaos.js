// SPDX-License-Identifier: Apache-2.0
// The JavaScript driver of client_chaos.test: chaos.js CONTRIB PLANS
// It draws the calls of each plan, and then waits for the client to recover.
'use strict';

const assert = require('assert');
const crypto = require('crypto');
const {setTimeout: sleep} = require('timers/promises');
const {isDeepStrictEqual} = require('util');
const {App} = require('./chaos_app');

const READERS_MAX = 8;
const TRIES_MAX = 40; // of a publish, which may have a short timeout
const CALLBACKS = ['connecting', 'open', 'waiting', 'closed', 'apiKey',
    'onRetry', 'onState', 'onEvent', 'onLive', 'onError', 'onPresence',
    'onChange'];

// Returns a function that picks one of its arguments.
function picker(seed) {
    let count = 0;

    return (...choices) => choices[crypto.createHash('sha256')
        .update(`${seed} ${count++}`).digest().readUInt32BE() % choices.length];
}

function subscribe(app, pick) {
    const {channels} = app.plan;
    const pattern =
        pick(...channels, channels[0], channels[0].replace(/a$/, '*'));

    app.subscribe(pattern, {
        all: pick(true, false),
        batch: app.has.oneNode && pick(true, false, false), // no identifiers
        present: pattern === channels[0],
        iterateMs: pick(undefined, undefined, undefined, 0, 200),
    });
}

function publish(app, pick) {
    const channel = pick(...app.plan.channels);
    const options = pick({}, {}, {}, {transport: 'http'}, {replace: true},
        {idempotencyKeys: false, transport: pick('ws', 'http')});

    for (let left = pick(1, 1, 1, 1, 1, pick(3, 12)); left > 0; left--) {
        app.publish(channel, options, pick(0, 0, 300));
    }
}

function history(app, pick) {
    const abort = new AbortController();

    app.history(pick(...app.plan.channels), abort.signal);
    setTimeout(() => abort.abort('cancelled'), pick(0, 300, 1e9));
}

function useReader(app, pick, method) {
    const reader = pick(...[...app.readers].filter((it) =>
        it.handle?.[method] && (method !== 'setInfo' || it.present)));

    if (reader) {
        app.note('call', {kind: method, reader: reader.name});
        if (method === 'unsubscribe') {
            app.unsubscribe(reader);
        } else if (method === 'setInfo') {
            reader.handle.setInfo({n: ++reader.info});
        } else {
            reader.handle[method]();
        }
    }
}

// Before its first token, a client cannot know whose publishes it holds.
function changeUser(app, pick) {
    app.publish(app.plan.channels[2], {transport: pick('ws', 'ws', 'http')});
    if (app.has.tokenFaults && pick(true, false)) {
        app.mood = 'slow'; // so this token arrives after the next user's
        app.renew();
    }
    if (app.userKnown) {
        app.note('user', {user: ++app.user});
        app.mood = pick(app.mood, 'good', 'good');
        if (pick(true, true, false)) {
            app.renew();
        }
    }
}

function step(app, pick, inside) {
    const {has, plan} = app;
    const hasRoom = app.readers.size < READERS_MAX;
    const weighted = [
        [inside ? 10 : 28, () => publish(app, pick)],
        [6, () => app.simply('publish', `${plan.values}/${pick('a', 'b', 'c')}`,
            pick(app.count, app.count, null), {replace: pick(true, false)})],
        [8, () => hasRoom && subscribe(app, pick)],
        [2, () => hasRoom && app.latest()],
        [3, () => useReader(app, pick, 'unsubscribe')],
        [3, () => useReader(app, pick, 'pause')],
        [6, () => useReader(app, pick, 'resume')],
        [6, () => useReader(app, pick, 'setInfo')],
        [2, () => history(app, pick)],
        [3, () => app.renew()],
        [2, () => app.simply('connect', {timeoutMs: pick(undefined, 500)})],
        [2, () => app.weir.wake()],
        [2, () => app.platform.dispatch(pick('online', 'visibilitychange'))],
        [has.closes * (inside ? 12 : 2),
            () => app.close(has.users && pick(true, false))],
        [has.users * (inside ? 12 : 3), () => changeUser(app, pick)],
        [has.tokenFaults * 5, () => app.mood =
            pick('good', 'good', 'slow', pick('throws', 'empty', 'hangs'))],
        [has.expiry * 4, () => app.lifeS = pick(1, 2, 3, 6)],
        [!inside * 10, () => app.note('fault')],
        [!inside * 15,
            () => app.hooks[pick(...CALLBACKS)] = () => step(app, pick, true)],
    ];

    pick(...weighted.flatMap(([weight, it]) => Array(weight).fill(it)))();
}

// `list` returns what is still missing.
async function until(app, list) {
    const end = Date.now() + 1000 * app.plan.limitS;

    for (let ms = 50, missing; (missing = await list()).length > 0; ms *= 1.5) {
        assert(!app.faulty, 'the run stops after a fault');
        assert(Date.now() < end, `it waits forever for ${missing.join('; ')}`);
        await sleep(Math.min(ms, 2000));
    }
}

function settle(app) {
    return until(app, () => [...app.calls].filter((it) => !/loop/.test(it)));
}

async function insist(app, channel) {
    for (let tries = 0, acked = false; !acked; tries++) {
        assert(tries < TRIES_MAX, 'it cannot publish on a good network');
        [acked] = await Promise.all([app.publish(channel, {}), settle(app)]);
    }
}

// How the open readers and the node differ from what they must converge on.
async function differences(app) {
    const {channels, values} = app.plan;
    const {events} = await app.direct(`/event?channel=${values}/*`);
    const {members} =
        await app.direct(`/event/presence?channel=${channels[0]}`);
    const stored = events.filter(({event}) => event !== null)
        .map(({channel, event}) => [channel, event]);
    const present = [...app.readers].filter((it) => it.present)
        .map(({name, info}) => [name, info]);
    const infos = (list) => list?.map(({id, info}) => [id, info?.n]) ?? [];
    const found = [];
    const compare = (what, got, wanted) => {
        if (!isDeepStrictEqual([...got].sort(), wanted.sort())) {
            found.push(`${what} to be ${JSON.stringify(wanted)}, not ` +
                JSON.stringify([...got]));
        }
    };

    compare("the node's members", infos(members), present);
    for (const reader of app.readers) {
        const {name, handle, awaited} = reader;

        if (handle.values) {
            compare(`the values of ${name}`, handle.values, stored);
        } else if (awaited.size > 0) {
            found.push(`the last events of ${name}`);
        } else if (reader.present) {
            compare(`the members of ${name}`, infos(reader.members), present);
        }
    }
    return found;
}

async function recover(app) {
    const {channels} = app.plan;

    app.note('heal');
    app.healed = true;
    app.mood = 'good';
    app.readers.forEach(({handle}) => handle.resume?.());
    await settle(app);
    channels.forEach((channel) => app.subscribe(channel,
        {all: true, present: channel === channels[0]}));
    // After an error of the token function, `ready` is a new promise.
    app.readers.forEach(({name, handle}) =>
        app.call(`${name} to be ready`, () => handle.ready));
    await settle(app);
    for (const channel of channels) {
        await insist(app, channel);
    }
    await until(app, () => differences(app));
}

async function run(app) {
    for (let i = 0; i < app.plan.steps; i++) {
        // Each step has its own generator, so timing changes no later one.
        const pick = picker(`${app.plan.seed} ${i}`);
        const pauseMs = pick(0, 1, 100, 300);

        step(app, pick, false);
        if (pauseMs > 0) {
            await sleep(pauseMs);
        }
    }
    await recover(app);
    await app.close();
    await insist(app, app.plan.channels[0]);
    await until(app, async () =>
        [...app.calls, ...app.platform.held(), ...await differences(app)]);
    app.idle = true;
    app.note('done');
}

const apps = JSON.parse(process.argv[3]).map((plan) => {
    const pick = picker(plan.seed);

    return new App(process.argv[2], plan, {
        publishTimeoutMs: pick(undefined, Infinity, 3000),
        apiKeyTimeoutMs: pick(1000, 5000),
        apiKeyTries: pick(undefined, 2, Infinity),
        publishesMax: Infinity,
        random: () => pick(0, 0.05, 0.1, 0.2), // shortens the backoff
    });
});

// The file name of each copy of weir.js has its seed.
process.on('uncaughtException', (error) => {
    const text = `uncaught: ${error?.stack ?? error}`;

    (apps.find(({plan}) => text.includes(`seed-${plan.seed}/`)) ?? apps[0])
        .check(false, text);
});
Promise.all(apps.map((app) =>
    run(app).catch((error) => app.check(false,
        error instanceof assert.AssertionError ? error.message : error.stack))))
    .then(() => process.stdout.write('', () => process.exit()));
