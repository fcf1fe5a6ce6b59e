/* SPDX-License-Identifier: Apache-2.0 */
/* Trimming: the oldest events leave the disk and the index, a bounded step a
 * transaction, and what must be known of them for ever goes to `meta`. */
#include "base/buffer.h"
#include "base/check.h"
#include "base/larger.h"
#include "storage/index/index_latest.h"
#include "storage/index/index_window.h"
#include "storage/log/log_budget.h"
#include "storage/log/log_readers.h"
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"
#include "storage/upkeep/log_evict.h"
#include "storage/upkeep/log_latest.h"

/* How far a corrupt head is looked past to learn how old it is. */
#define LOOK_PAST_MAX 64

/* LMDB lists the pages that a transaction frees in one value. For so many bytes
 * of records, that needs no adjacent pages. */
#define STEP_BYTES (UINT64_C(768) << 10)
#define STEP_PART 16 /* of the budget; then another may be the heaviest */
#define SMALL_STEP_EVENTS 16

/* One step of trimming. That its events are about to go is said at once, before
 * the commit; until then they stand in `left`. What it removes from the index
 * it removes after the commit; until then that stands in `gone`. */
struct step {
    uint64_t older_than_ms;
    size_t count_max;
    size_t count;
    uint64_t bytes_left; /* of records, for this transaction */
    bool small;          /* a larger transaction found no room */
    bool lost;           /* some of what went was damaged */
    struct buffer left;
    struct buffer gone;
    uint64_t head; /* lower places have gone; 0: none has in this step */
    struct log_latest_kept kept; /* part of `count` */
    size_t heads_end; /* in `gone`: what follows was not at the head */

    size_t quota; /* so many go for the sake of memory, and no others then:
                     who has most there may have little on disk */
    bool shared;  /* only whose `evict.heavy` is, while there are any */
    bool spared;  /* the head is another's */
    bool rewound; /* the walk has begun again, and evicted nothing since */
    struct log_evict evict;
    struct log *log;
};

#define GONE_BYTES_MAX (4 * sizeof(uint64_t) + 1 + UINT8_MAX)

/* `record` is zeroed when it is corrupt. */
static void gone_add(struct step *step,
                     uint64_t place,
                     const struct record *record)
{
    check(!step->log->spaces.latest || record->channel.len == 0 ||
          index_latest_role(step->log->index, record->channel, place) !=
              INDEX_VALUE);
    log_window_leave(step->log, place, record, step->older_than_ms);
    buffer_u64(&step->gone, place);
    buffer_u64(&step->gone, record_weight(record));
    buffer_u64(&step->gone, record->origin);
    buffer_u8(&step->gone, (uint8_t)record->channel.len);
    buffer_append(&step->gone, record->channel);
    buffer_u64(&step->gone, record_key_digest(record));
    check(!step->gone.overflowed);
}

static void forget_gone(struct log *log, const struct step *step)
{
    struct bytes rest = buffer_view(&step->gone);
    struct bytes channel;
    uint64_t digest;
    uint64_t place;
    uint64_t record_bytes;
    uint64_t origin;
    uint8_t channel_len;

    while (rest.len > 0) {
        bool head = step->gone.len - rest.len < step->heads_end;

        check(bytes_take_u64(&rest, &place));
        check(bytes_take_u64(&rest, &record_bytes));
        check(bytes_take_u64(&rest, &origin));
        check(bytes_take_u8(&rest, &channel_len));
        check(bytes_take(&rest, channel_len, &channel));
        check(bytes_take_u64(&rest, &digest));
        if (channel_len > 0) {
            /* A dropped event need not be its namespace's oldest. */
            (head || (step->evict.expired_until == 0 &&
                      !log->thinning.passed_damaged)
                 ? index_drop_first
                 : index_remove)(log->index, channel, place, record_bytes);
            if (head) {
                log_origin_forget(log, origin, place);
            }
            log_find_forget(log, digest, place);
        } else {
            log_corrupt_left(log, place);
        }
        log_corrupt_forget(log, place);
    }
}

