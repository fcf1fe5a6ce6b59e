// SPDX-License-Identifier: Apache-2.0
// A copy of weir.js with a fake clock, and with sockets whose responses the
// test controls.
'use strict';

const assert = require('assert');
const fs = require('fs');
const path = require('path');
const {compileFunction} = require('vm');

const source = (file) => fs.readFileSync(
    path.join(__dirname, '../../../contrib/js', file), 'utf8')
    .replace(/^export (default )?|^import .*/gm, '');
const URLS = ['http://127.0.0.1:1', 'http://127.0.0.1:2']; // never contacted
const NEW_NODE = {windowBytes: 1 << 20};
const turn = () => new Promise(setImmediate);
const outcome = (promise) =>
    promise.then((it) => it?.dropped ? 'dropped' : 'ok', (it) => it.errorType);
const jwt = (claims) =>
    `eyJ.${Buffer.from(JSON.stringify(claims)).toString('base64url')}.x`;

class World {
    now = 1e12;
    timers = new Set();
    sockets = [];
    sent = [];
    warnings = [];
    page = new EventTarget(); // both the window and the document
    serve = (message) => this.respond(message);

    constructor(options, ack = NEW_NODE) {
        const world = this;
        const start = (repeat) => (call, ms = 0) => {
            const timer = {call, ms, repeat, at: this.now + ms};

            assert.ok(ms < 2 ** 31, `a timer of ${ms} ms`);
            this.timers.add(timer);
            return timer;
        };
        const stop = (timer) => this.timers.delete(timer);
        const globals = {setTimeout: start(false), setInterval: start(true),
            clearTimeout: stop, clearInterval: stop,
            Date: class extends Date {
                static now = () => world.now;
            },
            document: this.page,
            globalThis: {document: this.page},
            addEventListener: (...it) => this.page.addEventListener(...it),
            removeEventListener: (...it) =>
                this.page.removeEventListener(...it),
            console: {warn: (text) => this.warnings.push(text)}};

        // Returns a class of a module, which then uses this world's clock.
        this.load = (file, name) => compileFunction(
            `'use strict'; ${source(file)}; return ${name};`,
            Object.keys(globals))(...Object.values(globals));
        const Weir = this.load('weir.js', 'Weir');

        class WebSocket {
            bytesRead = 0;

            constructor() {
                world.sockets.push(world.socket = this);
                queueMicrotask(() => this.onopen());
            }

            once(_, upgraded) {
                upgraded({socket: this});
            }

            send(text) {
                const message = {...JSON.parse(text), socket: this};

                world.sent.push(message);
                queueMicrotask(() => this.frozen || world.serve(message));
            }

            say(message) {
                this.bytesRead++;
                this.onmessage({data: JSON.stringify(message)});
            }

            close() {
                this.closed = true;
            }
        }

        this.ack = ack;
        this.after = globals.setTimeout;
        this.weir = new Weir({urls: URLS, urlOrder: 'listed', apiKey: 'key',
            random: () => 0.5, WebSocket, ...options});
    }

    respond({socket, type, id, live}, errorType) {
        socket.say(errorType
            ? {type: `${type}_error`, id, errors: [{errorType}]}
            : type === 'connection_init' ? {type: 'connection_ack', ...this.ack}
                : {type: `${type}_success`, id, cursor: 'c', failed: []});
        if (live && !errorType) {
            socket.say({type: 'live', id});
        }
    }

    // Returns the list in which messages of this type wait.
    hold(type) {
        const held = [];

        this.serve = (it) =>
            it.type === type ? held.push(it) : this.respond(it);
        return held;
    }

    cut() {
        this.socket.onclose({code: 1006, reason: ''});
    }

    get published() {
        return this.sent.flatMap(({events = []}) => events.map(Number));
    }

    async pass(ms) {
        for (const end = this.now + ms; ;) {
            await turn();
            const next = [...this.timers].reduce(
                (a, b) => b.at < a.at ? b : a, {at: Infinity});

            this.now = Math.max(this.now, Math.min(end, next.at));
            if (next.at > end) {
                return;
            }
            next.at = this.now + next.ms;
            if (!next.repeat) {
                this.timers.delete(next);
            }
            next.call();
        }
    }
}

async function opened(options, ack) {
    const world = new World(options, ack);

    await world.weir.connect();
    return world;
}

module.exports = {World, NEW_NODE, URLS, jwt, opened, outcome, turn};
