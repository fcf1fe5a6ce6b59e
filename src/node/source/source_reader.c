/* SPDX-License-Identifier: Apache-2.0 */
/* Decides when this node reads each partition of a source, from what the log
 * and the engine have of it. Nobody reports a dropped batch or a failed reader:
 * both show as a log that stands still. */
#include "src/node/source/source_reader.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/larger.h"
#include "cluster/shared/registry_key.h"
#include "src/node/source/source_digest.h"
#include "src/node/source/source_due.h"
#include "src/node/source/source_epoch.h"
#include "src/node/source/source_read.h"

#include <inttypes.h>

#define ASK_MS 500
#define RESPONSE_MS 5000 /* for an ASK, and for progress towards readiness */
#define HUNG_MS 15000
#define CALM_MS 2000        /* without a failure, before a recovery */
#define TELL_AGAIN_MS 10000 /* before a failure with another reason */

/* A pause of the process counts against nobody. */
#define TICK_MS_MAX 500

#define DROPPED_MS 2000      /* a batch that is not stored by then is lost */
#define READ_SILENT_MS 10000 /* a READ that is behind and yields nothing */
#define FIND_AGAIN_MS 2000
#define STALE_MS 2000 /* how long a former leader may report its old end */
#define FRESH_MS 1000 /* how long bounds stay usable after their ASK */
#define RANK_MS 1000
#define RANKS_MAX 3
#define SUBSTITUTE_MS 180000

/* An engine is slow once its responses have been late for SLOW_MS, with no
 * pause of RESPONSE_MS between the late ones. */
#define LATE_MS 1000
#define SLOW_MS 10000

/* Whether the log lacks something that the engine had at the start. */
static bool is_awaited(const struct source_part *p)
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