/* The head is the first record behind the base. */
static int get_head(MDB_cursor *cursor,
                    const struct step *step,
                    uint64_t *ret_place,
                    MDB_val *ret_value)
{
    *ret_place = step->kept.base_end;
    return log_txn_get(cursor,
                       step->kept.base_end > 0 ? MDB_SET_RANGE : MDB_FIRST,
                       ret_place,
                       ret_value);
}

/* Since when the first whole record at the head counts; UINT64_MAX when there
 * is none near. Leaves the cursor somewhere behind the head. */
static uint64_t head_since(const struct step *step, MDB_cursor *cursor)
{
    uint64_t place;
    MDB_val value;
    int error = get_head(cursor, step, &place, &value);

    for (unsigned n = 0; error == 0 && n < LOOK_PAST_MAX; n++) {
        struct record record;

        if (log_read_record(value, &record) == 0) {
            return log_window_since(step->log, place, record.sequence);
        }
        error = log_txn_get(cursor, MDB_NEXT, &place, &value);
    }
    return UINT64_MAX;
}

static uint64_t excess(struct log *log, MDB_txn *txn)
{
    return log_budget_excess(log, log_grow_window(log, txn));
}

static bool lacks_room(MDB_txn *txn, const struct step *step)
{
    return step->quota > 0 ? step->count < step->quota + step->kept.count
                           : excess(step->log, txn) > 0;
}

static bool head_must_go(MDB_txn *txn,
                         MDB_cursor *cursor,
                         const struct step *step)
{
    return lacks_room(txn, step) ||
           (step->older_than_ms > 0 &&
            head_since(step, cursor) < step->older_than_ms);
}

/* Whether the head stays, and expired events or the oldest of another namespace
 * go. */
static bool is_spared(const struct step *step,
                      uint64_t place,
                      const struct record *record)
{
    struct log *log = step->log;

    if (!step->shared || record->gone) {
        return false;
    }
    return (step->evict.expired_until != 0
                ? !log_window_is_dead(
                      log,
                      record,
                      index_state(log->index, record->channel, place, 0))
                : log_evict_spares(&step->evict.heavy, record)) &&
           log_window_since(log, place, record->sequence) >=
               step->older_than_ms;
}

/* MDB_NOTFOUND also when the head has to wait. */
static int delete_head(struct log *log, MDB_cursor *cursor, struct step *step)
{
    enum log_latest_need need = LOG_LATEST_NONE;
    MDB_val value;
    struct record record = {0};
    uint64_t place;
    int error = get_head(cursor, step, &place, &value);

    if (error != 0) {
        return error;
    }
    if (log_read_record(value, &record) == 0) {
        const struct log_left left = {.origin = record.origin,
                                      .sequence = record.sequence,
                                      .predecessor = record.predecessor};

        need = log->spaces.latest ? log_latest_need(log, place, &record) : need;
        if (need == LOG_LATEST_PENDING &&
            !lacks_room(mdb_cursor_txn(cursor), step)) {
            return MDB_NOTFOUND;
        }
        if (need != LOG_LATEST_KEEP && is_spared(step, place, &record)) {
            step->spared = true;
            return 0;
        }
        need = need == LOG_LATEST_PENDING ? LOG_LATEST_KEEP : need;
        buffer_append(&step->left, bytes_of(&left, sizeof(left)));
    } else {
        need = log_latest_need_damaged(log, place);
        step->lost = true;
    }
    step->count++;
    step->head = place + 1;
    if (need == LOG_LATEST_KEEP && place < step->kept.base_end) {
        return MDB_CORRUPTED; /* LMDB's keys are out of order */
    }
    if (need == LOG_LATEST_KEEP) {
        log_gone_note(log, &record);
        log_latest_keep(&step->kept, place, &record);
        return 0;
    }
    if (need == LOG_LATEST_FORGET) {
        log_latest_forget(log, place, &record);
    }
    if (record.channel.len > 0 && !record.gone) {
        log_summary_leave(log, &record);
    }
    gone_add(step, place, &record);
    step->bytes_left -= smaller(step->bytes_left, value.mv_size);
    return log_txn_delete_current(cursor, place);
}

static void on_evict(void *context, uint64_t place, const struct record *record)
{
    struct step *step = context;

    log_summary_leave(step->log, record);
    gone_add(step, place, record);
}

