/* SPDX-License-Identifier: Apache-2.0 */
/* What src/io/engine does around each reader, and what befalls the engine. */
#include "tests/sim/cluster_source.h"

#include "base/check.h"
#include "base/larger.h"
#include "base/splitmix.h"
#include "src/io/log/log_locate.h"
#include "src/node/source/source_due.h"
#include "tests/sim/cluster_excuse.h"
#include "tests/sim/cluster_store.h"

#include <inttypes.h>
#include <stdio.h>

#define INTAKE_BYTES_MAX 2048

/* One in so many steps. */
#define WRITE_ONE_IN 12
#define TRIM_ONE_IN 300
#define TROUBLE_ONE_IN 500
#define FAILOVER_ONE_IN 500

static uint64_t below(struct sim_source *s, uint64_t bound)
{
    return splitmix_below(&s->random, bound);
}

static size_t partition_of(const struct sim_source *s, uint64_t origin)
{
    size_t i = 0;

    while (i < MODEL_PARTITIONS && s->origins[i] != origin) {
        i++;
    }
    return i;
}

static uint64_t last(void *context, uint64_t origin)
{
    const struct sim_source_node *n = context;

    return log_seek_last(n->node->disk.log, origin);
}

static struct event *last_event(void *context, uint64_t origin)
{
    const struct disk *d = &((struct sim_source_node *)context)->node->disk;
    struct event *event;

    return log_seek_last_event(d->log, origin, &event, NULL) == 0 ? event
                                                                  : NULL;
}

static struct event *record_at(void *context, struct vector_entry name)
{
    struct disk *d = &((struct sim_source_node *)context)->node->disk;

    return log_locate_record(d->log, name);
}

bool sim_source_ends_before(void *context,
                            struct vector_entry record,
                            uint64_t mono_ms)
{
    const struct world_node *n = context;
    struct source_end ends[MODEL_PARTITIONS] = {0};

    if (n->reader != NULL) {
        source_reader_ends(n->reader, ends);
    }
    for (size_t i = 0; i < MODEL_PARTITIONS; i++) {
        if (ends[i].origin == record.origin) {
            return ends[i].asked_ms >= mono_ms &&
                   ends[i].last < event_number(record.sequence);
        }
    }
    return false;
}

static bool is_damaged(void *context, struct vector_entry name)
{
    const struct sim_source_node *n = context;

    return log_locate_is_damaged(n->node->disk.log, name);
}

static void store(void *context, struct batch *batch)
{
    struct sim_source_node *n = context;
    const struct model_partition *p =
        &n->all->topic[partition_of(n->all, batch->origin)];
    uint64_t from = event_number(batch->skip_from);

    /* A new log enters the cluster's epoch with a skip over no record. */
    bool passes = from > 0 || event_number(batch->skip_to) > 0;

    if (batch->skip_to > 0 ? passes && from + 1 >= p->first && p->failovers == 0
                           : !batch_chained(batch)) {
        check_wrong(n->all->clients->check,
                    "node %zu skips what the engine has, or breaks a chain",
                    n->node->index);
    }
    log_inbox_store(n->node->store->peers.inbox, batch);
    store_wake(n->node);
}

static void send_frame(void *context, const struct engine_frame *frame)
{
    model_program_receive(&((struct sim_source_node *)context)->program, frame);
}

static void tell(void *context, const struct source_news *news)
{
    const struct sim_source_node *n = context;
    struct check *c = n->all->clients->check;

    check_tell(c,
               n->node->index,
               "source: news %d of partition %d at %" PRIu64,
               (int)news->kind,
               (int)news->partition,
               news->number);
    n->all->has_epochs |= news->kind == SOURCE_NEWS_DIVERGED;
    if (news->kind == SOURCE_NEWS_STOPPED ||
        (news->kind == SOURCE_NEWS_DIVERGED &&
         n->all->topic[news->partition].failovers == 0 &&
         !excuse_caution_about(n->all->origins[news->partition])) ||
        (news->kind == SOURCE_NEWS_BAD &&
         n->all->topic[news->partition].records[news->number] != MODEL_BAD &&
         n->all->topic[news->partition].failovers == 0)) {
        check_wrong(c,
                    "node %zu finds fault with record %" PRIu64 ": %.*s",
                    n->node->index,
                    news->number,
                    (int)news->reason.len,
                    (const char *)news->reason.data);
    }
}

