/* SPDX-License-Identifier: Apache-2.0 */
/* One reader between a scripted program and a log that keeps only each
 * partition's end. What the reader does is written down as words. */
#ifndef TESTS_LIB_SOURCE_RIG_H
#define TESTS_LIB_SOURCE_RIG_H

#include "base/cleanup.h"
#include "cluster/shared/registry.h"
#include "proto/engine/engine_record.h"
#include "src/node/source/source_reader.h"
#include "tests/lib/tap.h"

#include <inttypes.h>
#include <stdio.h>

#define PARTS 4
#define WALL_MS UINT64_C(1700000000000)
#define HOUR_MS 3600000
#define KEPT_MAX 64
#define STOPS .on_divergence = SOURCE_DIVERGENCE_STOP

struct partition {
    uint64_t first; /* of the engine */
    uint64_t last;
    bool leaderless;
    uint32_t serial; /* of the last READ */
    uint64_t stored; /* a sequence */
    struct event *event;
    uint64_t from;    /* where the last READ began */
    uint64_t damaged; /* the log cannot read the records up to this sequence */
    size_t kept_count;
    struct event *kept[KEPT_MAX]; /* the first records of the log */
};

struct rig {
    struct source_rules *source;
    struct namespace_rules rules;
    struct source_members members;
    struct registry *registry;
    struct intake intake;
    size_t taken;
    struct source_reader *reader;
    struct moment now;
    uint64_t count; /* of the engine's partitions */
    struct partition parts[PARTS];
    uint32_t ask; /* that has no response yet; or 0 */
    bool silent;  /* the program */
    bool drops;   /* the log */
    bool held;
    uint64_t found_ms;
    struct buffer said;
    struct buffer taken_words;
    struct buffer reason;
};

static inline uint64_t number_of(uint64_t sequence)
{
    return event_number(sequence);
}

static inline struct partition *part_of(struct rig *g, uint64_t origin)
{
    static struct partition other;

    for (size_t i = 0; i < PARTS && i < g->source->count; i++) {
        if (g->source->partitions[i].origin == origin) {
            return &g->parts[i];
        }
    }
    return &other;
}

static inline uint64_t last(void *context, uint64_t origin)
{
    return part_of(context, origin)->stored;
}

static inline struct event *last_event(void *context, uint64_t origin)
{
    struct event *event = part_of(context, origin)->event;

    return event != NULL && !event->gone ? event_ref(event) : NULL;
}

static inline struct event *kept_record(void *context, struct vector_entry name)
{
    const struct partition *p = part_of(context, name.origin);

    for (size_t i = 0; p->event != NULL && i < p->kept_count; i++) {
        if (p->kept[i]->sequence >= name.sequence) {
            return event_ref(p->kept[i]);
        }
    }
    return NULL;
}

static inline bool is_damaged(void *context, struct vector_entry name)
{
    return name.sequence <= part_of(context, name.origin)->damaged;
}

static inline void store(void *context, struct batch *batch)
{
    struct rig *g = context;
    struct partition *p = part_of(g, batch->origin);

    tap_check(g->intake.bytes >= batch->bytes && batch->bytes > 0);
    if (batch->skip_to > 0) {
        buffer_printf(&g->said,
                      "skip %" PRIu64 "-%" PRIu64 ";",
                      number_of(batch->skip_from),
                      number_of(batch->skip_to));
        p->stored = g->drops ? p->stored : batch->skip_to;
    }
    for (size_t i = 0; i < batch->event_count; i++) {
        struct event *event = batch->events[i];

        buffer_printf(&g->said,
                      "%s%" PRIu64 "<%" PRIu64 ";",
                      event->blank != EVENT_NOT_BLANK ? "lost "
                      : event->gone                   ? "epoch "
                                                      : "",
                      number_of(event->sequence),
                      number_of(event->predecessor));
        if (!g->drops) {
            event_unref(p->event);
            p->event = event_ref(event);
            p->stored = event->sequence;
            if (p->kept_count < KEPT_MAX) {
                p->kept[p->kept_count++] = event_ref(event);
            }
        }
    }
    batch_unref(batch);
}

