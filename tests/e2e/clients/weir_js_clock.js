// SPDX-License-Identifier: Apache-2.0
// Cases of weir_js.js about dead connections, tokens and close().
'use strict';

const assert = require('assert');
const {World, NEW_NODE, URLS, jwt, opened, outcome} =
    require('./weir_js_world');

const HOUR = 3600000;
const same = assert.deepStrictEqual;
const never = () => new Promise(() => {});

const liveness = {
    async 'watchIsolated() reports each change until it is cancelled'() {
        const {socket, weir} = await opened();
        const told = [];
        const cancel = weir.watchIsolated((it) => told.push(it));

        for (const isolated of [false, true, true, false, true]) {
            socket.say({type: 'ka', isolated});
        }
        cancel();
        weir.close();
        same(told, [true, false, true]);
    },
    async 'the search for a better node slows down, and ends at close()'() {
        const told = [];
        const world = await opened({onIsolated: (it) => told.push(it)});
        const {socket, sockets, weir} = world;

        world.serve = (it) =>
            it.socket === socket ? world.respond(it) : world.cut();
        socket.say({type: 'ka', isolated: true});
        await world.pass(600000);
        assert.ok(sockets.length > 20 && sockets.length < 45, sockets.length);
        same([weir.state, weir.url, told], ['open', URLS[0], [true]]);
        world.serve = (it) => it.socket === socket && world.respond(it);
        while (world.socket.closed) {
            await world.pass(1000);
        }
        weir.close();
        same(sockets.filter(({closed}) => !closed), []);
        same([world.timers.size, told], [0, [true, false]]);
    },
    async 'a move to a better node does not return to an older key'() {
        let key = 'old';
        const world = await opened({apiKey: () => key});
        const {socket, weir} = world;
        const held = world.hold('connection_init');

        socket.say({type: 'ka', isolated: true});
        await world.pass(500);
        key = 'new';
        await weir.renew();
        world.hold(null);
        world.respond(held[0]);
        await world.pass(1000);
        await weir.publish('/a', 1);
        assert.ok(socket.closed);
        same(world.sent.at(-1).authorization['x-api-key'], 'new');
    },
    async 'with one URL, an idle connection is probed after 30 s'() {
        const world = await opened({urls: URLS.slice(0, 1)});
        const sent = world.sent.length;

        world.socket.frozen = true;
        await world.pass(29000);
        same([world.sent.length, world.sockets.length], [sent, 1]);
        await world.pass(11000);
        same(world.sockets.length, 2);
    },
    async 'a dead connection is left in 10 s, or in 13 s when idle'() {
        for (const ack of [NEW_NODE, {}]) {
            const world = await opened({}, ack);
            const {weir, page} = world;

            for (const [ms, act] of [[13000, () => {}],
                [10000, () => weir.publish('/a', 1)],
                [10000, () => weir.subscribe('/a').ready],
                [6000, () => page.dispatchEvent(new Event('visibilitychange'))],
                [6000, () => {
                    page.visibilityState = 'hidden';
                    page.dispatchEvent(new Event('online'));
                }]]) {
                const {url} = weir;

                world.socket.say({type: 'ka'});
                world.socket.frozen = true;
                const result = act();

                await world.pass(ms);
                assert.notStrictEqual(weir.url, url);
                await result;
                await world.pass(2000);
            }
        }
    },
    async 'a slow handler, link or event loop is no dead connection'() {
        const world = await opened({publishTimeoutMs: Infinity}, {});

        world.hold('publish');
        world.weir.publish('/a', 1);
        await world.pass(60000);
        world.socket.frozen = true;
        for (let n = 0; n < 20; n++) {
            world.socket.bytesRead++;
            await world.pass(3000);
        }
        world.weir.wake();
        world.now += HOUR; // the timer runs before the response is read
        await world.pass(0);
        world.socket.say({type: 'ka'});
        world.weir.publish('/b', 'x'.repeat(200000));
        await world.pass(14000);
        same(world.sockets.length, 1);
    },
    async 'a silence that each connection meets is outlasted'() {
        const world = await opened({}, {});
        let ready = false;

        world.serve = (message) => {
            message.socket.frozen = message.type === 'subscribe';
            world.after(() => world.respond(message),
                message.socket.frozen ? 18000 : 0);
        };
        world.weir.subscribe('/a').ready.then(() => ready = true);
        await world.pass(45000);
        assert.ok(ready);
    },
    async 'a slow download gets through, however late it starts'() {
        for (const [startMs, ms] of [[0, 60000], [2500, 60000], [0, 400000]]) {
            const world = await opened();
            let events = 0;

            world.serve = ({live, ...message}) => {
                const {socket, type, id} = message;

                world.respond(message);
                if (type === 'subscribe') {
                    world.after(() => socket.frozen = true, startMs);
                    world.after(() => {
                        socket.frozen = false;
                        socket.say({type: 'data', id, event: '1'});
                        socket.say({type: live ? 'live' : 'ka', id});
                    }, startMs + ms);
                }
            };
            world.weir.subscribe('/a', {onEvent: () => events++});
            await world.pass(6 * ms);
            same(events, 1, `${ms} ms, from ${startMs} ms on`);
        }
    },
    async 'a browser remembers for a while that downloads are slow'() {
        const world = await opened();
        const {socket, weir} = world;

        for (const ms of [8000, 14000, 20000]) {
            const from = world.sent.length;

            socket.frozen = true;
            weir.publish('/a', 1);
            await world.pass(ms);
            socket.frozen = false;
            socket.say({type: 'data', event: 'x'.repeat(10 * ms)});
            world.sent.slice(from).forEach((it) => world.respond(it));
            await world.pass(60000);
            assert.ok(!socket.closed, `a download of ${ms} ms`);
        }
        await world.pass(300000);
        socket.frozen = true;
        weir.publish('/a', 1);
        await world.pass(10000);
        assert.ok(socket.closed);
    },
    async 'HTTP does not repeat a publish whose handler is slow'() {
        // Behind six requests, a browser does not send the probe.
        for (const [count, probe] of [[3, async () => new Response('')],
            [1, () => Promise.reject(new Error('refused'))], [6, never]]) {
            let requests = 0;
            const world = new World({fetch(_, {body}) {
                requests++;
                return body ? new Promise((end) =>
                    world.after(() => end(new Response('{}')), 14900))
                    : probe();
            }});
            const results = Array.from({length: count}, () =>
                world.weir.publish('/a', 1, {transport: 'http'}));

            await world.pass(40000);
            await Promise.all(results);
            same([requests, world.timers.size],
                [count + (probe === never ? 1 : count), 0]);
        }
    },
    async 'an HTTP publish leaves a silent node in 10 s'() {
        const world = new World({fetch: (url) =>
            url.includes(':1/') ? never() : new Response('{}')});
        const result = world.weir.publish('/a', 1, {transport: 'http'});

        await world.pass(10000);
        same(world.weir.url, URLS[1]);
        await result;
    },
    async 'HTTP leaves a silent node in 10 s, and awaits a slow page'() {
        const parts = [...Buffer.from('"größer"')];
        const pull = (stream) => new Promise((end) => world.after(end, 8000))
            .then(() => parts.length > 0
                ? stream.enqueue(Uint8Array.of(parts.shift()))
                : stream.close());
        const world = new World({fetch: (url) => url.includes(':1/')
            ? new Promise(() => {})
            : new Response(new ReadableStream({pull}))});
        const page = world.weir.history('/a');

        await world.pass(10000);
        same(world.weir.url, URLS[1]);
        await world.pass(100000);
        same(await page, 'größer');
    },
};

