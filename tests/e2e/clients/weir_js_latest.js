// SPDX-License-Identifier: Apache-2.0
// Cases of weir_js.js for namespaces with keep = latest.
'use strict';

const assert = require('assert');
const fs = require('fs');
const path = require('path');
const tap = require('./tap');
const {Weir: Node} = require('./weir');

const settings = (keep) => `namespace "v" { keep = ${keep} }`;
const LASTING = settings('latest');
const FORGETFUL = `log { age_max = 1s }\n${LASTING}`; // it forgets removals
const leaf = (channel) => channel.split('/').pop();
const plain = (values) => Object.fromEntries(
    [...values].map(([channel, value]) => [leaf(channel), value]));

// A map, and every call of its listeners in order.
function trace(weir, channel) {
    const calls = [];
    const map = weir.latest(channel, {
        onChange: (values, channels) =>
            calls.push([plain(values), channels.map(leaf).sort().join()]),
        onLive: () => calls.push('live'),
        onGap: ({reason}) => calls.push(reason),
        onError: (error) => calls.push(error.errorType),
    });

    return {map, calls, async expect(...expected) {
        await tap.until(() => calls.length >= expected.length,
            JSON.stringify(expected));
        assert.deepStrictEqual(calls.splice(0), expected);
    }};
}

// A client's options, with which a test can stall, break and delay its socket.
function wire(WebSocket, node) {
    const it = {socket: null, gate: null, sent: [], cutAt: null};

    it.options = {
        random: () => 0.05,
        apiKey: async () => await it.gate ?? node.key,
        WebSocket: class extends WebSocket {
            send(text) {
                it.socket = this;
                it.sent.push(JSON.parse(text));
                super.send(text);
            }

            emit(name, data, ...rest) {
                if (name === 'message' && JSON.parse(data).type === 'data' &&
                    it.cutAt !== null && it.cutAt-- === 0) {
                    it.cutAt = null;
                    this.terminate();
                }
                return name === 'message' && this.readyState !== this.OPEN ||
                    super.emit(name, data, ...rest);
            }
        },
    };
    it.offline = async (meanwhile) => {
        let open;

        it.gate = new Promise((resolve) => open = resolve);
        it.socket.terminate();
        await meanwhile();
        open();
    };
    return it;
}

