// SPDX-License-Identifier: Apache-2.0
// The client: it connects, reconnects, and keeps a client for each other cell.
// weir.d.ts documents the public members.
/** @import * as api from '../weir.js' */
/** @import {Message} from './connection.js' */
/** @import {FlowOptions} from './flow.js' */
/** @import {PublishBody} from './publisher.js' */
/** @import {Referral} from './routing.js' */
/** @import {Actions} from './subscription.js' */
/** @import {Timer} from './time.js' */
import {checkOptions} from '../options.js';
import {Connection} from './connection.js';
import {Credentials, KEY_TRIES, USER} from './credentials.js';
import {baseUrl, given} from './encoding.js';
import {ApiKeyRefusedError, BUSY_ERRORS, WeirError, quote, wrap}
    from './errors.js';
import {Flow, LatestFlow} from './flow.js';
import {Http} from './http.js';
import {OPTIONS} from './option_names.js';
import {PublishQueue} from './publish_queue.js';
import {Publisher, checkRejectFailed, dropped} from './publisher.js';
import {RENEW_TIMEOUT_MS, Renewal} from './renewal.js';
import {Reporter, WARN_MS, notify} from './reporter.js';
import {HOPS_MAX, Route, Search} from './routing.js';
import {Subscriber} from './subscriber.js';
import {Subscription} from './subscription.js';
import {FIRST_RETRY_MS, PROBE_TIMEOUT_MS, RETRY_MS, RETRY_MS_MAX, later}
    from './time.js';

const STEADY_MS = 5000; // open for so long, a connection counts as good
const KEY_OUTAGE_MS = 30000; // of a token service, which `ready` outlasts
const PUBLISH_TIMEOUT_MS = 60000;
const PUBLISHES_WAITING_BYTES_MAX = 16 << 20;

/**
 * @typedef {object} Context What the parts of a client share.
 * @property {api.Options & {fetch: typeof fetch, publishBytesMax: number}}
 *     options
 * @property {Credentials} credentials
 * @property {Reporter} reporter
 * @property {() => Connection | null} connection
 * @property {(error: WeirError, retry: api.Retry) => void} reportRetry
 *     In a client for another cell, it uses the application's reporter.
 * @property {() => number} random
 * @property {() => string[]} urls The one in use comes first.
 * @property {(refused: string | null, retry: () => void) => void} refreshKey
 */

