/* SPDX-License-Identifier: Apache-2.0 */
/* A damaged record counts for no pattern. Readers do not skip it on their way
 * forward, and its repair splits the runs. */
#include "storage/log/log_erased.h"

#include "base/larger.h"
#include "storage/hold.h"
#include "storage/index/index_erased.h"
#include "storage/index/index_window.h"
#include "storage/log/log_state.h"

/* More than a step of the scrub marks. */
#define BLOCKS_MAX 1024
#define BYTES_MAX ((size_t)16 << 20)

struct erased_block {
    struct log *log;
    size_t bytes; /* of all blocks so far */
    size_t count;
    struct erased_member {
        uint64_t place;
        uint64_t partition;
        bool erased;
        bool end;
        uint8_t channel_len;
        uint8_t channel[UINT8_MAX];
    } members[BLOCK_SET_PLACES];
};

/* Whether a gap counts such an event depends on the reader. */
static bool has_copies(struct log *log, uint64_t place)
{
    HOLD(&log->known_lock);
    struct vector_entry name;

    return duplicates_group(&log->duplicates, place, 1, &name) > 0;
}

static bool collect(uint64_t place, const struct record *record, void *context)
{
    struct erased_block *b = context;
    struct erased_member *m = &b->members[b->count];

    b->bytes += record->whole.len;
    if (!record->gone) {
        m->place = place;
        m->erased = record->blank == EVENT_BLANK_ERASED &&
                    (record->key_digest == 0 || !has_copies(b->log, place));
        m->partition = event_is_engine(record->sequence) ? record->origin : 0;
        m->end = record->end;
        m->channel_len = (uint8_t)record->channel.len;
        memcpy(m->channel, record->channel.data, m->channel_len);
        b->count++;
    }
    return true;
}

/* Add a run if member `first` is the pattern's first, and all are erased. If it
 * does not, the same holds for every shorter prefix. */
static bool add_pattern(const struct erased_block *b,
                        size_t first,
                        struct bytes pattern)
{
    const bool prefix = pattern.data[pattern.len - 1] == '/';
    struct index_erased_traits traits = {.stream_end = UINT64_MAX};

    for (size_t n = 0; n < b->count; n++) {
        const struct erased_member *m = &b->members[n];

        if ((!prefix && m->channel_len != pattern.len) ||
            !bytes_starts_with(bytes_of(m->channel, m->channel_len), pattern)) {
            continue;
        }
        if (n < first || !m->erased) {
            return false;
        }
        traits.partitions[traits.count++] = m->partition;
        traits.stream_end =
            smaller(traits.stream_end, m->end ? m->place : UINT64_MAX);
    }
    index_erased_add(b->log->index, pattern, b->members[first].place, &traits);
    return true;
}

static int index_block(struct erased_block *b, uint64_t first, struct why *why)
{
    uint64_t places[BLOCK_SET_PLACES];
    int rc;

    for (size_t n = 0; n < BLOCK_SET_PLACES; n++) {
        places[n] = first + n;
    }
    b->count = 0;
    rc = log_read_places(b->log, places, BLOCK_SET_PLACES, collect, b, why);
    for (size_t n = 0; rc == 0 && n < b->count; n++) {
        const struct erased_member *m = &b->members[n];
        struct bytes pattern = bytes_of(m->channel, m->channel_len);

        for (bool more = m->erased; more;) {
            more = add_pattern(b, n, pattern) && index_erased_shorten(&pattern);
        }
    }
    return rc;
}

int log_erased_index(struct log *log, uint64_t last_place, struct why *why)
{
    struct erased_block b; /* an initializer would clear 8 KB */
    uint64_t end = 0;
    int rc = 0;

    b.log = log;
    b.bytes = 0;
    last_place = smaller(last_place, log->last_place);
    for (size_t n = 0; rc == 0 && n < BLOCKS_MAX && b.bytes < BYTES_MAX; n++) {
        uint64_t first = index_window_marked(log->index, INDEX_TO_SKIP, end);

        if (first > last_place || last_place - first < BLOCK_SET_PLACES - 1) {
            break;
        }
        rc = index_block(&b, first, why);
        end = first + BLOCK_SET_PLACES;
    }
    index_window_unmark(log->index, INDEX_TO_SKIP, 0, end);
    return rc;
}