static inline void send(void *context, const struct engine_frame *frame)
{
    struct rig *g = context;

    if (frame->kind == ENGINE_FRAME_ASK) {
        g->ask = frame->serial;
    } else if (frame->kind == ENGINE_FRAME_READ) {
        g->parts[frame->partition].serial = frame->serial;
        g->parts[frame->partition].from = frame->number;
        buffer_printf(
            &g->said, "read %u@%" PRIu64 ";", frame->partition, frame->number);
    } else if (frame->kind == ENGINE_FRAME_FIND) {
        g->found_ms = frame->number;
        buffer_text(&g->said, "find;");
    } else {
        g->parts[frame->partition].from = 0;
        buffer_text(&g->said, "end;");
    }
}

static inline void tell(void *context, const struct source_news *news)
{
    static const char *const names[] = {
        "failed", "recovered", "bad", "gap", "stopped", "resumed", "diverged"};
    struct rig *g = context;

    buffer_text(&g->said, names[news->kind]);
    if (news->number > 0) {
        buffer_printf(&g->said, " %" PRIu64, news->number);
    }
    buffer_text(&g->said, ";");
    buffer_clear(&g->reason);
    buffer_append(&g->reason, news->reason);
}

/* What has happened since the last call. */
static inline struct bytes said(struct rig *g)
{
    buffer_clear(&g->taken_words);
    buffer_append(&g->taken_words, buffer_view(&g->said));
    buffer_clear(&g->said);
    return buffer_view(&g->taken_words);
}

static inline void give(struct rig *g, struct engine_frame frame)
{
    source_reader_frame(g->reader, &frame);
    source_reader_flush(g->reader);
}

static inline void respond(struct rig *g)
{
    uint32_t serial = g->ask;

    g->ask = 0;
    give(g,
         (struct engine_frame){.kind = ENGINE_FRAME_PARTITIONS,
                               .serial = serial,
                               .number = g->count});
    for (uint32_t i = 0; i < g->count && i < PARTS; i++) {
        give(g,
             (struct engine_frame){.kind = g->parts[i].leaderless
                                               ? ENGINE_FRAME_TROUBLE
                                               : ENGINE_FRAME_BOUNDS,
                                   .partition = i,
                                   .serial = serial,
                                   .number = g->parts[i].first,
                                   .last = g->parts[i].last});
    }
}

static inline void pass(struct rig *g, uint64_t ms)
{
    for (; ms > 0; ms -= SOURCE_READER_TICK_MS) {
        if (g->ask != 0 && !g->silent && !g->held) {
            respond(g);
        }
        g->now.mono_ms += SOURCE_READER_TICK_MS;
        g->now.wall_ms += SOURCE_READER_TICK_MS;
        source_reader_tick(g->reader, g->now, g->held);
    }
}

static inline void give_record(struct rig *g,
                               uint64_t number,
                               const struct engine_record *record)
{
    CLEANUP(buffer_done) struct buffer body = {.cap = 4096};

    engine_record_put(&body, record);
    g->parts[0].last = number > g->parts[0].last ? number : g->parts[0].last;
    give(g,
         (struct engine_frame){.kind = ENGINE_FRAME_RECORD,
                               .serial = g->parts[0].serial,
                               .number = number,
                               .body = buffer_view(&body)});
}

/* A record of partition 0. */
static inline void record(struct rig *g, uint64_t number, const char *value)
{
    give_record(g,
                number,
                &(struct engine_record){.time_ms = 7,
                                        .key = bytes_text("a"),
                                        .value = bytes_text(value)});
}

static inline void end_read(struct rig *g)
{
    give(g,
         (struct engine_frame){.kind = ENGINE_FRAME_ENDED,
                               .serial = g->parts[0].serial});
}

static inline void found(struct rig *g, uint64_t number)
{
    give(g,
         (struct engine_frame){.kind = ENGINE_FRAME_FOUND, .number = number});
}

