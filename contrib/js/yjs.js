// SPDX-License-Identifier: Apache-2.0
// A Yjs provider with the interface of y-websocket; yjs.d.ts documents it.
// yjs_session.js syncs the document, and yjs_awareness.js shares the cursors.
import {Awareness} from 'y-protocols/awareness';
import {Doc} from 'yjs';
import {checkOptions} from './options.js';
import {Peers} from './yjs_awareness.js';
import {Ledger} from './yjs_ledger.js';
import {Session, USER, closedError} from './yjs_session.js';

/** @import {Weir, WeirError} from './weir.js' */
/** @import {ProviderEvents, ProviderOptions, Status} from './yjs.js' */

const CHANNEL = /^(\/[a-z0-9]([a-z0-9-]{0,48}[a-z0-9])?){2,4}$/i;
const BATCH_MS = 100;
const BATCH_MS_MAX = 60000;
const AUDIT_MS = 5000; // for a document that emits no events at all
const PAGE_EVENTS = ['pagehide', 'visibilitychange'];

// The methods are bound, so that they also work through a proxy such as Vue's.
export class WeirProvider {
    shouldConnect = false;
    wsconnected = false;
    wsconnecting = false;
    synced = false;
    saved = true;
    #weir;
    #options;
    #ownsAwareness;
    #ledger;
    #transacting = false; // a transaction's listeners have not all run
    #existed = false;
    /** @type {string | null | undefined} The user who made the unsaved edits.
     * It is null while that user is unknown, and undefined without edits. */
    #author;
    #destroyed = false;
    /** @type {Status} */
    #status = 'disconnected';
    /** @type {Session | null} */
    #session = null;
    /** @type {(() => void)[]} */
    #cleanups = [];
    /** @type {{resolve(): void, reject(error: Error): void}[]} */
    #flushes = [];
    /** @type {{name: string, listener: Function, once?: true}[]} */
    #listeners = [];

