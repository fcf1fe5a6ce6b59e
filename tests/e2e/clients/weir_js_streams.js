// SPDX-License-Identifier: Apache-2.0
// Cases of weir_js.js for streams that end, batches and reading backwards.
'use strict';

const assert = require('assert');
const tap = require('./tap');

const STREAM = {replay: {all: true}, until: 'end'};

// A WebSocket that breaks just before a message for which `breaks` is true.
function breaking(WebSocket, breaks) {
    return class extends WebSocket {
        #broken = false;

        emit(name, data, ...rest) {
            if (name !== 'message') {
                return super.emit(name, data, ...rest);
            }
            if (!this.#broken && breaks(JSON.parse(data))) {
                this.#broken = true;
                this.terminate();
            }
            return this.#broken || super.emit(name, data, ...rest);
        }
    };
}

// A subscription, and every call of its listeners in order.
function trace(weir, channel, options) {
    const calls = [];
    const sub = weir.subscribe(channel, {
        onEvent: (event, {end}) => calls.push(end ? {end: event} : event),
        onLive: () => calls.push('live'),
        onEnd: ({reason}) => calls.push(reason),
        onGap: ({reason}) => calls.push(reason),
        onError: (error) => calls.push(error.errorType),
        ...options,
    });

    return {sub, calls, async expect(...expected) {
        await tap.until(() => calls.length >= expected.length, `${expected}`);
        assert.deepStrictEqual(calls, expected);
    }};
}

module.exports = ({using, WebSocket}) => ({
    'a stream is read up to its end mark': (node) => using(node, {},
        async (weir) => {
            for (const transport of ['ws', 'http']) {
                const channel = `/default/stream/${transport}`;
                const early = trace(weir, channel, STREAM);

                await early.expect('live');
                await weir.publish(channel, [1, 2], {transport, end: true});
                await weir.publish(channel, 3);
                await early.expect('live', 1, {end: 2}, 'finished');
                assert.ok(early.sub.closed);
                await trace(weir, channel, STREAM)
                    .expect(1, {end: 2}, 'live', 'finished');
                await trace(weir, channel, {replay: STREAM.replay})
                    .expect(1, {end: 2}, 3, 'live');
                await trace(weir, channel,
                    {...STREAM, replay: {after: early.sub.cursor}})
                    .expect(3, 'live');
                const iterated = [];

                for await (const {event} of weir.subscribe(channel, STREAM)) {
                    iterated.push(event);
                }
                assert.deepStrictEqual(iterated, [1, 2]);
                const page = await weir.history(channel, {until: 'end'});

                assert.deepStrictEqual(
                    [page.end, page.events.map(({end}) => end)],
                    [true, [undefined, true]]);
            }
            await trace(weir, '/default/stream/*', STREAM)
                .expect('BadRequestException');
        }),

    'a reconnect at the end does not read the next stream': async (node) => {
        for (const erased of [false, true]) {
            const channel = `/default/stream/cut-${erased}`;
            let cuts = 1;
            const cut = breaking(WebSocket,
                ({type}) => type === 'end' && cuts-- > 0);

            await using(node, {WebSocket: cut}, async (weir) => {
                const {successful} =
                    await weir.publish(channel, [1, 2], {end: true});

                await weir.publish(channel, 3, {end: true});
                if (erased) {
                    await weir.erase(channel, [successful[1].identifier]);
                }
                const got = trace(weir, channel, {...STREAM, onLive: null});

                await tap.until(() => weir.states.lastIndexOf('open') > 1,
                    'the reconnect');
                await weir.publish(channel, 4);
                await got.expect(1, ...erased ? ['erased', 'incomplete']
                    : [{end: 2}, 'finished']);
            });
        }
    },

    'batches are exact across a pause': (node) => using(node, {},
        async (weir) => {
            const channel = '/default/stream/batch';

            await weir.publish(channel, [1, [2], null]);
            const got = trace(weir, channel, {...STREAM, batch: true});
            const first = [[1, [2], null], 'live'];

            await got.expect(...first);
            got.sub.pause();
            await weir.publish(channel, [4, 5]);
            got.sub.resume();
            await got.expect(...first, [4, 5], 'live');
            await weir.publish(channel, 6, {end: true});
            await got.expect(...first, [4, 5], 'live', {end: [6]}, 'finished');
        }),

    'a silent stream is abandoned, and can be read on': (node) => using(node,
        {}, async (weir) => {
            await weir.publish('/hasty/a', 1);
            const got = trace(weir, '/hasty/a', STREAM);

            await got.expect(1, 'live', 'abandoned');
            await weir.publish('/hasty/a', 2, {end: true});
            await trace(weir, '/hasty/a',
                {...STREAM, replay: {after: got.sub.cursor}})
                .expect({end: 2}, 'live', 'finished');
        }),

    'a stream without its beginning is incomplete': async (node) => {
        let cuts = 1;
        const cut = breaking(WebSocket,
            ({type}) => type === 'gap' && cuts-- > 0);

        // The first subscription loses its connection before the gap.
        await using(node, {WebSocket: cut}, async (weir) => {
            await weir.publish('/short/a', [1, 2, 3], {end: true});
            await trace(weir, '/short/a', STREAM)
                .expect('retention', 2, {end: 3}, 'live', 'incomplete');
            await trace(weir, '/short/a', {replay: {complete: true}})
                .expect('retention', 2, {end: 3}, 'live');
            await trace(weir, '/hasty/none', STREAM).expect('live', 'empty');
        });
    },

    'older events are read from the start of a subscription': (node) =>
        using(node, {}, async (weir) => {
            const channel = '/default/stream/older';

            await weir.publish(channel, [1, 2, 3, 4, 5]);
            const got = trace(weir, channel, {replay: {last: 2}});
            const pages = [];

            await got.expect(4, 5, 'live');
            got.sub.pause();
            await weir.publish(channel, 6);
            got.sub.resume();
            await got.expect(4, 5, 'live', 6, 'live');
            for (let before = got.sub.start; before;) {
                const page = await weir.history(channel, {before, limit: 2});

                pages.push(page.events.map(({event}) => event));
                before = page.previous;
            }
            assert.deepStrictEqual(pages, [[2, 3], [1]]);
        }),
});
