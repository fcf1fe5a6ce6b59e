// SPDX-License-Identifier: Apache-2.0
// A client of weir for browsers and Node: publishes, subscribes, and goes on
// where it stopped, whatever happens to the connection between. See README.md
// beside this file for its use and doc/reference/websocket.md for what is sent.

const PROTOCOL = 'aws-appsync-event-ws';
const FIRST_RETRY_MS = 200;
const RETRY_MS = 500; // doubled with each failure, up to:
const RETRY_MS_MAX = 30000;
const STEADY_MS = 5000; // open for so long, a connection counts as good
const OPEN_TIMEOUT_MS = 10000; // until connection_ack
const KEY_TIMEOUT_MS = 10000; // for the apiKey function
const RENEW_TIMEOUT_MS = 60000; // the same in renew(), which has one try
const KEY_LENGTH_MAX = 32768; // more than any server accepts
const KEY_TRIES = 5; // before the first connection
const PROBE_TIMEOUT_MS = 5000; // until a sign of life, once asked for
const TICK_MS = 2000;
const SLEPT_MS = 10000; // a tick so late says that the machine slept
const PUBLISH_TIMEOUT_MS = 60000;
const REQUEST_TIMEOUT_MS = 15000;
const ERASE_TIMEOUT_MS = 30000; // a frozen node delays each of its steps
const ERASE_IDENTIFIERS_MAX = 100;
const PUBLISHES_WAITING_MAX = 1000;
const PUBLISHES_WAITING_BYTES_MAX = 16 << 20;
const QUEUE_MAX = 1000; // events that an iterator has not taken yet
const HOPS_AT_ONCE = 2; // referrals in a row that are followed without a pause
const HOPS_MAX = 6; // then a reader that has not begun gives up

const HANDLER_FAILED = 'Unable to process request'; // neither yes nor no
const UNAUTHORIZED = 'UnauthorizedException';
const CURSOR_ERRORS = ['UnknownCursorError', 'InvalidCursorError'];
const BUSY_ERRORS = ['LimitExceededError', 'InternalFailure',
    'ServiceUnavailable', 'ServiceUnavailableException'];
const NAMESPACE_CHANGED = /has changed: subscribe again$/;

// What went wrong. `errorType` is the server's name for it or one of ours:
// ApiKeyError, ConnectionLost, ConnectionTimeout, PublishTimeout,
// TooManyPublishes, EventsRefused, Gap, Closed.
export class WeirError extends Error {
    constructor(errorType, message, members = {}) {
        super(message || errorType);
        this.name = 'WeirError';
        this.errorType = errorType;
        Object.assign(this, members);
    }

    static from(errors, members) {
        const {errorType = 'Unknown', message, errorCode, urls} =
            errors?.[0] ?? {};

        return new WeirError(errorType, message, {...errorCode && {errorCode},
            ...Array.isArray(urls) && {urls}, ...members});
    }
}

// The apiKey function throws this to stop the client's retries.
export class ApiKeyRefusedError extends WeirError {
    /** @param {string} [message] */
    constructor(message = 'the application has no credential') {
        super('ApiKeyError', message, {again: false});
        this.name = 'ApiKeyRefusedError';
    }
}

/**
 * Application code can throw any value, also null.
 * @param {string} errorType
 * @param {any} cause
 * @param {object} members
 */
function wrap(errorType, cause, members) {
    const text = [cause?.message, cause].find((it) => typeof it === 'string');

    return new WeirError(errorType, text, {cause, ...members});
}

/**
 * @param {unknown} channel
 * @returns {string} The start of the name, in quotes and safe to print.
 */
function quote(channel) {
    const name = String(channel);

    return JSON.stringify(name.length > 100 ? `${name.slice(0, 100)}...` : name)
        .replace(/[\x7f-\x9f\u200b-\u200f\u2028-\u202e\u2066-\u2069]/g,
            encodeURIComponent);
}

/**
 * Completes the two messages in which AppSync names no channel and no cause.
 * @param {any} error
 * @param {string} channel
 */
function explain(error, channel) {
    if (error?.message === 'Invalid Channel Format') {
        error.message += `: ${quote(channel)} is not a channel: use 1 to 5 ` +
            'segments, each of 1 to 50 ASCII letters, digits and hyphens, ' +
            'with no hyphen at either end' + (String(channel).includes('*')
            ? '; a wildcard is a final /*, and cannot be used to publish' : '');
    } else if (error?.message === UNAUTHORIZED && !error.refused) {
        error.message += ': the credential lacks a permission for ' +
            `${quote(channel)}, or that namespace does not exist`;
    }
    return error;
}

/**
 * A server can refuse events in a successful response.
 * @param {import('./weir.js').PublishResult} result
 * @param {string} channel
 * @param {boolean} [rejectFailed]
 */
function checkFailed(result, channel, rejectFailed) {
    const {successful, failed} = result;

    if (failed?.length > 0 && rejectFailed) {
        throw new WeirError('EventsRefused',
            failed[0].message || String(failed[0].code), {successful, failed});
    }
    // A handler's message may quote the event, so the warning omits it.
    if (failed?.length > 0 && !successful?.length && rejectFailed !== false) {
        console.warn(`weir: no event was published to ${quote(channel)} ` +
            `(${failed[0].code}). Set rejectFailed to true for an error, or ` +
            'to false if you check `failed`.');
    }
    return result;
}

/**
 * Checks a result of the apiKey function. The error omits the value, which may
 * contain a secret. A Buffer or a token object stands for its text.
 * @param {unknown} value
 * @returns {string}
 */
