/* SPDX-License-Identifier: Apache-2.0 */
/* The events of one read of the socket form one batch for each partition. */
#include "src/io/engine/source_feed.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"
#include "src/io/log/log_locate.h"
#include "src/io/os/clock.h"
#include "src/io/os/logger.h"
#include "src/io/os/logger_flood.h"
#include "src/node/monitor/health/health.h"
#include "src/node/source/source_reader.h"
#include "storage/upkeep/log_latest.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define PAUSE_MS_MIN 100
#define PAUSE_MS_MAX 10000
#define STARTING_MS 5000 /* for the first response of the engine */
#define HOLD_MS 2        /* between two looks at a full intake */
#define UNSENT_BYTES_MAX ((size_t)1 << 20)

/* The log lines of one source. They give positions as the engine's own tools
 * do, so a Kafka offset is the record's number minus one.
 * Each source has its own limit, so that one flood hides no other source. */

/* Zeroed at first; the owner keeps the first two fields current. */
struct source_lines {
    const struct source_rules *source;
    bool counts_from_zero;

    /* The reasons in the last of these lines. */
    char failed[WHY_BYTES_MAX];
    char stopped[WHY_BYTES_MAX];

    /* Bad records and gaps get lines of their own only up to a limit. */
    uint64_t minute_ms;
    unsigned written; /* in the minute that began then */
    uint64_t summary_ms;
    struct source_lines_rest {
        uint64_t records;
        struct source_news last; /* its reason is a constant */
    } bad, gaps;
};

#define LINES_PER_MINUTE 100
#define SUMMARY_MS 10000
#define PLACE_BYTES 64

/* The fields that every line begins with, and their arguments. */
#define PLACE "namespace=%s engine=%s topic=%s%s"
#define PLACE_OF(l, at)                                   \
    (l)->source->name_space, (l)->source->options.engine, \
        (l)->source->options.topic, (at)

static void print_place(const struct source_lines *l,
                        const struct source_news *news,
                        char ret[PLACE_BYTES])
{
    char partition[32] = "";
    char offset[32] = "";

    if (news->partition != ENGINE_FRAME_NO_PARTITION) {
        (void)snprintf(
            partition, sizeof(partition), " partition=%u", news->partition);
    }
    if (news->number > 0) {
        (void)snprintf(offset,
                       sizeof(offset),
                       " offset=%" PRIu64,
                       news->number - l->counts_from_zero);
    }
    (void)snprintf(ret, PLACE_BYTES, "%s%s", partition, offset);
}

/* A library's message may have quotes, which would end the field. */
static void print_reason(struct bytes reason, char ret[WHY_BYTES_MAX])
{
    size_t len = smaller(reason.len, WHY_BYTES_MAX - 1);

    for (size_t i = 0; i < len; i++) {
        ret[i] = (char)(reason.data[i] == '"' ? '\'' : reason.data[i]);
    }
    ret[len] = '\0';
}

static void write_line(const struct source_lines *l,
                       const struct source_news *news,
                       const char *end)
{
    char at[PLACE_BYTES];
    char reason[WHY_BYTES_MAX];

    print_place(l, news, at);
    print_reason(news->reason, reason);
    switch (news->kind) {
    case SOURCE_NEWS_FAILED:
        logger_line(LOGGER_SOURCE_FAILED,
                    PLACE " reason=\"%s\"",
                    PLACE_OF(l, at),
                    reason);
        break;
    case SOURCE_NEWS_RECOVERED:
    case SOURCE_NEWS_RESUMED:
        logger_line(LOGGER_SOURCE_RECOVERED, PLACE, PLACE_OF(l, at));
        break;
    case SOURCE_NEWS_BAD:
        logger_line(LOGGER_SOURCE_BAD_RECORD,
                    PLACE " reason=\"%s\"%s",
                    PLACE_OF(l, at),
                    reason,
                    end);
        break;
    case SOURCE_NEWS_GAP:
        logger_line(LOGGER_SOURCE_GAP,
                    PLACE " records=%" PRIu64 "%s",
                    PLACE_OF(l, at),
                    news->count,
                    end);
        break;
    case SOURCE_NEWS_DIVERGED:
        logger_line(LOGGER_SOURCE_DIVERGED,
                    PLACE " records=%" PRIu64 " reason=\"%s\"",
                    PLACE_OF(l, at),
                    news->count,
                    reason);
        break;
    case SOURCE_NEWS_STOPPED:
        logger_line(LOGGER_SOURCE_STOPPED,
                    PLACE
                    " reason=\"%s\" action=\"if the topic was replaced or "
                    "has lost records, raise source.generation\"",
                    PLACE_OF(l, at),
                    reason);
        break;
    }
}

