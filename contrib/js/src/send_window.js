// SPDX-License-Identifier: Apache-2.0
// Flow control for publishes on a WebSocket.
/** @import {Connection} from './connection.js' */
/** @import {Publish} from './lane.js' */
import {SMALL_BYTES} from './encoding.js';
import {ORDERED} from './lane.js';
import {FAST_MS} from './time.js';

const WINDOW_FIRST = 8; // publishes in flight
const WINDOW_MAX = 1024;
const WINDOW_BYTES_MIN = 64 << 10;
// For a server that announces no window, such as AWS's.
const DEFAULT_WINDOW_MAX = 63;
const DEFAULT_WINDOW_BYTES_MAX = 1 << 20;
const PACED_MS = 5000; // for how long a rate limit is assumed to apply

/**
 * @typedef {{publish: Publish, kind: number, bytes: number, key: string,
 *     sentAt: number}} Flight A message that awaits its response.
 */

// How much one connection may have in flight. Nothing can overtake or replace
// what has been sent, so the window stays near what the node and the link take
// without a backlog: it grows with responses, and halves on a delay.
export class SendWindow {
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
        this.#max = windowBytes ? WINDOW_MAX : DEFAULT_WINDOW_MAX;
        this.#maxBytes = windowBytes || DEFAULT_WINDOW_BYTES_MAX;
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
     * backlog, so without a rate limit their number matters only to a server
     * that announces no window, where a subscribe may not overtake them.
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
