// SPDX-License-Identifier: Apache-2.0
// An EventSource for weir that keeps its cursor, renews its cookie and
// continues after errors. It reads with fetch(), because a browser's
// EventSource hides the status.
import {checkOptions} from '../../options.js';
import {Connection} from './connection.js';
import {StatusError} from './status_error.js';
import {
    RETRY_MIN_MS, backoff, childOf, retryAfter, sleep, watchWaking, watched,
} from './timing.js';

const STABLE_MS = 5000; // a connection that lasts so long resets the backoff

/** @typedef {import('./connection.js').Message} Message */

export class WeirEventSource extends EventTarget {
    static CONNECTING = 0;
    static OPEN = 1;
    static CLOSED = 2;
    CONNECTING = 0;
    OPEN = 1;
    CLOSED = 2;
    readyState = 0;
    lastEventId = '';
    /** @type {((event: Event) => void) | null} */
    onopen = null;
    /** @type {((event: Event) => void) | null} */
    onmessage = null;
    /** @type {((event: Event) => void) | null} */
    onerror = null;
    #renewUrl;
    #renewedAt = 0;
    #renewAt = Infinity;
    #failures = 0;
    #isolated = false; // as the listeners were last told
    /** @type {Connection | undefined} The one that delivers, or is opening. */
    #connection;
    /** @type {AbortController | undefined} Ends the wait for the next try. */
    #pause;
    #worked = false; // a stream has been open
    #life = new AbortController(); // until close()
    #visit = new AbortController(); // until the page is left
    /** @type {Set<string>} Identifiers that the next connection may repeat. */
    #delivered = new Set();
    #overlapping = false;
    /** @type {string | null} The events' name, or null for envelopes. */
    #rawName = null;
    #request;

