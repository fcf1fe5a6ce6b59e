/* SPDX-License-Identifier: Apache-2.0 */
/* A blank record has the weight and the key digest of the original, so nothing
 * in memory changes but the marks. */
#include "storage/upkeep/log_scrub.h"

#include "base/check.h"
#include "base/larger.h"
#include "storage/index/index_latest.h"
#include "storage/log/log_erased.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"

#define BLOCKS_MAX 256
#define BYTES_MAX ((size_t)4 << 20)

/* The copies of the leaves of those blocks and bytes, and of their parents. */
#define PAGES_MAX ((size_t)3 * BLOCKS_MAX + 2 * BYTES_MAX / 4096)

/* A step that fits into the reserve of a full disk. */
#define BLOCKS_IN_RESERVE 4

struct scrub_step {
    struct log *log;
    struct log_scrub *pass;
    struct log_visible visible;
    uint64_t end; /* all marks before it were visited */
    uint64_t count;
    size_t bytes;
    size_t left_count;
    uint64_t left[BLOCKS_MAX]; /* blocks with events for a later pass */
};

/* `ret_later` is set if the event has expired, but keeps its content so far. */
static enum event_blank choose(const struct scrub_step *s,
                               uint64_t place,
                               const struct record *record,
                               bool *ret_later)
{
    struct log_scrub *pass = s->pass;
    uint64_t owed_from = s->log->expiry.owed.any_from;
    enum event_state state;

    /* A blank record still has the key by which the caller finds its copies. */
    bool erased = !record->gone && pass->is_erased(pass->context, record);

    if (record->gone || record->blank != EVENT_NOT_BLANK) {
        return EVENT_NOT_BLANK;
    }
    if (erased) {
        index_window_mark(s->log->index, INDEX_TO_SKIP, place);
        return EVENT_BLANK_ERASED;
    }
    state = index_state(s->log->index, record->channel, place, 0);
    if (state == EVENT_RETAINED || pass->expired_before_ms == 0) {
        return EVENT_NOT_BLANK;
    }
    if (log_window_since(s->log, place, record->sequence) >=
        pass->expired_before_ms) {
        pass->until = pass->ends_at_young ? place : pass->until;
    } else if ((owed_from == 0 || place < owed_from) &&
               log_visible_covers(
                   &s->visible, place, record->origin, record->sequence) &&
               log_window_is_dead(s->log, record, state)) {
        return EVENT_BLANK_EXPIRED;
    }
    *ret_later = true;
    return EVENT_NOT_BLANK;
}

/* A blank record keeps its origin, sequence and predecessor. Only an erasure
 * takes the content of a value. */
static MDB_val make_blank(struct log *log,
                          uint64_t place,
                          const struct record *record,
                          enum event_blank blank,
                          uint8_t bytes[RECORD_BLANK_BYTES_MAX])
{
    size_t len = record_encode_blank(record, blank, bytes).len;

    check(len <= RECORD_BLANK_BYTES_MAX &&
          memcmp(bytes + RECORD_NAME_OFFSET,
                 record->whole.data + RECORD_NAME_OFFSET,
                 RECORD_HEAD_BYTES - RECORD_NAME_OFFSET) == 0);
    check(!log->spaces.latest || blank == EVENT_BLANK_ERASED ||
          index_latest_role(log->index, record->channel, place) != INDEX_VALUE);
    return (MDB_val){.mv_size = len, .mv_data = bytes};
}

static int scrub_block(struct scrub_step *s, MDB_cursor *cursor, uint64_t first)
{
    uint64_t place = first;
    bool later = false;
    MDB_val value;
    int error = log_txn_get(cursor, MDB_SET_RANGE, &place, &value);

    while (error == 0 && place < first + BLOCK_SET_PLACES) {
        uint8_t bytes[RECORD_BLANK_BYTES_MAX];
        struct record record;
        enum event_blank blank = log_read_record(value, &record) == 0
                                     ? choose(s, place, &record, &later)
                                     : EVENT_NOT_BLANK;

        s->bytes += value.mv_size;
        if (blank != EVENT_NOT_BLANK) {
            value = make_blank(s->log, place, &record, blank, bytes);
            if (s->log->spaces.latest) {
                index_latest_release(
                    s->log->index, record.channel, place, record.sequence, 0);
            }
            error = log_txn_put(cursor, place, &value, MDB_CURRENT);
            if (s->count++ == 0) {
                log_residue_note(s->log);
            }
        }
        error = error ? error : log_txn_get(cursor, MDB_NEXT, &place, &value);
    }
    if (later) {
        s->left[s->left_count++] = first;
    }
    return error == MDB_NOTFOUND ? 0 : error;
}

static uint64_t next_block(const struct scrub_step *s)
{
    uint64_t block = index_window_marked(s->log->index, s->pass->task, s->end);

    return block < s->pass->until ? block : UINT64_MAX;
}

static int scrub(struct scrub_step *s, size_t blocks_max)
{
    MDB_cursor *cursor = NULL;
    uint64_t block;
    MDB_txn *txn;
    int error = log_flush_begin(s->log, &txn);

    if (error != 0) {
        return error;
    }
    s->end = s->pass->from;
    s->count = s->bytes = s->left_count = 0;
    error = mdb_cursor_open(txn, s->log->events, &cursor);
    while (error == 0 && blocks_max-- > 0 && s->bytes < BYTES_MAX &&
           (block = next_block(s)) != UINT64_MAX) {
        error = scrub_block(s, cursor, block);
        s->end = block + BLOCK_SET_PLACES;
    }
    if (error == 0 && s->count == 0) {
        mdb_txn_abort(txn);
        return 0;
    }
    return log_txn_end(
        txn, error ? error : log_meta_allow(s->log, txn, LOG_FORMAT_BLANK));
}

int log_scrub_step(struct log *log, struct log_scrub *pass, struct why *why)
{
    struct scrub_step s = {.log = log, .pass = pass, .end = pass->from};
    int error;

    if (log->failed) {
        return log_error_before(log, why);
    }
    if (next_block(&s) == UINT64_MAX) {
        pass->from = UINT64_MAX;
        return 0;
    }
    log_visible_now(log, &s.visible);
    (void)log_grow_prepare(log, log->journaling.pages + PAGES_MAX);
    error = scrub(&s, BLOCKS_MAX);
    if (error == MDB_MAP_FULL) {
        (void)log_grow_use_reserve(log);
        error = scrub(&s, BLOCKS_IN_RESERVE);
    }
    if (error != 0) {
        return log_error_end(log, error, "cannot scrub the log", why);
    }
    index_window_unmark(log->index, pass->task, pass->from, s.end);
    for (size_t n = 0; n < s.left_count; n++) {
        index_window_mark(log->index, pass->task, s.left[n]);
    }
    pass->from = s.end;
    pass->count += s.count;
    return log_erased_index(log, log->last_place, why);
}

bool log_scrub_is_dead(struct log *log,
                       uint64_t place,
                       const struct record *record)
{
    struct bytes name_space = event_namespace(record->channel);
    enum event_state state = EVENT_RETAINED;

    if (index_expired_before(log->index, name_space) == INDEX_UNLIMITED) {
        state = EVENT_UNRETAINED;
    } else if (index_has(log->index, record->channel, place)) {
        state = index_state(log->index, record->channel, place, 0);
    }
    return log_window_is_dead(log, record, state);
}
