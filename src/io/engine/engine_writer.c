/* SPDX-License-Identifier: Apache-2.0 */
/* A writer's calls have one timeout, so its lists are in deadline order. */
#include "src/io/engine/engine_writer.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/container/array.h"
#include "base/hash.h"
#include "base/larger.h"
#include "base/moment.h"
#include "src/io/engine/engine_link.h"
#include "src/io/os/clock.h"
#include "src/io/os/logger.h"
#include "src/node/common/engine_call.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BACKOFF_MS_MIN 100
#define BACKOFF_MS_MAX 3000
#define LOG_INTERVAL_MS 60000
#define LOG_AFTER_RECOVERY_MS 5000
#define LOG_CAUSES_MAX 4 /* in one interval */
#define CAUSE_LETTERS 80

struct engine_writers {
    uv_loop_t *uv;
    struct metrics *metrics;
    struct engine_topics *topics;
    struct list *ended;
    struct list writers;
    struct engine_list *engines;
    uv_timer_t timer; /* only wakes the loop for engine_writer_turn() */
};

struct engine_writer {
    struct list node;
    struct engine_writers *all;
    struct engine_settings settings; /* only the name unless `defined` */
    bool defined;
    bool retired; /* it takes no calls, and ends after the last response */
    struct engine_link *link;
    struct list waiting;
    struct list sent;
    size_t sent_bytes;
    uint32_t serial;
    uint64_t backoff_ms;
    uint64_t start_ms; /* no program starts earlier, */
    struct why lost;   /* for this reason */
    uint64_t log_ms;   /* none of `causes` is logged earlier */
    uint64_t causes[LOG_CAUSES_MAX];
    size_t cause_count;
    bool logged; /* a failure, and no recovery since */
};

static struct engine_writer *writer_at(struct list *node)
{
    return list_entry(node, struct engine_writer, node);
}

static struct call *first_of(const struct list *calls)
{
    return list_empty(calls) ? NULL
                             : list_entry(calls->next, struct call, node);
}

/* Addresses, durations and the end of a long sentence vary within a cause. */
static uint64_t cause_of(const char *reason)
{
    char letters[CAUSE_LETTERS];
    size_t len = 0;

    for (; *reason != '\0' && len < sizeof(letters); reason++) {
        if (*reason >= 'a' && *reason <= 'z') {
            letters[len++] = *reason;
        }
    }
    return hash_checksum(bytes_of(letters, len));
}

static bool is_news(struct engine_writer *w, uint64_t cause)
{
    uint64_t now_ms = uv_now(w->all->uv);

    if (now_ms >= w->log_ms) {
        w->log_ms = now_ms + LOG_INTERVAL_MS;
        w->cause_count = 0;
    }
    if (w->cause_count == LOG_CAUSES_MAX ||
        array_has_u64(w->causes, w->cause_count, cause)) {
        return false;
    }
    w->causes[w->cause_count++] = cause;
    return true;
}

/* `topic` may be NULL. */
static void log_failure(struct engine_writer *w,
                        const char *topic,
                        const char *reason)
{
    if (is_news(w, cause_of(reason))) {
        w->logged = true;
        logger_line(LOGGER_ENGINE_WRITE_FAILED,
                    "engine=%s reason=\"%s%.249s%s%s\"",
                    w->settings.name,
                    topic != NULL ? "topic " : "",
                    topic != NULL ? topic : "",
                    topic != NULL ? ": " : "",
                    reason);
    }
}

static struct engine_topics_name topic_of(const struct call *call)
{
    return (struct engine_topics_name){call->backend->options.engine,
                                       call->backend->options.topic};
}

static void end_call(struct engine_writer *w, struct call *call)
{
    /* It follows the engine's name. */
    const char *reason =
        call->status != 200 ? strchr(call->failure, ':') + 2 : NULL;

    list_remove(&call->node);
    list_push_back(w->all->ended, &call->node);

    /* An event that is too large says nothing about other publishes. */
    if (call->status != 413) {
        engine_topics_wrote(
            w->all->topics, topic_of(call), reason, uv_now(w->all->uv));
    }
    if (reason != NULL) {
        metrics_add(w->all->metrics, engine_write_failures, 1);
        log_failure(w, call->backend->options.topic, reason);
    } else if (w->logged) {
        w->logged = false;
        w->log_ms =
            smaller(w->log_ms, uv_now(w->all->uv) + LOG_AFTER_RECOVERY_MS);
        logger_line(LOGGER_ENGINE_WRITE_RESUMED, "engine=%s", w->settings.name);
    }
}

static void refuse(struct engine_writer *w, struct call *call, const char *why)
{
    engine_call_fail(call, ENGINE_WRITE_REFUSED, why);
    end_call(w, call);
}

