// SPDX-License-Identifier: Apache-2.0
// Chooses where a session stores each batch of edits.
//
// A record takes a new channel, whose removal counts toward the value quota
// while any node is down. So sustained typing goes into three *drafts* of
// growing size, which the writer overwrites. A batch goes into the smallest
// draft that can hold it, its own content and that of the smaller ones. Those
// are free again once that write is acknowledged. A record *seals* the drafts:
// it replaces them, and the writer never uses their channels again.
//
// A writer takes a new channel for about 32 KB of updates. Each visit, or
// return to a hidden tab, takes up to 10 channels, and a new document about 64.
import * as Y from 'yjs';

/** @import {Publish, Store} from './yjs_store.js' */

const DRAFT_BYTES = [512, 4 << 10, 32 << 10];
const PLAIN_BATCHES = 6; // so few take no more channels than drafts would
const DRAFT_MS_MAX = 24 * 60 * 60000; // long before they count as abandoned

export class Writer {
    #store;
    /** @type {{id: string, updates: Uint8Array[]}[]} By size; has holes. */
    #drafts = [];
    #began = 0;
    #retired = false;
    #batches = 0; // since the last seal

    /** @param {Store} store */
    constructor(store) {
        this.#store = store;
    }

    /** The next write seals the drafts, and is due even without edits. */
    get mustSeal() {
        return this.#drafts.length > 0 && (this.#retired ||
            Math.abs(Date.now() - this.#began) > DRAFT_MS_MAX);
    }

    /** The present drafts must not be overwritten again. */
    retire() {
        this.#retired = true;
    }

    /**
     * @param {Publish} publish
     * @param {Uint8Array[]} updates
     * @param {boolean} plain Forces a record. Only such a write may overlap an
     * earlier one.
     */
    async write(publish, updates, plain) {
        const store = this.#store;

        updates.forEach((update) => store.countDeletions(update));
        if (plain || this.mustSeal || ++this.#batches <= PLAIN_BATCHES ||
            !store.compacted) {
            return this.#writeRecord(publish, updates);
        }
        if (this.#drafts.length === 0) {
            this.#began = Date.now();
            this.#retired = false;
        }
        let update = Y.mergeUpdates(updates);

        for (const [i, bytesMax] of DRAFT_BYTES.entries()) {
            update =
                Y.mergeUpdates([update, ...this.#drafts[i]?.updates ?? []]);
            if (update.length <= bytesMax) {
                const id = this.#drafts[i]?.id ?? `${store.newId()}-d`;

                this.#drafts.slice(0, i).forEach((it) => it.updates = []);
                this.#drafts[i] = {id, updates: [update]};
                return store.writeDraft(publish, id, update);
            }
        }
        await store.write(publish, update);
        // Until now, a seal had to include them.
        this.#drafts.forEach((it) => it.updates = []);
    }

    /**
     * @param {Publish} publish
     * @param {Uint8Array[]} updates
     */
    async #writeRecord(publish, updates) {
        const drafts = this.#drafts.splice(0).filter(Boolean);
        const update =
            Y.mergeUpdates([...updates, ...drafts.flatMap((it) => it.updates)]);

        if (drafts.length === 0) {
            await this.#store.write(publish, update);
        } else {
            this.#batches = 0;
            await this.#store.write(publish, update, drafts.map(({id}) => id));
        }
    }
}
