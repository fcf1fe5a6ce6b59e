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
const KEY_OUTAGE_MS = 30000; // of a token service, which `ready` outlasts
const LOOKUP_MS = 2000; // too short for a user to log in
const LOOKUPS_AT_ONCE = 3; // then one in each LOOKUP_MS
const RENEW_AHEAD_MS = 120000; // a background tab's timer can be a minute late
const RENEW_MS_MIN = 250;
const WAITING_PROBE_MS = 4000; // of silence, while a request waits
const IDLE_PROBE_MS = 30000; // a node sends a keep-alive every 25 s
const PROBE_TIMEOUT_MS = 5000; // doubled after each timeout
const SLOW_BYTES_PER_MS = 16; // the upload rate to allow for
const SLOW_LINK_MS = 300000; // for how long a slow download is remembered
const FAST_MS = 1000; // a response within this time has met no backlog
const TICK_MS = 1000;
const WARN_MS = 60000; // between two warnings about retries of one kind
const INFO_MS = 100; // a node reports presence no more often
const INFO_BYTES_MAX = 1024;
const HISTORY_MAX = {limit: 1000, wait: 60};
const SLEPT_MS = 10000; // a tick so late says that the machine slept
const PUBLISH_TIMEOUT_MS = 60000;
const REQUEST_TIMEOUT_MS = 15000;
const FIRST_TRY_MS = 10000 - FIRST_RETRY_MS; // the second starts within 10 s
const BROWSER_SOCKETS = 6; // to one host; further requests wait
const ERASE_TIMEOUT_MS = 30000; // a frozen node delays each of its steps
const ERASE_IDENTIFIERS_MAX = 100;
const PUBLISHES_WAITING_MAX = 100000;
const HTTP_PUBLISHES_MAX = 1000; // each takes a socket
const PUBLISHES_WAITING_BYTES_MAX = 16 << 20;
const WINDOW_FIRST = 8; // publishes in flight
const WINDOW_MAX = 1024;
const OLD_WINDOW_MAX = 63; // at 64, a node before 0.18.0 reads no probe
const WINDOW_BYTES_MIN = 64 << 10;
const OLD_WINDOW_BYTES_MAX = 1 << 20;
const SMALL_BYTES = 4096;
const ENVELOPE_BYTES = 384; // a publish's type, id, chain and host, at most
const PACED_MS = 5000; // for how long a rate limit is assumed to apply
const QUEUE_MAX = 1000; // events that an iterator has not taken yet
const HOPS_AT_ONCE = 2; // referrals in a row that are followed without a pause
const HOPS_MAX = 6; // then a reader that has not begun gives up

const CLOSE_TOO_SLOW = 1008;
const HANDLER_FAILED = 'Unable to process request'; // neither yes nor no
const HANDLER_DOWN = /^The onSubscribe handler is unavailable/;
const EXPIRED = /^(Token|The API key) has expired/;
const UNAUTHORIZED = 'UnauthorizedException';
const CURSOR_ERRORS = ['UnknownCursorError', 'InvalidCursorError'];
const BUSY_ERRORS = ['LimitExceededError', 'InternalFailure',
    'ServiceUnavailable', 'ServiceUnavailableException'];
const NAMESPACE_CHANGED = /has changed: subscribe again$/;

// What went wrong. `errorType` is the server's name for it or one of ours:
// ApiKeyError, ConnectionLost, ConnectionTimeout, PublishTimeout,
// TooManyPublishes, EventsRefused, UserChanged, InfoTooLarge, Gap, Closed.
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
 * A server can refuse events, or drop an end mark, in a successful response.
 * @param {import('./weir.js').PublishResult} result
 * @param {string} channel
 * @param {boolean} [rejectFailed]
 */
