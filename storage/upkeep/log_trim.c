/* SPDX-License-Identifier: Apache-2.0 */
/* Trimming: the oldest events leave the disk and the index, a bounded step a
 * transaction, and what must be known of them for ever goes to `meta`. */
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

/* One step of trimming, which may take several transactions. */
struct step {
    uint64_t older_than_ms;
    size_t count_max;
    size_t count;
    uint64_t bytes_left; /* of records, for this transaction */
    bool small;          /* a larger transaction found no room */
    uint64_t head;       /* lower places have gone; 0: none has in this step */
    size_t kept;         /* of `count`, those that join the base */

    size_t quota; /* so many go for the sake of memory, and no others then:
                     who has most there may have little on disk */
    bool shared;  /* only whose `evict.heavy` is, while there are any */
    bool spared;  /* the head is another's */
    bool rewound; /* the walk has begun again, and evicted nothing since */

    /* The index's name of a namespace whose cap has freed nothing; or NULL. */
    const void *uncapped;
    struct log_evict evict;
    struct log *log;
    struct log_edit *edit;
};

/* The head is the first record behind the base. */
static int get_head(const struct step *step,
                    uint64_t *ret_place,
                    MDB_val *ret_value)
{
    *ret_place = step->edit->base_end;
    return log_txn_get(step->edit->cursor,
                       step->edit->base_end > 0 ? MDB_SET_RANGE : MDB_FIRST,
                       ret_place,
                       ret_value);
}

/* Since when the first whole record at the head counts; UINT64_MAX when there
 * is none near. Leaves the cursor somewhere behind the head. */
static uint64_t head_since(const struct step *step)
{
    uint64_t place;
    MDB_val value;
    int error = get_head(step, &place, &value);

    for (unsigned n = 0; error == 0 && n < LOOK_PAST_MAX; n++) {
        struct record record;

        if (log_read_record(value, &record) == 0) {
            return log_window_since(
                step->log, place, record.sequence, step->log->taken.held_ms);
        }
        error = log_txn_get(step->edit->cursor, MDB_NEXT, &place, &value);
    }
    return UINT64_MAX;
}

static uint64_t excess(struct log *log, MDB_txn *txn)
{
    return log_budget_excess(log, log_grow_window(log, txn));
}

static bool lacks_room(const struct step *step)
{
    return step->quota > 0 ? step->count < step->quota + step->kept
                           : excess(step->log, step->edit->txn) > 0;
}

static bool head_must_go(const struct step *step)
{
    return lacks_room(step) ||
           (step->older_than_ms > 0 && head_since(step) < step->older_than_ms);
}

/* Whether the head stays, and expired events or the oldest of another namespace
 * or channel go. */
static bool is_spared(const struct step *step,
                      uint64_t place,
                      const struct record *record)
{
    struct log *log = step->log;

    if (!step->shared || step->edit->attempt == LOG_EDIT_HEAD_ONLY ||
        record->gone) {
        return false;
    }
    return (step->evict.expired_until != 0
                ? !log_window_is_dead(
                      log,
                      record,
                      index_state(log->index, record->channel, place, 0))
                : log_evict_spares(log, &step->evict, record)) &&
           log_window_since(log, place, record->sequence, log->taken.held_ms) >=
               step->older_than_ms;
}

/* MDB_NOTFOUND also when the head has to wait. */
static int delete_head(struct step *step)
{
    struct log *log = step->log;
    enum log_latest_need need = LOG_LATEST_NONE;
    MDB_val value;
    struct record record = {0};
    uint64_t place;
    int error = get_head(step, &place, &value);

    if (error != 0) {
        return error;
    }
    if (log_read_record(value, &record) == 0) {
        need =
            log->spaces.latest ? log_latest_review(log, place, &record) : need;
        if (need == LOG_LATEST_PENDING && !lacks_room(step)) {
            return MDB_NOTFOUND;
        }
        if (need != LOG_LATEST_KEEP && is_spared(step, place, &record)) {
            step->spared = true;
            return 0;
        }
        need = need == LOG_LATEST_PENDING ? LOG_LATEST_KEEP : need;
    } else {
        log_corrupt_note(log, place);
        need = log_corrupt_may_be_value(log, place) ? LOG_LATEST_KEEP : need;
    }
    step->count++;
    step->head = place + 1;
    if (need == LOG_LATEST_KEEP && place < step->edit->base_end) {
        return MDB_CORRUPTED; /* LMDB's keys are out of order */
    }
    if (need == LOG_LATEST_KEEP) {
        step->kept++;
        return log_edit_record(step->edit, LOG_EDIT_KEEP, place, &record);
    }
    step->bytes_left -= smaller(step->bytes_left, value.mv_size);
    return log_edit_record(step->edit, LOG_EDIT_TRIM, place, &record);
}

static int delete_heads(struct step *step)
{
    int error = 0;

    step->spared = false;
    while (error == 0 && !step->spared && step->count < step->count_max &&
           step->bytes_left > 0 && head_must_go(step)) {
        error = delete_head(step);
    }
    return error == MDB_NOTFOUND ? 0 : error;
}

