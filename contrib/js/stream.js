// SPDX-License-Identifier: Apache-2.0
// An EventSource for weir that keeps its cursor, renews its cookie and
// continues after errors, and the element <weir-stream> that shows its events.
// It reads with fetch(), because a browser's EventSource hides the status.

const RETRY_MIN_MS = 500;
const RETRY_MAX_MS = 15_000;
const STABLE_MS = 5000; // a connection that lasts so long resets the backoff
const SILENCE_MS = 45_000; // a node sends something every 15 seconds
const KEEPALIVE_MIN_MS = 14_500; // and its comments are at least so far apart
const OVERDUE_MS = 17_000; // the longest silence that a woken page accepts
const UNREAD_MS = 1500; // for a woken page to read what has already arrived
const TICK_MS = 1000;
const ASLEEP_MS = 10_000; // a tick that is so late shows that the device slept
const OVERLAP_MS = 2000;
const TIMER_MAX_MS = 2 ** 31 - 1;
const RELOAD_PAUSE_MIN_MS = 30_000;
const RELOAD_PAUSE_MAX_MS = 900_000;
// A proxy refuses the user or the request's size, and would do so again.
const REFUSALS = [401, 403, 413, 414, 431];
// The parameters that say where a stream starts.
const STARTS = ['after', 'last', 'seconds', 'since', 'all', 'complete', 'until',
    'lastEventId'];
// The swap styles and Turbo actions that change the parent of their target.
const OUTSIDE_SWAPS = ['beforebegin', 'afterend', 'outerHTML', 'outerMorph',
    'morph', 'morph:outerHTML', 'delete', 'before', 'after', 'replace', 'remove'];
const MARK = 'weir-mark'; // see mark()
const REMEMBERED_MAX = 1000; // events and marks, for each element

/** @typedef {{type: string, data?: string, id?: string}} Message */

/** @type {WeakMap<Event, string>} The same for each delivery of an event. */
const eventKeys = new WeakMap();

class StatusError extends Error {
    // Something else has responded in place of the server that was asked. That
    // is an outage if the URL has worked: see doc/reference/http.md.
    foreign = false;

    /**
     * @param {number} status
     * @param {string} message
     * @param {Response} [response]
     */
    constructor(status, message, response) {
        const after = response?.headers.get('retry-after') ?? '';

        super(message);
        this.status = status;
        this.final = status < 500 && status !== 408 && status !== 429;
        this.waitMs =
            Number(after) * 1000 || Date.parse(after) - Date.now() || 0;
    }
}

/**
 * Returns a controller that also aborts when `parent` does.
 * @param {AbortSignal} parent
 */
function childOf(parent) {
    const child = new AbortController();

    parent.addEventListener('abort', () => child.abort(),
        {signal: child.signal});
    if (parent.aborted) {
        child.abort();
    }
    return child;
}

/**
 * Resolves after `ms`, or when `signal` aborts.
 * @param {number} ms
 * @param {AbortSignal} signal
 * @returns {Promise<void>}
 */
function sleep(ms, signal) {
    return new Promise((resolve) => {
        const wake = () => {
            clearTimeout(timer);
            signal.removeEventListener('abort', wake);
            resolve();
        };
        const timer = setTimeout(wake,
            signal.aborted ? 0 : Math.min(ms, TIMER_MAX_MS));

        signal.addEventListener('abort', wake);
    });
}

/** @param {unknown} error */
function retryAfter(error) {
    return error instanceof StatusError ? Math.max(0, error.waitMs) : 0;
}

/**
 * @param {number} failures
 * @param {unknown} error
 */
function backoff(failures, error) {
    const limit = Math.min(RETRY_MAX_MS, RETRY_MIN_MS * 2 ** failures);

    return retryAfter(error) + limit * (0.25 + 0.75 * Math.random());
}

/**
 * Calls `wake` when the page may have missed something. Its argument says that
 * the network may have changed, rather than that only the tab was hidden.
 * @param {(moved: boolean) => void} wake
 * @param {AbortSignal} signal
 */