/* Looks at the log. */
static void sample_part(struct source_reader *r, struct source_part *p)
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
    if (p->known && is_awaited(p)) {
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

/* The engine's response to the current ASK. */
static void take_bounds(struct source_reader *r,
                        struct source_part *p,
                        uint64_t first,
                        uint64_t last)
{
    sample_part(r, p);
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

static void take_found(struct source_reader *r,
                       struct source_part *p,
                       uint64_t number)
{
    if (p->begin == 0) {
        p->begin = larger(number, 1);
        r->progress_ms = r->clock_ms;
        sample_part(r, p);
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

/* False: a READ was ended because it had stalled. */
static bool tick_part(struct source_reader *r, struct source_part *p)
{
    uint64_t before = p->stored;

    sample_part(r, p);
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

/* An empty partition leaves no trace in the log. So the registry records that
 * `begin = now` was applied; from then on such a partition is read whole. */
#define BEGUN_KEY(r) \
    REGISTRY_KEY("source-begun/", (r)->source->partitions[0].origin)

/* Sets `begun` from the registry, or in it once every partition has begun. */
static void follow_begun(struct source_reader *r)
{
    const char *key;

    if (r->begun || r->source->options.begin != SOURCE_BEGIN_NOW) {
        return;
    }
    key = BEGUN_KEY(r);
    r->begun = registry_get(r->options.registry, key, NULL) != 0;
    if (r->begun || r->count == 0) {
        return;
    }
    for (size_t i = 0; i < r->count; i++) {
        if (r->parts[i].stored == 0 && r->parts[i].begin != 1) {
            return;
        }
    }
    registry_put(r->options.registry, r->now.wall_ms, key, bytes_text("1"));
    r->begun = true;
}

/* Copying from peers counts as progress even while the engine is silent. */
static void follow_peers(struct source_reader *r)
{
    const struct source_host *host = &r->options.host;
    uint64_t uncopied = 0;

    for (size_t i = r->peers_had.count; i-- > 0;) {
        struct vector_entry e = r->peers_had.entries[i];
        uint64_t last =
            larger(host->last(host->context, e.origin), EVENT_ENGINE_BIT);

        if (last < e.sequence) {
            uncopied += e.sequence - last;
        } else {
            vector_remove(&r->peers_had, e.origin);
        }
    }
    if (uncopied != r->uncopied) {
        r->uncopied = uncopied;
        r->progress_ms = r->clock_ms;
    }
}

struct source_reader *source_reader_new(
    const struct source_reader_options *options, struct moment now)
{
    struct source_reader *r = alloc_zero(sizeof(*r));

    r->options = *options;
    r->source = options->rules->source;
    r->now = now;
    r->started_wall_ms = now.wall_ms;
    for (size_t i = 0; i < r->source->count; i++) {
        const struct source_partition *p = &r->source->partitions[i];
        uint64_t had = vector_get(&options->members->partitions, p->origin);

        if (p->taken && had > 0) {
            (void)vector_set(&r->peers_had, p->origin, had);
        }
    }
    source_history_put(options->registry, now.wall_ms, r->source);
    follow_begun(r);
    return r;
}

void source_reader_free(struct source_reader *r)
{
    source_reader_flush(r);
    *r->options.taken -= r->count;
    source_history_list_done(&r->histories);
    erasure_table_free(r->erasures);
    free(r);
}

bool source_reader_follow(struct source_reader *r,
                          const struct namespace_rules *rules)
{
    const struct source_rules *a = r->source;
    const struct source_rules *b = rules->source;

    if (a->count != b->count ||
        a->options.partitions != b->options.partitions ||
        strcmp(a->options.engine, b->options.engine) != 0) {
        return false;
    }
    for (size_t i = 0; i < a->count; i++) {
        if (a->partitions[i].origin != b->partitions[i].origin ||
            a->partitions[i].taken != b->partitions[i].taken) {
            return false;
        }
    }
    r->options.rules = rules;
    r->source = b;
    for (size_t i = 0;
         a->options.on_divergence != b->options.on_divergence && i < r->count;
         i++) {
        source_read_end(r, &r->parts[i]);
        r->parts[i].stopped = false; /* the next READ decides again */
        r->parts[i].search = (struct source_search){0};
    }
    return true;
}

void source_reader_retire(struct source_reader *r, struct moment now)
{
    r->retired = true;
    registry_key_remove(r->options.registry, now.wall_ms, BEGUN_KEY(r));
    source_digest_retire(r, now.wall_ms);
}

/* The engine may come back with another history. */
static void suspect(struct source_reader *r, struct source_part *p)
{
    bool is_first = !r->failing || p->search.top == 0;

    p->fresh = false;
    if (p->search.top == 0) {
        sample_part(r, p);
        p->absent = 0;
        source_state_suspect(r, p, p->sent);
        source_digest_flush(r, p);
    }
    if (is_first && p->search.to_share == 0 && !p->search.diverged) {
        p->search.to_share = p->sent;
    }
}

static void fail(struct source_reader *r, uint32_t partition, struct bytes why)
{
    uint64_t hash = hash_checksum(why);
    bool is_news = !r->failing || (hash != r->told_hash &&
                                   r->clock_ms - r->told_ms >= TELL_AGAIN_MS);

    for (size_t i = 0; i < r->count; i++) {
        if (partition == ENGINE_FRAME_NO_PARTITION ||
            partition == r->parts[i].index) {
            suspect(r, &r->parts[i]);
        }
    }
    r->failing = r->ever_failed = true;
    r->failed_ms = r->clock_ms;
    r->stat.up = 0;
    if (is_news) {
        r->told_ms = r->clock_ms;
        r->told_hash = hash;
        source_state_tell(r,
                          (struct source_news){.kind = SOURCE_NEWS_FAILED,
                                               .partition = partition,
                                               .reason = why});
    }
}

static void fail_all(struct source_reader *r, const char *reason)
{
    fail(r, ENGINE_FRAME_NO_PARTITION, bytes_text(reason));
}

static void ask(struct source_reader *r)
{
    CLEANUP(buffer_done) struct buffer taken;

    buffer_init(&taken, SOURCE_RULES_PARTITIONS_MAX * sizeof(uint32_t));
    for (uint32_t i = 0;
         r->source->options.take.count > 0 && i < r->source->count;
         i++) {
        if (r->source->partitions[i].taken) {
            buffer_u32(&taken, i);
        }
    }
    for (size_t i = 0; i < r->count; i++) {
        r->parts[i].asked = r->parts[i].stored;
        r->parts[i].answered = false;
    }
    r->ask_serial = source_state_serial(r);
    r->asking = true;
    r->counted = false;
    r->asked_ms = r->clock_ms;
    r->asked_mono_ms = r->now.mono_ms;
    source_state_send(r,
                      (struct engine_frame){.kind = ENGINE_FRAME_ASK,
                                            .serial = r->ask_serial,
                                            .body = buffer_view(&taken)});
}

void source_reader_linked(struct source_reader *r)
{
    r->linked = true;
    r->heard_ms = r->clock_ms;
    ask(r);
}

void source_reader_unlinked(struct source_reader *r, const char *reason)
{
    r->linked = false;
    for (size_t i = 0; i < r->count; i++) {
        source_read_end(r, &r->parts[i]);
        if (!r->retired) {
            sample_part(r, &r->parts[i]);
            source_digest_flush(r, &r->parts[i]);
        }
    }
    if (reason != NULL) {
        fail_all(r, reason);
    }
}

void source_reader_pause(struct source_reader *r, const char *reason)
{
    r->paused = reason != NULL;
    if (r->paused) {
        for (size_t i = 0; i < r->count; i++) {
            source_read_end(r, &r->parts[i]);
        }
        fail_all(r, reason);
    }
}

static void add_part(struct source_reader *r, uint32_t index)
{
    struct source_part *p = &r->parts[r->count++];
    uint64_t due;

    r->slots[index] = (uint16_t)r->count;
    p->index = index;
    p->origin = r->source->partitions[index].origin;
    p->stored_ms = p->moved_ms = r->clock_ms;
    sample_part(r, p);
    due = source_due_get(r->options.registry, p->origin);
    p->due_saved = due != 0;
    if (due != 0 && event_epoch(due) < p->epoch) {
        source_epoch_inherit(r, p, event_number(due));
    } else if (due != 0) {
        due = event_epoch(due) == p->epoch ? event_number(due) : 1;
        source_state_suspect(r, p, smaller(larger(due, 1), p->stored));
    }
    (*r->options.taken)++;
}

/* It takes all new partitions or none, so that a subscriber never gets an
 * arbitrary part of a topic. */
static int add_parts(struct source_reader *r, uint64_t count, struct why *why)
{
    const struct source_rules *s = r->source;
    uint32_t from = r->count > 0 ? r->parts[r->count - 1].index + 1 : 0;
    uint64_t more = count - smaller(count, s->count);

    if (s->options.partitions > 0 && count != s->options.partitions) {
        return why_set(why,
                       RC_MALFORMED,
                       "source.partitions is %" PRIu64
                       ", but the topic has %" PRIu64,
                       s->options.partitions,
                       count);
    }
    for (uint64_t i = from; i < smaller(count, s->count); i++) {
        more += s->partitions[i].taken;
    }
    if (more > SOURCE_RULES_TAKEN_MAX - *r->options.taken) {
        return why_set(why,
                       RC_TOO_LARGE,
                       "the topic has %" PRIu64 " partitions, but a cluster "
                       "reads at most %d in all, and other sources take %zu",
                       count,
                       SOURCE_RULES_TAKEN_MAX,
                       *r->options.taken - r->count);
    }
    for (uint32_t i = from; i < count; i++) {
        if (s->partitions[i].taken) {
            add_part(r, i);
        }
    }
    return 0;
}

static void take_partitions(struct source_reader *r, uint64_t count)
{
    struct why why;

    if (add_parts(r, count, &why) != 0) {
        fail_all(r, why.text);
    } else if (count == 0) {
        fail_all(r, "the topic has no partitions");
    }
    /* One that is gone has lost its records. */
    for (size_t i = 0; i < r->count; i++) {
        if (r->parts[i].index >= count) {
            take_bounds(r, &r->parts[i], 1, 0);
            source_read_end(r, &r->parts[i]);
        }
    }
    r->counted = true;
}

static void note_answers(struct source_reader *r)
{
    bool calm = r->clock_ms - r->failed_ms >= CALM_MS;

    for (size_t i = 0; i < r->count; i++) {
        if (!r->parts[i].answered) {
            return;
        }
        calm &= r->parts[i].failures < SOURCE_STATE_FAILURES_MAX;
    }
    r->asking = false;
    if (r->failing && calm) {
        r->failing = false;
        source_state_tell(
            r,
            (struct source_news){.kind = SOURCE_NEWS_RECOVERED,
                                 .partition = ENGINE_FRAME_NO_PARTITION});
    }
    r->stat.up = !r->failing;
}

static struct source_part *find_part(struct source_reader *r, uint32_t index)
{
    size_t slot = index < SOURCE_RULES_PARTITIONS_MAX ? r->slots[index] : 0;

    return slot > 0 ? &r->parts[slot - 1] : NULL;
}

static void take_answer(struct source_reader *r,
                        struct source_part *p,
                        const struct engine_frame *frame)
{
    if (frame->kind == ENGINE_FRAME_PARTITIONS) {
        take_partitions(r, frame->number);
    } else if (frame->kind == ENGINE_FRAME_BOUNDS && p != NULL) {
        take_bounds(r, p, frame->number, frame->last);
    } else if (p != NULL) {
        p->answered = true;
    } else if (frame->partition == ENGINE_FRAME_NO_PARTITION) {
        r->asking = false;
    }
}

static void take_ended(struct source_reader *r,
                       struct source_part *p,
                       struct bytes reason)
{
    p->serial = 0;
    source_read_end(r, p);
    suspect(r, p);
    if (!p->stopped && ++p->failures >= SOURCE_STATE_FAILURES_MAX) {
        fail(r, p->index, reason);
    }
}

void source_reader_frame(struct source_reader *r,
                         const struct engine_frame *frame)
{
    struct source_part *p = find_part(r, frame->partition);
    bool is_current = p != NULL && p->serial != 0 && p->serial == frame->serial;

    r->heard_ms = r->clock_ms;
    if (p != NULL && larger(frame->number, frame->last) > EVENT_NUMBER_MAX) {
        fail(r, p->index, bytes_text("the partition's offsets exceed 2^52"));
        return;
    }
    switch (frame->kind) {
    case ENGINE_FRAME_RECORD:
    case ENGINE_FRAME_PASSED:
        if (is_current && p->search.from != 0) {
            source_epoch_frame(r, p, frame);
        } else if (is_current) {
            source_read_frame(r, p, frame);
        }
        return;
    case ENGINE_FRAME_ENDED:
        if (is_current) {
            take_ended(r, p, frame->body);
        }
        return;
    case ENGINE_FRAME_FOUND:
        if (p != NULL) {
            take_found(r, p, frame->number);
        }
        return;
    case ENGINE_FRAME_TROUBLE:
        fail(r, frame->partition, frame->body);
        break;
    case ENGINE_FRAME_PARTITIONS:
    case ENGINE_FRAME_BOUNDS:
        break;
    default:
        return;
    }
    if (frame->serial == r->ask_serial) {
        take_answer(r, p, frame);
    }
}

void source_reader_flush(struct source_reader *r)
{
    for (size_t i = 0; i < r->count; i++) {
        source_read_flush(r, &r->parts[i]);
    }
}

static void note_lateness(struct source_reader *r)
{
    if (r->clock_ms >= r->late_until_ms) {
        r->late_since_ms = r->clock_ms;
        r->stat.slow = 0;
    }
    if (r->asking && r->clock_ms - r->asked_ms >= LATE_MS) {
        r->late_until_ms = r->clock_ms + RESPONSE_MS;
        r->stat.slow = r->clock_ms - r->late_since_ms >= SLOW_MS;
    }
}

static void keep_asking(struct source_reader *r)
{
    if (r->asking && r->counted) {
        note_answers(r);
    }
    note_lateness(r);
    if (r->asking && r->clock_ms - r->asked_ms >= RESPONSE_MS) {
        if (!r->failing) {
            fail_all(r, "the engine has not responded for five seconds");
        }
        r->failed_ms = r->clock_ms;
        r->asking = false;
    }
    if (!r->asking && r->now.mono_ms >= r->asked_mono_ms + ASK_MS) {
        ask(r);
    }
}

void source_reader_tick(struct source_reader *r, struct moment now, bool held)
{
    if (!held) {
        r->clock_ms += smaller(now.mono_ms - r->now.mono_ms, TICK_MS_MAX);
    }
    r->now = now;
    for (size_t i = 0; i < r->count; i++) {
        if (!tick_part(r, &r->parts[i])) {
            r->parts[i].failures = SOURCE_STATE_FAILURES_MAX;
            fail(r,
                 r->parts[i].index,
                 bytes_text("the engine has more records but sends none"));
        }
    }
    follow_begun(r);
    follow_peers(r);
    if (r->linked) {
        keep_asking(r);
    }
}

bool source_reader_hung(const struct source_reader *r)
{
    return r->linked && r->clock_ms - r->heard_ms >= HUNG_MS;
}

bool source_reader_ready(const struct source_reader *r)
{
    bool awaited = r->count == 0;

    for (size_t i = 0; i < r->count; i++) {
        awaited |= is_awaited(&r->parts[i]);
    }
    return !awaited || r->clock_ms - r->progress_ms >= RESPONSE_MS;
}

bool source_reader_needs_all(const struct source_reader *r)
{
    return !r->source->options.latest || r->shares_keys;
}

void source_reader_stat(const struct source_reader *r, struct source_stat *ret)
{
    *ret = r->stat;
    ret->partitions = r->count;
    for (size_t i = 0; i < r->count; i++) {
        const struct source_part *p = &r->parts[i];
        const struct source_lag *lag = &p->lag;

        ret->lag_records +=
            p->last - smaller(source_state_position(p), p->last);
        if (lag->number > 0) {
            ret->lag_ms =
                larger(ret->lag_ms,
                       larger(lag->took_ms, r->now.mono_ms - lag->since_ms));
        }
        ret->reading += p->serial != 0;
        ret->stopped += p->stopped;
    }
}

void source_reader_ends(const struct source_reader *r, struct source_end *ret)
{
    for (size_t i = 0; i < r->count; i++) {
        const struct source_part *p = &r->parts[i];
        bool unconfirmed = p->unconfirmed != 0 && !r->paused;

        ret[i] = (struct source_end){.origin = p->origin,
                                     .last = p->last,
                                     .asked_ms = unconfirmed ? 0 : p->last_ms,
                                     .stopped = p->stopped || unconfirmed};
    }
}