static void source_lines_tell(struct source_lines *l,
                              const struct source_news *news,
                              uint64_t now_ms)
{
    struct source_lines_rest *rest =
        news->kind == SOURCE_NEWS_BAD ? &l->bad : &l->gaps;

    if (news->kind == SOURCE_NEWS_FAILED) {
        print_reason(news->reason, l->failed);
    } else if (news->kind == SOURCE_NEWS_RECOVERED) {
        l->failed[0] = '\0';
    } else if (news->kind == SOURCE_NEWS_STOPPED) {
        print_reason(news->reason, l->stopped);
    }
    if (news->kind != SOURCE_NEWS_BAD && news->kind != SOURCE_NEWS_GAP) {
        write_line(l, news, "");
        return;
    }
    if (now_ms - l->minute_ms >= 60000) {
        l->minute_ms = now_ms;
        l->written = 0;
    }
    if (l->written < LINES_PER_MINUTE) {
        l->written++;
        write_line(l, news, "");
    } else {
        rest->records += larger(news->count, 1);
        rest->last = *news;
    }
}

static void summarize(struct source_lines *l,
                      struct source_lines_rest *rest,
                      uint64_t now_ms)
{
    char end[48];

    if (rest->records > 0) {
        (void)snprintf(end, sizeof(end), " summarized=%" PRIu64, rest->records);
        write_line(l, &rest->last, end);
        rest->records = 0;
        l->summary_ms = now_ms;
    }
}

/* Summarizes what got no line, if that is due; MOMENT_NEVER: at once. */
static void source_lines_tick(struct source_lines *l, uint64_t now_ms)
{
    if (now_ms - l->summary_ms >= SUMMARY_MS) {
        summarize(l, &l->bad, now_ms);
        summarize(l, &l->gaps, now_ms);
    }
}

struct source_feed {
    struct source_feed_shared *shared;
    struct source_reader *reader;
    struct source_lines lines;
    struct engine_settings settings;
    bool has_engine;
    bool was_read;            /* the topic, by this cluster */
    struct engine_link *link; /* NULL: no program runs */
    uv_timer_t hold;          /* active while the link is held */
    uint64_t start_ms;        /* of the program, or of the next one */
    uint64_t pause_ms;
    uint64_t created_ms;
};

static uint64_t last(void *context, uint64_t origin)
{
    const struct source_feed *f = context;

    return log_seek_last(f->shared->log, origin);
}

static struct event *last_event(void *context, uint64_t origin)
{
    const struct source_feed *f = context;
    struct event *event;
    struct why why;
    int rc = log_seek_last_event(f->shared->log, origin, &event, &why);

    if (rc != 0 && rc != RC_NOT_FOUND) {
        logger_flood(LOGGER_FLOOD_LOG_READ, 1, "reason=\"%s\"", why.text);
    }
    return rc == 0 ? event : NULL;
}

static struct event *record(void *context, struct vector_entry name)
{
    const struct source_feed *f = context;

    return log_locate_record(f->shared->log, name);
}

static bool is_damaged(void *context, struct vector_entry name)
{
    const struct source_feed *f = context;

    return log_locate_is_damaged(f->shared->log, name);
}

static void store(void *context, struct batch *batch)
{
    const struct source_feed *f = context;

    log_inbox_store(f->shared->inbox, batch);
}

static void send_frame(void *context, const struct engine_frame *frame)
{
    const struct source_feed *f = context;

    engine_link_send(f->link, frame);
}

static void tell(void *context, const struct source_news *news)
{
    struct source_feed *f = context;

    source_lines_tell(&f->lines, news, uv_now(&f->shared->uv));
}

