// SPDX-License-Identifier: Apache-2.0
// Cases of weir_js.js in which the application's callbacks misbehave.
'use strict';

const assert = require('assert');
const {execFile} = require('child_process');
const path = require('path');
const {promisify} = require('util');
const tap = require('./tap');

const CHANNEL = '/default/js/callbacks';
const LIBRARY = path.join(__dirname, '../../../contrib/js/weir.js');
const FAST = {random: () => 0, apiKeyTimeoutMs: 20};
const never = () => new Promise(() => {});
const down = () => {
    throw new Error('down');
};
const FAULTS = [down, async () => down(), () => Promise.reject(null), never,
    () => undefined, () => null, () => '', () => 7, () => ({token: 'x'}),
    () => '<html>\n</html>', () => 'x'.repeat(1e6), () => 'Bad Gateway'];

/**
 * Runs a program in its own Node, which has no WebSocket, until it exits.
 * @param {{url: string, key: string}} node
 * @param {string} code
 * @returns {Promise<{stdout: string, stderr: string}>}
 */
function program({url, key}, code) {
    return promisify(execFile)(process.execPath, ['--input-type=module', '-e', `
        import {Weir} from ${JSON.stringify(LIBRARY)};
        import {WebSocket} from 'ws';
        const [url, key] = process.argv.slice(1);
        delete globalThis.WebSocket;
        ${code}`, url, key],
    {cwd: process.env.clients, timeout: tap.SETTLE_MS});
}

/**
 * @param {any} tools The library, and the helpers of weir_js.js.
 * @returns {Record<string, (node: any) => Promise<void>>}
 */
function recoveries({using, listen, arrived}) {
    return {
        async 'a connect outlasts each fault of apiKey'(node) {
            for (const fault of FAULTS) {
                const calls = [fault, fault];
                const apiKey = () => calls.length > 0 ? calls.shift()()
                    : Buffer.from(`${node.key}\n`);

                await using(node, {...FAST, apiKey}, async (weir) => {
                    const got = listen(weir, CHANNEL);

                    await Promise.all([weir.connect(), got.sub.ready,
                        weir.publish(CHANNEL, 1)]);
                    await arrived(got, 1);
                    assert.ok(weir.states.includes('waiting'), `${fault}`);
                    assert.deepStrictEqual(got.errors, []);
                });
            }
        },
        async 'a subscription outlasts each fault in a renewal'(node) {
            const calls = [];
            const apiKey = () => calls.length > 0 ? calls.shift()() : node.key;

            await using(node, {...FAST, apiKey}, async (weir) => {
                const got = listen(weir, CHANNEL);

                await got.sub.ready;
                for (const [n, fault] of FAULTS.entries()) {
                    calls.push(fault);
                    await (fault === FAULTS.at(-1) ? weir.renew()
                        : assert.rejects(weir.renew()));
                    await weir.publish(CHANNEL, n);
                }
                await arrived(got, FAULTS.length);
                assert.deepStrictEqual([got.events, got.errors],
                    [[...FAULTS.keys()], []]);
            });
        },
        async 'an unauthorized operation outlasts each fault'(node) {
            const weak = node.issue('--subscribe', '/default/other');

            for (const fault of FAULTS) {
                for (const operation of [
                    (weir) => listen(weir, CHANNEL).sub.ready,
                    (weir) => weir.publish(CHANNEL, 1)]) {
                    const calls = [() => weak, fault];

                    await using(node, {...FAST, apiKey: () =>
                        calls.length > 0 ? calls.shift()() : node.key},
                    operation);
                }
            }
        },
        async 'an HTTP request outlasts each fault'(node) {
            const calls = [...FAULTS];
            const apiKey = () => calls.length > 0 ? calls.shift()() : node.key;

            await using(node, {...FAST, apiKey},
                (weir) => weir.publish(CHANNEL, 1, {transport: 'http'}));
            assert.deepStrictEqual(calls, []);
            await using(node, {fetch: never, publishTimeoutMs: 1}, (weir) =>
                assert.rejects(weir.publish(CHANNEL, 1, {transport: 'http'}),
                    {errorType: 'ConnectionTimeout'}));
        },
    };
}

