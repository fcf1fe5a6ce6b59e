/* SPDX-License-Identifier: Apache-2.0 */
/* One committer on a log in memory, with its events and answers as text. */
#ifndef TESTS_LIB_COMMIT_WORLD_H
#define TESTS_LIB_COMMIT_WORLD_H

#include "base/rc.h"
#include "proto/appsync/client_msg.h"
#include "src/node/commit/commit.h"
#include "src/node/commit/holdback.h"
#include "src/node/commit/publish.h"
#include "storage/log/log.h"
#include "tests/lib/publishes.h"

#include <stdio.h>

#define IDENTITY UINT64_C(0x100)
#define OWN (IDENTITY + 1) /* for events that need two copies */
#define PEER UINT64_C(0x201)
#define THIRD UINT64_C(0x301)
#define EARLIER (UINT64_C(900000) << 16) /* a sequence of an earlier life */
#define TIMEOUT_MS 1000
#define EVENTS_MAX 128
#define TEXT_MAX 512

/* A log in memory: events by place, as the real one keeps them. */
static struct world {
    struct commit *commit;
    struct intake intake;
    struct metrics metrics;
    struct event *events[EVENTS_MAX]; /* by place; NULL: moved away */
    uint64_t last_place;
    struct vector have;
    struct vector forked;
    struct vector visible;
    uint64_t visible_place;
    bool all;
    int append_rc;
    uint64_t reserved;
    uint64_t reserve_next;
    int skip_rc;
    struct moment now;
    char seen[TEXT_MAX];    /* what became visible, "a b skip:50" */
    char answers[TEXT_MAX]; /* "a b:early c:refused" */
} w;

/* What a publish promises: its number of copies, or an early answer. */
enum promise { EARLY, DISK, COPIES_2, COPIES_3 };

static const struct vector none;

static inline uint64_t had(uint64_t origin)
{
    return vector_get(&w.have, origin);
}

static inline uint64_t shown(uint64_t origin)
{
    return vector_get(&w.visible, origin);
}

static inline size_t charged(void)
{
    return atomic_load(&w.intake.bytes);
}

static inline uint64_t last_sequence(void *context, uint64_t origin)
{
    (void)context;
    return had(origin);
}

static inline uint64_t last_place(void *context)
{
    (void)context;
    return w.last_place;
}

/* The log keeps no values. */
static inline void stamp(void *context,
                         struct event *const *events,
                         size_t count,
                         size_t own_count)
{
    (void)context, (void)events, (void)count, (void)own_count;
}

static inline void mark_lost(void *context,
                             struct event *const *events,
                             size_t count)
{
    (void)context, (void)events, (void)count;
}

static inline int append(void *context,
                         struct event *const *events,
                         size_t count,
                         struct why *why)
{
    size_t bytes = 0;

    (void)context;
    for (size_t i = 0; i < count; i++) {
        bytes += events[i]->content.len;
    }
    if (w.append_rc != 0 || bytes > LOG_BATCH_BYTES_MAX) {
        return why_set(
            why, w.append_rc != 0 ? w.append_rc : RC_TOO_LARGE, "full");
    }
    w.reserved = w.reserve_next;
    for (size_t i = 0; i < count; i++) {
        events[i]->place = ++w.last_place;
        w.events[w.last_place] = event_ref(events[i]);
        tap_check(
            vector_raise(&w.have, events[i]->origin, events[i]->sequence));
    }
    return 0;
}

static inline int move(void *context,
                       struct event *const *events,
                       size_t count,
                       struct why *why)
{
    (void)context;
    for (size_t i = 0; i < count; i++) {
        tap_check(w.events[events[i]->place] == events[i]);
        event_unref(w.events[events[i]->place]);
        w.events[events[i]->place] = NULL;
    }
    return append(context, events, count, why);
}

