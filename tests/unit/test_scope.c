/* SPDX-License-Identifier: Apache-2.0 */
/* Cursors of namespaces with a source, as the clients of one shard see them.
 * /chat has `publish`, 256 partitions and two segments; /feed is read-only, and
 * its number of partitions is not configured. */
#include "src/node/scope/scope_check.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "cluster/shared/registry.h"
#include "cluster/shared/registry_key.h"
#include "proto/appsync/cursor.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/source_rules.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/resume/resume_round.h"
#include "src/node/scope/downtime.h"
#include "src/node/source/source_digest.h"
#include "tests/lib/no_log.h"
#include "tests/lib/replay_told.h"
#include "tests/lib/resume_disk.h"

#define ID "0f8fad5b-d9cb-469f-a165-70867728950e"
#define NUMBER(n) (EVENT_ENGINE_BIT | (n))
#define OTHER_NODE UINT64_C(0x5000)

enum { CHAT, FEED, SPACES };

static const struct source_options defaults[SPACES] = {
    {.topic = "chat", .publish = true, .partitions = 256, .segments = 2},
    {.topic = "feed", .segments = 5},
};

struct cell {
    struct shard_world *w;
    struct namespace_rules *rules[SPACES];
    struct source_rules *sources[SPACES];
    const struct namespace_rules *with_source[SPACES];
};

/* Reload with another source, or with none. */
static void configure(struct cell *c, int space, const struct source_options *o)
{
    struct source_rules *old = c->sources[space];
    struct config_snapshot *config = &c->w->config;
    struct why why;

    c->sources[space] = NULL;
    if (o != NULL) {
        struct source_options options = *o;

        options.engine = "main";
        tap_equal(source_rules_new(c->rules[space]->window.name_space,
                                   &options,
                                   &c->sources[space],
                                   &why),
                  0);
    }
    c->rules[space]->source = c->sources[space];
    config->sources = c->with_source;
    config->source_count = 0;
    for (int i = 0; i < SPACES; i++) {
        if (c->sources[i] != NULL) {
            c->with_source[config->source_count++] = c->rules[i];
        }
    }
    shard_world_change(c->w, shard_world_rules(c->w));
    shard_world_settle(c->w);
    source_rules_free(old);
}

static struct cell *cell_new(void)
{
    struct shard_world_options options = shard_world_defaults();
    struct cell *c = alloc_zero(sizeof(*c));

    options.clustered = true;
    c->w = shard_world_new(&options);
    for (int i = 0; i < SPACES; i++) {
        c->rules[i] = &c->w->namespace_rules[c->w->namespace_count];
        shard_world_namespace(
            c->w,
            &c->w->namespaces,
            defaults[i].topic,
            &(struct namespace_rules){.history = true, .resume_ms = 120000});
        configure(c, i, &defaults[i]);
    }
    return c;
}

static void cell_free(struct cell *c)
{
    shard_world_free(c->w);
    source_rules_free(c->sources[CHAT]);
    source_rules_free(c->sources[FEED]);
    free(c);
}

#define CELL_CASE(name)                                           \
    static void name##_in(struct cell *c, struct shard_world *w); \
    TAP_CASE(name)                                                \
    {                                                             \
        struct cell *c = cell_new();                              \
                                                                  \
        name##_in(c, c->w);                                       \
        cell_free(c);                                             \
    }                                                             \
    static void name##_in(struct cell *c, struct shard_world *w)

static uint64_t chat_origin(const struct cell *c, const char *channel)
{
    const struct source_rules *s = c->sources[CHAT];

    return s->partitions[source_rules_partition(s, bytes_text(channel))].origin;
}

static uint64_t feed_origin(const struct cell *c, size_t partition)
{
    return c->sources[FEED]->partitions[partition].origin;
}

/* The next record of a partition, with the content "NUMBER:". */
static void record(struct cell *c, uint64_t origin, const char *channel, int n)
{
    uint64_t last = log_seek_last(c->w->disk, origin) & ~EVENT_ENGINE_BIT;
    char text[16];

    (void)snprintf(text, sizeof(text), "\"%d:\"", n);
    replay_give(c->w,
                shard_world_record(c->w, origin, last + 1, channel, text));
}

static void chat(struct cell *c, const char *channel, int n)
{
    record(c, chat_origin(c, channel), channel, n);
}