/** @type {typeof recoveries} */
function reports({library, using, listen}) {
    return {
        async 'a lasting fault is reported, and still retried'(node) {
            for (const [fault, errorType] of [[down, 'ApiKeyError'],
                [() => 'wrong', 'UnauthorizedException']]) {
                let current = fault;

                await using(node, {...FAST, apiKey: () => current()},
                    async (weir) => {
                        const got = listen(weir, CHANNEL);

                        await assert.rejects(weir.connect(), {errorType});
                        current = () => node.key;
                        await got.sub.ready;
                        assert.deepStrictEqual(
                            got.errors.map((it) => it.errorType), [errorType]);
                    });
            }
            await using(node, {apiKey: down, publishTimeoutMs: 1}, (weir) =>
                assert.rejects(weir.publish(CHANNEL, 1), {message: 'down'}));
        },
        async 'a late result of apiKey counts'(node) {
            const refusal = new library.ApiKeyRefusedError();

            for (const error of [undefined, refusal]) {
                const calls = [];
                const apiKey = () => new Promise((end) => calls.push(end));

                await using(node, {...FAST, apiKey}, async (weir) => {
                    const outcome = weir.connect().catch((it) => it);

                    await tap.until(() => calls.length > 1, 'a second call');
                    calls[0](error ? Promise.reject(error) : node.key);
                    assert.strictEqual(await outcome, error);
                    assert.strictEqual(weir.state, error ? 'closed' : 'open');
                });
            }
        },
        async 'ApiKeyRefusedError closes the client'(node) {
            const refusal = new library.ApiKeyRefusedError('logged out');
            const refused = (error) => error === refusal;
            let refuses = false;
            const apiKey = () => refuses ? Promise.reject(refusal) : node.key;

            await using(node, {apiKey}, async (weir) => {
                for (const operation of [() => weir.renew(),
                    () => weir.history(CHANNEL),
                    () => weir.publish('/unknown/a', 1)]) {
                    refuses = false;
                    const got = listen(weir, CHANNEL);

                    await got.sub.ready;
                    refuses = true;
                    await assert.rejects(operation(), refused);
                    assert.deepStrictEqual([weir.state, got.errors],
                        ['closed', [refusal]]);
                }
                await assert.rejects(weir.connect(), refused);
                assert.ok(!weir.states.includes('waiting'));
            });
        },
        async 'onError may subscribe again when the client closes'(node) {
            const calls = [Promise.reject(new library.ApiKeyRefusedError())];

            await using(node, {apiKey: () => calls.shift() ?? node.key},
                (weir) => new Promise((resolve) => weir.subscribe(CHANNEL, {
                    onError: () => resolve(weir.subscribe(CHANNEL).ready)})));
        },
    };
}

/** @type {typeof recoveries} */
function waits({using, listen, arrived}) {
    return {
        async 'whatever waits rejects when connect() does'(node) {
            for (const [fault, apiKeyTries] of [[down, 5], [() => 'wrong']]) {
                let current = fault;
                const apiKey = () => current();

                await using(node, {...FAST, apiKeyTries, apiKey},
                    async (weir) => {
                        const got = listen(weir, CHANNEL);
                        const subs = [got.sub, weir.subscribe(CHANNEL),
                            weir.subscribe(CHANNEL), weir.latest(CHANNEL),
                            listen(weir, CHANNEL).sub];
                        const errors = await Promise.all([weir.connect(),
                            got.sub.ready, subs[2].ready, subs[3].ready,
                            subs[4][Symbol.asyncIterator]().next(),
                            weir.publish(CHANNEL, 'rejected'),
                        ].map((it) => it.then(assert.fail, (error) => error)));

                        assert.strictEqual(new Set(errors).size, 1);
                        assert.deepStrictEqual(subs.map((it) => it.closed),
                            [false, false, true, true, true]);
                        current = () => node.key;
                        await got.sub.ready;
                        await weir.publish(CHANNEL, 1);
                        await arrived(got, 1);
                        assert.deepStrictEqual(got.events, [1]);
                    });
            }
        },
        async 'apiKeyTries sets how many failures a wait outlasts'(node) {
            for (const [apiKeyTries, wanted] of [[1, 1], [Infinity, 9]]) {
                let calls = 0;

                await using(node, {...FAST, apiKeyTries,
                    apiKey: () => ++calls < 9 ? down() : node.key},
                (weir) => listen(weir, CHANNEL).sub.ready.catch(() => {}));
                assert.strictEqual(calls, wanted);
            }
            await assert.rejects(using(node, {apiKeyTries: 0}), /apiKeyTries/);
        },
        async 'an HTTP request uses a late key'(node) {
            for (const request of [(weir) => weir.history(CHANNEL),
                (weir) => weir.publish(CHANNEL, 1,
                    {transport: 'http', idempotencyKeys: false})]) {
                const calls = [];

                await using(node, {...FAST, apiKey: () => new Promise((end) =>
                    calls.push(end) === 3 && calls[0](node.key))}, request);
            }
        },
    };
}