function credential(value) {
    const isText = typeof value === 'string' ||
        typeof value === 'object' && value?.toString;
    const key = isText ? String(value).trim() : '';

    if (key === '' || key.length > KEY_LENGTH_MAX ||
        /^\[object |[\0-\x1f\x7f]/.test(key)) {
        throw new WeirError('ApiKeyError', 'the apiKey function must return ' +
            'an API key or a token, as one line of text', {again: true});
    }
    return key;
}

/**
 * Rejects on the signal, even if the promise never settles.
 * @template T
 * @param {Promise<T>} promise
 * @param {AbortSignal} signal
 * @returns {Promise<T>}
 */
function abortable(promise, signal) {
    return new Promise((resolve, reject) => {
        promise.then(resolve, reject);
        if (signal.aborted) {
            reject(signal.reason);
        }
        signal.addEventListener('abort', () => reject(signal.reason));
    });
}

/**
 * Calls a listener without waiting for it. Its error is reported as uncaught,
 * or printed where that would end a Node process.
 * @param {() => unknown} listener
 */
function notify(listener) {
    const report = (error, ...events) => {
        const {process} = globalThis;

        if (events.some((name) => process?.listenerCount?.(name) !== 0)) {
            throw error;
        }
        console.error('weir: a listener failed:', error);
    };

    try {
        Promise.resolve(listener()).catch((error) =>
            report(error, 'unhandledRejection', 'uncaughtException'));
    } catch (error) {
        queueMicrotask(() => report(error, 'uncaughtException'));
    }
}

// 'http://host:1/event/' -> 'http://host:1'
function baseUrl(text) {
    const url = new URL(text);

    url.protocol = {'ws:': 'http:', 'wss:': 'https:'}[url.protocol] ??
        url.protocol;
    return url.origin + url.pathname.replace(/(\/event)?(\/realtime)?\/*$/, '');
}

function base64url(text) {
    const bytes = new TextEncoder().encode(text);

    return btoa(String.fromCharCode(...bytes))
        .replace(/\+/g, '-').replace(/\//g, '_').replace(/=/g, '');
}

// The first 32 fractional bits of a root of each of the first primes.
function primeRoots(count, root) {
    const primes = [];

    for (let n = 2; primes.length < count; n++) {
        if (primes.every((prime) => n % prime !== 0)) {
            primes.push(n);
        }
    }
    return Uint32Array.from(primes, (prime) => root(prime) % 1 * 2 ** 32);
}

// FIPS 180-4, as eight words. crypto.subtle is asynchronous, and missing on
// pages that came over plain HTTP.
function sha256(bytes) {
    const rotate = (x, n) => x >>> n | x << 32 - n;
    const constants = primeRoots(64, Math.cbrt);
    const state = primeRoots(8, Math.sqrt);
    const padded = new Uint8Array(Math.ceil((bytes.length + 9) / 64) * 64);
    const view = new DataView(padded.buffer);
    const w = new Uint32Array(64);

    padded.set(bytes);
    padded[bytes.length] = 0x80;
    view.setUint32(padded.length - 8, bytes.length / 2 ** 29);
    view.setUint32(padded.length - 4, bytes.length * 8);
    for (let at = 0; at < padded.length; at += 64) {
        let [a, b, c, d, e, f, g, h] = state;

        for (let i = 0; i < 64; i++) {
            const [x, y] = [w[i - 15], w[i - 2]];

            w[i] = i < 16 ? view.getUint32(at + 4 * i)
                : w[i - 16] + (rotate(x, 7) ^ rotate(x, 18) ^ x >>> 3) +
                    w[i - 7] + (rotate(y, 17) ^ rotate(y, 19) ^ y >>> 10);
            const t1 = h + (rotate(e, 6) ^ rotate(e, 11) ^ rotate(e, 25)) +
                (e & f ^ ~e & g) + constants[i] + w[i];
            const t2 = (rotate(a, 2) ^ rotate(a, 13) ^ rotate(a, 22)) +
                (a & b ^ a & c ^ b & c);

            [a, b, c, d, e, f, g, h] =
                [t1 + t2 | 0, a, b, c, d + t1 | 0, e, f, g];
        }
        [a, b, c, d, e, f, g, h].forEach((word, i) => {
            state[i] += word;
        });
    }
    return [...state];
}

// The channel segment that ${NAME|segment} stands for in a permission when the
// token's claim has this value.
export function channelSegment(claim) {
    const valid = typeof claim === 'string'
        ? claim !== '' && !/[\ud800-\udfff]/u.test(claim)
        : typeof claim === 'bigint' || Number.isSafeInteger(claim);

    if (!valid) {
        throw new TypeError('the claim must be non-empty Unicode text, a ' +
            'safe integer or a bigint');
    }
    return sha256(new TextEncoder().encode(String(claim))).slice(0, 5)
        .map((word) => word.toString(16).padStart(8, '0')).join('');
}

function pause(ms) {
    return new Promise((resolve) => setTimeout(resolve, ms));
}

// randomUUID is not there on pages that came over plain HTTP from elsewhere
// than this machine.
function uuid() {
    if (globalThis.crypto?.randomUUID) {
        return crypto.randomUUID();
    }
    const random = globalThis.crypto
        ? crypto.getRandomValues(new Uint8Array(16))
        : Uint8Array.from({length: 16}, () => Math.random() * 256);

    return Array.from(random, (n) => n.toString(16).padStart(2, '0')).join('');
}

// A JWT, and what says that it is a bearer's, is no API key.
function shown(key) {
    return /^(eyJ|Bearer )/.test(key) ? {'authorization': key}
        : {'x-api-key': key};
}

// One socket, from its opening to its end, which is told once. Nothing that
// comes from the socket afterwards is heard.
class Connection {
    #socket;
    #on;
    #timer;
    #probe = null;
    #timeoutMs = Infinity;
    #heardAt = Date.now();
    #tickedAt = Date.now();
    #ended = false;
    open = false;
    refreshing = null; // a promise, while a key is fetched after a refusal

    constructor({url, key, WebSocket, on}) {
        this.url = url;
        this.key = key;
        this.authorization = {'host': new URL(url).host, ...shown(key)};
        this.#on = on;
        if (!WebSocket) {
            throw new TypeError('this platform has no WebSocket: pass the ' +
                "option WebSocket, such as that of the package 'ws', or " +
                "publish with transport: 'http'");
        }
        const socket = new WebSocket(
            `${url.replace(/^http/, 'ws')}/event/realtime`, [PROTOCOL,
                `header-${base64url(JSON.stringify(this.authorization))}`]);

        this.#timer = setTimeout(() => this.end(new WeirError(
            'ConnectionTimeout', `${url} did not respond`, {silent: true})),
        OPEN_TIMEOUT_MS);
        socket.onopen = () => this.send({type: 'connection_init', pace: true});
        socket.onmessage = ({data}) => this.#take(data);
        socket.onclose = ({code, reason}) => this.end(new WeirError(
            'ConnectionLost', `${url}: closed with ${code} ${reason}`.trim(),
            {code}));
        socket.onerror = () => {}; // a close follows
        this.#socket = socket;
    }

    send(message) {
        if (!this.#ended) {
            this.#socket.send(JSON.stringify(message));
        }
    }

    #take(text) {
        if (this.#ended) {
            return;
        }
        let message;

        try {
            message = JSON.parse(text);
        } catch {
            this.end(new WeirError('ConnectionLost',
                `${this.url} sent invalid JSON`));
            return;
        }
        this.#heardAt = Date.now();
        clearTimeout(this.#probe);
        this.#probe = null;
        if (message.type === 'connection_error') {
            this.end(WeirError.from(message.errors, {refused: true}));
        } else if (message.type === 'connection_ack') {
            this.#acknowledge(message.connectionTimeoutMs);
        } else {
            this.#on.message(message);
        }
    }

    #acknowledge(timeoutMs) {
        if (this.open) {
            return; // the answer to check()
        }
        this.open = true;
        this.#timeoutMs = timeoutMs > 0 ? timeoutMs : Infinity;
        clearTimeout(this.#timer);
        this.#tickedAt = Date.now();
        this.#timer = setInterval(() => this.#tick(), TICK_MS);
        this.#on.open();
    }

    // A server that sends nothing for long is asked whether it is there, and
    // so is one that we may have slept through the end of.
    #tick() {
        const now = Date.now();
        const slept = now - this.#tickedAt > SLEPT_MS;
        const silent = now - this.#heardAt;

        this.#tickedAt = now;
        if (slept || silent > this.#timeoutMs / 2) {
            this.check();
        }
    }

    // Pages cannot ping. A second connection_init is answered like the first.
    check() {
        if (this.open && !this.#ended && this.#probe === null) {
            this.#probe = setTimeout(() => this.end(new WeirError(
                'ConnectionLost', `${this.url} timed out`, {silent: true})),
            Math.min(PROBE_TIMEOUT_MS, this.#timeoutMs));
            this.send({type: 'connection_init', pace: true});
        }
    }

    // Another key takes the place of the one that it was opened with.
    renew(key) {
        this.key = key;
        this.authorization = {'host': this.authorization.host, ...shown(key)};
        if (this.open) {
            this.send({type: 'connection_init',
                authorization: this.authorization});
        }
    }

    end(error) {
        if (this.#ended) {
            return;
        }
        this.#ended = true;
        clearTimeout(this.#timer);
        clearInterval(this.#timer);
        clearTimeout(this.#probe);
        // A dead peer would never answer a close; the package ws would wait.
        if (error.silent && this.#socket.terminate) {
            this.#socket.terminate();
        } else {
            this.#socket.close(1000);
        }
        this.#on.end(error);
    }
}

// Where to look for a channel that the client's own cell does not serve: at
// each URL of the last referral, and then at the client's own again.
class Route {
    /** @type {string[]} */
    known = [];
    /** @type {string[]} Those of `known` that have not failed. */
    left = [];
    hops = 0; // referrals in a row
    pauses = 0;

    // Cells that disagree, or know of no cell, need time to hear of a change.
    get mustPause() {
        return this.left.length === 0 || this.hops > HOPS_AT_ONCE;
    }

    /**
     * Takes the URLs of a WrongCellError, and returns whether to follow it.
     * @param {WeirError & {urls: string[]}} error
     * @param {string} from The URL that sent it.
     * @param {number} random
     */
    refer(error, from, random) {
        const urls = error.urls.flatMap((url) => {
            try {
                return [baseUrl(url)];
            } catch {
                return [];
            }
        });
        const secure = urls.filter((url) => url.startsWith('https://'));
        const plain = urls.filter((url) => url.startsWith('http://'));
        const usable =
            from.startsWith('http://') && plain.length > 0 ? plain : secure;
        const first = Math.floor(random * usable.length);

        if (error.urls.length > 0 && usable.length === 0) {
            error.message += ' (not followed: that cell has no https URL)';
            return false;
        }
        this.known = [...usable.slice(first), ...usable.slice(0, first)];
        this.left = this.known;
        this.hops++;
        error.again = true;
        return true;
    }

    /** @param {string} url */
    failed(url) {
        this.hops = 0;
        this.left = this.left.length === 0 ? this.known
            : this.left.filter((other) => other !== url);
    }

    /** @param {number} random */
    pauseMs(random) {
        return Math.min(RETRY_MS_MAX, FIRST_RETRY_MS * 2 ** this.pauses++) *
            (1 + random) / 2;
    }
}

// What the library keeps of a subscription. `id` is new with each subscribe
// that is sent, so what comes late for an earlier one finds nobody.
class Flow {
    id = null;
    cursor = null; // after the last event that was handed over
    origin = null; // the cursor before the first event
    began = false; // the server has said yes once
    live = false; // `id` has caught up
    erasedTo = null; // the end of the last erased gap, with `until`
    partial = false; // a gap lies among the events so far
    active = false; // the server has confirmed `id`
    renewed = false; // `id` has been sent again, with another key
    key = null; // that was last sent for `id`
    retried = false; // after an authorization error, and not confirmed since
    paused = false;
    ended = false;
    refusals = 0; // servers in a row that did not know the cursor
    queue = null; // for an iterator
    taker = null; // an iterator that waits: {resolve, reject}
    error = null;
    members = null; // of the channel, by key and id; null: too many to tell
    client = null; // that has it: the application's, or one for another cell
    route = null; // after a referral
    timer = null; // while it waits to follow its route
    awaited = false; // the application has asked for `ready`
    warned = false; // of an apiKey function that keeps failing
    #ready;

    constructor(channel, options) {
        this.channel = channel;
        this.options = options;
        this.#resetReady();
    }

    #resetReady() {
        this.#ready = new Promise((resolve, reject) => {
            this.resolve = resolve;
            this.reject = reject;
        });
        // Who does not wait for it is told by onError.
        this.#ready.catch(() => {});
    }

    get ready() {
        this.awaited = true;
        return this.#ready;
    }

    // An application that learns of errors only from a rejection takes the
    // subscription for ended, and may exit or subscribe again.
    get endsOnRejection() {
        return this.queue !== null || this.awaited && !this.options.onError;
    }

    /**
     * Rejects `ready`, which then stands for the next try.
     * @param {WeirError} error
     */
    postpone(error) {
        this.reject(error);
        this.#resetReady();
    }

    // What to ask for: where it stopped, or where it is to begin.
    start() {
        const {replay} = this.options;

        if (this.cursor !== null) {
            return {replay: {after: this.cursor}};
        }
        return replay && !this.began ? {replay} : {cursor: true};
    }

    // Gives up the cursor, so the next subscribe asks for all retained events.
    restart(error) {
        const from = this.cursor;

        this.refusals = 0;
        this.cursor = null;
        this.began = false;
        this.gap({reason: 'cursor', from, to: null, error});
        this.options = {...this.options, replay: {all: true}};
    }

    wish() {
        const {presence, onPresence, onLive, until, batch} = this.options;

        return {
            ...(presence || onPresence) &&
                {presence: {...presence, watch: Boolean(onPresence)}},
            progress: true,
            ...onLive && {live: true},
            ...until && {until},
            ...batch && {batch: true},
        };
    }

    accepted() {
        this.resolve();
    }

    // The whole, what has changed, or the count alone.
    presence({count, members, joined, left = []}) {
        const name = ({key, id, mode, issuer}) =>
            JSON.stringify([key, id, mode, issuer]);

        if (!joined) {
            this.members = members ? new Map() : null;
        }
        for (const member of members ?? joined ?? []) {
            this.members.set(name(member), member);
        }
        for (const member of left) {
            this.members.delete(name(member));
        }
        this.call('onPresence',
            {count, members: this.members && [...this.members.values()]});
    }

    // A handler's own error must not end the connection it is called from.
    call(name, ...args) {
        notify(() => this.options[name](...args));
    }

    /**
     * @param {import('./weir.js').State} state
     * @param {import('./weir.js').StateDetail} detail
     */
    tell(state, detail) {
        if (this.options.onState && !this.ended) {
            this.call('onState', state, detail);
        }
    }

    hand(item) {
        if (this.taker !== null) {
            this.taker.resolve({value: item, done: false});
            this.taker = null;
        } else if (this.queue !== null) {
            this.queue.push(item);
        }
    }

    // Takes a `data` or an `events` message. An older node ignores `batch`, so
    // its `data` becomes a batch of one.
    event(message) {
        const {batch, onEvent} = this.options;
        const event = batch ? message.events ?? [JSON.parse(message.event)]
            : JSON.parse(message.event);
        const meta = {
            channel: message.channel ?? this.channel,
            ...!batch && {
                time: message.time ? new Date(message.time) : null,
                identifier: message.identifier ?? null,
            },
            cursor: message.cursor ?? null,
            ...!batch && {text: message.event},
            ...message.end && {end: true},
        };

        this.cursor = meta.cursor;
        if (onEvent) {
            this.call('onEvent', event, meta);
        }
        this.hand({event, ...meta});
    }

    // Takes a `gap` message. An erased event may be the end of the stream, and
    // a resume from behind it would read the next stream. With `until`, the
    // cursor therefore stays, and a resume gets the gap again.
    skip({reason, from, to, missed}) {
        if (reason !== 'erased' || !this.options.until) {
            this.cursor = to;
        } else if (to === this.erasedTo) {
            return;
        } else {
            this.erasedTo = to;
        }
        this.gap({reason, from, to, ...missed !== undefined && {missed}});
    }

    caughtUp() {
        if (!this.live && this.options.onLive) {
            this.live = true;
            this.call('onLive');
        }
    }

    // Never silent: without onGap it is an error, and without onError a line
    // on the console. An erasure is deliberate, so it is not an error.
    gap(gap) {
        // After these two, the events begin again.
        this.partial = gap.reason !== 'cursor' && gap.reason !== 'reset';
        this.hand({gap});
        if (this.options.onGap) {
            this.call('onGap', gap);
        } else if (this.queue === null && gap.reason !== 'erased') {
            this.fail(new WeirError('Gap',
                `${this.channel}: events were missed (${gap.reason})`, {gap}));
        }
    }

    fail(error) {
        if (this.options.onError) {
            this.call('onError', error);
        } else {
            console.warn(`weir: ${error.message}`);
        }
    }

    end(error) {
        clearTimeout(this.timer);
        this.ended = true;
        this.error = error;
        this.reject(error ?? new WeirError('Closed'));
        if (this.taker !== null) {
            if (error) {
                this.taker.reject(error);
            } else {
                this.taker.resolve({value: undefined, done: true});
            }
            this.taker = null;
        }
        if (error) {
            this.fail(error);
        }
    }
}