static void end_program(struct source_feed *f, const char *reason)
{
    uint64_t now_ms = clock_now().mono_ms;
    bool has_lasted = f->link != NULL && now_ms - f->start_ms >= PAUSE_MS_MAX;

    source_reader_unlinked(f->reader, reason);
    engine_link_close(f->link);
    f->link = NULL;
    (void)uv_timer_stop(&f->hold);
    f->pause_ms = has_lasted ? 0 : f->pause_ms;
    f->pause_ms = smaller(larger(2 * f->pause_ms, PAUSE_MS_MIN), PAUSE_MS_MAX);
    f->start_ms = now_ms + f->pause_ms;
}

static struct engine_topics_name topic_of(const struct source_feed *f)
{
    return (struct engine_topics_name){f->lines.source->options.engine,
                                       f->lines.source->options.topic};
}

/* Clients' publishes all have one subject, whatever their channels. */
static bool suffers(const struct source_feed *f, uint64_t compaction)
{
    return source_reader_needs_all(f->reader) ||
           (compaction == ENGINE_FRAME_BY_SUBJECT &&
            f->lines.source->options.publish);
}

static void on_frame(void *context, const struct engine_frame *frame)
{
    struct source_feed *f = context;

    if (frame->kind == ENGINE_FRAME_COMPACTED && suffers(f, frame->number)) {
        engine_topics_compacted(&f->shared->topics,
                                topic_of(f),
                                (enum engine_frame_compaction)frame->number,
                                clock_now().mono_ms,
                                ENGINE_TOPICS_CALM_MS);
    }
    source_reader_frame(f->reader, frame);
}

static void on_hold(uv_timer_t *timer)
{
    struct source_feed *f = timer->data;

    if (!intake_over(&f->shared->intake, 1)) {
        (void)uv_timer_stop(timer);
        engine_link_hold(f->link, false);
    }
}

/* Values are never evicted, so they would crowd out all other events. */
static void limit_values(struct source_feed *f)
{
    if (f->lines.source->options.latest) {
        source_reader_pause(
            f->reader,
            log_latest_overfull(f->shared->log)
                ? "paused, because the node's values exceed their quota: raise "
                  "log.bytes_max or log.index_bytes_max, or erase values"
                : NULL);
    }
}

static void on_pause(void *context)
{
    struct source_feed *f = context;

    source_reader_flush(f->reader);
    limit_values(f);
    engine_link_flush(f->link);
    if (intake_over(&f->shared->intake, 1)) {
        engine_link_hold(f->link, true);
        check(uv_timer_start(&f->hold, on_hold, HOLD_MS, HOLD_MS) == 0);
    }
}

static void on_lost(void *context, const char *reason)
{
    end_program(context, reason);
}

static bool has_read(const struct source_feed *f)
{
    const struct source_rules *source = f->lines.source;
    struct source_stat stat;

    source_reader_stat(f->reader, &stat);
    for (size_t i = 0; f->link == NULL && i < source->count; i++) {
        uint64_t origin = source->partitions[i].origin;

        if (log_seek_last(f->shared->log, origin) > 0 ||
            vector_get(&f->shared->members.partitions, origin) > 0) {
            return true;
        }
    }
    return stat.partitions > 0;
}

static void note_reading(struct source_feed *f)
{
    if (!f->was_read && has_read(f)) {
        f->was_read = true;
        engine_topics_set_read(&f->shared->topics, topic_of(f));
    }
}

static void start_program(struct source_feed *f)
{
    const struct source_options *o = &f->lines.source->options;
    const struct engine_open open = {.settings = f->settings,
                                     .topic = o->topic,
                                     .partition_count = (uint32_t)o->partitions,
                                     .create = o->publish && !f->was_read,
                                     .was_read = f->was_read,
                                     .retention_ms = o->retention_ms,
                                     .outbox =
                                         source_rules_outbox(f->lines.source)};
    const struct engine_link_owner owner = {.context = f,
                                            .on_frame = on_frame,
                                            .on_pause = on_pause,
                                            .on_lost = on_lost};
    struct why why;

    if (!f->has_engine) {
        end_program(f, "this node's configuration file has no such engine");
    } else if (engine_link_start(
                   &f->shared->uv, &open, &owner, &f->link, &why) != 0) {
        end_program(f, why.text);
    } else {
        f->start_ms = clock_now().mono_ms;
        source_reader_linked(f->reader);
    }
}

