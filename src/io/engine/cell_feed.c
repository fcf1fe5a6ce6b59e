/* SPDX-License-Identifier: Apache-2.0 */
/* The two programs start and end together. Programs that stay silent are
 * replaced, which also creates a topic again that was deleted. */
#include "src/io/engine/cell_feed.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/larger.h"
#include "proto/peer/cluster_secret.h"
#include "src/io/os/clock.h"
#include "src/io/os/logger.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#define PAUSE_MS 1000

/* With programs that do not respond. It doubles with each restart, and is least
 * after they have worked. */
#define PATIENCE_MS_MIN 2500
#define PATIENCE_MS_MAX 40000

#define LINE_MS 60000 /* between two lines of one kind */
#define LINE_AFTER_RECOVERY_MS 5000

/* The records that were rejected for one reason. Each reason has its own line,
 * so that a frequent one does not hide the others. */
struct rejection {
    const char *reason; /* NULL: unused */
    uint64_t unlogged;
    uint64_t line_ms;
};

struct cell_feed {
    struct cell_feed_shared shared;
    struct cell_options options;
    struct engine_settings engine;
    uint8_t *key;
    struct cell_topic *topic;
    struct engine_link *reader; /* NULL: no program runs */
    struct engine_link *writer;
    uint64_t start_ms; /* of the next programs */
    uint64_t patience_ms;

    bool failing; /* and that was logged */
    uint64_t failed_line_ms;
    uint64_t duplicate_line_ms;
    uint64_t rejected; /* not in the status yet */
    struct rejection rejections[CELL_RECORD_REASONS];
};

static void derive_key(const char *text, uint8_t ret[SEAL_KEY_BYTES])
{
    uint8_t secret[CLUSTER_SECRET_BYTES];

    check(cluster_secret_parse(bytes_text(text), secret) == 0);
    cluster_secret_derive(secret, CELL_RECORD_CONTEXT, ret);
    sodium_memzero(secret, sizeof(secret));
}

static void send_frame(void *context, const struct engine_frame *frame)
{
    const struct cell_feed *f = context;
    struct engine_link *link =
        frame->kind == ENGINE_FRAME_WRITE ? f->writer : f->reader;

    engine_link_send(link, frame);
    engine_link_flush(link);
}

static bool line_is_due(uint64_t *due_ms)
{
    uint64_t now_ms = clock_now().mono_ms;

    if (now_ms < *due_ms) {
        return false;
    }
    *due_ms = now_ms + LINE_MS;
    return true;
}

static void tell(void *context, enum cell_topic_news news, const char *reason)
{
    struct cell_feed *f = context;

    if (news == CELL_TOPIC_REJECTED) {
        struct rejection *r = f->rejections;

        while (r->reason != NULL && strcmp(r->reason, reason) != 0) {
            r++;
            check(r < f->rejections + CELL_RECORD_REASONS);
        }
        r->reason = reason;
        r->unlogged++;
        f->rejected++;
    } else if (line_is_due(&f->duplicate_line_ms)) {
        logger_line(LOGGER_CELL_DUPLICATE,
                    "name=%s reason=\"%s\"",
                    f->options.name,
                    reason);
    }
}

static void end_programs(struct cell_feed *f, const char *reason)
{
    cell_topic_unlinked(f->topic, reason);
    engine_link_close(f->reader);
    engine_link_close(f->writer);
    f->reader = f->writer = NULL;
}

static void on_frame(void *context, const struct engine_frame *frame)
{
    const struct cell_feed *f = context;

    /* Entries have distinct keys, but one subject. */
    if (frame->kind == ENGINE_FRAME_COMPACTED &&
        frame->number == ENGINE_FRAME_BY_SUBJECT) {
        engine_topics_compacted(
            f->shared.topics,
            (struct engine_topics_name){f->engine.name, f->options.topic},
            ENGINE_FRAME_BY_SUBJECT,
            clock_now().mono_ms,
            ENGINE_TOPICS_CALM_MS);
    }
    cell_topic_frame(f->topic, frame, clock_now());
}

static void on_pause(void *context)
{
    const struct cell_feed *f = context;

    cell_topic_tick(f->topic, clock_now());
}

static void on_lost(void *context, const char *reason)
{
    struct cell_feed *f = context;

    end_programs(f, reason);
    f->start_ms = clock_now().mono_ms + PAUSE_MS;
}