// What subscribe() returns.
export class Subscription {
    #flow;
    #actions;

    constructor(flow, actions) {
        this.#flow = flow;
        this.#actions = actions;
    }

    get channel() {
        return this.#flow.channel;
    }

    get ready() {
        return this.#flow.ready;
    }

    get cursor() {
        return this.#flow.cursor;
    }

    get start() {
        return this.#flow.origin;
    }

    get closed() {
        return this.#flow.ended;
    }

    unsubscribe() {
        this.#actions.end(this.#flow);
    }

    // The server keeps what comes meanwhile, as long as its window holds it.
    pause() {
        this.#actions.pause(this.#flow);
    }

    resume() {
        this.#actions.resume(this.#flow);
    }

    // A reader that is slow pauses the subscription instead of filling memory.
    [Symbol.asyncIterator]() {
        const flow = this.#flow;
        const actions = this.#actions;

        flow.queue ??= [];
        return {
            next() {
                const {queue} = flow;

                if (queue.length > 0) {
                    const item = queue.shift();

                    if (queue.length === 0 && flow.paused) {
                        actions.resume(flow);
                    }
                    return Promise.resolve({value: item, done: false});
                }
                if (flow.ended) {
                    return flow.error ? Promise.reject(flow.error)
                        : Promise.resolve({value: undefined, done: true});
                }
                return new Promise((resolve, reject) => {
                    flow.taker = {resolve, reject};
                });
            },
            return() {
                actions.end(flow);
                return Promise.resolve({value: undefined, done: true});
            },
        };
    }
}