    /**
     * @param {Weir} weir
     * @param {string} channel
     * @param {Doc} doc
     * @param {ProviderOptions} [options]
     */
    constructor(weir, channel, doc, options = {}) {
        checkOptions('new WeirProvider()', options,
            ['connect', 'awareness', 'readOnly', 'batchMs']);
        const {connect = true, awareness, readOnly = false,
            batchMs = BATCH_MS} = options;

        if (typeof weir?.subscribe !== 'function') {
            throw new TypeError('weir: pass a Weir client, not a URL');
        }
        if (!CHANNEL.test(channel)) {
            throw new TypeError('weir: a document needs a channel of 2 to 4 ' +
                'segments, such as /docs/notes; channelSegment() turns any ' +
                'name into a segment');
        }
        if (!(batchMs >= 0)) {
            throw new TypeError('weir: batchMs must be 0 or more');
        }
        if (!(doc instanceof Doc)) {
            console.warn('weir: the document is from another copy of Yjs, so ' +
                'it may lose content; load yjs and weir-client/yjs both with ' +
                'import or both with require()');
        }
        this.#weir = weir;
        this.#ledger = readOnly ? null : new Ledger(doc);
        this.#options = {readOnly, batchMs: Math.min(batchMs, BATCH_MS_MAX)};
        this.#ownsAwareness = !awareness;
        this.roomname = channel;
        this.doc = doc;
        this.awareness = awareness ?? new Awareness(doc);
        this.saved = readOnly || doc.store.clients.size === 0;
        this.#author = this.saved ? undefined : null;
        doc.on('beforeTransaction', this.#onBegin);
        doc.on('afterAllTransactions', this.#onEnd);
        doc.on('update', this.#onUpdate);
        doc.on('destroy', this.destroy);
        if (connect) {
            this.connect();
        }
    }

    connect = () => {
        if (this.shouldConnect || this.#destroyed) {
            return;
        }
        let current = true; // a closed session can still finish a write
        /** @type {import('./yjs_session.js').Listeners} */
        const on = {
            change: () => this.#update(),
            report: (error) => current && this.#report(error),
            lost: (error) => this.#emit('connection-error', [error, this]),
            unsaved: (error) => {
                this.#flushes.splice(0).forEach(({reject}) => reject(error));
                this.#report(error);
            },
            end: (error) => current && this.#end(error),
        };

        this.shouldConnect = true;
        const session = new Session(this.#weir, this, {...this.#options,
            existed: this.#existed, author: () => this.#findAuthor()}, on);
        const peers = new Peers(this.#weir, `${this.roomname}/peers`, this,
            on.report);
        const timer = setInterval(() => this.#audit(), AUDIT_MS);
        const send = () => {
            this.#audit();
            session.finish();
        };

        PAGE_EVENTS.forEach((it) => globalThis.addEventListener?.(it, send));
        this.#session = session;
        this.#cleanups = [
            () => current = false,
            () => PAGE_EVENTS.forEach(
                (it) => globalThis.removeEventListener?.(it, send)),
            () => clearInterval(timer),
            this.#weir.watchState((state, {error}) => state === 'closed'
                ? on.end(error ?? null) : session.interrupted()),
            this.#weir.watchIsolated(on.change),
            () => this.#existed = session.existed,
            () => session.close(),
            () => peers.close(),
        ];
        this.#update();
    };

    disconnect = () => this.#end(null);

    destroy = () => {
        this.#destroyed = true;
        this.#end(null);
        this.doc.off('beforeTransaction', this.#onBegin);
        this.doc.off('afterAllTransactions', this.#onEnd);
        this.doc.off('update', this.#onUpdate);
        this.doc.off('destroy', this.destroy);
        if (this.#ownsAwareness) {
            this.awareness.destroy();
        }
        this.#listeners = [];
    };

    /** @returns {Promise<void>} */
    flush = () => new Promise((resolve, reject) => {
        if (this.#session === null) {
            throw closedError();
        }
        this.#flushes.push({resolve, reject});
        this.#session.hurry();
        // Yjs reports an update only after its transaction and its observers.
        queueMicrotask(() => this.#update());
    });

    /** @type {(name: string, listener: Function) => void} */
    on = (name, listener) => {
        this.off(name, listener);
        this.#listeners.push({name, listener});
    };

    /** @type {(name: string, listener: Function) => void} */
    once = (name, listener) => {
        this.#listeners.push({name, listener, once: true});
    };

    /** @type {(name: string, listener: Function) => void} */
    off = (name, listener) => {
        this.#listeners = this.#listeners
            .filter((it) => it.name !== name || it.listener !== listener);
    };

    /**
     * @param {keyof ProviderEvents} name
     * @param {unknown[]} args
     */
    #emit(name, args) {
        const called = this.#listeners.filter((it) => it.name === name);

        this.#listeners =
            this.#listeners.filter((it) => !it.once || it.name !== name);
        for (const {listener} of called) {
            try {
                listener(...args);
            } catch (error) {
                console.error('weir: a listener failed:', error);
            }
        }
        return called.length > 0;
    }

    /**
     * @param {Uint8Array} update
     * @param {unknown} origin
     */
    #onUpdate = (update, origin) => {
        this.#ledger?.add(update);
        if (origin !== this && !this.#options.readOnly) {
            this.#addEdit(update);
        }
    };

    /** @param {Uint8Array | null} update Null if its content is unknown. */
    #addEdit(update) {
        this.#author ??= null;
        this.#findAuthor();
        this.#session?.add(update);
        this.#setSaved(false);
    }

    // Edits from before the first token belong to that token's user.
    #findAuthor() {
        if (this.#author === null) {
            this.#author = Reflect.get(this.#weir, USER) ?? null;
        }
        return this.#author;
    }

    #onBegin = () => {
        this.#transacting = true;
        queueMicrotask(() => this.#transacting && this.#audit());
    };

    #onEnd = () => {
        this.#transacting = false;
    };

    // Visits every item of the document, so it does not run for each update.
    #audit() {
        this.#transacting = false;
        if (this.#ledger?.takeMissed()) {
            this.#addEdit(null);
        }
    }

    /** @param {boolean} saved */
    #setSaved(saved) {
        this.#author = saved ? undefined : this.#findAuthor();
        if (this.saved !== saved) {
            this.saved = saved;
            this.#emit('saved', [saved]);
        }
    }

    // Any listener may edit or disconnect, so each step reads the state anew.
    #update() {
        const status = this.#session?.status ?? 'disconnected';

        if (this.#status !== status) {
            const lost = this.wsconnected;

            this.#status = status;
            this.wsconnected = status === 'connected';
            this.wsconnecting = status === 'connecting';
            this.#emit('status', [{status}]);
            if (lost) {
                this.#emit('connection-close', [null, this]);
            }
        }
        if (this.#session?.saved && (!this.saved || this.#flushes.length > 0)) {
            this.#audit();
        }
        if (this.#session && !this.#options.readOnly) {
            this.#setSaved(this.#session.saved);
        }
        if (this.synced !== Boolean(this.#session?.synced)) {
            this.synced = !this.synced;
            this.#emit('synced', [this.synced]);
            this.#emit('sync', [this.synced]);
        }
        if (this.synced && this.saved) {
            this.#flushes.splice(0).forEach(({resolve}) => resolve());
        }
    }

    /** @param {WeirError} error */
    #report(error) {
        if (!this.#emit('error', [error])) {
            console.warn(`weir: ${error.message}`);
        }
    }

    /** @param {WeirError | null} error */
    #end(error) {
        this.#audit();
        this.shouldConnect = false;
        this.#session = null;
        this.#flushes.splice(0)
            .forEach(({reject}) => reject(error ?? closedError()));
        this.#cleanups.splice(0).forEach((cleanup) => cleanup());
        this.#update();
        if (error) {
            this.#report(error);
            this.#emit('closed', [{code: 4400, reason: error.message}, this]);
        }
    }
}
