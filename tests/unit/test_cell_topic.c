/* SPDX-License-Identifier: Apache-2.0 */
/* Nodes of one cell on a control topic whose partitions can refuse writes. */
#include "base/cleanup.h"
#include "base/splitmix.h"
#include "proto/engine/engine_write.h"
#include "src/node/cell/cell_state.h"
#include "src/node/config/cell_list.h"
#include "src/node/erasure/erasure_archive.h"
#include "src/node/erasure/erasure_retire.h"
#include "storage/archive/archive_file.h"
#include "tests/lib/tap.h"

#include <inttypes.h>
#include <stdio.h>

#define BYTES_MAX ((size_t)1 << 20)
#define NOW_MS UINT64_C(1800000000000)
#define STEP_MS 50
#define RECORDS_MAX 512
#define NODES 2

enum { ENTRIES, ANNOUNCEMENTS };

static const uint8_t key[SEAL_KEY_BYTES] = {1};

struct node {
    struct registry *registry;
    struct source_members members;
    struct cell_topic *topic;
    struct buffer sent; /* frames that have no response yet */
    uint32_t read_serial[CELL_TOPIC_PARTITIONS];
    uint64_t next[CELL_TOPIC_PARTITIONS];
    bool refused[CELL_TOPIC_PARTITIONS]; /* its writes there */
    struct registry_archive archive;     /* these three after add_archive() */
    struct erasure_retire retire;
    size_t peak_bytes; /* of the registry */
};

struct world {
    struct moment now;
    struct node nodes[NODES]; /* in the order of their rank */
    struct buffer records[CELL_TOPIC_PARTITIONS][RECORDS_MAX];
    size_t count[CELL_TOPIC_PARTITIONS];
    size_t trimmed; /* records of entries */
    bool slow;      /* the engine responds only in every fifth step */
};

static void send_frame(void *context, const struct engine_frame *frame)
{
    engine_frame_put(&((struct node *)context)->sent, frame);
}

static void tell(void *context, enum cell_topic_news news, const char *reason)
{
    (void)context;
    (void)news;
    tap_equal_text(bytes_text(reason), "");
}

static void fill(void *out, size_t len)
{
    static uint64_t state;

    for (size_t i = 0; i < len; i++) {
        ((uint8_t *)out)[i] = (uint8_t)splitmix_next(&state);
    }
}

static void start(struct world *w, struct node *n)
{
    n->topic = cell_topic_new(
        &(struct cell_topic_options){.host = {n, send_frame, tell, fill},
                                     .name = "a",
                                     .topic = "control",
                                     .key = key,
                                     .catalog = true,
                                     .timeout_ms = 5000,
                                     .registry = n->registry,
                                     .members = &n->members},
        w->now);
    cell_topic_linked(n->topic, w->now);
}

static void world_init(struct world *w)
{
    struct source_members members[NODES] = {
        {.self = 8, .joined = true, .peer_count = 1, .peers = {16}},
        {.self = 16, .joined = true, .peer_count = 1, .peers = {8}}};

    *w = (struct world){.now = {.mono_ms = 1000, .wall_ms = NOW_MS}};
    for (size_t i = 0; i < NODES; i++) {
        struct node *n = &w->nodes[source_rank(&members[i], 0)];

        n->members = members[i];
        n->registry = registry_new(n->members.self, (struct guard){0});
        buffer_init(&n->sent, BYTES_MAX);
        start(w, n);
    }
}

static void world_done(struct world *w)
{
    for (size_t i = 0; i < NODES; i++) {
        cell_topic_free(w->nodes[i].topic);
        registry_free(w->nodes[i].registry);
        buffer_done(&w->nodes[i].sent);
        erasure_table_free(w->nodes[i].retire.table);
        archive_file_close(w->nodes[i].archive.items);
    }
    for (size_t p = 0; p < CELL_TOPIC_PARTITIONS; p++) {
        for (size_t i = 0; i < w->count[p]; i++) {
            buffer_done(&w->records[p][i]);
        }
    }
}

