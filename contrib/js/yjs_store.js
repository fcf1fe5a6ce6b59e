// SPDX-License-Identifier: Apache-2.0
// The stored form of a Yjs document. This comment is its specification.
//
// A document is a set of *records*. A record is one Yjs update in one or more
// values, each on a channel that is never used again. A client removes a record
// only after a newer record that contains it is completely stored. So clients
// need no lock and no common order, and any of them can stop at any point.
//
// A *draft* is a record that its writer overwrites (yjs_writer.js). Others
// leave it alone until that writer has replaced it or has long been gone.
//
// The document is the union of its complete records, applied in any order. An
// update has Yjs's V1 encoding. Its part N, from 0, is the value of
// CHANNEL/y-ID-N, where ID has lower-case letters and digits. The provider
// ignores other channels, apart from CHANNEL/peers. A value has these fields:
//
//     v         the format's version, 1
//     data      up to 128 KB of the update, in base64; it can be empty
//     parts     the number of parts; 1 if absent
//     replaces  in the last part: the IDs of older records whose content is now
//               in this or another complete record
//     draft     true in a draft
//
// Every writer follows these rules:
//
// 1. It writes the parts in order, each after the previous acknowledgement, and
//    removes them in reverse order.
// 2. It removes a complete record only after it has read a complete record that
//    replaces it.
// 3. A record whose upload took over 30 minutes replaces nothing, and its
//    writer writes it again under a new ID.
// 4. It may remove a record that lacks its last part and has not grown for
//    eight days, by the nodes' clocks.
// 5. It never removes a value of another version, and never merges one that it
//    cannot decode.
//
// A draft has one part, and its ID ends in -d. A stored document can also hold
// a copy of a draft, under the ID without -d. The copy has the field `draft`,
// and the same rules apply to it.
//
// 1. A writer drops content from a draft only after another draft or record
//    with that content is acknowledged.
// 2. It stops overwriting its drafts after a day, or when a write may have been
//    sent twice. It replaces them with a record then, and when its page is
//    hidden or it disconnects.
// 3. Others may replace a draft only if it has not changed for eight days. So a
//    page that crashes leaves up to 73 KB for that long.
//
// A compaction that does not fit into the value quota can fill it for
// publishTimeoutMs. Its writer then removes it, and makes only small merges for
// 30 minutes.
import * as Y from 'yjs';
import {WeirError} from './weir.js';

/** @typedef {(name: string, value: unknown) => Promise<unknown>} Publish */
/**
 * @typedef {object} Stored A record, as far as this client has it.
 * @property {string} id
 * @property {number} count The number of parts of the complete record.
 * @property {Map<number, {data: Uint8Array, identifier: string | null}>} parts
 * @property {number} bytes
 * @property {number} first When a node accepted its oldest part.
 * @property {number} last The same for its newest part.
 * @property {string[]} replaces
 * @property {boolean} applied It is complete, and the document contains it.
 * @property {boolean} draft
 * @property {boolean} [broken] It was reported as such.
 */

const VERSION = 1;
const NAME = /^y-([a-z0-9]+(?:-d)?)-(0|[1-9]\d*)$/;
const PART_BYTES = 128 << 10; // fits an event in base64, with `replaces`
const REPLACES_MAX = 1000;
const RECORDS_MIN = 32; // a client compacts at 1 to 2 times as many
const GROWTH = 1.5; // of the records over a snapshot, plus:
const SLACK_BYTES = 64 << 10;
const MEASURE_EVERY = 8; // merges for each measurement of a snapshot's size
const MEASURE_DRAFTS = 256; // the same in writes of drafts
const REMOVALS_IN_FLIGHT = 4; // few, because an edit may wait behind them
const LARGE_RETRY_MS = 30 * 60000; // after a large merge has failed

// Only time tells an abandoned upload from a slow one, or from one that is
// complete across a partition; a cluster forgets a member after seven days. An
// upload stops counting long before any client may remove it. The first two are
// part of the format.
const UPLOAD_MS_MAX = 30 * 60000;
const ABANDONED_MS = 8 * 24 * 60 * 60000;
const ACTIVE_MS = 5 * 60000;

/** @param {number} bound */
const randomBelow = (bound) => Math.floor(Math.random() * bound);

/** @param {Uint8Array} bytes */
function toBase64(bytes) {
    let text = '';

    for (let at = 0; at < bytes.length; at += 4096) {
        text += Reflect.apply(
            String.fromCharCode, null, bytes.subarray(at, at + 4096));
    }
    return btoa(text);
}

