/* SPDX-License-Identifier: Apache-2.0 */
/* The thread looks for a new configuration and for its end at each tick. */
#include "src/io/engine/source_loop.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "src/io/engine/cell_feed.h"
#include "src/io/engine/engine_list.h"
#include "src/io/engine/source_feed.h"
#include "src/io/os/clock.h"
#include "src/io/os/logger.h"
#include "src/io/os/machine.h"
#include "src/node/cell/cell_announce.h"
#include "src/node/common/engine_call.h"
#include "src/node/source/source_due.h"

#include <stdio.h>
#include <stdlib.h>

/* A few transactions of the log, so that it never waits for the sources. */
#define INTAKE_BYTES_MAX (4 * BATCH_FOREIGN_BYTES_MAX)

#define DESCRIBE_MS 1000

struct plan {
    struct config_snapshot *config;
    struct cell_options cell;
    struct engine_list *engines;
};

struct source_loop {
    struct source_loop_options options;
    struct source_board board;
    struct plan *_Atomic next; /* that the thread has yet to take; or NULL */
    atomic_bool stopping;
    pthread_mutex_t cell_lock;
    struct cell_status cell_status; /* which only the thread writes */

    /* The server's. */
    bool wanted; /* the last configuration has a source or a control topic */
    bool started;
    bool running;
    pthread_t thread;
    uv_timer_t retry; /* its `data` is NULL until a thread is refused */

    /* The thread's. */
    struct source_feed_shared shared;
    uv_timer_t timer;
    struct plan *plan;
    struct source_feed **feeds; /* one for each source of the plan */
    size_t feed_count;
    struct cell_feed *cell; /* NULL: there is no control topic */
    uint64_t describe_ms;
    bool awaited; /* by the server */
};

static void free_plan(struct plan *plan)
{
    if (plan == NULL) {
        return;
    }
    engine_list_free(plan->engines);
    cell_options_done(&plan->cell);
    config_snapshot_unref(plan->config);
    free(plan);
}

/* Moves the feed to its place among those of `config`, or ends it. */
static void carry_over(struct source_feed *feed,
                       const struct config_snapshot *config,
                       struct source_feed **feeds)
{
    uint64_t origin = source_feed_rules(feed)->partitions[0].origin;
    size_t i = 0;

    while (i < config->source_count &&
           config->sources[i]->source->partitions[0].origin != origin) {
        i++;
    }
    if (i == config->source_count) {
        source_reader_retire(source_feed_reader(feed), clock_now());
    } else if (source_feed_follow(feed, config->sources[i])) {
        feeds[i] = feed;
        return;
    }
    source_feed_free(feed);
}

static void follow_cell(struct source_loop *loop, const struct plan *plan)
{
    const struct engine_settings *engine =
        plan->cell.name != NULL
            ? engine_list_find(plan->engines, plan->cell.engine)
            : NULL;

    if (loop->cell != NULL && engine == NULL) {
        cell_announce_forget(loop->shared.registry, clock_now().wall_ms);
    }
    if (loop->cell != NULL &&
        (engine == NULL || !cell_feed_fits(loop->cell, &plan->cell, engine))) {
        cell_feed_free(loop->cell);
        loop->cell = NULL;
    }
    if (loop->cell == NULL && engine != NULL) {
        loop->cell =
            cell_feed_new((struct cell_feed_shared){&loop->shared.uv,
                                                    loop->shared.registry,
                                                    &loop->shared.topics,
                                                    &loop->shared.members},
                          &plan->cell,
                          engine);
    }
    loop->describe_ms = 0;
}

static void describe_cell(struct source_loop *loop)
{
    CLEANUP(buffer_done) struct buffer urls = {.cap = SIZE_MAX / 4};
    CLEANUP(buffer_done) struct buffer description = {.cap = SIZE_MAX / 4};

    loop->options.urls(loop->options.context, &urls);
    cell_announce_describe(&loop->plan->cell,
                           loop->plan->config,
                           buffer_view(&urls),
                           &description);
    cell_topic_describe(cell_feed_topic(loop->cell), buffer_view(&description));
}

/* False: clients should wait for what the other cells have revoked or erased.
 */
static bool tick_cell(struct source_loop *loop)
{
    struct cell_status status = {.rejected = loop->cell_status.rejected};
    struct moment now = clock_now();

    if (loop->cell != NULL) {
        if (now.mono_ms >= loop->describe_ms) {
            loop->describe_ms = now.mono_ms + DESCRIBE_MS;
            describe_cell(loop);
        }
        cell_feed_tick(loop->cell, now, &status);
    }
    pthread_mutex_lock(&loop->cell_lock);
    loop->cell_status = status;
    pthread_mutex_unlock(&loop->cell_lock);
    return loop->cell == NULL || cell_topic_ready(cell_feed_topic(loop->cell));
}

