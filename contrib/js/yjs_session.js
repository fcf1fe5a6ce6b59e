// SPDX-License-Identifier: Apache-2.0
// Keeps a Yjs document and its stored records equal, from a provider's
// connect() to its disconnect(): loads it, and batches and retries its edits.
import {WeirError} from './weir.js';
import {Store} from './yjs_store.js';
import {Writer} from './yjs_writer.js';

/** @import {Doc} from 'yjs' */
/** @import {Gap, Meta, State, Weir} from './weir.js' */
/** @import {Status, WeirProvider} from './yjs.js' */
/**
 * @typedef {object} Listeners
 * @property {() => void} change The status, `synced` or `saved` may be new.
 * @property {(error: WeirError) => void} report A failure that is not final.
 * @property {(error: WeirError) => void} unsaved A failure to save.
 * @property {(error: WeirError) => void} lost A connection has failed.
 * @property {(error: WeirError | null) => void} end
 */

const QUEUE_MAX = 500; // beyond it, a comparison finds the unsaved edits
const RETRY_MS = 500; // doubled with each failure, up to:
const RETRY_MS_MAX = 30000;
const EMPTY_MS = 2000; // a node that catches up can briefly lack every record

// The client has this member, and its publish() this option (credentials.js).
export const USER = Symbol.for('weir-client.user');

export const closedError = () =>
    new WeirError('Closed', 'the provider is disconnected');

/** @param {WeirError} error The cause of a timeout names a full quota. */
const reason = (error) =>
    error.cause instanceof WeirError ? error.cause : error;

/**
 * The wait that Retry-After asks for, within the range of setTimeout().
 * @param {any} error
 */
const askedMs = (error) => Math.min(error.retryAfterMs ?? 0, 2 ** 30);

/** @param {Doc} doc */
const hasPending = ({store}) =>
    Boolean(store.pendingStructs ?? store.pendingDs);

export class Session {
    /** @type {Status} */
    status = 'connecting';
    existed; // the provider has seen records of this document
    #weir;
    #provider;
    #options;
    #on;
    #store;
    #writer;
    /** @type {import('./weir.js').Subscription} */
    #subscription;
    #live = false;
    #verified = false; // the namespace has keep = latest
    #verifying = false;
    #closed = false;
    /** @type {Uint8Array[] | null} Unsent edits; null if they are unknown. */
    #queue;
    #writes = 0; // in flight
    #compacting = false;
    #resets = 0;
    #compactAt = 0; // after a failure
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    #timer;
    /** @type {ReturnType<typeof setTimeout> | undefined} */
    #emptyTimer;
    /** @type {Set<() => void>} Each ends the pause before a retry. */
    #pauses = new Set();

