// SPDX-License-Identifier: Apache-2.0
// Cases of weir_js.js about the header Retry-After.
'use strict';

const {deepStrictEqual: same} = require('assert');
const {World, URLS} = require('./weir_js_world');

const BACKOFF_MS = 100; // before the second try, with the world's random()
const date = (ms) => new Date(1e12 + ms).toUTCString();

// A world whose requests get these statuses and headers, and then succeed.
// `tries` has the time and the node of each.
function refusing(urls, ...responses) {
    const tries = [];
    const world = new World({urls, onRetry() {}, fetch(url) {
        const [status = 200, headers] = responses.shift() ?? [];

        tries.push([world.now - 1e12, URLS.indexOf(new URL(url).origin)]);
        // A real body would be read outside the fake clock's turns.
        return {status, ok: status === 200, headers: new Headers(headers),
            json: async () => ({events: [], failed: [], next: 'c'})};
    }});

    return Object.assign(world, {tries});
}

async function triesOf(world, call = (weir) => weir.history('/a')) {
    const result = call(world.weir);

    await world.pass(20000);
    await result;
    return world.tries;
}

module.exports = {
    async 'each HTTP operation waits for Retry-After'() {
        for (const call of [
            (weir) => weir.publish('/a', 1, {transport: 'http'}),
            (weir) => weir.history('/a'),
            (weir) => weir.erase('/a'),
            (weir) => weir.recheck({user: 'ann'}),
        ]) {
            for (const status of [429, 503]) {
                same(await triesOf(refusing([URLS[0]],
                    [status, {'retry-after': '7'}]), call),
                [[0, 0], [7000 + BACKOFF_MS, 0]]);
            }
        }
    },
    async 'Retry-After may be a date, and anything else asks for no wait'() {
        for (const [headers, ms] of [
            [{'retry-after': date(9000)}, 9000],
            [{'retry-after': 'Sunday, 09-Sep-01 01:46:49 GMT'}, 9000],
            [{'retry-after': 'Sun Sep  9 01:46:49 2001'}, 9000],
            [{'retry-after': date(-3595000), 'date': date(-3600000)}, 5000],
            ...[date(-9000), '', '-5', '1.5', '2050.1', 'soon'].map(
                (value) => [{'retry-after': value}, 0]),
        ]) {
            same(await triesOf(refusing([URLS[0]], [503, headers])),
                [[0, 0], [ms + BACKOFF_MS, 0]], JSON.stringify(headers));
        }
    },
    async 'the Retry-After of a 429 holds for all nodes, of a 503 for one'() {
        same(await triesOf(refusing(URLS, [429, {'retry-after': '7'}])),
            [[0, 0], [7100, 1]]);
        same(await triesOf(refusing(URLS, [503, {'retry-after': '999'}],
            [502])), [[0, 0], [100, 1], [300, 1]]);
        same(await triesOf(refusing(URLS, [503, {'retry-after': '7'}],
            [503, {'retry-after': '9'}])), [[0, 0], [100, 1], [7200, 0]]);
    },
    async 'a call fails at once if Retry-After outlasts it'() {
        const world = refusing([URLS[0]], [429, {'retry-after': '90'}]);
        const error = world.weir.history('/a').catch((it) => it);

        await world.pass(1000);
        same(world.tries, [[0, 0]]);
        same((await error).retryAfterMs, 90000);
    },
    async 'a hook waits for a Retry-After that outlasts its call'() {
        const world = refusing([URLS[0]], [429, {'retry-after': '90'}]);
        const store = new (world.load('react.js', 'FeedStore'))('/a', 5, 9);

        await world.weir.connect();
        store.follow(world.weir, false, new AbortController().signal);
        await world.pass(89000);
        same(world.tries.length, 1);
        await world.pass(4000);
        same(world.tries.length, 2);
    },
};