static int delete_heads(struct log *log,
                        MDB_txn *txn,
                        MDB_cursor *cursor,
                        struct step *step)
{
    int error = 0;

    step->spared = false;
    while (error == 0 && !step->spared && step->count < step->count_max &&
           step->bytes_left > 0 && head_must_go(txn, cursor, step)) {
        error = delete_head(log, cursor, step);
    }
    return error == MDB_NOTFOUND ? 0 : error;
}

static int evict(struct log *log,
                 MDB_txn *txn,
                 MDB_cursor *cursor,
                 struct step *step)
{
    struct log_evict *e = &step->evict;
    int error;

    e->count_max = step->count_max - step->count;
    e->bytes_max = smaller(excess(log, txn), step->bytes_left);
    e->base_end = step->kept.base_end;
    if (step->quota > step->count - step->kept.count) {
        e->count_max = smaller(e->count_max,
                               step->quota - (step->count - step->kept.count));
        e->bytes_max = step->bytes_left;
    }
    step->heads_end = step->gone.len;
    error = log_evict(log, cursor, e);
    step->count += e->count;
    step->rewound &= step->count == 0;
    if (error != 0 || e->count > 0 || e->more || e->expired_until != 0) {
        return error;
    }
    if (e->heavy.latest &&
        index_share_rewinds(log->index, e->heavy.name_space, step->rewound)) {
        e->from = 0; /* values that it has passed may be superseded by now */
        step->rewound = e->more = true;
        return 0;
    }
    step->shared = false; /* it has none that may go */
    step->heads_end = SIZE_MAX;
    return delete_heads(log, txn, cursor, step);
}

static int delete_events(struct log *log, MDB_txn *txn, struct step *step)
{
    MDB_cursor *cursor;
    int error = mdb_cursor_open(txn, log->events, &cursor);

    if (error != 0) {
        return error;
    }
    error = delete_heads(log, txn, cursor, step);
    if (error == 0 && step->spared) {
        error = evict(log, txn, cursor, step);
    }
    check(step->count <= step->count_max && !step->left.overflowed);
    log_origin_leave(log, buffer_view(&step->left));
    if (error == 0 && step->lost) {
        error = log_lost_left(log, cursor, step->kept.base_end);
    }
    mdb_cursor_close(cursor);
    return error;
}

/* Let expired events go instead of the heaviest namespace's, if any may. */
static void prefer_expired(struct log *log, struct log_evict *e)
{
    const struct log_expiry *x = &log->expiry;
    uint64_t from = index_window_marked(log->index, INDEX_TO_DROP, 0);
    uint64_t until = x->spared_after + 1;

    if (x->owed.linked_from != 0) {
        until = smaller(until, x->owed.linked_from);
    }
    until -= until % BLOCK_SET_PLACES;
    e->expired_until = from < until ? until : 0;
    e->heavy.from = from < until ? from : e->heavy.from;
}

static void begin(struct log *log, struct step *step)
{
    bool bounded = log->budget.pressed || log_split_handle(log->env) != 0;

    if (step->small) {
        step->count_max = smaller(step->count_max, SMALL_STEP_EVENTS);
    }
    step->bytes_left =
        larger(STEP_BYTES, bounded ? 0 : log->budget.bytes_fit / STEP_PART);
    step->count = 0;
    step->head = 0;
    step->lost = false;
    step->kept.base_end = log->base_end;
    step->kept.count = 0;
    buffer_clear(&step->kept.names);
    buffer_clear(&step->left);
    buffer_clear(&step->gone);
    step->quota = log_budget_memory_quota(log);
    step->evict.heavy = index_share_heaviest(log->index, step->quota > 0);
    prefer_expired(log, &step->evict);
    step->evict.count = 0;
    step->heads_end = SIZE_MAX;
}

static int trim(struct log *log, struct step *step)
{
    MDB_txn *txn;
    int error = log_flush_begin(log, &txn);

    if (error != 0) {
        return error;
    }
    begin(log, step);
    log_budget_review(log, log_grow_window(log, txn));
    error = delete_events(log, txn, step);
    if (error == 0 && step->count > 0) {
        log_budget_review(log, log_grow_window(log, txn));
        error = log_meta_save(log, txn);
    }
    if (error == 0 && log->start.postponed && step->evict.count > 0) {
        error = log_summary_outdate(log, txn);
    }
    if (error == 0 && step->kept.count > 0) {
        error = log_meta_save_base(log, txn, step->kept.base_end);
    }
    if (error != 0 || step->count == 0) {
        mdb_txn_abort(txn);
        return error;
    }
    return log_summary_commit(log, txn);
}