    /**
     * @param {Weir} weir
     * @param {WeirProvider} provider
     * @param {{readOnly: boolean, batchMs: number, existed: boolean,
     *     author(): string | null | undefined}} options
     * @param {Listeners} on
     */
    constructor(weir, provider, options, on) {
        this.#weir = weir;
        this.#provider = provider;
        this.#options = options;
        this.#on = on;
        this.#store = new Store(provider.doc, on.report);
        this.#writer = new Writer(this.#store);
        this.existed = options.existed;
        this.#queue = provider.doc.store.clients.size > 0 ? null : [];
        this.#subscription = weir.subscribe(`${provider.roomname}/*`, {
            shallow: true, // without the subdocuments
            onEvent: (value, meta) => this.#onEvent(value, meta),
            onLive: () => this.#onLive(),
            onGap: (gap) => this.#onGap(gap),
            onState: (state, {error}) => this.#onState(state, error ?? null),
            onError: (error) =>
                (this.#subscription?.closed ? on.end : on.report)(error),
        });
    }

    get #loaded() {
        return this.#live && this.#verified;
    }

    get synced() {
        return this.#loaded && !this.#weir.isolated;
    }

    get saved() {
        return this.#queue?.length === 0 && this.#writes === 0;
    }

    /**
     * A write that was sent twice can be stored again at any later time. In a
     * draft, it would overwrite newer edits.
     */
    interrupted() {
        if (this.#writes > 0) {
            this.#writer.retire();
        }
    }

    /** Sends all edits, even if a write is in flight: the page may end. */
    finish() {
        this.#writer.retire();
        this.#send(true);
    }

    close() {
        this.finish();
        this.#stopEmptyTimer();
        this.#closed = true;
        this.#live = false;
        clearTimeout(this.#timer);
        this.#pauses.forEach((end) => end());
        this.#subscription.unsubscribe();
    }

    /**
     * @param {State} state
     * @param {WeirError | null} error
     */
    #onState(state, error) {
        this.#stopEmptyTimer();
        this.#live = false;
        this.status = state === 'open' ? 'connected'
            : state === 'connecting' ? state : 'disconnected';
        this.#on.change();
        if (error) {
            this.#on.lost(error);
        }
    }

    /**
     * @param {any} value
     * @param {Meta} meta
     */
    #onEvent(value, meta) {
        const {roomname} = this.#provider;

        // Without a replay option, only `keep = latest` gives a snapshot.
        this.#verified ||= !this.#live && !this.#verifying;
        if (!this.#store.take(meta.channel.slice(roomname.length + 1), value,
            meta)) {
            this.#erased();
            return;
        }
        this.existed ||= !this.#store.empty;
        if (this.#emptyTimer !== undefined) {
            this.#onLive();
        } else if (this.#loaded) {
            this.#apply();
            if (value !== null && meta.channel.includes(this.#store.writer)) {
                this.#compact(false);
            }
        }
    }

    #erased() {
        this.#live = this.existed = false;
        this.#queue = null;
        this.#on.change();
        this.#on.end(new WeirError('DocumentErased',
            `${this.#provider.roomname} was erased, or has expired because ` +
            'its namespace sets age_max'));
    }

    #stopEmptyTimer() {
        clearTimeout(this.#emptyTimer);
        this.#emptyTimer = undefined;
    }

    // Compaction always leaves a record, so only an erasure takes them all.
    #startEmptyTimer() {
        const {isolated} = this.#weir;

        this.#emptyTimer ??= setTimeout(() => {
            this.#emptyTimer = undefined;
            if (isolated || this.#weir.isolated) {
                this.#onLive();
            } else {
                this.#erased();
            }
        }, EMPTY_MS);
    }

    /** @param {Gap} gap */
    #onGap(gap) {
        if (gap.reason === 'reset' || gap.reason === 'cursor') {
            // After a restore, the nodes can lack edits that this client has.
            this.#stopEmptyTimer();
            this.#live = this.existed = false;
            this.#queue = null;
            this.#resets++;
            this.#store.reset();
            this.#on.change();
        } else if (gap.reason !== 'erased') {
            this.#store.damaged = true;
            this.#on.report(new WeirError('Gap', `${this.#provider.roomname} ` +
                `may lack edits (${gap.reason})`, {gap}));
        }
    }

    async #onLive() {
        if (this.existed && this.#store.empty && !this.#store.damaged) {
            this.#startEmptyTimer();
            return;
        }
        this.#stopEmptyTimer();
        this.#live = true;
        this.status = 'connected';
        this.#pauses.forEach((end) => end());
        if (!this.#verified && !this.#verifying) {
            this.#verifying = true;
            await this.#verify().catch(this.#on.end);
        }
        if (this.#loaded) {
            this.#apply();
            this.#sendNext();
            this.#compact(true);
            this.#on.change();
        }
    }

    // An ordinary namespace would accept a document and lose it later. While it
    // is empty, a client can tell them apart only by the refusal of `before`.
    async #verify() {
        const {roomname} = this.#provider;
        const before = this.#subscription.cursor ?? '';

        this.#verified = await this.#retry(() => this.#weir.history(
            `${roomname}/*`, {before, limit: 1},
        ).then(() => false, (error) => error.status === 400 &&
            error.message.includes('keep = latest') || Promise.reject(error)));
        if (!this.#verified) {
            throw new WeirError('WrongNamespace', 'the namespace of ' +
                `${roomname} needs the setting keep = latest`);
        }
    }

    #apply() {
        const {doc, roomname} = this.#provider;
        const waited = hasPending(doc);

        try {
            this.#store.apply(this.#provider);
        } catch (error) {
            console.error('weir: an observer of the document failed:', error);
        }
        const broken = this.#store.nextBroken();

        if (broken) {
            this.#on.report(new WeirError('Gap', `${roomname} may lack ` +
                `edits: record ${broken.id} has lost parts`));
        }
        // Updates from elsewhere that waited for these get our origin too.
        if (broken || waited && !hasPending(doc)) {
            this.add(null);
            this.#on.change();
        }
    }

    /** @param {Uint8Array | null} update A local edit; null if unknown. */
    add(update) {
        if (update && this.#loaded && this.#queue &&
            this.#queue.length < QUEUE_MAX) {
            this.#queue.push(update);
        } else {
            this.#queue = null;
        }
        queueMicrotask(() => this.#sendNext());
    }

    // An edit after a pause goes out at once. Further ones form a batch.
    #sendNext() {
        if (this.#writes === 0 &&
            (this.#timer === undefined || this.#writer.mustSeal)) {
            this.#send(false);
        }
    }

    /** Ends the wait for the current batch. */
    hurry() {
        clearTimeout(this.#timer);
        this.#timer = undefined;
        this.#sendNext();
    }

    /** @param {boolean} last */
    async #send(last) {
        if (!this.#loaded || this.#options.readOnly ||
            this.#queue?.length === 0 && !this.#writer.mustSeal) {
            return;
        }
        const plain = last || !this.#queue;
        const updates = this.#queue ?? this.#store.missing();

        this.#queue = [];
        if (updates.length > 0 || this.#writer.mustSeal) {
            clearTimeout(this.#timer);
            this.#timer = setTimeout(() => {
                this.#timer = undefined;
                this.#sendNext();
            }, this.#options.batchMs);
            this.#writes++;
            try {
                await this.#writer.write((name, value) => this.#retry(
                    () => this.#publish(name, value)), updates, plain);
            } catch (/** @type {any} */ error) {
                if (this.#closed && error.errorType !== 'Closed') {
                    console.warn('weir: the last write of a disconnected ' +
                        `provider failed: ${error.message}`);
                }
                this.#live = false;
                this.#on.end(error);
                return;
            }
            this.#writes--;
            this.#sendNext();
        }
        this.#on.change();
    }

    /**
     * @param {string} name
     * @param {unknown} value
     */
    async #publish(name, value) {
        /** @type {object} The types of publish() do not list this option. */
        const options = {[USER]: this.#options.author()};

        if (this.#weir.state === 'closed') {
            throw closedError();
        }
        return this.#weir.publish(`${this.#provider.roomname}/${name}`, value,
            options);
    }

    /**
     * Later edits depend on earlier ones, so none can be given up. A refusal
     * can end too, with a new token or a larger quota.
     * @template T
     * @param {() => Promise<T>} request
     * @returns {Promise<T>}
     */
    async #retry(request) {
        for (let ms = RETRY_MS; ; ms = Math.min(2 * ms, RETRY_MS_MAX)) {
            try {
                return await request();
            } catch (/** @type {any} */ error) {
                if (this.#closed || error.errorType === 'UserChanged') {
                    throw error;
                }
                this.interrupted();
                await new Promise((resolve) => {
                    const end = () => {
                        clearTimeout(timer);
                        resolve(this.#pauses.delete(end));
                    };
                    const timer = setTimeout(end,
                        askedMs(error) + ms * (1 + Math.random()) / 2);

                    this.#pauses.add(end);
                    if (this.#live) { // else the status says why
                        this.#on.unsaved(reason(error));
                    }
                });
                if (this.#closed) {
                    throw error;
                }
            }
        }
    }

    /** @param {boolean} joined */
    async #compact(joined) {
        /** @type {import('./yjs_store.js').Publish} */
        const publish = (name, value) => this.#closed
            ? Promise.reject(closedError()) : this.#publish(name, value);
        const resets = this.#resets;

        if (this.#compacting || this.#options.readOnly ||
            Date.now() < this.#compactAt) {
            return;
        }
        this.#compacting = true;
        try {
            while (this.synced && await this.#store.compact(publish, joined)) {
                joined = false;
            }
        } catch (/** @type {any} */ error) {
            // A user who may only read leaves the work to others.
            const denied = /^(Unauthorized|AccessDenied)/.test(error.errorType);

            if (this.#live && !denied) {
                this.#compactAt =
                    Date.now() + Math.max(RETRY_MS_MAX, askedMs(error));
                this.#on.report(reason(error));
            }
        }
        this.#compacting = false;
        // A removal may have reached a restored node that lacks the merge.
        if (resets !== this.#resets) {
            this.add(null);
        }
    }
}
