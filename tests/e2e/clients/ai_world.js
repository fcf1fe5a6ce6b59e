// SPDX-License-Identifier: Apache-2.0
// What the cases of ai_sdk.js run in: three nodes, a backend whose model says
// only what a case tells it to, and pages with the SDK's own Chat.
'use strict';

const {deepStrictEqual: equal} = require('assert');
const crypto = require('crypto');
const fs = require('fs');
const path = require('path');
const vm = require('vm');
const {execFileSync, spawnSync} = require('child_process');
const {project} = require('./example');
const {freePort} = require('./ports');
const tap = require('./tap');
const {Weir: Node, program} = require('./weir');

const SECRET = crypto.randomBytes(32).toString('hex');
const USER = 'auth0|ann';
const MODES = '[API_KEY, OPENID_CONNECT]';
const nodes = [new Node(), new Node(), new Node()];
const lib = {};
const TOP = path.join(__dirname, '../../..');
const RELEASE = '1fc53e2b'; // 0.21.0
const GUIDE = fs.readFileSync(`${TOP}/doc/build/ai-sdk.md`, 'utf8');
const saveTurn = vm.runInThisContext(
    `(${GUIDE.match(/^function saveTurn.*?^}/ms)[0]})`);
// The aliases of version 6 of the SDK, which the adapter also supports.
const SDK_6 = {'ai': 'ai-6', '@ai-sdk/react': 'ai-6-react'};

function save(name, text) {
    const file = path.join(nodes[0].dir, name);

    fs.writeFileSync(file, text, {mode: 0o600});
    return file;
}

// AI_SDK=6 selects that version. `lib.released` is the client of 0.21.0, unless
// the source tree has no history.
async function load(version = process.env.AI_SDK) {
    const dir = project(['weir-client', 'ai', '@ai-sdk/react', 'ws'],
        version === '6' ? SDK_6 : {});
    const file = path.join(dir, 'all.mjs');
    const archive =
        spawnSync('git', ['-C', TOP, 'archive', RELEASE, 'contrib/js']);

    if (archive.status === 0) {
        execFileSync('tar', ['-xC', dir], {input: archive.stdout});
        lib.released = {...await import(`${dir}/contrib/js/weir.js`),
            ...await import(`${dir}/contrib/js/ai.js`)};
    }
    fs.writeFileSync(file, `
        export * from 'weir-client';
        export * from 'weir-client/ai';
        export * as sdk from 'ai';
        export {Chat, useChat} from '@ai-sdk/react';
        export {WebSocket} from 'ws';`);
    globalThis.AI_SDK_LOG_WARNINGS = false;
    Object.assign(lib, await import(file));
}

async function start() {
    const secret = save('secret', execFileSync(program, ['key', 'secret']));
    const config = save('ai.conf', `
        auth { connect = ${MODES}; subscribe = ${MODES}; publish = ${MODES}
            oidc "app" { issuer = app; secret_files = ["${save('jwt', SECRET)}"]
                subscribe = ["/ai/\${sub|segment}/*", "/brief/*", "/small/*"]
                publish = ["/ai/\${sub|segment}/stop/*"] } }
        namespace "ai" { abandon_after = 1h }
        namespace "brief" { abandon_after = 1s }
        namespace "small" { events_max = 3 }`);
    const peers = [await freePort(), await freePort(), await freePort()]
        .map((port) => `127.0.0.1:${port}`);

    await Promise.all([load(), ...nodes.map((node, index) => {
        node.options = ['--config', config, '--cluster-secret-file', secret,
            '--cluster-listen', peers[index],
            '--join', peers.filter((_, i) => i !== index).join(',')];
        return node.start();
    })]);
    for (const {url} of nodes) {
        const weir = new lib.Weir({url, apiKey: nodes[0].key});

        await tap.until(() => weir.publish('/ai/up', 1, {transport: 'http'})
            .catch(() => false), 'the cluster');
    }
}

function token(sub) {
    const text = [{alg: 'HS256'},
        {iss: 'app', sub, exp: Math.floor(Date.now() / 1000) + 3600}].map(
        (it) => Buffer.from(JSON.stringify(it)).toString('base64url'))
        .join('.');

    return `${text}.${
        crypto.createHmac('sha256', SECRET).update(text).digest('base64url')}`;
}

// One call of the model.
class Call {
    constructor(signal) {
        this.signal = signal;
        this.stream = new ReadableStream({start: (it) => this.out = it});
        this.out.enqueue({type: 'text-start', id: 't'});
        signal.throwIfAborted();
        signal.addEventListener('abort', () => this.out.error(signal.reason));
    }

    say(delta) {
        this.out.enqueue({type: 'text-delta', id: 't', delta});
        return this;
    }

