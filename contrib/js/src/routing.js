// SPDX-License-Identifier: Apache-2.0
// Finds another cell or a better node.
/** @import * as api from '../weir.js' */
/** @import {Connection} from './connection.js' */
/** @import {Timer} from './time.js' */
import {baseUrl} from './encoding.js';
import {WeirError} from './errors.js';
import {FIRST_RETRY_MS, PROBE_TIMEOUT_MS, RETRY_MS, RETRY_MS_MAX}
    from './time.js';

const HOPS_AT_ONCE = 2; // referrals in a row that are followed without a pause
export const HOPS_MAX = 6; // then a reader that has not begun gives up

/** @typedef {WeirError & {urls: string[]}} Referral */

/**
 * @param {WeirError} error
 * @param {api.Options} options
 * @returns {error is Referral}
 */
export function isReferral(error, {followCells}) {
    return error.errorType === 'WrongCellError' && error.urls !== undefined &&
        followCells !== false;
}

// Where to look for a channel that the client's own cell does not serve: at
// each URL of the last referral, and then at the client's own again.
export class Route {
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
     * @param {Referral} error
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
export class Search {
    #client;
    /** @type {Timer} */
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
