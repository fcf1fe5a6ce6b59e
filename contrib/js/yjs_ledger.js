// SPDX-License-Identifier: Apache-2.0
// Finds changes of a Yjs document for which a provider got no `update` event.
// When a listener throws, Yjs skips the listeners after it, and emits no update
// for any later transaction of that document either.
import * as Y from 'yjs';

const DELETE_SETS_MAX = 500; // more are merged

export class Ledger {
    #doc;
    #clocks;
    #deleteSets;

    /** @param {Y.Doc} doc Its present content counts as reported. */
    constructor(doc) {
        const {sv, ds} = Y.snapshot(doc);

        this.#doc = doc;
        this.#clocks = sv;
        this.#deleteSets = [ds];
    }

    /** @param {Uint8Array} update That of an event, whatever its origin. */
    add(update) {
        const {structs, ds} = Y.decodeUpdate(update);

        for (const struct of structs) {
            const {id: {client, clock}, length: len} = struct;
            const known = this.#clocks.get(client) ?? 0;

            if (clock <= known) {
                this.#clocks.set(client, Math.max(known, clock + len));
            }
            // Content that arrives already collected is in no delete set.
            if (struct instanceof Y.GC) {
                const ranges = ds.clients.get(client) ?? [];

                ranges.push({clock, len});
                ds.clients.set(client, ranges);
            }
        }
        if (this.#deleteSets.push(ds) > DELETE_SETS_MAX) {
            this.#deleteSets = [Y.mergeDeleteSets(this.#deleteSets)];
        }
    }

    /** Returns whether a change since the previous call had no event. */
    takeMissed() {
        const actual = Y.snapshot(this.#doc);
        const reported =
            Y.createSnapshot(Y.mergeDeleteSets(this.#deleteSets), this.#clocks);

        this.#clocks = actual.sv;
        this.#deleteSets = [actual.ds];
        return !Y.equalSnapshots(actual, reported);
    }
}