static void follow(struct source_loop *loop, struct plan *plan)
{
    const struct config_snapshot *config = plan->config;
    struct source_feed **feeds = alloc_array_zero(config->source_count + 1,
                                                  sizeof(struct source_feed *));

    for (size_t i = 0; i < loop->feed_count; i++) {
        carry_over(loop->feeds[i], config, feeds);
    }
    for (size_t i = 0; i < config->source_count; i++) {
        const struct namespace_rules *rules = config->sources[i];

        if (feeds[i] == NULL) {
            feeds[i] = source_feed_new(&loop->shared, rules);
        }
        source_feed_engine(
            feeds[i],
            engine_list_find(plan->engines, rules->source->options.engine));
    }
    follow_cell(loop, plan);
    free(loop->feeds);
    free_plan(loop->plan);
    loop->feeds = feeds;
    loop->feed_count = config->source_count;
    loop->plan = plan;
}

static void write_board(struct source_loop *loop)
{
    struct source_board_row *rows =
        alloc_array_zero(loop->feed_count + 1, sizeof(*rows));
    struct source_end ends[SOURCE_RULES_TAKEN_MAX];
    size_t count = 0;

    for (size_t i = 0; i < loop->feed_count; i++) {
        const struct source_reader *reader = source_feed_reader(loop->feeds[i]);

        (void)snprintf(rows[i].name_space,
                       sizeof(rows[i].name_space),
                       "%s",
                       source_feed_rules(loop->feeds[i])->name_space);
        source_reader_stat(reader, &rows[i].stat);
        engine_call_clean(
            bytes_text(source_feed_reason(loop->feeds[i], &rows[i].stat)),
            rows[i].reason);
        source_feed_publish_failure(loop->feeds[i], rows[i].publish_failure);
        rows[i].stat.publish_failing = rows[i].publish_failure[0] != '\0';
        source_reader_ends(reader, ends + count);
        count += rows[i].stat.partitions;
    }
    source_board_write(&loop->board, rows, loop->feed_count, ends);
}

static void on_tick(uv_timer_t *timer)
{
    struct source_loop *loop = timer->data;
    struct plan *plan = atomic_exchange(&loop->next, NULL);
    bool ready;

    loop->options.members(loop->options.context, &loop->shared.members);
    if (plan != NULL) {
        follow(loop, plan);
    }
    if (loop->stopping) {
        for (size_t i = 0; i < loop->feed_count; i++) {
            source_feed_free(loop->feeds[i]);
        }
        cell_feed_free(loop->cell);
        uv_close((uv_handle_t *)timer, NULL);
        return;
    }
    ready = tick_cell(loop);

    /* Other cells may have begun a new epoch of a partition. */
    loop->shared.members.joined &= ready;
    for (size_t i = 0; i < loop->feed_count; i++) {
        source_feed_tick(loop->feeds[i], clock_now());
        ready &= source_reader_ready(source_feed_reader(loop->feeds[i]));
    }
    write_board(loop);
    if (ready && loop->awaited) {
        loop->awaited = false;
        mailbox_post(
            loop->options.server, &(struct mail){.kind = MAIL_CAUGHT_UP}, 1);
    }
}

/* The first source may be added while the node has no descriptor to spare. */
static bool open_loop(struct source_loop *loop)
{
    for (bool told = false; !loop->stopping; told = true) {
        int error = uv_loop_init(&loop->shared.uv);

        if (error == 0) {
            return true;
        }
        if (!told) {
            logger_line(LOGGER_SOURCE_FAILED,
                        "reason=\"no source can be started: %s\"",
                        uv_strerror(error));
        }
        uv_sleep(SOURCE_READER_TICK_MS);
    }
    return false;
}

static void *run(void *argument)
{
    struct source_loop *loop = argument;

    if (open_loop(loop)) {
        check(uv_timer_init(&loop->shared.uv, &loop->timer) == 0);
        loop->timer.data = loop;
        check(uv_timer_start(&loop->timer, on_tick, 0, SOURCE_READER_TICK_MS) ==
              0);
        uv_run(&loop->shared.uv, UV_RUN_DEFAULT);
        check(uv_loop_close(&loop->shared.uv) == 0);
    }
    return NULL;
}