export class Weir {
    /** @type {Context['options']} */
    #options;
    #urls;
    #url; // the one in use
    /** @type {Connection | null} */
    #connection = null;
    /** @type {Search | null} */
    #search = null; // while that is to an isolated node
    #isolated = false; // according to the last keep-alive
    #reportedIsolated = false; // this client or another cell's
    #attempt = 0; // tells an opening that was overtaken by a close()
    /** @type {api.State} */
    #state = 'closed';
    #openedOnce = false;
    #openedAt = 0;
    #failures = 0;
    #keyFailures = 0; // before the first connection
    /** @type {WeirError | null} */
    #keyError = null; // the last of those
    #keyFailingSince = 0;
    #keyReported = false; // and the application has made no call since
    /** @type {Timer} */
    #timer;
    /** @type {{resolve(value: void): void, reject(why: Error): void}[]} */
    #connecting = []; // who waits in connect()
    /** @type {Set<Flow>} */
    #flows = new Set();
    #probeTimeoutMs = PROBE_TIMEOUT_MS; // for the next connection
    #reporter;
    #credentials;
    #http;
    #queue;
    #publisher;
    #subscriber;
    #renewal;
    /** @type {Weir | null} */
    #lateSender = null; // a client for publishes after close()
    /** @type {Timer} */
    #lateTimer; // until that closes
    #closes = 0;
    #closeRequested = false;
    /** @type {Set<api.StateListener>} */
    #watchers = new Set();
    /** @type {Set<(isolated: boolean) => void>} */
    #isolationWatchers = new Set();
    /** @type {Set<Weir>} */
    #cells = new Set(); // a client for each other cell with subscriptions
    /** @type {Weir} */
    #home = this; // in those, the application's client
    /** @param {Event} event */
    #wake = ({type}) => {
        if (type === 'online' || document.visibilityState !== 'hidden') {
            this.wake();
        }
    };

    /** @param {api.Options} options */
    constructor(options) {
        checkOptions('new Weir()', options, OPTIONS.client);
        checkRejectFailed(options);
        const urls = options?.urls || options?.url || [];

        this.#urls = [urls].flat().map(baseUrl);
        this.#options = {
            publishTimeoutMs: PUBLISH_TIMEOUT_MS,
            publishBytesMax: PUBLISHES_WAITING_BYTES_MAX,
            .../** @type {api.Options} */ (given(options)),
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
        /** @type {Context} */
        const context = {options: this.#options, reporter: this.#reporter,
            credentials: this.#credentials, random: () => this.#random(),
            urls: () => this.#urlsInTurn(),
            connection: () => this.#connection,
            reportRetry: (error, retry) => this.#reporter.retry(error, retry),
            refreshKey: (refused, retry) =>
                this.#renewal.refreshKey(refused, retry)};

        this.#queue = new PublishQueue({...context,
            keyError: () => this.#keyError});
        this.#http = new Http({...context,
            // Without a socket, nothing else moves the client off a dead node.
            failed: (url) => {
                if (this.#state === 'closed' && url === this.url) {
                    this.#url = (this.#url + 1) % this.#urls.length;
                }
            }});
        this.#publisher = new Publisher(context, this.#http,
            (body, replace) => this.#publishSocket(body, replace));
        this.#subscriber = new Subscriber({...context,
            isHome: () => this.#home === this,
            owns: (flow) => flow.client === this,
            end: (flow, error) => this.#endFlow(flow, error),
            referred: (flow, error) => this.#referred(flow, error)});
        this.#renewal = new Renewal(
            {...context, startQueue: () => this.#startQueue()},
            this.#queue, this.#subscriber);
    }

    // Private fields do not work through a Proxy, and Vue wraps no object that
    // has a tag of its own.
    get [Symbol.toStringTag]() {
        return 'Weir';
    }

    // react.js imports nothing of weir's, so that a page can load it alone.
    get [Symbol.for('weir-client.checkOptions')]() {
        return checkOptions;
    }

    get [USER]() {
        return this.#queue.user;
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
     * @param {api.StateListener} listener
     * @returns {() => void}
     */
    watchState(listener) {
        this.#watchers.add(listener);
        return () => void this.#watchers.delete(listener);
    }

    /** @type {api.Weir['watchIsolated']} */
    watchIsolated(listener) {
        this.#isolationWatchers.add(listener);
        return () => void this.#isolationWatchers.delete(listener);
    }

    /**
     * Resolves once a server has said yes. A server that cannot be reached is
     * tried again. For a credential that fails, see #keyFailed().
     * @param {{timeoutMs?: number}} [options]
     */
    connect(options) {
        checkOptions('connect()', options, OPTIONS.connect);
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
        /** @type {Timer} */
        let timer;
        const late = new Promise((_, reject) => {
            timer = later(() => reject(this.#keyError ?? new WeirError(
                'ConnectionTimeout', `not connected within ${timeoutMs} ms`)),
            timeoutMs);
        });

        return Promise.race([opened, late]).finally(() => clearTimeout(timer));
    }

    /** @type {(channel: string, options?: FlowOptions) => Subscription} */
    subscribe(channel, options) {
        checkOptions('subscribe()', options, OPTIONS.subscribe);
        const flow = new Flow(this, channel, options ?? {});
        /** @type {Actions} */
        const actions = {
            end: (it) => it.client.#endFlow(it, null),
            pause: (it) => it.client.#subscriber.pause(it),
            resume: (it) => it.client.#subscriber.resume(it),
            sendInfo: (it) => it.client.#subscriber.sendInfo(it),
        };

        this.#addFlow(flow);
        return new Subscription(flow, actions);
    }

    /**
     * @param {string} channel
     * @param {api.LatestOptions} [options]
     * @returns {api.Latest}
     */
    latest(channel, options) {
        const flow = new LatestFlow(this, channel, options ?? {});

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
            toJSON: () => /** @type {api.ValuesPage} */ (flow.page()),
        };
    }

    /** @type {api.Weir['publish']} */
    publish(channel, events, options) {
        return this.#publisher.publish(channel, events, options);
    }

    /** @type {api.Weir['history']} */
    async history(channel, options) {
        return this.#http.history(channel, options);
    }

    /**
     * @param {string} channel
     * @param {[identifiers?: readonly string[]]} rest
     */
    async erase(channel, ...rest) {
        return this.#http.erase(channel, ...rest);
    }

    /** @param {api.RecheckTarget} target */
    async recheck(target) {
        return this.#http.recheck(target);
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
            if (flow.timer !== undefined) {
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
                this.#renewal.noteUser(key);
                this.#renewal.useKey(this.#connection, key);
            }
            // A move off an isolated node keeps the old key.
            connections.forEach((old, client) => client.#renewal.useKey(
                client.#connection?.key === old?.key ? client.#connection : old,
                key));
        } catch (error) {
            if (closes === this.#closes) {
                throw error;
            }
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
        child.#http.worked = this.#http.worked;
        child.#credentials.lastUser = this.#credentials.lastUser;
        return child;
    }

    /**
     * @param {api.State} state
     * @param {Partial<api.StateDetail>} detail
     */
    #tell(state, detail = {}) {
        this.#state = state;
        notify(() =>
            this.#options.onState?.(state, {url: this.url, ...detail}));
        for (const flow of [...this.#flows]) {
            if (this.#state === state && flow.timer === undefined) {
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
        } catch (/** @type {any} */ error) {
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
        this.#renewal.noteUser(key);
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
        /** @type {Connection} */
        const connection = new Connection({
            url,
            key,
            query,
            WebSocket: this.#options.WebSocket || globalThis.WebSocket,
            probeTimeoutMs: this.#probeTimeoutMs,
            direct: this.#urls.length > 1,
            on: {
                expiring: typeof this.#options.apiKey === 'function' &&
                    (() => this.#renewal.renewEarly(connection)),
                open: () => query ? this.#moveTo(connection)
                    : this.#opened(connection),
                caughtUp: () => this.#subscriber.caughtUp,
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

    /** @param {Connection} connection */
    #opened(connection) {
        this.#openedOnce = this.#http.worked = true;
        this.#openedAt = Date.now();
        this.#keyError = null;
        this.#renewal.noteUser(connection.key);
        this.#tell('open');
        if (this.#state !== 'open') {
            return; // a listener has closed the client
        }
        for (const {resolve} of this.#connecting.splice(0)) {
            resolve();
        }
        for (const flow of this.#flows) {
            this.#subscriber.subscribe(flow);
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
                : [...this.#flows].flatMap(({route}) => route?.known ?? []);

            this.#search ??= new Search({
                urls: [...new Set([...this.#urlsInTurn(), ...cell])],
                random: () => this.#random(),
                connect: (url) => this.#dial(url,
                    /** @type {Connection} */ (this.#connection).key,
                    '?avoid=isolated')});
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
            notify(() => this.#options.onIsolated?.(isolated));
        } else if (isolated) {
            this.#reporter.warn('isolated',
                'the node is isolated, so events may be delayed', WARN_MS);
        }
        for (const listener of [...this.#isolationWatchers]) {
            // An earlier listener may have closed the client.
            if (isolated === this.#reportedIsolated &&
                this.#isolationWatchers.has(listener)) {
                notify(() => listener(isolated));
            }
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
        const old = /** @type {Connection} */ (this.#connection);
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
            this.#opened(connection);
        } else { // a listener has closed or woken the client
            connection.end(error);
        }
    }

    #detach() {
        this.#stopSearch();
        this.#probeTimeoutMs =
            this.#connection?.probeTimeoutMs ?? this.#probeTimeoutMs;
        this.#connection = null;
        this.#subscriber.disconnected();
        this.#flows.forEach((flow) => flow.detach());
        this.#queue.disconnected();
    }

    /** @param {WeirError} error */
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
            !(waits && this.#publisher.waiting > 0)) {
            this.#timer?.unref?.(); // nothing waits, so Node may exit
        }
    }

    /**
     * Full jitter, so that the clients of a server that ends do not all come
     * at once. A connection that was good is tried again where it was: that
     * node knows the keys of its publishes. Then it is the next one's turn.
     * @param {WeirError} error
     * @param {boolean} wasOpen
     */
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

    /** @param {WeirError | null} error */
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
        this.#subscriber.disconnected();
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

    /** @param {Message} message */
    #take(message) {
        if (message.delayed) {
            this.#queue.delayed(message.limit);
        } else if (message.type === 'ka') {
            this.#setIsolated(message.isolated === true);
        } else if (!this.#subscriber.take(message)) {
            this.#queue.take(message);
        }
    }

    // Subscriptions

    /** @param {Flow} flow */
    #addFlow(flow) {
        flow.client = this;
        this.#flows.add(flow);
        this.#start();
        this.#subscriber.subscribe(flow);
    }

    /**
     * @param {Flow} flow
     * @param {WeirError | null} error
     */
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
        this.#subscriber.forget(flow);
        if (this.#home !== this && this.#flows.size === 0) {
            this.close();
        }
        return true;
    }

    // Other cells

    /**
     * @param {Flow} flow
     * @param {Referral} error
     */
    #referred(flow, error) {
        const route = flow.route ??= new Route();

        if (!route.refer(error, this.url, this.#random()) ||
            !flow.began && route.hops >= HOPS_MAX) {
            this.#endFlow(flow, error);
        } else if (route.mustPause) {
            this.#retryLater(flow, error, this.#random());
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
            if (flow.ended || flow.timer !== undefined ||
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
                this.#retryLater(flow, error, random ??= this.#random());
            }
        }
    }

    /**
     * A flow waits in the application's client, which outlives the others.
     * @param {Flow} flow
     * @param {WeirError} error
     * @param {number} random
     */
    #retryLater(flow, error, random) {
        const home = this.#home;
        const route = /** @type {Route} */ (flow.route);

        if (flow.active && Date.now() - this.#openedAt > STEADY_MS) {
            route.pauses = 0;
        }
        const retryMs = Math.round(route.pauseMs(random));

        this.#removeFlow(flow);
        flow.active = false;
        flow.timer = setTimeout(() => home.#place(flow), retryMs);
        home.#addFlow(flow);
        flow.tell('waiting',
            {url: this.url, error, retryMs, attempt: route.pauses});
        if (!flow.ended) {
            this.#reporter.retry(error, {operation: 'subscribe',
                channel: flow.channel, attempt: route.pauses},
            flow.options.onState);
        }
    }

    /**
     * Moves a flow to the next URL of its route, on an existing connection if
     * there is one.
     * @param {Flow} flow
     */
    #place(flow) {
        const route = /** @type {Route} */ (flow.route);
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
        flow.timer = undefined;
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
     * @param {PublishBody} body
     * @param {boolean} replace
     * @returns {api.PublishResult | Promise<api.PublishResult>}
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
        if (this.#state === 'open' && this.#connection && !this.#lateSender) {
            this.#queue.connected(this.#connection);
        } else {
            this.#lateSender?.wake();
        }
    }
}