/* A program that has worked is restarted at once. */
static void back_off(struct engine_writer *w)
{
    w->start_ms = uv_now(w->all->uv) + w->backoff_ms;
    w->backoff_ms =
        smaller(larger(2 * w->backoff_ms, BACKOFF_MS_MIN), BACKOFF_MS_MAX);
}

static void on_lost(void *context, const char *reason)
{
    struct engine_writer *w = context;
    struct call *call;

    engine_link_close(w->link);
    w->link = NULL;
    w->sent_bytes = 0;
    (void)why_set(&w->lost, RC_IO, "%s", reason);
    back_off(w);
    while ((call = first_of(&w->sent)) != NULL) {
        engine_call_fail(call, ENGINE_WRITE_UNKNOWN, reason);
        end_call(w, call);
    }
    log_failure(w, NULL, reason);
}

static bool take_written(struct engine_writer *w,
                         const struct engine_frame *frame)
{
    list_each(node, &w->sent)
    {
        struct call *call = list_entry(node, struct call, node);

        if (call->write_serial == frame->serial &&
            engine_call_written(call, frame->body)) {
            w->sent_bytes -= call->body.len;
            w->backoff_ms = 0;
            end_call(w, call);
            return true;
        }
    }
    return false;
}

/* Only a sink's topic may have any number of partitions. A source's reader
 * reports on its own topic. */
static void take_compacted(struct engine_writer *w,
                           const struct engine_frame *frame)
{
    list_each(node, &w->sent)
    {
        const struct call *call = list_entry(node, struct call, node);

        if (call->write_serial != frame->serial) {
            continue;
        }
        if (call->backend->options.partition_count == 0 &&
            (!call->of_values || frame->number == ENGINE_FRAME_BY_SUBJECT)) {
            engine_topics_compacted(w->all->topics,
                                    topic_of(call),
                                    (enum engine_frame_compaction)frame->number,
                                    clock_now().mono_ms,
                                    ENGINE_TOPICS_IDLE_MS);
        }
        return;
    }
}

static void on_frame(void *context, const struct engine_frame *frame)
{
    struct engine_writer *w = context;
    char reason[CALL_FAILURE_BYTES_MAX];

    if (frame->kind == ENGINE_FRAME_TROUBLE) {
        engine_call_clean(frame->body, reason);
        log_failure(w, NULL, reason);
    } else if (frame->kind == ENGINE_FRAME_COMPACTED) {
        take_compacted(w, frame);
    } else if (frame->kind == ENGINE_FRAME_WRITTEN && !take_written(w, frame)) {
        on_lost(w, "the engine's program sent an invalid response");
    }
}

/* False: there is no program, and `lost` says why. */
static bool have_program(struct engine_writer *w)
{
    const struct engine_link_owner owner = {
        .context = w, .on_frame = on_frame, .on_lost = on_lost};

    if (w->link == NULL && w->defined && uv_now(w->all->uv) >= w->start_ms &&
        engine_link_start(w->all->uv,
                          &(struct engine_open){.settings = w->settings},
                          &owner,
                          &w->link,
                          &w->lost) != 0) {
        back_off(w);
    }
    return w->link != NULL;
}

static void send_call(struct engine_writer *w, struct call *call)
{
    CLEANUP(buffer_done)
    struct buffer body = {.cap = ENGINE_FRAME_BODY_BYTES_MAX};

    engine_call_put_write(
        call,
        call->deadline_ms - uv_now(w->all->uv),
        !engine_topics_is_read(w->all->topics, topic_of(call)),
        &body);
    check(!body.overflowed);
    call->write_serial = ++w->serial;
    engine_link_send(w->link,
                     &(struct engine_frame){.kind = ENGINE_FRAME_WRITE,
                                            .serial = call->write_serial,
                                            .body = buffer_view(&body)});
    w->sent_bytes += call->body.len;
    list_remove(&call->node);
    list_push_back(&w->sent, &call->node);
}

/* With less than half of its time, a write is refused: under overload every
 * write would otherwise start late and end as unknown. */
static uint64_t refusal_ms(const struct engine_writer *w,
                           const struct call *call)
{
    return call == NULL ? MOMENT_NEVER
                        : call->deadline_ms - w->settings.timeout_ms / 2;
}

static uint64_t silence_ms(const struct engine_writer *w)
{
    const struct call *call = first_of(&w->sent);

    return call == NULL ? MOMENT_NEVER
                        : call->deadline_ms + ENGINE_WRITER_GRACE_MS;
}

