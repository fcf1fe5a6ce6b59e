/* SPDX-License-Identifier: Apache-2.0 */
/* Nobody reports a dropped batch or a failed reader: both show as a log that
 * stands still. */
#include "src/node/source/source_part.h"

#include "base/larger.h"
#include "src/node/source/source_digest.h"
#include "src/node/source/source_due.h"
#include "src/node/source/source_epoch.h"
#include "src/node/source/source_read.h"

#define DROPPED_MS 2000      /* a batch that is not stored by then is lost */
#define READ_SILENT_MS 10000 /* a READ that is behind and yields nothing */
#define FIND_AGAIN_MS 2000
#define STALE_MS 2000 /* how long a former leader may report its old end */
#define FRESH_MS 1000 /* how long bounds stay usable after their ASK */
#define RANK_MS 1000
#define RANKS_MAX 3
#define SUBSTITUTE_MS 180000

bool source_part_awaited(const struct source_part *p)
{
    return !p->stopped && (!p->known || source_state_position(p) < p->target);
}

/* The log may have dropped the batches that were on their way. A peer's newer
 * history can take their numbers, so the last stored record is compared. */
static void forget_sent(struct source_part *p)
{
    struct source_search *s = &p->search;

    if (s->top > larger(p->stored, 1) && !s->diverged && s->from == 0) {
        s->top = larger(p->stored, 1);
    }
    p->sent = p->stored;
}

/* A READ that a peer has overtaken compares the peer's last record when it gets
 * there, because the peer may have it from before a failover. Until then this
 * node's own last record is due: its program may have missed a failover. */
static void follow_peer(struct source_reader *r, struct source_part *p)
{
    uint64_t passed = p->passed;
    uint64_t own = p->supplied ? larger(p->sent, 1) : 0;

    p->sent = p->stored;
    p->failures = p->search.copies != 0 ? p->failures : 0;
    p->passed = larger(passed, p->stored);
    if (p->serial == 0 || p->stopped || p->search.from != 0) {
        return;
    }
    source_state_suspect(r, p, own);
    if (source_rank(r->options.members, p->origin) > 0 ||
        (!p->supplied && p->search.top != 0)) {
        source_read_end(r, p);
    } else if (!source_state_stops(r)) {
        uint64_t check = p->check;

        p->check = 0;
        source_digest_find(r, p);
        p->check = check != 0 || p->digest_of > passed ? p->digest_of : 0;
    }
}

void source_part_sample(struct source_reader *r, struct source_part *p)
{
    const struct source_host *host = &r->options.host;
    uint64_t sequence = host->last(host->context, p->origin);
    uint64_t stored = event_number(sequence);

    source_read_flush(r, p);
    if (event_epoch(sequence) > p->epoch) {
        source_epoch_enter(r, p, sequence);
    }
    if (stored == p->stored) {
        return;
    }
    if (p->known && source_part_awaited(p)) {
        r->progress_ms = r->clock_ms;
    }
    if (stored > p->sent) {
        forget_sent(p);
    }
    p->stored = stored;
    p->stored_ms = p->moved_ms = r->clock_ms;
    if (stored > p->sent) {
        follow_peer(r, p);
    }
}

/* Where `begin` leads if the bounds alone tell; otherwise 0. */
static uint64_t known_begin(const struct source_reader *r,
                            const struct source_part *p)
{
    if (p->last == 0) {
        return 1;
    }
    if (r->source->options.begin == SOURCE_BEGIN_WINDOW) {
        return r->options.rules->source_age_ms >= r->now.wall_ms ? p->first : 0;
    }
    if (r->begun) {
        return 1;
    }
    /* "Now" is the moment at which the source began. The end is later after an
     * outage, and if the cluster has acknowledged publishes meanwhile. */
    return r->ever_failed || r->source->options.publish ? 0 : p->last + 1;
}

