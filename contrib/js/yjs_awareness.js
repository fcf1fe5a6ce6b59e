// SPDX-License-Identifier: Apache-2.0
// Shares Yjs awareness through presence, which needs no publish permission and
// reports departures. A state that presence cannot carry, because it is too
// large or the channel has too many members, is published as an event instead.
import {applyAwarenessUpdate, encodeAwarenessUpdate, removeAwarenessStates}
    from 'y-protocols/awareness';

/** @import {Presence, Weir, WeirError} from './weir.js' */
/** @import {Awareness} from 'y-protocols/awareness' */

const INFO_BYTES_MAX = 1024;
const PUBLISH_MS = 200;

const newVisit = () => Math.floor(Math.random() * 2 ** 31);

export class Peers {
    #weir;
    #awareness;
    #origin;
    #report;
    #subscription;
    /** @type {Set<number>} The clients whose states came from here. */
    #known = new Set();
    /** @type {Set<number> | null} The members; null if there are too many. */
    #listed = new Set();
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    #timer;
    #failing = false;
    // Presence hides a quick reconnect, after which a client needs the large
    // states again. So each connection is a visit with a number of its own.
    #visit = newVisit();
    /** @type {Set<unknown>} */
    #visits = new Set();

    /**
     * @param {Weir} weir
     * @param {string} channel
     * @param {{awareness: Awareness}} provider
     * @param {(error: WeirError) => void} report
     */
    constructor(weir, channel, provider, report) {
        this.#weir = weir;
        this.#awareness = provider.awareness;
        this.#origin = provider;
        this.#report = report;
        this.#subscription = weir.subscribe(channel, {
            replay: {last: 0},
            presence:
                {id: String(this.#awareness.clientID), info: this.#info()},
            onPresence: (presence) => this.#onPresence(presence),
            onEvent: (event) => {
                // A reconnect can replay the state of a client that has left.
                if (this.#listed?.has(event?.client) !== false) {
                    this.#apply(event);
                }
            },
            onGap() {}, // each client repeats its state every 15 seconds
            onState: (state) => {
                if (state === 'waiting') {
                    this.#visit = newVisit();
                    this.#subscription.setInfo(this.#info());
                    this.#remove([...this.#known]);
                }
            },
            onError: report,
        });
        this.#awareness.on('update', this.#onUpdate);
    }

    close() {
        clearTimeout(this.#timer);
        this.#awareness.off('update', this.#onUpdate);
        this.#subscription.unsubscribe();
        this.#remove([...this.#known]);
    }

    #message() {
        const {clientID: client, meta} = this.#awareness;

        return {client, visit: this.#visit, clock: meta.get(client)?.clock ?? 0,
            state: this.#awareness.getLocalState()};
    }

    #fits() {
        return new TextEncoder().encode(JSON.stringify(this.#message()))
            .length <= INFO_BYTES_MAX;
    }

    /** @returns {import('./weir.js').Json} */
    #info() {
        return this.#fits() ? this.#message()
            : {client: this.#awareness.clientID, visit: this.#visit};
    }

    /** @param {{added: number[], updated: number[], removed: number[]}} ids */
    #onUpdate = ({added, updated, removed}) => {
        if (!this.#subscription.closed && [...added, ...updated, ...removed]
            .includes(this.#awareness.clientID)) {
            this.#subscription.setInfo(this.#info());
            this.#publishIfNeeded();
        }
    };

    #publishIfNeeded() {
        if (this.#listed && this.#fits() || this.#subscription.closed) {
            return;
        }
        this.#timer ??= setTimeout(() => {
            this.#timer = undefined;
            this.#weir.publish(this.#subscription.channel, this.#message(),
                {replace: true, rejectFailed: true}).then(() => {
                this.#failing = false;
            }, (error) => {
                if (!this.#failing && !this.#subscription.closed) {
                    this.#failing = true;
                    this.#report(error);
                }
            });
        }, PUBLISH_MS);
    }

    /** @param {Presence} presence */
    #onPresence({members}) {
        /** @type {any[]} */
        const infos = members?.map(({info}) => info) ?? [];
        const listed = members && new Set(infos.map((info) => info?.client));
        const joined = infos.filter((info) => !this.#visits.has(info?.visit));
        const needed = listed ? joined.length > 0 : this.#listed !== null;

        // A new provider for the same document starts its clock again.
        for (const info of joined) {
            const meta = this.#awareness.meta.get(info?.client);

            if (meta && this.#known.has(info.client)) {
                meta.clock = 0;
            }
        }
        this.#listed = listed;
        this.#visits = new Set(infos.map((info) => info?.visit));
        infos.forEach((info) => this.#apply(info));
        this.#remove(
            [...this.#known].filter((it) => listed?.has(it) === false));
        if (needed) {
            this.#publishIfNeeded();
        }
    }

    /** @param {any} message */
    #apply(message) {
        const {client, clock, state} = message ?? {};

        if (![client, clock].every((n) => Number.isSafeInteger(n) && n >= 0) ||
            typeof state !== 'object' || client === this.#awareness.clientID ||
            this.#subscription.closed) {
            return;
        }
        const sender = /** @type {Awareness} */ ({
            meta: new Map([[client, {clock}]]),
            states: new Map([[client, state]]),
        });

        this.#known.add(client);
        applyAwarenessUpdate(this.#awareness,
            encodeAwarenessUpdate(sender, [client]), this.#origin);
    }

    /** @param {number[]} clients */
    #remove(clients) {
        clients.forEach((client) => this.#known.delete(client));
        removeAwarenessStates(this.#awareness, clients, this.#origin);
        // Without its clock, the same state counts again when it returns.
        clients.forEach((client) => this.#awareness.meta.delete(client));
    }
}
