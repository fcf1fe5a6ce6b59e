// SPDX-License-Identifier: Apache-2.0
// The subscription protocol: what a client sends for its flows, and how it
// handles each response.
/** @import * as api from '../weir.js' */
/** @import {Context} from './client.js' */
/** @import {Connection, Message} from './connection.js' */
/** @import {Flow} from './flow.js' */
/** @import {Referral} from './routing.js' */
import {explainSize, readToken} from './credentials.js';
import {BUSY_ERRORS, WeirError, explain} from './errors.js';
import {LatestFlow} from './flow.js';
import {isReferral} from './routing.js';
import {RETRY_MS} from './time.js';

const INFO_MS = 100; // a node reports presence no more often
const QUEUE_MAX = 1000; // events that an iterator has not taken yet
const HANDLER_FAILED = 'Unable to process request'; // neither yes nor no
const RENEW_LATER =
    /^The onSubscribe handler is unavailable|user_subscribes_per_minute$/;
const CURSOR_ERRORS = ['UnknownCursorError', 'InvalidCursorError'];
const NAMESPACE_CHANGED = /has changed: subscribe again$/;

/**
 * @typedef {object} SubscriberClient
 * @property {() => boolean} isHome It is not a client for another cell.
 * @property {(flow: Flow) => boolean} owns
 * @property {(flow: Flow, error: WeirError | null) => void} end
 * @property {(flow: Flow, error: Referral) => void} referred
 */

export class Subscriber {
    #client;
    /** @type {Map<string | null, Flow>} Those that the server was asked for. */
    #byId = new Map();
    #lastId = 0;

    /** @param {Context & SubscriberClient} client */
    constructor(client) {
        this.#client = client;
    }

    // A flow has an id only while the client has a connection.
    get #connection() {
        return /** @type {Connection} */ (this.#client.connection());
    }

