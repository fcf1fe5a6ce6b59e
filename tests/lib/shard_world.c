/* SPDX-License-Identifier: Apache-2.0 */
/* The world's half: what kernel, log thread and clock are to a shard. */
#include "tests/lib/shard_world.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/guard.h"
#include "base/hash.h"
#include "base/step.h"
#include "cluster/shared/registry.h"
#include "cluster/shared/roster.h"
#include "proto/appsync/client_msg.h"
#include "proto/ws/ws_deflate.h"
#include "src/io/log/log_view.h"
#include "src/node/client/shard_state.h"
#include "src/node/commit/publish.h"
#include "src/node/common/limiter.h"
#include "src/node/config/config_sink.h"
#include "src/node/config/shard_options.h"
#include "src/node/mode/key_store.h"
#include "storage/log/log_state.h"
#include "storage/upkeep/log_edit.h"
#include "storage/upkeep/log_latest.h"
#include "tests/lib/damage.h"

#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#define ORIGIN UINT64_C(0x1230)
#define SETTLE_TURNS_MAX 100000
#define LOG_BYTES (UINT64_C(256) << 20)
#define SHORT_RECORD_BYTES 100

struct shard_world_options shard_world_defaults(void)
{
    return (struct shard_world_options){
        .limits = {.head_bytes_max = 32 * 1024,
                   .body_bytes_max = 2 << 20,
                   .message_bytes_max = 8 << 20,
                   .send_buffer_max = 64 * 1024,
                   .address_failures_per_min = SHARD_WORLD_FAILURES_MAX,
                   .subscriptions_max = 200,
                   .publishes_in_flight_max = 64,
                   .presence_bytes_max = 1 << 20,
                   .resume_bytes_max = 1 << 20,
                   .resume_principal_max = 1000,
                   .revocations_max = 1000,
                   .publish_events_max = CLIENT_MSG_EVENTS_MAX,
                   .request_timeout_ms = 15000,
                   .idle_timeout_ms = 75000,
                   .write_timeout_ms = 30000,
                   .close_timeout_ms = 5000,
                   .keepalive_ms = 60000,
                   .connection_timeout_ms = 300000},
        .auth = &auth_rules_initial,
        .intake_bytes_max = 64 << 20,
        .unfinished_bytes_max = 64 << 20};
}

static void show_cluster(void *context,
                         enum shard_cluster_form form,
                         struct buffer *out)
{
    static const char *const texts[] = {
        [SHARD_CLUSTER_JSON] = "{\"members\":[]}",
        [SHARD_CLUSTER_TEXT] = "node\n",
        [SHARD_CLUSTER_URLS] = "{\"urls\":[]}",
        [SHARD_CLUSTER_METRICS] = "",
        [SHARD_CLUSTER_CELLS] = "{\"cells\":[],\"problems\":[]}",
    };

    (void)context;
    buffer_text(out, texts[form]);
}

static enum problem forget_member(void *context, uint64_t node)
{
    struct shard_world *w = context;

    w->forgotten = node;
    return node == SHARD_WORLD_DEAD_MEMBER ? PROBLEM_NONE
                                           : PROBLEM_MEMBER_UNKNOWN;
}

static enum shard_readiness readiness(void *context)
{
    const struct shard_world *w = context;

    return w->readiness;
}

/* No test restarts on this log, so it needs no syncs. It gets no journal, whose
 * writes would bypass the page cache. */
static void open_log(struct shard_world *w)
{
    const struct log_options options = {.dir = w->dir,
                                        .bytes_max = LOG_BYTES,
                                        .index_seed = 1,
                                        .new_origin = ORIGIN};

    (void)snprintf(w->dir, sizeof(w->dir), "%s/world-XXXXXX", tap_temp_dir());
    tap_check(mkdtemp(w->dir) != NULL);
    tap_equal(log_open(&w->disk, &options, NULL), 0);
    tap_equal(mdb_env_set_flags(w->disk->env, MDB_NOSYNC, 1), 0);
    w->disk->journaling.retry = UINT_MAX;
}