static void skip(struct cell *c, uint64_t origin, uint64_t sequence)
{
    replay_give(c->w, shard_world_skip(c->w, origin, sequence));
}

/* One record in each partition of /chat, on a channel that nobody reads. */
static void fill(struct cell *c)
{
    for (size_t p = 0; p < c->sources[CHAT]->count; p++) {
        record(c, c->sources[CHAT]->partitions[p].origin, "/chat/filler", 0);
    }
}

static const char *lines_of(struct shard_peer *p)
{
    shard_world_settle(p->world);
    return shard_peer_lines(p);
}

/* What has come over HTTP. */
static const char *text_of(struct shard_peer *p)
{
    shard_world_settle(p->world);
    (void)shard_peer_take(p);
    buffer_u8(&p->taken, 0);
    return (const char *)p->taken.data;
}

static struct shard_peer *get(struct shard_world *w,
                              const char *target,
                              const char *cursor)
{
    struct shard_peer *p = shard_world_connect(w);

    shard_peer_send(p, "GET ");
    shard_peer_send(p, target);
    shard_peer_send(p, cursor);
    shard_peer_send(p, " HTTP/1.1\r\nHost: h\r\nx-api-key: ");
    shard_peer_send(p, w->key);
    shard_peer_send(p, "\r\n\r\n");
    shard_world_settle(w);
    return p;
}

/* All cursors in the text list exactly so many origins. Returns the last. */
static struct vector cursors_have(const char *text, size_t origins)
{
    static const char *const starts[] = {
        "\"cursor\":\"", "\"from\":\"", "\"to\":\"", "\"next\":\"", "\nid: "};
    struct vector v = {0};
    size_t found = 0;

    for (; *text != '\0'; text++) {
        for (size_t i = 0; i < sizeof(starts) / sizeof(starts[0]); i++) {
            if (strncmp(text, starts[i], strlen(starts[i])) == 0) {
                const char *at = text + strlen(starts[i]);

                tap_equal(cursor_parse(bytes_of(at, strcspn(at, "\"\n")), &v),
                          0);
                cursor_clear_pending(&v);
                tap_equal(v.count, origins);
                found++;
            }
        }
    }
    tap_check(found > 0);
    return v;
}

static const char *print(struct vector v)
{
    static uint8_t room[1024];
    struct buffer text = {
        .data = room, .capacity = sizeof(room), .cap = sizeof(room)};

    cursor_print(&v, &text);
    buffer_u8(&text, 0);
    tap_check(!text.overflowed);
    return (const char *)room;
}

static struct vector only(uint64_t origin, uint64_t sequence)
{
    return (struct vector){.count = 1, .entries = {{origin, sequence}}};
}

static struct vector cursor_now(struct shard_world *w,
                                const char *channel,
                                size_t origins)
{
    return cursors_have(lines_of(replay_subscriber(w, channel, REPLAY_CURSORS)),
                        origins);
}

static struct shard_peer *after(struct shard_world *w,
                                const char *channel,
                                struct vector cursor)
{
    struct shard_peer *p =
        replay_subscriber(w, channel, replay_from(print(cursor)));

    shard_world_settle(w);
    return p;
}

static void says(const char *text, const char *part)
{
    if (strstr(text, part) == NULL) {
        tap_equal_text(bytes_text(text), part);
    }
}

static void is_refused(struct shard_peer *p)
{
    says(lines_of(p), "UnknownCursorError");
}

CELL_CASE(every_cursor_of_a_channel_lists_only_its_partition)
{
    static const char *const starts[] = {REPLAY_CURSORS,
                                         REPLAY_ALL,
                                         REPLAY_LAST(1),
                                         "\"replay\":{\"seconds\":9}"};
    static const char *const targets[] = {
        "/event?channel=/chat/a/x",
        "/event?channel=/chat/a/*&last=1",
        "/event?channel=/chat/a/x&last=0",
        "/event/stream?channel=/chat/a/x&channel=/chat/a/y&all=true"};

    replay_publish(w, "/default/a", 0, 1);
    fill(c);
    chat(c, "/chat/a/x", 1);
    for (size_t i = 0; i < 8; i++) {
        struct shard_peer *p = replay_subscriber(
            w, i < 4 ? "/chat/a/x" : "/chat/a/*", starts[i % 4]);
        struct shard_peer *h = get(w, targets[i % 4], "");
        struct vector last;

        chat(c, "/chat/a/x", 2);
        last = cursors_have(lines_of(p), 1);
        tap_equal(vector_get(&last, chat_origin(c, "/chat/a")), NUMBER(i + 3));
        (void)cursors_have(text_of(h), 1);
    }
}