function checkFailed(result, channel, rejectFailed) {
    const {successful, failed} = result;

    if (result.end === false) {
        console.warn(`weir: the stream ${quote(channel)} is still open: the ` +
            'onPublish handler dropped the event that would end it');
    }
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
        const abort = () => reject(signal.reason);

        promise.then(resolve, reject)
            .then(() => signal.removeEventListener('abort', abort));
        if (signal.aborted) {
            abort();
        }
        signal.addEventListener('abort', abort);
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

/**
 * setTimeout() fires at once for a delay of over 24 days.
 * @param {() => void} call
 * @param {number} ms
 */
function later(call, ms) {
    return setTimeout(call, Math.min(ms, 2 ** 31 - 1));
}

/**
 * @param {number} ms
 * @param {AbortSignal} signal
 */
function pause(ms, signal) {
    let timer;

    return abortable(new Promise((resolve) => timer = later(resolve, ms)),
        signal).finally(() => clearTimeout(timer));
}

/**
 * Omits the options that are undefined, null or NaN, so that defaults apply.
 * @param {any} options
 * @returns {Record<string, any>}
 */
function given(options) {
    return Object.fromEntries(Object.entries(options ?? {}).filter(
        ([, it]) => it !== undefined && it !== null && !Number.isNaN(it)));
}

/**
 * Translates the options of a replay or of history() for the server.
 * @param {object} options
 * @returns {[string, any][]}
 */
function position(options) {
    return Object.entries(given(options)).filter(([, it]) => it !== false)
        .map(([name, value]) => {
            if (value === Infinity && ['last', 'seconds'].includes(name)) {
                return ['all', true];
            }
            return [name, value === Infinity ? HISTORY_MAX[name] ?? value
                : value.toJSON?.() ?? value];
        });
}

/** @param {string} text */
function utf8Length(text) {
    return /[^\0-\x7f]/.test(text) ? new TextEncoder().encode(text).length
        : text.length;
}

/**
 * Reads a JWT without verifying it. Other credentials have no known user, and
 * their times are NaN.
 * @param {string} key
 * @returns {{user: string | null, expiresAt: number, lifetimeMs: number}}
 */
function readToken(key) {
    try {
        const {iss, sub = null, exp, iat} = JSON.parse(
            atob(key.split('.')[1].replace(/-/g, '+').replace(/_/g, '/')));

        return {user: sub === null ? null : JSON.stringify([iss, sub]),
            expiresAt: exp * 1000, lifetimeMs: (exp - iat) * 1000};
    } catch {
        return {user: null, expiresAt: NaN, lifetimeMs: NaN};
    }
}

function userChanged() {
    return new WeirError('UserChanged', 'the apiKey function now returns ' +
        "another user's credential, so the request was not sent with it " +
        '(after a change of users, await renew() before you publish)');
}

/** @returns {import('./weir.js').PublishResult} */
function dropped() {
    return {successful: [], failed: [], dropped: true};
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

// Tells the application of retries, and of other trouble that fails no call.
class Reporter {
    #onRetry;
    /** @type {Map<string, number>} */
    #quietUntil = new Map();

    /** @param {import('./weir.js').Options['onRetry']} onRetry */
    constructor(onRetry) {
        this.#onRetry = onRetry;
    }

    /**
     * @param {string} topic
     * @param {string} text
     * @param {number} quietMs Until the next warning on this topic.
     */
    warn(topic, text, quietMs = Infinity) {
        if (Date.now() >= (this.#quietUntil.get(topic) ?? 0)) {
            this.#quietUntil.set(topic, Date.now() + quietMs);
            console.warn(`weir: ${text}`);
        }
    }

    /**
     * A single failure is routine, and gets no warning unless it is a timeout.
     * @param {WeirError} error
     * @param {import('./weir.js').Retry} retry
     * @param {unknown} [told] Another listener gets the error.
     */
    retry(error, retry, told) {
        const {operation, channel, attempt} = retry;
        const cause = error.cause?.cause?.message; // behind "fetch failed"

        if (this.#onRetry) {
            notify(() => this.#onRetry(error, retry));
        } else if (!told &&
            (attempt > 1 || error.silent || error.code === CLOSE_TOO_SLOW)) {
            this.warn(operation, `retrying ${operation}` +
                `${channel ? ` ${quote(channel)}` : ''}: ${error.message}` +
                (cause ? ` (${cause})` : ''), WARN_MS);
        }
    }
}

// One socket, from its opening to its end, which is told once. Nothing that
// comes from the socket afterwards is heard.
class Connection {
    #socket;
    #on;
    #timer;
    #timeoutMs = Infinity;
    #tickedAt = Date.now();
    #silentMs = 0; // since the last sign of life
    #waitedMs = 0; // the part of that time in which a request has waited
    #probedMs = null; // since the probe, if nothing has arrived after it
    #probeSentAt = null; // until its own response
    /** @type {Map<string, number>} The size of each unanswered request. */
    #requests = new Map();
    #stream = null; // the TCP socket, with the package ws
    #bytesRead = 0;
    #download = {ms: 0, at: 0}; // the last large message that delayed a probe
    #firstKey;
    #former = null; // the previous user and their authorization
    #expiresAt = NaN; // of the key, by this machine's clock
    #renewTimer;
    #ended = false;
    open = false;
    refreshing = null; // a promise, while a key is fetched after a refusal
    renewals = 0; // tries to replace the key
    windowBytes = 0; // announced by a node from 0.18.0 on

    constructor({url, key, WebSocket, probeTimeoutMs, on, query = ''}) {
        this.url = url;
        this.key = this.#firstKey = key;
        this.user = readToken(key).user;
        this.authorization = {'host': new URL(url).host, ...shown(key)};
        this.probeTimeoutMs = probeTimeoutMs;
        this.#on = on;
        if (!WebSocket) {
            throw new TypeError('this platform has no WebSocket: pass the ' +
                "option WebSocket, such as that of the package 'ws', or " +
                "publish with transport: 'http'");
        }
        const socket = new WebSocket(
            `${url.replace(/^http/, 'ws')}/event/realtime${query}`, [PROTOCOL,
                `header-${base64url(JSON.stringify(this.authorization))}`]);

        this.#timer = setInterval(() => this.#tick(), TICK_MS);
        socket.once?.('upgrade', (response) => this.#stream = response.socket);
        socket.onopen = () => this.send(
            {type: 'connection_init', pace: true, window: true,
                failover: true});
        socket.onmessage = ({data}) => this.#take(data);
        socket.onclose = ({code, reason}) => this.end(new WeirError(
            'ConnectionLost', `${url}: closed with ${code} ${reason}`.trim(),
            {code}));
        // Outside of browsers, this has the cause, such as a bad certificate.
        socket.onerror = (event) => event?.message && this.end(new WeirError(
            'ConnectionLost', `${url}: ${event.message}`,
            {code: 1006, cause: event.error}));
        this.#socket = socket;
    }

    send(message) {
        if (!this.#ended) {
            const text = JSON.stringify(message);

            if (message.type === 'publish' || message.type === 'subscribe') {
                this.#requests.set(message.id, text.length);
            }
            this.#socket.send(text);
        }
    }

    // With the package ws, what is sent until the next microtask takes one
    // system call.
    cork() {
        if (this.#stream?.writableCorked === 0) {
            this.#stream.cork();
            queueMicrotask(() => this.#stream.uncork());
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
        if (this.#probedMs > FAST_MS && text.length > SMALL_BYTES) {
            this.#download = {ms: this.#waitedMs, at: Date.now()};
        }
        this.#heard();
        if (/(success|error)$/.test(message.type)) {
            this.#requests.delete(message.id);
        }
        if (message.type === 'connection_error') {
            this.end(WeirError.from(message.errors, {refused: true}));
        } else if (message.type === 'connection_ack') {
            this.#acknowledge(message);
        } else if (message.id === 'probe') {
            this.#probed();
        } else {
            this.#on.message(message);
        }
    }

    #heard() {
        if (this.open) {
            this.#silentMs = this.#waitedMs = 0;
            this.#bytesRead = this.#stream?.bytesRead;
            this.#probedMs = null;
        }
    }

    #acknowledge({connectionTimeoutMs, windowBytes = 0, expiresInMs}) {
        if (this.open) {
            // A probe's response must not postpone the renewal.
            const known = Math.abs(
                Date.now() + expiresInMs - this.#expiresAt) < RENEW_MS_MIN;

            this.#probed();
            if (expiresInMs >= 0 && !known) {
                this.#expireIn(expiresInMs);
            }
            return;
        }
        this.open = true;
        this.windowBytes = windowBytes;
        this.#timeoutMs =
            connectionTimeoutMs > 0 ? connectionTimeoutMs : Infinity;
        this.#heard();
        this.#expireIn(expiresInMs ?? this.#guessExpiry(false));
        if (this.key !== this.#firstKey) {
            this.renew(this.key);
        }
        this.#on.open();
    }

    // A late tick counts for little: the program was not running, and what the
    // server sent meanwhile may still be unread.
    #tick() {
        const elapsed = Date.now() - this.#tickedAt;
        const ms = Math.max(TICK_MS, Math.min(elapsed, 2 * TICK_MS));

        this.#tickedAt += elapsed;
        // A part of a large message is a sign of life too.
        if (this.#stream?.bytesRead > this.#bytesRead) {
            this.#heard();
        }
        this.#silentMs += ms;
        if (this.#requests.size > 0 || this.#probeSentAt !== null) {
            this.#waitedMs += ms;
        }
        if (!this.open) {
            if (this.#silentMs >= OPEN_TIMEOUT_MS) {
                this.end(new WeirError('ConnectionTimeout',
                    `${this.url} did not respond`, {silent: true}));
            }
        } else if (this.#probedMs !== null) {
            this.#probedMs += ms;
            this.#endIfDead();
        } else if (elapsed > SLEPT_MS || this.#waitedMs >= WAITING_PROBE_MS ||
            this.#silentMs >= Math.min(IDLE_PROBE_MS, this.#timeoutMs / 2) ||
            this.probeTimeoutMs > PROBE_TIMEOUT_MS &&
                this.#probeSentAt === null && this.#on.caughtUp()) {
            this.check();
        }
    }

    // Silence may also be a large message that a browser is still receiving,
    // or an older node that awaits a handler. The next connection therefore
    // waits twice as long, until it has caught up and gets a fast response.
    #endIfDead() {
        // Newer nodes send keep-alives during an upload.
        const uploadMs = this.windowBytes ? 0 : [...this.#requests.values()]
            .reduce((a, b) => Math.max(a, b), 0) / SLOW_BYTES_PER_MS;
        const {ms, at} = this.#download;
        const downloadMs = Date.now() - at < SLOW_LINK_MS ? 2 * ms : 0;

        if (this.#probedMs >=
            Math.max(this.probeTimeoutMs, uploadMs, downloadMs)) {
            this.probeTimeoutMs *= 2;
            this.end(new WeirError('ConnectionLost', `${this.url} timed out`,
                {silent: true}));
        }
    }

    // Pages cannot ping. AWS documents no response to a second connection_init,
    // but it does for an unsubscribe with an unknown id.
    check() {
        if (this.open && this.#probedMs === null) {
            this.#probedMs = 0;
            this.#probeSentAt ??= Date.now();
            this.send(this.windowBytes ? {type: 'connection_init'}
                : {type: 'unsubscribe', id: 'probe'});
        }
    }

    #probed() {
        if (Date.now() - (this.#probeSentAt ?? -Infinity) < FAST_MS &&
            this.#on.caughtUp()) {
            this.probeTimeoutMs = PROBE_TIMEOUT_MS;
        }
        this.#probeSentAt = null;
    }

    /**
     * The time that the key has left, for a server that does not say. This
     * machine's clock may be wrong, so the token's lifetime bounds the result.
     * @param {boolean} fresh The apiKey function has just changed its result.
     */
    #guessExpiry(fresh) {
        const {expiresAt, lifetimeMs} = readToken(this.key);
        const leftMs = expiresAt - Date.now();

        if (leftMs <= 0 || leftMs > lifetimeMs) {
            return lifetimeMs > 0 ? lifetimeMs : RETRY_MS_MAX;
        }
        return fresh && leftMs < lifetimeMs / 2 ? lifetimeMs / 2 : leftMs;
    }

    /** @param {number} ms */
    #expireIn(ms) {
        this.#expiresAt = Date.now() + ms;
        this.planRenewal();
    }

    // A function may return a cached token until shortly before its expiry, so
    // the tries get closer towards that time. They continue after it, in case
    // it was a wrong guess.
    planRenewal() {
        const leftMs = this.#expiresAt - Date.now();
        const ms = leftMs > 0 ? Math.max(leftMs / 2, leftMs - RENEW_AHEAD_MS)
            : Math.min(-leftMs / 2, RETRY_MS_MAX);

        clearTimeout(this.#renewTimer);
        if (!this.#ended && this.#on.expiring && !Number.isNaN(ms)) {
            this.#renewTimer =
                later(this.#on.expiring, Math.max(ms, RENEW_MS_MIN));
        }
    }

    // Another key takes the place of the one that it was opened with.
    renew(key) {
        const {user} = readToken(key);
        const fresh = key !== this.key;

        if (user !== this.user) {
            this.#former = {user: this.user, authorization: this.authorization};
        }
        this.key = key;
        this.user = user;
        this.authorization = {'host': this.authorization.host, ...shown(key)};
        this.renewals = 0;
        if (this.open) {
            this.#expireIn(this.#guessExpiry(fresh));
            this.send({type: 'connection_init',
                authorization: this.authorization});
        }
    }

    /**
     * What was published before a change of users keeps its user's token.
     * @param {string | null} user
     * @returns {object | undefined}
     */
    authorizationOf(user) {
        return user === null ? this.authorization : [this, this.#former]
            .find((it) => it?.user === user)?.authorization;
    }

    end(error) {
        if (this.#ended) {
            return;
        }
        this.#ended = true;
        clearInterval(this.#timer);
        clearTimeout(this.#renewTimer);
        // A dead peer would never answer a close; the package ws would wait.
        if (error.silent && this.#socket.terminate) {
            this.#socket.terminate();
        } else {
            this.#socket.close(1000);
        }
        this.#on.end(error);
    }
}

/**
 * @param {WeirError & {urls?: string[]}} error
 * @param {import('./weir.js').Options} options
 */
function isReferral({errorType, urls}, {followCells}) {
    return errorType === 'WrongCellError' && urls !== undefined &&
        followCells !== false;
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
    probeTimeoutMs = PROBE_TIMEOUT_MS; // for the next connection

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

// Looks for a node that is not isolated, with one spare connection at a time.
// The client's own connection stays open, since it may be to the last node.
class Search {
    #client;
    #timer;
    #tries = 0;
    /** @type {Connection | null} */
    #candidate = null;

    /**
     * `urls` begins with the one in use, which comes last in each round: it
     * may be a load balancer.
     * @param {{urls: string[], random(): number,
     *     connect(url: string): Connection}} client
     */
    constructor(client) {
        this.#client = client;
        this.#plan();
    }

    #plan() {
        const {urls, random, connect} = this.#client;
        const rounds = Math.floor(this.#tries++ / urls.length);

        this.#candidate = null;
        this.#timer = setTimeout(() => {
            try {
                this.#candidate = connect(urls[this.#tries % urls.length]);
            } catch {
                this.#plan(); // such as ws: from a page that came over https:
            }
        }, Math.min(RETRY_MS_MAX, RETRY_MS * 2 ** rounds) * (1 + random()) / 2);
    }

    /** @param {Connection} connection */
    failed(connection) {
        if (connection === this.#candidate) {
            this.#plan();
        }
    }

    /** @param {Connection | null} kept */
    stop(kept) {
        const candidate = this.#candidate;

        clearTimeout(this.#timer);
        this.#candidate = null;
        if (candidate !== kept) {
            candidate?.end(new WeirError('Closed', 'the search has ended'));
        }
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
    replaying = false; // until `live`, on a node that is known to send it
    erasedTo = null; // the end of the last erased gap, with `until`
    partial = false; // a gap lies among the events so far
    active = false; // the server has confirmed `id`
    renewed = false; // `id` has been sent again, with another key
    key = null; // that was last sent for `id`
    firstKey = null; // with which `id` was opened
    retries = 0; // after an authorization error, and not confirmed since
    paused = false;
    ended = false;
    refusals = 0; // servers in a row that did not know the cursor
    queue = null; // for an iterator
    takers = []; // calls of an iterator that wait: {resolve, reject}
    error = null;
    members = null; // of the channel, by key and id; null: too many to tell
    client = null; // that has it: the application's, or one for another cell
    route = null; // after a referral
    timer = null; // while it waits to follow its route
    awaited = false; // the application has asked for `ready`
    warned = false; // of an apiKey function that keeps failing
    failures = 0; // subscribes in a row that were refused for now
    retryTimer = null; // until the next of those
    info = null; // {info}, after setInfo()
    sentInfo = null; // the `info` that was last sent
    infoPending = false; // and it has no response yet
    infoTimer = null; // until it may be sent again
    infoId = null; // of a second subscription that carries it to an older node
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
        const entries = position(replay);

        if (this.cursor !== null) {
            return {replay: {after: this.cursor}};
        }
        if (!replay || this.began) {
            return {cursor: true};
        }
        if (typeof replay !== 'object') {
            return {replay}; // the server names the mistake
        }
        return entries.length > 0 ? {replay: Object.fromEntries(entries)}
            : {cursor: true};
    }

    member() {
        const {presence} = this.options;

        return {...presence, id: presence?.id ?? undefined, ...this.info};
    }

    // The server no longer has the subscription.
    detach() {
        clearTimeout(this.retryTimer);
        clearTimeout(this.infoTimer);
        this.id = this.infoId = this.infoTimer = null;
        this.infoPending = false;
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
        // A subscription for presence alone discards its events.
        const confirm = this.options.confirm ?? (!(presence || onPresence) ||
            this.options.onEvent || this.queue);

        return {
            ...(presence || onPresence || this.info) &&
                {presence: {...this.member(), watch: Boolean(onPresence)}},
            progress: true,
            ...(onLive || this.replaying) && {live: true},
            ...until && {until},
            ...batch && {batch: true},
            ...!confirm && {confirm: false},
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
        if (this.takers.length > 0) {
            this.takers.shift().resolve({value: item, done: false});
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
        this.replaying = false;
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
        this.detach();
        this.ended = true;
        this.error = error;
        this.reject(error ?? new WeirError('Closed'));
        for (const {resolve, reject} of this.takers.splice(0)) {
            if (error) {
                reject(error);
            } else {
                resolve({value: undefined, done: true});
            }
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

    get [Symbol.toStringTag]() {
        return 'Subscription'; // as in Weir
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

    /** @param {unknown} info */
    setInfo(info) {
        const flow = this.#flow;
        const text = JSON.stringify(info) ?? '';

        if (flow.ended) {
            return;
        }
        // The server would refuse the whole subscription at the next reconnect.
        if (utf8Length(text) > INFO_BYTES_MAX) {
            flow.fail(new WeirError('InfoTooLarge', `${quote(flow.channel)}: ` +
                `presence info is limited to ${INFO_BYTES_MAX} bytes`));
            return;
        }
        flow.info = {info: text ? JSON.parse(text) : undefined};
        this.#actions.sendInfo(flow);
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
                    flow.takers.push({resolve, reject});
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
            onChange: onChange || (() => {}), onLive: onLive || (() => {})});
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

// Calls the apiKey function.
class Credentials {
    #options;
    #onRefused;
    /** @type {Set<AbortController>} */
    #calls = new Set();
    #started = 0; // calls
    #newest = {number: 0, key: ''}; // the last started call that has returned
    #closes = 0;
    /** @type {string | null} The user of the latest JWT. */
    lastUser = null;

    /**
     * @param {import('./weir.js').Options} options
     * @param {(error: ApiKeyRefusedError) => void} onRefused
     */
    constructor(options, onRefused) {
        this.#options = options;
        this.#onRefused = onRefused;
    }

    /**
     * Gets a credential in bounded time. A final refusal closes the client.
     * `late` gets a call that has timed out, and `earlier` is such a call,
     * which counts if it returns first. A slow call must not bring a former
     * user back, so without `own` it yields to a call that has overtaken it.
     * @param {{late?: (result: Promise<string>) => void,
     *     earlier?: Promise<string>, defaultMs?: number, ms?: number,
     *     own?: boolean}} [options]
     */
    async get({late, earlier, own, ms, defaultMs = KEY_TIMEOUT_MS} = {}) {
        const {apiKey} = this.#options;
        const apiKeyTimeoutMs =
            ms ?? this.#options.apiKeyTimeoutMs ?? defaultMs;

        if (typeof apiKey !== 'function') {
            return apiKey;
        }
        const closes = this.#closes;
        const abort = new AbortController();
        const timer = later(() => abort.abort(new WeirError('ApiKeyError',
            `the apiKey function did not return within ${apiKeyTimeoutMs} ms`,
            {again: true, silent: true})),
        apiKeyTimeoutMs || Infinity);

        this.#calls.add(abort);
        const call = this.#call(apiKey, own);
        const result = earlier ? Promise.race([call, earlier]) : call;

        try {
            return await abortable(result, abort.signal);
        } catch (error) {
            if (closes !== this.#closes) {
                throw error;
            }
            if (error instanceof ApiKeyRefusedError) {
                this.#onRefused(error);
            } else if (abort.signal.aborted) {
                late?.(result);
            }
            throw error;
        } finally {
            clearTimeout(timer);
            this.#calls.delete(abort);
        }
    }

    /**
     * @param {() => unknown} apiKey
     * @param {boolean} [own]
     */
    async #call(apiKey, own) {
        const number = ++this.#started;
        const key = credential(await apiKey());

        if (!own && number > this.#newest.number) {
            this.#newest = {number, key};
        }
        const result = own ? key : this.#newest.key;

        this.lastUser = readToken(result).user ?? this.lastUser;
        return result;
    }

    // The key of a subscribe or publish may have expired on its way. Each is
    // tried once more with a fresh key, so a real denial is still reported.
    // On a bad link, the fresh key can expire too.
    mayRetry(operation, error) {
        return error.errorType === UNAUTHORIZED &&
            typeof this.#options.apiKey === 'function' && operation.retries++ <
            (EXPIRED.test(error.message) ? KEY_TRIES : 1);
    }

    /** @param {WeirError} why */
    abort(why) {
        this.#closes++;
        this.#calls.forEach((call) => call.abort(why));
    }
}

/**
 * @typedef {object} Context What the parts of a client share.
 * @property {import('./weir.js').Options} options
 * @property {Credentials} credentials
 * @property {Reporter} reporter
 * @property {() => number} random
 *
 * @typedef {{channel: string, events: string[], idempotencyKeys?: string[],
 *     end?: true}} PublishBody
 *
 * @typedef {object} HttpRequest
 * @property {'publish' | 'history' | 'erase' | 'recheck'} operation
 * @property {string} channel
 * @property {string} path
 * @property {string} method
 * @property {Partial<PublishBody>} [body]
 * @property {number} timeoutMs For one try.
 * @property {number} [firstMs] For the first, to leave a dead node soon.
 * @property {boolean} [probe] The first ends early if the node ignores a probe.
 *     A timer alone would run a slow handler twice.
 * @property {number} [allMs] For all tries.
 *
 * @typedef {HttpRequest & {signal: AbortSignal, user: string | null,
 *     retries: number, lateKey: Promise<string> | null}} RunningRequest
 */

// Sends HTTP requests to each node in turn, and again when that does no harm.
class Http {
    #client;
    /** @type {Set<AbortController>} */
    #requests = new Set();
    /** @type {Map<string, Promise<boolean>>} */
    #probes = new Map();
    publishes = 0;

    /**
     * `urls` begins with the one in use, and `failed` gets one that is down.
     * @param {Context & {urls(): string[], failed(url: string): void}} client
     */
    constructor(client) {
        this.#client = client;
    }

    /** @param {WeirError} why */
    abort(why) {
        this.#requests.forEach((request) => request.abort(why));
    }

    /** @param {PublishBody} body */
    publish(body) {
        const allMs = this.#client.options.publishTimeoutMs || Infinity;
        const probe = body.idempotencyKeys && allMs >= 2 * REQUEST_TIMEOUT_MS &&
            body.events.every(({length}) => length <= SMALL_BYTES);

        this.publishes++;
        return this.request({operation: 'publish', channel: body.channel,
            method: 'POST', path: '/event', body, timeoutMs: REQUEST_TIMEOUT_MS,
            allMs, probe,
        }).finally(() => this.publishes--);
    }

    /**
     * @param {HttpRequest} request
     * @param {AbortSignal} [signal]
     */
    async request(request, signal) {
        const abort = new AbortController();
        const cancel = () => abort.abort(signal.reason);

        signal?.throwIfAborted();
        signal?.addEventListener('abort', cancel);
        this.#requests.add(abort);
        try {
            return await this.#retry({...request, signal: abort.signal,
                user: null, retries: 0, lateKey: null});
        } finally {
            signal?.removeEventListener('abort', cancel);
            this.#requests.delete(abort);
        }
    }

    /** @param {RunningRequest} request */
    async #retry(request) {
        const {options, credentials, reporter, random} = this.#client;
        const {operation, channel, body, timeoutMs, signal} = request;
        const end = Date.now() + (request.allMs ?? timeoutMs * 2);
        const urls = this.#client.urls();
        const route = new Route();

        for (let attempt = 0, node = 0; ;) {
            const url = route.left[0] ?? urls[node % urls.length];
            let error;

            try {
                return await this.#ask(url, request,
                    Math.max(1, Math.min(timeoutMs, end - Date.now())));
            } catch (thrown) {
                error = thrown;
            }
            signal.throwIfAborted();
            if (isReferral(error, options)) {
                if (!route.refer(error, url, random()) ||
                    route.hops >= HOPS_MAX || Date.now() > end) {
                    throw error;
                }
                if (route.mustPause) {
                    await pause(route.pauseMs(random()), signal);
                }
                continue;
            }
            if (!request.lateKey) {
                node += route.left.length === 0 ? 1 : 0;
                route.failed(url);
                if (error.again) {
                    this.#client.failed(url);
                }
            }
            if (error.status === 401 && credentials.mayRetry(request, error)) {
                continue;
            }
            const delay = random() *
                Math.min(RETRY_MS_MAX, FIRST_RETRY_MS * 2 ** attempt++);
            // A try that got no key in time has sent nothing.
            const harmless = !body || body.idempotencyKeys || request.lateKey ||
                operation === 'recheck';

            if (!harmless || !error.again || Date.now() + delay > end) {
                throw explain(error, channel);
            }
            reporter.retry(error, {operation, channel, attempt});
            await pause(delay, signal);
        }
    }

    /**
     * A write belongs to the user of its first try. If that try gets no token,
     * as after a logout, it belongs to the user before.
     * @param {RunningRequest} request
     * @param {AbortSignal} signal
     */
    async #key(request, signal) {
        const {credentials} = this.#client;
        const {lastUser} = credentials;
        const earlier = request.lateKey;
        const late = (result) => {
            if (!signal.aborted) {
                request.lateKey = result;
            }
        };

        request.lateKey = null;
        const call = credentials.get({late, earlier, own: true});
        const key = await abortable(call, signal).catch((error) => {
            request.user ??= lastUser;
            throw error;
        });
        const {user} = readToken(key);

        request.user ??= user;
        if (request.user !== user && request.method !== 'GET') {
            // What is not a JWT may be an error page of the token's server.
            throw Object.assign(userChanged(), {again: user === null});
        }
        return key;
    }

    /**
     * Resolves to whether a node is silent. An error is not silence: a node
     * that drains refuses connections, and still finishes its requests.
     * @param {string} node
     */
    async #probe(node) {
        const {fetch} = this.#client.options;
        const abort = new AbortController();
        const {signal} = abort;
        const stop = () => abort.abort();

        this.#requests.add(abort);
        try {
            Promise.resolve(fetch(`${node}/livez`,
                {method: 'GET', headers: {}, signal})).then(stop, stop);
            // In ticks, so that a blocked event loop counts for little.
            for (let ms = 0; ms < PROBE_TIMEOUT_MS; ms += TICK_MS) {
                await pause(TICK_MS, signal);
            }
            // In a busy browser, the probe may still be waiting for a socket.
            return Boolean(globalThis.process?.versions?.node) ||
                this.#requests.size <= BROWSER_SOCKETS;
        } catch {
            return false;
        } finally {
            stop();
            this.#requests.delete(abort);
        }
    }

    /** @param {string} node */
    #isSilent(node) {
        if (!this.#probes.has(node)) {
            this.#probes.set(node,
                this.#probe(node).finally(() => this.#probes.delete(node)));
        }
        return this.#probes.get(node);
    }

    /**
     * @param {string} node
     * @param {RunningRequest} request
     * @param {number} timeoutMs
     */
    async #ask(node, request, timeoutMs) {
        const {method, body, signal} = request;
        const url = node + request.path;

        signal.throwIfAborted();
        const abort = new AbortController();
        let timer;
        let probeTimer;
        const timeOut = () => abort.abort(new WeirError('ConnectionTimeout',
            `${url} did not respond`, {again: true}));
        const progress = (ms = timeoutMs) => {
            abort.signal.throwIfAborted();
            clearTimeout(timer);
            timer = later(timeOut, ms);
        };
        const cancel = () => abort.abort(signal.reason);

        progress();
        signal.addEventListener('abort', cancel);
        try {
            const key = await this.#key(request, abort.signal);
            const {fetch} = this.#client.options;

            abort.signal.throwIfAborted();
            if (request.firstMs < timeoutMs) {
                progress(request.firstMs);
                request.firstMs = undefined;
            } else if (request.probe) {
                request.probe = false;
                probeTimer = later(async () =>
                    await this.#isSilent(node) && timeOut(), WAITING_PROBE_MS);
            }
            const response = fetch(url, {
                method,
                headers: {...shown(key),
                    ...body && {'content-type': 'application/json'}},
                ...body && {body: JSON.stringify(body)},
                signal: abort.signal,
            });

            return await abortable(Promise.resolve(response)
                .then((it) => this.#answer(it, progress)), abort.signal);
        } catch (error) {
            abort.signal.throwIfAborted();
            throw error instanceof WeirError ? error
                : wrap('ConnectionLost', error, {again: true});
        } finally {
            clearTimeout(timer);
            clearTimeout(probeTimer);
            signal.removeEventListener('abort', cancel);
        }
    }

    /**
     * On a slow link, a page may take any time, as long as parts of it arrive.
     * @param {ReadableStreamDefaultReader<Uint8Array>} reader
     * @param {() => void} progress
     */
    async #read(reader, progress) {
        const decoder = new TextDecoder();

        for (let text = ''; ;) {
            progress();
            const {value, done} = await reader.read();

            if (done) {
                return JSON.parse(text);
            }
            text += decoder.decode(value, {stream: true});
        }
    }

    async #answer(response, progress) {
        if (response.ok) {
            const reader = response.body?.getReader?.();

            return reader ? this.#read(reader, progress) : response.json();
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

/**
 * A set that finds its oldest item in constant time. A new iterator would have
 * to skip the deleted items each time. Read `first` regularly, because an idle
 * iterator keeps the set's former tables in memory.
 * @template T
 * @extends {Set<T>}
 */
class Fifo extends Set {
    #iterator = this.values();
    /** @type {T | undefined} */
    #first;

    get first() {
        return this.size === 0 ? undefined
            : this.#first ??= this.#iterator.next().value;
    }

    /** @param {T} item */
    delete(item) {
        if (item === this.#first) {
            this.#first = undefined;
        }
        return super.delete(item);
    }
}

/**
 * @typedef {object} Publish
 * @property {PublishBody} body
 * @property {Lane} lane
 * @property {boolean} replace
 * @property {number} bytes
 * @property {string | null} user Whose it is, if that is known.
 * @property {Lookup} [lookup] It may show that the user had already changed.
 * @property {number} calledAt
 * @property {number} failures
 * @property {WeirError} [error] The last of those.
 * @property {number} retries After an authorization error.
 * @property {ReturnType<typeof setTimeout>} timer
 * @property {(result: import('./weir.js').PublishResult) => void} resolve
 * @property {(error: WeirError) => void} reject
 *
 * @typedef {{before: string, user?: string | null}} Lookup A call of the apiKey
 *     function. `user` is undefined until it ends, and null if it gave no JWT.
 *
 * @typedef {{publish: Publish, kind: number, bytes: number, key: string,
 *     sentAt: number}} Flight A message that awaits its response.
 */

// The kinds of publish, which take turns.
const ORDERED = 0;
const REPLACEABLE = 1;

// The pending publishes of one channel.
class Lane {
    /** @type {Set<Publish>} */
    all = new Set();
    /** @type {Fifo<Publish>} Not yet sent on this connection. */
    unsent = new Fifo();
    /** @type {Set<Publish>} */
    inFlight = new Set();
    /** @type {Set<Publish>} Refused for now on this connection. */
    refused = new Set();
    /** @type {Publish | null} The newest with `replace`. */
    replaceable = null;
    key = null; // of those in flight
    chain = 0; // of those too; after refusing one, a node refuses the rest
    timer = null; // until the refused ones are sent again

    /** @param {string} name */
    constructor(name) {
        this.name = name;
    }

    /**
     * The publish that may be sent now. Without chains, a refused one can be
     * overtaken, so where a refusal is likely, they go one at a time.
     * @param {Connection} connection
     * @param {boolean} refusing The server refuses what exceeds its rate.
     */
    next({key, refreshing}, refusing) {
        const busy = this.inFlight.size > 0;

        if (this.refused.size > 0) {
            return busy || this.timer !== null || refreshing ? undefined
                : this.all.values().next().value;
        }
        const {first} = this.unsent;

        return busy && (refusing || key !== this.key ||
            first?.replace && this.unsent.size === 1) ? undefined : first;
    }
}

// How much one connection may have in flight. Nothing can overtake or replace
// what has been sent, so the window stays near what the node and the link take
// without a backlog: it grows with responses, and halves on a delay.
class SendWindow {
    /** @type {Map<string, Flight>} */
    #flights = new Map();
    #counts = [0, 0]; // of each kind
    #bytes = 0;
    #size = WINDOW_FIRST;
    #sizeBytes = WINDOW_BYTES_MIN;
    #max;
    #maxBytes;
    #pacedAt = -Infinity;

    /** @param {Connection} connection */
    constructor({windowBytes}) {
        this.#max = windowBytes ? WINDOW_MAX : OLD_WINDOW_MAX;
        this.#maxBytes = windowBytes || OLD_WINDOW_BYTES_MAX;
    }

    get paced() {
        return Math.abs(Date.now() - this.#pacedAt) < PACED_MS;
    }

    /**
     * Whether the node would still read what follows such a message.
     * @param {number} bytes
     */
    fits(bytes) {
        return this.#flights.size === 0 || this.#flights.size < this.#max &&
            this.#bytes + bytes <= this.#maxBytes;
    }

    /**
     * Neither kind blocks the other. Publishes that await a slow handler are no
     * backlog, so without a rate limit their number matters only to an older
     * node, where a subscribe cannot overtake them.
     * @param {number} kind
     * @param {Publish} publish
     */
    admits(kind, {lane, bytes}) {
        const room = this.#bytes < this.#sizeBytes;
        const single = lane.inFlight.size === 0 && bytes <= SMALL_BYTES;

        return this.#counts[kind] === 0 ||
            room && this.#flights.size < this.#size ||
            kind === ORDERED && !this.paced &&
                (single || room && this.#max === WINDOW_MAX);
    }

    /**
     * @param {string} id
     * @param {Flight} flight
     */
    add(id, flight) {
        this.#flights.set(id, flight);
        this.#counts[flight.kind]++;
        this.#bytes += flight.bytes;
    }

    /** @param {string} id */
    remove(id) {
        const flight = this.#flights.get(id);

        if (flight === undefined) {
            return undefined;
        }
        if (this.#flights.size >= this.#size) {
            this.#size += 0.5;
        }
        if (Date.now() - flight.sentAt > FAST_MS) {
            this.#sizeBytes = Math.max(WINDOW_BYTES_MIN, this.#sizeBytes / 2);
        } else if (this.#bytes >= this.#sizeBytes) {
            this.#sizeBytes += flight.bytes;
        }
        this.#flights.delete(id);
        this.#counts[flight.kind]--;
        this.#bytes -= flight.bytes;
        // The node's rate limit saves up for a burst, which proves nothing
        // about the next one.
        if (this.#flights.size === 0) {
            this.#size = Math.min(this.#size, WINDOW_FIRST);
        }
        return flight;
    }

    shrink() {
        this.#pacedAt = Date.now();
        this.#size = Math.max(1, this.#size / 2);
    }
}

// Holds WebSocket publishes until they settle, and sends them in call order.
// Those with `replace`, and those of a channel that waits after a refusal, keep
// only the order of their channel.
class PublishQueue {
    #client;
    /** @type {Map<string, Lane>} */
    #lanes = new Map();
    /** @type {Set<Publish>} */
    #all = new Set();
    /** @type {Fifo<Publish>} Those that await their turn in the call order. */
    #ordered = new Fifo();
    /** @type {Fifo<Lane>[]} Lanes that can send any other, by its kind. */
    #ready = [new Fifo(), new Fifo()];
    #turn = ORDERED;
    /** @type {Connection | null} */
    #connection = null;
    /** @type {SendWindow | null} */
    #window = null;
    #refusing = false; // the server has refused a publish instead of pacing it
    #lastId = 0;
    /** @type {Lookup | undefined} */
    #lookup;
    #nextLookupAt = 0;
    /** @type {string | null} The owner of new publishes. */
    user = null;

    /**
     * @param {Context & {keyError(): WeirError | null,
     *     refreshKey(refused: string, retry: () => void): void}} client
     */
    constructor(client) {
        this.#client = client;
    }

    get empty() {
        return this.#lanes.size === 0;
    }

    /**
     * @param {PublishBody} body
     * @param {boolean} replace
     * @returns {Promise<import('./weir.js').PublishResult>}
     */
    add(body, replace) {
        // The slashes at both ends are optional.
        const name = String(body.channel).replace(/^\/|\/$/g, '');
        const lane = this.#lanes.get(name) ?? new Lane(name);

        return new Promise((resolve, reject) => {
            const publish = {body, lane, replace, resolve, reject,
                bytes: utf8Length(JSON.stringify(body)) + ENVELOPE_BYTES,
                user: this.user, calledAt: Date.now(), failures: 0, retries: 0,
                timer: later(() => this.#timeOut(publish),
                    this.#client.options.publishTimeoutMs || Infinity)};
            const replaced = replace && lane.replaceable;

            this.#lanes.set(name, lane);
            this.#all.add(publish);
            lane.all.add(publish);
            lane.unsent.add(publish);
            if (replaced && !lane.inFlight.has(replaced)) {
                this.#settle(replaced, null);
            }
            if (replace) {
                lane.replaceable = publish;
            } else {
                this.#ordered.add(publish);
            }
            this.#advance(lane);
            if (this.#connection === null || this.#connection.refreshing) {
                this.#lookUp([publish]);
            }
        });
    }

    /**
     * The application may have changed users without telling the client, so
     * this asks the apiKey function whose these new publishes are. If that
     * fails, they keep their owner, and the next connect reports the failure.
     * @param {Publish[]} publishes
     */
    async #lookUp(publishes) {
        const now = Date.now();
        const due = this.user !== null && publishes.length > 0 &&
            now >= this.#nextLookupAt;
        const lookup = due ? {before: this.user} : this.#lookup;

        publishes.filter(({user}) => user === lookup?.before)
            .forEach((publish) => publish.lookup ??= lookup);
        if (due) {
            this.#lookup = lookup;
            this.#nextLookupAt = LOOKUP_MS + Math.max(this.#nextLookupAt,
                now - (LOOKUPS_AT_ONCE - 1) * LOOKUP_MS);
            lookup.user = readToken(await this.#client.credentials
                .get({own: true, ms: LOOKUP_MS}).catch(() => '')).user;
            this.#send();
        }
    }

    /**
     * Gives the publishes without a known owner to this user.
     * @param {string | null} user
     */
    assign(user) {
        this.#lookup = undefined; // the client has asked again since
        for (const publish of this.#all) {
            publish.user ??= user;
        }
    }

    /** @param {Connection} connection */
    connected(connection) {
        if (connection !== this.#connection) {
            this.#connection = connection;
            this.#window = new SendWindow(connection);
            this.#refusing = false;
        }
        this.#lanes.forEach((lane) => this.#schedule(lane));
        this.#send();
    }

    disconnected() {
        this.#connection = this.#window = null;
        for (const publish of this.#all) {
            if (publish.replace) {
                this.#settle(publish, null);
            } else if (publish.lane.inFlight.has(publish) &&
                !publish.body.idempotencyKeys) {
                // Without keys, a second try could store the events twice.
                this.#settle(publish, new WeirError('ConnectionLost',
                    'the connection closed before the response arrived'));
            }
        }
        for (const lane of this.#lanes.values()) {
            lane.inFlight.clear();
            lane.refused.clear();
            lane.unsent = new Fifo(lane.all);
        }
        this.#ordered = new Fifo(this.#all);
    }

    // A program may publish a burst and close without waiting for responses.
    flush() {
        this.#send(!this.#window?.paced);
    }

    /** @param {WeirError} error */
    rejectAll(error) {
        this.#connection = this.#window = null;
        for (const publish of this.#all) {
            this.#settle(publish, publish.replace ? null : error);
        }
    }

    /** @param {string} [limit] The setting that the node names. */
    delayed(limit = 'limits.connection_publishes_per_second, or another') {
        this.#window?.shrink();
        this.#client.reporter.warn('paced',
            `the node is delaying publishes because of a limit (${limit})`);
    }

    /** @param {Record<string, any>} response */
    take({type, id, successful, failed, end, errors}) {
        const {publish, key} = this.#window?.remove(id) ?? {};

        // It may have timed out.
        if (publish?.lane.inFlight.delete(publish)) {
            this.#connection.cork(); // responses come in bursts
            if (type === 'publish_success') {
                const {lane} = publish;

                // The refusals are over, so the rest need not go one at a time.
                if (this.#connection.windowBytes && lane.refused.has(publish)) {
                    lane.refused.clear();
                    lane.unsent = new Fifo(lane.all);
                }
                this.#settle(publish, null,
                    {successful, failed, ...end === false && {end}});
            } else if (type === 'publish_error') {
                this.#refused(publish, key, WeirError.from(errors));
            } else {
                this.#settle(publish, WeirError.from(errors));
            }
        }
        this.#send();
    }

    /**
     * @param {Publish} publish
     * @param {WeirError | null} error
     * @param {import('./weir.js').PublishResult} result
     */
    #settle(publish, error, result = dropped()) {
        const {lane} = publish;

        clearTimeout(publish.timer);
        this.#all.delete(publish);
        this.#ordered.delete(publish);
        [lane.all, lane.unsent, lane.inFlight, lane.refused]
            .forEach((set) => set.delete(publish));
        if (lane.replaceable === publish) {
            lane.replaceable = null;
        }
        if (lane.all.size === 0) {
            clearTimeout(lane.timer);
            this.#lanes.delete(lane.name);
        }
        this.#schedule(lane);
        if (error) {
            publish.reject(explain(error, publish.body.channel));
        } else {
            publish.resolve(result);
        }
    }

    /** @param {Publish} publish */
    #timeOut(publish) {
        this.#settle(publish, publish.replace ? null
            : this.#client.keyError() ?? new WeirError('PublishTimeout',
                'no response; the outcome is unknown', {cause: publish.error}));
        this.#send();
    }

    /**
     * @param {Publish} publish
     * @param {string} key
     * @param {WeirError} error
     */
    #refused(publish, key, error) {
        const {credentials, reporter, random, refreshKey} = this.#client;
        const {lane, body: {channel, idempotencyKeys}} = publish;
        const busy = BUSY_ERRORS.includes(error.errorType) && idempotencyKeys;
        const behind = error.errorType === 'ChainBrokenError'; // not stored

        if (!busy && !behind && !credentials.mayRetry(publish, error)) {
            this.#settle(publish, error);
            return;
        }
        lane.refused.add(publish);
        if (error.errorType === 'LimitExceededError' &&
            !this.#connection.windowBytes) {
            this.#refusing = true;
            this.#window.shrink();
        }
        if (publish.replace && publish !== lane.replaceable) {
            this.#settle(publish, null);
        }
        if (behind) {
            this.#schedule(lane);
            return;
        }
        if (!busy) {
            const current = key === this.#connection.key &&
                !this.#connection.refreshing;

            refreshKey(key, () => this.#advance(lane));
            // The channel may be the next user's own.
            if (current && !EXPIRED.test(error.message)) {
                this.#lookUp([...this.#all].filter(({calledAt}) => calledAt >=
                    Math.max(publish.calledAt, Date.now() - FAST_MS)));
            }
            return;
        }
        publish.error = error;
        publish.retries = 0; // the fresh key may expire during the outage
        if (lane.all.size > 0) {
            lane.timer ??= setTimeout(() => {
                lane.timer = null;
                this.#advance(lane);
            }, random() * RETRY_MS * 2);
        }
        reporter.retry(error,
            {operation: 'publish', channel, attempt: ++publish.failures});
    }

    /** @param {Lane} lane */
    #advance(lane) {
        this.#schedule(lane);
        this.#send();
    }

    /** @param {Lane} lane */
    #next(lane) {
        return this.#connection &&
            lane.next(this.#connection, this.#refusing && this.#window.paced);
    }

    /** @param {Lane} lane */
    #schedule(lane) {
        const next = this.#next(lane);
        const kind = next && !this.#ordered.has(next) &&
            (next.replace ? REPLACEABLE : ORDERED);

        this.#ready.forEach((lanes, index) =>
            index === kind ? lanes.add(lane) : lanes.delete(lane));
    }

    /**
     * @param {number} kind
     * @returns {Publish | undefined} The one whose turn it is, if it may go.
     */
    #first(kind) {
        for (const lanes = this.#ready[kind]; lanes.size > 0;) {
            const next = this.#next(lanes.first);

            if (next) {
                return next;
            }
            lanes.delete(lanes.first);
        }
        while (kind === ORDERED && this.#ordered.size > 0) {
            const {first} = this.#ordered;

            if (first.lane.refused.size === 0) {
                return this.#next(first.lane);
            }
            this.#ordered.delete(first);
        }
        return undefined;
    }

    /** @param {boolean} [all] As much as the node reads. */
    #send(all) {
        for (let idle = 0; this.#connection !== null && idle < 2; idle++) {
            const kind = this.#turn;
            const publish = this.#first(kind);

            if (publish && (all || this.#window.admits(kind, publish))) {
                if (!this.#transmit(publish, kind)) {
                    return; // a large one keeps its turn until there is room
                }
                this.#ready[kind].delete(publish.lane);
                this.#schedule(publish.lane);
                idle = -1;
            }
            this.#turn = 1 - kind;
        }
    }

    /**
     * @param {Publish} publish
     * @param {number} kind
     * @returns {boolean} False if it must wait.
     */
    #transmit(publish, kind) {
        const {lane, body, user, lookup} = publish;
        const {key} = this.#connection;
        const authorization =
            this.#connection.authorizationOf(lookup?.user ?? user) ??
            this.#connection.authorizationOf(user);
        const undecided = lookup && lookup.user === undefined &&
            user !== this.#connection.user;
        const bytes = publish.bytes + String(key).length;

        if (undecided || !this.#window.fits(bytes)) {
            return false;
        }
        if (authorization === undefined) {
            this.#settle(publish, publish.replace ? null : userChanged());
            return true;
        }
        const id = `p${++this.#lastId}`;

        this.#ordered.delete(publish);
        lane.key = key;
        if (lane.inFlight.size === 0) {
            lane.chain = this.#lastId;
        }
        lane.unsent.delete(publish);
        lane.inFlight.add(publish);
        this.#window.add(id, {publish, kind, bytes, key, sentAt: Date.now()});
        this.#connection.send({type: 'publish', id, ...body, authorization,
            chain: this.#connection.windowBytes ? lane.chain : undefined});
        return true;
    }
}