static inline int skip(void *context, const struct batch *skip, struct why *why)
{
    (void)context;
    if (w.skip_rc != 0) {
        return why_set(why, w.skip_rc, "full");
    }
    tap_check(vector_raise(
        skip->forked ? &w.forked : &w.have, skip->origin, skip->skip_to));
    return 0;
}

static inline void show(void *context,
                        bool all,
                        uint64_t place,
                        const struct vector *visible)
{
    (void)context;
    w.all = all;
    w.visible = *visible;
    w.visible_place = place;
}

static inline int find_key(void *context,
                           struct bytes channel,
                           struct bytes key,
                           uint64_t *ret_origin,
                           uint64_t *ret_sequence)
{
    (void)context;
    for (uint64_t place = 1; place <= w.last_place; place++) {
        const struct event *event = w.events[place];

        if (event != NULL && bytes_equal(event->key, key) &&
            bytes_equal(event->channel, channel)) {
            *ret_origin = event->origin;
            *ret_sequence = event->sequence;
            return 0;
        }
    }
    return RC_NOT_FOUND;
}

static inline bool is_duplicate(void *context, const struct event *event)
{
    (void)context;
    (void)event;
    return false;
}

static inline uint64_t reserved(void *context)
{
    (void)context;
    return w.reserved;
}

static inline void reserve(void *context, uint64_t sequence)
{
    (void)context;
    w.reserve_next = sequence;
}

/* One word more. */
static inline void say(char *text, struct bytes word, const char *more)
{
    size_t len = strlen(text);

    snprintf(text + len,
             TEXT_MAX - len,
             "%s%.*s%s",
             len > 0 ? " " : "",
             (int)word.len,
             (const char *)word.data,
             more);
}

static inline void say_answers(const struct batch *batch, const char *well)
{
    static const char *const badly[PROBLEM_COUNT] = {
        [PROBLEM_STORAGE] = ":refused",
        [PROBLEM_STORAGE_SENT] = ":unwritten",
        [PROBLEM_QUORUM] = ":unreachable",
        [PROBLEM_CLOCK] = ":untimely",
        [PROBLEM_BEHIND] = ":behind",
        [PROBLEM_QUORUM_TIMEOUT] = ":unknown"};

    list_each(node, &batch->answers[0])
    {
        const struct publish *p = list_entry(node, struct publish, node);
        const char *more =
            p->problem == PROBLEM_NONE ? well : badly[p->problem];

        tap_check(more != NULL);
        say(w.answers, publish_id(p), more);
    }
}

static inline void answer(void *context, struct batch *batch)
{
    (void)context;
    tap_equal(batch->event_count, 0);
    say_answers(batch, ":early");
    batch_unref(batch);
}

static inline void continues(void *context,
                             struct vector_entry last,
                             uint64_t next)
{
    (void)context;
    tap_check(last.sequence == had(last.origin) && next > last.sequence);
}

/* `reserved_before`: names that were given away in an earlier life. */
static inline void begin_as(bool alone, uint64_t reserved_before)
{
    const struct commit_options options = {
        .log = {.last_sequence = last_sequence,
                .last_place = last_place,
                .stamp = stamp,
                .mark_lost = mark_lost,
                .append = append,
                .move = move,
                .skip = skip,
                .show = show,
                .find_key = find_key,
                .is_duplicate = is_duplicate,
                .reserved = reserved,
                .reserve = reserve},
        .identity = IDENTITY,
        .alone = alone,
        .quorum_timeout_ms = TIMEOUT_MS,
        .shard_count = 1,
        .intake = &w.intake,
        .metrics = &w.metrics,
        .answer = answer,
        .continues = continues,
    };

    w = (struct world){.intake = {.bytes_max = SIZE_MAX},
                       .reserved = reserved_before,
                       .now = {.mono_ms = 5, .wall_ms = 1000}};
    w.commit = commit_new(&options);
}

static inline void begin(void)
{
    begin_as(true, 0);
}