static struct bytes key_of(struct bytes stored)
{
    struct engine_record record = {0};

    tap_check(engine_record_take(&stored, &record));
    return record.key;
}

static void serve_write(struct world *w, struct node *n, struct engine_frame f)
{
    CLEANUP(buffer_done) struct buffer body = {.cap = BYTES_MAX};
    struct engine_write_result result = {ENGINE_WRITE_REFUSED, 0};
    struct engine_write write = {0};
    uint32_t p;

    tap_check(engine_write_parse(f.body, &write));
    p = engine_record_partition(key_of(write.records), CELL_TOPIC_PARTITIONS);
    if (!n->refused[p] && w->count[p] < RECORDS_MAX) {
        struct buffer *record = &w->records[p][w->count[p]++];

        buffer_init(record, BYTES_MAX);
        buffer_append(record, write.records);
        result = (struct engine_write_result){ENGINE_WRITE_STORED, w->count[p]};
    }
    engine_write_put_results(
        &body, bytes_text(result.number == 0 ? "refused" : ""), &result, 1);
    f.kind = ENGINE_FRAME_WRITTEN;
    f.body = buffer_view(&body);
    cell_topic_frame(n->topic, &f, w->now);
}

static void serve(struct world *w, struct node *n, struct engine_frame f)
{
    if (f.kind == ENGINE_FRAME_WRITE) {
        serve_write(w, n, f);
    } else if (f.kind == ENGINE_FRAME_READ) {
        n->read_serial[f.partition] = f.serial;
        n->next[f.partition] = f.number;
    } else {
        f.kind = ENGINE_FRAME_BOUNDS;
        for (; f.partition < CELL_TOPIC_PARTITIONS; f.partition++) {
            f.number = 1 + (f.partition == ENTRIES ? w->trimmed : 0);
            f.last = w->count[f.partition];
            cell_topic_frame(n->topic, &f, w->now);
        }
    }
}

static void step(struct world *w, struct node *n)
{
    CLEANUP(buffer_done) struct buffer sent = n->sent;
    struct engine_frame f;

    buffer_init(&n->sent, BYTES_MAX);
    for (struct bytes rest = buffer_view(&sent);
         engine_frame_take(&rest, &f) > 0;) {
        serve(w, n, f);
    }
    for (uint32_t p = 0; p < CELL_TOPIC_PARTITIONS; p++) {
        for (; n->next[p] > 0 && n->next[p] <= w->count[p]; n->next[p]++) {
            f = (struct engine_frame){
                .kind = ENGINE_FRAME_RECORD,
                .partition = p,
                .serial = n->read_serial[p],
                .number = n->next[p],
                .body = buffer_view(&w->records[p][n->next[p] - 1])};
            cell_topic_frame(n->topic, &f, w->now);
        }
    }
    cell_topic_tick(n->topic, w->now);
    if (n->retire.table != NULL) {
        struct shard_rules rules = {.namespaces = &(struct namespace_table){0}};
        const struct config_snapshot config = {.apis = &rules, .api_count = 1};

        n->peak_bytes = larger(n->peak_bytes, registry_bytes(n->registry));
        tap_equal(erasure_retire_step(
                      &n->retire, &config, w->now, &(uint64_t){0}, NULL),
                  0);
    }
}

/* Returns for how long node `index` was up. */
static uint64_t run(struct world *w, uint64_t ms, size_t index)
{
    uint64_t up_ms = 0;

    for (; ms > 0; ms -= STEP_MS) {
        w->now.mono_ms += STEP_MS;
        w->now.wall_ms += STEP_MS;
        for (size_t i = 0; i < NODES; i++) {
            if (!w->slow || w->now.mono_ms / STEP_MS % 5 == 0) {
                step(w, &w->nodes[i]);
            }
        }
        up_ms += cell_topic_up(w->nodes[index].topic) ? STEP_MS : 0;
    }
    return up_ms;
}