static void set_window(struct shard_world *w,
                       const char *name,
                       uint64_t events_max,
                       bool latest)
{
    size_t i = 0;

    while (i < w->window_count &&
           !bytes_equal_text(w->windows[i].name_space, name)) {
        i++;
    }
    tap_check(i < SHARD_WORLD_NAMESPACES_MAX);
    w->window_count += i == w->window_count;
    w->windows[i] =
        (struct log_window){.name_space = bytes_text(name),
                            .channel = {.events_max = latest ? 1 : events_max,
                                        .bytes_max = INDEX_UNLIMITED,
                                        .latest = latest},
                            .age_max_ms = INDEX_UNLIMITED};
    tap_equal(log_window_change(w->disk, w->windows, w->window_count, 0, NULL),
              0);
    tap_equal(log_latest_elect(w->disk, NULL), 0);
}

void shard_world_retain(struct shard_world *w,
                        const char *name,
                        uint64_t events_max)
{
    set_window(w, name, events_max, false);
}

struct shard_rules shard_world_rules(const struct shard_world *w)
{
    return (struct shard_rules){.limits = &w->options.limits,
                                .namespaces = &w->namespaces,
                                .auth = w->options.auth,
                                .origins = w->options.origins};
}

void shard_world_namespace(struct shard_world *w,
                           struct namespace_table *table,
                           const char *name,
                           const struct namespace_rules *rules)
{
    struct namespace_rules *copy = &w->namespace_rules[w->namespace_count++];

    tap_check(w->namespace_count <= SHARD_WORLD_NAMESPACES_MAX);
    *copy = rules != NULL ? *rules : (struct namespace_rules){.history = true};
    copy->window.name_space = bytes_text(name);
    copy->name = hash_checksum(bytes_text(name));
    (void)handler_ref(copy->handler);
    namespace_table_add(table, copy);
    if (w->options.log == NULL) {
        set_window(w,
                   name,
                   copy->history ? INDEX_UNLIMITED : 0,
                   copy->window.channel.latest);
    }
}

static void release_sinks(struct shard_world *w)
{
    while (w->config.sink_count > 0) {
        config_sink_unref(w->config.sinks[--w->config.sink_count]);
    }
    free(w->config.sinks);
}

static void make_shard(struct shard_world *w)
{
    struct shard_options options = {.index = 0,
                                    .seed = 1,
                                    .random_seed = 2,
                                    .last_place = shard_world_last_place(w),
                                    .config = &w->config,
                                    .authority = w->authority,
                                    .intake = &w->intake,
                                    .unfinished = &w->unfinished,
                                    .responses = &w->responses,
                                    .lookup = log_view_lookup(w->disk),
                                    .cluster = {.context = w,
                                                .show = show_cluster,
                                                .forget = forget_member,
                                                .readiness = readiness},
                                    .metrics = &w->metrics,
                                    .all_metrics = w->all_metrics,
                                    .all_metrics_count = 1,
                                    .clustered = w->options.clustered,
                                    .compression = w->options.compression,
                                    .development = w->options.development};

    options.node = 8;
    options.token_secret = w->secret;
    options.limiter = w->limiter = limiter_new(1, (struct guard){0});
    options.erasure_shares = &w->erasure_shares;
    options.keys = w->key_store = key_store_new((struct guard){0});
    options.registry = w->registry = registry_new(8, (struct guard){0});
    options.resumes = w->resumes = resume_store_new(8, 1, (struct guard){0});
    options.roster = w->roster = roster_new(1, 1, (struct guard){0});
    w->shard = shard_new(&options);
}

struct shard_world *shard_world_new(const struct shard_world_options *options)
{
    struct shard_world *w = alloc_zero(sizeof(*w));
    uint8_t seed[32] = {7};
    uint8_t public_key[32];

