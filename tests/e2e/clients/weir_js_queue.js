// SPDX-License-Identifier: Apache-2.0
// Cases of weir_js.js about the order and the pace of publishes.
'use strict';

const assert = require('assert');
const {World, NEW_NODE, jwt, opened, outcome, turn} =
    require('./weir_js_world');

const same = assert.deepStrictEqual;

module.exports = {
    async 'publishes keep their call order across channels'() {
        for (const ack of [NEW_NODE, {}]) {
            let calls = 0;
            const world = new World({apiKey: () => jwt({n: ++calls})}, ack);
            const held = world.hold('publish');
            const numbers = [...Array(400).keys()];

            numbers.forEach((n) =>
                world.weir.publish(n % 20 < 19 ? '/rows' : `/done/${n}`, n));
            for (const n of numbers) {
                if (n === 10) {
                    await world.weir.renew();
                } else if (n === 200) {
                    await turn();
                    world.cut();
                    held.length = 0;
                } else if (n > 210) {
                    world.socket.say({type: 'ka', delayed: 'p'});
                }
                await world.pass(100);
                same(held[0].events, [`${n}`]);
                world.respond(held.shift());
            }
        }
    },
    async 'a refused publish holds back only its own channel'() {
        const world = await opened();
        const held = world.hold('publish');

        world.weir.publish('/a', 1);
        await turn();
        world.respond(held[0], 'ServiceUnavailable');
        world.hold('nothing');
        ['/a', '/b', '/a'].forEach((it, n) => world.weir.publish(it, n + 2));
        await world.pass(1000);
        same(world.published, [1, 3, 1, 2, 4]);
    },
    async 'publishes in flight do not overtake a refused one'() {
        for (const order of ['slice', 'reverse']) {
            const world = await opened();
            const held = world.hold('publish');
            const numbers = [...Array(100).keys()];
            const refuse = new Set([0, 40, 41]);
            const [broken, stored] = [new Set(), []];
            const decide = ({chain, events}) => {
                if (chain && broken.has(chain)) {
                    return 'ChainBrokenError';
                }
                if (refuse.delete(Number(events))) {
                    broken.add(chain);
                    return 'ServiceUnavailable';
                }
                return void stored.push(Number(events));
            };

            numbers.forEach((n) => outcome(
                world.weir.publish('/a', n, {idempotencyKeys: n < 50})));
            for (let trips = 0; trips < 10; trips++) {
                await world.pass(1000);
                held.splice(0).map((it) => [it, decide(it)])[order]()
                    .forEach((it) => world.respond(...it));
            }
            same(stored, numbers);
        }
    },
    async 'a new token does not overtake one that expires on the way'() {
        let n = 1;
        const world = await opened({apiKey: () => jwt({n})});
        const held = world.hold('publish');

        [1, 2].forEach((it) => world.weir.publish('/a', it));
        n++;
        await world.weir.renew();
        world.weir.publish('/a', 3);
        world.hold('nothing');
        for (const message of held) {
            world.respond(message, 'UnauthorizedException');
            await turn();
        }
        same(world.published, [1, 2, 1, 2, 3]);
    },
    async 'under a limit, replaceable publishes and others take turns'() {
        for (const replace of [false, true]) {
            const world = await opened({}, {});
            const held = world.hold('publish');

            for (let n = 0; n < 500; n++) {
                world.weir.publish(`/bulk/${n}`, n, {replace});
            }
            for (let n = 0; n < 70; n++) {
                await turn();
                world.socket.say({type: 'ka', delayed: held[0].id});
                world.respond(held.shift());
            }
            world.weir.publish('/other', -1, {replace: !replace});
            await turn();
            assert.ok(held.length <= 3, `${held.length} in flight`);
            same([world.published.at(-1), world.warnings.length], [-1, 1]);
        }
    },
    async 'the window grows to 5,000 publishes a second at 100 ms'() {
        const world = await opened();
        const held = world.hold('publish');

        for (let n = 0; n < 10000;) {
            do {
                world.weir.publish(`/answers/${n % 100}`, n);
            } while (++n % 500 !== 0);
            await world.pass(100);
            held.splice(0).forEach((it) => world.respond(it));
        }
        same(world.published.length, 10000);
    },
    async 'a server that refuses above its rate stores all in order'() {
        const world = await opened({}, {});
        const numbers = [...Array(200).keys()];
        const stored = [];
        const start = world.now;

        world.serve = (message) => {
            const full = message.events &&
                stored.length >= 25 + (world.now - start) / 40;

            if (message.events && !full) {
                stored.push(Number(message.events[0]));
            }
            world.respond(message, full && 'LimitExceededError');
        };
        numbers.forEach((n) => world.weir.publish(n % 2 ? '/a/b' : 'a/b/', n));
        await world.pass(2000);
        world.cut();
        await world.pass(10000);
        same(stored, numbers);
    },
    async 'replace keeps the newest event, and none while offline'() {
        const world = await opened();
        const move = (n) =>
            outcome(world.weir.publish('/a', n, {replace: true}));

        same(await Promise.all([move(1), move(2), move(3),
            outcome(world.weir.publish('/a', 4)), move(5), move(6)]),
        ['ok', 'dropped', 'ok', 'ok', 'dropped', 'ok']);
        const pending = [move(7), move(8)];

        world.cut();
        same(await Promise.all([...pending, move(9)]),
            Array(3).fill('dropped'));
        await world.pass(1000);
        same(await move(10), 'ok');
        same(world.published, [1, 3, 4, 6, 7, 10]);
    },
};
