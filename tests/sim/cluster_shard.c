/* SPDX-License-Identifier: Apache-2.0 */
/* The shards of a node, each with what src/io/server/shard_loop has around it:
 * what happens is told to the shard at once, what it wants done is done at the
 * end of its turn. */
#include "base/alloc.h"
#include "base/buffer.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/splitmix.h"
#include "src/io/log/log_page_read.h"
#include "src/io/log/log_view.h"
#include "src/node/access/access.h"
#include "src/node/client/ping.h"
#include "src/node/client/shard_state.h"
#include "src/node/fanout/subscriber.h"
#include "tests/lib/access_check.h"
#include "tests/lib/ping_check.h"
#include "tests/lib/resume_disk.h"
#include "tests/sim/cluster_source.h"
#include "tests/sim/cluster_store.h"
#include "tests/sim/cluster_survey.h"
#include "tests/sim/cluster_world.h"

#include <stdio.h>
#include <stdlib.h>

#define MAIL_MS_MAX 4    /* that a batch is under way */
#define PAGES_PER_TURN 4 /* of the log */
#define OUTPUT_BYTES_MAX (16 * 1024)
#define HISTORY_BYTES_MAX (64 * 1024)

/* Pages are short, so that most replays have several. */
static const struct log_page_limits page_limits = {
    .bytes_max = 4096, .places_max = 16, .jump_min = 2, .late_ns = UINT64_MAX};

static void plan_turn(struct world *w,
                      struct world_node *n,
                      size_t shard,
                      uint64_t at_ms)
{
    struct world_shard *s = &n->shards[shard];

    if (at_ms < s->turn_ms) {
        s->turn_ms = at_ms;
        net_push(&w->queue,
                 (struct net_event){.at_ms = at_ms,
                                    .kind = NET_SHARD,
                                    .node = n->index,
                                    .run = n->run,
                                    .len = shard});
    }
}

static void plan_tick(struct world *w, struct world_node *n, size_t shard)
{
    struct world_shard *s = &n->shards[shard];
    uint64_t at_ms = world_due(w, n->index, shard_deadline_ms(s->shard));

    if (at_ms != s->tick_ms) {
        s->tick_ms = at_ms;
        if (at_ms != MOMENT_NEVER) {
            net_push(&w->queue,
                     (struct net_event){.at_ms = at_ms,
                                        .kind = NET_SHARD_TICK,
                                        .node = n->index,
                                        .run = n->run,
                                        .len = shard});
        }
    }
}

static void show_cluster(void *context,
                         enum shard_cluster_form form,
                         struct buffer *out)
{
    (void)context;
    (void)form;
    buffer_text(out, "{}");
}

static enum problem forget_member(void *context, uint64_t node)
{
    (void)context;
    (void)node;
    return PROBLEM_MEMBER_UNKNOWN;
}

static enum shard_readiness readiness(void *context)
{
    (void)context;
    return SHARD_READY;
}

void world_shards_save(struct world_node *n)
{
    if (n->disk.fault == DISK_GOOD) {
        resume_disk_save(n->resumes, &n->resumes_file);
    }
}

size_t world_pattern_slot(const char *pattern)
{
    return hash_checksum(bytes_of(pattern, strcspn(pattern, "*"))) %
           WORLD_PATTERN_SLOTS;
}

/* The node whose shard runs; its callback has no context. */
static struct world_node *running;

static void on_news(enum shard_news news, const char *name, const char *reason)
{
    (void)reason;
    if (news == SHARD_RESUME_LOST) {
        running->resumes_lost[world_pattern_slot(name)]++;
    }
}

