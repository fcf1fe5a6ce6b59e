/* SPDX-License-Identifier: Apache-2.0 */
/* Finding an event by its channel and idempotency key: a table of hashes says
 * where it may be, the record there says whether it is. So the table is small,
 * and hashes that are alike by chance do no harm. A record that is damaged
 * while the log is open leaves its entry behind until the next start: its key
 * can no longer be read. */
#include "base/check.h"
#include "base/splitmix.h"
#include "storage/hold.h"
#include "storage/index/index_window.h"
#include "storage/log/log_retries.h"
#include "storage/log/log_state.h"

/* Places that share a hash: at most one for each node, unless chance, a damaged
 * record or an engine's producer has it. The table takes one less, which leaves
 * room for the event that is being linked. */
#define PLACES_MAX 48

/* The seed is secret, so nobody can choose channels and keys that are alike. */
static uint64_t hash_of(const struct log *log, uint64_t digest)
{
    uint64_t state = digest ^ log->keys.seed;

    return splitmix_next(&state);
}

void log_find_add(struct log *log, uint64_t digest, uint64_t place)
{
    if (digest != 0 && !log->read_only) {
        uint64_t hash = hash_of(log, digest);
        uint64_t others[PLACES_MAX - 1];
        size_t count =
            key_table_find(&log->keys.table, hash, others, PLACES_MAX - 1);

        if (count > 0) {
            buffer_u64(&log->keys.shared_hashes, hash);
            buffer_u64(&log->keys.shared_hashes,
                       count == PLACES_MAX - 1 ? place : 0);
        }
        if (count < PLACES_MAX - 1) {
            HOLD(&log->keys.lock);
            key_table_add(&log->keys.table, hash, place);
        } else {
            log->keys.overflowed = true;
        }
    }
}

static void remove_key(struct log *log, uint64_t hash, uint64_t place)
{
    HOLD(&log->keys.lock);

    key_table_remove(&log->keys.table, hash, place);
}

void log_find_forget(struct log *log, uint64_t digest, uint64_t place)
{
    if (digest != 0) {
        remove_key(log, hash_of(log, digest), place);
        HOLD(&log->known_lock);
        duplicates_leave(&log->duplicates, place);
    }
}

/* The records that have one hash. */
struct alike {
    size_t count;
    struct alike_record {
        struct duplicates_event event;
        uint64_t digest;
        size_t channel_len;
        uint8_t channel[UINT8_MAX];
    } records[PLACES_MAX];
};

static bool collect(uint64_t place, const struct record *record, void *context)
{
    struct alike *alike = context;
    struct alike_record *r = &alike->records[alike->count];

    r->digest = record_key_digest(record);
    if (r->digest != 0) {
        r->event =
            (struct duplicates_event){place, record->origin, record->sequence};
        r->channel_len = record->channel.len;
        memcpy(r->channel, record->channel.data, r->channel_len);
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

            if (a->digest == b->digest &&
                bytes_equal(bytes_of(a->channel, a->channel_len),
                            bytes_of(b->channel, b->channel_len))) {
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
    struct bytes rest = buffer_view(&log->keys.shared_hashes);
    uint64_t hash;
    uint64_t extra; /* a place that is not in the table; 0: none */

    if (rest.len == 0) {
        return;
    }
    while (bytes_take_u64(&rest, &hash) && bytes_take_u64(&rest, &extra)) {
        uint64_t places[PLACES_MAX];
        size_t count =
            key_table_find(&log->keys.table, hash, places, PLACES_MAX - 1);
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
    buffer_clear(&log->keys.shared_hashes);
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
    return log_find_is_duplicate_within(
        log, place, &log->visible.vector, after);
}

bool log_find_is_duplicate_within(struct log *log,
                                  uint64_t place,
                                  const struct vector *visible,
                                  const struct vector *after)
{
    HOLD(&log->known_lock);

    return duplicates_hidden(&log->duplicates, place, visible, after);
}

struct key_search {
    struct log *log;
    struct bytes channel;
    uint64_t digest;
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

/* No reader gets such an event, so it must not stand in for a new publish. */
static bool is_retired(struct log *log, const struct record *record)
{
    HOLD(&log->known_lock);

    return duplicates_is_retired(
        &log->duplicates, record->origin, record->sequence);
}

static bool compare(uint64_t place, const struct record *record, void *context)
{
    struct key_search *search = context;

    if (record_key_digest(record) == search->digest &&
        bytes_equal(record->channel, search->channel) &&
        (search->place == 0 || is_older(record, search)) &&
        !is_retired(search->log, record)) {
        search->place = place;
        search->origin = record->origin;
        search->sequence = record->sequence;
    }
    return true;
}

static size_t find_places(struct log *log, uint64_t hash, uint64_t *ret)
{
    HOLD(&log->keys.lock);

    return key_table_find(&log->keys.table, hash, ret, PLACES_MAX);
}

bool log_find_mark(struct log *log, uint64_t digest)
{
    uint64_t places[PLACES_MAX];
    size_t count = find_places(log, hash_of(log, digest), places);

    for (size_t n = 0; n < count; n++) {
        index_window_mark(log->index, INDEX_TO_ERASE, places[n]);
    }
    return !log->keys.overflowed;
}

size_t log_find_copies(struct log *log,
                       uint64_t digest,
                       struct vector_entry name,
                       size_t count_max,
                       struct vector_entry *ret)
{
    uint64_t places[PLACES_MAX];
    size_t place_count = find_places(log, hash_of(log, digest), places);
    HOLD(&log->known_lock);

    for (size_t i = 0; i < place_count; i++) {
        size_t count =
            duplicates_group(&log->duplicates, places[i], count_max, ret);

        for (size_t k = 0; k < count; k++) {
            if (ret[k].origin == name.origin &&
                ret[k].sequence == name.sequence) {
                return count;
            }
        }
    }
    return 0;
}

int log_find_key(struct log *log,
                 struct bytes channel,
                 struct bytes key,
                 uint64_t *ret_origin,
                 uint64_t *ret_sequence,
                 struct why *why)
{
    uint64_t digest = event_key_digest(channel, key);
    struct vector_entry name;
    int rc =
        log_find_digest(log, channel, digest, ret_origin, ret_sequence, why);

    if (rc == RC_NOT_FOUND &&
        (rc = log_retries_find(log, channel, digest, &name, why)) == 0) {
        *ret_origin = name.origin;
        *ret_sequence = name.sequence;
    }
    return rc;
}

int log_find_digest(struct log *log,
                    struct bytes channel,
                    uint64_t digest,
                    uint64_t *ret_origin,
                    uint64_t *ret_sequence,
                    struct why *why)
{
    struct key_search search = {
        .log = log, .channel = channel, .digest = digest};
    uint64_t places[PLACES_MAX];
    size_t count = find_places(log, hash_of(log, digest), places);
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
