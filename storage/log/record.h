/* SPDX-License-Identifier: Apache-2.0 */
/* A record: one event as bytes on disk. The same bytes travel to peers.
 *
 *     u8   version (1)
 *     u8   channel_len
 *     u16  flags: 1, there is a key; 2, events were here that are gone;
 *                 4, there is an engine's time or a node's version; 8, blank;
 *                 16, erased; 32, the end of a stream
 *     u32  content_len
 *     u64  origin, u64 sequence, u64 predecessor
 *     channel, content
 *     u8   key_len, key: with that flag only
 *     u64  time_ms or version: with that flag only
 *     u64  checksum of everything before it (base/hash)
 *
 * A blank record (base/event/event.h) has no content, and content_len counts
 * the bytes that it lost. Its key is a u64, the key's digest.
 *
 * Integers are little-endian. doc/internals/log-format.md says the same for
 * people.
 *
 * There are two special kinds of stand-in:
 *
 * - A blank one says that older events of its namespaces may still exist. It
 *   replaces expired events, events that flooded a full log, or, with the name
 *   _unread, records that an engine deleted.
 * - One with the channel /_epoch begins an epoch of a partition. The epoch is
 *   in bits 52 to 62 of the partition's sequences. */
#ifndef STORAGE_LOG_RECORD_H
#define STORAGE_LOG_RECORD_H

#include "base/event/event.h"
#include "base/rc.h"

#define RECORD_OVERHEAD_BYTES (8 + 3 * 8 + 8)
#define RECORD_NAME_OFFSET 8 /* origin and sequence */
#define RECORD_NAME_BYTES 16
#define RECORD_HEAD_BYTES 32
#define RECORD_CHECKSUM_BYTES 8

/* What is read from a record without copying; views into the record. */
struct record {
    uint64_t origin;
    uint64_t sequence;
    uint64_t predecessor;
    uint64_t time_ms; /* or the version, as in struct event */
    struct bytes channel;
    struct bytes content;
    struct bytes key;    /* len 0: none */
    uint64_t key_digest; /* this and the next two as in struct event */
    uint32_t removed_bytes;
    enum event_blank blank;
    bool gone;          /* what event_gone_of() (base/event/event.h) is about */
    bool end;           /* as in struct event; a blank record keeps it */
    struct bytes whole; /* the record itself */
};

/* How long the event's record is. */
size_t record_len(const struct event *event);

/* What record_decode() would tell of the event's record; `whole` is empty. */
struct record record_of(const struct event *event);

/* The reverse: a new event with one reference, and without a place. */
struct event *record_event_new(const struct record *record);

/* How long the record is, also of an event. */
size_t record_len_decoded(const struct record *record);

/* The length that it had before it became blank, which windows count. */
size_t record_weight(const struct record *record);

/* event_key_digest() of its key, also if it is blank. */
static inline uint64_t record_key_digest(const struct record *record)
{
    return record->key.len == 0
               ? record->key_digest
               : event_key_digest(record->channel, record->key);
}

#define RECORD_BLANK_BYTES_MAX (RECORD_OVERHEAD_BYTES + UINT8_MAX + 2 * 8)

/* Write the blank form of a record that is no stand-in. Returns a view of it.
 */
struct bytes record_encode_blank(const struct record *record,
                                 enum event_blank blank,
                                 uint8_t out[RECORD_BLANK_BYTES_MAX]);

static inline bool record_has_version(const struct record *record)
{
    return record->time_ms > 0 && !event_is_engine(record->sequence);
}

/* Write record_len() bytes. */
void record_encode(const struct event *event, uint8_t *out);

/* RC_CORRUPT: lengths or checksum do not fit. RC_UNSUPPORTED: whole, but of a
 * version or with flags that this weir does not know. */
[[nodiscard]] int record_decode(struct bytes bytes, struct record *ret);

/* Read only the origin, sequence and predecessor, unchecked. False: the bytes
 * are too short. */
bool record_read_head(struct bytes damaged, struct record *ret);

/* A placeholder (log_placeholder.h) has those three fields and otherwise zeros.
 * It is shorter than any record, so every release takes it for a damaged one.
 */
void record_encode_placeholder(uint64_t origin,
                               uint64_t sequence,
                               uint8_t out[RECORD_OVERHEAD_BYTES]);
bool record_is_placeholder(struct bytes damaged);

/* Whether damaged bytes may have been the record `whole`. Not if they have
 * another length, or still begin as a record does and have neither its name nor
 * its checksum. */
bool record_may_have_been(struct bytes damaged, struct bytes whole);

/* The same for a peer's copy, which may have become blank since. Then only the
 * former length and the head can be compared. A placeholder needs only the same
 * name. */
bool record_may_replace(struct bytes damaged, const struct record *copy);

#endif