CELL_CASE(an_ordinary_namespace_lists_no_partition)
{
    struct shard_peer *live = replay_subscriber(w, "/default/a", REPLAY_ALL);
    struct vector last;

    replay_publish(w, "/default/a", 0, 1);
    fill(c);
    replay_publish(w, "/default/a", 1, 1);
    last = cursors_have(lines_of(live), 1);
    tap_equal(vector_get(&last, w->sequencer.origin), w->sequencer.last_stored);
    (void)cursors_have(lines_of(replay_subscriber(w, "/default/*", REPLAY_ALL)),
                       1);
    (void)cursors_have(text_of(get(w, "/event?channel=/default/*&last=1", "")),
                       1);
    configure(c, CHAT, NULL);
    (void)cursor_now(w, "/default/a", 1);
}

CELL_CASE(a_cursor_that_another_cell_has_folded_is_valid_for_its_partitions)
{
    struct vector cursor = only(chat_origin(c, "/chat/a"), NUMBER(1));
    const char *lines;

    chat(c, "/chat/a/x", 1);
    chat(c, "/chat/a/x", 2);
    tap_check(vector_set(&cursor, CURSOR_CHECKS - CURSOR_FOLD_ENTRIES, 7));
    lines = lines_of(after(w, "/chat/a/x", cursor));
    says(lines, "\"2:");
    tap_check(strstr(lines, "\"1:") == NULL);
    (void)cursors_have(lines, 1);
    is_refused(after(w, "/default/a", cursor));
}

CELL_CASE(wider_subscriptions_list_the_union)
{
    struct shard_peer *p;

    (void)cursor_now(w, "/chat/*", 256);
    (void)cursor_now(w, "/feed/a", 1);
    record(c, feed_origin(c, 3), "/feed/a", 0);
    (void)cursor_now(w, "/feed/a", 2);
    p = get(w,
            "/event/stream?channel=/chat/a&channel=/chat/b&channel=/feed/*"
            "&channel=/default/a",
            "");
    fill(c);
    chat(c, "/chat/b", 1);
    (void)cursors_have(text_of(p), 5);
}

CELL_CASE(one_scope_is_rendered_once)
{
    for (int i = 0; i < 10; i++) {
        (void)replay_subscriber(
            w, i % 2 ? "/chat/a/x" : "/chat/a/*", REPLAY_CURSORS);
    }
    (void)replay_subscriber(w, "/chat/*", REPLAY_CURSORS);
    shard_world_settle(w);
    shard_world_give(
        w,
        shard_world_record(w, chat_origin(c, "/chat/a"), 1, "/chat/a/x", "1"));
    tap_check(shard_walk(w->shard, w->now));
    tap_equal(w->shard->fanout->deliveries.count, 11);
    tap_equal(w->shard->fanout->deliveries.suffix_count, 2);
}

CELL_CASE(replays_share_a_page_although_other_partitions_have_moved)
{
    struct vector start = cursor_now(w, "/chat/a", 1);
    struct shard_peer *peers[5];

    chat(c, "/chat/a", 0);
    w->pages_per_turn = 0;
    for (size_t i = 0; i < 5; i++) {
        peers[i] = after(w, "/chat/a", start);
        chat(c, "/chat/b", 9);
    }
    w->pages = 0;
    replay_go_on(w);
    tap_equal(w->pages, 1);
    for (size_t i = 0; i < 5; i++) {
        replay_is_told(peers[i], "0");
    }
}

CELL_CASE(a_large_event_reaches_more_scopes_than_a_chunk_holds)
{
    enum { STREAMS = 60, BYTES = 200000 };
    AUTO_FREE char *content = alloc_zero(BYTES + 1);
    struct shard_peer *peers[STREAMS];

    for (int i = 0; i < STREAMS; i++) {
        char target[64];

        (void)snprintf(target,
                       sizeof(target),
                       "/event/stream?channel=/chat/a&channel=/chat/n%d",
                       i);
        peers[i] = get(w, target, "");
    }
    memset(content, '1', BYTES);
    replay_give(w,
                shard_world_record(
                    w, chat_origin(c, "/chat/a"), 1, "/chat/a", content));
    for (int i = 0; i < STREAMS; i++) {
        tap_equal(strlen(text_of(peers[i])) / BYTES, 1);
    }
}