const processes = {
    async 'ready, for await and a publish outlast 30 s without a key'(node) {
        const {stdout} = await program(node, `
            const channel = '${CHANNEL}-outage';
            let now = Date.now();

            Date.now = () => now;
            for (const seconds of [30, 31]) {
                for (const wait of [(weir) => weir.publish(channel, 1),
                    (weir) => weir.subscribe(channel).ready,
                    (weir) => weir.subscribe(channel, {replay: {last: 1}})
                        [Symbol.asyncIterator]().next(),
                    (weir) => weir.connect()]) {
                    const end = now + 1000 + seconds * 1000;
                    const weir = new Weir({url, WebSocket, random: () => 0,
                        apiKey: () => (now += 1000) > end ? key
                            : Promise.reject('down')});

                    console.log(await wait(weir)
                        .then(() => 'ok', (error) => error.message));
                    weir.close();
                }
            }`);

        assert.strictEqual(stdout, 'ok\n'.repeat(3) + 'down\n'.repeat(5));
    },
    async 'Node exits after a subscription has rejected'(node) {
        const {stdout} = await program(node, `
            const weir = new Weir({url, WebSocket, random: () => 0,
                apiKeyTries: 5, apiKey: () => Promise.reject('down')});

            for (const wait of [(sub) => sub.ready,
                async (sub) => { for await (const item of sub); }]) {
                await wait(weir.subscribe('${CHANNEL}'))
                    .catch((error) => console.log(error.message));
            }`);

        assert.strictEqual(stdout, 'down\ndown\n');
    },
    async 'listeners that fail end neither the client nor Node'(node) {
        const {stdout, stderr} = await program(node, `
            for (const fault of [() => { throw new Error('thrown'); },
                async () => { throw new Error('rejected'); },
                () => new Promise(() => {})]) {
                let calls = 0;
                const weir = new Weir({url, WebSocket, onState: fault,
                    random: fault, apiKey: () => calls++ && key});
                const sub = weir.subscribe('${CHANNEL}', {onEvent: fault});
                const items = sub[Symbol.asyncIterator]();

                weir.watchState(fault);
                weir.subscribe('/unknown/a', {onError: fault});
                await sub.ready;
                await weir.publish('${CHANNEL}', [1, 2]);
                await items.next();
                console.log((await items.next()).value.event);
                weir.close();
            }
            process.once('uncaughtException', (error) => console.log(error));
            new Weir({url, apiKey: key, onState(state) {
                if (state === 'closed') throw 'handled';
            }}).connect().catch(() => {});`);

        assert.strictEqual(stdout, '2\n2\n2\nhandled\n');
        assert.match(stderr, /failed: Error: thrown[^]*Error: rejected/);
    },
    async 'HTTP needs no WebSocket, and Node exits after a failure'(node) {
        const {stdout} = await program(node, `
            const print = (error) => console.log(error.message);
            const plain = new Weir({url, apiKey: key});
            const hung = new Weir({url, WebSocket, apiKeyTimeoutMs: Infinity,
                apiKey: () => new Promise(() => {})});

            await plain.publish('${CHANNEL}', 1, {transport: 'http'});
            await plain.connect().catch(print);
            hung.connect().catch(print);
            hung.close();
            await new Weir({url, WebSocket, random: () => 0,
                apiKey: () => Promise.reject('down')}).connect()
                .catch(print);`);

        assert.match(stdout, /no WebSocket.*\nthe client was closed\ndown\n$/);
    },
};

/** @type {typeof recoveries} */
module.exports = (tools) =>
    ({...recoveries(tools), ...reports(tools), ...waits(tools), ...processes});