const tokens = {
    async 'a token is renewed in time, whatever the clock and the cache'() {
        for (const [seconds, skewMs, cacheUntilMs] of [[2, 0], [600, 0],
            [60, HOUR], [60, -HOUR], [60, -59000], [60, 0, 2000], [1e8, 0]]) {
            let claims = {exp: 0};
            let calls = 0;
            const leftMs = () => claims.exp * 1000 - world.now - skewMs;
            const world = new World({apiKey() {
                const iat = (world.now + skewMs) / 1000;

                if (++calls === 2) {
                    return 'Bad Gateway';
                }
                if (!(leftMs() > cacheUntilMs)) {
                    claims = {sub: 'ann', iat, exp: iat + seconds};
                }
                return jwt(claims);
            }});

            await world.weir.connect();
            for (let n = 0; n < 100; n++) {
                await world.pass(Math.min(seconds, 600) * 30);
                assert.ok(leftMs() > 0, `${seconds} s, off by ${skewMs} ms`);
            }
            const renewals = world.sent.filter((it) => it.authorization);

            assert.ok(calls <= 20, `${calls} calls`);
            assert.ok(renewals.every((it) => it.authorization.authorization));
            same(renewals.at(-1)?.authorization.authorization,
                seconds > 600 ? undefined : jwt(claims));
        }
    },
    async 'a slow token does not bring the former user back'() {
        let slow;
        const results = [jwt({sub: 'ann'}), new Promise((end) => slow = end),
            jwt({sub: 'bob'})];
        const {weir, sent} = await opened({apiKey: () => results.shift()});

        await Promise.all([weir.renew(),
            weir.renew().then(() => slow(jwt({sub: 'ann'})))]);
        await weir.publish('/a', 1);
        same(sent.at(-1).authorization.authorization, jwt({sub: 'bob'}));
    },
    async 'renew() reaches a socket that is opening, or is temporary'() {
        for (const closed of [false, true]) {
            let sub = 'ann';
            const {weir, sent} = new World({apiKey: () => jwt({sub})});

            if (closed) {
                weir.close();
            }
            const first = weir.publish('/a', 1);

            sub = 'bob';
            await weir.renew();
            await Promise.all([first, weir.publish('/a', 2)]);
            await weir.publish('/a', 3);
            same(sent.filter(({events}) => events)
                .map((it) => it.authorization.authorization),
            ['ann', 'bob', 'bob'].map((it) => jwt({sub: it})));
        }
    },
    async 'a subscribe outlasts several tokens that expire on the way'() {
        let calls = 0;
        const world = await opened({apiKey: () => jwt({n: ++calls})});
        const errors = [{errorType: 'UnauthorizedException',
            message: 'Token has expired.'}];

        world.serve = (it) => it.id && calls < 4
            ? it.socket.say({type: 'subscribe_error', id: it.id, errors})
            : world.respond(it);
        same(await outcome(world.weir.subscribe('/a').ready), 'ok');
    },
    async 'offline, a change of users fails only the earlier publishes'() {
        // A function that takes 5 s may have waited for the next login.
        for (const [ms, second] of [[0, 'ok'], [1500, 'ok'],
            [5000, 'UserChanged']]) {
            let [sub, delay, calls] = ['ann', 0, 0];
            const world = await opened({apiKey: () => new Promise((end) => {
                const give = end.bind(null, jwt({sub}));

                calls++;
                return delay ? world.after(give, delay) : give();
            })});
            const publish = (n) => outcome(world.weir.publish('/a', n));

            world.cut();
            delay = ms;
            const first = publish(1);

            sub = 'bob';
            const rest = Array.from({length: 50}, () => publish(2));

            delay = 0;
            await world.pass(10000);
            same([await first, ...new Set(await Promise.all(rest)), calls],
                ['UserChanged', second, 5]);
            assert.ok(!world.published.includes(1));
        }
    },
    async 'the next user can publish where the former may not'() {
        // After a late denial, the publishes may be the former user's.
        for (const [ms, result] of [[50, 'ok'],
            [3000, 'UnauthorizedException']]) {
            let sub = 'ann';
            const world = await opened({apiKey: () => jwt({sub})});

            world.serve = (it) => world.after(() => world.respond(it,
                it.events && it.authorization.authorization !== jwt({sub}) &&
                    'UnauthorizedException'), ms);
            sub = 'bob';
            const results =
                [1, 2].map((n) => outcome(world.weir.publish('/bob', n)));

            await world.pass(20000);
            same(await Promise.all(results), [result, result]);
        }
    },
    async 'no publish is sent with the token of the next user'() {
        let sub = 'ann';
        const posts = [];
        const world = await opened({apiKey: () => sub && jwt({sub}),
            fetch(_, {headers}) {
                posts.push(headers.authorization);
                return new Response('{}', {status: 503});
            }});
        const publish = (options) =>
            outcome(world.weir.publish(`/${sub ?? 'cid'}`, 1, options));

        world.cut();
        const results = [publish(), publish({transport: 'http'})];

        sub = 'bob';
        await world.pass(1000);
        const burst = Array.from({length: 200}, () => publish());

        sub = 'cid';
        await world.weir.renew();
        same(new Set(await Promise.all([...burst, publish()])),
            new Set(['ok']));
        world.weir.close();
        sub = null;
        results.push(publish(), publish({transport: 'http'}));
        sub = 'dan';
        await world.pass(1000);
        same(await Promise.all(results), Array(4).fill('UserChanged'));
        same(await publish(), 'ok');
        same(posts, [jwt({sub: 'ann'})]);
        for (const it of world.sent.filter(({events}) => events)) {
            same(it.authorization.authorization,
                jwt({sub: it.channel.slice(1)}));
        }
    },
};