/* Returns when the writer needs its next turn. */
static uint64_t serve(struct engine_writer *w)
{
    uint64_t now_ms = uv_now(w->all->uv);
    struct call *call;

    if (now_ms >= silence_ms(w)) {
        on_lost(w, "the engine's program is not responding");
    }
    while ((call = first_of(&w->waiting)) != NULL) {
        if (!have_program(w)) {
            refuse(w, call, w->lost.text);
        } else if (now_ms >= refusal_ms(w, call)) {
            refuse(w, call, "timed out waiting behind other writes");
        } else if (w->sent_bytes < ENGINE_WRITER_SENT_BYTES_MAX) {
            send_call(w, call);
        } else {
            break;
        }
    }
    if (w->link != NULL) {
        engine_link_flush(w->link);
    }
    return smaller(silence_ms(w), refusal_ms(w, call));
}

static void free_writer(struct engine_writer *w)
{
    engine_link_close(w->link);
    list_remove(&w->node);
    engine_settings_done(&w->settings);
    free(w);
}

static void on_timer(uv_timer_t *timer)
{
    (void)timer;
}

void engine_writer_turn(struct engine_writers *all)
{
    uint64_t due_ms = MOMENT_NEVER;

    list_each_safe(node, &all->writers)
    {
        struct engine_writer *w = writer_at(node);

        due_ms = smaller(due_ms, serve(w));
        if (w->retired && list_empty(&w->sent)) {
            free_writer(w);
        }
    }
    if (due_ms == MOMENT_NEVER) {
        (void)uv_timer_stop(&all->timer);
    } else {
        (void)uv_timer_start(
            &all->timer, on_timer, due_ms - uv_now(all->uv), 0);
    }
}

static struct engine_writer *writer_of(struct engine_writers *all,
                                       const char *name)
{
    const struct engine_settings *settings;
    struct engine_writer *w;

    list_each(node, &all->writers)
    {
        w = writer_at(node);
        if (!w->retired &&
            strncmp(w->settings.name, name, sizeof(w->settings.name) - 1) ==
                0) {
            return w;
        }
    }
    settings = engine_list_find(all->engines, name);
    w = alloc_zero(sizeof(*w));
    w->all = all;
    w->defined = settings != NULL;
    if (w->defined) {
        w->settings = engine_settings_copy(settings);
    } else {
        (void)snprintf(w->settings.name, sizeof(w->settings.name), "%s", name);
        (void)why_set(&w->lost,
                      RC_NOT_FOUND,
                      "this node's configuration file does not define it");
    }
    list_init(&w->waiting);
    list_init(&w->sent);
    list_push_back(&all->writers, &w->node);
    return w;
}

void engine_writer_add(struct engine_writers *all, struct call *call)
{
    struct engine_writer *w;

    if (call->record_count == 0) {
        engine_call_fail(call, ENGINE_WRITE_REFUSED, "");
        list_push_back(all->ended, &call->node);
        return;
    }
    w = writer_of(all, call->backend->options.engine);
    call->deadline_ms = uv_now(all->uv) + w->settings.timeout_ms;
    list_push_back(&w->waiting, &call->node);
}

void engine_writer_configure(struct engine_writers *all,
                             struct engine_list *list)
{
    struct list unsent;
    struct list *next;

    list_init(&unsent);
    engine_list_free(all->engines);
    all->engines = list;
    list_each(node, &all->writers)
    {
        struct engine_writer *w = writer_at(node);
        const struct engine_settings *s =
            engine_list_find(all->engines, w->settings.name);

        if (s == NULL || !w->defined ||
            !engine_settings_equal(s, &w->settings)) {
            w->retired = true;
            list_splice_back(&unsent, &w->waiting);
        }
    }
    while ((next = list_pop_front(&unsent)) != NULL) {
        engine_writer_add(all, list_entry(next, struct call, node));
    }
}

struct engine_writers *engine_writer_open(uv_loop_t *uv,
                                          struct metrics *metrics,
                                          struct engine_topics *topics,
                                          struct list *ended)
{
    struct engine_writers *all = alloc_zero(sizeof(*all));

    all->uv = uv;
    all->metrics = metrics;
    all->topics = topics;
    all->ended = ended;
    all->engines = engine_list_new(NULL, 0);
    list_init(&all->writers);
    check(uv_timer_init(uv, &all->timer) == 0);
    all->timer.data = all;
    return all;
}

static void on_closed(uv_handle_t *timer)
{
    free(timer->data);
}

void engine_writer_close(struct engine_writers *all)
{
    list_each_safe(node, &all->writers)
    {
        free_writer(writer_at(node));
    }
    engine_list_free(all->engines);
    uv_close((uv_handle_t *)&all->timer, on_closed);
}
