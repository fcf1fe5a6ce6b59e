/* SPDX-License-Identifier: Apache-2.0 */
/* Nodes of one cell on a control topic whose partitions can refuse writes. */
#include "base/cleanup.h"
#include "base/splitmix.h"
#include "proto/engine/engine_write.h"
#include "src/node/cell/cell_topic.h"
#include "src/node/config/cell_list.h"
#include "tests/lib/tap.h"

#define BYTES_MAX ((size_t)1 << 20)
#define NOW_MS UINT64_C(1800000000000)
#define STEP_MS 50
#define RECORDS_MAX 64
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
};

struct world {
    struct moment now;
    struct node nodes[NODES]; /* in the order of their rank */
    struct buffer records[CELL_TOPIC_PARTITIONS][RECORDS_MAX];
    size_t count[CELL_TOPIC_PARTITIONS];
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
        n->topic = cell_topic_new(
            &(struct cell_topic_options){.host = {n, send_frame, tell, fill},
                                         .name = "a",
                                         .topic = "control",
                                         .key = key,
                                         .timeout_ms = 5000,
                                         .registry = n->registry,
                                         .members = &n->members},
            w->now);
        cell_topic_linked(n->topic, w->now);
    }
}

static void world_done(struct world *w)
{
    for (size_t i = 0; i < NODES; i++) {
        cell_topic_free(w->nodes[i].topic);
        registry_free(w->nodes[i].registry);
        buffer_done(&w->nodes[i].sent);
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
        f.number = 1;
        for (; f.partition < CELL_TOPIC_PARTITIONS; f.partition++) {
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
}

/* Returns for how long node `index` was up. */
static uint64_t run(struct world *w, uint64_t ms, size_t index)
{
    uint64_t up_ms = 0;

    for (; ms > 0; ms -= STEP_MS) {
        w->now.mono_ms += STEP_MS;
        w->now.wall_ms += STEP_MS;
        for (size_t i = 0; i < NODES; i++) {
            step(w, &w->nodes[i]);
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

TAP_MAIN()
