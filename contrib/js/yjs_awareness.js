// SPDX-License-Identifier: Apache-2.0
// Shares Yjs awareness through presence, which needs no publish permission and
// reports departures. A state that presence cannot carry, because it is too
// large or the channel has too many members, is published as an event instead.
//
// A client chooses its Yjs ID, so a state belongs to the pair of that ID and
// the user that the node has verified. An event names no verified user. It
// counts if its digest is in the member's presence info.
import {applyAwarenessUpdate, encodeAwarenessUpdate, removeAwarenessStates}
    from 'y-protocols/awareness';
import {channelSegment} from './weir.js';

/** @import {Presence, Weir, WeirError} from './weir.js' */
/** @import {Awareness} from 'y-protocols/awareness' */
/**
 * @typedef {object} Peer
 * @property {number} client The ID that it claims.
 * @property {number} id Its ID in the awareness, which differs from `client`
 * while another user claims that too.
 * @property {string | undefined} user
 * @property {any} [info]
 */

const VERSION = 2; // a provider that finds none in a peer uses no drafts
const INFO_BYTES_MAX = 1024;
const PUBLISH_MS = 200;
const EARLY_MAX = 128; // events that wait for their digests

const newVisit = () => Math.floor(Math.random() * 2 ** 31);
const newAlias = () => 2 ** 32 + newVisit(); // Yjs's own IDs have 32 bits

/** @param {any} n */
const isCount = (n) => Number.isSafeInteger(n) && n >= 0;

/**
 * A SHA-256 hash. The keys are sorted, because a handler may reorder them.
 * @param {any} message
 */
const digestOf = ({client, clock, state}) => channelSegment(
    JSON.stringify([client, clock, state], (_, value) =>
        value && typeof value === 'object' && !Array.isArray(value)
            ? Object.fromEntries(
                Object.keys(value).sort().map((key) => [key, value[key]]))
            : value));

/** @param {() => void} change Calls the application's listeners. */
function guarded(change) {
    try {
        change();
    } catch (error) {
        console.error('weir: a listener of the awareness failed:', error);
    }
}