/* Returns 0 or an errno. */
static int try_thread(struct source_loop *loop)
{
    int error = 0;

    if (loop->started && !loop->running && !loop->stopping) {
        error = machine_try_thread(&loop->thread, "weir sources", run, loop);
        loop->running = error == 0;
    }
    return error;
}

static void on_retry(uv_timer_t *timer)
{
    if (try_thread(timer->data) == 0) {
        (void)uv_timer_stop(timer);
    }
}

/* Handlers and name lookups may have used up the node's tasks. */
static void run_if_needed(struct source_loop *loop)
{
    int error = loop->wanted ? try_thread(loop) : 0;

    if (error == 0 || loop->retry.data != NULL) {
        return;
    }
    logger_line(LOGGER_SOURCE_FAILED,
                "reason=\"cannot start a thread for the sources (%s); the "
                "node keeps trying\"",
                strerror(error));
    check(uv_timer_init(loop->options.server->poll.loop, &loop->retry) == 0);
    loop->retry.data = loop;
    check(uv_timer_start(&loop->retry, on_retry, 0, SOURCE_READER_TICK_MS) ==
          0);
}

struct source_loop *source_loop_new(const struct source_loop_options *options)
{
    struct source_loop *loop = alloc_zero(sizeof(*loop));
    struct vector have;

    loop->options = *options;
    loop->shared.log = options->log;
    loop->shared.inbox = options->inbox;
    loop->shared.registry = options->registry;
    loop->shared.shard_count = options->shard_count;
    loop->shared.intake.bytes_max = INTAKE_BYTES_MAX;
    engine_topics_init(&loop->shared.topics);
    log_seek_vector(options->log, &have);
    source_due_open(options->registry, clock_now().wall_ms, &have);
    source_board_init(&loop->board);
    check(pthread_mutex_init(&loop->cell_lock, NULL) == 0);
    return loop;
}

void source_loop_free(struct source_loop *loop)
{
    if (loop == NULL) {
        return;
    }
    check(!loop->running);
    free_plan(loop->next);
    free_plan(loop->plan);
    free(loop->feeds);
    source_board_done(&loop->board);
    engine_topics_done(&loop->shared.topics);
    pthread_mutex_destroy(&loop->cell_lock);
    free(loop);
}

void source_loop_configure(struct source_loop *loop,
                           struct config_snapshot *config,
                           const struct cell_options *cell,
                           const struct engine_settings *engines,
                           size_t engine_count)
{
    struct plan *plan = alloc_zero(sizeof(*plan));

    plan->config = config_snapshot_ref(config);
    plan->cell = cell_options_copy(cell);
    plan->engines = engine_list_new(engines, engine_count);
    free_plan(atomic_exchange(&loop->next, plan));
    loop->wanted = config->source_count > 0 || cell->name != NULL;
    run_if_needed(loop);
}

bool source_loop_start(struct source_loop *loop)
{
    loop->started = true;
    loop->awaited = loop->wanted;
    run_if_needed(loop);
    return loop->running || loop->retry.data != NULL;
}

void source_loop_stop(struct source_loop *loop)
{
    loop->stopping = true;
    if (loop->retry.data != NULL) {
        uv_close((uv_handle_t *)&loop->retry, NULL);
        loop->retry.data = NULL;
    }
    if (loop->running) {
        check(pthread_join(loop->thread, NULL) == 0);
        loop->running = false;
    }
}

struct engine_topics *source_loop_topics(struct source_loop *loop)
{
    return &loop->shared.topics;
}

struct source_board *source_loop_board(struct source_loop *loop)
{
    return &loop->board;
}

void source_loop_show_cells(struct source_loop *loop,
                            enum shard_cluster_form form,
                            struct buffer *out)
{
    struct cell_status status;

    pthread_mutex_lock(&loop->cell_lock);
    status = loop->cell_status;
    pthread_mutex_unlock(&loop->cell_lock);
    if (form == SHARD_CLUSTER_METRICS) {
        cell_report_metrics(&status, out);
    } else if (form == SHARD_CLUSTER_CELLS) {
        uint64_t wall_ms = clock_now().wall_ms;
        CLEANUP(cell_list_done)
        struct cell_list list = cell_list_read(loop->options.registry, wall_ms);

        cell_report_json(&status, &list, wall_ms, out);
    } else if (form == SHARD_CLUSTER_JSON || form == SHARD_CLUSTER_TEXT) {
        engine_topics_show(&loop->shared.topics,
                           form == SHARD_CLUSTER_JSON,
                           clock_now().mono_ms,
                           out);
    }
}