    /**
     * @param {string | URL} url
     * @param {{withCredentials?: boolean, renew?: string | URL}} [options]
     */
    constructor(url, options = {}) {
        super();
        checkOptions('new WeirEventSource()', options,
            ['withCredentials', 'renew']);
        const {withCredentials = false, renew} = options;
        const whileOpen = {signal: this.#life.signal};

        this.#request = new URL(url, globalThis.document?.baseURI);
        this.url = this.#request.href;
        this.withCredentials = withCredentials;
        this.#renewUrl = renew;

        // Only an envelope has the event's identifier, so `raw` is done here.
        const query = this.#request.searchParams;

        if (/^(true|1)$/i.test(query.get('raw') ?? '')) {
            this.#rawName = query.get('name') || 'message';
            ['raw', 'name', 'batch'].forEach((name) => query.delete(name));
        }
        query.set('progress', 'true');
        query.set('failover', 'true');
        this.lastEventId = query.get('lastEventId') ?? '';

        this.addEventListener('open', (event) => this.onopen?.(event));
        this.addEventListener('message', (event) => this.onmessage?.(event));
        this.addEventListener('error', (event) => this.onerror?.(event));
        globalThis.addEventListener?.('pagehide',
            () => this.#visit.abort(), whileOpen);
        globalThis.addEventListener?.('pageshow', ({persisted}) => {
            if (persisted) {
                this.#run();
            }
        }, whileOpen);
        // The user may have logged out in another tab.
        globalThis.document?.addEventListener('visibilitychange', () => {
            if (!document.hidden) {
                this.#checkLogin();
            }
        }, whileOpen);
        this.#run();
    }

    close() {
        this.readyState = this.CLOSED;
        this.#life.abort();
    }

    // Connects again and again, until the page is left or an error is final.
    async #run() {
        this.#visit.abort();
        this.#visit = childOf(this.#life.signal);
        this.readyState = this.CONNECTING;

        const {signal} = this.#visit;
        let renew = true;

        if (globalThis.document && !signal.aborted) {
            watchWaking((moved) => this.#wake(moved), signal);
        }
        for (this.#failures = 0; !signal.aborted;) {
            const connection = new Connection(signal);
            let error;

            this.#connection = connection;
            try {
                if (renew) {
                    await this.#renew(connection.request.signal, true);
                } else if (performance.now() > this.#renewAt) {
                    this.#checkLogin();
                }
                await this.#open(connection);
                const openedAt = performance.now();

                renew = false;
                this.#worked = true;
                await this.#follow(connection, signal);
                if (performance.now() - openedAt > STABLE_MS) {
                    this.#failures = 0;
                }
            } catch (caught) {
                error = caught;
            }
            connection.request.abort();
            if (signal.aborted) {
                return;
            }
            if (this.#renewUrl && !renew && error instanceof StatusError &&
                [401, 403].includes(error.status)) {
                renew = true;
            } else if (!this.#failIfFinal(error)) {
                const pause = this.#pause = childOf(signal);

                this.readyState = this.CONNECTING;
                this.#report(error);
                await sleep(retryAfter(error), signal);
                await sleep(backoff(this.#failures++, null), pause.signal);
                pause.abort();
            }
        }
    }

    /** @param {boolean} moved Whether the network may have changed. */
    #wake(moved) {
        if (this.readyState === this.OPEN) {
            for (let it = this.#connection; it; it = it.next) {
                it.check(moved);
            }
            return;
        }
        this.#failures = 0;
        this.#pause?.abort();
        if (moved) {
            this.#connection?.request.abort();
        } else {
            this.#connection?.check(false);
        }
    }

    // Nothing waits for this renewal, since the cookie may still be valid.
    #checkLogin() {
        this.#renew(this.#visit.signal)
            .catch((error) => this.#failIfFinal(error));
    }

    /**
     * A 404 may come from a proxy while the application restarts, or from the
     * application after a logout. It is therefore final only if the stream
     * cannot continue without the renewal.
     * @param {AbortSignal} signal
     * @param {boolean} [required]
     */
    async #renew(signal, required = false) {
        if (!this.#renewUrl) {
            return;
        }
        const request = childOf(signal);

        try {
            const response = await watched(fetch(this.#renewUrl, {
                credentials: this.withCredentials ? 'include' : 'same-origin',
                cache: 'no-store',
                redirect: 'manual', // it would lead to a login form, with 200
                signal: request.signal,
            }), request);

            if (response.type === 'opaqueredirect') {
                throw new StatusError(401, 'The renewal was redirected');
            }
            if (!response.ok) {
                throw Object.assign(new StatusError(response.status,
                    `The renewal got ${response.status}`, response),
                {foreign: response.status === 404 && !required});
            }
            await watched(response.arrayBuffer(), request);
        } finally {
            request.abort();
        }
        this.#renewedAt = performance.now();
        this.dispatchEvent(new Event('renew'));
    }

    /**
     * @param {Connection} connection
     * @param {boolean} [avoid] Whether an isolated node should refuse it.
     */
    #open(connection, avoid = false) {
        const url = new URL(this.#request);

        if (avoid) {
            url.searchParams.set('avoid', 'isolated');
        }
        if (this.lastEventId) {
            url.searchParams.set('lastEventId', this.lastEventId);
        }
        if (connection.replacing) {
            url.searchParams.set('live', 'true');
        }
        return connection.open(url,
            this.withCredentials ? 'include' : 'same-origin', this.#renewedAt);
    }

    /**
     * Delivers the messages of a connection, and of those that replace it.
     * @param {Connection} first
     * @param {AbortSignal} signal
     */
    async #follow(first, signal) {
        /** @type {Connection | undefined} */
        let connection = first;

        signal.throwIfAborted();
        this.readyState = this.OPEN;
        this.dispatchEvent(new Event('open'));
        for (; connection; connection = connection.next) {
            this.#connection = connection;
            this.#renewAt = connection.renewAt;
            this.#replace(connection, signal);
            if (this.#isolated && !connection.isolated && !signal.aborted) {
                this.#deliver({type: 'isolation', data: '{"isolated":false}'},
                    connection);
            }
            do {
                for (const message of connection.messages.splice(0)) {
                    if (!signal.aborted) {
                        this.#deliver(message, connection);
                    }
                }
            } while (connection.isNeeded(this.#delivered) &&
                !(connection.isolated && connection.next) &&
                await connection.read());
            connection.request.abort();
            this.#overlapping = false;
            // An isolated node sends comments, but not the events of a gap.
            if (!connection.isolated && !connection.isNeeded(this.#delivered)) {
                connection.next?.openingGaps.forEach((gap) => delete gap.data);
            }
        }
    }

    /**
     * Replaces `old` before its token expires, while its node is isolated, and
     * when it may be dead. It stays open meanwhile, since it may be the best.
     * @param {Connection} old
     * @param {AbortSignal} signal
     */
    async #replace(old, signal) {
        const ended = old.request.signal;
        const startedAt = performance.now();
        const isUrgent = () => old.isolated || old.suspect;
        const rest = async (/** @type {number} */ ms) => {
            old.alarm = childOf(ended);
            await sleep(ms, old.alarm.signal);
            old.alarm.abort();
        };
        let renewAt = this.#renewUrl
            ? Math.max(old.renewAt, startedAt + RETRY_MIN_MS) : Infinity;
        let renewed = false; // by the last try

        for (let failures = 0; !ended.aborted && !old.next;) {
            if (!isUrgent() && performance.now() < renewAt) {
                failures = 0;
                await rest(renewAt - performance.now());
                continue;
            }
            if (old.isolated && failures === 0) {
                // All of the node's readers get the message at the same time.
                await rest(backoff(++failures, null));
                continue;
            }
            // An outage of the application must not prevent a move.
            renewed = performance.now() >= renewAt && !(renewed && isUrgent());
            try {
                if (renewed) {
                    await this.#renew(ended);
                }
                if (renewed && this.#request.searchParams.has('batch')) {
                    renewAt = Infinity; // see #overlap()
                    continue;
                }
                // A new connection may still have to repeat some of them.
                if (renewed || performance.now() - startedAt > STABLE_MS) {
                    this.#delivered.clear();
                }
                // Any node is better than a token that expires.
                await this.#overlap(old, signal, old.isolated && !renewed);
            } catch (error) {
                if (ended.aborted) {
                    return;
                }
                this.#overlapping = false;
                if (this.#renewUrl && !renewed &&
                    error instanceof StatusError &&
                    [401, 403].includes(error.status)) {
                    renewAt = 0;
                } else if (renewed || old.isolated) {
                    this.#failIfFinal(error);
                }
                await sleep(retryAfter(error), ended);
                await rest(backoff(failures++, null));
            }
        }
    }

    /**
     * Opens `old.next`. Without history it starts with a gap for the time that
     * it took to connect. Those events come on `old`, which therefore stays
     * until it has brought them. If it ends before that is certain, the page
     * gets the gap.
     * @param {Connection} old
     * @param {AbortSignal} signal
     * @param {boolean} avoid Whether to refuse an isolated node.
     */
    async #overlap(old, signal, avoid) {
        const ended = old.request.signal;
        const next = new Connection(signal, true);
        const cancel = () => next.request.abort();
        const batches = this.#request.searchParams.has('batch');
        const cursor = this.lastEventId;

        ended.throwIfAborted();
        ended.addEventListener('abort', cancel);
        try {
            this.#overlapping = true;
            await this.#open(next, avoid);
            while (!next.liveAt) {
                if (!await next.read()) {
                    throw new Error('The connection has ended');
                }
            }
            if (avoid && next.isolated) {
                throw new Error('The node is isolated');
            }
            // Batches cannot be matched by identifier.
            if (batches && this.lastEventId !== cursor) {
                throw new Error('The old connection has continued');
            }
        } catch (error) {
            cancel();
            throw error;
        } finally {
            ended.removeEventListener('abort', cancel);
        }
        old.next = next;
        if (batches || old.isolated || !old.isNeeded(this.#delivered)) {
            old.request.abort();
        }
        while (!ended.aborted && !next.firstEvent) {
            if (!await next.read()) {
                break;
            }
        }
    }

    /**
     * @param {Message} message
     * @param {Connection} connection
     */
    #deliver({type, data, id}, connection) {
        this.lastEventId = id ?? this.lastEventId;
        if (data === undefined) {
            return;
        }
        if (type === 'isolation') {
            this.#isolated = JSON.parse(data).isolated;
        } else if (type === 'message') {
            const {channel, event, identifier, time} = JSON.parse(data);

            connection.eventTime = Date.parse(time);
            if (this.#delivered.delete(identifier)) {
                return;
            }
            if (this.#overlapping && identifier) {
                this.#delivered.add(identifier);
            }
            if (this.#rawName) {
                type = this.#rawName === 'channel' ? channel : this.#rawName;
                // JSON.stringify() would round large numbers.
                data = typeof event === 'string'
                    ? event.replace(/\r\n?/g, '\n')
                    : data.slice(data.indexOf('"event":') + '"event":'.length,
                        data.lastIndexOf(',"time":'));
            }
        }
        this.dispatchEvent(new MessageEvent(type, {
            data, lastEventId: this.lastEventId, origin: this.#request.origin,
        }));
    }

    /** @param {unknown} error */
    #failIfFinal(error) {
        const final = error instanceof StatusError && error.final &&
            !(error.foreign && this.#worked);

        if (final && this.readyState !== this.CLOSED) {
            this.close();
            this.#report(error);
        }
        return final;
    }

    /** @param {unknown} error */
    #report(error) {
        this.dispatchEvent(Object.assign(new Event('error'), {
            status: error instanceof StatusError ? error.status : 0,
            foreign: error instanceof StatusError && error.foreign,
            message: error instanceof Error
                ? error.message : 'The connection has ended',
        }));
    }
}