    w->options = options != NULL ? *options : shard_world_defaults();
    w->now = (struct moment){.mono_ms = 1000, .wall_ms = SHARD_WORLD_WALL_MS};
    crypto_sign_seed_keypair(public_key, w->secret, seed);
    w->authority = authority_new(1);
    tap_equal(authority_trust(w->authority, public_key), 0);
    w->disk = w->options.log;
    if (w->disk == NULL) {
        open_log(w);
    }
    shard_world_namespace(w, &w->namespaces, "default", NULL);
    shard_world_namespace(w, &w->namespaces, "other", NULL);
    w->intake.bytes_max = w->options.intake_bytes_max;
    w->unfinished.bytes_max = w->options.unfinished_bytes_max;
    w->all_metrics[0] = &w->metrics;
    list_init(&w->waiting);
    sequencer_init(&w->sequencer, ORIGIN, 0, 0);
    w->first_place = 1;
    w->page_limits = LOG_PAGE_LIMITS(LOG_SEEK_SLACK);
    w->pages_per_turn = 16;
    w->read_bytes_max = (size_t)64 * 1024;
    w->inflate = ws_deflate_new();
    log_page_init(&w->page);
    w->rules = shard_world_rules(w);
    w->config = (struct config_snapshot){.apis = &w->rules, .api_count = 1};
    make_shard(w);
    w->key = shard_world_key(w, "/*", "/*", false, 0);
    return w;
}

struct shard_world *shard_world_over(struct log *log)
{
    struct shard_world_options options = shard_world_defaults();

    options.log = log;
    return shard_world_new(&options);
}

static void free_peer(struct shard_peer *p)
{
    buffer_done(&p->sent);
    buffer_done(&p->got);
    buffer_done(&p->taken);
    free(p);
}

void shard_world_free(struct shard_world *w)
{
    struct list *node;

    shard_free(w->shard);
    release_sinks(w);
    for (size_t i = 0; i < w->namespace_count; i++) {
        handler_unref(w->namespace_rules[i].handler);
    }
    config_sink_unref(w->catalog_sink);
    registry_free(w->registry);
    resume_store_free(w->resumes);
    limiter_free(w->limiter);
    key_store_free(w->key_store);
    roster_free(w->roster);
    while ((node = list_pop_front(&w->waiting)) != NULL) {
        struct publish *publish = list_entry(node, struct publish, node);

        intake_release(&w->intake, publish->bytes);
        publish_free(publish);
    }
    for (size_t i = 0; i < w->log_count; i++) {
        event_unref(w->log[i]);
    }
    for (size_t i = 0; i < w->peer_count; i++) {
        free_peer(w->peers[i]);
    }
    for (size_t i = 0; i < w->key_count; i++) {
        free(w->keys[i]);
    }
    /* Whatever was charged has come back. */
    tap_equal(atomic_load(&w->intake.bytes), 0);
    free(w->log);
    if (w->options.log == NULL) {
        log_close(w->disk);
        tap_remove_dir(w->dir);
    }
    ws_deflate_free(w->inflate);
    log_page_done(&w->page);
    namespace_table_done(&w->namespaces);
    authority_free(w->authority);
    free(w);
}

static void grant(const char *text, struct channel_name *ret, size_t *ret_count)
{
    if (text != NULL) {
        tap_equal(channel_name_parse_grant(bytes_text(text), ret), 0);
        *ret_count = 1;
    }
}

const char *shard_world_key(struct shard_world *w,
                            const char *publish,
                            const char *subscribe,
                            bool admin,
                            uint64_t expires_s)
{
    struct api_key key = {.admin = admin, .expires_s = expires_s};
    struct buffer text;
    char *copy;

    snprintf(key.id, sizeof(key.id), "key-%zu", w->key_count);
    grant(publish,
          key.grants[RIGHT_PUBLISH].patterns,
          &key.grants[RIGHT_PUBLISH].count);
    grant(subscribe,
          key.grants[RIGHT_SUBSCRIBE].patterns,
          &key.grants[RIGHT_SUBSCRIBE].count);
    buffer_init(&text, API_KEY_TEXT_BYTES_MAX);
    authority_sign(&key, w->secret, &text);
    tap_check(!text.overflowed && w->key_count < 64);
    copy = alloc_zero(text.len + 1);
    memcpy(copy, text.data, text.len);
    buffer_done(&text);
    w->keys[w->key_count++] = copy;
    return copy;
}

void shard_world_step(struct shard_world *w, struct shard_input *in)
{
    shard_step(w->shard, w->now, in);
}

