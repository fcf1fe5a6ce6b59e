// SPDX-License-Identifier: Apache-2.0
// The state of one subscription, which outlives connections.
/** @import * as api from '../weir.js' */
/** @import {Weir} from './client.js' */
/** @import {Message} from './connection.js' */
/** @import {Route} from './routing.js' */
/** @import {Timer} from './time.js' */
import {checkOptions} from '../options.js';
import {position} from './encoding.js';
import {WeirError} from './errors.js';
import {Filter, readInterval} from './filter.js';
import {OPTIONS} from './option_names.js';
import {notify} from './reporter.js';

/** @type {api.Replay} */
const REPLAY_ALL = {all: true};

/**
 * @typedef {api.SubscribeOptions & Pick<api.LatestOptions, 'onChange'> &
 *     {batch?: boolean}} FlowOptions
 * @typedef {NonNullable<api.Presence['members']>[number]} Member
 * @typedef {{resolve(result: IteratorResult<object>): void,
 *     reject(error: WeirError): void}} Taker
 */

// What the library keeps of a subscription. `id` is new with each subscribe
// that is sent, so what comes late for an earlier one finds nobody.
export class Flow {
    /** @type {string | null} */
    id = null;
    /** @type {string | null} */
    cursor = null; // after the last event that was handed over
    /** @type {string | null} */
    origin = null; // the cursor before the first event
    began = false; // the server has said yes once
    live = false; // `id` has caught up
    replaying = false; // until `live`, on a node that is known to send it
    /** @type {string | null} */
    erasedTo = null; // the end of the last erased gap, with `until`
    partial = false; // a gap lies among the events so far
    active = false; // the server has confirmed `id`
    renewed = false; // `id` has been sent again, with another key
    /** @type {string | null} */
    key = null; // that was last sent for `id`
    firstKey = ''; // with which `id` was opened
    retries = 0; // after an authorization error, and not confirmed since
    paused = false;
    ended = false;
    refusals = 0; // servers in a row that did not know the cursor
    /** @type {object[] | null} */
    queue = null; // for an iterator
    /** @type {Taker[]} */
    takers = []; // calls of an iterator that wait
    /** @type {WeirError | null} */
    error = null;
    /** @type {Map<string, Member> | null} */
    members = null; // of the channel, by key and id; null: too many to tell
    client; // that has it: the application's, or one for another cell
    /** @type {Route | null} */
    route = null; // after a referral
    /** @type {Timer} */
    timer; // while it waits to follow its route
    awaited = false; // the application has asked for `ready`
    warned = false; // of an apiKey function that keeps failing
    failures = 0; // subscribes in a row that were refused for now
    /** @type {Timer} */
    retryTimer; // until the next of those
    /** @type {{info: unknown} | null} */
    info = null; // {info}, after setInfo()
    /** @type {{info: unknown} | null} */
    sentInfo = null; // the `info` that was last sent
    infoPending = false; // and it has no response yet
    /** @type {Timer} */
    infoTimer; // until it may be sent again
    resolve = () => {};
    /** @type {(error: WeirError) => void} */
    reject = () => {};
    #ready = Promise.resolve();

    /**
     * @param {Weir} client
     * @param {string} channel
     * @param {FlowOptions} options
     */
    constructor(client, channel, options) {
        this.client = client;
        this.channel = channel;
        this.options = options;
        this.filter = Filter.of(options.filter);
        this.intervalMs = readInterval(options.intervalMs);
        this.#resetReady();
    }