static void add_entry(struct world *w, size_t index, const char *name)
{
    registry_put(
        w->nodes[index].registry, w->now.wall_ms, name, bytes_text("x"));
}

TAP_CASE(a_node_is_down_while_its_entries_are_refused_although_it_announces)
{
    CLEANUP(world_done) struct world w;
    size_t announced;

    world_init(&w);
    tap_check(run(&w, 2000, 0) > 0);
    w.nodes[0].refused[ENTRIES] = true;
    add_entry(&w, 0, "revoked/1");
    (void)run(&w, 500, 0);
    announced = w.count[ANNOUNCEMENTS];
    tap_equal(run(&w, 20000, 0), 0);
    tap_check(w.count[ANNOUNCEMENTS] > announced);

    w.nodes[0].refused[ENTRIES] = false;
    (void)run(&w, 2000, 0);
    tap_check(cell_topic_up(w.nodes[0].topic));
    tap_check(registry_get(w.nodes[1].registry, "revoked/1", NULL) != 0);
}

TAP_CASE(a_node_recovers_although_another_has_written_its_entries)
{
    CLEANUP(buffer_done) struct buffer news = {.cap = REGISTRY_NEWS_BYTES_MAX};
    CLEANUP(world_done) struct world w;

    world_init(&w);
    (void)run(&w, 2000, 1);
    w.nodes[1].refused[ENTRIES] = true;
    add_entry(&w, 1, "revoked/1");
    (void)run(&w, 1000, 1);
    tap_check(!cell_topic_up(w.nodes[1].topic));
    tap_check(registry_news(w.nodes[1].registry, &(uint64_t){0}, true, &news));
    tap_equal(registry_merge(w.nodes[0].registry, buffer_view(&news)), 0);
    (void)run(&w, 2000, 1);
    tap_check(cell_topic_up(w.nodes[1].topic));
}

TAP_CASE(a_node_recovers_although_another_announces_the_cell_first)
{
    /* Which node tries first depends on when the outage ends. */
    for (uint64_t extra_ms = 0; extra_ms < 1000; extra_ms += STEP_MS) {
        CLEANUP(world_done) struct world w;

        world_init(&w);
        (void)run(&w, 2000, 1);
        w.nodes[0].refused[ANNOUNCEMENTS] = true;
        w.nodes[1].refused[ANNOUNCEMENTS] = true;
        (void)run(&w, 2 * CELL_LIST_ANNOUNCE_MS + extra_ms, 1);
        tap_check(!cell_topic_up(w.nodes[1].topic));
        w.nodes[0].refused[ANNOUNCEMENTS] = false;
        w.nodes[1].refused[ANNOUNCEMENTS] = false;
        (void)run(&w, 2000, 1);
        tap_check(cell_topic_up(w.nodes[0].topic));
        tap_check(cell_topic_up(w.nodes[1].topic));
    }
}

TAP_CASE(records_of_entries_have_different_keys_so_compaction_keeps_them_all)
{
    CLEANUP(world_done) struct world w;

    world_init(&w);
    for (char name[] = "revoked/a"; name[8] < 'i'; name[8]++) {
        add_entry(&w, 0, name);
        (void)run(&w, 1000, 0);
    }
    tap_equal(registry_count(w.nodes[1].registry, "revoked/"), 8);
    for (size_t i = 0; i < w.count[ENTRIES]; i++) {
        for (size_t k = 0; k < i; k++) {
            tap_check(
                !bytes_equal(key_of(buffer_view(&w.records[ENTRIES][i])),
                             key_of(buffer_view(&w.records[ENTRIES][k]))));
        }
    }
}

/* It keeps what a registry's file has, or with `empty` nothing. */
static void restart(struct world *w, struct node *n, bool empty)
{
    CLEANUP(buffer_done) struct buffer news = {.cap = REGISTRY_NEWS_BYTES_MAX};
    struct registry *r = registry_new(n->members.self, (struct guard){0});
    uint64_t edition = 0;

    while (!empty && registry_news(n->registry, &edition, false, &news)) {
        tap_equal(registry_merge(r, buffer_view(&news)), 0);
    }
    cell_topic_free(n->topic);
    registry_free(n->registry);
    buffer_clear(&n->sent);
    n->registry = r;
    n->next[ENTRIES] = n->next[ANNOUNCEMENTS] = 0;
    start(w, n);
}

