// SPDX-License-Identifier: Apache-2.0
// One WebSocket: its handshake, liveness probes and credential.
/** @import {Timer} from './time.js' */
import {explainSize, readToken, shown} from './credentials.js';
import {SMALL_BYTES, base64url} from './encoding.js';
import {WeirError} from './errors.js';
import {FAST_MS, PROBE_TIMEOUT_MS, RETRY_MS_MAX, TICK_MS, WAITING_PROBE_MS,
    later} from './time.js';

const PROTOCOL = 'aws-appsync-event-ws';
const OPEN_TIMEOUT_MS = 10000; // until connection_ack
const RENEW_AHEAD_MS = 120000; // a background tab's timer can be a minute late
const RENEW_MS_MIN = 250;
const IDLE_PROBE_MS = 30000; // a node sends a keep-alive every 25 s
// A client with several URLs has no proxy that could notice a frozen node.
const DIRECT_PROBE_MS = 7000;
const SLOW_BYTES_PER_MS = 16; // the upload rate to allow for
const SLOW_LINK_MS = 300000; // for how long a slow download is remembered
const SLEPT_MS = 10000; // a tick so late says that the machine slept

/**
 * @typedef {Record<string, any>} Message A JSON object of the protocol.
 *
 * @typedef {object} Listeners
 * @property {() => void} open
 * @property {(message: Message) => void} message
 * @property {(error: WeirError) => void} end
 * @property {() => boolean} caughtUp No subscription is still replaying.
 * @property {(() => void) | false} expiring The key is due for renewal.
 *
 * @typedef {import('ws').WebSocket} Socket A browser's lacks once() and
 *     terminate().
 */

// One socket, from its opening to its end, which is told once. Nothing that
// comes from the socket afterwards is heard.
export class Connection {
    #socket;
    #on;
    #timer;
    #timeoutMs = Infinity;
    #idleProbeMs;
    #tickedAt = Date.now();
    #silentMs = 0; // since the last sign of life
    #waitedMs = 0; // the part of that time in which a request has waited
    /** @type {number | null} */
    #probedMs = null; // since the probe, if nothing has arrived after it
    /** @type {number | null} */
    #probeSentAt = null; // until its own response
    /** @type {Map<string, number>} The size of each unanswered request. */
    #requests = new Map();
    /** @type {import('node:net').Socket | null} */
    #stream = null; // the TCP socket, with the package ws
    #bytesRead = 0;
    #download = {ms: 0, at: 0}; // the last large message that delayed a probe
    #firstKey;
    /** @type {{user: string | null, authorization: object} | null} */
    #former = null; // the previous user and their authorization
    #expiresAt = NaN; // of the key, by this machine's clock
    /** @type {Timer} */
    #renewTimer;
    #ended = false;
    open = false;
    /** @type {Promise<void> | null} */
    refreshing = null; // a promise, while a key is fetched after a refusal
    renewals = 0; // tries to replace the key
    windowBytes = 0; // every node announces it, and AWS does not

    /**
     * @param {{url: string, key: string, WebSocket: any, on: Listeners,
     *     probeTimeoutMs: number, direct: boolean, query?: string}} options
     */
    constructor({url, key, WebSocket, probeTimeoutMs, direct, on, query = ''}) {
        this.url = url;
        this.key = this.#firstKey = key;
        this.user = readToken(key).user;
        /** @type {Record<string, string>} */
        this.authorization = {'host': new URL(url).host, ...shown(key)};
        this.probeTimeoutMs = probeTimeoutMs;
        this.#idleProbeMs = direct ? DIRECT_PROBE_MS : IDLE_PROBE_MS;
        this.#on = on;
        if (!WebSocket) {
            throw new TypeError('this platform has no WebSocket: pass the ' +
                "option WebSocket, such as that of the package 'ws', or " +
                "publish with transport: 'http'");
        }
        /** @type {Socket} */
        const socket = new WebSocket(
            `${url.replace(/^http/, 'ws')}/event/realtime${query}`, [PROTOCOL,
                `header-${base64url(JSON.stringify(this.authorization))}`]);

        this.#timer = setInterval(() => this.#tick(), TICK_MS);
        socket.once?.('upgrade', (response) => this.#stream = response.socket);
        socket.onopen = () => this.send(
            {type: 'connection_init', pace: true, window: true,
                failover: true});
        socket.onmessage = ({data}) => this.#take(String(data));
        socket.onclose = ({code, reason}) => this.#lost(new WeirError(
            'ConnectionLost', `${url}: closed with ${code} ${reason}`.trim(),
            {code}));
        // Outside of browsers, this has the cause, such as a bad certificate.
        socket.onerror = (event) => event?.message && this.#lost(new WeirError(
            'ConnectionLost', `${url}: ${event.message}`,
            {code: 1006, cause: event.error}));
        this.#socket = socket;
    }

    /**
     * A token that is too large for the header fails the upgrade, and a browser
     * does not show the status.
     * @param {WeirError} error
     */
    #lost(error) {
        this.end(this.open ? error : explainSize(error, this.#firstKey));
    }

    /** @param {Message} message */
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
            queueMicrotask(() => this.#stream?.uncork());
        }
    }

    /** @param {string} text */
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
        if ((this.#probedMs ?? 0) > FAST_MS && text.length > SMALL_BYTES) {
            this.#download = {ms: this.#waitedMs, at: Date.now()};
        }
        this.#heard();
        if (/(success|error)$/.test(message.type)) {
            this.#requests.delete(message.id);
        }
        if (message.type === 'connection_error') {
            this.end(explainSize(
                WeirError.from(message.errors, {refused: true}), this.key));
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
            this.#bytesRead = this.#stream?.bytesRead ?? 0;
            this.#probedMs = null;
        }
    }

    /** @param {Message} message */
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
        if (this.#stream && this.#stream.bytesRead > this.#bytesRead) {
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
            this.#endIfDead(this.#probedMs);
        } else if (elapsed > SLEPT_MS || this.#waitedMs >= WAITING_PROBE_MS ||
            this.#silentMs >= Math.min(this.#idleProbeMs,
                this.#timeoutMs / 2) ||
            this.probeTimeoutMs > PROBE_TIMEOUT_MS &&
                this.#probeSentAt === null && this.#on.caughtUp()) {
            this.check();
        }
    }

    /**
     * Silence may also be a large message that a browser is still receiving,
     * or a server that awaits a handler. The next connection therefore waits
     * twice as long, until it has caught up and gets a fast response.
     * @param {number} probedMs
     */
    #endIfDead(probedMs) {
        // A node sends keep-alives during an upload, but AWS may not.
        const uploadMs = this.windowBytes ? 0 : [...this.#requests.values()]
            .reduce((a, b) => Math.max(a, b), 0) / SLOW_BYTES_PER_MS;
        const {ms, at} = this.#download;
        const downloadMs = Date.now() - at < SLOW_LINK_MS ? 2 * ms : 0;

        if (probedMs >= Math.max(this.probeTimeoutMs, uploadMs, downloadMs)) {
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

    /**
     * Another key takes the place of the one that it was opened with.
     * @param {string} key
     */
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

    /** @param {WeirError} error */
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