/** @param {string} base64 */
function fromBase64(base64) {
    const text = atob(base64);

    return new Uint8Array(text.length).map((_, i) => text.charCodeAt(i));
}

/**
 * A large merge gets an empty part before its last one. If the merge fills a
 * quota, the node refuses that part, while the writer can still undo the rest.
 * @param {Uint8Array} update
 * @param {boolean} merge
 */
function split(update, merge) {
    const pieces = Array.from({length: Math.ceil(update.length / PART_BYTES)},
        (_, i) => update.subarray(i * PART_BYTES, (i + 1) * PART_BYTES));

    if (merge && pieces.length > 1) {
        pieces.splice(-1, 0, new Uint8Array());
    }
    return pieces;
}

/** @param {Stored} record */
function join({parts, bytes}) {
    const update = new Uint8Array(bytes);
    let at = 0;

    for (const [, {data}] of [...parts].sort(([a], [b]) => a - b)) {
        update.set(data, at);
        at += data.length;
    }
    return update;
}

/**
 * Chooses records to merge. A large one waits until the smaller ones add up to
 * its size, so typing rarely rewrites a large document.
 * @param {Stored[]} records
 * @param {number} bytesMax
 */
function smallest(records, bytesMax) {
    const sorted = [...records].sort((a, b) => a.bytes - b.bytes);
    let [count, sum] = [0, 0];

    sorted.slice(0, REPLACES_MAX).forEach(({bytes}, i) => {
        if (bytes <= sum && sum + bytes <= bytesMax) {
            count = i + 1;
        }
        sum += bytes;
    });
    return sorted.slice(0, count);
}

export class Store {
    /** @type {Map<string, Stored>} */
    #records = new Map();
    /** @type {Map<Stored, Uint8Array>} Complete, but not yet applied. */
    #arrived = new Map();
    #written = 0;
    #writtenAt = 0; // a node's time for this client's latest value
    #recordsMax = RECORDS_MIN + randomBelow(RECORDS_MIN); // clients take turns
    #bytesMax = SLACK_BYTES;
    #merges = 0;
    #draftWrites = 0;
    #largeAt = 0; // no large merge starts earlier
    #doc;
    #report;
    // The start of this client's record IDs. Yjs has a secure random source on
    // every platform.
    writer = new Y.Doc().guid.replaceAll('-', '').slice(0, 24);
    damaged = false; // a missing part may exist, and return after a repair
    compacted = false; // at least once, by any client

    /**
     * @param {Y.Doc} doc
     * @param {(error: WeirError) => void} report
     */
    constructor(doc, report) {
        this.#doc = doc;
        this.#report = report;
    }

    get empty() {
        return this.#records.size === 0;
    }

    /**
     * Takes a value or a removal. Returns false if a part of the document was
     * erased or has expired: only that `null` has the value's own identifier.
     * @param {string} name The channel, relative to the document's.
     * @param {any} value
     * @param {import('./weir.js').Meta} meta
     */
    take(name, value, meta) {
        const [, id, index] = NAME.exec(name) ?? [];
        const known = this.#records.get(id)?.parts.get(Number(index));

        if (value === null || meta.end) {
            this.#forget(id, Number(index));
            return !known || known.identifier !== meta.identifier;
        }
        if (known && !value.draft) {
            known.identifier = meta.identifier;
        } else if (id) {
            this.#forget(id, Number(index));
            this.#read(id, () => this.#add(id, Number(index), value, meta));
        }
        return true;
    }

    /** A new snapshot follows, perhaps from a node that is far behind. */
    reset() {
        this.#records.clear();
        this.#writtenAt = 0;
    }