export class Weir {
    #options;
    #urls;
    #url; // the one in use
    #connection = null;
    #search = null; // while that is to an isolated node
    #isolated = false; // according to the last keep-alive
    #reportedIsolated = false; // this client or another cell's
    #attempt = 0; // tells an opening that was overtaken by a close()
    #state = 'closed';
    #openedOnce = false;
    #openedAt = 0;
    #failures = 0;
    #keyFailures = 0; // before the first connection
    #keyError = null; // the last of those
    #keyFailingSince = 0;
    #keyReported = false; // and the application has made no call since
    #timer = null;
    #connecting = []; // who waits in connect()
    #flows = new Set();
    #byId = new Map(); // flows that the server was asked for
    #probeTimeoutMs = PROBE_TIMEOUT_MS; // for the next connection
    #reporter;
    #credentials;
    #http;
    #queue;
    #lateSender = null; // a client for publishes after close()
    #lateTimer = null; // until that closes
    #closes = 0;
    #closeRequested = false;
    #waiting = 0;
    #waitingBytes = 0;
    #lastId = 0;
    #watchers = new Set();
    #cells = new Set(); // a client for each other cell with subscriptions
    #home = this; // in those, the application's client
    #wake = ({type}) => {
        if (type === 'online' || document.visibilityState !== 'hidden') {
            this.wake();
        }
    };

    constructor(options) {
        const urls = options?.urls || options?.url || [];

        this.#urls = [urls].flat().map(baseUrl);
        this.#options = {
            publishTimeoutMs: PUBLISH_TIMEOUT_MS,
            publishBytesMax: PUBLISHES_WAITING_BYTES_MAX,
            ...given(options),
            fetch: options?.fetch || globalThis.fetch?.bind(globalThis),
        };
        if (this.#urls.length === 0) {
            throw new TypeError('weir: no url');
        }
        if (!((this.#options.apiKeyTries ?? KEY_TRIES) >= 1)) {
            throw new TypeError('weir: apiKeyTries must be 1 or more');
        }
        if (!['random', 'listed'].includes(options.urlOrder ?? 'random')) {
            throw new TypeError("weir: urlOrder must be 'random' or 'listed'");
        }
        this.#url = options.urlOrder === 'listed' ? 0
            : Math.min(this.#urls.length - 1,
                Math.floor(this.#random() * this.#urls.length));
        this.#reporter = new Reporter(options.onRetry);
        this.#credentials =
            new Credentials(this.#options, (error) => this.#home.#shut(error));
        const context = {options: this.#options, reporter: this.#reporter,
            credentials: this.#credentials, random: () => this.#random()};

        this.#queue = new PublishQueue({...context,
            keyError: () => this.#keyError,
            refreshKey: (refused, retry) => this.#refreshKey(refused, retry)});
        this.#http = new Http({...context,
            urls: () => this.#urlsInTurn(),
            // Without a socket, nothing else moves the client off a dead node.
            failed: (url) => {
                if (this.#state === 'closed' && url === this.url) {
                    this.#url = (this.#url + 1) % this.#urls.length;
                }
            }});
    }

    // Private fields do not work through a Proxy, and Vue wraps no object that
    // has a tag of its own.
    get [Symbol.toStringTag]() {
        return 'Weir';
    }

    get state() {
        return this.#state;
    }

    get isolated() {
        return this.#reportedIsolated;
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
    connect(options) {
        const {timeoutMs = Infinity} = given(options);

        if (this.#state === 'open') {
            return Promise.resolve();
        }
        const opened = new Promise((resolve, reject) => {
            this.#connecting.push({resolve, reject});
        });

        this.#start();
        if (timeoutMs === Infinity) {
            return opened;
        }
        let timer;
        const late = new Promise((_, reject) => {
            timer = later(() => reject(this.#keyError ?? new WeirError(
                'ConnectionTimeout', `not connected within ${timeoutMs} ms`)),
            timeoutMs);
        });

        return Promise.race([opened, late]).finally(() => clearTimeout(timer));
    }

    subscribe(channel, options) {
        const flow = new Flow(channel, options ?? {});
        const actions = {
            end: (it) => it.client.#endFlow(it, null),
            pause: (it) => it.client.#pauseFlow(it),
            resume: (it) => it.client.#resumeFlow(it),
            sendInfo: (it) => it.client.#sendInfo(it),
        };

        this.#addFlow(flow);
        return new Subscription(flow, actions);
    }

    /**
     * @param {string} channel
     * @param {import('./weir.js').LatestOptions} [options]
     * @returns {import('./weir.js').Latest}
     */
    latest(channel, options) {
        const flow = new LatestFlow(channel, options ?? {});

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
    async publish(channel, events, options) {
        const {transport, raw, end, replace, rejectFailed} = options ?? {};
        const idempotencyKeys = options?.idempotencyKeys ?? true;
        const http = transport === 'http';
        const texts = (Array.isArray(events) ? events : [events])
            .map((event) => this.#encode(event, raw));

        if (replace && (http || end)) {
            throw new TypeError('weir: replace cannot be combined with end ' +
                "or with transport: 'http'");
        }
        const keys = idempotencyKeys === true ? texts.map(uuid)
            : idempotencyKeys || undefined;
        const body = {channel, events: texts,
            ...keys && {idempotencyKeys: keys}, ...end && {end: true}};
        const bytes = texts.reduce((sum, text) => sum + text.length, 0);
        const limit = this.#exceeded(bytes, http);

        if (limit !== null && replace) {
            return dropped();
        }
        if (limit !== null) {
            throw new WeirError('TooManyPublishes', `${this.#waiting} ` +
                `publishes are awaiting a response (see the option ${limit})`);
        }
        this.#waiting++;
        this.#waitingBytes += bytes;
        try {
            return checkFailed(await (http ? this.#http.publish(body)
                : this.#publishSocket(body, Boolean(replace))),
            channel, rejectFailed ?? this.#options.rejectFailed);
        } finally {
            this.#waiting--;
            this.#waitingBytes -= bytes;
        }
    }

    // One page of the past: {events: [{channel, event, time,
    // identifier, cursor}], next, gap?}, as it came.
    async history(channel, options) {
        const {signal, ...query} = options ?? {};
        const search = new URLSearchParams(
            {channel, ...Object.fromEntries(position(query))});
        const waitMs = 1000 * Math.max(0, Number(search.get('wait')) || 0);

        return this.#http.request({operation: 'history', channel,
            method: 'GET', path: `/event?${search}`,
            firstMs: FIRST_TRY_MS + waitMs,
            timeoutMs: REQUEST_TIMEOUT_MS + waitMs}, signal || undefined);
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
        return this.#http.request({operation: 'erase', channel,
            method: 'DELETE', path: `/event?${search}`,
            timeoutMs: ERASE_TIMEOUT_MS});
    }

    /**
     * Voids the earlier access decisions about a user, a channel or both.
     * @param {import('./weir.js').RecheckTarget} target
     * @returns {Promise<import('./weir.js').RecheckResult>}
     */
    async recheck(target) {
        if (target?.user === undefined && target?.channel === undefined) {
            throw new TypeError('weir: pass {user}, {channel} or both');
        }
        return this.#http.request({operation: 'recheck',
            channel: target.channel ?? '*', method: 'POST',
            path: '/event/recheck', body: {...target},
            timeoutMs: ERASE_TIMEOUT_MS});
    }

    // For good, until the next connect() or subscription.
    close() {
        const why = new WeirError('Closed', 'the client was closed');

        this.#closes++;
        this.#closeRequested = true;
        this.#http.abort(why);
        this.#credentials.abort(why);
        this.#closeLateSender();
        this.#queue.flush();
        this.#shut(null);
    }

    // Something says that the network may have changed: look now.
    wake() {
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
        if (this.#closeRequested && this.#lateSender !== null) {
            await this.#lateSender.renew();
            return;
        }
        const connections = new Map(
            [...this.#cells].map((it) => [it, it.#connection]));
        const closes = this.#closes;

        try {
            const key = await this.#credentials.get(
                {defaultMs: RENEW_TIMEOUT_MS});

            if (closes === this.#closes && this.#state !== 'closed') {
                this.#noteUser(key);
                this.#useKey(this.#connection, key);
            }
            // A move off an isolated node keeps the old key.
            connections.forEach((old, client) => client.#useKey(
                client.#connection?.key === old?.key ? client.#connection : old,
                key));
        } catch (error) {
            if (closes === this.#closes) {
                throw error;
            }
        }
    }

    // Keys

    /**
     * Later publishes belong to this key's user. A key that is not a JWT may be
     * an error page, so it counts only once a connection uses it.
     * @param {string} key
     */
    #noteUser(key) {
        const {user} = readToken(key);

        if (user !== null || key === this.#connection?.key) {
            this.#queue.user = user;
            this.#queue.assign(user);
        }
    }

    // The current key is still valid, so a failure here ends nothing.
    async #renewEarly() {
        const connection = this.#connection;
        const old = connection.key;
        const attempt = ++connection.renewals;

        try {
            const key = await this.#credentials.get(
                {defaultMs: RENEW_TIMEOUT_MS});

            if (readToken(old).expiresAt && !readToken(key).expiresAt) {
                throw new Error('the apiKey function returned no JWT');
            }
            if (key !== old && connection.key === old) {
                this.#useKey(connection, key);
            }
        } catch (error) {
            if (connection === this.#connection) {
                this.#reporter.retry(wrap('ApiKeyError', error, {again: true}),
                    {operation: 'renew', attempt});
            }
        }
        connection.planRenewal();
    }

    #useKey(connection, key) {
        if (connection !== null && connection === this.#connection) {
            connection.renew(key);
            this.#noteUser(key);
            for (const flow of this.#byId.values()) {
                this.#renewFlow(flow);
            }
        }
    }

    // connection_init renews subscriptions only where the server can read their
    // permissions from the key. An authorizer must be asked about each channel.
    #renewFlow(flow, again = false) {
        const {key, authorization} = this.#connection;

        // A server without cursors, such as AWS's, has no renewal either.
        if (flow.active && (again || flow.key !== key) &&
            authorization.authorization && flow.origin !== null) {
            flow.key = key;
            flow.renewed = true;
            this.#connection.send({type: 'subscribe', id: flow.id,
                channel: flow.channel, cursor: true, authorization});
            if (flow.infoId !== null) {
                flow.sentInfo = null;
            }
        }
    }

    // Calls `retry` once the connection has a key newer than the refused one,
    // or `apiKey` has returned the same. A new connection retries by itself.
    async #refreshKey(refused, retry) {
        const connection = this.#connection;

        if (connection.key === refused) {
            connection.refreshing ??= this.#credentials.get().then((key) => {
                if (key !== connection.key) {
                    this.#useKey(connection, key);
                }
            }).catch((error) => connection.end(
                wrap('ApiKeyError', error, {again: true}))).finally(() => {
                connection.refreshing = null;
                this.#startQueue();
            });
        }
        await connection.refreshing;
        if (connection === this.#connection) {
            retry();
        }
    }

    // Connecting

    #urlsInTurn() {
        return this.#urls.map((_, n, all) => all[(this.#url + n) % all.length]);
    }

    /** @param {string[]} urls */
    #child(urls) {
        const child = new Weir(
            {...this.#options, urls, urlOrder: 'listed', onState: undefined,
                onIsolated: undefined});

        child.#reporter = this.#reporter;
        child.#credentials.lastUser = this.#credentials.lastUser;
        return child;
    }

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

    /** @param {string} [key] */
    async #open(key) {
        const attempt = ++this.#attempt;

        this.#keyReported = false;
        this.#tell('connecting', {attempt: this.#failures});
        if (attempt !== this.#attempt) {
            return;
        }
        try {
            key ??= await this.#credentials.get(
                {late: (call) => this.#openLate(call)});
        } catch (error) {
            if (attempt === this.#attempt) {
                // After a logout, the next token may be another user's.
                this.#queue.assign(this.#credentials.lastUser);
                this.#ended(wrap('ApiKeyError', error,
                    {again: true, refused: error?.silent !== true}));
            }
            return;
        }
        if (attempt !== this.#attempt) {
            return;
        }
        this.#noteUser(key);
        try {
            this.#connection = this.#dial(this.url, key);
        } catch (error) {
            // Such as ws: from a page that came over https:.
            this.#ended(wrap('ConnectionLost', error, {refused: true}));
        }
    }

    /**
     * @param {string} url
     * @param {string} key
     * @param {string} [query] Makes it a candidate of the search.
     */
    #dial(url, key, query) {
        const current = () => connection === this.#connection;
        const connection = new Connection({
            url,
            key,
            query,
            WebSocket: this.#options.WebSocket || globalThis.WebSocket,
            probeTimeoutMs: this.#probeTimeoutMs,
            on: {
                expiring: typeof this.#options.apiKey === 'function' &&
                    (() => this.#renewEarly()),
                open: () => query ? this.#moveTo(connection) : this.#opened(),
                caughtUp: () => [...this.#byId.values()]
                    .every((flow) => flow.active && !flow.replaying),
                message: (message) => current() && this.#take(message),
                end: (error) => current() ? this.#ended(error)
                    : this.#search?.failed(connection),
            },
        });

        return connection;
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
        this.#noteUser(this.#connection.key);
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
        this.#startQueue();
    }

    /** @param {boolean} isolated */
    #setIsolated(isolated) {
        this.#isolated = isolated;
        if (!isolated) {
            this.#stopSearch();
        } else {
            const cell = this.#home === this ? []
                : [...this.#flows].flatMap(({route}) => route.known);

            this.#search ??= new Search({
                urls: [...new Set([...this.#urlsInTurn(), ...cell])],
                random: () => this.#random(),
                connect: (url) =>
                    this.#dial(url, this.#connection.key, '?avoid=isolated')});
        }
        this.#home.#reportIsolated();
    }

    #reportIsolated() {
        const {onIsolated} = this.#options;
        const isolated = [this, ...this.#cells].some((it) => it.#isolated);

        if (isolated === this.#reportedIsolated) {
            return;
        }
        this.#reportedIsolated = isolated;
        if (onIsolated) {
            notify(() => this.#options.onIsolated(isolated));
        } else if (isolated) {
            this.#reporter.warn('isolated',
                'the node is isolated, so events may be delayed', WARN_MS);
        }
    }

    /** @param {Connection | null} kept */
    #stopSearch(kept = null) {
        this.#search?.stop(kept);
        this.#search = null;
    }

    /**
     * Listeners see the usual states of a reconnect.
     * @param {Connection} connection To a node that is not isolated.
     */
    #moveTo(connection) {
        const old = this.#connection;
        const attempt = this.#attempt;
        const error = new WeirError('ConnectionLost', `${old.url} is isolated`);

        if (connection.key !== old.key) { // it was renewed meanwhile
            connection.end(error);
            return;
        }
        this.#stopSearch(connection);
        this.#detach();
        old.end(error);
        this.#tell('waiting', {error, retryMs: 0, attempt: 1});
        if (attempt === this.#attempt) {
            if (this.#home !== this) {
                this.#urls = [connection.url];
            }
            this.#url = this.#urls.indexOf(connection.url);
            this.#tell('connecting', {attempt: 1});
        }
        if (attempt === this.#attempt) {
            this.#connection = connection;
            this.#opened();
        } else { // a listener has closed or woken the client
            connection.end(error);
        }
    }

    #detach() {
        this.#stopSearch();
        this.#probeTimeoutMs =
            this.#connection?.probeTimeoutMs ?? this.#probeTimeoutMs;
        this.#connection = null;
        this.#byId.clear();
        this.#flows.forEach((flow) => flow.detach());
        this.#queue.disconnected();
    }

    #ended(error) {
        const wasOpen = this.#connection?.open ?? false;
        const attempt = this.#attempt;

        this.#detach();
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
     * A rejected `ready` or publish can end the program, so by default these
     * outlast a restart of the token service.
     * @param {WeirError} error
     */
    #keyFailed(error) {
        const attempt = this.#attempt;
        const failures = ++this.#keyFailures;
        const {apiKeyTries} = this.#options;

        if (this.#keyError === null) {
            this.#keyFailingSince = Date.now();
        }
        const waits = !apiKeyTries && error.errorType === 'ApiKeyError' &&
            Date.now() - this.#keyFailingSince <= KEY_OUTAGE_MS;
        // In another cell's client, the function has worked before.
        const rejectsFlows = !waits && this.#home === this;

        this.#keyError = error;
        this.#wait(error, false);
        if (failures < (apiKeyTries ?? KEY_TRIES) ||
            attempt !== this.#attempt) {
            return;
        }
        this.#keyReported = true;
        for (const {reject} of this.#connecting.splice(0)) {
            reject(error);
        }
        if (!waits) {
            this.#queue.rejectAll(error);
        }
        for (const flow of [...this.#flows]) {
            if (rejectsFlows && flow.endsOnRejection) {
                this.#endFlow(flow, error);
            } else if (rejectsFlows && !flow.ended) {
                flow.postpone(error);
            }
            if (!flow.warned && !flow.ended) {
                flow.warned = true;
                flow.fail(error);
            }
        }
        if (this.#flows.size === 0 && this.#keyReported &&
            !(waits && this.#waiting > 0)) {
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
        if (this.#state === 'waiting') {
            this.#reporter.retry(error,
                {operation: 'connect', attempt: this.#failures},
                this.#options.onState || this.#watchers.size > 0);
        }
    }

    #shut(error) {
        if (this.#state === 'closed') {
            return;
        }
        const why = error ?? new WeirError('Closed', 'the client was closed');

        this.#state = 'closed';
        this.#attempt++;
        clearTimeout(this.#timer);
        if (globalThis.document) {
            for (const name of ['online', 'pageshow']) {
                removeEventListener(name, this.#wake);
            }
            document.removeEventListener('visibilitychange', this.#wake);
        }
        this.#queue.rejectAll(why);
        this.#queue.user = null;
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
        this.#setIsolated(false);
        if (this.#state === 'closed') {
            this.#tell('closed', {error});
        }
    }

    #take(message) {
        const flow = this.#byId.get(message.id);

        if (message.delayed) {
            this.#queue.delayed(message.limit);
        } else if (message.type === 'ka') {
            this.#setIsolated(message.isolated === true);
        } else if (flow === undefined) {
            this.#queue.take(message);
        } else if (message.id === flow.id) {
            this.#takeForFlow(flow, message);
        } else if (message.type === 'subscribe_error') {
            // The second subscription failed, so the first carries the info.
            this.#forget(flow);
            this.#sendSubscribe(flow);
        }
        if (flow && message.type === 'subscribe_success') {
            flow.failures = 0;
            flow.infoPending = false;
            this.#sendInfo(flow);
        }
    }

    /**
     * @param {Flow} flow
     * @param {Record<string, any>} message
     */
    #takeForFlow(flow, message) {
        switch (message.type) {
        case 'data':
        case 'events':
            this.#deliver(flow, message);
            break;
        case 'gap':
            flow.skip(message);
            // A node sends `live` once for each subscribe, and nothing else
            // marks the end of the new snapshot.
            if (message.reason === 'reset' && flow.live) {
                this.#forget(flow);
                this.#sendSubscribe(flow);
            }
            break;
        case 'live':
            flow.caughtUp();
            break;
        case 'progress':
            flow.cursor = message.cursor;
            break;
        case 'end':
            flow.cursor = message.cursor;
            this.#finishFlow(flow, message.empty ? 'empty' : message.reason);
            break;
        case 'broadcast_error':
            flow.fail(WeirError.from(message.errors));
            break;
        case 'subscribe_success':
            if (!flow.active) {
                this.#subscribed(flow, message.cursor ?? null);
            }
            if (message.presence) {
                flow.presence(message.presence);
            }
            break;
        case 'presence':
            flow.presence(message);
            break;
        case 'subscribe_error':
            this.#refused(flow,
                explain(WeirError.from(message.errors), flow.channel));
            break;
        case 'error':
            this.#endFlow(flow, WeirError.from(message.errors));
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
            flow.sentInfo = flow.info;
            flow.key = flow.firstKey = this.#connection.key;
            flow.active = flow.renewed = flow.live = false;
            flow.replaying =
                this.#connection.windowBytes > 0 && 'replay' in flow.start();
            this.#byId.set(id, flow);
            this.#connection.send({type: 'subscribe', id,
                channel: flow.channel, ...flow.start(), ...flow.wish(),
                authorization: this.#connection.authorization});
        }
    }

    /**
     * A repeated subscribe changes the member's info. A node before 0.18.0
     * takes it from the member's newest subscription, so it gets a second one.
     * @param {Flow} flow
     */
    #sendInfo(flow) {
        if (flow.id === null || !flow.active || flow.info === flow.sentInfo ||
            flow.infoPending || flow.infoTimer !== null) {
            return;
        }
        const {windowBytes, authorization} = this.#connection;
        const previous = flow.infoId;

        if (windowBytes) {
            flow.renewed = true;
        } else {
            flow.infoId = `s${++this.#lastId}`;
            this.#byId.set(flow.infoId, flow);
        }
        flow.sentInfo = flow.info;
        flow.infoPending = true;
        flow.infoTimer = setTimeout(() => {
            flow.infoTimer = null;
            flow.client.#sendInfo(flow);
        }, INFO_MS);
        this.#connection.send({type: 'subscribe', id: flow.infoId ?? flow.id,
            channel: flow.channel, cursor: true, authorization,
            presence: {...flow.member(), watch: false}});
        this.#unsubscribe(previous);
    }

    /** @param {string | null} id */
    #unsubscribe(id) {
        if (this.#byId.delete(id)) {
            this.#connection?.send({type: 'unsubscribe', id});
        }
    }

    #forget(flow) {
        this.#unsubscribe(flow.id);
        this.#unsubscribe(flow.infoId);
        flow.detach();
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
        flow.retries = 0;
        flow.warned = false;
        flow.cursor = cursor;
        this.#renewFlow(flow);
        flow.accepted();
        if (blind) {
            flow.gap({reason: 'no-replay', from: null, to: null});
        }
    }

    #refused(flow, error) {
        // A failed renewal leaves the subscription open on the server.
        if (!flow.renewed) {
            this.#byId.delete(flow.id);
        } else if (error.errorType === 'DuplicatedOperationError') {
            return; // the server needed no renewal
        } else if (HANDLER_DOWN.test(error.message) &&
            readToken(flow.firstKey).user === this.#connection.user) {
            this.#retryLater(flow, error, () => {
                flow.sentInfo = null;
                flow.infoPending = false;
                this.#sendInfo(flow);
                this.#renewFlow(flow, !flow.infoPending);
            });
            return;
        }
        this.#forget(flow);
        if (isReferral(error, this.#options)) {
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
        if (this.#credentials.mayRetry(flow, error)) {
            this.#refreshKey(flow.key, () => this.#sendSubscribe(flow));
            return;
        }
        if (!BUSY_ERRORS.includes(error.errorType) &&
            !(flow.began && error.message === HANDLER_FAILED)) {
            this.#endFlow(flow, error);
            return;
        }
        flow.retries = 0; // the fresh key may expire during the outage
        this.#retryLater(flow, error, () => this.#sendSubscribe(flow));
    }

    /**
     * @param {Flow} flow
     * @param {WeirError} error
     * @param {() => void} retry
     */
    #retryLater(flow, error, retry) {
        clearTimeout(flow.retryTimer);
        flow.retryTimer = setTimeout(retry, this.#random() * RETRY_MS * 4);
        this.#reporter.retry(error, {operation: 'subscribe',
            channel: flow.channel, attempt: ++flow.failures});
    }

    // Other cells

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
                !this.#credentials.mayRetry(flow, error)) {
                this.#endFlow(flow, new WeirError(error.errorType,
                    `${this.url}, which serves ${quote(flow.channel)}, ` +
                    `refused the connection: ${error.message}`,
                    {cause: error}));
            } else {
                flow.route.failed(this.url);
                flow.route.probeTimeoutMs = this.#probeTimeoutMs;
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
        if (!flow.ended) {
            this.#reporter.retry(error, {operation: 'subscribe',
                channel: flow.channel, attempt: flow.route.pauses},
            flow.options.onState);
        }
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
            client = this.#child([route.left[0]]);
            client.#probeTimeoutMs = route.probeTimeoutMs;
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

    /**
     * @param {unknown} event
     * @param {boolean} [raw]
     */
    #encode(event, raw) {
        const text = raw ? event : JSON.stringify(event);

        if (typeof text !== 'string') {
            throw new TypeError('weir: an event is not JSON');
        }
        if (event instanceof ArrayBuffer ||
            ArrayBuffer.isView(event) && !event.toJSON) {
            this.#reporter.warn('binary', 'an event of binary data is stored ' +
                'as a JSON object. Encode it as text, such as base64.');
        }
        return text;
    }

    /**
     * @param {number} bytes
     * @param {boolean} http
     * @returns {string | null} The option that forbids another publish.
     */
    #exceeded(bytes, http) {
        const {publishesMax, publishBytesMax} = this.#options;

        if (this.#waiting >= (publishesMax ?? PUBLISHES_WAITING_MAX) || http &&
            publishesMax === undefined &&
            this.#http.publishes >= HTTP_PUBLISHES_MAX) {
            return 'publishesMax';
        }
        return this.#waiting > 0 && this.#waitingBytes + bytes > publishBytesMax
            ? 'publishBytesMax' : null;
    }

    /**
     * @param {PublishBody} body
     * @param {boolean} replace
     */
    #publishSocket(body, replace) {
        const offline = this.#state === 'closed' ? this.#closeRequested
            : this.#state !== 'open' && this.#failures > 0;

        if (replace && offline) {
            return dropped();
        }
        if (this.#closeRequested) {
            return this.#publishClosed(body);
        }
        const result = this.#queue.add(body, replace);

        // The apiKey function may have closed the client.
        if (!this.#closeRequested) {
            this.#start();
        }
        return result;
    }

    /**
     * After close(), a temporary client publishes, so this one stays closed.
     * @param {PublishBody} body
     */
    async #publishClosed(body) {
        const sender = this.#lateSender ??= this.#child(this.#urlsInTurn());

        clearTimeout(this.#lateTimer);
        try {
            return await sender.#publishSocket(body, false);
        } finally {
            // A caller that publishes again at once keeps the socket.
            if (sender === this.#lateSender && sender.#queue.empty) {
                clearTimeout(this.#lateTimer);
                this.#lateTimer = setTimeout(() => {
                    this.#closeLateSender();
                    this.#startQueue();
                }, 0);
            }
        }
    }

    #closeLateSender() {
        clearTimeout(this.#lateTimer);
        this.#lateSender?.close();
        this.#lateSender = null;
    }

    // The publishes of a reopened client must not overtake the late ones.
    #startQueue() {
        if (this.#state === 'open' && this.#lateSender === null) {
            this.#queue.connected(this.#connection);
        } else {
            this.#lateSender?.wake();
        }
    }
}

export default Weir;
