// SPDX-License-Identifier: Apache-2.0
// Sends publishes on a WebSocket, and retries them.
/** @import * as api from '../weir.js' */
/** @import {Context} from './client.js' */
/** @import {Connection, Message} from './connection.js' */
/** @import {Lookup, Publish} from './lane.js' */
/** @import {PublishBody} from './publisher.js' */
import {USER, explainSize, readToken} from './credentials.js';
import {utf8Length} from './encoding.js';
import {BUSY_ERRORS, EXPIRED, WeirError, explain, userChanged}
    from './errors.js';
import {Fifo, Lane, ORDERED, REPLACEABLE} from './lane.js';
import {dropped} from './publisher.js';
import {SendWindow} from './send_window.js';
import {FAST_MS, RETRY_MS, later} from './time.js';

const LOOKUP_MS = 2000; // too short for a user to log in
const LOOKUPS_AT_ONCE = 3; // then one in each LOOKUP_MS
const ENVELOPE_BYTES = 384; // a publish's type, id, chain and host, at most

// Holds WebSocket publishes until they settle, and sends them in call order.
// Those with `replace`, and those of a channel that waits after a refusal, keep
// only the order of their channel.
export class PublishQueue {
    #client;
    /** @type {Map<string, Lane>} */
    #lanes = new Map();
    /** @type {Set<Publish>} */
    #all = new Set();
    /** @type {Fifo<Publish>} Those that await their turn in the call order. */
    #ordered = new Fifo();
    /** @type {Fifo<Lane>[]} Lanes that can send any other, by its kind. */
    #ready = [new Fifo(), new Fifo()];
    #turn = ORDERED;
    /** @type {Connection | null} */
    #connection = null;
    /** @type {SendWindow | null} */
    #window = null;
    #refusing = false; // the server has refused a publish instead of pacing it
    #lastId = 0;
    /** @type {Lookup | undefined} */
    #lookup;
    #nextLookupAt = 0;
    /** @type {string | null} The owner of new publishes. */
    user = null;

    /** @param {Context & {keyError(): WeirError | null}} client */
    constructor(client) {
        this.#client = client;
    }

    get empty() {
        return this.#lanes.size === 0;
    }

    /**
     * @param {PublishBody} body
     * @param {boolean} replace
     * @returns {Promise<api.PublishResult>}
     */
    add(body, replace) {
        // The slashes at both ends are optional.
        const name = String(body.channel).replace(/^\/|\/$/g, '');
        const lane = this.#lanes.get(name) ?? new Lane(name);

        return new Promise((resolve, reject) => {
            /** @type {Publish} */
            const publish = {body, lane, replace, resolve, reject,
                bytes: utf8Length(JSON.stringify(body)) + ENVELOPE_BYTES,
                user: body[USER] ?? this.user,
                calledAt: Date.now(), failures: 0, retries: 0,
                timer: later(() => this.#timeOut(publish),
                    this.#client.options.publishTimeoutMs || Infinity)};
            const replaced = replace && lane.replaceable;

            this.#lanes.set(name, lane);
            this.#all.add(publish);
            lane.all.add(publish);
            lane.unsent.add(publish);
            if (replaced && !lane.inFlight.has(replaced)) {
                this.#settle(replaced, null);
            }
            if (replace) {
                lane.replaceable = publish;
            } else {
                this.#ordered.add(publish);
            }
            this.#advance(lane);
            if (this.#connection === null || this.#connection.refreshing) {
                this.#lookUp([publish]);
            }
        });
    }

    /**
     * The application may have changed users without telling the client, so
     * this asks the apiKey function whose these new publishes are. If that
     * fails, they keep their owner, and the next connect reports the failure.
     * @param {Publish[]} publishes
     */
    async #lookUp(publishes) {
        const now = Date.now();
        const before = this.user;
        const due = before !== null && publishes.length > 0 &&
            now >= this.#nextLookupAt;
        /** @type {Lookup | undefined} */
        const lookup = due ? {before} : this.#lookup;

        publishes.filter(({user, body}) =>
            user === lookup?.before && !body[USER])
            .forEach((publish) => publish.lookup ??= lookup);
        if (due && lookup) {
            this.#lookup = lookup;
            this.#nextLookupAt = LOOKUP_MS + Math.max(this.#nextLookupAt,
                now - (LOOKUPS_AT_ONCE - 1) * LOOKUP_MS);
            lookup.user = readToken(await this.#client.credentials
                .get({own: true, ms: LOOKUP_MS}).catch(() => '')).user;
            this.#send();
        }
    }