/* Whole keys have their own list of removals, so these are of the kind `like`.
 */
static void forget_removals(struct world *w, struct node *n, const char *like)
{
    for (unsigned i = 0; i < REGISTRY_REMOVALS_MAX; i++) {
        char name[32];

        (void)snprintf(name,
                       sizeof(name),
                       "%sz%" PRIu64 "/%05u",
                       like[0] == '=' ? "=" : "",
                       w->now.mono_ms,
                       i);
        registry_put(n->registry, w->now.wall_ms, name, bytes_text("x"));
        registry_put(n->registry, w->now.wall_ms, name, bytes_text(""));
    }
}

static void replay(struct world *w, size_t from, size_t to)
{
    for (size_t i = from; i < to; i++) {
        struct buffer *record;

        tap_check(w->count[ENTRIES] < RECORDS_MAX);
        record = &w->records[ENTRIES][w->count[ENTRIES]++];
        buffer_init(record, BYTES_MAX);
        buffer_append(record, buffer_view(&w->records[ENTRIES][i]));
    }
}

static size_t holders(struct world *w, const char *name)
{
    return (size_t)(registry_get(w->nodes[0].registry, name, NULL) != 0) +
           (registry_get(w->nodes[1].registry, name, NULL) != 0);
}

static void replay_after_removals(const char *gone, const char *kept)
{
    CLEANUP(world_done) struct world w;

    world_init(&w);
    add_entry(&w, 0, kept);
    for (unsigned round = 0; round < 2; round++) {
        size_t from = w.count[ENTRIES];
        size_t to;

        add_entry(&w, 0, gone);
        (void)run(&w, 3000, 0);
        tap_equal(holders(&w, gone), NODES);
        to = w.count[ENTRIES];
        registry_put(w.nodes[0].registry, w.now.wall_ms, gone, bytes_text(""));
        (void)run(&w, 3000, 0);
        for (size_t i = 0; i < NODES; i++) {
            forget_removals(&w, &w.nodes[i], gone);
            restart(&w, &w.nodes[i], false);
        }
        w.trimmed = w.count[ENTRIES];
        replay(&w, from, to);
        (void)run(&w, 5000, 0);
        tap_equal(holders(&w, gone), 0);

        restart(&w, &w.nodes[1], true);
        (void)run(&w, 5000, 0);
        tap_equal(holders(&w, gone), 0);
        tap_equal(holders(&w, kept), NODES);

        to = w.count[ENTRIES];
        (void)run(&w, 10000, 0);
        tap_equal(w.count[ENTRIES], to);
    }
}

TAP_CASE(a_replayed_record_does_not_undo_a_removal_that_was_forgotten)
{
    replay_after_removals("revoked/gone", "revoked/kept");
    replay_after_removals("=key/gone", "=key/kept");
}

TAP_CASE(old_changes_of_a_cell_that_was_away_count_after_many_removals)
{
    CLEANUP(world_done) struct world w;

    world_init(&w);
    (void)run(&w, 2000, 0);
    cell_topic_unlinked(w.nodes[1].topic, NULL);
    w.nodes[1].next[ENTRIES] = w.nodes[1].next[ANNOUNCEMENTS] = 0;
    add_entry(&w, 0, "revoked/unread");
    add_entry(&w, 1, "revoked/unwritten");
    (void)run(&w, 3000, 0);
    for (size_t i = 0; i < NODES; i++) {
        forget_removals(&w, &w.nodes[i], "revoked/");
    }
    (void)run(&w, 3000, 0);
    restart(&w, &w.nodes[1], false);
    (void)run(&w, 5000, 0);
    tap_equal(holders(&w, "revoked/unread"), NODES);
    tap_equal(holders(&w, "revoked/unwritten"), NODES);
}

