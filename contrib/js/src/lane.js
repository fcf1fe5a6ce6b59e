// SPDX-License-Identifier: Apache-2.0
// Pending publishes, and their order within a channel.
/** @import * as api from '../weir.js' */
/** @import {Connection} from './connection.js' */
/** @import {WeirError} from './errors.js' */
/** @import {PublishBody} from './publisher.js' */
/** @import {Timer} from './time.js' */

/**
 * A set that finds its oldest item in constant time. A new iterator would have
 * to skip the deleted items each time. Read `first` regularly, because an idle
 * iterator keeps the set's former tables in memory.
 * @template T
 * @extends {Set<T>}
 */
export class Fifo extends Set {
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
 * @property {(result: api.PublishResult) => void} resolve
 * @property {(error: WeirError) => void} reject
 *
 * @typedef {{before: string, user?: string | null}} Lookup A call of the apiKey
 *     function. `user` is undefined until it ends, and null if it gave no JWT.
 */

// The kinds of publish, which take turns.
export const ORDERED = 0;
export const REPLACEABLE = 1;

// The pending publishes of one channel.
export class Lane {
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
    /** @type {string | null} */
    key = null; // of those in flight
    chain = 0; // of those too; after refusing one, a node refuses the rest
    /** @type {Timer} */
    timer; // until the refused ones are sent again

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
            return busy || this.timer !== undefined || refreshing ? undefined
                : this.all.values().next().value;
        }
        const {first} = this.unsent;

        return busy && (refusing || key !== this.key ||
            first?.replace && this.unsent.size === 1) ? undefined : first;
    }
}
