/* SPDX-License-Identifier: Apache-2.0 */
/* Finding an event by its channel and idempotency key: a table of hashes says
 * where it may be, the record there says whether it is. So the table is small,
 * and hashes that are alike by chance do no harm. A record that is damaged
 * while the log is open leaves its entry behind until the next start: its key
 * can no longer be read. */
#include "base/check.h"
#include "base/hash.h"
#include "storage/hold.h"
#include "storage/log/log_state.h"

/* Places that share a hash: at most one for each node, unless chance, a damaged
 * record or an engine's producer has it. The table takes one less, which leaves
 * room for the event that is being linked. */
#define PLACES_MAX 48

#define NAME_BYTES_MAX (1 + 2 * UINT8_MAX)

/* The length in front keeps "a" on "b/c" apart from "a/b" on "c". */
static struct bytes name_of(struct bytes channel,
                            struct bytes key,
                            uint8_t text[NAME_BYTES_MAX])
{
    check(key.len > 0 && key.len <= UINT8_MAX);
    check(channel.len > 0 && channel.len <= UINT8_MAX);
    text[0] = (uint8_t)key.len;
    memcpy(text + 1, key.data, key.len);
    memcpy(text + 1 + key.len, channel.data, channel.len);
    return bytes_of(text, 1 + key.len + channel.len);
}

/* The key is seeded, so nobody can choose channels and keys that are alike. */
static uint64_t hash_of(const struct log *log,
                        struct bytes channel,
                        struct bytes key)
{
    uint8_t text[NAME_BYTES_MAX];

    return hash_seeded(name_of(channel, key, text), log->key_seed);
}

void log_find_add(struct log *log,
                  struct bytes channel,
                  struct bytes key,
                  uint64_t place)
{
    if (key.len > 0 && !log->read_only) {
        uint64_t hash = hash_of(log, channel, key);
        uint64_t others[PLACES_MAX - 1];
        size_t count = key_table_find(&log->keys, hash, others, PLACES_MAX - 1);

        if (count > 0) {
            buffer_u64(&log->shared_hashes, hash);
            buffer_u64(&log->shared_hashes,
                       count == PLACES_MAX - 1 ? place : 0);
        }
        if (count < PLACES_MAX - 1) {
            HOLD(&log->keys_lock);
            key_table_add(&log->keys, hash, place);
        }
    }
}

static void remove_key(struct log *log, uint64_t hash, uint64_t place)
{
    HOLD(&log->keys_lock);

    key_table_remove(&log->keys, hash, place);
}

void log_find_forget(struct log *log,
                     struct bytes channel,
                     struct bytes key,
                     uint64_t place)
{
    if (key.len > 0) {
        remove_key(log, hash_of(log, channel, key), place);
        HOLD(&log->known_lock);
        duplicates_leave(&log->duplicates, place);
    }
}

/* The records that have one hash. */
struct alike {
    size_t count;
    struct alike_record {
        struct duplicates_event event;
        size_t name_len;
        uint8_t name[NAME_BYTES_MAX];
    } records[PLACES_MAX];
};

static bool collect(uint64_t place, const struct record *record, void *context)
{
    struct alike *alike = context;
    struct alike_record *r = &alike->records[alike->count];

    if (record->key.len > 0) {
        r->event =
            (struct duplicates_event){place, record->origin, record->sequence};
        r->name_len = name_of(record->channel, record->key, r->name).len;
        alike->count++;
    }
    return true;
}

/* The records from index `first` on, which is at least 1. */
static void link_equal(struct log *log, const struct alike *alike, size_t first)
{
    HOLD(&log->known_lock);

    for (size_t i = first; i < alike->count; i++) {
        for (size_t k = 0; k < i; k++) {
            const struct alike_record *a = &alike->records[k];
            const struct alike_record *b = &alike->records[i];

            if (bytes_equal(bytes_of(a->name, a->name_len),
                            bytes_of(b->name, b->name_len))) {
                duplicates_link(&log->duplicates, &a->event, &b->event);
                break;
            }
        }
    }
}

/* If the log cannot be read, the hashes stay for the next call. Readers and
 * log_find_key() report that failure. */
void log_find_link(struct log *log)
{
    struct bytes rest = buffer_view(&log->shared_hashes);
    uint64_t hash;
    uint64_t extra; /* a place that is not in the table; 0: none */

    if (rest.len == 0) {
        return;
    }
    while (bytes_take_u64(&rest, &hash) && bytes_take_u64(&rest, &extra)) {
        uint64_t places[PLACES_MAX];
        size_t count = key_table_find(&log->keys, hash, places, PLACES_MAX - 1);
        struct alike alike;

        places[count] = extra;
        count += extra > 0;
        alike.count = 0;
        if (log_read_places(log, places, count, collect, &alike, NULL) != 0) {
            return;
        }
        link_equal(
            log, &alike, extra > 0 && alike.count > 1 ? alike.count - 1 : 1);
    }
    buffer_clear(&log->shared_hashes);
}

bool log_find_any_duplicate(struct log *log)
{
    HOLD(&log->known_lock);

    return duplicates_any(&log->duplicates);
}

bool log_find_is_duplicate(struct log *log,
                           uint64_t place,
                           const struct vector *after)
{
    HOLD(&log->known_lock);

    return duplicates_hidden(
        &log->duplicates, place, &log->visible.vector, after);
}

struct key_search {
    struct bytes channel;
    struct bytes key;
    uint64_t place; /* of the oldest that has both; 0: none yet */
    uint64_t origin;
    uint64_t sequence;
};

/* By names and not by places, so that every node chooses the same. */
static bool is_older(const struct record *record, const struct key_search *than)
{
    return record->sequence != than->sequence
               ? record->sequence < than->sequence
               : record->origin < than->origin;
}

static bool compare(uint64_t place, const struct record *record, void *context)
{
    struct key_search *search = context;

    if (bytes_equal(record->key, search->key) &&
        bytes_equal(record->channel, search->channel) &&
        (search->place == 0 || is_older(record, search))) {
        search->place = place;
        search->origin = record->origin;
        search->sequence = record->sequence;
    }
    return true;
}

static size_t find_places(struct log *log, uint64_t hash, uint64_t *ret)
{
    HOLD(&log->keys_lock);

    return key_table_find(&log->keys, hash, ret, PLACES_MAX);
}

int log_find_key(struct log *log,
                 struct bytes channel,
                 struct bytes key,
                 uint64_t *ret_origin,
                 uint64_t *ret_sequence,
                 struct why *why)
{
    struct key_search search = {.channel = channel, .key = key};
    uint64_t places[PLACES_MAX];
    size_t count = find_places(log, hash_of(log, channel, key), places);
    int rc;

    check(!log->read_only);
    if (count == 0) {
        return RC_NOT_FOUND;
    }
    rc = log_read_places(log, places, count, compare, &search, why);
    if (rc != 0) {
        return rc;
    }
    if (search.place == 0) {
        return RC_NOT_FOUND;
    }
    *ret_origin = search.origin;
    *ret_sequence = search.sequence;
    return 0;
}