CELL_CASE(a_cursor_from_before_the_first_record_is_exact)
{
    struct vector one = cursor_now(w, "/chat/a", 1);
    struct vector all = cursor_now(w, "/feed/*", 1);
    struct shard_peer *early = after(w, "/chat/a", one);

    chat(c, "/chat/a", 0);
    chat(c, "/chat/a", 1);
    record(c, feed_origin(c, 7), "/feed/a", 0);
    record(c, feed_origin(c, 0), "/feed/b", 1);
    replay_is_told(early, "0-1");
    replay_is_told(after(w, "/chat/a", one), "0-1");
    replay_is_told(after(w, "/feed/*", all), "0-1");
}

CELL_CASE(other_origins_cause_neither_a_scan_nor_a_gap)
{
    struct vector wildcard;
    struct vector ordinary;

    replay_publish(w, "/default/a", 0, 50);
    fill(c);
    shard_world_trim(w, 20);
    skip(c, feed_origin(c, 0), NUMBER(9));
    wildcard = cursor_now(w, "/chat/a/*", 1);
    ordinary = cursor_now(w, "/default/*", 1);
    chat(c, "/chat/a/x", 0);
    replay_publish(w, "/default/a", 50, 1);
    w->metrics.replay_records = 0;
    replay_is_told(after(w, "/chat/a/*", wildcard), "0");
    replay_is_told(after(w, "/default/*", ordinary), "50");
    tap_equal(w->metrics.replay_records, 3);
}

CELL_CASE(a_skip_that_the_shard_has_yet_to_walk_is_no_gap_for_others)
{
    struct vector start = cursor_now(w, "/default/a", 1);
    struct batch *batch;

    replay_publish(w, "/default/a", 0, 1);
    batch = shard_world_skip(w, feed_origin(c, 0), NUMBER(9));
    replay_is_told(after(w, "/default/a", start), "0");
    replay_give(w, batch);
}

CELL_CASE(a_cursor_ahead_of_the_cell_waits_and_skips_what_it_covers)
{
    struct vector ahead = only(chat_origin(c, "/chat/a"), NUMBER(3));
    struct shard_peer *one = after(w, "/chat/a/x", ahead);
    struct shard_peer *wildcard = after(w, "/chat/a/*", ahead);
    struct shard_peer *history =
        get(w, "/event?channel=/chat/a/x&wait=9&after=", print(ahead));

    for (int n = 1; n <= 5; n++) {
        chat(c, "/chat/a/x", n);
    }
    replay_is_told(one, "4-5");
    replay_is_told(wildcard, "4-5");
    replay_page(history, 4, 5);
}

static uint64_t engine_asked_ms;

static bool ends_before(void *context, struct vector_entry e, uint64_t ms)
{
    (void)context;
    return e.sequence > NUMBER(5) && engine_asked_ms >= ms;
}

CELL_CASE(a_cursor_beyond_a_fresh_end_of_the_engine_gets_a_gap)
{
    uint64_t origin = chat_origin(c, "/chat/a");
    struct shard_peer *beyond[2];
    struct shard_peer *ahead;

    w->shard->options.cluster.ends_before = ends_before;
    engine_asked_ms = w->now.mono_ms;
    chat(c, "/chat/a/x", 1);
    beyond[0] = after(w, "/chat/a/x", only(origin, NUMBER(100)));
    beyond[1] = after(w, "/chat/a/*", only(origin, NUMBER(100)));
    ahead = after(w, "/chat/a/x", only(origin, NUMBER(2)));
    shard_world_wait(w, 3000);
    replay_is_told(beyond[0], "%s", "");
    engine_asked_ms = w->now.mono_ms;
    shard_world_wait(w, 1000);
    chat(c, "/chat/a/x", 2);
    chat(c, "/chat/a/x", 3);
    replay_is_told(beyond[0], "retention 2-3");
    replay_is_told(beyond[1], "retention 2-3");
    replay_is_told(ahead, "3");
}

