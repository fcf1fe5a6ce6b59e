// SPDX-License-Identifier: Apache-2.0
// Editors for the tests of weir-client/yjs: a real client, provider and
// document each, whose publishes a test can hold back.
'use strict';

const fs = require('fs');
const path = require('path');
const {execFileSync, spawnSync} = require('child_process');
const {createHmac} = require('crypto');
const {project} = require('./example');
const tap = require('./tap');

const SETTINGS = 'namespace "docs" { keep = latest; presence = true }';
const RELEASE = '1fc53e2b'; // 0.21.0
const FAULT = new Error('a planted fault of the application');
const lib = {};
const editors = new Set();

async function load() {
    const file = path.join(
        project(['weir-client', 'yjs', 'y-protocols', 'ws']), 'all.mjs');

    fs.writeFileSync(file, `export * from 'weir-client';
        export * from 'weir-client/yjs';
        export * as Y from 'yjs';
        export {WebSocket} from 'ws';`);
    Object.assign(lib, await import(file));
    const {error} = console;

    console.error = (...args) => args.includes(FAULT) || error(...args);
}

// Loads the client and provider of 0.21.0. Returns false without the history.
async function loadOld() {
    const dir = project(['yjs', 'y-protocols']);
    const {status, stdout} = spawnSync('git', ['-C', `${__dirname}/../../..`,
        'archive', `${RELEASE}:contrib/js`]);

    if (status === 0) {
        execFileSync('tar', ['-x', '-C', dir], {input: stdout});
        lib.old = {...await import(`${dir}/weir.js`),
            ...await import(`${dir}/yjs.js`)};
    }
    return status === 0;
}

function fail() {
    throw FAULT;
}

// Continues after fail(), as a page does after an uncaught error.
function tolerate(action) {
    try {
        action();
    } catch (error) {
        if (error !== FAULT) {
            throw error;
        }
    }
}

class Editor {
    errors = [];
    sent = []; // values and removals
    gate = () => {}; // each publish waits for its result, and false drops it
    age = () => 0; // how much older a value appears to be

    constructor(nodes, room,
        {client, old, doc = new lib.Y.Doc(), ...options} = {}) {
        const {Weir, WeirProvider} = old ? lib.old : lib;
        const weir = new Weir({urls: nodes.map(({url}) => url),
            apiKey: nodes[0].key, WebSocket: lib.WebSocket, onRetry() {},
            onIsolated() {}, ...client});
        const publish = weir.publish.bind(weir);
        const subscribe = weir.subscribe.bind(weir);

        weir.publish = async (channel, value, rest) => {
            const gate = this.gate(value, channel);

            if (gate !== undefined && await gate === false) {
                return {};
            }
            this.sent.push(value);
            return publish(channel, value, rest);
        };
        weir.subscribe = (channel, rest) => subscribe(channel, {...rest,
            onEvent: (value, meta) => rest.onEvent?.(value, {...meta,
                time: new Date(meta.time - this.age(value, meta.channel))})});
        Object.assign(this, {weir, room, doc, text: doc.getText()});
        this.provider = new WeirProvider(weir, room, doc, options);
        this.provider.on('error', (error) => this.errors.push(error));
        editors.add(this);
    }

    async type(text, times = 1) {
        for (let i = 0; i < times; i++) {
            this.text.insert(this.text.length, text);
            await this.provider.flush();
        }
    }

    shows(text) {
        return tap.until(() => this.text.toString() === text,
            `the text ${text.slice(0, 40)}`);
    }

    reports(pattern) {
        return tap.until(() => this.errors.some(({errorType, message}) =>
            pattern.test(`${errorType}: ${message}`)), `the error ${pattern}`);
    }

    // Holds the publishes that match until release(), or else for ever.
    hold(matches) {
        const hold = {count: 0};
        const released = new Promise((resolve) => hold.release = resolve);

        this.gate = (...args) =>
            matches(...args) ? (hold.count++, released) : undefined;
        hold.reached = () => tap.until(() => hold.count, 'a held publish');
        return hold;
    }

    // What a joiner loads.
    async stored() {
        const map = this.weir.latest(`${this.room}/*`);

        await map.ready;
        map.unsubscribe();
        return {values: map.values, count: map.values.size};
    }

    // Sends nothing more, like a page that has crashed.
    die() {
        this.weir.close();
        this.doc.destroy();
        editors.delete(this);
    }
}

// The result restores the node's data, and waits for an editor to sync.
async function backUp(node) {
    await node.stop();
    fs.cpSync(`${node.dir}/data`, `${node.dir}/backup`, {recursive: true});
    await node.start();
    return async ({provider}) => {
        await node.stop();
        await tap.until(() => !provider.synced, 'the disconnect');
        fs.rmSync(`${node.dir}/data`, {recursive: true});
        fs.renameSync(`${node.dir}/backup`, `${node.dir}/data`);
        await node.start();
        await provider.flush();
    };
}

// Lets a node accept JWTs, and returns a function that signs one for a user.
function issuer(node) {
    const secret = 's'.repeat(32);

    fs.writeFileSync(`${node.dir}/secret`, secret, {mode: 0o600});
    node.config += `
        auth { ${['connect', 'subscribe', 'publish']
        .map((it) => `${it} = [API_KEY, OPENID_CONNECT]`).join('; ')}
            oidc "app" { issuer = "app"; secret_files = ["${node.dir}/secret"]
                subscribe = ["/docs/*"]; publish = ["/docs/*"] } }`;
    return (sub) => {
        const iat = Math.floor(Date.now() / 1000);
        const text = [{alg: 'HS256'}, {iss: 'app', sub, iat, exp: iat + 3600}]
            .map((it) => Buffer.from(JSON.stringify(it)).toString('base64url'))
            .join('.');

        return `${text}.${
            createHmac('sha256', secret).update(text).digest('base64url')}`;
    };
}

// Damages each stored record that contains `mark`.
async function damage(node, mark) {
    await node.stop();
    const file = `${node.dir}/data/data.mdb`;

    fs.writeFileSync(file, fs.readFileSync(file, 'latin1')
        .replaceAll(mark, `-${mark.slice(1)}`), 'latin1');
    await node.start();
}

function dataBytes(values) {
    return values.reduce((sum, it) => sum + (it?.data?.length ?? 0) * 0.75, 0);
}

const closeAll = () => editors.forEach((editor) => editor.die());

module.exports = {Editor, SETTINGS, backUp, closeAll, damage, dataBytes, fail,
    issuer, lib, load, loadOld, tolerate};