static int evict(struct log *log, struct step *step)
{
    struct log_evict *e = &step->evict;
    int error;

    e->count_max = step->count_max - step->count;
    e->bytes_max = smaller(excess(log, step->edit->txn), step->bytes_left);
    if (step->quota > step->count - step->kept) {
        e->count_max =
            smaller(e->count_max, step->quota - (step->count - step->kept));
        e->bytes_max = step->bytes_left;
    }
    error = log_evict(step->edit, e);
    step->count += e->count;
    step->rewound &= step->count == 0;
    if (error == 0 && e->capped && step->count == 0) {
        step->uncapped = e->heavy.name_space.data;
    }
    if (error != 0 || e->count > 0 || e->more || e->capped ||
        e->expired_until != 0) {
        return error;
    }
    if (e->heavy.latest &&
        index_share_rewinds(log->index, e->heavy.name_space, step->rewound)) {
        e->from = 0; /* values that it has passed may be superseded by now */
        step->rewound = e->more = true;
        return 0;
    }
    step->shared = false; /* it has none that may go */
    return delete_heads(step);
}

/* Let expired events go instead of the heaviest namespace's, if any may. */
static void prefer_expired(struct log *log, struct log_evict *e, uint64_t last)
{
    const struct log_expiry *x = &log->expiry;
    uint64_t from = index_window_marked(log->index, INDEX_TO_DROP, 0);
    uint64_t until = last + 1;

    if (x->owed.linked_from != 0) {
        until = smaller(until, x->owed.linked_from);
    }
    until -= until % BLOCK_SET_PLACES;
    e->expired_until = from < until ? until : 0;
    e->heavy.from = from < until ? from : e->heavy.from;
}

static int sweep(struct log *log, struct step *step)
{
    struct log_evict *e = &step->evict;
    int error;

    prefer_expired(log, e, log->expiry.swept_until);
    if (e->expired_until == 0 || step->small) {
        return 0;
    }
    step->spared = true;
    e->count_max = step->count_max;
    e->bytes_max = STEP_BYTES;
    error = log_evict(step->edit, e);
    step->count = e->count;
    return error;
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
    step->kept = 0;
    step->quota = log_budget_memory_quota(log);
    step->evict.heavy = index_share_heaviest(log->index, step->quota > 0);
    prefer_expired(log, &step->evict, log->expiry.spared_after);
    step->evict.count = 0;
    step->evict.cap = (struct index_cap){0};
}

static int choose(struct log_edit *edit, void *context)
{
    struct step *step = context;
    struct log *log = edit->log;
    uint64_t head;
    MDB_val value;
    int error;

    step->edit = edit;
    step->small |= edit->attempt >= LOG_EDIT_SMALL;
    begin(log, step);
    log_budget_review(log, log_grow_window(log, edit->txn));
    if (step->evict.heavy.name_space.data != step->uncapped &&
        step->evict.heavy.from < UINT64_MAX && lacks_room(step) &&
        log_evict_may_cap(log) && get_head(step, &head, &value) == 0) {
        step->evict.cap = index_share_cap(
            log->index, step->evict.heavy.name_space, head, step->quota > 0);
    }
    error = delete_heads(step);
    if (error == 0 && step->spared) {
        error = evict(log, step);
    } else if (error == 0 && step->count == 0) {
        error = sweep(log, step);
    }
    check(step->count <= step->count_max);
    if (error == 0 && step->count > 0) {
        check(step->count == edit->count);
        log_budget_review(log, log_grow_window(log, edit->txn));
    }
    return error;
}

/* A log that cannot trim would refuse every publish for good, so a trim makes
 * every attempt. */
static int trim_once(struct log *log, struct step *step, struct why *why)
{
    const struct log_edit_pass pass = {.choose = choose,
                                       .context = step,
                                       .last_attempt = LOG_EDIT_HEAD_ONLY,
                                       .older_than_ms = step->older_than_ms};
    int rc = log_edit(log, &pass, why);

    if (rc < 0) {
        return rc;
    }
    if (step->head > 0) {
        uint64_t from = log->base_end + BLOCK_SET_PLACES - 1;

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
            (step->evict.expired_until != 0 || step->evict.capped ||
             (step->evict.more && urgent))) ||
           (step->count > 0 && (step->evict.count > 0 || step->quota > 0 ||
                                step->bytes_left == 0 || step->small));
}

static int trim_step(struct log *log, struct step *step, struct why *why)
{
    size_t left = step->count_max;
    size_t count = 0;
    int error = 0;

    do {
        int rc;

        step->count_max = left;
        rc = trim_once(log, step, why);
        if (rc != 0) {
            return rc;
        }
        left -= step->count;
        count += step->count;
    } while (left > 0 && goes_on(log, step));
    if (left > 0) {
        log->budget.trim_floor = UINT64_MAX;
        if (log->budget.pressed || (log->room.exhausted && count > 0)) {
            log->budget.pressed = false;
            error = log_flush_release_pages(log);
        }
    }
    return error == 0 ? (int)count
                      : log_error_end(log, error, "cannot trim the log", why);
}

/* No slow reader is still waiting for events that are so old. */
void log_trim_sweep(struct log *log, uint64_t place)
{
    struct log_expiry *x = &log->expiry;

    x->swept_until = smaller(place, log->last_place);
    x->spared_after = larger(x->spared_after, x->swept_until);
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
        .log = log,
    };
    int rc;

    check(count_max > 0 && count_max <= INT32_MAX);
    log_readers_clear_dead(log);
    log_evict_init(&step.evict, count_max);
    rc = trim_step(log, &step, why);
    log_evict_done(&step.evict);
    return rc;
}