    get caughtUp() {
        return [...this.#byId.values()]
            .every((flow) => flow.active && !flow.replaying);
    }

    disconnected() {
        this.#byId.clear();
    }

    renewAll() {
        this.#byId.forEach((flow) => this.#renew(flow));
    }

    /**
     * @param {Message} message
     * @returns {boolean} Whether the message was for a subscription.
     */
    take(message) {
        const flow = this.#byId.get(message.id);

        if (flow === undefined) {
            return false;
        }
        this.#takeForFlow(flow, message);
        if (message.type === 'subscribe_success') {
            flow.failures = 0;
            flow.infoPending = false;
            this.sendInfo(flow);
        }
        return true;
    }

    /**
     * @param {Flow} flow
     * @param {Message} message
     */
    #takeForFlow(flow, message) {
        switch (message.type) {
        case 'data':
        case 'events':
            this.#deliver(flow, message);
            break;
        case 'gap':
            flow.skip(message);
            // A node sends `live` once for each subscribe, and nothing else
            // marks the end of the new snapshot.
            if (message.reason === 'reset' && flow.live) {
                this.forget(flow);
                this.subscribe(flow);
            }
            break;
        case 'live':
            flow.caughtUp();
            break;
        case 'progress':
            flow.cursor = message.cursor;
            break;
        case 'end':
            flow.cursor = message.cursor;
            this.#finish(flow, message.empty ? 'empty' : message.reason);
            break;
        case 'broadcast_error':
            flow.fail(WeirError.from(message.errors));
            break;
        case 'subscribe_success':
            // AWS ignores a filter, and would deliver every event.
            if (!flow.active && flow.filter && message.filter !== true) {
                this.#client.end(flow, new WeirError('FilterUnsupported',
                    `${flow.channel}: the server does not support filters`));
                break;
            }
            if (!flow.active) {
                this.#subscribed(flow, message.cursor ?? null);
            }
            if (message.presence) {
                flow.presence(message.presence);
            }
            break;
        case 'presence':
            flow.presence(message);
            break;
        case 'subscribe_error':
            this.#refused(flow,
                explain(WeirError.from(message.errors), flow.channel));
            break;
        case 'error':
            this.#client.end(flow, WeirError.from(message.errors));
            break;
        }
    }

    /** @param {Flow} flow */
    subscribe(flow) {
        if (this.#client.connection()?.open && !flow.ended && !flow.paused &&
            flow.id === null && this.#client.owns(flow) &&
            flow.timer === undefined) {
            const id = `s${++this.#lastId}`;

            flow.id = id;
            flow.sentInfo = flow.info;
            flow.key = flow.firstKey = this.#connection.key;
            flow.active = flow.renewed = flow.live = false;
            flow.replaying =
                this.#connection.windowBytes > 0 && 'replay' in flow.start();
            this.#byId.set(id, flow);
            this.#connection.send({type: 'subscribe', id,
                channel: flow.channel, ...flow.start(), ...flow.wish(),
                authorization: this.#connection.authorization});
        }
    }

    /**
     * connection_init renews subscriptions only where the server can read their
     * permissions from the key. An authorizer must be asked about each channel.
     * @param {Flow} flow
     */
    #renew(flow, again = false) {
        const {key, authorization} = this.#connection;

        // A server without cursors, such as AWS's, has no renewal either.
        if (flow.active && (again || flow.key !== key) &&
            authorization.authorization && flow.origin !== null) {
            flow.key = key;
            flow.renewed = true;
            this.#connection.send({type: 'subscribe', id: flow.id,
                channel: flow.channel, cursor: true, authorization});
        }
    }

    /**
     * A repeated subscribe changes the member's info. AWS has no presence.
     * @param {Flow} flow
     */
    sendInfo(flow) {
        if (flow.id === null || !flow.active || flow.info === flow.sentInfo ||
            flow.infoPending || flow.infoTimer !== undefined ||
            !this.#connection.windowBytes) {
            return;
        }
        flow.renewed = true;
        flow.sentInfo = flow.info;
        flow.infoPending = true;
        flow.infoTimer = setTimeout(() => {
            flow.infoTimer = undefined;
            this.sendInfo(flow);
        }, INFO_MS);
        this.#connection.send({type: 'subscribe', id: flow.id,
            channel: flow.channel, cursor: true,
            authorization: this.#connection.authorization,
            presence: {...flow.member(), watch: false}});
    }

    /** @param {Flow} flow */
    forget(flow) {
        if (this.#byId.delete(flow.id)) {
            this.#client.connection()?.send({type: 'unsubscribe', id: flow.id});
        }
        flow.detach();
    }

    /**
     * The last event ends the subscription, without a wait for the `end`
     * message: after a reconnect in between, it would read the next stream.
     * @param {Flow} flow
     * @param {Message} message
     */
    #deliver(flow, message) {
        flow.event(message);
        if (message.end && flow.options.until) {
            this.#finish(flow, 'finished');
        } else if (flow.queue && flow.queue.length >= QUEUE_MAX &&
            flow.cursor !== null) {
            this.pause(flow);
        }
    }

    /**
     * @param {Flow} flow
     * @param {api.End['reason']} reason
     */
    #finish(flow, reason) {
        // The server ends the subscription itself, but a renewal that arrives
        // after that opens another one.
        if (!flow.renewed) {
            this.#byId.delete(flow.id);
            flow.id = null;
        }
        if (!flow.ended) {
            flow.caughtUp();
        }
        // A listener may have unsubscribed.
        if (!flow.ended) {
            this.#client.end(flow, null);
            if (flow.options.onEnd) {
                flow.call('onEnd', {reason: reason === 'finished' &&
                    flow.partial ? 'incomplete' : reason});
            }
        }
    }

    /** @param {Flow} flow */
    pause(flow) {
        flow.paused = true;
        this.forget(flow);
    }

    /** @param {Flow} flow */
    resume(flow) {
        if (flow.paused && !flow.ended) {
            flow.paused = false;
            this.subscribe(flow);
        }
    }

    /**
     * @param {Flow} flow
     * @param {string | null} cursor
     */
    #subscribed(flow, cursor) {
        // A server without cursors, such as AWS's, cannot resume.
        const blind = flow.began && flow.cursor === null && cursor === null;

        if (!flow.began) {
            flow.origin = cursor;
        }
        if (this.#client.isHome()) {
            flow.route = null;
        } else if (flow.route) {
            flow.route.hops = 0;
        }
        flow.refusals = 0;
        flow.began = flow.active = true;
        flow.retries = 0;
        flow.warned = false;
        flow.cursor = cursor;
        this.#renew(flow);
        flow.accepted();
        if (blind) {
            flow.gap({reason: 'no-replay', from: null, to: null});
        }
    }

    /**
     * @param {Flow} flow
     * @param {WeirError} error
     */
    #refused(flow, error) {
        // A failed renewal leaves the subscription open on the server.
        if (!flow.renewed) {
            this.#byId.delete(flow.id);
        } else if (error.errorType === 'DuplicatedOperationError') {
            return; // the server needed no renewal
        } else if (RENEW_LATER.test(error.message) &&
            readToken(flow.firstKey).user === this.#connection.user) {
            this.#retryLater(flow, error, () => {
                flow.sentInfo = null;
                flow.infoPending = false;
                this.sendInfo(flow);
                this.#renew(flow, !flow.infoPending);
            });
            return;
        }
        this.forget(flow);
        if (isReferral(error, this.#client.options)) {
            this.#client.referred(flow, error);
            return;
        }
        // Under the new settings, other events may be the values.
        if (flow instanceof LatestFlow &&
            NAMESPACE_CHANGED.test(error.message)) {
            flow.restart(error);
        }
        // A map that starts from a page has a cursor before it has begun.
        if (!CURSOR_ERRORS.includes(error.errorType) ||
            !flow.began && flow.cursor === null) {
            this.#subscribeFailed(flow, error);
            return;
        }
        // Another server may know it; this one may only be behind.
        if (error.errorType === 'UnknownCursorError' &&
            ++flow.refusals < this.#client.urls().length) {
            error.elsewhere = true;
            this.#connection.end(error);
            return;
        }
        flow.restart(error);
        this.subscribe(flow);
    }

    /**
     * @param {Flow} flow
     * @param {WeirError} error
     */
    #subscribeFailed(flow, error) {
        if (this.#client.credentials.mayRetry(flow, error)) {
            this.#client.refreshKey(flow.key, () => this.subscribe(flow));
            return;
        }
        if (!BUSY_ERRORS.includes(error.errorType) &&
            !(flow.began && error.message === HANDLER_FAILED)) {
            this.#client.end(flow, explainSize(error, flow.key));
            return;
        }
        flow.retries = 0; // the fresh key may expire during the outage
        this.#retryLater(flow, error, () => this.subscribe(flow));
    }

    /**
     * @param {Flow} flow
     * @param {WeirError} error
     * @param {() => void} retry
     */
    #retryLater(flow, error, retry) {
        clearTimeout(flow.retryTimer);
        flow.retryTimer =
            setTimeout(retry, this.#client.random() * RETRY_MS * 4);
        this.#client.reportRetry(error, {operation: 'subscribe',
            channel: flow.channel, attempt: ++flow.failures});
    }
}
