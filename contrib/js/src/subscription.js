// SPDX-License-Identifier: Apache-2.0
// The application's handle on a subscription.
/** @import {Flow} from './flow.js' */
import {utf8Length} from './encoding.js';
import {WeirError, quote} from './errors.js';

const INFO_BYTES_MAX = 1024;

/**
 * @typedef {Record<'end' | 'pause' | 'resume' | 'sendInfo',
 *     (flow: Flow) => void>} Actions
 */

// What subscribe() returns.
export class Subscription {
    #flow;
    #actions;

    /**
     * @param {Flow} flow
     * @param {Actions} actions
     */
    constructor(flow, actions) {
        this.#flow = flow;
        this.#actions = actions;
    }

    get [Symbol.toStringTag]() {
        return 'Subscription'; // as in Weir
    }

    get channel() {
        return this.#flow.channel;
    }

    get ready() {
        return this.#flow.ready;
    }

    get cursor() {
        return this.#flow.cursor;
    }

    get start() {
        return this.#flow.origin;
    }

    get closed() {
        return this.#flow.ended;
    }

    unsubscribe() {
        this.#actions.end(this.#flow);
    }

    /** @param {unknown} info */
    setInfo(info) {
        const flow = this.#flow;
        const text = JSON.stringify(info) ?? '';

        if (flow.ended) {
            return;
        }
        // The server would refuse the whole subscription at the next reconnect.
        if (utf8Length(text) > INFO_BYTES_MAX) {
            flow.fail(new WeirError('InfoTooLarge', `${quote(flow.channel)}: ` +
                `presence info is limited to ${INFO_BYTES_MAX} bytes`));
            return;
        }
        flow.info = {info: text ? JSON.parse(text) : undefined};
        this.#actions.sendInfo(flow);
    }

    // The server keeps what comes meanwhile, as long as its window holds it.
    pause() {
        this.#actions.pause(this.#flow);
    }

    resume() {
        this.#actions.resume(this.#flow);
    }

    // A reader that is slow pauses the subscription instead of filling memory.
    [Symbol.asyncIterator]() {
        const flow = this.#flow;
        const actions = this.#actions;
        const queue = flow.queue ??= [];

        return {
            next() {
                if (queue.length > 0) {
                    const item = queue.shift();

                    if (queue.length === 0 && flow.paused) {
                        actions.resume(flow);
                    }
                    return Promise.resolve({value: item, done: false});
                }
                if (flow.ended) {
                    return flow.error ? Promise.reject(flow.error)
                        : Promise.resolve({value: undefined, done: true});
                }
                return new Promise((resolve, reject) => {
                    flow.takers.push({resolve, reject});
                });
            },
            return() {
                actions.end(flow);
                return Promise.resolve({value: undefined, done: true});
            },
        };
    }
}