static void add_archive(struct node *n, const char *name)
{
    static struct erasure_progress done = {
        .blanked = UINT64_MAX, .wiped = UINT64_MAX, .swept = UINT64_MAX};
    const struct archive_file_options file = {
        tap_temp_dir(), name, .describe = erasure_archive_describe};
    struct archive *items = NULL;

    tap_equal(archive_file_open(&file, &items, NULL), 0);
    erasure_archive_attach(n->registry, items, &n->archive);
    n->retire = (struct erasure_retire){
        n->registry, erasure_table_new(1), .progress = &done};
}

/* As from a member that is further ahead in the topic. */
static void hear_from_peer(struct node *n, struct archive *a, uint64_t id)
{
    CLEANUP(buffer_done) struct buffer room = {.cap = BYTES_MAX};
    CLEANUP(buffer_done) struct buffer value = {.cap = BYTES_MAX};
    const char *name = REGISTRY_KEY(ERASURE_PREFIX, id);
    struct cell_entry e = {.stamp = 3, .key = bytes_text(name)};

    (void)erasure_archive_find(a, id, &room);
    tap_check(erasure_make_foreign(
        e.key, bytes_from(buffer_view(&room), sizeof(id)), &value));
    e.value = buffer_view(&value);
    buffer_clear(&room);
    cell_entry_put(&room, &e);
    tap_equal(registry_merge(n->registry, buffer_view(&room)), 0);
}

TAP_CASE(archived_erasures_are_written_once_for_each_loss_and_leave_memory)
{
    static const uint8_t nodes[16000];
    CLEANUP(buffer_done) struct buffer room = {.cap = BYTES_MAX};
    CLEANUP(world_done) struct world w;
    struct node *late = &w.nodes[1];
    size_t count;

    world_init(&w);
    add_archive(&w.nodes[0], "first");
    add_archive(late, "late");
    cell_topic_unlinked(late->topic, NULL);
    w.nodes[0].refused[ENTRIES] = true;
    for (uint64_t id = 0; id < 500; id++) {
        erasure_put(w.nodes[0].registry,
                    NOW_MS,
                    &(struct erasure){id,
                                      NOW_MS - id * 5000,
                                      bytes_text("/a/b"),
                                      .nodes = bytes_of(nodes, sizeof(nodes))});
    }
    (void)run(&w, 4000, 0);
    tap_equal(registry_count(w.nodes[0].registry, ERASURE_PREFIX), 0);
    w.nodes[0].refused[ENTRIES] = false;
    (void)run(&w, 10000, 0);
    add_entry(&w, 0, "revoked/1");
    (void)run(&w, 500, 0);
    count = w.count[ENTRIES];

    cell_topic_free(late->topic);
    start(&w, late);
    (void)run(&w, 500, 0);
    tap_check(holders(&w, "revoked/1") == NODES &&
              !cell_topic_ready(late->topic));
    hear_from_peer(late, w.nodes[0].archive.items, 100); /* still unread */
    (void)run(&w, 130000, 0);
    for (uint64_t id = 0; id < 500; id++) {
        tap_check(erasure_table_get(late->retire.table, id, &room).foreign);
        tap_check(
            !erasure_table_get(w.nodes[0].retire.table, id, &room).foreign);
    }
    tap_check(late->peak_bytes < (size_t)6 << 20);
    tap_check(late->topic->mirror.versions.count < 100);
    tap_equal(w.count[ENTRIES], count);

    w.trimmed = 1; /* a part of the oldest span */
    (void)run(&w, 10000, 0);
    tap_check(w.count[ENTRIES] > count && w.count[ENTRIES] <= count + 6);
    w.trimmed = w.count[ENTRIES];
    w.slow = true;
    (void)run(&w, 60000, 0);
    tap_check(w.count[ENTRIES] - w.trimmed >= count &&
              w.count[ENTRIES] - w.trimmed < count * 3 / 2);
}

TAP_MAIN()