// A subscription that folds its events into a map. It collects a snapshot
// aside, so that `values` never has only a part of one.
class LatestFlow extends Flow {
    /** @type {Map<string, unknown>} */
    values = new Map();
    /** @type {Map<string, unknown> | null} */
    #snapshot = new Map();

    /**
     * @param {string} channel
     * @param {import('./weir.js').LatestOptions} options
     */
    constructor(channel, {onChange, onLive, onGap, onError, onState}) {
        super(channel, {replay: {all: true}, onGap, onError, onState,
            onChange: onChange ?? (() => {}), onLive: onLive ?? (() => {})});
    }

    accepted() {} // `ready` waits for the snapshot

    /**
     * @param {{channel?: string, event: string, cursor: string, end?: true}}
     * message
     */
    event({channel = this.channel, event, cursor, end}) {
        const values = this.#snapshot ?? this.values;
        const value = end ? null : JSON.parse(event);
        const changed = value === null ? values.delete(channel)
            : values.set(channel, value);

        this.cursor = cursor;
        if (changed && this.#snapshot === null) {
            this.call('onChange', this.values, [channel]);
        }
    }

    /** @param {import('./weir.js').Gap} gap */
    gap(gap) {
        if (gap.reason === 'reset' || gap.reason === 'cursor') {
            this.#snapshot = new Map();
        } else {
            super.gap(gap);
        }
    }

    caughtUp() {
        const {values} = this;
        const snapshot = this.#snapshot;

        if (snapshot !== null) {
            const vanished =
                [...values.keys()].filter((channel) => !snapshot.has(channel));

            this.#snapshot = null;
            vanished.forEach((channel) => values.delete(channel));
            snapshot.forEach((value, channel) => values.set(channel, value));
            this.resolve();
            this.call('onChange', values, [...vanished, ...snapshot.keys()]);
        }
        if (!this.ended) {
            super.caughtUp();
        }
    }
}

export class Weir {
    #options;
    #urls;
    #url; // the one in use
    #connection = null;
    #attempt = 0; // tells an opening that was overtaken by a close()
    #state = 'closed';
    #openedOnce = false;
    #openedAt = 0;
    #failures = 0;
    #keyFailures = 0; // before the first connection
    #keyError = null; // the last of those
    #keyReported = false; // and the application has made no call since
    #timer = null;
    #connecting = []; // who waits in connect()
    #flows = new Set();
    #byId = new Map(); // flows that the server was asked for
    #publishes = new Map(); // by id, oldest first
    #refusals = new Set(); // publishes that were refused for now
    #caughtUp = false; // all that waited for this connection has been sent
    #retryTimer = null; // until refused publishes are sent again
    #requests = new Set(); // of HTTP or of apiKey under way, to abort
    #closes = 0;
    #closeRequested = false;
    #waiting = 0;
    #waitingBytes = 0;
    #lastId = 0;
    #watchers = new Set();
    #cells = new Set(); // a client for each other cell with subscriptions
    #home = this; // in those, the application's client
    #wake = () => this.wake();

    constructor(options) {
        const urls = options.urls ?? options.url;

        this.#urls = [urls].flat().map(baseUrl);
        this.#options = {
            publishTimeoutMs: PUBLISH_TIMEOUT_MS,
            publishesMax: PUBLISHES_WAITING_MAX,
            publishBytesMax: PUBLISHES_WAITING_BYTES_MAX,
            ...options,
            apiKeyTries: options.apiKeyTries ?? KEY_TRIES,
            fetch: options.fetch ?? globalThis.fetch?.bind(globalThis),
        };
        if (this.#urls.length === 0) {
            throw new TypeError('weir: no url');
        }
        if (!(this.#options.apiKeyTries >= 1)) {
            throw new TypeError('weir: apiKeyTries must be 1 or more');
        }
        if (!['random', 'listed'].includes(options.urlOrder ?? 'random')) {
            throw new TypeError("weir: urlOrder must be 'random' or 'listed'");
        }
        this.#url = options.urlOrder === 'listed' ? 0
            : Math.min(this.#urls.length - 1,
                Math.floor(this.#random() * this.#urls.length));
    }

    get state() {
        return this.#state;
    }

    get closeRequested() {
        return this.#closeRequested;
    }

    get url() {
        return this.#urls[this.#url];
    }

    /**
     * @param {import('./weir.js').StateListener} listener
     * @returns {() => void}
     */
    watchState(listener) {
        this.#watchers.add(listener);
        return () => void this.#watchers.delete(listener);
    }

    // Resolves once a server has said yes. A server that cannot be reached is
    // tried again. For a credential that fails, see #keyFailed().
    connect({timeoutMs} = {}) {
        if (this.#state === 'open') {
            return Promise.resolve();
        }
        const opened = new Promise((resolve, reject) => {
            this.#connecting.push({resolve, reject});
        });

        this.#start();
        if (timeoutMs === undefined) {
            return opened;
        }
        let timer;
        const late = new Promise((_, reject) => {
            timer = setTimeout(() => reject(this.#keyError ?? new WeirError(
                'ConnectionTimeout', `not connected within ${timeoutMs} ms`)),
            timeoutMs);
        });

        return Promise.race([opened, late]).finally(() => clearTimeout(timer));
    }

    subscribe(channel, options = {}) {
        const flow = new Flow(channel, options);
        const actions = {
            end: (it) => it.client.#endFlow(it, null),
            pause: (it) => it.client.#pauseFlow(it),
            resume: (it) => it.client.#resumeFlow(it),
        };

        this.#addFlow(flow);
        return new Subscription(flow, actions);
    }

    /**
     * @param {string} channel
     * @param {import('./weir.js').LatestOptions} [options]
     * @returns {import('./weir.js').Latest}
     */
    latest(channel, options = {}) {
        const flow = new LatestFlow(channel, options);

        this.#addFlow(flow);
        return {
            values: flow.values,
            get ready() {
                return flow.ready;
            },
            get closed() {
                return flow.ended;
            },
            unsubscribe: () => flow.client.#endFlow(flow, null),
        };
    }

    // One event, or an array of them. Resolves to {successful, failed} once they
    // are safe on disk. With idempotencyKeys, which is the rule, it is sent again
    // when the answer is lost, and stored once.
    async publish(channel, events, options = {}) {
        const {transport = 'ws', idempotencyKeys = true, raw, end} = options;
        const texts = (Array.isArray(events) ? events : [events])
            .map((event) => raw ? event : JSON.stringify(event));

        if (texts.some((text) => typeof text !== 'string')) {
            throw new TypeError('weir: an event is not JSON');
        }
        const keys = idempotencyKeys === true ? texts.map(uuid)
            : idempotencyKeys || undefined;
        const body = {channel, events: texts,
            ...keys && {idempotencyKeys: keys}, ...end && {end: true}};
        const bytes = texts.reduce((sum, text) => sum + text.length, 0);

        this.#enter(bytes);
        try {
            return checkFailed(await (transport === 'http'
                ? this.#publishHttp(body) : this.#publishSocket(body)),
            channel, options.rejectFailed ?? this.#options.rejectFailed);
        } finally {
            this.#waiting--;
            this.#waitingBytes -= bytes;
        }
    }

    // One page of the past: {events: [{channel, event, time,
    // identifier, cursor}], next, gap?}, as it came.
    async history(channel, {signal, ...query} = {}) {
        const search = new URLSearchParams({channel});

        for (const [name, value] of Object.entries(query)) {
            if (value !== undefined && value !== null && value !== false) {
                search.set(name, value);
            }
        }
        return this.#request(`/event?${search}`, {signal, retry: true,
            timeoutMs: REQUEST_TIMEOUT_MS + 1000 * (query.wait ?? 0)}, channel);
    }

    /**
     * Erases the events so far of a channel or a wildcard, or only those named.
     * A second argument that is undefined or empty never means all events.
     * @param {string} channel
     * @param {string[]} [identifiers]
     * @returns {Promise<import('./weir.js').Erasure>}
     */
    async erase(channel, identifiers) {
        if (typeof channel !== 'string') {
            throw new TypeError('weir: the channel is not a string');
        }
        if (arguments.length > 1 && !(Array.isArray(identifiers) &&
            identifiers.length > 0 &&
            identifiers.length <= ERASE_IDENTIFIERS_MAX)) {
            throw new TypeError('weir: pass an array of 1 to ' +
                `${ERASE_IDENTIFIERS_MAX} identifiers, or no second argument ` +
                'to erase the whole channel');
        }
        const search = new URLSearchParams({channel});

        for (const identifier of identifiers ?? []) {
            search.append('identifier', identifier);
        }
        return this.#request(`/event?${search}`,
            {method: 'DELETE', retry: true, timeoutMs: ERASE_TIMEOUT_MS},
            channel);
    }

