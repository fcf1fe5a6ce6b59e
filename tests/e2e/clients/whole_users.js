// SPDX-License-Identifier: Apache-2.0
// The JavaScript users of lib/whole_users.py: whole_users.js ROLE, with an
// Access as JSON in the variable ACCESS. Four times a second, it prints its
// whole state as a line of JSON.
//
// The backend takes commands on standard input: "start" begins its traffic, and
// "rooms" publishes one event in each room.
'use strict';

const fs = require('fs');
const path = require('path');
const readline = require('readline');
const {createHmac} = require('crypto');
const {setTimeout: sleep} = require('timers/promises');
const browser = require('./browser');
const {project} = require('./example');
const {RESPONSE_MS} = require('./timeouts');
const load = require('module').createRequire(`${process.env.clients}/x.js`);

const access = JSON.parse(process.env.ACCESS);
const isSecure = access.url.startsWith('https:');
const http = require(isSecure ? 'https' : 'http');
const FEED = '/default/shared/feed';
const ROOMS = access.rooms;
const FIRST_TOKEN_S = 15;
const VANISH_MS = 5500; // after a shorter connection, weir.js backs off
// Behind a proxy, the phone's earlier connections are still open. A node allows
// a user 20, so the phone reaches that limit soon.
const EARLIER_CONNECTIONS = 19;
const STORED_SCORES = 100;
const ANSWER_LINES = 30;
const RETRY_MS = 500;
const state = {ready: false, sent: {}, clients: {}};

class Client {
    next = 0;
    moves = -1;
    problems = [];
    #numbers = new Set();

    constructor(kind) {
        (state.clients[kind] ??= []).push(this);
    }

    take(event) {
        this.#numbers.add(Number(/\d+/.exec(event)[0]));
        while (this.#numbers.delete(this.next)) {
            this.next++;
        }
    }

    fail(problem) {
        if (this.problems.length < 3) {
            this.problems.push((typeof problem === 'string' ? problem
                : problem.message ?? JSON.stringify(problem)).slice(0, 300));
        }
    }

    // A WebSocket class that counts the client's connections and refusals.
    // aws-amplify asks for wss even if its endpoint has no TLS.
    sockets() {
        const client = this;

        return class extends load('ws') {
            constructor(url, ...args) {
                super(isSecure ? url : String(url).replace(/^wss:/, 'ws:'),
                    ...args);
                this.on('message', (data) => client.#inspect(String(data)));
            }
        };
    }

    #inspect(text) {
        if (text.includes('"connection_ack"')) {
            this.moves++;
        } else if (/"errors".*(Limit|TooMany|Throttl|:429)/.test(text)) {
            this.fail(`a refusal: ${JSON.stringify(JSON.parse(text).errors)}`);
        }
    }

    // The options of a subscription of weir.js that reads all events.
    handlers(onEvent = (event) => this.take(event)) {
        return {replay: {all: true}, onEvent,
            onGap: (gap) => this.fail(`a gap: ${gap.reason}`),
            onError: (error) => this.fail(error)};
    }
}

