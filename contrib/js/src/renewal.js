// SPDX-License-Identifier: Apache-2.0
// Replaces the credential of an open connection.
/** @import {Context} from './client.js' */
/** @import {Connection} from './connection.js' */
/** @import {PublishQueue} from './publish_queue.js' */
/** @import {Subscriber} from './subscriber.js' */
import {readToken} from './credentials.js';
import {wrap} from './errors.js';

// The apiKey function gets longer than usual, because renew() has one try.
export const RENEW_TIMEOUT_MS = 60000;

export class Renewal {
    #client;
    #queue;
    #subscriber;

    /**
     * @param {Context & {startQueue(): void}} client
     * @param {PublishQueue} queue
     * @param {Subscriber} subscriber
     */
    constructor(client, queue, subscriber) {
        this.#client = client;
        this.#queue = queue;
        this.#subscriber = subscriber;
    }

    /**
     * Later publishes belong to this key's user. A key that is not a JWT may be
     * an error page, so it counts only once a connection uses it.
     * @param {string} key
     */
    noteUser(key) {
        const {user} = readToken(key);

        if (user !== null || key === this.#client.connection()?.key) {
            this.#queue.user = user;
            this.#queue.assign(user);
        }
    }

    /**
     * The current key is still valid, so a failure here ends nothing.
     * @param {Connection} connection
     */
    async renewEarly(connection) {
        const old = connection.key;
        const attempt = ++connection.renewals;

        try {
            const key = await this.#client.credentials.get(
                {defaultMs: RENEW_TIMEOUT_MS});

            if (readToken(old).expiresAt && !readToken(key).expiresAt) {
                throw new Error('the apiKey function returned no JWT');
            }
            if (key !== old && connection.key === old) {
                this.useKey(connection, key);
            }
        } catch (error) {
            if (connection === this.#client.connection()) {
                this.#client.reportRetry(
                    wrap('ApiKeyError', error, {again: true}),
                    {operation: 'renew', attempt});
            }
        }
        connection.planRenewal();
    }

    /**
     * @param {Connection | null} connection
     * @param {string} key
     */
    useKey(connection, key) {
        if (connection !== null && connection === this.#client.connection()) {
            connection.renew(key);
            this.noteUser(key);
            this.#subscriber.renewAll();
        }
    }

    /**
     * Calls `retry` once the connection has a key newer than the refused one,
     * or `apiKey` has returned the same. A new connection retries by itself.
     * @param {string | null} refused
     * @param {() => void} retry
     */
    async refreshKey(refused, retry) {
        const {credentials} = this.#client;
        const connection = this.#client.connection();

        if (connection?.key === refused) {
            connection.refreshing ??= credentials.get().then((key) => {
                if (key !== connection.key) {
                    this.useKey(connection, key);
                }
            }).catch((error) => connection.end(
                wrap('ApiKeyError', error, {again: true}))).finally(() => {
                connection.refreshing = null;
                this.#client.startQueue();
            });
        }
        await connection?.refreshing;
        if (connection === this.#client.connection()) {
            retry();
        }
    }
}