static bool read_sockets(struct shard_world *w)
{
    bool any = false;

    for (size_t i = 0; i < w->peer_count; i++) {
        struct shard_peer *p = w->peers[i];

        if (p->client != NULL && p->blocked && p->room > 0) {
            struct shard_input in = {.kind = SHARD_INPUT_WRITABLE,
                                     .client = p->client};

            p->blocked = false;
            shard_world_step(w, &in);
            any = true;
        }
        if (p->client != NULL && p->sent.len > 0 &&
            shard_wants_read(p->client)) {
            size_t len = p->sent.len < w->read_bytes_max ? p->sent.len
                                                         : w->read_bytes_max;
            struct shard_input in = {.kind = SHARD_INPUT_BYTES,
                                     .client = p->client,
                                     .bytes = bytes_of(p->sent.data, len)};

            shard_world_step(w, &in);
            buffer_consume(&p->sent, len);
            any = true;
        }
    }
    return any;
}

static bool send_outputs(struct shard_world *w)
{
    struct client *client;
    struct bytes bytes;
    void *socket;
    bool any = false;

    while (shard_next_send(w->shard, &client, &socket, &bytes)) {
        struct shard_peer *p = socket;
        size_t taken = bytes.len < p->room ? bytes.len : p->room;

        tap_check(p->client == client);
        tap_check(!p->closed && !p->blocked);
        tap_check(bytes.len == 0 || !p->half_closed);
        buffer_append(&p->got, bytes_of(bytes.data, taken));
        tap_check(!p->got.overflowed);
        p->room -= p->room == SIZE_MAX ? 0 : taken;
        p->blocked = taken < bytes.len;
        p->sends += bytes.len > 0;
        if (bytes.len > p->largest_send) {
            p->largest_send = bytes.len;
        }
        shard_sent(w->shard, w->now, client, taken);
        any = true;
    }
    return any;
}

static bool send_all(struct shard_world *w)
{
    bool any = send_outputs(w);

    while (shard_walk(w->shard, w->now)) {
        any = send_outputs(w) || any;
    }
    return any;
}

void shard_world_page_events(struct shard_world *w, size_t count)
{
    w->page_limits.places_max = smaller(count, LOG_PAGE_PLACES_MAX);
    w->page_limits.bytes_max =
        smaller(count * SHORT_RECORD_BYTES, LOG_PAGE_BYTES_MAX);
}

void shard_world_read(struct shard_world *w,
                      const struct log_page_request *request)
{
    log_page_read(w->disk, w->page_limits, request, &w->page);
    tap_check(!w->page.failed);
    w->page.failed = w->log_unreadable;
    w->pages++;
}

static bool read_pages(struct shard_world *w)
{
    struct log_page_request request;
    size_t count = 0;

    while (count < w->pages_per_turn && shard_next_page(w->shard, &request)) {
        shard_world_read(w, &request);
        (void)shard_page_read(w->shard, w->now, &w->page);
        count++;
    }
    return count > 0;
}

static bool close_all(struct shard_world *w)
{
    void *socket;
    bool half;
    bool any = false;

    while (shard_next_close(w->shard, &socket, &half)) {
        struct shard_peer *p = socket;

        tap_check(!p->closed);
        if (half) {
            tap_check(!p->half_closed);
            p->half_closed = true;
        } else {
            p->closed = true;
            p->client = NULL;
        }
        any = true;
    }
    return any;
}

bool shard_world_outputs(struct shard_world *w)
{
    bool any = send_all(w);
    struct list publishes;

    if (read_pages(w)) {
        any = send_all(w) || any;
        any = true;
    }
    any = close_all(w) || any;
    list_init(&publishes);
    shard_take_publishes(w->shard, &publishes);
    any = any || !list_empty(&publishes);
    list_splice_back(&w->waiting, &publishes);
    return any;
}

void shard_world_change(struct shard_world *w, struct shard_rules rules)
{
    w->rules = rules;
    shard_world_step(
        w,
        &(struct shard_input){.kind = SHARD_INPUT_RULES, .config = &w->config});
}

void shard_world_compile_sinks(struct shard_world *w)
{
    CLEANUP(buffer_done) struct buffer stored = {.cap = SIZE_MAX / 4};
    struct config_snapshot *c = &w->config;
    struct bytes definition;
    struct bytes key;

    release_sinks(w);
    c->sinks = alloc_raw((registry_count(w->registry, CONFIG_SINK_PREFIX) + 1) *
                         sizeof(void *));
    if (w->catalog_sink != NULL) {
        c->sinks[c->sink_count++] = config_sink_ref(w->catalog_sink);
    }
    registry_copy(w->registry, CONFIG_SINK_PREFIX, &stored);
    for (struct bytes rest = buffer_view(&stored);
         bytes_take_blob(&rest, &key) && bytes_take_blob(&rest, &definition);) {
        struct config_sink *s = config_sink_parse(
            bytes_from(key, strlen(CONFIG_SINK_PREFIX)), definition);

        if (config_sink_find(c->sinks, c->sink_count, s->options.name) ==
            NULL) {
            c->sinks[c->sink_count++] = s;
        } else {
            config_sink_unref(s);
        }
    }
    shard_world_change(w, w->rules);
}

