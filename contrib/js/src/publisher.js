// SPDX-License-Identifier: Apache-2.0
// What a publish needs on either transport: encoding, limits and its result.
/** @import * as api from '../weir.js' */
/** @import {Context} from './client.js' */
/** @import {Http} from './http.js' */
import {checkOptions} from '../options.js';
import {USER} from './credentials.js';
import {uuid} from './encoding.js';
import {WeirError, quote} from './errors.js';
import {encodeEvent} from './event_json.js';
import {OPTIONS} from './option_names.js';

const PUBLISHES_WAITING_MAX = 100000;
const HTTP_PUBLISHES_MAX = 1000; // each takes a socket

/**
 * @typedef {{channel: string, events: string[], idempotencyKeys?: string[],
 *     end?: true, [USER]?: string | null}} PublishBody
 */

/**
 * Programs may still pass true, but one that relies on false must not run.
 * @param {{rejectFailed?: unknown}} [options]
 */
export function checkRejectFailed(options) {
    if (!(options?.rejectFailed ?? true)) {
        throw new TypeError('weir: rejectFailed cannot be false; remove it, ' +
            'and catch EventsRefused, which has `failed` and `successful`');
    }
}

/**
 * A server can refuse events, or drop an end mark, in a successful response.
 * @param {api.PublishResult & {end?: boolean}} result
 * @param {string} channel
 */
function checkResult(result, channel) {
    const {successful, failed} = result;

    if (failed?.length > 0) {
        throw new WeirError('EventsRefused',
            failed[0].message || String(failed[0].code), {successful, failed});
    }
    if (result.end === false) {
        throw new WeirError('EndDropped', `the stream ${quote(channel)} is ` +
            'still open: the onPublish handler dropped the event that would ' +
            'end it', {successful, failed});
    }
    return result;
}

/** @returns {api.PublishResult} */
export function dropped() {
    return {successful: [], failed: [], dropped: true};
}

export class Publisher {
    #options;
    #http;
    #publishSocket;
    #waitingBytes = 0;
    waiting = 0; // publishes that have not settled

    /**
     * @param {Context} context
     * @param {Http} http
     * @param {(body: PublishBody, replace: boolean) =>
     *     api.PublishResult | Promise<api.PublishResult>} publishSocket
     */
    constructor({options}, http, publishSocket) {
        this.#options = options;
        this.#http = http;
        this.#publishSocket = publishSocket;
    }

    /**
     * @param {string} channel
     * @param {unknown} events
     * @param {api.PublishOptions & {[USER]?: string | null}} [options]
     */
    async publish(channel, events, options) {
        checkOptions('publish()', options, OPTIONS.publish);
        checkRejectFailed(options);
        const {transport, raw, end, replace} = options ?? {};
        const idempotencyKeys = options?.idempotencyKeys ?? true;
        const http = transport === 'http';
        const texts = (Array.isArray(events) ? events : [events])
            .map((event) => encodeEvent(event, raw));

        if (replace && (http || end)) {
            throw new TypeError('weir: replace cannot be combined with end ' +
                "or with transport: 'http'");
        }
        const keys = idempotencyKeys === true ? texts.map(uuid)
            : idempotencyKeys || undefined;
        /** @type {PublishBody} */
        const body = {channel, events: texts,
            ...keys && {idempotencyKeys: keys}, ...end && {end: true},
            ...options?.[USER] && {[USER]: options[USER]}};
        const bytes = texts.reduce((sum, text) => sum + text.length, 0);
        const limit = this.#exceeded(bytes, http);

        if (limit !== null && replace) {
            return dropped();
        }
        if (limit !== null) {
            throw new WeirError('TooManyPublishes', `${this.waiting} ` +
                `publishes are awaiting a response (see the option ${limit})`);
        }
        this.waiting++;
        this.#waitingBytes += bytes;
        try {
            return checkResult(await (http ? this.#http.publish(body)
                : this.#publishSocket(body, Boolean(replace))), channel);
        } finally {
            this.waiting--;
            this.#waitingBytes -= bytes;
        }
    }

    /**
     * @param {number} bytes
     * @param {boolean} http
     * @returns {string | null} The option that forbids another publish.
     */
    #exceeded(bytes, http) {
        const {publishesMax, publishBytesMax} = this.#options;

        if (this.waiting >= (publishesMax ?? PUBLISHES_WAITING_MAX) || http &&
            publishesMax === undefined &&
            this.#http.publishes >= HTTP_PUBLISHES_MAX) {
            return 'publishesMax';
        }
        return this.waiting > 0 && this.#waitingBytes + bytes > publishBytesMax
            ? 'publishBytesMax' : null;
    }
}