module.exports = ({using, WebSocket}) => {
    const nodes = {};
    const at = (config, body) => async () => {
        const node = await (nodes[config] ??= new Node(config).start());
        const link = wire(WebSocket, node);

        await using(node, {}, (writer) => using(node, link.options, (weir) =>
            body({node, link, weir, writer, async put(prefix, values) {
                for (const [name, value] of Object.entries(values)) {
                    await writer.publish(`${prefix}/${name}`, value);
                }
            }})));
    };

    return {
        'a map has the values, follows them and resumes by its cursor':
        at(LASTING, async ({link, weir, writer, put}) => {
            await put('/v/map', {a: [0, 1], b: false, c: [3, null]});
            link.cutAt = 1;
            const got = trace(weir, '/v/map/*');

            await got.map.ready;
            assert.deepStrictEqual(plain(got.map.values), {a: 1, b: false});
            assert.ok(link.sent.at(-1).replay.after, 'the snapshot is resumed');
            await got.expect([{a: 1, b: false}, 'a,b'], 'live');
            await put('/v/map', {a: 2, c: null, b: null, d: 4});
            await writer.publish('/v/map/a', 3, {end: true});
            await got.expect([{a: 2, b: false}, 'a'], [{a: 2}, 'b'],
                [{a: 2, d: 4}, 'd'], [{d: 4}, 'a']);
            await link.offline(() => put('/v/map', {e: [5, 6]}));
            await got.expect([{d: 4, e: 6}, 'e'], 'live');
            await trace(weir, '/v/map/e').expect([{e: 6}, 'e'], 'live');
            await trace(weir, '/v/map/none').expect([{}, ''], 'live');
            got.map.unsubscribe();
            assert.ok(got.map.closed);

            const refused = trace(weir, '/other/*');

            await assert.rejects(refused.map.ready,
                {errorType: 'UnauthorizedException'});
            await refused.expect('UnauthorizedException');
        }),

        'a reset replaces a map at once, and other readers are told':
        at(FORGETFUL, async ({node, link, weir, put}) => {
            await put('/v/reset', {a: 1, b: 2, c: 3});
            const got = trace(weir, '/v/reset/*');
            const items = weir.subscribe('/v/reset/*')[Symbol.asyncIterator]();
            const take = async (count) => count === 0 ? []
                : [(await items.next()).value, ...await take(count - 1)];
            const brief = ({gap, event}) => gap?.reason ?? event;
            const [, , {cursor}] = await take(3);

            await got.expect([{a: 1, b: 2, c: 3}, 'a,b,c'], 'live');
            await link.offline(async () => {
                await put('/v/reset', {b: null, d: 4});
                await node.upkeep({gone: '/v/reset/b'});
            });
            await got.expect([{a: 1, c: 3, d: 4}, 'a,b,c,d'], 'live');
            assert.deepStrictEqual((await take(4)).map(brief),
                ['reset', 1, 3, 4]);

            const read = [];

            for (let page = {next: cursor, more: true}; page.more;) {
                page = await weir.history('/v/reset/*',
                    {after: page.next, limit: 1});
                read.push(...page.gap ? [page] : [], ...page.events);
                assert.ok(read.length <= 4, 'the pages end');
            }
            assert.deepStrictEqual(read.map(brief), ['reset', 1, 3, 4]);
        }),

        'a map that is reset while it lags gets to its end again':
        at(FORGETFUL, async ({node, link, weir, put}) => {
            await put('/v/lag', {gone: 1, kept: 2});
            const got = trace(weir, '/v/lag/*');

            await got.expect([{gone: 1, kept: 2}, 'gone,kept'], 'live');
            link.socket.pause();
            for (let n = 0; n < 40; n++) {
                await put('/v/lag', {big: 'x'.repeat(200000)});
            }
            await put('/v/lag', {big: 3, gone: null});
            await node.upkeep({gone: '/v/lag/gone'});
            link.socket.resume();
            await tap.until(() => got.calls.includes('live'), 'the snapshot');
            assert.deepStrictEqual(got.calls.slice(-2),
                [[{kept: 2, big: 3}, 'big,gone,kept'], 'live']);
        }),

        'a map starts again after lost data, but not after damage':
        at(LASTING, async ({node, link, weir, put}) => {
            const data = path.join(node.dir, 'data');
            const got = trace(weir, '/v/again/*');

            await got.expect([{}, ''], 'live');
            await put('/v/again', {a: 1});
            await got.expect([{a: 1}, 'a']);
            await link.offline(async () => {
                await node.stop();
                fs.rmSync(data, {recursive: true});
                await node.start();
                await put('/v/again', {b: 2});
            });
            await got.expect([{b: 2}, 'a,b'], 'live');
            await link.offline(async () => {
                const file = path.join(data, 'data.mdb');

                await put('/v/again', {c: 'to be damaged', d: 4});
                await node.stop();
                fs.writeFileSync(file, fs.readFileSync(file, 'latin1')
                    .replaceAll('to be damaged', 'is now broken'), 'latin1');
                await node.start();
            });
            await tap.until(() => got.calls.includes('live'), 'the replay');
            assert.deepStrictEqual(plain(got.map.values), {b: 2, d: 4});
            assert.ok(got.calls.includes('corrupt'), JSON.stringify(got.calls));
        }),

        'a map fails without keep = latest, also after a change of keep':
        at(`${LASTING}\nnamespace "plain" {}`, async ({node, weir}) => {
            const initial = await weir.history('/plain/*');
            const got = trace(weir, '/v/*');

            for (const options of [{}, {intervalMs: 0}, {initial}]) {
                await assert.rejects(
                    weir.latest('/plain/*', {...options, onError() {}}).ready,
                    /needs a namespace with keep = latest/);
            }
            await weir.subscribe('/plain/*', {intervalMs: 0}).ready;
            await got.expect([{}, ''], 'live');
            node.config = `${settings('all')}\nnamespace "plain" {}`;
            node.writeConfig();
            node.process.kill('SIGHUP');
            await got.expect('BadRequestException');
            assert.ok(got.map.closed);
        }),
    };
};