bool shard_world_turn(struct shard_world *w)
{
    bool any = read_sockets(w);

    if (registry_changed(w->registry, CONFIG_SINK_PREFIX, &w->sinks_edition)) {
        shard_world_compile_sinks(w);
    }
    return shard_world_outputs(w) || any;
}

static void append(struct shard_world *w, const struct batch *batch)
{
    const size_t count = batch->event_count;

    if (w->log_count + count > w->log_capacity) {
        w->log_capacity = (w->log_count + count) * 2;
        w->log = alloc_resize(w->log, w->log_capacity * sizeof(w->log[0]));
    }
    log_window_now(w->disk, w->now);
    tap_check(count == 0 ||
              log_append(w->disk, batch->events, count, NULL) == 0);
    for (size_t i = 0; i < count; i++) {
        w->log[w->log_count++] = event_ref(batch->events[i]);
    }
}

static int find_key(void *context,
                    struct bytes channel,
                    struct bytes key,
                    uint64_t *ret_origin,
                    uint64_t *ret_sequence)
{
    return log_find_key(context, channel, key, ret_origin, ret_sequence, NULL);
}

struct batch *shard_world_store(struct shard_world *w)
{
    const struct sequencer_known known = {.find = find_key, .context = w->disk};
    struct batch *batch = batch_new(&w->intake, 2);

    sequencer_fill(&w->sequencer, w->now, &w->waiting, &known, batch);
    if (w->log_refuses) {
        batch_fail(batch, PROBLEM_STORAGE);
    } else {
        append(w, batch);
        sequencer_stored(&w->sequencer, batch);
    }
    return batch;
}

struct batch *shard_world_append(struct shard_world *w, struct event *event)
{
    struct batch *batch = batch_new(&w->intake, 2);

    batch->origin = event->origin;
    event->predecessor = log_seek_last(w->disk, event->origin);
    batch_add_event(batch, event);
    append(w, batch);
    return batch;
}

struct batch *shard_world_record(struct shard_world *w,
                                 uint64_t origin,
                                 uint64_t number,
                                 const char *channel,
                                 const char *content)
{
    struct event *event = event_new(bytes_text(channel), bytes_text(content));

    event->origin = origin;
    event->sequence = EVENT_ENGINE_BIT | number;
    event->time_ms = w->now.wall_ms;
    return shard_world_append(w, event);
}

struct batch *shard_world_skip(struct shard_world *w,
                               uint64_t origin,
                               uint64_t sequence)
{
    uint64_t from = log_seek_last(w->disk, origin);

    tap_equal(log_append_skip(w->disk, origin, sequence, NULL), 0);
    return batch_new_skip(&w->intake, 2, origin, from, sequence);
}

void shard_world_give(struct shard_world *w, struct batch *batch)
{
    struct shard_input in = {.kind = SHARD_INPUT_BATCHES,
                             .batches = {.list = &batch, .count = 1}};

    batch->safe_ms = w->now.mono_ms;
    shard_world_step(w, &in);
    batch_unref(batch);
}

void shard_world_commit(struct shard_world *w)
{
    shard_world_give(w, shard_world_store(w));
}

void shard_world_settle(struct shard_world *w)
{
    for (int i = 0; i < SETTLE_TURNS_MAX; i++) {
        bool any = shard_world_turn(w);

        if (!list_empty(&w->waiting)) {
            shard_world_commit(w);
        } else if (!any) {
            return;
        }
    }
    tap_fail(__FILE__, __LINE__, "the world comes to rest");
}