export class Peers {
    #weir;
    #awareness;
    #origin;
    #report;
    #subscription;
    /** @type {Map<string, Peer>} By user and claimed ID. */
    #peers = new Map();
    #listed = true; // false if there are too many members
    /** @type {Map<string, unknown>} */
    #early = new Map();
    #digest = ''; // of the state that was published last
    #publishing = false;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    #timer;
    #failing = false;
    // Presence hides a quick reconnect, after which a client needs the large
    // states again. So each connection is a visit with a number of its own.
    #visit = newVisit();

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
            onEvent: (event) => this.#onEvent(event),
            onGap() {}, // each client repeats its state every 15 seconds
            onState: (state) => {
                if (state === 'waiting') {
                    this.#visit = newVisit();
                    this.#subscription.setInfo(this.#info());
                    this.#remove(() => true);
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
        this.#remove(() => true);
    }

    #message() {
        const {clientID: client, meta} = this.#awareness;

        return {v: VERSION, client, visit: this.#visit,
            clock: meta.get(client)?.clock ?? 0,
            state: this.#awareness.getLocalState()};
    }

    #fits() {
        return new TextEncoder().encode(JSON.stringify(this.#message()))
            .length <= INFO_BYTES_MAX;
    }

    /** @returns {import('./weir.js').Json} */
    #info() {
        return this.#fits() ? this.#message() : {v: VERSION,
            client: this.#awareness.clientID, visit: this.#visit,
            digest: this.#digest};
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
            if (this.#publishing) {
                this.#publishIfNeeded();
            } else if (this.#weir.state === 'open') {
                this.#publish();
            }
        }, PUBLISH_MS);
    }

    async #publish() {
        const message = JSON.parse(JSON.stringify(this.#message()));

        this.#digest = digestOf(message);
        this.#subscription.setInfo(this.#info());
        this.#publishing = true;
        try {
            // With `end`, readers get the event, but it does not stay a value.
            await this.#weir.publish(this.#subscription.channel, message,
                {end: true});
            this.#failing = false;
        } catch (/** @type {any} */ error) {
            if (!this.#failing && !this.#subscription.closed) {
                this.#failing = true;
                this.#report(error);
            }
        }
        this.#publishing = false;
    }

    /** @param {Presence<any>} presence */
    #onPresence({count, members}) {
        // A list with one member for each user lacks the other tabs.
        const providers = (members?.length === count ? members : null)
            ?.filter(({info}) => isCount(info?.client));
        const needed = providers ? this.#list(providers) : this.#listed;

        this.#listed = Boolean(providers);
        if (needed) {
            this.#publishIfNeeded();
        }
    }

    /**
     * Returns whether a visit has begun.
     * @param {NonNullable<Presence<any>['members']>} members
     */
    #list(members) {
        const claims = new Map(members.map((it) => [
            JSON.stringify([it.mode, it.issuer, it.key, it.info.client]), it]));
        const clients = [...claims.values()].map(({info}) => info.client);
        const contested = (/** @type {number} */ client) =>
            clients.indexOf(client) !== clients.lastIndexOf(client);
        let joined = false;

        this.#remove(({id, client}, key) => !claims.has(key) ||
            id !== client && !contested(client) && !this.#taken(client));
        for (const [key, {user, info}] of claims) {
            const peer = this.#peers.get(key) ??
                this.#add(key, info.client, user, contested(info.client));
            const meta = this.#awareness.meta.get(peer.id);

            if (peer.info?.visit !== info.visit) {
                joined = true;
                // A new provider for the same document starts its clock again.
                if (meta && peer.client !== this.#awareness.clientID) {
                    meta.clock = 0;
                }
            }
            peer.info = info;
            this.#apply(peer, this.#early.get(info.digest) ?? info);
        }
        return joined;
    }

    /** @param {any} event Its `user` is verified only if a handler sets it. */
    #onEvent(event) {
        const {client, user} = event ?? {};

        if (!isCount(client)) {
            return;
        }
        if (!this.#listed) { // departures show only as timeouts
            this.#remove(({id}) => !this.#awareness.states.has(id));
        }
        const peers = [...this.#peers.values()].filter((it) =>
            it.client === client && (user === undefined || it.user === user));

        if (!this.#listed) {
            this.#apply(peers[0] ?? this.#add(JSON.stringify([user, client]),
                client, user, false), event);
            return;
        }
        const digest = digestOf(event);

        this.#early.set(digest, event);
        if (this.#early.size > EARLY_MAX) {
            this.#early.delete([...this.#early.keys()][0]);
        }
        peers.filter(({info}) => info.digest === digest)
            .forEach((it) => this.#apply(it, event));
    }

    /** @param {number} id */
    #taken(id) {
        return [...this.#peers.values()].some((it) => it.id === id);
    }

    /**
     * @param {string} key
     * @param {number} client
     * @param {string | undefined} user
     * @param {boolean} contested
     * @returns {Peer}
     */
    #add(key, client, user, contested) {
        const peer = {client, user,
            id: contested || this.#taken(client) ? newAlias() : client};

        this.#peers.set(key, peer);
        return peer;
    }

    /**
     * @param {Peer} peer
     * @param {any} message
     */
    #apply({id, client}, {clock, state}) {
        if (!isCount(clock) || typeof state !== 'object' ||
            client === this.#awareness.clientID || this.#subscription.closed) {
            return;
        }
        const sender = /** @type {Awareness} */ ({
            meta: new Map([[id, {clock}]]),
            states: new Map([[id, state]]),
        });

        guarded(() => applyAwarenessUpdate(this.#awareness,
            encodeAwarenessUpdate(sender, [id]), this.#origin));
    }

    /** @param {(peer: Peer, key: string) => boolean} gone */
    #remove(gone) {
        const entries = [...this.#peers].filter(([key, it]) => gone(it, key));
        const ids = entries.map(([, {id}]) => id)
            .filter((id) => id !== this.#awareness.clientID);

        entries.forEach(([key]) => this.#peers.delete(key));
        guarded(
            () => removeAwarenessStates(this.#awareness, ids, this.#origin));
        // Without its clock, the same state counts again when it returns.
        ids.forEach((id) => this.#awareness.meta.delete(id));
    }
}