/* With so many nodes in reach, this one included. */
static inline void begin_clustered(size_t reach)
{
    begin_as(false, 0);
    commit_cluster(w.commit, &none, reach);
}

static inline void end(void)
{
    commit_free(w.commit);
    for (uint64_t place = 1; place <= w.last_place; place++) {
        event_unref(w.events[place]);
    }
    tap_equal(charged(), 0);
}

static inline void see(const struct batch *batch)
{
    char number[32];

    for (size_t i = 0; i < batch->event_count; i++) {
        const struct event *event = batch->events[i];

        tap_check(event->place <= w.visible_place || w.all);
        tap_check(event->sequence <= shown(event->origin));
        say(w.seen, event->content, "");
    }
    if (batch->skip_to > 0) {
        snprintf(number, sizeof(number), "%d", (int)batch->skip_to);
        say(w.seen, bytes_text("skip:"), number);
    }
    say_answers(batch, "");
}

static inline void step_after(uint64_t ms)
{
    struct batch *batch;
    struct why why;

    w.now.mono_ms += ms;
    w.now.wall_ms += ms;
    w.seen[0] = '\0';
    w.answers[0] = '\0';
    (void)commit_begin(w.commit, w.now, &why);
    (void)commit_step(w.commit, w.now, &why);
    while ((batch = commit_take(w.commit)) != NULL) {
        see(batch);
        batch_unref(batch);
    }
}

/* What a step that long after the last brings. */
static inline void expect_after(uint64_t ms,
                                const char *seen,
                                const char *answers)
{
    step_after(ms);
    tap_equal_text(bytes_text(w.seen), seen);
    tap_equal_text(bytes_text(w.answers), answers);
}

static inline void publish_keyed(const char *id,
                                 enum promise promise,
                                 const char *key)
{
    struct publish *p =
        publish_new(0, 1, bytes_text(id), CLIENT_MSG_EVENTS_MAX);
    struct list list;

    p->copies = promise == EARLY ? 1 : (unsigned)promise;
    p->early = promise == EARLY;
    add_event(p, bytes_text(id), key);
    list_init(&list);
    list_push_back(&list, &charged_to(&w.intake, p)->node);
    commit_publish(w.commit, &list);
}

static inline void publish(const char *id, enum promise promise)
{
    publish_keyed(id, promise, "");
}

/* Of one event, which comes behind `predecessor`. */
static inline struct batch *batch_of(uint64_t origin,
                                     struct bytes content,
                                     uint64_t predecessor,
                                     uint64_t sequence)
{
    struct batch *batch = batch_new(&w.intake, 1);
    struct event *event = event_new(bytes_text("/default/a"), content);

    event->origin = origin;
    event->sequence = sequence;
    event->predecessor = predecessor;
    batch->origin = origin;
    batch_add_event(batch, event);
    return batch;
}

static inline void from_peer(const char *content,
                             uint64_t predecessor,
                             uint64_t sequence)
{
    commit_store(w.commit,
                 batch_of(PEER, bytes_text(content), predecessor, sequence));
}

static inline void skip_of_peer(uint64_t from, uint64_t to)
{
    commit_store(w.commit, batch_new_skip(&w.intake, 1, PEER, from, to));
}

/* As after a start: an event that was not visible. */
static inline void defer_batch(struct batch *batch)
{
    struct why why;

    tap_equal(append(NULL, batch->events, 1, &why), 0);
    commit_defer(w.commit, batch);
}

static inline void defer(const char *content,
                         uint64_t predecessor,
                         uint64_t sequence)
{
    defer_batch(batch_of(PEER, bytes_text(content), predecessor, sequence));
}

static inline void copies_are_there(uint64_t origin, uint64_t sequence)
{
    struct vector v = {0};

    (void)vector_raise(&v, origin, sequence);
    commit_cluster(w.commit, &v, 2);
}

#endif
