// SPDX-License-Identifier: Apache-2.0
// An EventSource for weir that keeps its cursor, renews its cookie and
// continues after errors, and the element <weir-stream> that shows its events.
// It reads with fetch(), because a browser's EventSource hides the status.

const RETRY_MIN_MS = 500;
const RETRY_MAX_MS = 15_000;
const STABLE_MS = 5000; // a connection that lasts so long resets the backoff
const SILENCE_MS = 45_000; // a node sends something every 15 seconds
const KEEPALIVE_MIN_MS = 14_500; // and its comments are at least so far apart
const OVERLAP_MS = 2000;
const TIMER_MAX_MS = 2 ** 31 - 1;
const RELOAD_PAUSE_MIN_MS = 30_000;
const RELOAD_PAUSE_MAX_MS = 900_000;
// A proxy refuses the user or the request's size, and would do so again.
const REFUSALS = [401, 403, 413, 414, 431];

/** @typedef {{type: string, data?: string, id?: string}} Message */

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

/**
 * @param {number} failures
 * @param {unknown} error
 */
function backoff(failures, error) {
    const limit = Math.min(RETRY_MAX_MS, RETRY_MIN_MS * 2 ** failures);
    const asked = error instanceof StatusError ? Math.max(0, error.waitMs) : 0;

    return asked + limit * (0.25 + 0.75 * Math.random());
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

        for (let failures = 0; !signal.aborted; failures++) {
            const connection = new Connection(signal);
            let error;

            try {
                if (renew) {
                    await this.#renew(signal, true);
                } else if (performance.now() > this.#renewAt) {
                    this.#checkLogin();
                }
                await this.#open(connection);
                const openedAt = performance.now();

                renew = false;
                this.#worked = true;
                await this.#follow(connection, signal);
                if (performance.now() - openedAt > STABLE_MS) {
                    failures = 0;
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
                this.readyState = this.CONNECTING;
                this.#report(error);
                await sleep(backoff(failures, error), signal);
            }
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

    /** @param {Connection} connection */
    #open(connection) {
        const url = new URL(this.#request);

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
            this.#renewAt = connection.renewAt;
            this.#replace(connection, signal);
            do {
                for (const message of connection.messages.splice(0)) {
                    if (!signal.aborted) {
                        this.#deliver(message, connection);
                    }
                }
            } while (connection.isNeeded(this.#delivered) &&
                await connection.read());
            connection.request.abort();
            this.#overlapping = false;
            if (!connection.isNeeded(this.#delivered)) {
                connection.next?.openingGaps.forEach((gap) => delete gap.data);
            }
        }
    }

    /**
     * Opens the next connection before the token of `old` expires. Without
     * history it starts with a gap for the time that it took to connect. Those
     * events come on `old`, which therefore stays until it has brought them.
     * If it ends before that is certain, the page gets the gap.
     * @param {Connection} old
     * @param {AbortSignal} signal
     */
    async #replace(old, signal) {
        const ended = old.request.signal;

        if (!this.#renewUrl || old.renewAt === Infinity) {
            return;
        }
        await sleep(
            Math.max(RETRY_MIN_MS, old.renewAt - performance.now()), ended);
        for (let failures = 0; !ended.aborted; failures++) {
            const next = new Connection(signal, true);
            const cancel = () => next.request.abort();

            ended.addEventListener('abort', cancel);
            try {
                await this.#renew(ended);
                if (this.#request.searchParams.has('batch')) {
                    cancel(); // batches cannot be matched by identifier
                    return;
                }
                this.#delivered.clear();
                this.#overlapping = true;
                await this.#open(next);
                while (!next.liveAt) {
                    if (!await next.read()) {
                        throw new Error('The connection has ended');
                    }
                }
                ended.removeEventListener('abort', cancel);
                old.next = next;
                if (!old.isNeeded(this.#delivered)) {
                    old.request.abort();
                }
                while (!ended.aborted && !next.firstEvent) {
                    if (!await next.read()) {
                        break;
                    }
                }
                return;
            } catch (error) {
                cancel();
                ended.removeEventListener('abort', cancel);
                if (!ended.aborted) {
                    this.#overlapping = false;
                    this.#failIfFinal(error);
                }
                await sleep(backoff(failures, error), ended);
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
        if (type === 'message') {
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
 * @param {string} html
 * @param {Element} target
 * @param {string} swap
 * @param {Element} source
 */
function render(html, target, swap, source) {
    const {htmx, Turbo} =
        /** @type {{htmx?: any, Turbo?: any}} */ (globalThis);

    if (swap === 'textContent') {
        target.textContent = html; // htmx 4 would parse it
    } else if (Turbo && /^\s*<turbo-stream[\s>]/.test(html)) {
        Turbo.renderStreamMessage(html);
    } else if (htmx?.version.startsWith('2.')) {
        htmx.swap(target, html, {swapStyle: swap, settleDelay: 0},
            {contextElement: source});
    } else if (htmx) {
        htmx.swap({text: html, target, swap, sourceElement: source});
    } else if (['innerHTML', 'outerHTML'].includes(swap)) {
        Object.assign(target, {[swap]: html});
    } else if (swap !== 'none') {
        target.insertAdjacentHTML(/** @type {InsertPosition} */ (swap), html);
    }
}

// A server that imports this module has no HTMLElement.
class WeirStreamElement extends (globalThis.HTMLElement ?? Object) {
    static observedAttributes = ['src', 'state'];
    /** @type {WeirEventSource | undefined} */
    #source;
    /** @type {Map<string, AbortController>} Those that wait, by cause. */
    #reloads = new Map();
    #state = ''; // the last one other than `stale`
    #src = '';
    #cursor = '';
    #restarts = 0;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    #restartTimer;

    connectedCallback() {
        this.#start();
    }

    attributeChangedCallback() {
        if (this.#source && this.isConnected &&
            this.getAttribute('src') !== this.#src) {
            this.#start();
        } else if (this.#source && !this.hasAttribute('state')) {
            this.#setState(this.#state); // a morph has removed it
        }
    }

    disconnectedCallback() {
        this.#cursor = this.#source?.lastEventId ?? '';
        this.#source?.close();
        clearTimeout(this.#restartTimer);
        // An element that was only moved still needs its reload.
        queueMicrotask(() => {
            if (!this.isConnected) {
                this.#reloads.forEach((waiting) => waiting.abort());
            }
        });
        removeEventListener('pagehide', this.#hide);
    }

    #start() {
        const src = this.getAttribute('src') ?? '';
        const renew = this.getAttribute('renew') ?? undefined;
        const url = new URL(src, document.baseURI);

        // An element that was only moved continues where it was.
        this.disconnectedCallback();
        if (src === this.#src && this.#cursor) {
            url.searchParams.set('lastEventId', this.#cursor);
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
        this.#setState('connecting');
        this.#keepOutOfSnapshots();
        addEventListener('pagehide', this.#hide);
        source.addEventListener('renew',
            () => this.style.removeProperty('visibility'));
        source.addEventListener('open', () => this.#opened());
        source.addEventListener('message', (event) => this.#show(event));
        source.addEventListener('gap', () => this.#giveUp('gap', 'stale', {}));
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
        if (state !== 'stale') {
            this.#state = state;
        }
        if (this.getAttribute('state') !== 'stale' || state === 'failed') {
            this.setAttribute('state', state);
        }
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
        this.#setState('open');
        this.#tell('open', {});
    }

    /** @param {Event} event */
    #show(event) {
        const {data} = /** @type {MessageEvent<string>} */ (event);
        const selector = this.getAttribute('target');
        const target = selector ? document.querySelector(selector) : this;

        this.#keepOutOfSnapshots();
        if (!this.#tell('message', {data})) {
            return;
        }
        if (!target) {
            throw new Error(`weir-stream: no target matches ${selector}`);
        }
        render(data, target, this.getAttribute('swap') ?? 'beforeend', this);
    }

    /** @param {Event} event */
    #interrupted(event) {
        const {status, message, foreign} =
            /** @type {Event & StatusError} */ (event);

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
                    () => this.#start(), backoff(this.#restarts++, null));
            }
        } else {
            console.error(`weir-stream: ${message}`);
            if (this.hasAttribute('renew') && [401, 403].includes(status)) {
                this.replaceChildren();
                this.style.removeProperty('visibility');
            }
            this.#giveUp('failed', 'failed', {status, message});
        }
    }

    /**
     * @param {'gap' | 'failed'} cause
     * @param {string} state
     * @param {object} detail
     */
    #giveUp(cause, state, detail) {
        this.#setState(state);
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