    // For good, until the next connect().
    close() {
        const why = new WeirError('Closed', 'the client was closed');

        this.#closes++;
        this.#closeRequested = true;
        for (const request of this.#requests) {
            request.abort(why);
        }
        this.#shut(null);
    }

    // Something says that the network may have changed: look now.
    wake() {
        if (globalThis.document?.visibilityState === 'hidden') {
            return;
        }
        if (this.#state === 'waiting') {
            clearTimeout(this.#timer);
            this.#open();
        } else {
            this.#connection?.check();
        }
        this.#cells.forEach((cell) => cell.wake());
        for (const flow of [...this.#flows]) {
            if (flow.timer !== null) {
                this.#place(flow);
            }
        }
    }

    // Asks for the key again and gives it to the server, which keeps what the
    // key before allowed, and this one does, as long as this one lasts.
    async renew() {
        const connections = new Map(
            [this, ...this.#cells].map((it) => [it, it.#connection]));
        const closes = this.#closes;

        try {
            const key = await this.#key({defaultMs: RENEW_TIMEOUT_MS});

            connections.forEach((old, client) => client.#useKey(old, key));
        } catch (error) {
            if (closes === this.#closes) {
                throw error;
            }
        }
    }

    // Keys

    #useKey(connection, key) {
        if (connection !== null && connection === this.#connection) {
            connection.renew(key);
            for (const flow of this.#byId.values()) {
                this.#renewFlow(flow);
            }
        }
    }

    // connection_init renews subscriptions only where the server can read their
    // permissions from the key. An authorizer must be asked about each channel.
    #renewFlow(flow) {
        const {key, authorization} = this.#connection;

        if (flow.active && flow.key !== key && authorization.authorization) {
            flow.key = key;
            flow.renewed = true;
            this.#connection.send({type: 'subscribe', id: flow.id,
                channel: flow.channel, cursor: true, authorization});
        }
    }

    // The key of a subscribe or publish may have expired on its way. Each is
    // tried once more with a fresh key, so a real denial is still reported.
    #mayRetry(operation, error) {
        const may = error.errorType === UNAUTHORIZED && !operation.retried &&
            typeof this.#options.apiKey === 'function';

        operation.retried ||= may;
        return may;
    }

    // Calls `retry` once the connection has a key newer than the refused one,
    // or `apiKey` has returned the same. A new connection retries by itself.
    async #refreshKey(refused, retry) {
        const connection = this.#connection;