void shard_world_wait(struct shard_world *w, uint64_t ms)
{
    uint64_t until_ms = w->now.mono_ms + ms;
    size_t repeats = 0;

    for (;;) {
        uint64_t next_ms = shard_deadline_ms(w->shard);
        struct shard_input in = {.kind = SHARD_INPUT_TICK};

        if (next_ms > until_ms) {
            break;
        }
        if (next_ms > w->now.mono_ms) {
            w->now.wall_ms += next_ms - w->now.mono_ms;
            w->now.mono_ms = next_ms;
        }
        shard_world_step(w, &in);
        next_ms = shard_deadline_ms(w->shard);
        shard_world_turn(w);
        /* What was due is done, unless there are more clients than a tick
         * visits; a watcher's room and its message count as two. The turn can
         * make new work due at once. */
        repeats = larger(next_ms, shard_deadline_ms(w->shard)) > w->now.mono_ms
                      ? 0
                      : repeats + 1;
        tap_check(repeats <= 2 * w->peer_count / STEP_VISITS_MIN);
    }
    w->now.wall_ms += until_ms - w->now.mono_ms;
    w->now.mono_ms = until_ms;
    shard_world_turn(w);
}

void shard_world_publish(struct shard_world *w,
                         const char *channel,
                         const char *content)
{
    struct publish *publish =
        publish_new(1, 0, bytes_of(NULL, 0), CLIENT_MSG_EVENTS_MAX);

    publish_add(publish,
                bytes_text(channel),
                bytes_text(content),
                bytes_of(NULL, 0),
                PROBLEM_NONE,
                NULL);
    tap_check(
        intake_charge(&w->intake, 0, 0, publish->bytes, w->intake.bytes_max));
    list_push_back(&w->waiting, &publish->node);
}

void shard_world_trim(struct shard_world *w, uint64_t first_place)
{
    if (first_place > w->first_place) {
        const size_t count = first_place - w->first_place;

        tap_equal(log_trim(w->disk, UINT64_MAX, count, NULL), count);
        w->first_place = first_place;
    }
}

void shard_world_expire(struct shard_world *w, const char *name, uint64_t place)
{
    index_expire_before(log_index(w->disk), bytes_text(name), place);
}

static bool is_intact(uint64_t place, const struct record *r, void *context)
{
    (void)place, (void)r;
    *(bool *)context = true;
    return true;
}

void shard_world_damage(struct shard_world *w, uint64_t place)
{
    const struct bytes content = w->log[place - 1]->content;
    AUTO_FREE char *text = alloc_zero(content.len + 1);
    bool intact = false;

    memcpy(text, content.data, content.len);
    tap_check(damage_flip(w->dir, text, 0) > 0);
    tap_equal(log_read_places(w->disk, &place, 1, is_intact, &intact, NULL), 0);
    tap_check(!intact);
}

void shard_world_erase(struct shard_world *w, uint64_t place)
{
    tap_equal(log_edit_places(w->disk, LOG_EDIT_BLANK_ERASED, &place, 1, NULL),
              1);
}

uint64_t shard_world_last_place(const struct shard_world *w)
{
    struct log_stat stat;

    log_stat(w->disk, &stat);
    return stat.last_place;
}

struct shard_peer *shard_world_connect(struct shard_world *w)
{
    struct shard_peer *p = alloc_zero(sizeof(*p));
    struct shard_input in = {
        .kind = SHARD_INPUT_OPENED, .socket = p, .address = w->address};

    tap_check(w->peer_count < SHARD_WORLD_PEERS_MAX);
    w->peers[w->peer_count++] = p;
    p->world = w;
    p->room = SIZE_MAX;
    buffer_init(&p->sent, SHARD_PEER_BYTES_MAX);
    buffer_init(&p->got, SHARD_PEER_BYTES_MAX);
    buffer_init(&p->taken, SHARD_PEER_BYTES_MAX);
    shard_world_step(w, &in);
    p->client = in.client;
    return p;
}

struct shard_peer *shard_world_websocket(struct shard_world *w)
{
    struct shard_peer *p = shard_world_connect(w);
    char head[1024];

    shard_peer_upgrade(p,
                       NULL,
                       w->options.compression
                           ? "Sec-WebSocket-Extensions: permessage-deflate\r\n"
                           : "");
    shard_world_turn(w);
    tap_equal(shard_peer_answer(p, head), 101);
    p->deflate = strstr(head, "permessage-deflate") != NULL;
    return p;
}