struct source_feed *source_feed_new(struct source_feed_shared *shared,
                                    const struct namespace_rules *rules)
{
    struct source_feed *f = alloc_zero(sizeof(*f));
    const struct source_reader_options options = {
        .host = {.context = f,
                 .last = last,
                 .last_event = last_event,
                 .store = store,
                 .send = send_frame,
                 .tell = tell,
                 .record = record,
                 .is_damaged = is_damaged},
        .rules = rules,
        .members = &shared->members,
        .registry = shared->registry,
        .intake = &shared->intake,
        .shard_count = shared->shard_count,
        .taken = &shared->taken,
    };

    f->shared = shared;
    f->created_ms = uv_now(&shared->uv);
    f->lines.source = rules->source;
    f->reader = source_reader_new(&options, clock_now());
    check(uv_timer_init(&shared->uv, &f->hold) == 0);
    f->hold.data = f;
    return f;
}

static void on_closed(uv_handle_t *hold)
{
    free(hold->data);
}

void source_feed_free(struct source_feed *f)
{
    end_program(f, NULL);
    source_lines_tick(&f->lines, MOMENT_NEVER);
    source_reader_free(f->reader);
    engine_settings_done(&f->settings);
    uv_close((uv_handle_t *)&f->hold, on_closed);
}

bool source_feed_follow(struct source_feed *f,
                        const struct namespace_rules *rules)
{
    if (!source_reader_follow(f->reader, rules)) {
        return false;
    }
    if (!engine_outbox_moves_alike(source_rules_outbox(f->lines.source),
                                   source_rules_outbox(rules->source))) {
        end_program(f, NULL);
        f->start_ms = f->pause_ms = 0;
    }
    f->lines.source = rules->source;
    return true;
}

void source_feed_engine(struct source_feed *f,
                        const struct engine_settings *settings)
{
    if (settings == NULL
            ? !f->has_engine
            : f->has_engine && engine_settings_equal(&f->settings, settings)) {
        return;
    }
    end_program(f, NULL);
    f->start_ms = f->pause_ms = 0;
    f->has_engine = settings != NULL;
    if (settings != NULL) {
        engine_settings_done(&f->settings);
        f->settings = engine_settings_copy(settings);
        f->lines.counts_from_zero = settings->kind == ENGINE_KAFKA;
    }
}

void source_feed_tick(struct source_feed *f, struct moment now)
{
    limit_values(f);
    source_reader_tick(
        f->reader, now, uv_is_active((uv_handle_t *)&f->hold) != 0);
    source_lines_tick(&f->lines, now.mono_ms);
    if (f->link != NULL && (source_reader_hung(f->reader) ||
                            engine_link_unsent(f->link) > UNSENT_BYTES_MAX)) {
        end_program(f, "the engine program does not respond and is restarted");
    }
    note_reading(f);

    /* A new node learns from its peers whether it may create the topic. */
    if (f->link == NULL && now.mono_ms >= f->start_ms &&
        (f->was_read || f->shared->members.joined)) {
        start_program(f);
    }
    if (f->link != NULL) {
        engine_link_flush(f->link);
    }
}

const char *source_feed_reason(const struct source_feed *f,
                               const struct source_stat *stat)
{
    if (stat->stopped > 0) {
        return f->lines.stopped;
    }
    if (stat->up > 0) {
        return "";
    }
    if (f->lines.failed[0] != '\0') {
        return f->lines.failed;
    }
    return uv_now(&f->shared->uv) < f->created_ms + STARTING_MS
               ? HEALTH_SOURCE_STARTING
               : "the engine has not responded yet";
}

void source_feed_publish_failure(const struct source_feed *f,
                                 char ret[CALL_FAILURE_BYTES_MAX])
{
    ret[0] = '\0';
    if (f->lines.source->options.publish) {
        engine_topics_failure(
            &f->shared->topics, topic_of(f), uv_now(&f->shared->uv), ret);
    }
}

struct source_reader *source_feed_reader(const struct source_feed *f)
{
    return f->reader;
}

const struct source_rules *source_feed_rules(const struct source_feed *f)
{
    return f->lines.source;
}
