/* SPDX-License-Identifier: Apache-2.0 */
/* A blank record has the weight and the key digest of the original, so nothing
 * in memory changes but the marks. */
#include "storage/upkeep/log_scrub.h"

#include "storage/log/log_erased.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"
#include "storage/upkeep/log_edit.h"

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
        return EVENT_BLANK_ERASED;
    }
    state = index_state(s->log->index, record->channel, place, 0);
    if (state == EVENT_RETAINED || pass->expired_before_ms == 0) {
        return EVENT_NOT_BLANK;
    }
    if (log_window_since(s->log, place, record->sequence, 0) >=
        pass->expired_before_ms) {
        pass->until = pass->ends_at_young ? place : pass->until;
    } else if ((owed_from == 0 || place < owed_from) &&
               log_visible_covers(
                   &s->visible, place, record->origin, record->sequence) &&
               log_window_is_dead(s->log, record, state) &&
               !log_window_may_return(s->log, place, record)) {
        return EVENT_BLANK_EXPIRED;
    }
    *ret_later = true;
    return EVENT_NOT_BLANK;
}

static int scrub_block(struct scrub_step *s,
                       struct log_edit *edit,
                       uint64_t first)
{
    MDB_cursor *cursor = edit->cursor;
    uint64_t place = first;
    bool later = false;
    MDB_val value;
    int error = log_txn_get(cursor, MDB_SET_RANGE, &place, &value);

    while (error == 0 && place < first + BLOCK_SET_PLACES) {
        struct record record;
        enum event_blank blank = log_read_record(value, &record) == 0
                                     ? choose(s, place, &record, &later)
                                     : EVENT_NOT_BLANK;

        s->bytes += value.mv_size;
        if (blank == EVENT_BLANK_ERASED) {
            error =
                log_edit_record(edit, LOG_EDIT_BLANK_ERASED, place, &record);
        } else if (blank == EVENT_BLANK_EXPIRED) {
            error =
                log_edit_record(edit, LOG_EDIT_BLANK_EXPIRED, place, &record);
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

static int scrub(struct log_edit *edit, void *context)
{
    struct scrub_step *s = context;
    size_t blocks_max =
        edit->attempt < LOG_EDIT_IN_RESERVE ? BLOCKS_MAX : BLOCKS_IN_RESERVE;
    uint64_t block;
    int error = 0;

    s->end = s->pass->from;
    s->bytes = s->left_count = 0;
    while (error == 0 && blocks_max-- > 0 && s->bytes < BYTES_MAX &&
           (block = next_block(s)) != UINT64_MAX) {
        error = scrub_block(s, edit, block);
        s->end = block + BLOCK_SET_PLACES;
    }
    return error;
}

int log_scrub_step(struct log *log, struct log_scrub *pass, struct why *why)
{
    struct scrub_step s = {.log = log, .pass = pass, .end = pass->from};
    const struct log_edit_pass edit = {.choose = scrub,
                                       .context = &s,
                                       .pages = PAGES_MAX,
                                       .last_attempt = LOG_EDIT_IN_RESERVE};
    int count;

    if (log->failed) {
        return log_error_before(log, why);
    }
    if (next_block(&s) == UINT64_MAX) {
        pass->from = UINT64_MAX;
        return 0;
    }
    log_visible_now(log, &s.visible);
    count = log_edit(log, &edit, why);
    if (count < 0) {
        return count;
    }
    index_window_unmark(log->index, pass->task, pass->from, s.end);
    for (size_t n = 0; n < s.left_count; n++) {
        index_window_mark(log->index, pass->task, s.left[n]);
    }
    pass->from = s.end;
    pass->count += (uint64_t)count;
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
    return log_window_is_dead(log, record, state) &&
           !log_window_may_return(log, place, record);
}