        if (connection.key === refused) {
            connection.refreshing ??= this.#key().then((key) => {
                if (key !== connection.key) {
                    this.#useKey(connection, key);
                }
            }).catch((error) => connection.end(
                wrap('ApiKeyError', error, {again: true}))).finally(() => {
                connection.refreshing = null;
            });
        }
        await connection.refreshing;
        if (connection === this.#connection) {
            retry();
        }
    }

    // Connecting

    #tell(state, detail = {}) {
        this.#state = state;
        notify(() =>
            this.#options.onState?.(state, {url: this.url, ...detail}));
        for (const flow of [...this.#flows]) {
            if (this.#state === state && flow.timer === null) {
                flow.tell(state, {url: this.url, ...detail});
            }
        }
        for (const listener of [...this.#watchers]) {
            // An earlier listener may have closed or reopened the client.
            if (this.#state === state && this.#watchers.has(listener)) {
                notify(() => listener(state, {url: this.url, ...detail}));
            }
        }
    }

    /** @returns {number} From 0 to 1, whatever the option `random` does. */
    #random() {
        let value;

        notify(() => value = this.#options.random?.());
        return typeof value === 'number' && value >= 0 && value <= 1 ? value
            : Math.random();
    }

    #start() {
        // The user may have logged in, so a new call cuts the backoff short.
        if (this.#keyReported && this.#state === 'waiting') {
            this.#keyReported = false;
            clearTimeout(this.#timer);
            this.#timer = setTimeout(() => this.#open(), RETRY_MS);
        }
        if (this.#state !== 'closed') {
            return;
        }
        this.#failures = this.#keyFailures = 0;
        this.#keyError = null;
        this.#openedOnce = false;
        this.#closeRequested = false;
        if (globalThis.document) {
            for (const name of ['online', 'pageshow']) {
                addEventListener(name, this.#wake);
            }
            document.addEventListener('visibilitychange', this.#wake);
        }
        this.#open();
    }

    /**
     * Gets a credential in bounded time. A final refusal closes the client.
     * `late` gets a call that has timed out, and `earlier` is such a call,
     * which counts if it returns first.
     * @param {{late?: (result: Promise<string>) => void,
     *     earlier?: Promise<string>, defaultMs?: number}} [options]
     */
    async #key({late, earlier, defaultMs = KEY_TIMEOUT_MS} = {}) {
        const {apiKey} = this.#options;
        const apiKeyTimeoutMs = this.#options.apiKeyTimeoutMs ?? defaultMs;

        if (typeof apiKey !== 'function') {
            return apiKey;
        }
        const closes = this.#closes;
        const abort = new AbortController();
        const timer = setTimeout(() => abort.abort(new WeirError('ApiKeyError',
            `the apiKey function did not return within ${apiKeyTimeoutMs} ms`,
            {again: true, silent: true})),
        Math.min(apiKeyTimeoutMs, 2 ** 31 - 1));

        this.#requests.add(abort);
        const call = (async () => credential(await apiKey()))();
        const result = earlier ? Promise.race([call, earlier]) : call;

        try {
            return await abortable(result, abort.signal);
        } catch (error) {
            if (closes !== this.#closes) {
                throw error;
            }
            if (error instanceof ApiKeyRefusedError) {
                this.#home.#shut(error);
            } else if (abort.signal.aborted) {
                late?.(result);
            }
            throw error;
        } finally {
            clearTimeout(timer);
            this.#requests.delete(abort);
        }
    }

    /** @param {string} [key] */
    async #open(key) {
        const attempt = ++this.#attempt;

        this.#keyReported = false;
        this.#tell('connecting', {attempt: this.#failures});
        if (attempt !== this.#attempt) {
            return;
        }
        try {
            key ??= await this.#key({late: (call) => this.#openLate(call)});
        } catch (error) {
            if (attempt === this.#attempt) {
                this.#ended(wrap('ApiKeyError', error,
                    {again: true, refused: error?.silent !== true}));
            }
            return;
        }
        if (attempt !== this.#attempt) {
            return;
        }
        try {
            this.#connection = new Connection({
                url: this.url,
                key,
                WebSocket: this.#options.WebSocket ?? globalThis.WebSocket,
                on: {
                    open: () => this.#opened(),
                    message: (message) => this.#take(message),
                    end: (error) => this.#ended(error),
                },
            });
        } catch (error) {
            // Such as ws: from a page that came over https:.
            this.#ended(wrap('ConnectionLost', error, {refused: true}));
        }
    }

    /**
     * A function that is always slow, or that waits for a login, connects too.
     * A late failure is dropped, because its attempt has failed already.
     * @param {Promise<string>} result
     */
    #openLate(result) {
        const closes = this.#closes;
        const needed = () => closes === this.#closes &&
            this.#state !== 'closed' && this.#connection === null;

        result.then((key) => {
            if (needed()) {
                clearTimeout(this.#timer);
                this.#open(key);
            }
        }, (error) => {
            if (needed() && error instanceof ApiKeyRefusedError) {
                this.#home.#shut(error);
            }
        });
    }

    #opened() {
        this.#openedOnce = true;
        this.#openedAt = Date.now();
        this.#keyError = null;
        this.#tell('open');
        if (this.#state !== 'open') {
            return; // a listener has closed the client
        }
        for (const {resolve} of this.#connecting.splice(0)) {
            resolve();
        }
        for (const flow of this.#flows) {
            this.#sendSubscribe(flow);
        }
        this.#sendPublishes();
    }

    #ended(error) {
        const wasOpen = this.#connection?.open ?? false;
        const attempt = this.#attempt;

        this.#connection = null;
        this.#byId.clear();
        for (const flow of this.#flows) {
            flow.id = null;
        }
        clearTimeout(this.#retryTimer);
        this.#retryTimer = null;
        this.#refusals.clear();
        this.#caughtUp = false;
        for (const publish of [...this.#publishes.values()]) {
            // Sent and not answered: without keys, once more may be twice.
            if (publish.sent && !publish.message.idempotencyKeys) {
                publish.settle(new WeirError('ConnectionLost',
                    'the connection closed before the response arrived'));
            }
            publish.sent = false;
        }
        if (error.errorType !== 'ApiKeyError') {
            this.#reroute(error, wasOpen);
        }
        if (this.#state === 'closed' || attempt !== this.#attempt) {
            return;
        }
        if (!error.refused || this.#openedOnce ||
            BUSY_ERRORS.includes(error.errorType)) {
            this.#keyError = null;
            this.#wait(error, wasOpen);
        } else if (typeof this.#options.apiKey === 'function' &&
            error.errorType !== 'ConnectionLost') {
            this.#keyFailed(error);
        } else {
            this.#shut(error);
        }
    }

    /**
     * Before the first connection, the apiKey function has failed, or the
     * server has rejected its result, which may be the text of an error page.
     * The client retries, but reports a failure that lasts: it may be a bug.
     * @param {WeirError} error
     */
    #keyFailed(error) {
        const attempt = this.#attempt;
        const failures = ++this.#keyFailures;

        this.#keyError = error;
        this.#wait(error, false);
        if (failures < this.#options.apiKeyTries || attempt !== this.#attempt) {
            return;
        }
        this.#keyReported = true;
        for (const {reject} of this.#connecting.splice(0)) {
            reject(error);
        }
        for (const publish of [...this.#publishes.values()]) {
            publish.settle(error);
        }
        for (const flow of [...this.#flows]) {
            // In another cell's client, the function has worked before.
            if (this.#home === this && flow.endsOnRejection) {
                this.#endFlow(flow, error);
            } else if (this.#home === this && !flow.ended) {
                flow.postpone(error);
            }
            if (!flow.warned && !flow.ended) {
                flow.warned = true;
                flow.fail(error);
            }
        }
        if (this.#flows.size === 0 && this.#keyReported) {
            this.#timer.unref?.(); // nothing waits, so Node may exit
        }
    }

    // Full jitter, so that the clients of a server that ends do not all come
    // at once. A connection that was good is tried again where it was: that
    // node knows the keys of its publishes. Then it is the next one's turn.
    #wait(error, wasOpen) {
        if (wasOpen && Date.now() - this.#openedAt > STEADY_MS) {
            this.#failures = 0;
        }
        if (!wasOpen || error.silent || error.elsewhere) {
            this.#url = (this.#url + 1) % this.#urls.length;
        }
        const bound = this.#failures === 0 ? FIRST_RETRY_MS : Math.min(
            RETRY_MS_MAX, RETRY_MS * 2 ** Math.min(this.#failures - 1, 16));
        const retryMs = Math.round(this.#random() * bound);

        this.#failures++;
        this.#timer = setTimeout(() => this.#open(), retryMs);
        this.#tell('waiting', {error, retryMs, attempt: this.#failures});
    }

    #shut(error) {
        if (this.#state === 'closed') {
            return;
        }
        const why = error ?? new WeirError('Closed', 'the client was closed');

        this.#state = 'closed';
        this.#attempt++;
        clearTimeout(this.#timer);
        clearTimeout(this.#retryTimer);
        this.#retryTimer = null;
        if (globalThis.document) {
            for (const name of ['online', 'pageshow']) {
                removeEventListener(name, this.#wake);
            }
            document.removeEventListener('visibilitychange', this.#wake);
        }
        for (const publish of [...this.#publishes.values()]) {
            publish.settle(why);
        }
        const flows = [this, ...this.#cells].flatMap((it) => [...it.#flows]);

        for (const cell of this.#cells) {
            cell.#flows.clear();
            cell.close();
        }
        this.#home.#cells.delete(this);
        this.#flows.clear();
        this.#byId.clear();
        this.#connection?.end(why);
        this.#connection = null;
        for (const {reject} of this.#connecting.splice(0)) {
            reject(why);
        }
        // Listeners come last, because they may open the client again.
        for (const flow of flows) {
            flow.end(error);
        }
        if (this.#state === 'closed') {
            this.#tell('closed', {error});
        }
    }

    #take(message) {
        const flow = this.#byId.get(message.id);
        const publish = this.#publishes.get(message.id);

        switch (message.type) {
        case 'data':
        case 'events':
            if (flow) {
                this.#deliver(flow, message);
            }
            break;
        case 'gap':
            flow?.skip(message);
            // A node sends `live` once for each subscribe, and nothing else
            // marks the end of the new snapshot.
            if (message.reason === 'reset' && flow?.live) {
                this.#forget(flow);
                this.#sendSubscribe(flow);
            }
            break;
        case 'live':
            flow?.caughtUp();
            break;
        case 'progress':
            if (flow) {
                flow.cursor = message.cursor;
            }
            break;
        case 'end':
            if (flow) {
                flow.cursor = message.cursor;
                this.#finishFlow(flow,
                    message.empty ? 'empty' : message.reason);
            }
            break;
        case 'broadcast_error':
            flow?.fail(WeirError.from(message.errors));
            break;
        case 'subscribe_success':
            if (flow && !flow.active) {
                this.#subscribed(flow, message.cursor ?? null);
            }
            if (message.presence) {
                flow?.presence(message.presence);
            }
            break;
        case 'presence':
            flow?.presence(message);
            break;
        case 'subscribe_error':
            if (flow) {
                this.#refused(flow,
                    explain(WeirError.from(message.errors), flow.channel));
            }
            break;
        case 'publish_success':
            publish?.settle(null, {successful: message.successful,
                failed: message.failed});
            break;
        case 'publish_error':
            if (publish) {
                this.#publishFailed(publish, WeirError.from(message.errors));
            }
            break;
        case 'error':
            if (publish) {
                publish.settle(WeirError.from(message.errors));
            } else if (flow) {
                this.#endFlow(flow, WeirError.from(message.errors));
            }
            break;
        }
    }

    // Subscriptions

    #addFlow(flow) {
        flow.client = this;
        this.#flows.add(flow);
        this.#start();
        this.#sendSubscribe(flow);
    }

    #sendSubscribe(flow) {
        if (this.#connection?.open && !flow.ended && !flow.paused &&
            flow.id === null && flow.client === this && flow.timer === null) {
            const id = `s${++this.#lastId}`;

            flow.id = id;
            flow.key = this.#connection.key;
            flow.active = flow.renewed = flow.live = false;
            this.#byId.set(id, flow);
            this.#connection.send({type: 'subscribe', id,
                channel: flow.channel, ...flow.start(), ...flow.wish(),
                authorization: this.#connection.authorization});
        }
    }

    #forget(flow) {
        if (flow.id !== null) {
            this.#byId.delete(flow.id);
            this.#connection?.send({type: 'unsubscribe', id: flow.id});
            flow.id = null;
        }
    }

    #endFlow(flow, error) {
        if (this.#removeFlow(flow)) {
            flow.end(error);
        }
    }

    /** @param {Flow} flow */
    #removeFlow(flow) {
        if (!this.#flows.delete(flow)) {
            return false;
        }
        this.#forget(flow);
        if (this.#home !== this && this.#flows.size === 0) {
            this.close();
        }
        return true;
    }

    // The last event ends the subscription, without a wait for the `end`
    // message: after a reconnect in between, it would read the next stream.
    #deliver(flow, message) {
        flow.event(message);
        if (message.end && flow.options.until) {
            this.#finishFlow(flow, 'finished');
        } else if (flow.queue?.length >= QUEUE_MAX && flow.cursor !== null) {
            this.#pauseFlow(flow);
        }
    }

    #finishFlow(flow, reason) {
        // The server ends the subscription itself, but a renewal that arrives
        // after that opens another one.
        if (!flow.renewed) {
            this.#byId.delete(flow.id);
            flow.id = null;
        }
        if (!flow.ended) {
            flow.caughtUp();
        }
        // A listener may have unsubscribed.
        if (!flow.ended) {
            this.#endFlow(flow, null);
            if (flow.options.onEnd) {
                flow.call('onEnd', {reason: reason === 'finished' &&
                    flow.partial ? 'incomplete' : reason});
            }
        }
    }

    #pauseFlow(flow) {
        flow.paused = true;
        this.#forget(flow);
    }

    #resumeFlow(flow) {
        if (flow.paused && !flow.ended) {
            flow.paused = false;
            this.#sendSubscribe(flow);
        }
    }

    #subscribed(flow, cursor) {
        // A server without cursors, such as AWS's, cannot resume.
        const blind = flow.began && flow.cursor === null && cursor === null;

        if (!flow.began) {
            flow.origin = cursor;
        }
        if (this.#home === this) {
            flow.route = null;
        } else {
            flow.route.hops = 0;
        }
        flow.refusals = 0;
        flow.began = flow.active = true;
        flow.retried = flow.warned = false;
        flow.cursor = cursor;
        this.#renewFlow(flow);
        flow.accepted();
        if (blind) {
            flow.gap({reason: 'no-replay', from: null, to: null});
        }
    }

    #refused(flow, error) {
        if (flow.renewed) {
            if (error.errorType === 'DuplicatedOperationError') {
                return; // the server needed no renewal
            }
            // A failed renewal leaves the subscription open on the server.
            this.#forget(flow);
        }
        this.#byId.delete(flow.id);
        flow.id = null;
        if (this.#isReferral(error)) {
            this.#referred(flow, error);
            return;
        }
        // Under the new settings, other events may be the values.
        if (flow instanceof LatestFlow &&
            NAMESPACE_CHANGED.test(error.message)) {
            flow.restart(error);
        }
        if (!CURSOR_ERRORS.includes(error.errorType) || !flow.began) {
            this.#subscribeFailed(flow, error);
            return;
        }
        // Another server may know it; this one may only be behind.
        if (error.errorType === 'UnknownCursorError' &&
            ++flow.refusals < this.#urls.length) {
            error.elsewhere = true;
            this.#connection.end(error);
            return;
        }
        flow.restart(error);
        this.#sendSubscribe(flow);
    }

    #subscribeFailed(flow, error) {
        const connection = this.#connection;

        if (this.#mayRetry(flow, error)) {
            this.#refreshKey(flow.key, () => this.#sendSubscribe(flow));
            return;
        }
        if (!BUSY_ERRORS.includes(error.errorType) &&
            !(flow.began && error.message === HANDLER_FAILED)) {
            this.#endFlow(flow, error);
            return;
        }
        flow.retried = false; // the fresh key may expire during the outage
        setTimeout(() => {
            if (connection === this.#connection && !flow.ended) {
                this.#sendSubscribe(flow);
            }
        }, this.#random() * RETRY_MS * 4);
    }

    // Other cells

    /** @param {WeirError & {urls?: string[]}} error */
    #isReferral({errorType, urls}) {
        return errorType === 'WrongCellError' && urls !== undefined &&
            this.#options.followCells !== false;
    }

    /**
     * @param {Flow} flow
     * @param {WeirError & {urls: string[]}} error
     */
    #referred(flow, error) {
        const route = flow.route ??= new Route();

        if (!route.refer(error, this.url, this.#random()) ||
            !flow.began && route.hops >= HOPS_MAX) {
            this.#endFlow(flow, error);
        } else if (route.mustPause) {
            this.#park(flow, error, this.#random());
        } else {
            this.#home.#place(flow);
        }
    }

    /**
     * The connection has ended, so flows that know other URLs try those. They
     * pause for the same time, to share their next connection too.
     * @param {WeirError} error
     * @param {boolean} wasOpen
     */
    #reroute(error, wasOpen) {
        const rejected = this.#home !== this && error.refused && !wasOpen &&
            !BUSY_ERRORS.includes(error.errorType);
        const renews = typeof this.#options.apiKey === 'function';
        let random;

        for (const flow of [...this.#flows]) {
            if (flow.ended || flow.timer !== null ||
                !flow.route?.known.length) {
                continue;
            }
            if (rejected && !(flow.began && renews) &&
                !this.#mayRetry(flow, error)) {
                this.#endFlow(flow, new WeirError(error.errorType,
                    `${this.url}, which serves ${quote(flow.channel)}, ` +
                    `refused the connection: ${error.message}`,
                    {cause: error}));
            } else {
                flow.route.failed(this.url);
                this.#park(flow, error, random ??= this.#random());
            }
        }
    }

    /**
     * A flow waits in the application's client, which outlives the others.
     * @param {Flow} flow
     * @param {WeirError} error
     * @param {number} random
     */
    #park(flow, error, random) {
        const home = this.#home;

        if (flow.active && Date.now() - this.#openedAt > STEADY_MS) {
            flow.route.pauses = 0;
        }
        const retryMs = Math.round(flow.route.pauseMs(random));

        this.#removeFlow(flow);
        flow.active = false;
        flow.timer = setTimeout(() => home.#place(flow), retryMs);
        home.#addFlow(flow);
        flow.tell('waiting',
            {url: this.url, error, retryMs, attempt: flow.route.pauses});
    }

    /**
     * Moves a flow to the next URL of its route, on an existing connection if
     * there is one.
     * @param {Flow} flow
     */
    #place(flow) {
        const {route} = flow;
        const open = this.#state === 'open';

        if (flow.ended) {
            return;
        }
        if (route.left.length === 0 && !open) {
            route.left = route.known;
        }
        flow.client.#removeFlow(flow);
        let client = route.left.length === 0 ? this
            : [...open ? [this] : [], ...this.#cells]
                .find(({url}) => route.left.includes(url));

        if (client === undefined) {
            client = new Weir(
                {...this.#options, urls: route.left[0], onState: undefined});
            client.#home = this;
            this.#cells.add(client);
        } else if (client === this) {
            this.#connection?.check(); // it may be as dead as the other one
        }
        const {state, url} = client;

        clearTimeout(flow.timer);
        flow.timer = null;
        client.#addFlow(flow);
        if (state !== 'closed') { // a new client reports its own start
            flow.tell('connecting', {url});
        }
        if (state === 'open') {
            flow.tell('open', {url});
        }
    }

    // Publishing

    #enter(bytes) {
        const {publishesMax, publishBytesMax} = this.#options;

        if (this.#waiting >= publishesMax || (this.#waiting > 0 &&
            this.#waitingBytes + bytes > publishBytesMax)) {
            throw new WeirError('TooManyPublishes',
                `${this.#waiting} publishes are awaiting a response`);
        }
        this.#waiting++;
        this.#waitingBytes += bytes;
    }

    #publishSocket(message) {
        return new Promise((resolve, reject) => {
            const id = `p${++this.#lastId}`;
            const publish = {id, message, sent: false};
            const timer = setTimeout(() => publish.settle(this.#keyError ??
                new WeirError('PublishTimeout',
                    'no response; the outcome is unknown')),
            this.#options.publishTimeoutMs);

            publish.settle = (error, result) => {
                clearTimeout(timer);
                this.#publishes.delete(id);
                if (error) {
                    reject(explain(error, message.channel));
                } else {
                    resolve(result);
                }
                if (this.#refusals.delete(publish)) {
                    this.#sendPublishes();
                }
            };
            this.#publishes.set(id, publish);
            this.#start();
            if (this.#caughtUp && this.#refusals.size === 0) {
                this.#sendPublish(publish);
            } else {
                this.#sendPublishes();
            }
        });
    }

    #sendPublish(publish) {
        if (this.#connection?.open) {
            publish.sent = true;
            publish.key = this.#connection.key;
            this.#connection.send({type: 'publish', id: publish.id,
                ...publish.message,
                authorization: this.#connection.authorization});
        }
    }

    // Oldest first. A refused publish holds back the later ones of its channel
    // until it is settled, so that they do not overtake it.
    #sendPublishes() {
        if (!this.#connection?.open || this.#state === 'closed') {
            return;
        }
        const blocked = new Set();
        const waits = this.#retryTimer !== null ||
            this.#connection.refreshing !== null;

        for (const publish of this.#publishes.values()) {
            const {channel} = publish.message;
            const refused = this.#refusals.has(publish);

            if (!publish.sent && !blocked.has(channel) && !(refused && waits)) {
                this.#sendPublish(publish);
            }
            if (refused) {
                blocked.add(channel);
            }
        }
        this.#caughtUp = true;
    }

    #publishFailed(publish, error) {
        if (this.#mayRetry(publish, error)) {
            publish.sent = false;
            this.#refusals.add(publish);
            this.#refreshKey(publish.key, () => this.#sendPublishes());
            return;
        }
        if (!BUSY_ERRORS.includes(error.errorType) ||
            !publish.message.idempotencyKeys) {
            publish.settle(error);
            return;
        }
        publish.sent = false;
        this.#refusals.add(publish);
        this.#retryTimer ??= setTimeout(() => {
            this.#retryTimer = null;
            this.#sendPublishes();
        }, this.#random() * RETRY_MS * 2);
    }

    #publishHttp(message) {
        return this.#request('/event', {method: 'POST', body: message,
            retry: Boolean(message.idempotencyKeys),
            timeoutMs: REQUEST_TIMEOUT_MS,
            allMs: this.#options.publishTimeoutMs}, message.channel);
    }

    // Over HTTP, at each server in turn; again, when that does no harm.
    async #request(path, {method, body, retry, timeoutMs, allMs, signal},
        channel) {
        const end = Date.now() + (allMs ?? timeoutMs * 2);
        const closes = this.#closes;
        const request = {method, body, signal, retried: false, lateKey: null};
        const route = new Route();
        let node = this.#url;

        for (let i = 0; ;) {
            const url = route.left[0] ?? this.#urls[node % this.#urls.length];
            let error;

            try {
                return await this.#ask(url + path, request,
                    Math.max(1, Math.min(timeoutMs, end - Date.now())));
            } catch (thrown) {
                error = thrown;
            }
            if (this.#isReferral(error)) {
                if (!route.refer(error, url, this.#random()) ||
                    route.hops >= HOPS_MAX || Date.now() > end) {
                    throw error;
                }
                if (route.mustPause) {
                    await pause(route.pauseMs(this.#random()));
                }
                if (closes !== this.#closes) {
                    throw error;
                }
                continue;
            }
            if (!request.lateKey) {
                node += route.left.length === 0 ? 1 : 0;
                route.failed(url);
            }
            // Without a socket, nothing else moves the client off a dead node.
            if (error.again && !request.lateKey && this.#state === 'closed' &&
                url === this.url) {
                this.#url = (this.#url + 1) % this.#urls.length;
            }
            if (error.status === 401 && closes === this.#closes &&
                this.#mayRetry(request, error)) {
                continue;
            }
            const bound = Math.min(RETRY_MS_MAX, FIRST_RETRY_MS * 2 ** i++);
            const delay = this.#random() * bound;

            // A try that got no key in time has sent nothing.
            if (!(retry || request.lateKey) || !error.again ||
                closes !== this.#closes || Date.now() + delay > end) {
                throw explain(error, channel);
            }
            await pause(delay);
            if (closes !== this.#closes) {
                throw error;
            }
        }
    }

    async #ask(url, request, timeoutMs) {
        const {method, body, signal, lateKey: earlier} = request;
        const abort = new AbortController();
        const timer = setTimeout(() => abort.abort(new WeirError(
            'ConnectionTimeout', `${url} did not respond`, {again: true})),
        timeoutMs);
        const cancel = () => abort.abort(signal.reason);
        const late = (call) => {
            if (!abort.signal.aborted) {
                request.lateKey = call;
            }
        };

        request.lateKey = null;
        signal?.throwIfAborted();
        signal?.addEventListener('abort', cancel);
        this.#requests.add(abort);
        try {
            const key =
                await abortable(this.#key({late, earlier}), abort.signal);
            const response = this.#options.fetch(url, {
                method: method ?? 'GET',
                headers: {...shown(key),
                    ...body && {'content-type': 'application/json'}},
                ...body && {body: JSON.stringify(body)},
                signal: abort.signal,
            });

            return await abortable(Promise.resolve(response)
                .then((it) => this.#answer(it)), abort.signal);
        } catch (error) {
            if (abort.signal.aborted) {
                throw abort.signal.reason;
            }
            if (error instanceof WeirError) {
                throw error;
            }
            throw wrap('ConnectionLost', error, {again: true});
        } finally {
            clearTimeout(timer);
            signal?.removeEventListener('abort', cancel);
            this.#requests.delete(abort);
        }
    }

    async #answer(response) {
        if (response.ok) {
            return response.json();
        }
        const {errors} = await response.json().catch(() => ({}));

        throw WeirError.from(errors ?? [{
            errorType: response.headers.get('x-amzn-errortype') ?? 'Unknown',
            message: `HTTP status ${response.status}`,
        }], {
            status: response.status,
            again: response.status === 429 || response.status >= 500,
        });
    }
}

export default Weir;