void world_shards_begin(struct world *w, struct world_node *n)
{
    n->config =
        (struct config_snapshot){.apis = n->compiled->apis,
                                 .api_count = n->compiled->api_count,
                                 .sinks = &w->sink,
                                 .sink_count = w->sink != NULL,
                                 .sources = n->compiled->sources,
                                 .source_count = n->compiled->source_count};
    for (size_t i = 0; i < WORLD_SHARDS; i++) {
        struct world_shard *s = &n->shards[i];
        struct shard_options options = {
            .index = (uint32_t)i,
            .seed = splitmix_next(&w->random),
            .random_seed = splitmix_next(&w->random),
            .last_place = n->walked_place,
            .lookup = log_view_lookup(n->disk.log),
            .cluster = {.context = n,
                        .ends_before = sim_source_ends_before,
                        .show = show_cluster,
                        .forget = forget_member,
                        .readiness = readiness},
            .told = on_news,
            .config = &n->config,
            .node = n->identity,
            .registry = n->registry,
            .progress = &n->scrub.progress,
            .roster = n->roster,
            .resumes = n->resumes,
            .authority = w->authority,
            .token_secret = (const uint8_t *)w->key,
            .intake = &n->intake,
            .unfinished = &n->unfinished,
            .metrics = &s->metrics,
            .clustered = true,
            .compression = true,
        };

        *s = (struct world_shard){.turn_ms = MOMENT_NEVER,
                                  .tick_ms = MOMENT_NEVER};
        s->shard = shard_new(&options);
    }
}

void world_shards_end(struct world_node *n)
{
    for (size_t i = 0; i < WORLD_SHARDS; i++) {
        struct world_shard *s = &n->shards[i];

        shard_free(s->shard);
        s->shard = NULL;
        for (size_t k = 0; k < s->mail_count; k++) {
            batch_unref(s->mail[k]);
        }
        free(s->mail);
    }
}

void world_shards_drain(struct world *w, struct world_node *n)
{
    for (size_t i = 0; i < WORLD_SHARDS; i++) {
        struct shard_input in = {.kind = SHARD_INPUT_DRAIN,
                                 .drain_ms = WORLD_DRAIN_MS / 2};

        world_shard_step(w, n, i, &in);
    }
}

void world_shard_mail(struct world *w,
                      struct world_node *n,
                      size_t shard,
                      struct batch *batch)
{
    struct world_shard *s = &n->shards[shard];

    if (s->mail_count == s->mail_capacity) {
        s->mail_capacity = 2 * s->mail_capacity + 16;
        s->mail = alloc_resize(s->mail, s->mail_capacity * sizeof(s->mail[0]));
    }
    s->mail[s->mail_count++] = batch;
    plan_turn(w, n, shard, w->now_ms + world_below(w, MAIL_MS_MAX));
}

void world_shard_step(struct world *w,
                      struct world_node *n,
                      size_t shard,
                      struct shard_input *in)
{
    running = n;
    shard_step(n->shards[shard].shard, world_moment(w, n->index), in);
    plan_turn(w, n, shard, w->now_ms);
}

void world_accept(struct world *w, struct world_node *n, struct net_socket *s)
{
    struct shard_input in = {.kind = SHARD_INPUT_OPENED, .socket = s};

    world_shard_step(w, n, s->shard, &in);
    s->client = in.client;
}

static void take_mail(struct world *w, struct world_node *n, size_t shard)
{
    struct world_shard *s = &n->shards[shard];

    for (size_t i = 0; i < s->mail_count; i++) {
        struct shard_input in = {.kind = SHARD_INPUT_BATCHES,
                                 .batches = {.list = &s->mail[i], .count = 1}};

        shard_step(s->shard, world_moment(w, n->index), &in);
        batch_unref(s->mail[i]);
    }
    s->mail_count = 0;
}

/* What waits for a client has a bound, past which it holds one event more, or
 * one page of history. */
static void check_output(struct world *w,
                         const struct net_socket *s,
                         size_t len)
{
    char text[64];

    if (len > (s->other->asks_pages ? HISTORY_BYTES_MAX : OUTPUT_BYTES_MAX)) {
        snprintf(text, sizeof(text), "%zu bytes wait for a client", len);
        w->watcher.wrong(w->watcher.context, s->node, text);
    }
}