static void find_begin(struct source_reader *r, struct source_part *p)
{
    if (r->clock_ms < p->retry_ms) {
        return;
    }
    p->retry_ms = r->clock_ms + FIND_AGAIN_MS;
    source_state_send(r,
                      (struct engine_frame){
                          .kind = ENGINE_FRAME_FIND,
                          .partition = p->index,
                          .number = r->source->options.begin == SOURCE_BEGIN_NOW
                                        ? r->started_wall_ms
                                        : source_state_window_ms(r)});
}

/* A READ may begin with a skip, and peers can have more than the engine. */
static bool may_skip_what_peers_have(const struct source_reader *r,
                                     const struct source_part *p)
{
    return (p->stored == 0 || p->first > p->passed + 1) &&
           vector_get(&r->options.members->partitions, p->origin) >
               event_engine_sequence(p->epoch, p->stored);
}

/* An ordinary READ compares the log's last record by itself, given a digest. */
static bool needs_search(const struct source_reader *r,
                         const struct source_part *p)
{
    const struct source_search *s = &p->search;

    return s->top != 0 &&
           (s->diverged || p->announced > p->epoch || s->top != p->stored ||
            s->top == p->absent || s->copies != 0 ||
            source_digest_is_damaged(r, p, s->top) ||
            (p->epoch > 0 && p->digest_of == 0) ||
            source_rank(r->options.members, p->origin) > 0);
}

/* False: none is needed. */
static bool consider_search(struct source_reader *r, struct source_part *p)
{
    uint64_t rank = source_rank(r->options.members, p->origin);

    if (!needs_search(r, p)) {
        return false;
    }
    if (p->stored == 0 && p->begin == 0) {
        find_begin(r, p);
    } else if (r->clock_ms - p->search.since_ms >=
               smaller(rank, RANKS_MAX) * RANK_MS) {
        source_epoch_search(r, p);
    }
    return p->search.top != 0;
}

static void consider_start(struct source_reader *r, struct source_part *p)
{
    uint64_t rank;

    if (!r->linked || r->paused || p->serial != 0 || !p->fresh ||
        p->stored < p->sent || r->clock_ms < p->epoch_ms ||
        event_epoch(vector_get(&r->options.members->partitions, p->origin)) >
            p->epoch) {
        return;
    }
    if (!p->followed && r->options.members->joined) {
        source_epoch_follow(r, p);
        p->followed = true;
    }
    if (r->options.members->joined && consider_search(r, p)) {
        return;
    }
    if (p->stopped) {
        if (r->clock_ms >= p->retry_ms) {
            source_read_recheck(r, p);
        }
        return;
    }
    rank = may_skip_what_peers_have(r, p)
               ? RANKS_MAX
               : source_rank(r->options.members, p->origin);
    if (!r->options.members->joined ||
        r->clock_ms - p->moved_ms < smaller(rank, RANKS_MAX) * RANK_MS) {
        return;
    }
    if (p->stored == 0 && p->begin == 0) {
        find_begin(r, p);
    } else {
        source_read_start(r, p);
    }
}

/* A substitute that found only holes was never needed. */
static void consider_end(struct source_reader *r, struct source_part *p)
{
    bool behind = p->passed < p->last;

    if (!behind && p->check == 0) {
        p->heard_ms = r->clock_ms;
    }
    if (source_rank(r->options.members, p->origin) == 0) {
        p->own_ms = r->clock_ms;
    } else if (!behind && p->check == 0 &&
               (!p->supplied || r->clock_ms - p->own_ms >= SUBSTITUTE_MS)) {
        source_read_end(r, p);
    }
}

/* A leader that was paused and replaced briefly reports its old end. So an
 * earlier end is no loss if the engine soon has the log's last record again.
 * A node that cannot compare that record takes the end for a loss at once. */
static bool may_be_stale(struct source_reader *r, struct source_part *p)
{
    if (source_state_stops(r) || p->announced > p->epoch) {
        return false;
    }
    source_read_end(r, p);
    if (p->unconfirmed == 0) {
        source_digest_find(r, p);
        if (p->digest_of != p->stored) {
            return false;
        }
        source_state_suspect(r, p, p->sent);
        p->unconfirmed = p->sent;
        p->stale_until_ms = r->clock_ms + STALE_MS;
    }
    return r->clock_ms < p->stale_until_ms;
}