function watchWaking(wake, signal) {
    const look = () =>
        ({wall: Date.now(), run: performance.now(), hidden: document.hidden});
    let last = look();
    // No event reports a sleep. Most systems stop performance.now() during one.
    // On the others a tick is late, but so are those of any hidden tab.
    const timer = setInterval(() => {
        const before = last;

        last = look();
        if (last.wall - before.wall > ASLEEP_MS +
            (before.hidden || last.hidden ? last.run - before.run : TICK_MS)) {
            wake(true);
        }
    }, TICK_MS);

    signal.addEventListener('abort', () => clearInterval(timer));
    globalThis.addEventListener?.('online', () => wake(true), {signal});
    document.addEventListener('visibilitychange', () => {
        last.hidden = true;
        if (!document.hidden) {
            wake(false);
        }
    }, {signal});
}

/**
 * Aborts a request if `step` takes too long, as on a network that has gone.
 * @template T
 * @param {Promise<T>} step
 * @param {AbortController} request
 */
function watched(step, request) {
    const timer = setTimeout(() => request.abort(), SILENCE_MS);

    return step.finally(() => clearTimeout(timer));
}

// One response of GET /event/stream.
class Connection {
    /** @type {Message[]} Read, and not yet delivered. */
    messages = [];
    /** @type {Connection | undefined} The one that continues after this. */
    next;
    /** @type {Message[]} The gaps that came before `live`. */
    openingGaps = [];
    /** @type {{identifier: string, time: string} | undefined} After `live`. */
    firstEvent;
    eventTime = 0; // of the last delivered event, by the nodes' clocks
    liveAt = 0;
    renewAt = Infinity;
    isolated = false; // its node cannot show new events
    suspect = false; // the network may have changed since it last brought data
    /** @type {AbortController | undefined} Ends the wait for a replacement. */
    alarm;
    #heardAt = Date.now(); // this clock also runs while the device sleeps
    // The node had sent what has been read, and nothing else, at this time or
    // later. The time of arrival says nothing, since the network may be slow.
    #sentAt = performance.now();
    #expiresAt = 0;
    #comments = 0;
    /** @type {Promise<boolean> | undefined} */
    #reading;
    /** @type {ReadableStreamDefaultReader<Uint8Array> | undefined} */
    #reader;
    #decoder = new TextDecoder();
    #rest = '';

    /**
     * @param {AbortSignal} signal
     * @param {boolean} [replacing] Whether an older connection is still open.
     */
    constructor(signal, replacing = false) {
        this.request = childOf(signal);
        this.replacing = replacing;
    }

    /**
     * @param {URL} url
     * @param {RequestCredentials} credentials
     * @param {number} renewedAt
     */
    async open(url, credentials, renewedAt) {
        const response = await watched(fetch(url, {
            credentials,
            cache: 'no-store',
            headers: {accept: 'text/event-stream'},
            signal: this.request.signal,
        }), this.request);
        const {status, headers} = response;
        const type = headers.get('content-type') ?? '';

        if (status !== 200 || !type.startsWith('text/event-stream')) {
            const body = await watched(response.json(), this.request)
                .catch(() => null);
            const {message, errorType} = body?.errors?.[0] ?? {};
            const own = typeof errorType === 'string';
            const reason = headers.get('weir-hint') ||
                (own ? message || errorType : 'no event stream');
            const error = new StatusError(
                status, `${url.pathname}: ${status}, ${reason}`, response);

            // 204 ends a stream, and a page after a redirect is a login form.
            error.foreign = !own && !REFUSALS.includes(status) &&
                (status >= 400 || status === 200 && !response.redirected);
            throw error;
        }
        const seconds = Number(headers.get('weir-expires-in') ?? Infinity);

        // After 40 to 50 percent of the token's life. A reconnect must not
        // postpone that, since the cookie may be another user's by now.
        this.renewAt = renewedAt + seconds * (400 + 100 * Math.random());
        this.#expiresAt = this.#sentAt + seconds * 1000;
        this.#reader = response.body?.getReader();
        this.#heardAt = Date.now();
    }