static int trim_once(struct log *log, struct step *step)
{
    int error = trim(log, step);

    if (error == MDB_MAP_FULL && log_readers_make_room(log)) {
        error = trim(log, step);
    }
    if (error == MDB_MAP_FULL && log_grow_use_reserve(log)) {
        error = trim(log, step);
    }
    if (error == MDB_MAP_FULL && step->count_max > SMALL_STEP_EVENTS) {
        step->small = true;
        error = trim(log, step);
    }
    if (error == MDB_MAP_FULL) {
        log->start.postponed = true;
        error = trim(log, step);
    }
    /* A log that cannot trim would refuse every publish for good. The head
     * takes the fewest new pages. */
    if (error == MDB_MAP_FULL) {
        step->shared = false;
        error = trim(log, step);
        step->shared = true;
    }
    log->start.postponed = false;
    if (error != 0) {
        return error;
    }
    if (step->head > 0) {
        log_residue_note(log);
    }
    log_latest_extend(log, &step->kept);
    forget_gone(log, step);
    if (step->head > 0) {
        uint64_t from = step->kept.base_end + BLOCK_SET_PLACES - 1;

        index_window_unmark(log->index,
                            INDEX_TO_SCRUB,
                            from - from % BLOCK_SET_PLACES,
                            step->head);
        index_window_unmark(log->index, INDEX_TO_DROP, 0, step->head);
    }
    if (step->spared) {
        log_evict_settle(log, &step->evict);
    }
    return 0;
}

/* What is evicted may leave pages half full: then more has to go; and what goes
 * for the sake of memory is not the disk's. A search for the heaviest
 * namespace's events continues if the log would otherwise overflow. */
static bool goes_on(const struct log *log, const struct step *step)
{
    bool urgent = log->budget.pressed ||
                  log_budget_overrun(log) > log_budget_trim_interval(log);

    return (step->spared &&
            (step->evict.expired_until != 0 || (step->evict.more && urgent))) ||
           (step->count > 0 && (step->evict.count > 0 || step->quota > 0 ||
                                step->bytes_left == 0 || step->small));
}

static int trim_step(struct log *log, struct step *step, size_t *ret_count)
{
    size_t left = step->count_max;
    int error;

    do {
        step->count_max = left;
        error = trim_once(log, step);
        if (error != 0) {
            return error;
        }
        left -= step->count;
        *ret_count += step->count;
    } while (left > 0 && goes_on(log, step));
    if (left > 0) {
        log->budget.trim_floor = UINT64_MAX;
        if (log->budget.pressed || (log->room.exhausted && *ret_count > 0)) {
            log->budget.pressed = false;
            error = log_flush_release_pages(log);
        }
    }
    return error;
}

int log_trim(struct log *log,
             uint64_t older_than_ms,
             size_t count_max,
             struct why *why)
{
    struct step step = {
        .older_than_ms = older_than_ms,
        .count_max = count_max,
        .shared = true,
        .evict = {.on_evict = on_evict, .context = &step},
        .log = log,
    };
    size_t count = 0;
    int error;

    check(!log->read_only && count_max > 0 && count_max <= INT32_MAX);
    if (log->failed) {
        return log_error_before(log, why);
    }
    log_readers_clear_dead(log);
    buffer_init(&step.left, count_max * sizeof(struct log_left));
    buffer_init(&step.gone, count_max * GONE_BYTES_MAX);
    buffer_init(&step.kept.names, count_max * 3 * sizeof(uint64_t));
    log_evict_init(&step.evict, count_max);
    error = trim_step(log, &step, &count);
    log_evict_done(&step.evict);
    buffer_done(&step.kept.names);
    buffer_done(&step.gone);
    buffer_done(&step.left);
    return error == 0 ? (int)count
                      : log_error_end(log, error, "cannot trim the log", why);
}