CELL_CASE(a_gap_covers_both_a_lost_history_and_what_has_left_the_log)
{
    uint64_t lost = smaller(feed_origin(c, 0), feed_origin(c, 1));
    uint64_t trimmed = larger(feed_origin(c, 0), feed_origin(c, 1));
    struct vector cursor = only(trimmed, NUMBER(1));
    struct vector from;
    const char *text;

    w->shard->options.cluster.ends_before = ends_before;
    engine_asked_ms = UINT64_MAX;
    record(c, lost, "/feed/a", 1);
    skip(c, trimmed, NUMBER(3));
    shard_world_settle(w);
    (void)vector_set(&cursor, lost, NUMBER(100));
    (void)vector_set(&cursor, CURSOR_CHECKS, EVENT_ENGINE_BIT | 7);
    text = lines_of(after(w, "/feed/*", cursor));
    says(text, "\"from\":\"");
    text = strstr(text, "\"from\":\"") + strlen("\"from\":\"");
    tap_equal(cursor_parse(bytes_of(text, strcspn(text, "\"")), &from), 0);
    tap_equal(vector_get(&from, lost), NUMBER(100));
    tap_equal(vector_get(&from, trimmed), NUMBER(1));
}

static const uint64_t epoch_origin = 64;

/* A log with three events of the time 5, and then the start of epoch 1. The
 * context is that start's sequence. */
static struct event *epoch_record(void *context, struct vector_entry name)
{
    struct event *e = event_new(bytes_text("/chat/a"), bytes_text("1"));

    e->gone = name.sequence > NUMBER(3);
    e->sequence = e->gone ? *(uint64_t *)context : name.sequence;
    e->predecessor = e->gone ? NUMBER(3) : name.sequence - 1;
    e->time_ms = 5;
    return e;
}

static uint64_t epoch_vector(void *context, struct vector *ret)
{
    *ret = only(epoch_origin, *(uint64_t *)context);
    return 0;
}

TAP_CASE(the_gap_for_a_lost_record_reaches_the_start_of_the_epoch)
{
    uint64_t start = event_engine_sequence(1, 50);
    const struct shard_options options = {.lookup = {.context = &start,
                                                     .record = epoch_record,
                                                     .since = no_log_since,
                                                     .vector = epoch_vector}};
    const struct scope scope = {.count = 1, .partitions = &epoch_origin};
    const struct scope_check_reader reader = {
        .options = &options, .scope = &scope, .rewinds = true};
    struct vector at = only(epoch_origin, event_engine_sequence(2, 2));
    struct vector from;

    (void)vector_set(&at, CURSOR_CHECKS, EVENT_ENGINE_BIT | 7);
    tap_check(scope_check_decide(&reader, &at, &from));
    tap_equal(vector_get(&at, epoch_origin), start);
}

TAP_CASE(a_cursor_at_the_start_of_an_epoch_checks_the_common_record)
{
    uint64_t start = event_engine_sequence(1, 2);
    static struct config_snapshot config;
    const struct shard_options options = {.config = &config,
                                          .lookup = {.context = &start,
                                                     .record = epoch_record,
                                                     .since = no_log_since,
                                                     .vector = epoch_vector}};
    const struct scope scope = {.count = 1, .partitions = &epoch_origin};
    const struct vector have = only(epoch_origin, start);
    struct scope_check_cache *cache = NULL;
    struct cursor cursor = {.at = have};
    struct vector at = have;

    scope_check_note(&cache, at.entries[0], 0); /* a shard passes the start */
    scope_check_add(&cache, &options, &scope, &cursor);
    free(cache);
    tap_equal(cursor.checks[0], 5);
    scope_check_read(&options, &scope, &have, &cursor, &at);
    tap_equal(at.count, 1);
    tap_equal(vector_get(&at, epoch_origin), start); /* so no second gap */
}

/* The cell has never heard of the failover that began the cursor's epoch. */
CELL_CASE(a_cursor_of_a_later_epoch_gets_a_gap_if_it_cannot_be_checked)
{
    uint64_t origin = chat_origin(c, "/chat/a");
    struct vector unchecked = only(origin, event_engine_sequence(1, 11));
    struct vector trimmed = only(origin, event_engine_sequence(1, 10));
    struct shard_peer *early;

    (void)vector_set(&trimmed, CURSOR_CHECKS, EVENT_ENGINE_BIT | 7);
    early = after(w, "/chat/a", trimmed);
    skip(c, origin, NUMBER(10));
    chat(c, "/chat/a", 11);
    chat(c, "/chat/a", 12);
    replay_is_told(after(w, "/chat/a", unchecked), "retention 12");
    replay_is_told(after(w, "/chat/a", trimmed), "retention 11-12");
    replay_is_told(early, "retention 11-12");

    /* Nothing shows a loss to these. */
    (void)vector_set(&unchecked, origin, NUMBER(11));
    (void)vector_set(&trimmed, origin, NUMBER(10));
    replay_is_told(after(w, "/chat/a", unchecked), "12");
    replay_is_told(after(w, "/chat/a", trimmed), "11-12");
}

