/* SPDX-License-Identifier: Apache-2.0 */
/* Between the committer and storage/log. */
#include "src/io/log/log_commit.h"

#include "base/check.h"
#include "src/io/log/log_scrubber.h"
#include "src/io/os/clock.h"
#include "src/io/os/logger.h"
#include "src/node/scope/downtime.h"
#include "storage/index/index_latest.h"

static uint64_t last_place(void *context)
{
    struct log_stat stat;

    log_stat(context, &stat);
    return stat.last_place;
}

static uint64_t last_sequence(void *context, uint64_t origin)
{
    return log_seek_last(context, origin);
}

static int append(void *context,
                  struct event *const *events,
                  size_t count,
                  struct why *why)
{
    return log_append(context, events, count, why);
}

static int move(void *context,
                struct event *const *events,
                size_t count,
                struct why *why)
{
    return log_move(context, events, count, why);
}

static int skip(void *context, const struct batch *skip, struct why *why)
{
    const struct hole range = {.origin = skip->origin,
                               .after = skip->skip_from,
                               .until = skip->skip_to};
    int rc = skip->forked
                 ? log_append_fork(context, &range, why)
                 : log_append_skip(context, skip->origin, skip->skip_to, why);

    if (rc == 0 && skip->warns) {
        logger_line(
            LOGGER_CLUSTER_GAP,
            "origin=%016llx from=%016llx to=%016llx reason=\"no reachable "
            "node still has these events\"",
            (unsigned long long)skip->origin,
            (unsigned long long)skip->skip_from,
            (unsigned long long)skip->skip_to);
    }
    return rc;
}

static void show(void *context,
                 bool all,
                 uint64_t place,
                 const struct vector *visible)
{
    struct log_visible seen;

    seen.all = all;
    seen.place = place;
    vector_copy(&seen.vector, visible);
    log_visible_set(context, &seen);
}

static int find_key(void *context,
                    struct bytes channel,
                    struct bytes key,
                    uint64_t *ret_origin,
                    uint64_t *ret_sequence)
{
    struct why why = {{0}};
    int rc =
        log_find_key(context, channel, key, ret_origin, ret_sequence, &why);

    if (rc != 0 && rc != RC_NOT_FOUND) {
        logger_line(LOGGER_LOG_UNREADABLE, "reason=\"%s\"", why.text);
    }
    return rc;
}

static bool is_duplicate(void *context, const struct event *event)
{
    return log_find_is_duplicate(context, event->place, NULL);
}

static void stamp(void *context,
                  struct event *const *events,
                  size_t count,
                  size_t own_count)
{
    index_latest_stamp(log_index(context), events, count, own_count);
}

static void mark_lost(void *context, struct event *const *events, size_t count)
{
    index_latest_mark(log_index(context), events, count);
}

static uint64_t reserved(void *context)
{
    return log_reserved(context);
}

static void reserve(void *context, uint64_t sequence)
{
    log_reserve(context, sequence);
}

static void continues(void *registry, struct vector_entry last, uint64_t next)
{
    if (registry != NULL) {
        downtime_correct(registry, clock_now().wall_ms, last, next);
    }
}

/* What needs no other copy was safe with its commit, visible or not. */
static void show_local(struct log *log, struct vector *visible)
{
    struct vector have;

    log_seek_vector(log, &have);
    for (size_t i = 0; i < have.count; i++) {
        uint64_t origin = have.entries[i].origin;

        if (event_origin_copies(origin) == 1) {
            (void)vector_raise(visible, origin, have.entries[i].sequence);
        }
    }
}

struct pending {
    const struct log_thread_options *options;
    const struct log_visible *visible;
    struct commit *commit;
    uint64_t next_place;
    size_t count;
};

static bool defer(uint64_t place, const struct record *record, void *context)
{
    struct pending *h = context;
    struct event *event;
    struct batch *batch;

    h->next_place = place + 1;
    if (log_visible_covers(
            h->visible, place, record->origin, record->sequence)) {
        return true;
    }
    event = record_event_new(record);
    event->place = place;
    batch = batch_new(h->options->intake, h->options->shard_count);
    batch->origin = record->origin;
    batch_add_event(batch, event);
    commit_defer(h->commit, batch);
    h->count++;
    return true;
}

/* Events that waited for copies when the node ended wait again. */
static void defer_pending(struct pending *h)
{
    struct log *log = h->options->log;
    uint64_t last = h->visible->place;
    uint64_t from;

    h->next_place = log_seek(log, &h->visible->vector);
    do {
        struct why why;

        from = h->next_place;
        if (log_read(log, from, LOG_PAGE_BYTES_MAX, defer, h, &why) != 0) {
            logger_line(LOGGER_LOG_READ, "reason=\"%s\"", why.text);
            return;
        }
    } while (h->next_place > from && h->next_place <= last);
    if (h->count > 0) {
        logger_line(LOGGER_LOG_HIDDEN,
                    "events=%zu reason=\"not yet confirmed on enough nodes\"",
                    h->count);
    }
}

struct commit *log_commit_new(const struct log_thread_options *options,
                              void (*answer)(void *context,
                                             struct batch *batch),
                              void *answer_context)
{
    struct log *log = options->log;
    const struct vector none = {0};
    struct vector have;
    struct log_visible visible;
    struct log_stat stat;
    struct commit_options commit = {
        .log = {.context = log,
                .last_sequence = last_sequence,
                .last_place = last_place,
                .append = append,
                .move = move,
                .skip = skip,
                .show = show,
                .find_key = find_key,
                .is_duplicate = is_duplicate,
                .stamp = stamp,
                .mark_lost = mark_lost,
                .reserved = reserved,
                .reserve = reserve},
        .alone = !options->clustered,
        .quorum_timeout_ms = options->quorum_timeout_ms,
        .seed = options->seed,
        .shard_count = options->shard_count,
        .intake = options->intake,
        .metrics = options->metrics,
        .erasures = log_scrubber_erasures(options->scrubber),
        .copies = log_scrubber_copies(options->scrubber),
        .progress = options->progress,
        .answer = answer,
        .answer_context = answer_context,
        .continues = continues,
        .continues_context = log_scrubber_registry(options->scrubber),
    };
    struct pending pending = {.options = options, .visible = &visible};

    if (commit.alone) {
        log_seek_alone(log);
    }
    log_stat(log, &stat);
    log_visible_now(log, &visible);
    show_local(log, &visible.vector);
    if (log_sent_eagerly(log)) {
        commit.doubted = event_sequence_next(0, clock_now().wall_ms);
    }
    commit.identity = stat.origin;
    commit.visible = visible.vector;
    commit.visible_place = visible.place;
    pending.commit = commit_new(&commit);
    if (!visible.all) {
        defer_pending(&pending);
        log_seek_vector(log, &have);
        commit_deferred(pending.commit, &have);
    }
    /* Readers begin with what is visible from now on. */
    commit_cluster(pending.commit, &none, 1);
    return pending.commit;
}