/* A new process with the same log. */
static inline void start(struct rig *g)
{
    if (g->reader != NULL) {
        source_reader_free(g->reader);
    }
    g->reader = source_reader_new(
        &(struct source_reader_options){.host = {g,
                                                 last,
                                                 last_event,
                                                 store,
                                                 send,
                                                 tell,
                                                 kept_record,
                                                 is_damaged},
                                        .rules = &g->rules,
                                        .members = &g->members,
                                        .registry = g->registry,
                                        .intake = &g->intake,
                                        .shard_count = 1,
                                        .taken = &g->taken},
        g->now);
    source_reader_linked(g->reader);
}

static inline struct source_rules *new_source(struct source_options options)
{
    struct source_rules *source = NULL;

    options.engine = "main";
    options.topic = "t";
    options.channel = "/orders/{key}";
    tap_equal(source_rules_new(bytes_text("orders"), &options, &source, NULL),
              0);
    return source;
}

static inline void rig_init(struct rig *g, struct source_options options)
{
    *g = (struct rig){.source = new_source(options),
                      .rules.source_age_ms = HOUR_MS,
                      .members = {.self = 8, .joined = true},
                      .registry = registry_new(8, (struct guard){0}),
                      .now = {1000, WALL_MS},
                      .count = 1,
                      .said.cap = 4096,
                      .taken_words.cap = 4096,
                      .reason.cap = 4096};
    g->rules.source = g->source;
    for (size_t i = 0; i < PARTS; i++) {
        g->parts[i].first = 1;
    }
    start(g);
}

static inline void rig_done(struct rig *g)
{
    source_reader_free(g->reader);
    tap_equal(g->intake.bytes, 0);
    for (size_t i = 0; i < PARTS; i++) {
        event_unref(g->parts[i].event);
        for (size_t k = 0; k < g->parts[i].kept_count; k++) {
            event_unref(g->parts[i].kept[k]);
        }
    }
    source_rules_free(g->source);
    registry_free(g->registry);
    buffer_done(&g->said);
    buffer_done(&g->taken_words);
    buffer_done(&g->reason);
}

#define RIG(g, ...)                 \
    CLEANUP(rig_done) struct rig g; \
    rig_init(&(g), (struct source_options){__VA_ARGS__})

static inline struct source_stat stat_of(const struct rig *g)
{
    struct source_stat stat;

    source_reader_stat(g->reader, &stat);
    return stat;
}

static inline void passed(struct rig *g,
                          uint64_t number,
                          enum engine_frame_passed how)
{
    give(g,
         (struct engine_frame){.kind = ENGINE_FRAME_PASSED,
                               .serial = g->parts[0].serial,
                               .number = number,
                               .last = how});
}

/* A new process, after the log has trimmed the partition's last record. */
static inline void start_trimmed(struct rig *g)
{
    event_unref(g->parts[0].event);
    g->parts[0].event = NULL;
    start(g);
    pass(g, 100);
}

static inline void serve_digit(struct rig *g,
                               uint64_t number,
                               const char *digit)
{
    give_record(g,
                number,
                &(struct engine_record){.time_ms = WALL_MS + (uint64_t)*digit,
                                        .key = bytes_text("a"),
                                        .value = bytes_of(digit, 1)});
}

/* Runs the engine for a while. Its history has a character for each record: a
 * digit is an event of that value and time, '-' is a hole, and a leading space
 * is trimmed. */
static inline void serve(struct rig *g, const char *history)
{
    struct partition *p = &g->parts[0];

    p->first = strspn(history, " ") + 1;
    p->last = strlen(history);
    for (int ticks = 0; ticks < 50; ticks++) {
        pass(g, 100);
        while (p->from != 0 && p->from <= p->last) {
            uint64_t number = p->from++;
            const char *digit = &history[number - 1];

            if (*digit == '-') {
                passed(g, number, ENGINE_FRAME_HOLES);
                continue;
            }
            serve_digit(g, number, digit);
        }
    }
}

#endif
