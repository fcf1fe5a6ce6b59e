/* SPDX-License-Identifier: Apache-2.0 */
/* What concerns a whole source: its partitions, the ASK, and its health. */
#include "src/node/source/source_reader.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/larger.h"
#include "cluster/shared/registry_key.h"
#include "src/node/source/source_digest.h"
#include "src/node/source/source_due.h"
#include "src/node/source/source_epoch.h"
#include "src/node/source/source_part.h"
#include "src/node/source/source_read.h"

#include <inttypes.h>

#define ASK_MS 500
#define RESPONSE_MS 5000 /* for an ASK, and for progress towards readiness */
#define HUNG_MS 15000
#define CALM_MS 2000        /* without a failure, before a recovery */
#define TELL_AGAIN_MS 10000 /* before a failure with another reason */

/* A pause of the process counts against nobody. */
#define TICK_MS_MAX 500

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
    p->fresh = false;
    if (p->search.top == 0) {
        source_part_sample(r, p);
        p->absent = 0;
        source_state_suspect(r, p, p->sent);
        source_digest_flush(r, p);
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
            source_part_sample(r, &r->parts[i]);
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
    source_part_sample(r, p);
    due = source_due_get(r->options.registry, p->origin);
    p->due_saved = due != 0;
    if (due != 0) {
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
            source_part_bounds(r, &r->parts[i], 1, 0);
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
        source_part_bounds(r, p, frame->number, frame->last);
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
            source_part_found(r, p, frame->number);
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

static void keep_asking(struct source_reader *r)
{
    if (r->asking && r->counted) {
        note_answers(r);
    }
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
        if (!source_part_tick(r, &r->parts[i])) {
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
        awaited |= source_part_awaited(&r->parts[i]);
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