    /**
     * @param {string} id
     * @param {() => void} read
     */
    #read(id, read) {
        try {
            read();
        } catch (cause) {
            this.#report(new WeirError('UnreadableUpdate', `record ${id} is ` +
                'invalid or needs a newer weir-client, so edits may be missing',
            {cause}));
            this.damaged = true;
        }
    }

    /**
     * @param {string} id
     * @param {number} index
     * @param {any} value
     * @param {import('./weir.js').Meta} meta
     */
    #add(id, index, value, {time, identifier}) {
        const {v, parts = 1, data, replaces = [], draft} = value;
        const record = this.#records.get(id) ?? {id, count: parts, bytes: 0,
            parts: new Map(), first: Infinity, last: 0, replaces,
            applied: false, draft: Boolean(draft)};

        if (v !== VERSION || !Number.isInteger(parts) || index >= parts ||
            parts !== record.count || typeof data !== 'string' ||
            !Array.isArray(replaces) || replaces.includes(id)) {
            throw new TypeError(`not a value of format ${VERSION}`);
        }
        const bytes = fromBase64(data);

        this.#records.set(id, record);
        record.parts.set(index, {data: bytes, identifier});
        record.bytes += bytes.length;
        record.first = Math.min(record.first, Number(time));
        record.last = Math.max(record.last, Number(time));
        if (index === parts - 1) {
            record.replaces = replaces;
            this.compacted ||= replaces.length > 0;
        }
        if (id.startsWith(this.writer)) {
            this.#writtenAt = Number(time);
        }
        if (record.parts.size === parts) {
            this.#arrived.set(record, join(record));
        }
    }

    /**
     * @param {string} id
     * @param {number} index
     */
    #forget(id, index) {
        const record = this.#records.get(id);

        if (record) {
            record.bytes -= record.parts.get(index)?.data.length ?? 0;
            if (record.parts.delete(index)) {
                record.applied = false;
            }
            if (record.parts.size === 0) {
                this.#records.delete(id);
            }
        }
    }

    /**
     * Applies the records that have arrived, in one transaction.
     * @param {unknown} origin
     */
    apply(origin) {
        const arrived = this.#arrived;

        if (arrived.size === 0) {
            return;
        }
        this.#arrived = new Map();
        Y.transact(this.#doc, () => arrived.forEach((update, record) =>
            this.#read(record.id, () => {
                Y.applyUpdate(this.#doc, update);
                record.applied = record.parts.size === record.count;
            })), origin, false);
    }

    /**
     * Returns a record that was completed and has lost earlier parts, once. The
     * other side of a very long partition has taken it for abandoned.
     */
    nextBroken() {
        const all = [...this.#records.values()];
        const record = all.find(({id, parts, count, first, broken}) =>
            parts.size < count && parts.has(count - 1) && !broken &&
            all.some((it) => it.last - first > ABANDONED_MS - UPLOAD_MS_MAX) &&
            !all.some((it) => it.replaces.includes(id)));

        return record && Object.assign(record, {broken: true});
    }

    /** The records that no client can have taken for abandoned. */
    #durable() {
        return [...this.#records.values()]
            .filter((it) => it.applied && it.last - it.first <= UPLOAD_MS_MAX);
    }

    /**
     * What the document has and the records lack. A state vector does not show
     * deletions, so this finds out what changes a copy of the stored document.
     * This client's drafts do not count, so that the result can replace them.
     */
    missing() {
        const copy = new Y.Doc({gc: false});
        /** @type {Uint8Array[]} */
        const updates = [];

        copy.transact(() => this.#durable()
            .filter((it) => !it.draft || !it.id.startsWith(this.writer))
            .forEach((it) => Y.applyUpdate(copy, join(it))));
        copy.on('update', (update) => updates.push(update));
        Y.applyUpdate(copy,
            Y.encodeStateAsUpdate(this.#doc, Y.encodeStateVector(copy)));
        copy.destroy();
        return updates;
    }

    newId() {
        return this.writer + (this.#written++).toString(36);
    }

    /**
     * A large deletion makes the next measurement of a snapshot due.
     * @param {Uint8Array} update
     */
    countDeletions(update) {
        Y.decodeUpdate(update).ds.clients.forEach((ranges) =>
            ranges.forEach(({len}) => this.#bytesMax -= GROWTH * len));
    }

    /**
     * Stores or overwrites a draft of this client.
     * @param {Publish} publish
     * @param {string} id
     * @param {Uint8Array} update
     */
    async writeDraft(publish, id, update) {
        const value = {v: VERSION, data: toBase64(update), draft: true};

        if (++this.#draftWrites % MEASURE_DRAFTS === 0) {
            this.#bytesMax = SLACK_BYTES;
        }
        await publish(`y-${id}-0`, value);
    }

    /**
     * Stores an update as a new record.
     * @param {Publish} publish
     * @param {Uint8Array} update
     * @param {string[]} [replaces]
     * @returns {Promise<string>} Its ID.
     */
    async write(publish, update, replaces) {
        const id = this.newId();
        const pieces = split(update, Boolean(replaces));
        const parts = pieces.length;
        const began = Date.now();

        for (let i = 0; i < parts; i++) {
            await publish(`y-${id}-${i}`, {
                v: VERSION,
                data: toBase64(pieces[i]),
                ...parts > 1 && {parts},
                ...i === parts - 1 && {replaces},
            }).catch(async (error) => {
                // Half a merge could keep a quota full. But after a try of the
                // last part, other clients may already rely on the record.
                if (replaces && i < parts - 1) {
                    this.#largeAt = Date.now() + LARGE_RETRY_MS;
                    for (let stored = i - 1; stored >= 0; stored--) {
                        await publish(`y-${id}-${stored}`, null);
                    }
                }
                throw error;
            });
            if (parts > 1 && Math.abs(Date.now() - began) > UPLOAD_MS_MAX) {
                return this.write(publish, update, replaces);
            }
        }
        return id;
    }

    /**
     * Does one step of compaction, and returns whether another may be due. A
     * merge counts once this client has read it back, because a handler can
     * drop an event that the node acknowledges.
     * @param {Publish} publish
     * @param {boolean} finish Also completes other clients' removals.
     */
    async compact(publish, finish) {
        const all = [...this.#records.values()];
        const durable = this.#durable();
        const replaced = new Set(durable.flatMap((it) => it.replaces));
        const due = finish ? replaced : new Set(durable.flatMap(
            (it) => it.id.startsWith(this.writer) ? it.replaces : []));
        const current = all.filter((it) => !replaced.has(it.id));
        const uploads = current.filter((it) => !it.parts.has(it.count - 1));
        // A node that accepts this client's write is not far behind.
        const abandoned = (/** @type {Stored} */ it) =>
            !this.damaged && this.#writtenAt - it.last > ABANDONED_MS;
        const garbage = [
            ...all.filter((it) => due.has(it.id)),
            ...uploads.filter(abandoned),
        ];

        if (garbage.length > 0) {
            await this.#remove(publish, garbage);
            return true;
        }
        const now = all.reduce((time, it) => Math.max(time, it.last), 0);
        // Short visits must not leave half a snapshot each.
        const pauseMs = ACTIVE_MS * uploads.length ** 2;
        const merge = this.#plan(
            current.filter((it) => it.applied && (!it.draft || abandoned(it))),
            Date.now() < this.#largeAt ||
            uploads.some((it) => now - it.last < pauseMs));

        if (merge === null) {
            return false;
        }
        const id = await this.write(publish, merge.update, [...merge.records,
            ...all.filter((it) => replaced.has(it.id))]
            .slice(0, REPLACES_MAX).map((it) => it.id));

        return Boolean(this.#records.get(id)?.applied);
    }

    /**
     * @param {Stored[]} records
     * @param {boolean} busy A large merge may be under way, or has failed.
     * @returns {{update: Uint8Array, records: Stored[]} | null}
     */
    #plan(records, busy) {
        const bytes = records.reduce((sum, it) => sum + it.bytes, 0);
        const many = records.length >= this.#recordsMax;

        // Only a snapshot drops deleted content. A merge keeps it.
        if (!busy && (bytes > this.#bytesMax ||
            many && this.#merges++ % MEASURE_EVERY === 0)) {
            const update = Y.encodeStateAsUpdate(this.#doc);

            this.#bytesMax = GROWTH * update.length + SLACK_BYTES;
            if (bytes > this.#bytesMax || many && bytes <= SLACK_BYTES) {
                return {update, records};
            }
        }
        const few = many ? smallest(records, busy ? PART_BYTES : Infinity) : [];

        return few.length < RECORDS_MIN / 4 ? null
            : {update: Y.mergeUpdates(few.map(join)), records: few};
    }

    /**
     * The last part goes first, so that what an interruption leaves behind
     * looks like an abandoned upload.
     * @param {Publish} publish
     * @param {Stored[]} records
     */
    async #remove(publish, records) {
        const work = async () => {
            while (records.length > 0) {
                // In a random order, two clients share the work.
                const [{id, parts}] =
                    records.splice(randomBelow(records.length), 1);

                while (this.#records.get(id)?.parts === parts) {
                    const index = Math.max(...parts.keys());

                    await publish(`y-${id}-${index}`, null);
                    this.#forget(id, index);
                }
            }
        };

        await Promise.all(Array.from({length: REMOVALS_IN_FLIGHT}, work));
    }
}