void sim_source_init(struct sim_source *s,
                     struct sim_clients *clients,
                     uint64_t seed,
                     bool used,
                     bool fails_over)
{
    struct world *w = clients->world;
    const struct source_rules *rules;

    if (!used) {
        return;
    }
    s->clients = clients;
    s->random = ~seed;
    s->blind = w->count > 1 ? below(s, 2 * w->count) : 1;
    s->has_epochs = s->fails_over = w->fails_over = fails_over;
    if (fails_over) {
        s->blind = w->count; /* such a node could not compare its records */
    }
    world_rules_add_source(w);
    rules = w->nodes[0].compiled->sources[0]->source;
    for (size_t i = 0; i < MODEL_PARTITIONS; i++) {
        s->origins[i] = rules->partitions[i].origin;
        s->topic[i].first = 1;
    }
    for (size_t i = 0; i < w->count; i++) {
        struct sim_source_node *n = &s->nodes[i];

        n->all = s;
        n->node = &w->nodes[i];
        n->intake.bytes_max = INTAKE_BYTES_MAX;
        n->program.topic = s->topic;
        buffer_init(&n->program.out, SIZE_MAX / 4);
    }
    for (size_t i = 0; i < SIM_SOURCE_CLIENTS; i++) {
        sim_source_client_init(&s->list[i], s, i);
    }
}

static void end_reader(struct sim_source_node *n)
{
    if (n->reader != NULL) {
        source_reader_free(n->reader);
        n->reader = n->node->reader = NULL;
    }
}

void sim_source_done(struct sim_source *s)
{
    for (size_t i = 0; i < WORLD_NODES_MAX; i++) {
        end_reader(&s->nodes[i]);
        buffer_done(&s->nodes[i].program.out);
        check(s->nodes[i].intake.bytes == 0);
    }
    for (size_t i = 0; i < SIM_SOURCE_CLIENTS; i++) {
        buffer_done(&s->list[i].client.in);
    }
}

static void restart_program(struct sim_source_node *n)
{
    source_reader_unlinked(n->reader, NULL);
    model_program_start(&n->program);
    n->program.has_members = n->all->clients->check->filters;
    source_reader_linked(n->reader);
}

static void begin_reader(struct sim_source_node *n, struct moment now)
{
    n->run = n->node->run;
    n->reader = n->node->reader = source_reader_new(
        &(struct source_reader_options){.host = {.context = n,
                                                 .last = last,
                                                 .last_event = last_event,
                                                 .store = store,
                                                 .send = send_frame,
                                                 .tell = tell,
                                                 .is_damaged = is_damaged,
                                                 .record = record_at},
                                        .rules = n->node->compiled->sources[0],
                                        .members = &n->members,
                                        .registry = n->node->registry,
                                        .intake = &n->intake,
                                        .shard_count = WORLD_SHARDS,
                                        .taken = &n->taken},
        now);
    restart_program(n);
}

static void tick(struct sim_source_node *n, struct moment now)
{
    const struct world *w = n->node->world;

    n->members =
        (struct source_members){.self = n->node->identity, .joined = true};
    for (size_t i = 0; i < w->count; i++) {
        struct hub_link_stat stat;

        hub_link_stat(n->node->hub, w->nodes[i].identity, &stat);
        if (stat.open) {
            n->members.peers[n->members.peer_count++] = w->nodes[i].identity;
        }
    }
    n->tick_ms = w->now_ms + SOURCE_READER_TICK_MS;
    source_reader_tick(n->reader, now, intake_over(&n->intake, 1));
    if (source_reader_hung(n->reader)) {
        restart_program(n);
    }
}

/* The reader's own frames may add to `out`, so each frame is copied first. */
static void give_frames(struct sim_source_node *n, uint64_t count)
{
    struct buffer *out = &n->program.out;

    for (; count > 0 && out->len > 0; count--) {
        struct bytes rest = buffer_view(out);
        struct engine_frame frame;
        uint8_t body[256];
        uint8_t *at = body;

        check(engine_frame_take(&rest, &frame) == 1 &&
              frame.body.len <= sizeof(body));
        frame.body = bytes_keep(&at, frame.body);
        buffer_consume(out, out->len - rest.len);
        source_reader_frame(n->reader, &frame);
    }
    source_reader_flush(n->reader);
}