/* False: no client has output. */
static bool send_next(struct world *w,
                      struct world_node *n,
                      struct shard *shard)
{
    struct moment now = world_moment(w, n->index);
    struct client *client;
    struct bytes bytes;
    void *opaque;
    struct net_socket *s;
    size_t room;
    size_t take;

    if (!shard_next_send(shard, &client, &opaque, &bytes)) {
        return false;
    }
    s = opaque;
    room = s->bytes < s->bytes_max ? s->bytes_max - s->bytes : 0;
    take = bytes.len < room ? bytes.len : room;
    check(s->client == client && s->open);
    check_output(w, s, bytes.len);
    if (take > 0) {
        check(!s->ended && !s->wants_room);
        world_write(w, s, bytes_of(bytes.data, take));
    }
    s->wants_room = take < bytes.len;
    w->blocked += s->wants_room;
    shard_sent(shard, now, client, take);
    return true;
}

static void send_owed(struct world *w,
                      struct world_node *n,
                      struct shard *shard)
{
    while (shard_owes_output(shard) && send_next(w, n, shard)) {
    }
}

/* False: it has stopped within a round, as a node with many clients does. */
static bool fan_out(struct world *w, struct world_node *n, struct shard *shard)
{
    do {
        while (send_next(w, n, shard)) {
            if (world_below(w, 8) == 0) {
                return false;
            }
        }
    } while (shard_walk(shard, world_moment(w, n->index)));
    return true;
}

static bool read_pages(struct world *w,
                       struct world_node *n,
                       struct shard *shard)
{
    struct log_page_request request;
    size_t count = 0;

    while (count < PAGES_PER_TURN && shard_next_page(shard, &request)) {
        log_page_read(n->disk.log, page_limits, &request, &w->page);
        w->watcher.page(w->watcher.context, n->index, &request, &w->page);
        (void)shard_page_read(shard, world_moment(w, n->index), &w->page);
        count++;
    }
    return count > 0;
}

static void close_all(struct world *w, struct shard *shard)
{
    void *opaque;
    bool half;

    while (shard_next_close(shard, &opaque, &half)) {
        struct net_socket *s = opaque;

        if (!s->ended) {
            s->ended = true;
            world_write(w, s, (struct bytes){0});
        }
        if (!half) {
            s->open = false;
            s->client = NULL;
        }
    }
}

static void check_clients(const struct client_table *t)
{
    for (uint32_t i = 0; i < t->slot_count; i++) {
        if (t->slots[i] != NULL) {
            ping_check(t->slots[i]);
            subscriber_check(t->slots[i]);
        }
    }
}

void world_shard_turn(struct world *w, struct world_node *n, size_t shard)
{
    struct shard *core = n->shards[shard].shard;
    struct list publishes;

    running = n;
    take_mail(w, n, shard);
    shard_acknowledge(core, world_moment(w, n->index));
    send_owed(w, n, core);
    shard_join(core, world_moment(w, n->index));
    if ((fan_out(w, n, core) && read_pages(w, n, core)) ||
        shard_walk_pending(core)) {
        plan_turn(w, n, shard, w->now_ms + 1);
    }
    send_owed(w, n, core);
    close_all(w, core);
    check_clients(&core->clients);
    survey_take_calls(n, core);
    list_init(&publishes);
    access_check(core);
    shard_take_publishes(core, &publishes);
    if (!list_empty(&publishes)) {
        w->watcher.taken(w->watcher.context, &publishes);
        log_inbox_publish(n->store->peers.inbox, &publishes);
        store_wake(n);
    }
    plan_tick(w, n, shard);
}

void world_shard_tick(struct world *w, struct world_node *n, size_t shard)
{
    struct shard_input in = {.kind = SHARD_INPUT_TICK};

    world_shard_step(w, n, shard, &in);
}