    /**
     * Gives the publishes without a known owner to this user.
     * @param {string | null} user
     */
    assign(user) {
        this.#lookup = undefined; // the client has asked again since
        for (const publish of this.#all) {
            publish.user ??= user;
        }
    }

    /** @param {Connection} connection */
    connected(connection) {
        if (connection !== this.#connection) {
            this.#connection = connection;
            this.#window = new SendWindow(connection);
            this.#refusing = false;
        }
        this.#lanes.forEach((lane) => this.#schedule(lane));
        this.#send();
    }

    disconnected() {
        this.#connection = this.#window = null;
        for (const publish of this.#all) {
            if (publish.replace) {
                this.#settle(publish, null);
            } else if (publish.lane.inFlight.has(publish) &&
                !publish.body.idempotencyKeys) {
                // Without keys, a second try could store the events twice.
                this.#settle(publish, new WeirError('ConnectionLost',
                    'the connection closed before the response arrived'));
            }
        }
        for (const lane of this.#lanes.values()) {
            lane.inFlight.clear();
            lane.refused.clear();
            lane.unsent = new Fifo(lane.all);
        }
        this.#ordered = new Fifo(this.#all);
    }

    // A program may publish a burst and close without waiting for responses.
    flush() {
        this.#send(!this.#window?.paced);
    }

    /** @param {WeirError} error */
    rejectAll(error) {
        this.#connection = this.#window = null;
        for (const publish of this.#all) {
            this.#settle(publish, publish.replace ? null : error);
        }
    }

    /** @param {string} [limit] The setting that the node names. */
    delayed(limit = 'limits.connection_publishes_per_second, or another') {
        this.#window?.shrink();
        this.#client.reporter.warn('paced',
            `the node is delaying publishes because of a limit (${limit})`);
    }

    /** @param {Message} response */
    take({type, id, successful, failed, end, errors}) {
        const connection = this.#connection;
        const flight = this.#window?.remove(id);

        // It may have timed out.
        if (connection &&
            flight?.publish.lane.inFlight.delete(flight.publish)) {
            const {publish, key} = flight;

            connection.cork(); // responses come in bursts
            if (type === 'publish_success') {
                const {lane} = publish;

                // The refusals are over, so the rest need not go one at a time.
                if (connection.windowBytes && lane.refused.has(publish)) {
                    lane.refused.clear();
                    lane.unsent = new Fifo(lane.all);
                }
                this.#settle(publish, null,
                    {successful, failed, ...end === false && {end}});
            } else if (type === 'publish_error') {
                this.#refused(connection, publish, key, WeirError.from(errors));
            } else {
                this.#settle(publish, WeirError.from(errors));
            }
        }
        this.#send();
    }

    /**
     * @param {Publish} publish
     * @param {WeirError | null} error
     * @param {api.PublishResult & {end?: false}} result
     */
    #settle(publish, error, result = dropped()) {
        const {lane} = publish;

        clearTimeout(publish.timer);
        this.#all.delete(publish);
        this.#ordered.delete(publish);
        [lane.all, lane.unsent, lane.inFlight, lane.refused]
            .forEach((set) => set.delete(publish));
        if (lane.replaceable === publish) {
            lane.replaceable = null;
        }
        if (lane.all.size === 0) {
            clearTimeout(lane.timer);
            this.#lanes.delete(lane.name);
        }
        this.#schedule(lane);
        if (error) {
            publish.reject(explain(error, publish.body.channel));
        } else {
            publish.resolve(result);
        }
    }

    /** @param {Publish} publish */
    #timeOut(publish) {
        this.#settle(publish, publish.replace ? null
            : this.#client.keyError() ?? new WeirError('PublishTimeout',
                'no response; the outcome is unknown', {cause: publish.error}));
        this.#send();
    }

    /**
     * @param {Connection} connection
     * @param {Publish} publish
     * @param {string} key
     * @param {WeirError} error
     */
    #refused(connection, publish, key, error) {
        const {credentials, reporter, random, refreshKey} = this.#client;
        const {lane, body: {channel, idempotencyKeys}} = publish;
        const busy = BUSY_ERRORS.includes(error.errorType) && idempotencyKeys;
        const behind = error.errorType === 'ChainBrokenError'; // not stored

        if (!busy && !behind && !credentials.mayRetry(publish, error)) {
            this.#settle(publish, explainSize(error, key));
            return;
        }
        lane.refused.add(publish);
        if (error.errorType === 'LimitExceededError' &&
            !connection.windowBytes) {
            this.#refusing = true;
            this.#window?.shrink();
        }
        if (publish.replace && publish !== lane.replaceable) {
            this.#settle(publish, null);
        }
        if (behind) {
            this.#schedule(lane);
            return;
        }
        if (!busy) {
            const current = key === connection.key &&
                !connection.refreshing;

            refreshKey(key, () => this.#advance(lane));
            // The channel may be the next user's own.
            if (current && !EXPIRED.test(error.message)) {
                this.#lookUp([...this.#all].filter(({calledAt}) => calledAt >=
                    Math.max(publish.calledAt, Date.now() - FAST_MS)));
            }
            return;
        }
        publish.error = error;
        publish.retries = 0; // the fresh key may expire during the outage
        if (lane.all.size > 0) {
            lane.timer ??= setTimeout(() => {
                lane.timer = undefined;
                this.#advance(lane);
            }, random() * RETRY_MS * 2);
        }
        reporter.retry(error,
            {operation: 'publish', channel, attempt: ++publish.failures});
    }

    /** @param {Lane} lane */
    #advance(lane) {
        this.#schedule(lane);
        this.#send();
    }

    /** @param {Lane} lane */
    #next(lane) {
        return this.#connection && this.#window
            ? lane.next(this.#connection, this.#refusing && this.#window.paced)
            : undefined;
    }

    /** @param {Lane} lane */
    #schedule(lane) {
        const next = this.#next(lane);
        const kind = next && !this.#ordered.has(next) &&
            (next.replace ? REPLACEABLE : ORDERED);

        this.#ready.forEach((lanes, index) =>
            index === kind ? lanes.add(lane) : lanes.delete(lane));
    }

    /**
     * @param {number} kind
     * @returns {Publish | undefined} The one whose turn it is, if it may go.
     */
    #first(kind) {
        for (const lanes = this.#ready[kind]; lanes.first;) {
            const next = this.#next(lanes.first);

            if (next) {
                return next;
            }
            lanes.delete(lanes.first);
        }
        while (kind === ORDERED && this.#ordered.first) {
            const {first} = this.#ordered;

            if (first.lane.refused.size === 0) {
                return this.#next(first.lane);
            }
            this.#ordered.delete(first);
        }
        return undefined;
    }

    /** @param {boolean} [all] As much as the node reads. */
    #send(all) {
        for (let idle = 0; this.#connection && this.#window && idle < 2;
            idle++) {
            const kind = this.#turn;
            const publish = this.#first(kind);

            if (publish && (all || this.#window.admits(kind, publish))) {
                if (!this.#transmit(publish, kind, this.#connection,
                    this.#window)) {
                    return; // a large one keeps its turn until there is room
                }
                this.#ready[kind].delete(publish.lane);
                this.#schedule(publish.lane);
                idle = -1;
            }
            this.#turn = 1 - kind;
        }
    }

    /**
     * @param {Publish} publish
     * @param {number} kind
     * @param {Connection} connection
     * @param {SendWindow} sendWindow
     * @returns {boolean} False if it must wait.
     */
    #transmit(publish, kind, connection, sendWindow) {
        const {lane, body, user, lookup} = publish;
        const {key} = connection;
        const authorization =
            connection.authorizationOf(lookup?.user ?? user) ??
            connection.authorizationOf(user);
        const undecided = lookup && lookup.user === undefined &&
            user !== connection.user;
        const bytes = publish.bytes + String(key).length;

        if (undecided || !sendWindow.fits(bytes)) {
            return false;
        }
        if (authorization === undefined) {
            this.#settle(publish, publish.replace ? null : userChanged());
            return true;
        }
        const id = `p${++this.#lastId}`;

        this.#ordered.delete(publish);
        lane.key = key;
        if (lane.inFlight.size === 0) {
            lane.chain = this.#lastId;
        }
        lane.unsent.delete(publish);
        lane.inFlight.add(publish);
        sendWindow.add(id, {publish, kind, bytes, key, sentAt: Date.now()});
        connection.send({type: 'publish', id, ...body, authorization,
            chain: connection.windowBytes ? lane.chain : undefined});
        return true;
    }
}