static void cause_trouble(struct sim_source_node *n, uint64_t now_ms)
{
    uint64_t pick = below(n->all, 8);

    check_tell(n->all->clients->check,
               n->node->index,
               "source: trouble %" PRIu64,
               pick);
    if (pick < 3) {
        n->cut_until_ms = now_ms + below(n->all, 8000);
    } else if (pick < 6) {
        n->slow_until_ms = now_ms + below(n->all, 3000);
    } else if (pick == 6) {
        n->program.hangs = true;
    } else {
        restart_program(n);
    }
}

static void step_node(struct sim_source *s, struct sim_source_node *n)
{
    const struct world *w = s->clients->world;
    struct moment now = world_moment(w, n->node->index);

    if (n->run != n->node->run) {
        end_reader(n);
    }
    if (n->node->run != 0 && n->node->run != n->opened_run) {
        n->opened_run = n->node->run;
        source_due_open(n->node->registry, now.wall_ms, &n->node->disk.have);
    }
    if (n->node->run != 0 && s->fails_over) {
        world_node_keep(n->node); /* as a server does after each change */
    }
    if (n->node->run == 0 || !n->node->ready ||
        n->node->paused_until_ms > w->now_ms) {
        return;
    }
    n->program.cut_off =
        n->node->index == s->blind || w->now_ms < n->cut_until_ms;
    if (n->reader == NULL) {
        begin_reader(n, now);
    }
    if (w->now_ms >= n->tick_ms) {
        tick(n, now);
    }
    if (!s->clients->calm && below(s, TROUBLE_ONE_IN) == 0) {
        cause_trouble(n, w->now_ms);
    }
    model_program_work(&n->program, below(s, 4));
    if (w->now_ms >= n->slow_until_ms && !intake_over(&n->intake, 1)) {
        give_frames(n, below(s, 12));
    }
}

void sim_source_fail_over(struct sim_source *s,
                          struct model_partition *p,
                          uint64_t last)
{
    const struct world *w = s->clients->world;
    size_t partition = (size_t)(p - s->topic);
    struct check_failover *f = &s->clients->check->failovers[partition];
    uint64_t had = p->last;

    _Static_assert(MODEL_PARTITIONS <= CHECK_PARTITIONS_MAX, "one each");
    excuse_note(FAULT_FAILOVER, 1u << partition);
    f->first_lost =
        f->origin != 0 ? smaller(f->first_lost, last + 1) : last + 1;
    f->origin = s->origins[partition];
    p->failovers++;
    p->last = last;
    p->first = smaller(p->first, last + 1);
    while (had > last) {
        p->lost[had--] = true;
    }
    check_tell(s->clients->check,
               0,
               "source: partition %d fails over, and ends at %" PRIu64,
               (int)(p - s->topic),
               p->last);
    for (size_t i = 0; i < w->count; i++) {
        s->nodes[i].cut_until_ms = w->now_ms + 700 + below(s, 2000);
    }
}

static void fail_over(struct sim_source *s, struct model_partition *p)
{
    uint64_t lost = below(s, smaller(p->last + 2 - p->first, 20));

    sim_source_fail_over(s, p, below(s, 8) == 0 ? 0 : p->last - lost);
}

static void write_record(struct sim_source *s,
                         struct model_partition *p,
                         uint8_t kind)
{
    const struct world *w = s->clients->world;

    p->records[++p->last] = kind;
    p->writes[p->last] = ++p->write_count;
    p->times[p->last] = s->fails_over ? world_moment(w, 0).wall_ms -
                                            (uint64_t)w->nodes[0].wall_offset_ms
                                      : p->last;
}

void sim_source_write(struct sim_source *s, struct model_partition *p)
{
    write_record(s, p, MODEL_A);
}

/* The number of the partition's last event. */
static uint64_t end_of(const struct model_partition *p)
{
    uint64_t end = p->last;

    while (end > 0 && p->records[end] >= MODEL_BAD) {
        end--;
    }
    return end;
}

/* A cursor behind the last event, but within the partition, looks like that of
 * a cell that is ahead. If its record was lost, only the next event tells. */