TAP_CASE(a_cursor_has_a_check_after_its_record_has_left_the_log)
{
    uint64_t last = NUMBER(3);
    static struct config_snapshot config;
    const struct shard_options options = {
        .config = &config,
        .registry = registry_new(8, (struct guard){0}),
        .lookup = {.context = &last,
                   .record = no_log_record,
                   .since = no_log_since,
                   .vector = epoch_vector}};
    const struct source_reader_options reader = {.registry = options.registry};
    AUTO_FREE struct source_reader *r = alloc_zero(sizeof(*r));
    const struct scope scope = {.count = 1, .partitions = &epoch_origin};
    const struct vector have = only(epoch_origin, last);
    struct scope_check_cache *cache = NULL;
    struct cursor cursor = {.at = have};
    struct vector at = have;

    r->options = reader;
    source_digest_start(r, have.entries[0], 99, 5);
    scope_check_add(&cache, &options, &scope, &cursor);
    free(cache);
    tap_equal(cursor.checks[0], 5);

    /* That check is also good in a cell whose epoch is behind. */
    (void)vector_set(&at, epoch_origin, event_engine_sequence(1, 3));
    scope_check_read(&options, &scope, &have, &cursor, &at);
    tap_check(vector_equal(&at, &have));
    registry_free(options.registry);
}

CELL_CASE(a_cursor_from_before_the_start_of_the_cell_gets_a_gap)
{
    uint64_t origin = chat_origin(c, "/chat/a");
    const char *lines;

    skip(c, origin, NUMBER(10));
    fill(c);
    chat(c, "/chat/a", 12);
    lines = lines_of(after(w, "/chat/a", only(origin, NUMBER(9))));
    replay_tells(lines, "s", "retention 12");
    (void)cursors_have(lines, 1);
    replay_is_told(after(w, "/chat/a", only(origin, NUMBER(10))), "12");
}

CELL_CASE(a_skip_is_told_only_to_those_who_can_meet_its_origin)
{
    struct shard_peer *a = replay_subscriber(w, "/chat/a/*", REPLAY_CURSORS);
    struct shard_peer *b = replay_subscriber(w, "/chat/b/*", REPLAY_CURSORS);
    struct shard_peer *n = replay_subscriber(w, "/default/*", REPLAY_CURSORS);

    shard_world_settle(w);
    skip(c, chat_origin(c, "/chat/a"), NUMBER(5));
    replay_is_told(a, "retention");
    replay_is_told(b, "%s", "");
    replay_is_told(n, "%s", "");
    skip(c, OTHER_NODE, 77);
    replay_is_told(a, "%s", "");
    replay_is_told(n, "retention");
    tap_equal(w->metrics.replays_begun, 2);
}

CELL_CASE(a_subscriber_that_falls_behind_keeps_its_scope)
{
    struct shard_peer *p = replay_subscriber(w, "/chat/a/*", REPLAY_CURSORS);
    const char *lines;

    shard_world_settle(w);
    w->options.limits.send_buffer_max = 500;
    shard_peer_block(p);
    for (int n = 0; n < 20; n++) {
        chat(c, "/chat/a/x", n);
        chat(c, "/chat/b", n);
    }
    replay_drain(p);
    lines = lines_of(p);
    tap_equal(w->metrics.catchup_begun, 1);
    replay_tells(lines, "s", "0-19");
    (void)cursors_have(lines, 1);
}