static void start_programs(struct cell_feed *f, struct moment now)
{
    const struct engine_open write = {.settings = f->engine};
    const struct engine_open read = {.settings = f->engine,
                                     .topic = f->options.topic,
                                     .partition_count = CELL_TOPIC_PARTITIONS,
                                     .create = true,
                                     .retention_ms = CELL_TOPIC_RETENTION_MS};
    const struct engine_link_owner owner = {.context = f,
                                            .on_frame = on_frame,
                                            .on_pause = on_pause,
                                            .on_lost = on_lost};
    uv_loop_t *uv = f->shared.uv;
    struct why why;

    if (engine_link_start(uv, &read, &owner, &f->reader, &why) != 0 ||
        engine_link_start(uv, &write, &owner, &f->writer, &why) != 0) {
        on_lost(f, why.text);
    } else {
        cell_topic_linked(f->topic, now);
    }
}

struct cell_feed *cell_feed_new(struct cell_feed_shared shared,
                                const struct cell_options *options,
                                const struct engine_settings *engine)
{
    struct cell_feed *f = alloc_zero(sizeof(*f));

    f->shared = shared;
    f->options = cell_options_copy(options);
    f->engine = engine_settings_copy(engine);
    f->key = alloc_secret(SEAL_KEY_BYTES);
    derive_key(options->secret, f->key);
    f->patience_ms = 2 * PATIENCE_MS_MIN;
    f->topic = cell_topic_new(
        &(struct cell_topic_options){.host = {.context = f,
                                              .send = send_frame,
                                              .tell = tell,
                                              .random = randombytes_buf},
                                     .name = f->options.name,
                                     .topic = f->options.topic,
                                     .key = f->key,
                                     .catalog = options->catalog,
                                     .timeout_ms = engine->timeout_ms,
                                     .registry = shared.registry,
                                     .members = shared.members},
        clock_now());
    return f;
}

void cell_feed_free(struct cell_feed *f)
{
    if (f == NULL) {
        return;
    }
    end_programs(f, NULL);
    cell_topic_free(f->topic);
    alloc_secret_free(f->key);
    engine_settings_done(&f->engine);
    cell_options_done(&f->options);
    free(f);
}

bool cell_feed_fits(const struct cell_feed *f,
                    const struct cell_options *options,
                    const struct engine_settings *engine)
{
    return strcmp(f->options.name, options->name) == 0 &&
           strcmp(f->options.topic, options->topic) == 0 &&
           strcmp(f->options.secret, options->secret) == 0 &&
           f->options.catalog == options->catalog &&
           engine_settings_equal(&f->engine, engine);
}

static void write_lines(struct cell_feed *f, const struct cell_status *status)
{
    if (status->reason[0] != '\0' && line_is_due(&f->failed_line_ms)) {
        f->failing = true;
        logger_line(LOGGER_CELL_FAILED,
                    "topic=%s reason=\"%s\"",
                    f->options.topic,
                    status->reason);
    } else if (status->up && f->failing) {
        f->failing = false;
        f->failed_line_ms = clock_now().mono_ms + LINE_AFTER_RECOVERY_MS;
        logger_line(LOGGER_CELL_RECOVERED, "topic=%s", f->options.topic);
    }
    for (size_t i = 0; i < CELL_RECORD_REASONS; i++) {
        struct rejection *r = &f->rejections[i];

        if (r->unlogged > 0 && line_is_due(&r->line_ms)) {
            logger_line(LOGGER_CELL_REJECTED,
                        "topic=%s records=%" PRIu64 " reason=\"%s\"",
                        f->options.topic,
                        r->unlogged,
                        r->reason);
            r->unlogged = 0;
        }
    }
}

void cell_feed_tick(struct cell_feed *f,
                    struct moment now,
                    struct cell_status *status)
{
    cell_topic_tick(f->topic, now);
    if (f->reader != NULL && cell_topic_failure(f->topic)[0] != '\0' &&
        cell_topic_silence_ms(f->topic, now) >= f->patience_ms) {
        end_programs(f, "the engine does not respond");
        f->patience_ms = smaller(2 * f->patience_ms, PATIENCE_MS_MAX);
    }
    if (f->reader == NULL && now.mono_ms >= f->start_ms) {
        start_programs(f, now);
    }
    (void)snprintf(status->name, sizeof(status->name), "%s", f->options.name);
    (void)snprintf(status->reason,
                   sizeof(status->reason),
                   "%s",
                   cell_topic_failure(f->topic));
    status->up = cell_topic_up(f->topic);
    status->rejected += f->rejected;
    f->rejected = 0;
    f->patience_ms = status->up ? PATIENCE_MS_MIN : f->patience_ms;
    write_lines(f, status);
}

struct cell_topic *cell_feed_topic(const struct cell_feed *f)
{
    return f->topic;
}