    #resetReady() {
        this.#ready = new Promise((resolve, reject) => {
            this.resolve = resolve;
            this.reject = reject;
        });
        // Who does not wait for it is told by onError.
        this.#ready.catch(() => {});
    }

    get ready() {
        this.awaited = true;
        return this.#ready;
    }

    // An application that learns of errors only from a rejection takes the
    // subscription for ended, and may exit or subscribe again.
    get endsOnRejection() {
        return this.queue !== null || this.awaited && !this.options.onError;
    }

    /**
     * Rejects `ready`, which then stands for the next try.
     * @param {WeirError} error
     */
    postpone(error) {
        this.reject(error);
        this.#resetReady();
    }

    // What to ask for: where it stopped, or where it is to begin.
    start() {
        const {replay} = this.options;
        const entries = position(replay);

        if (this.cursor !== null) {
            return {replay: {after: this.cursor}};
        }
        if (!replay || this.began) {
            return {cursor: true};
        }
        if (typeof replay !== 'object') {
            return {replay}; // the server names the mistake
        }
        return entries.length > 0 ? {replay: Object.fromEntries(entries)}
            : {cursor: true};
    }

    member() {
        const {presence} = this.options;

        return {...presence, id: presence?.id ?? undefined, ...this.info};
    }

    // The server no longer has the subscription.
    detach() {
        clearTimeout(this.retryTimer);
        clearTimeout(this.infoTimer);
        this.id = null;
        this.infoTimer = undefined;
        this.infoPending = false;
    }

    /**
     * Gives up the cursor, so the next subscribe asks for all retained events.
     * @param {WeirError} error
     */
    restart(error) {
        const from = this.cursor;

        this.refusals = 0;
        this.cursor = null;
        this.began = false;
        this.gap({reason: 'cursor', from, to: null, error});
        this.options = {...this.options, replay: REPLAY_ALL};
    }

    wish() {
        const {presence, onPresence, onLive, until, batch} = this.options;
        // A subscription for presence alone discards its events.
        const confirm = this.options.confirm ?? (!(presence || onPresence) ||
            this.options.onEvent || this.queue);

        return {
            ...(presence || onPresence || this.info) &&
                {presence: {...this.member(), watch: Boolean(onPresence)}},
            progress: true,
            ...(onLive || this.replaying) && {live: true},
            ...until && {until},
            ...batch && {batch: true},
            ...this.options.shallow && {shallow: true},
            ...this.filter && {filter: this.filter},
            ...this.intervalMs > 0 && {intervalMs: this.intervalMs},
            ...!confirm && {confirm: false},
        };
    }

    accepted() {
        this.resolve();
    }

    /**
     * The whole, what has changed, or the count alone.
     * @param {Message} message
     */
    presence({count, members, joined, left = []}) {
        /** @param {Member} member */
        const name = ({key, id, mode, issuer}) =>
            JSON.stringify([key, id, mode, issuer]);

        if (!joined) {
            this.members = members ? new Map() : null;
        }
        for (const member of members ?? joined ?? []) {
            this.members?.set(name(member), member);
        }
        for (const member of left) {
            this.members?.delete(name(member));
        }
        this.call('onPresence',
            {count, members: this.members && [...this.members.values()]});
    }

    /**
     * A handler's own error must not end the connection it is called from.
     * @param {keyof FlowOptions & `on${string}`} name
     * @param {unknown[]} args
     */
    call(name, ...args) {
        notify(() => /** @type {Function} */ (this.options[name])(...args));
    }

    /**
     * @param {api.State} state
     * @param {api.StateDetail} detail
     */
    tell(state, detail) {
        if (this.options.onState && !this.ended) {
            this.call('onState', state, detail);
        }
    }

    /** @param {object} item */
    hand(item) {
        if (this.takers.length > 0) {
            this.takers.shift()?.resolve({value: item, done: false});
        } else if (this.queue !== null) {
            this.queue.push(item);
        }
    }

    /**
     * Takes a `data` or an `events` message. AWS ignores `batch`, so its `data`
     * becomes a batch of one.
     * @param {Message} message
     */
    event(message) {
        const {batch, onEvent} = this.options;
        /** @type {unknown[]} */
        const events = message.events ?? [JSON.parse(message.event)];
        const event = batch ? events : events[0];
        const meta = {
            channel: message.channel ?? this.channel,
            ...!batch && {
                time: message.time ? new Date(message.time) : null,
                identifier: message.identifier ?? null,
            },
            cursor: message.cursor ?? null,
            ...!batch && {text: message.event},
            ...message.end && {end: true},
        };

        this.cursor = meta.cursor;
        if (onEvent) {
            this.call('onEvent', event, meta);
        }
        this.hand({event, ...meta});
    }

    /**
     * Takes a `gap` message. An erased event may be the end of the stream, and
     * a resume from behind it would read the next stream. With `until`, the
     * cursor therefore stays, and a resume gets the gap again.
     * @param {Message} message
     */
    skip({reason, from, to, missed}) {
        if (reason !== 'erased' || !this.options.until) {
            this.cursor = to;
        } else if (to === this.erasedTo) {
            return;
        } else {
            this.erasedTo = to;
        }
        this.gap({reason, from, to, ...missed !== undefined && {missed}});
    }

    caughtUp() {
        this.replaying = false;
        if (!this.live && this.options.onLive) {
            this.live = true;
            this.call('onLive');
        }
    }

    /**
     * Never silent: without onGap it is an error, and without onError a line
     * on the console. An erasure is deliberate, so it is not an error.
     * @param {api.Gap} gap
     */
    gap(gap) {
        // After these two, the events begin again.
        this.partial = gap.reason !== 'cursor' && gap.reason !== 'reset';
        this.hand({gap});
        if (this.options.onGap) {
            this.call('onGap', gap);
        } else if (this.queue === null && gap.reason !== 'erased') {
            this.fail(new WeirError('Gap',
                `${this.channel}: events were missed (${gap.reason})`, {gap}));
        }
    }

    /** @param {WeirError} error */
    fail(error) {
        if (this.options.onError) {
            this.call('onError', error);
        } else {
            console.warn(`weir: ${error.message}`);
        }
    }

    /** @param {WeirError | null} error */
    end(error) {
        clearTimeout(this.timer);
        this.detach();
        this.ended = true;
        this.error = error;
        this.reject(error ?? new WeirError('Closed'));
        for (const {resolve, reject} of this.takers.splice(0)) {
            if (error) {
                reject(error);
            } else {
                resolve({value: undefined, done: true});
            }
        }
        if (error) {
            this.fail(error);
        }
    }
}