CELL_CASE(a_cursor_is_good_for_fewer_channels_but_not_for_more)
{
    struct vector both = cursors_have(
        text_of(get(w, "/event/stream?channel=/chat/a&channel=/default/a", "")),
        2);
    struct vector one = cursor_now(w, "/chat/a", 1);

    chat(c, "/chat/a", 1);
    replay_publish(w, "/default/a", 2, 1);
    replay_is_told(after(w, "/chat/a", both), "1");
    replay_is_told(after(w, "/default/a", both), "2");
    replay_is_told(after(w, "/default/a", one), "2");
    is_refused(after(w, "/chat/b", one));
    is_refused(after(w, "/chat/*", one));
    is_refused(after(w, "/feed/a", one));
    tap_check(vector_set(&both, OTHER_NODE, 5));
    replay_is_told(after(w, "/chat/a", both), "1");
    is_refused(after(w, "/default/a", both));
}

CELL_CASE(a_partition_does_not_make_a_nodes_sequence_plausible)
{
    chat(c, "/chat/a", 0);
    is_refused(
        after(w, "/default/a", only(w->sequencer.origin, UINT64_C(1) << 62)));
}

CELL_CASE(a_cursor_of_another_generation_is_refused)
{
    struct source_options next = defaults[FEED];
    struct vector empty = cursor_now(w, "/feed/a", 1);
    struct vector old;

    record(c, feed_origin(c, 1), "/feed/a", 0);
    old = cursor_now(w, "/feed/a", 2);
    next.generation = 1;
    configure(c, FEED, &next);
    record(c, feed_origin(c, 1), "/feed/a", 5);
    is_refused(after(w, "/feed/a", empty));
    is_refused(after(w, "/feed/a", old));
    for (int i = 0; i < 4; i++) {
        replay_tells(
            lines_of(replay_subscriber(w,
                                       i / 2 ? "/feed/a" : "/feed/*",
                                       i % 2 ? REPLAY_ALL : REPLAY_LAST(9))),
            "s",
            "5");
    }
}

CELL_CASE(a_cursor_from_before_a_source_came_or_went_is_refused)
{
    struct vector with = cursor_now(w, "/feed/a", 1);
    struct vector without;

    configure(c, FEED, NULL);
    is_refused(after(w, "/feed/a", with));
    without = cursor_now(w, "/feed/a", 1);
    configure(c, FEED, &defaults[FEED]);
    is_refused(after(w, "/feed/a", without));
}

CELL_CASE(a_reload_ends_only_the_subscriptions_whose_scope_changes)
{
    struct shard_peer *same = replay_subscriber(w, "/chat/a", REPLAY_CURSORS);
    struct shard_peer *other = replay_subscriber(w, "/feed/a", REPLAY_CURSORS);
    struct shard_peer *stream = get(w, "/event/stream?channel=/feed/a", "");

    configure(c, CHAT, &defaults[CHAT]);
    configure(c, FEED, NULL);
    says(lines_of(other), "The source of the namespace has changed");
    tap_check(stream->half_closed || stream->closed);
    other = replay_subscriber(w, "/feed/a", REPLAY_CURSORS);
    shard_world_settle(w);
    configure(c, FEED, &defaults[FEED]);
    says(lines_of(other), "ServiceUnavailable");
    chat(c, "/chat/a", 0);
    replay_is_told(same, "0");
}

CELL_CASE(a_partition_that_is_not_taken_is_the_wrong_cell)
{
    struct shard_peer *open = replay_subscriber(w, "/chat/b", REPLAY_CURSORS);
    struct source_options some = defaults[CHAT];
    char taken[16];
    char words[64];
    char *items[] = {taken};

    (void)snprintf(
        taken,
        sizeof(taken),
        "%u",
        source_rules_partition(c->sources[CHAT], bytes_text("/chat/a")));
    (void)snprintf(
        words,
        sizeof(words),
        "/chat/b is in partition %u,",
        source_rules_partition(c->sources[CHAT], bytes_text("/chat/b")));
    some.take = (struct texts){.items = items, .count = 1};
    shard_world_settle(w);
    configure(c, CHAT, &some);
    says(lines_of(open), "WrongCellError");
    (void)cursor_now(w, "/chat/a/*", 1);
    says(lines_of(replay_subscriber(w, "/chat/b", REPLAY_ALL)), words);
    says(lines_of(replay_subscriber(w, "/chat/*", REPLAY_ALL)),
         "/chat/* spans all 256 partitions");
    says(text_of(get(w, "/event?channel=/chat/b", "")), words);
    says(text_of(get(w, "/event/stream?channel=/chat/a&channel=/chat/b", "")),
         "HTTP/1.1 421 ");
}