    end(...parts) {
        [{type: 'text-end', id: 't'}, ...parts,
            {type: 'finish', finishReason: 'stop', usage: {}}]
            .forEach((part) => this.out.enqueue(part));
        this.out.close();
    }
}

class World {
    chatId = `no segment/ü ${crypto.randomUUID()}`;
    namespace = 'ai';
    saved = []; // the database
    byTurn = false; // save as the guide does, instead of the whole list
    backend = lib;
    options = {}; // for publishAnswer()
    gate = null; // a promise that delays requests
    requests = [];
    answers = [];
    calls = [];
    payments = 0; // runs of the tool that needs approval
    running = [];
    errors = []; // of the backend and of follow(); a case takes what it expects
    cleanups = [];
    weir = this.client(nodes[0].key);

    client(apiKey, options, {Weir} = lib) {
        const weir = new Weir({urls: nodes.map(({url}) => url), apiKey,
            urlOrder: 'listed', WebSocket: lib.WebSocket, ...options});

        this.cleanups.unshift(() => weir.close());
        return weir;
    }

    async stream(messages, abortSignal) {
        const {sdk} = lib;
        const inputSchema = sdk.jsonSchema({type: 'object'});
        const doStream = async (options) => {
            this.calls.push(new Call(options.abortSignal));
            return {stream: this.calls.at(-1).stream};
        };

        let onFinish = (result) => this.saved = result.messages;

        if (this.byTurn) {
            onFinish = saveTurn(this.saved, messages.at(-1));
        } else {
            this.saved = messages;
        }
        return sdk.streamText({
            // Versions 5 to 7 of the SDK all accept this specification.
            model: {specificationVersion: 'v2', provider: 'test',
                modelId: 'test', supportedUrls: {}, doStream},
            messages: await sdk.convertToModelMessages(messages),
            tools: {locate: {inputSchema}, pay: {inputSchema,
                needsApproval: true, execute: () => `$${++this.payments}`}},
            abortSignal,
            onError() {},
        }).toUIMessageStream({
            originalMessages: messages,
            generateMessageId: sdk.generateId,
            onError: (error) => `model: ${error.message}`,
            onFinish,
        });
    }

    async publish(messages, options) {
        const answer = await this.backend.publishAnswer({
            weir: this.weir, user: USER, namespace: this.namespace,
            chatId: this.chatId, messages,
            stream: ({abortSignal}) => this.stream(messages, abortSignal),
            waitUntil: (done) => this.running.push(done),
            onError: (error) => this.errors.push(error),
            ...this.options, ...options});

        this.answers.push(answer);
        return answer;
    }

    transport(weir = this.client(token(USER)), http, adapter = lib) {
        const fetch = async (url, request) => {
            const body = JSON.parse(request.body);

            this.requests.push({...request, url, body});
            await this.gate;
            return new Response(
                JSON.stringify(await this.publish(body.messages)));
        };

        return new adapter.WeirChatTransport(
            {weir, user: USER, namespace: this.namespace, fetch, ...http});
    }

    // A page that has loaded the saved messages.
    page({adapter, weir = this.client(token(USER), {}, adapter), http,
        following, ...init} = {}) {
        const transport = this.transport(weir, http, adapter);
        const ends = [];
        const chat = new lib.Chat({id: this.chatId, transport,
            messages: structuredClone(this.saved),
            onFinish: (end) => ends.push(end), ...init});
        const follow = () => {
            // On a slow machine, a load may take any time.
            chat.unfollow = transport.follow(chat, {loadAgeMs: tap.HANG_MS,
                onError: (error) => this.errors.push(error), ...following});
        };

        follow();
        this.cleanups.unshift(() => chat.unfollow());
        return Object.assign(chat, {weir, ends, follow});
    }

    // The model's next call, after `action`.
    called(action) {
        const count = this.calls.length;

        action();
        return tap.until(() => this.calls[count], 'a call of the model');
    }

    ask(page, text) {
        return this.called(() => page.sendMessage({text}));
    }

    takeError() {
        return tap.until(() => this.errors.shift(), 'an error');
    }

    idle() {
        return Promise.all(this.running);
    }
}

const plain = (value) => JSON.parse(JSON.stringify(value));
const transcript = (messages) => messages.map(({parts}) =>
    parts.map((part) => part.text ?? part.output ?? '').join('')).join('|');

async function shows(pages, status, text) {
    for (const page of [pages].flat()) {
        const view = () => `${page.status} ${transcript(page.messages)}`;

        await tap.until(() => view() === `${status} ${text}`, 'the page').catch(
            () => equal([view(), page.error], [`${status} ${text}`]));
    }
}

// Delays the backend's requests until the result is called.
function hold(world) {
    let release;

    world.gate = new Promise((resolve) => release = resolve);
    return release;
}

module.exports = {GUIDE, USER, World, hold, lib, load, nodes, plain,
    shows, start, token, transcript};