function tokenFor(sub, exp = Math.floor(Date.now() / 1000) + 3600) {
    const text = [{alg: 'HS256'}, {iss: 'app', sub, exp}].map(
        (part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
        .join('.');

    return `${text}.${createHmac('sha256', access.jwt_secret).update(text)
        .digest('base64url')}`;
}

function nextNumber(flow) {
    state.sent[flow] ??= 0;
    return state.sent[flow]++;
}

function importPackages() {
    const file = path.join(
        project(['weir-client', 'yjs', 'y-protocols']), 'all.mjs');

    fs.writeFileSync(file, `export * from 'weir-client';
        export * from 'weir-client/yjs';
        export * as Y from 'yjs';`);
    return import(file);
}

function connect({Weir}, apiKey, WebSocket) {
    return new Weir({url: access.url, apiKey, WebSocket,
        onIsolated() {}, onRetry() {}});
}

// One tab of unchanged aws-amplify. Its first token expires during the test.
async function tab() {
    const client = new Client('aws-amplify');

    globalThis.WebSocket = client.sockets();
    const {decodeJWT} = load('aws-amplify/auth');
    const {events} = load('aws-amplify/data');
    const expiry = Math.ceil(Date.now() / 1000) + FIRST_TOKEN_S;
    const tokens = [tokenFor('ann', expiry), tokenFor('ann')].map(decodeJWT);
    const getTokens = async () =>
        ({accessToken: tokens[Date.now() / 1000 < expiry - 10 ? 0 : 1]});

    setTimeout(() => state.expired = true, (FIRST_TOKEN_S + 2) * 1000);
    load('aws-amplify').Amplify.configure(
        {API: {Events: {endpoint: `${access.url}/event`, region: 'us-east-1',
            defaultAuthMode: 'oidc'}}}, {Auth: {tokenProvider: {getTokens}}});
    await Promise.all(Array.from({length: ROOMS}, async (_, room) => {
        const channel = await events.connect(`/default/shared/room${room}`);

        await channel.subscribe({
            next: ({event}) => client.take(event),
            error: (error) => client.fail(error),
        }).ready.catch((error) => client.fail(error));
    }));
    state.ready = true;
}

// Every few seconds the phone's system reports that the network has changed.
// Nothing more is sent on the old connection, not even its close.
async function phone(lib) {
    const client = new Client('the phone');
    const token = tokenFor('phil');
    const lost = [];
    let lifeMs = 0;

    class Vanishing extends client.sockets() {
        constructor(...args) {
            super(...args);
            this.once('message', () => setTimeout(() => this.vanish(), lifeMs));
        }

        vanish() {
            if (this.readyState === this.OPEN) {
                lost.push(this);
                client.moves--;
                this.pause();
                this.send = this.pong = this.close = this.terminate = () => {};
                this.emit('close', 1006, Buffer.alloc(0));
                this.removeAllListeners().on('error', () => {});
            }
        }
    }

    while (lost.length < EARLIER_CONNECTIONS && client.problems.length === 0) {
        const count = lost.length;
        const earlier = connect(lib, token, Vanishing);

        earlier.subscribe(FEED, {onEvent() {}, onError() {}});
        while (lost.length === count && client.problems.length === 0) {
            await sleep(10);
        }
        earlier.close();
    }
    lifeMs = VANISH_MS;
    connect(lib, token, Vanishing).subscribe(FEED, client.handlers());
}

// An error status ends an EventSource, so the manual tells its user to open
// another one with the last cursor.
function readWithLibrary(client, begin = 'all=true') {
    const {EventSource} = load('undici');
    const source = new EventSource(`${access.url}/event/stream` +
        `?channel=${FEED}&token=${access.public_key}&${begin}`);
    let again = begin;

    source.onopen = () => client.moves++;
    source.onmessage = ({data, lastEventId}) => {
        again = `after=${lastEventId}`;
        client.take(JSON.parse(data).event);
    };
    source.addEventListener('gap', ({data}) => client.fail(`a gap: ${data}`));
    // After a failed connect, undici closes only when its last event is over.
    source.onerror = () => setImmediate(() => {
        if (source.readyState === EventSource.CLOSED && source.onerror) {
            source.onerror = null;
            setTimeout(() => readWithLibrary(client, again), 3000);
        }
    });
}

// One user types numbers, and another one must see them all.
function editDocument(lib) {
    const [typed] = ['yan', 'yve'].map((user) => {
        const client = new Client('the Yjs editor');
        const doc = new lib.Y.Doc();
        const text = doc.getText('text');
        const weir = connect(lib, tokenFor(user), client.sockets());

        new lib.WeirProvider(weir, '/docs/notes', doc)
            .on('error', (error) => client.fail(error));
        text.observe(() => text.toString().match(/\d+/g).slice(client.next)
            .forEach((number) => client.take(number)));
        return text;
    });

    setInterval(
        () => typed.insert(typed.length, `${nextNumber('document')} `), 200);
}

async function readers() {
    const lib = await importPackages();
    const client = new Client('weir.js');

    connect(lib, tokenFor('bob'), client.sockets())
        .subscribe(FEED, client.handlers());
    readWithLibrary(new Client('the SSE library'));
    editDocument(lib);
    await phone(lib);
}

async function page() {
    const client = new Client('the page');
    const options = browser.pageOptions();
    const chromium = await load('playwright-core').chromium.launch({
        ...options,
        args: options.args.map((word) => word.replace('EXCLUDE 127.0.0.1',
            `EXCLUDE ${new URL(access.app_url).hostname}`))});
    const window = await chromium.newPage({ignoreHTTPSErrors: true});

    await window.addInitScript(`globalThis.opened = 0;
        addEventListener('weir:open', () => opened++)`);
    await window.goto(access.app_url);
    window.on('framenavigated', () => client.fail('the page has reloaded'));
    for (;;) {
        const [texts, opened, shown] = await window.evaluate(`[
            [...document.querySelectorAll('p')].map((it) => it.textContent),
            opened,
            document.querySelector('weir-stream').getAttribute('state')]`);

        texts.forEach((text) => client.take(text));
        client.moves = opened - 1;
        if (['failed', 'stale'].includes(shown)) {
            client.fail(`the element is ${shown}`);
        }
        await sleep(500);
    }
}

const pool = new http.Agent({keepAlive: true, maxSockets: 8});

// Sends a request until weir responds to it, as a backend does. `write` sends
// the body, and `isDone` checks the lines of a response with status 200.
async function post(client, query, headers, write, isDone) {
    for (; ; await sleep(RETRY_MS)) {
        const {status, body} = await new Promise((resolve) => {
            const request = http.request(`${access.url}/event?${query}`, {
                method: 'POST', agent: pool, timeout: 2 * RESPONSE_MS,
                headers: {...headers, 'x-api-key': access.key},
            }, (response) => response.toArray().then(
                (parts) => resolve({status: response.statusCode,
                    body: String(Buffer.concat(parts))}),
                () => resolve({})));

            request.on('timeout', () => request.destroy());
            request.on('error', () => resolve({}));
            write(request);
        });

        if (status === 200 && isDone(body.trim().split('\n').map(JSON.parse))) {
            return;
        }
        if (status >= 400 && status < 500 && status !== 404) {
            client.fail(`${status} ${body}`);
        }
    }
}

async function publish(client, flow, channelOf, padding = '') {
    const number = nextNumber(flow);
    const body = JSON.stringify({channel: channelOf(number),
        events: [JSON.stringify(`<p>${number}${padding}</p>`)]});

    await post(client, '', {'content-type': 'application/json',
        'idempotency-key': `${flow}-${number}`}, (request) => request.end(body),
    ([{successful}]) => successful.length === 1);
    return number;
}

// Each answer is one NDJSON request, whose lines take three seconds to write.
async function streamAnswers(lib) {
    const client = new Client('the streamed answer');
    const pieces = new Map();
    const write = async (request) => {
        for (let line = 0; line < ANSWER_LINES && !request.destroyed; line++) {
            request.write(`"piece ${line}"\n`);
            await sleep(100);
        }
        request.end();
    };

    connect(lib, access.key, client.sockets()).subscribe('/default/answers/*',
        client.handlers((event, {channel, end}) => {
            const got = pieces.get(channel) ?? new Set();

            pieces.set(channel, event === null ? got : got.add(event));
            if (end && got.size === ANSWER_LINES) {
                client.take(channel);
            } else if (end) {
                client.fail(`${channel} ended after ${got.size} pieces`);
            }
        }));
    for (;;) {
        const number = nextNumber('answers');

        await post(client, `channel=/default/answers/${number}&end=true`,
            {'content-type': 'application/x-ndjson',
                'idempotency-key': `answer-${number}`},
            write, (lines) => lines.at(-1).end === true);
    }
}

async function backend() {
    const client = new Client('the backend\'s pool');
    const toRoom = () => publish(client, 'rooms',
        (number) => `/default/shared/room${number % ROOMS}`);
    const toScores = (padding) =>
        publish(client, 'scores', () => '/default/scores', padding);
    const lib = await importPackages();

    client.moves = 0;
    for (let count = 0; count < STORED_SCORES; count++) {
        await toScores(' '.repeat(3000));
    }
    state.ready = true;
    for await (const command of readline.createInterface(process.stdin)) {
        if (command === 'rooms') {
            Array.from({length: ROOMS}, toRoom);
        } else {
            setInterval(async () =>
                client.take(await publish(client, 'feed', () => FEED)), 200);
            setInterval(toRoom, 200);
            setInterval(toScores, 1000);
            streamAnswers(lib);
        }
    }
}

process.on('SIGTERM', () => process.exit(0)); // runs the handlers of `exit`
setInterval(() => console.log(JSON.stringify(state)), 250);
({backend, page, readers, tab})[process.argv[2]]();