/* A subscriber without cursors whose resume record is on disk. */
static struct shard_peer *join(struct shard_world *w, const char *channel)
{
    struct shard_peer *p = shard_world_websocket(w);
    CLEANUP(buffer_done) struct buffer file = {0};

    shard_peer_subscribe(p, ID, channel);
    shard_world_settle(w);
    resume_disk_save(w->resumes, &file);
    shard_world_wait(w, 1);
    shard_world_settle(w);
    return p;
}

static void confirm(struct shard_peer *p)
{
    for (int i = 0; i < 4; i++) {
        shard_world_wait(p->world, RESUME_ROUND_MS);
        (void)shard_peer_lines(p);
        shard_world_turn(p->world);
    }
}

CELL_CASE(a_resume_record_holds_only_the_partition_of_its_channel)
{
    struct resume_record found;
    struct vector at = {0};
    struct shard_peer *p = join(w, "/chat/a");

    fill(c);
    chat(c, "/chat/a", 0);
    confirm(p);
    shard_peer_end(p, true);
    chat(c, "/chat/a", 1);
    (void)resume_record_get(
        w->resumes, 0, resume_disk_only_key(w->resumes), &found, &at);
    tap_equal(at.count, 1);
    replay_tells(lines_of(join(w, "/chat/a")), ID, "1");
    tap_equal(w->metrics.resumes_lost, 0);
}

CELL_CASE(a_subscription_that_follows_the_mark_resumes_exactly)
{
    struct shard_peer *p = join(w, "/feed/a");

    record(c, feed_origin(c, 2), "/feed/a", 0);
    confirm(p);
    record(c, feed_origin(c, 2), "/feed/a", 1);
    replay_tells(lines_of(join(w, "/feed/a")), ID, "1");
    tap_equal(w->metrics.resumes_lost, 0);
}

CELL_CASE(a_resume_across_a_new_source_is_counted_as_lost)
{
    struct shard_peer *p;

    configure(c, FEED, NULL);
    p = join(w, "/feed/a");
    configure(c, FEED, &defaults[FEED]);
    says(lines_of(p), "close 1000 The source");
    record(c, feed_origin(c, 0), "/feed/a", 0);
    replay_tells(lines_of(join(w, "/feed/a")), ID, "0");
    tap_equal(w->metrics.resumes_lost, 1);
}

TAP_CASE(a_member_with_an_id_of_the_first_release_has_no_downtime)
{
    static const struct vector have;
    struct registry *r = registry_new(8, (struct guard){0});

    downtime_note(r, 1, 18, &have);
    tap_equal(registry_count(r, DOWNTIME_PREFIX), 0);
    downtime_note(r, 1, 16, &have);
    tap_equal(registry_count(r, DOWNTIME_PREFIX), 2);
    registry_free(r);
}

/* Node 16 has a downtime from `last` of its origin 17 to the time `end_ms`. */
static void expect_downtime(struct registry *r, uint64_t last, uint64_t end_ms)
{
    uint64_t row[EVENT_COPIES_MAX + 1];
    struct buffer value = {.cap = sizeof(row)};
    struct bytes rest;

    (void)registry_get(r, REGISTRY_KEY(DOWNTIME_PREFIX, UINT64_C(16)), &value);
    rest = buffer_view(&value);
    tap_check(bytes_take_copy(&rest, sizeof(row), row));
    tap_equal(le64toh(row[1]), last);
    tap_equal(le64toh(row[EVENT_COPIES_MAX]), end_ms << 16);
    buffer_done(&value);
}

TAP_CASE(a_downtime_gets_its_unknown_start_once_and_ends_at_an_earlier_event)
{
    static const struct vector have = {.count = 1,
                                       .entries = {{17, DOWNTIME_UNKNOWN}}};
    struct registry *r = registry_new(8, (struct guard){0});

    downtime_note(r, 900, 16, &have);
    downtime_correct(r, 950, (struct vector_entry){16, 0}, 950 << 16);
    expect_downtime(r, DOWNTIME_UNKNOWN, 900);
    downtime_correct(r, 950, (struct vector_entry){17, 5}, UINT64_MAX);
    expect_downtime(r, 5, 900);
    downtime_correct(r, 100, (struct vector_entry){17, 6}, 100 << 16);
    expect_downtime(r, 5, 100);
    registry_free(r);
}

TAP_MAIN()