    /**
     * Ends the connection if the node's next comment does not come in time. If
     * the network may have changed, it also asks for a replacement at once.
     * @param {boolean} moved
     */
    async check(moved) {
        const {signal} = this.request;

        if (moved) {
            this.suspect = true;
            this.alarm?.abort();
        }
        await sleep(UNREAD_MS, signal);
        const heardAt = this.#heardAt;

        await sleep(Math.max(0, heardAt + OVERDUE_MS - Date.now()), signal);
        if (this.#heardAt === heardAt) {
            this.request.abort();
        } else if (moved) {
            this.suspect = false;
        }
    }

    // Adds to `messages`, and returns false once the connection has ended.
    read() {
        return this.#reading ??= this.#readChunk().finally(() => {
            this.#reading = undefined;
        });
    }

    async #readChunk() {
        const chunk = this.#reader &&
            await watched(this.#reader.read(), this.request).catch(() => null);

        if (!chunk || chunk.done) {
            return false;
        }
        const text = this.#decoder.decode(chunk.value, {stream: true});
        const blocks = (this.#rest + text).split('\n\n');

        this.#heardAt = Date.now();
        this.#rest = blocks.pop() ?? '';
        for (const block of blocks) {
            // Without `raw`, a node sends each field on one line.
            const field = (/** @type {string} */ name) => block.split('\n')
                .find((line) => line.startsWith(`${name}: `))
                ?.slice(name.length + 2);

            // The first comment comes with the response's head.
            if (block === ':' && this.#comments++ > 0) {
                this.#advance(this.#sentAt + KEEPALIVE_MIN_MS);
            }
            this.#add({
                type: field('event') ?? 'message',
                data: field('data'),
                id: field('id'),
            });
        }
        return true;
    }

    /** @param {Message} message */
    #add(message) {
        const {type, data} = message;

        if (type === 'live' && this.replacing) {
            this.liveAt = performance.now();
            return;
        }
        if (type === 'gap' && !this.liveAt && this.replacing) {
            this.openingGaps.push(message);
        } else if (type === 'message' && data && this.liveAt) {
            this.firstEvent ??= JSON.parse(data);
        } else if (type === 'end' && data?.includes('Token has expired')) {
            this.#advance(this.#expiresAt);
        } else if (type === 'isolation' && data) {
            this.isolated = JSON.parse(data).isolated;
            this.alarm?.abort();
        }
        this.messages.push(message);
    }

    /** @param {number} sentAt */
    #advance(sentAt) {
        this.#sentAt = Math.min(sentAt, performance.now());
    }

    /**
     * Whether `next` has a gap that this connection may not have filled yet.
     * It has filled it once it brings something that the node sent OVERLAP_MS
     * after `next` began, which allows for another node's order of events.
     * @param {Set<string>} delivered
     */
    isNeeded(delivered) {
        if (!this.next) {
            return true;
        }
        const {openingGaps, liveAt, firstEvent} = this.next;
        const passed = firstEvent && delivered.has(firstEvent.identifier) &&
            this.eventTime >= Date.parse(firstEvent.time) + OVERLAP_MS;

        return openingGaps.length > 0 && !passed &&
            this.#sentAt < liveAt + OVERLAP_MS;
    }
}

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
    constructor(url, {withCredentials = false, renew} = {}) {
        super();
        const options = {signal: this.#life.signal};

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
            () => this.#visit.abort(), options);
        globalThis.addEventListener?.('pageshow', ({persisted}) => {
            if (persisted) {
                this.#run();
            }
        }, options);
        // The user may have logged out in another tab.
        globalThis.document?.addEventListener('visibilitychange', () => {
            if (!document.hidden) {
                this.#checkLogin();
            }
        }, options);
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
        let key = data;

        if (type === 'isolation') {
            this.#isolated = JSON.parse(data).isolated;
        } else if (type === 'message') {
            const {channel, event, identifier, time} = JSON.parse(data);

            // The removal of a value can have that value's identifier.
            key = `${identifier} ${time} ${event === null}`;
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
        const message = new MessageEvent(type, {
            data, lastEventId: this.lastEventId, origin: this.#request.origin,
        });

        eventKeys.set(message, key);
        this.dispatchEvent(message);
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

function loadType() {
    const [load] = /** @type {PerformanceNavigationTiming[]} */ (
        performance.getEntriesByType('navigation'));

    return load?.type;
}

/**
 * Resolves to whether a GET of this page would show it or a login, as soon as
 * the application responds.
 * @param {AbortSignal} signal
 */
async function isPageAvailable(signal) {
    for (let failures = 0; !signal.aborted; failures++) {
        const request = childOf(signal);
        const response = await watched(fetch(location.href, {
            cache: 'reload', // so that the navigation finds no older copy
            headers: {accept: 'text/html'},
            redirect: 'manual', // its status is 0
            signal: request.signal,
        }).then(async (it) => {
            await it.arrayBuffer();
            return it;
        }), request).catch(() => undefined);
        const error =
            response && new StatusError(response.status, '', response);

        request.abort();
        // A proxy responds with 404 while it has no route to the application.
        if (error?.final && error.status !== 404) {
            return error.status < 400 || [401, 403].includes(error.status);
        }
        await sleep(backoff(failures, error), signal);
    }
    return false;
}

// location.reload() would repeat the POST that a page is the response to.
function getPageAgain() {
    const {href} = location;

    // With a fragment, a navigation to the same address would only scroll.
    if (href.includes('#')) {
        const other = new URL(href);

        other.search += '&';
        history.replaceState(history.state, '', other);
    }
    location.replace(href);
}

/**
 * Reloads the page once the application responds, and once the pause after the
 * last reload for this cause is over. The pause doubles if that has not helped.
 * @param {string} cause
 * @param {AbortSignal} signal
 */
async function reload(cause, signal) {
    const key = `weir-reload ${cause} ${location.pathname}`;
    const {at = 0, pauseMs = 0} =
        JSON.parse(sessionStorage.getItem(key) ?? '{}');
    const waitMs = Math.min(pauseMs, at + pauseMs - Date.now());

    await sleep(Math.max(0, waitMs), signal);
    if (await isPageAvailable(signal) && !signal.aborted) {
        sessionStorage.setItem(key, JSON.stringify({
            at: Date.now(),
            pauseMs: waitMs > 0 ? Math.min(2 * pauseMs, RELOAD_PAUSE_MAX_MS)
                : RELOAD_PAUSE_MIN_MS,
        }));
        getPageAgain();
    }
}

/**
 * Marks an element whose content an event changes. A morph removes the mark,
 * since the server's HTML lacks it, unless it leaves that element alone. This
 * needs no knowledge of the library that morphs.
 * @param {Element} element
 */
function mark(element) {
    element.toggleAttribute(MARK, true);
    return /** @type {Attr} */ (element.getAttributeNode(MARK));
}

/**
 * @param {Element} target
 * @param {string} swap A swap style, or the action of a Turbo Stream.
 */
function markSwap(target, swap) {
    const outside = OUTSIDE_SWAPS.includes(swap.split(' ')[0]);

    return mark(outside && target.parentElement || target);
}

/** @param {Iterable<Attr>} marks */
function areIntact(marks) {
    return [...marks].every((it) => it.ownerElement?.isConnected);
}

/**
 * Returns `src` without the named parameters.
 * @param {string} src
 * @param {string[]} names
 */
function without(src, names) {
    const url = new URL(src, document.baseURI);

    names.forEach((name) => url.searchParams.delete(name));
    return url.href;
}

/** @type {Set<string>} */
const warnings = new Set();

/** @param {string} text */
function warnOnce(text) {
    if (!warnings.has(text)) {
        warnings.add(text);
        console.warn(`weir-stream: ${text}`);
    }
}

/** @type {any} htmx 1 gives its swap function only to extensions. */
let htmx1;

/**
 * @param {string} html
 * @param {Element} target
 * @param {string} swap
 * @param {Element} source
 * @returns {Promise<void> | void}
 */
function render(html, target, swap, source) {
    const {htmx} = /** @type {{htmx?: any}} */ (globalThis);

    if (htmx?.version?.startsWith('1.') && !htmx1) {
        htmx.defineExtension('weir-stream',
            {init: (/** @type {unknown} */ api) => htmx1 = api});
    }
    if (swap === 'textContent') {
        target.textContent = html; // htmx 4 would parse it
    } else if (htmx?.version?.startsWith('2.')) {
        htmx.swap(target, html, {swapStyle: swap, settleDelay: 0},
            {contextElement: source});
    } else if (htmx?.swap) {
        return htmx.swap({text: html, target, swap, sourceElement: source});
    } else if (htmx1?.selectAndSwap) {
        const settling = htmx1.makeSettleInfo(target);

        htmx1.selectAndSwap(swap, target, source, html, settling);
        htmx1.settleImmediately(settling.tasks);
    } else {
        if (/<[^<>]*\s(data-)?hx-[\w:-]+=/.test(html)) {
            warnOnce('the hx- attributes of events need htmx 1.9 or later in ' +
                'window.htmx. After an import, add `window.htmx = htmx`');
        }
        if (['innerHTML', 'outerHTML'].includes(swap)) {
            Object.assign(target, {[swap]: html});
        } else if (swap !== 'none') {
            target.insertAdjacentHTML(
                /** @type {InsertPosition} */ (swap), html);
        }
    }
}

// A server that imports this module has no HTMLElement.
class WeirStreamElement extends (globalThis.HTMLElement ?? Object) {
    static observedAttributes = ['src', 'state', MARK];
    /** @type {WeirEventSource | undefined} */
    #source;
    /** @type {WeirEventSource | undefined} See #restartIfValues(). */
    #probe;
    /** @type {Map<string, AbortController>} Those that wait, by cause. */
    #reloads = new Map();
    #state = ''; // of the stream
    #stale = false;
    #broken = false; // the page cannot show events
    /** @type {MutationObserver | undefined} While the target is missing. */
    #targetWatch;
    #src = '';
    /** @type {string | null} */
    #renew = null;
    #cursor = '';
    #restarts = 0;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    #restartTimer;
    #morphed = false; // and #update() has not yet run
    #rewinds = 0;
    #changed = false; // an event has come since the start from `src`
    #values = false; // the stream is known to have latest values
    #reopening = false; // the listeners take the stream for open
    /** @type {Set<Attr>} Those of all events. */
    #marks = new Set();
    /** @type {Map<string, Attr[][]>} The marks of each part of an event. */
    #shown = new Map();
    /** @type {Map<string, Attr[][]>} Those that may come again. */
    #repeats = new Map();

    connectedCallback() {
        if (!this.#source || !this.#morphed &&
            this.getAttribute('src') !== this.#src) {
            this.#forget();
            this.#start();
        } else {
            this.#start(this.#cursor, this.#src); // it was only moved
            queueMicrotask(() => this.#update());
        }
    }

    /**
     * @param {string} name
     * @param {string | null} _old
     * @param {string | null} value
     */
    attributeChangedCallback(name, _old, value) {
        if (this.#source && (name === 'src' || value === null)) {
            this.#morphed ||= name === MARK;
            // A morph changes the attributes first, and then the content.
            queueMicrotask(() => this.#update());
        }
    }

    disconnectedCallback() {
        this.#cursor = this.#source?.lastEventId ?? '';
        this.#source?.close();
        this.#probe?.close();
        this.#targetWatch?.disconnect();
        clearTimeout(this.#restartTimer);
        // An element that was only moved still needs its reload.
        queueMicrotask(() => {
            if (!this.isConnected) {
                this.#reloads.forEach((waiting) => waiting.abort());
            }
        });
        removeEventListener('pagehide', this.#hide);
    }

    #update() {
        const morphed = this.#morphed;

        if (!this.isConnected) {
            return;
        }
        this.#morphed = false;
        this.#stale &&= morphed || this.hasAttribute('state');
        if (morphed) {
            this.#followMorph();
        } else if ((this.getAttribute('src') ?? '') !== this.#src) {
            this.#forget();
            this.#start();
        }
        mark(this);
        this.#keepOutOfSnapshots();
        this.#showState();
    }

    // A morph has put the server's HTML into the page. The element continues as
    // in a new page, unless everything that it has shown is still there.
    #followMorph() {
        const src = this.getAttribute('src') ?? '';
        const differs = (/** @type {string[]} */ ...ignored) =>
            without(src, ignored) !== without(this.#src, ignored);
        const sameUser = this.getAttribute('renew') === this.#renew;
        const intact = this.#marks.size > 0 && areIntact(this.#marks);
        const query = new URL(src, document.baseURI).searchParams;
        const cursor = this.#source?.lastEventId;

        this.#stale &&= intact;
        if (!sameUser || differs('token', ...STARTS)) {
            this.#forget();
            this.#start();
        } else if (intact && cursor && differs(...STARTS)) {
            this.#start(cursor); // with the new token
        } else if (intact && !differs(...STARTS)) {
            this.#src = src;
        } else if (differs()) {
            this.#rewind();
        } else if (!this.#changed || query.get('last') === '0') {
            this.#src = src;
        } else if (this.#values || STARTS.some((name) => query.has(name))) {
            this.#rewind();
        } else {
            this.#restartIfValues();
        }
    }

    // Starts from `src` again, and remembers what that may repeat.
    #rewind() {
        // A listener that morphs after `weir:open` must not cause a loop.
        const reopening = this.#reopening || this.#state === 'open';

        this.#rewinds++;
        this.#repeats = new Map(this.#shown);
        this.#start();
        this.#reopening = reopening;
    }

    // Without a start in `src`, only latest values come again, and a new
    // connection would lose other events. Values are those that precede `live`.
    #restartIfValues() {
        const url = new URL(without(this.#src, ['presence', 'batch', 'raw']));

        url.searchParams.set('live', 'true');
        this.#probe?.close();
        const probe = this.#probe =
            new WeirEventSource(url, {withCredentials: Boolean(this.#renew)});

        this.#changed = false;
        probe.addEventListener('live', () => probe.close());
        probe.addEventListener('message', () => {
            this.#values = true;
            this.#rewind();
        });
    }

    #forget() {
        this.#values = false;
        this.#marks.clear();
        this.#shown.clear();
        this.#repeats.clear();
    }

    #start(cursor = '', src = this.getAttribute('src') ?? '') {
        const renew = this.getAttribute('renew') ?? undefined;
        const url = new URL(src, document.baseURI);

        this.disconnectedCallback();
        if (cursor) {
            url.searchParams.set('lastEventId', cursor);
        } else {
            this.#changed = false;
        }
        // This may be a stored copy of a page from before a logout.
        if (!this.#src &&
            (this.hasAttribute('state') || loadType() === 'back_forward')) {
            this.#hide();
        }
        url.searchParams.set('raw', 'true');
        url.searchParams.delete('name');
        const source = new WeirEventSource(url,
            {renew, withCredentials: Boolean(renew)});

        this.#source = source;
        this.#src = src;
        this.#renew = renew ?? null;
        this.#reopening = false;
        mark(this);
        this.#markTarget();
        this.#setState('connecting');
        this.#keepOutOfSnapshots();
        addEventListener('pagehide', this.#hide);
        source.addEventListener('renew',
            () => this.style.removeProperty('visibility'));
        source.addEventListener('open', () => this.#opened());
        source.addEventListener('message', (event) => this.#show(event));
        source.addEventListener('gap', (event) => this.#missed(event));
        source.addEventListener('isolation', (event) => {
            const {data} = /** @type {MessageEvent<string>} */ (event);

            this.#setState(JSON.parse(data).isolated ? 'connecting' : 'open');
        });
        source.addEventListener('error', (event) => this.#interrupted(event));
    }

    #hide = () => {
        if (this.hasAttribute('renew')) {
            this.style.visibility = 'hidden';
        }
    };

    // After Back, htmx 2 and Turbo would restore a copy of the page in which
    // `src` has an old cursor. This makes them ask the application instead.
    #keepOutOfSnapshots() {
        const meta = 'meta[name=turbo-cache-control][content=no-cache]';

        this.setAttribute('hx-history', 'false');
        if (!document.querySelector(meta)) {
            document.head.append(Object.assign(document.createElement('meta'),
                {name: 'turbo-cache-control', content: 'no-cache'}));
        }
    }

    /** @param {string} state */
    #setState(state) {
        this.#state = state;
        this.#stale &&= state !== 'failed';
        this.#showState();
    }

    /** @param {boolean} broken */
    #setBroken(broken) {
        if (broken !== this.#broken) {
            this.#broken = broken;
            this.#showState();
        }
    }

    #showState() {
        const state = this.#stale ? 'stale'
            : this.#broken && this.#state === 'open' ? 'failed' : this.#state;

        this.setAttribute('state', state);
    }

    /**
     * Returns false if a listener has canceled the event.
     * @param {string} name
     * @param {object} detail
     */
    #tell(name, detail) {
        return this.dispatchEvent(new CustomEvent(`weir:${name}`,
            {detail, bubbles: true, cancelable: true}));
    }

    #opened() {
        this.#state = 'open';
        this.#findTarget();
        this.#showState();
        if (!this.#reopening) {
            this.#tell('open', {});
        }
        this.#reopening = false;
    }

    #target() {
        const selector = this.getAttribute('target');

        try {
            return selector ? document.querySelector(selector) : this;
        } catch {
            return null; // the selector is malformed
        }
    }

    #swap() {
        return this.getAttribute('swap') ?? 'beforeend';
    }

    // A morph may skip the target before the first event has come.
    #markTarget() {
        const target = this.hasAttribute('target') && this.#target();

        if (target) {
            this.#addMarks([markSwap(target, this.#swap())]);
        }
    }

    // Reports a missing target, until the page has it.
    #findTarget() {
        const target = this.#target();

        this.#targetWatch?.disconnect();
        if (!target) {
            console.error(
                `weir-stream: no target matches ${this.getAttribute('target')}`);
            this.#setBroken(true);
            this.#targetWatch = new MutationObserver(() => {
                if (this.#target()) {
                    this.#findTarget();
                }
            });
            this.#targetWatch.observe(document,
                {childList: true, subtree: true, attributeFilter: ['id']});
        } else if (this.#targetWatch) {
            this.#targetWatch = undefined;
            this.#setBroken(false);
        }
        return target;
    }

    /** @param {Attr[]} marks */
    #addMarks(marks) {
        marks.forEach((it) => this.#marks.add(it));
        if (this.#marks.size > REMEMBERED_MAX) {
            this.#marks = new Set([mark(this)]); // which no morph leaves intact
        }
        return marks;
    }

    /**
     * Records an event or a gap. `earlier` is set if it is a repeat.
     * @param {Event} event
     */
    #remember(event) {
        const key = eventKeys.get(event) ?? '';
        const earlier = this.#repeats.get(key);
        /** @type {Attr[][]} */
        const parts = [...earlier ?? []];

        this.#repeats.delete(key);
        this.#shown.delete(key);
        this.#shown.set(key, parts);
        if (this.#shown.size > REMEMBERED_MAX) {
            this.#shown.delete(this.#shown.keys().next().value ?? '');
        }
        return {earlier, parts};
    }

    /** @param {Event} event */
    #show(event) {
        const {data} = /** @type {MessageEvent<string>} */ (event);
        const {earlier, parts} = this.#remember(event);

        this.#changed = true;
        this.#keepOutOfSnapshots();
        // Listeners hear of an event once. It has no parts if one canceled it.
        if (earlier ? parts.length === 0 : !this.#tell('message', {data})) {
            return;
        }
        const target = this.#findTarget();
        const fail = (/** @type {unknown} */ error) => {
            console.error('weir-stream: cannot show an event:', error);
            this.#setBroken(true);
        };

        try {
            if (target) {
                const rendering = this.#render(data, target, parts);

                this.#setBroken(false);
                rendering?.catch(fail);
            }
        } catch (error) {
            fail(error);
        }
    }

    /**
     * Renders the parts of an event that the page does not have.
     * @param {string} html
     * @param {Element} target
     * @param {Attr[][]} parts
     */
    #render(html, target, parts) {
        const swap = this.#swap();

        if (swap !== 'textContent' && /^\s*<turbo-stream[\s>]/.test(html)) {
            return this.#renderTurbo(html, target, parts);
        }
        if (parts[0] && areIntact(parts[0])) {
            return undefined;
        }
        // Only htmx knows where out-of-band content goes.
        parts[0] = this.#addMarks(swap !== 'none' ? [markSwap(target, swap)]
            : /hx-swap-oob|<hx-partial/.test(html) ? [mark(this)] : []);
        return render(html, target, swap, this);
    }

    /**
     * Each <turbo-stream> is a part. One without a target, such as `refresh`,
     * has no marks, so it never runs twice.
     * @param {string} html
     * @param {Element} target
     * @param {Attr[][]} parts
     */
    #renderTurbo(html, target, parts) {
        const {Turbo} = /** @type {{Turbo?: any}} */ (globalThis);
        const rewinds = this.#rewinds;
        let index = 0;
        const prepare = (/** @type {any} */ event) => {
            const {target: stream, detail} = event;
            const perform = detail?.render;
            const part = index++;

            if (parts[part] && areIntact(parts[part])) {
                event.preventDefault();
                return;
            }
            const marks = parts[part] = this.#markTurboTargets(stream);

            // Turbo waits for the next frame, and a morph may come first.
            if (perform) {
                detail.render = (/** @type {Element} */ it) =>
                    (rewinds === this.#rewinds || areIntact(marks)) &&
                        perform(it);
            }
        };

        if (!Turbo) {
            // If Turbo is still loading, it will find the element.
            parts[0] = this.#addMarks([mark(this)]);
            render(html, target, this.#swap(), this);
            customElements.whenDefined('turbo-stream')
                .then(() => this.#setBroken(false));
            if (!customElements.get('turbo-stream')) {
                throw new Error('a <turbo-stream> needs Turbo');
            }
            return undefined;
        }
        addEventListener('turbo:before-stream-render', prepare);
        try {
            Turbo.renderStreamMessage(html);
        } finally {
            removeEventListener('turbo:before-stream-render', prepare);
        }
        return undefined;
    }

    /** @param {any} stream A <turbo-stream>. */
    #markTurboTargets(stream) {
        if (!stream.target && !stream.targets) {
            return [];
        }
        const marks = stream.targetElements.map(
            (/** @type {Element} */ it) => markSwap(it, stream.action));

        // An earlier part may be about to create the target.
        return this.#addMarks(marks.length > 0 ? marks : [mark(this)]);
    }

    /** @param {Event} event */
    #missed(event) {
        const {reason} =
            JSON.parse(/** @type {MessageEvent<string>} */ (event).data);
        // A new page would not have erased events either, and gets this gap too.
        const lost = reason !== 'erased';

        if (this.#remember(event).earlier) {
            this.#stale ||= lost;
            this.#showState();
        } else if (lost) {
            this.#repeats.clear();
            this.#stale = true;
            this.#showState();
            this.#giveUp('gap', {reason});
        } else {
            this.#tell('gap', {reason});
        }
    }

    /** @param {Event} event */
    #interrupted(event) {
        const {status, message, foreign} =
            /** @type {Event & StatusError} */ (event);

        this.#reopening = false;
        if (this.#source?.readyState !== WeirEventSource.CLOSED) {
            this.#setState('connecting');
        } else if (status === 204) {
            this.#setState('ended');
        } else if (foreign) {
            // The URL is wrong, or the page was loaded during an outage. After
            // a reload, the page might not even get this script.
            console.error(`weir-stream: ${message}`);
            this.#setState('failed');
            if (this.#tell('failed', {status, message}) && this.isConnected) {
                this.#restartTimer = setTimeout(
                    () => this.#start(this.#source?.lastEventId),
                    backoff(this.#restarts++, null));
            }
        } else {
            console.error(`weir-stream: ${message}`);
            if (this.hasAttribute('renew') && [401, 403].includes(status)) {
                this.replaceChildren();
                this.style.removeProperty('visibility');
            }
            this.#setState('failed');
            this.#giveUp('failed', {status, message});
        }
    }

    /**
     * @param {'gap' | 'failed'} cause
     * @param {object} detail
     */
    #giveUp(cause, detail) {
        if (this.#tell(cause, detail) && !this.#reloads.has(cause) &&
            this.getAttribute('reload') !== 'false') {
            const waiting = new AbortController();

            this.#reloads.set(cause, waiting);
            reload(cause, waiting.signal)
                .catch((error) => console.warn('weir-stream: no reload', error))
                .finally(() => this.#reloads.delete(cause));
        }
    }
}

if (globalThis.customElements && !customElements.get('weir-stream')) {
    customElements.define('weir-stream', WeirStreamElement);
}