void source_part_bounds(struct source_reader *r,
                        struct source_part *p,
                        uint64_t first,
                        uint64_t last)
{
    source_part_sample(r, p);
    if (source_state_position(p) >= p->last) {
        p->moved_ms = r->clock_ms;
    }
    if (p->stored == 0 && p->begin > 1 &&
        (larger(first, 1) < p->first || last < p->last)) {
        /* The engine has failed over, so `begin` may be in a lost history. */
        p->begin = 0;
        r->ever_failed = true;
    }
    p->first = larger(first, 1);
    p->last = last;
    p->last_ms = r->asked_mono_ms;
    p->fresh = p->answered = true;
    if (!p->known) {
        p->known = true;
        p->target = last;
        r->progress_ms = r->clock_ms;
    }
    source_epoch_follow(r, p);
    if (last < p->asked) {
        if (!p->search.diverged && !may_be_stale(r, p)) {
            source_read_lost(r, p);
        }
        p->fresh = p->search.diverged;
        consider_start(r, p);
        return;
    }
    if (p->serial == 0) {
        p->passed = larger(p->sent, smaller(p->passed, last));
    }
    if (p->begin == 0 && r->options.members->joined) {
        p->begin = known_begin(r, p);
    }
    consider_start(r, p);
}

void source_part_found(struct source_reader *r,
                       struct source_part *p,
                       uint64_t number)
{
    if (p->begin == 0) {
        p->begin = larger(number, 1);
        r->progress_ms = r->clock_ms;
        source_part_sample(r, p);
        consider_start(r, p);
    }
}

/* The engine's clock has no part in this: producers can set it. */
static void measure_lag(const struct source_reader *r, struct source_part *p)
{
    uint64_t position = source_state_position(p);
    struct source_lag *lag = &p->lag;

    if (position >= p->last) {
        *lag = (struct source_lag){0};
    } else if (position >= lag->number) {
        lag->took_ms = lag->number > 0 ? r->now.mono_ms - lag->since_ms : 0;
        lag->number = p->last;
        lag->since_ms = r->now.mono_ms;
    }
}

static void save_due(const struct source_reader *r, struct source_part *p)
{
    uint64_t top = smaller(source_state_unverified(p), p->sent);

    if (p->due_saved != (top != 0)) {
        p->due_saved = top != 0;
        source_due_set(
            r->options.registry,
            r->now.wall_ms,
            (struct vector_entry){
                p->origin, top != 0 ? source_state_sequence(p, top) : 0});
    }
}

bool source_part_tick(struct source_reader *r, struct source_part *p)
{
    uint64_t before = p->stored;

    source_part_sample(r, p);
    source_digest_tick(r, p, p->stored == before);
    if (p->unconfirmed != 0 && p->search.top == 0 && p->check == 0) {
        source_read_lost(r, p); /* the comparison has not found that record */
    }
    save_due(r, p);
    if (p->stored >= p->sent) {
        p->stored_ms = r->clock_ms;
    } else if (r->clock_ms - p->stored_ms >= DROPPED_MS) {
        source_read_end(r, p);
        forget_sent(p);
        p->passed = p->stored;
        p->missed = 0;
    }
    if (source_state_position(p) >= p->last) {
        p->moved_ms = r->clock_ms;
        if (p->failures > 0 &&
            r->clock_ms - p->read_ms >= SOURCE_READ_LASTED_MS) {
            p->failures = 0;
        }
    }
    measure_lag(r, p);
    if (p->serial != 0 && p->search.from == 0) {
        consider_end(r, p);
    }
    if (p->serial != 0 && r->clock_ms - p->heard_ms >= READ_SILENT_MS) {
        source_read_end(r, p);
        return false;
    }
    if (r->now.mono_ms - p->last_ms > FRESH_MS) {
        /* A failover may have moved the bounds back, and a skip is permanent.
         * A slow engine still works: each BOUNDS can start a READ itself. */
        p->fresh = false;
    }
    consider_start(r, p);
    return true;
}