// A subscription that folds its events into a map. It collects a snapshot
// aside, so that `values` never has only a part of one.
export class LatestFlow extends Flow {
    /** @type {Map<string, unknown>} */
    values = new Map();
    /** @type {Map<string, unknown> | null} */
    #snapshot = new Map();
    #filled = false; // `values` has had a complete snapshot

    /**
     * @param {Weir} client
     * @param {string} channel
     * @param {api.LatestOptions & {filter?: unknown}} options
     */
    constructor(client, channel, options) {
        const {filter, initial, intervalMs, onChange, onLive, onGap, onError,
            onState} = options;

        super(client, channel, {replay: REPLAY_ALL, intervalMs, onGap, onError,
            onState, onChange: onChange || (() => {}),
            onLive: onLive || (() => {})});
        if (filter !== undefined && filter !== null) {
            throw new TypeError('weir: latest() takes no filter: the map ' +
                'would keep values that no longer match');
        }
        checkOptions('latest()', filter === null
            ? {...options, filter: undefined} : options, OPTIONS.latest);
        if (initial !== undefined && initial !== null) {
            this.#continueFrom(initial);
        }
    }

    /** @param {api.ValuesPage} page */
    #continueFrom({events, next}) {
        if (!Array.isArray(events) ||
            typeof next !== 'string' && next !== null) {
            throw new TypeError('weir: the option "initial" of latest() ' +
                'needs "events" and "next": pass the whole result of ' +
                'history(), or toJSON() of a ready latest()');
        }
        this.cursor = next;
        for (const {channel, event, end} of next === null ? [] : events) {
            if (end || event === null) {
                this.#snapshot?.delete(channel);
            } else {
                this.#snapshot?.set(channel, event);
            }
        }
    }

    // While a snapshot arrives, the cursor belongs to it, and not to `values`.
    page() {
        return {
            events:
                [...this.values].map(([channel, event]) => ({channel, event})),
            ...this.#filled && {next: this.#snapshot ? null : this.cursor},
        };
    }

    // A node refuses any intervalMs, also 0, without keep = latest. An ordinary
    // namespace would look the same, until the quiet channels' events expire.
    wish() {
        return {...super.wish(), intervalMs: this.intervalMs};
    }

    accepted() {} // `ready` waits for the snapshot

    /** @param {Message} message */
    event({channel = this.channel, event, cursor, end}) {
        const values = this.#snapshot ?? this.values;
        const value = end ? null : JSON.parse(event);
        const changed = value === null ? values.delete(channel)
            : values.set(channel, value);

        this.cursor = cursor;
        if (changed && this.#snapshot === null) {
            this.call('onChange', this.values, [channel]);
        }
    }

    /** @param {api.Gap} gap */
    gap(gap) {
        if (gap.reason === 'reset' || gap.reason === 'cursor') {
            this.#snapshot = new Map();
        } else {
            super.gap(gap);
        }
    }

    caughtUp() {
        const {values} = this;
        const snapshot = this.#snapshot;

        if (snapshot !== null) {
            const vanished =
                [...values.keys()].filter((channel) => !snapshot.has(channel));

            this.#snapshot = null;
            this.#filled = true;
            vanished.forEach((channel) => values.delete(channel));
            snapshot.forEach((value, channel) => values.set(channel, value));
            this.resolve();
            this.call('onChange', values, [...vanished, ...snapshot.keys()]);
        }
        if (!this.ended) {
            super.caughtUp();
        }
    }
}