static void end_waits(struct sim_source *s, size_t index)
{
    struct model_partition *p = &s->topic[index];

    for (size_t i = 0; i < SIM_SOURCE_CLIENTS; i++) {
        uint64_t number = event_number(s->list[i].position[index]);

        if (s->list[i].checked[index] && number > end_of(p) &&
            p->write_count < MODEL_RECORDS_MAX && number <= p->last) {
            write_record(s, p, MODEL_A);
        }
    }
}

static void step_engine(struct sim_source *s)
{
    static const uint8_t kinds[] = {
        MODEL_A, MODEL_A, MODEL_A, MODEL_B, MODEL_B, MODEL_BAD, MODEL_HOLE};
    struct model_partition *p = &s->topic[below(s, MODEL_PARTITIONS)];

    if (below(s, WRITE_ONE_IN) == 0) {
        for (uint64_t count = 1 + below(s, 3);
             count > 0 && p->write_count < MODEL_RECORDS_MAX;
             count--) {
            write_record(s, p, kinds[below(s, sizeof(kinds))]);
        }
    } else if (below(s, TRIM_ONE_IN) == 0 &&
               (!s->fails_over || p == s->topic)) {
        p->first = p->last + 1 - below(s, p->last + 2 - p->first);
    } else if (s->fails_over && below(s, FAILOVER_ONE_IN) == 0) {
        fail_over(s, p);
    }
}

static void note_damage(struct sim_source *s, size_t node)
{
    const struct disk *d = &s->clients->world->nodes[node].disk;

    for (size_t i = 0; i < d->count; i++) {
        const struct disk_record *r = &d->records[i];

        if (r->damaged && event_is_engine(r->sequence)) {
            s->damaged[partition_of(s, r->origin)][event_number(r->sequence)] |=
                1u << node;
        }
    }
}

void sim_source_step(struct sim_source *s)
{
    if (s->clients == NULL) {
        return;
    }
    if (!s->clients->calm) {
        step_engine(s);
    }
    for (size_t i = 0; s->clients->calm && i < MODEL_PARTITIONS; i++) {
        end_waits(s, i);
    }
    for (size_t i = 0; i < s->clients->world->count; i++) {
        if (s->damages != s->clients->check->damages) {
            note_damage(s, i);
        }
        step_node(s, &s->nodes[i]);
    }
    s->damages = s->clients->check->damages;
    s->clients->world->source_is_read = true;
    for (size_t i = 0; i < SIM_SOURCE_CLIENTS; i++) {
        sim_source_client_step(&s->list[i]);
        s->clients->world->source_is_read &= s->list[i].caught_up;
    }
}

#define UNSETTLED(...) (snprintf(ret, CHECK_TEXT_BYTES, __VA_ARGS__), false)

static bool partition_settled(struct sim_source *s,
                              size_t index,
                              char ret[CHECK_TEXT_BYTES])
{
    uint64_t end = end_of(&s->topic[index]);

    for (size_t i = 0; i < s->clients->world->count; i++) {
        if (event_number(last(&s->nodes[i], s->origins[index])) < end) {
            return UNSETTLED(
                "node %zu lacks record %zu/%" PRIu64, i, index, end);
        }
    }
    for (size_t i = 0; i < SIM_SOURCE_CLIENTS; i++) {
        uint64_t number = sim_source_client_lacks(&s->list[i], index, end);

        if (number > 0) {
            return UNSETTLED(
                "stream %zu lacks record %zu/%" PRIu64, i, index, number);
        }
    }
    return true;
}

bool sim_source_settled(struct sim_source *s, char ret[CHECK_TEXT_BYTES])
{
    for (size_t i = 0; s->clients != NULL && i < MODEL_PARTITIONS; i++) {
        if (!partition_settled(s, i, ret)) {
            return false;
        }
    }
    for (size_t i = 0; s->clients != NULL && i < s->clients->world->count;
         i++) {
        struct source_stat stat = {0};

        if (s->nodes[i].reader != NULL) {
            source_reader_stat(s->nodes[i].reader, &stat);
        }
        if (i != s->blind && (stat.up == 0 || stat.lag_records > 0)) {
            return UNSETTLED("the source of node %zu is down or behind", i);
        }
    }
    return true;
}
