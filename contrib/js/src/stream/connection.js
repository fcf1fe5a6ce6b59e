// SPDX-License-Identifier: Apache-2.0
// One request for an event stream. It parses the messages, and knows up to when
// it has brought all events.
import {REFUSALS, StatusError} from './status_error.js';
import {childOf, sleep, watched} from './timing.js';

const KEEPALIVE_MIN_MS = 14_500; // and its comments are at least so far apart
const OVERDUE_MS = 17_000; // the longest silence that a woken page accepts
const UNREAD_MS = 1500; // for a woken page to read what has already arrived
const OVERLAP_MS = 2000;

/** @typedef {{type: string, data?: string, id?: string}} Message */

// One response of GET /event/stream.
export class Connection {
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