// Makes each loop of the client retry, and returns the calls' outcomes.
async function failEverything(options) {
    let calls = 0;
    const world = await opened({...options,
        apiKey: () => ++calls > 1 ? Promise.reject(new Error('down')) : 'key'},
    {...NEW_NODE, expiresInMs: 2000});
    const {weir} = world;
    const items = weir.subscribe('/a')[Symbol.asyncIterator]();
    const results = [weir.publish('/a', 1), weir.history('/a'),
        weir.erase('/a'), items.next(), items.next()].map(outcome);

    world.serve = (message) => world.respond(message, 'ServiceUnavailable');
    await world.pass(3000);
    return {world, results};
}

const closing = {
    async 'each retry loop reports to onRetry, or else to the console'() {
        const all = ['connect', 'erase', 'history', 'publish', 'renew',
            'subscribe'];
        const told = new Set();

        for (const onRetry of [null, (_, it) => told.add(it.operation)]) {
            const {world} = await failEverything({onRetry});

            world.cut();
            await world.pass(3000);
            same(world.warnings.map((it) => it.match(/retrying (\w+)/)[1])
                .sort(), onRetry ? [] : all);
        }
        same([...told].sort(), all);
    },
    async 'close() settles each call and leaves no timer'() {
        const {world, results} = await failEverything();

        world.weir.close();
        same(await Promise.all(results),
            ['Closed', 'Closed', 'Closed', 'ok', 'ok']);
        same(world.timers.size, 0);
    },
    async 'a publish after close() is sent, and the client stays closed'() {
        const states = [];
        const world = await opened({onState: (state) => states.push(state)});
        const {weir, sockets} = world;

        weir.close();
        await weir.publish('/a', 1);
        await weir.publish('/a', 2);
        await world.pass(0);
        same([states, weir.closeRequested, world.timers.size],
            [['connecting', 'open', 'closed'], true, 0]);
        same(sockets.map(({closed}) => closed), [true, true]);
        const held = world.hold('publish');

        weir.publish('/a', 3);
        await weir.connect();
        weir.publish('/a', 4);
        await world.pass(1000);
        same(world.published, [1, 2, 3]);
        world.respond(held[0]);
        await world.pass(0);
        same(world.published, [1, 2, 3, 4]);
    },
};

const react = {
    async 'without `live`, a feed renders rarely only for missed events'() {
        for (const skewMs of [0, HOUR, -HOUR]) {
            const world = await opened({}, {});
            const store = new (world.load('react.js', 'FeedStore'))('/a', 0, 9);
            const rendersOf = async (count, time, type = 'data') => {
                const {id} = world.sent.findLast((it) => it.channel);
                let renders = 0;

                store.watch(() => renders++);
                for (let n = 0; n < count; n++) {
                    world.socket.say({type, id, event: '1', cursor: 'c',
                        time: new Date((time ?? world.now) + skewMs)});
                    await world.pass(100);
                }
                return renders;
            };

            store.follow(world.weir, true, new AbortController().signal);
            await world.pass(0);
            same(await rendersOf(10), 10);
            world.serve = (it) => world.respond({...it, live: false});
            for (const type of ['data', 'presence', 'data']) {
                world.cut();
                await world.pass(1000);
                assert.ok(await rendersOf(200, world.now - 1000) <= 25);
                assert.ok(await rendersOf(150, null, type) >= 80);
            }
        }
    },
};

module.exports = {...liveness, ...tokens, ...closing, ...react,
    ...require('./weir_js_retry_after')};
