/* SPDX-License-Identifier: Apache-2.0 */
/* One reader between a scripted program and a log that keeps only each
 * partition's end. What the reader does is written down as words. */
#include "base/cleanup.h"
#include "cluster/shared/registry.h"
#include "proto/engine/engine_record.h"
#include "src/node/source/source_reader.h"
#include "tests/lib/tap.h"

#include <inttypes.h>
#include <stdio.h>

#define PARTS 4
#define WALL_MS UINT64_C(1700000000000)
#define HOUR_MS 3600000
#define KEPT_MAX 64
#define STOPS .on_divergence = SOURCE_DIVERGENCE_STOP

struct partition {
    uint64_t first; /* of the engine */
    uint64_t last;
    bool leaderless;
    uint32_t serial; /* of the last READ */
    uint64_t stored; /* a sequence */
    struct event *event;
    uint64_t from; /* where the last READ began */
    size_t kept_count;
    struct event *kept[KEPT_MAX]; /* the first records of the log */
};

struct rig {
    struct source_rules *source;
    struct namespace_rules rules;
    struct source_members members;
    struct registry *registry;
    struct vector opened;
    struct intake intake;
    size_t taken;
    struct source_reader *reader;
    struct moment now;
    uint64_t count; /* of the engine's partitions */
    struct partition parts[PARTS];
    uint32_t ask; /* that has no response yet; or 0 */
    bool silent;  /* the program */
    bool drops;   /* the log */
    bool held;
    uint64_t found_ms;
    struct buffer said;
    struct buffer taken_words;
    struct buffer reason;
};

static uint64_t number_of(uint64_t sequence)
{
    return event_number(sequence);
}

static struct partition *part_of(struct rig *g, uint64_t origin)
{
    static struct partition other;

    for (size_t i = 0; i < PARTS && i < g->source->count; i++) {
        if (g->source->partitions[i].origin == origin) {
            return &g->parts[i];
        }
    }
    return &other;
}

static uint64_t last(void *context, uint64_t origin)
{
    return part_of(context, origin)->stored;
}

static struct event *last_event(void *context, uint64_t origin)
{
    struct event *event = part_of(context, origin)->event;

    return event != NULL && !event->gone ? event_ref(event) : NULL;
}

static struct event *kept_record(void *context, struct vector_entry name)
{
    const struct partition *p = part_of(context, name.origin);

    for (size_t i = 0; p->event != NULL && i < p->kept_count; i++) {
        if (p->kept[i]->sequence >= name.sequence) {
            return event_ref(p->kept[i]);
        }
    }
    return NULL;
}

static void store(void *context, struct batch *batch)
{
    struct rig *g = context;
    struct partition *p = part_of(g, batch->origin);

    tap_check(g->intake.bytes >= batch->bytes && batch->bytes > 0);
    if (batch->skip_to > 0) {
        buffer_printf(&g->said,
                      "skip %" PRIu64 "-%" PRIu64 ";",
                      number_of(batch->skip_from),
                      number_of(batch->skip_to));
        p->stored = g->drops ? p->stored : batch->skip_to;
    }
    for (size_t i = 0; i < batch->event_count; i++) {
        struct event *event = batch->events[i];

        buffer_printf(&g->said,
                      "%s%" PRIu64 "<%" PRIu64 ";",
                      event->blank != EVENT_NOT_BLANK ? "lost "
                      : event->gone                   ? "epoch "
                                                      : "",
                      number_of(event->sequence),
                      number_of(event->predecessor));
        if (!g->drops) {
            event_unref(p->event);
            p->event = event_ref(event);
            p->stored = event->sequence;
            if (p->kept_count < KEPT_MAX) {
                p->kept[p->kept_count++] = event_ref(event);
            }
        }
    }
    batch_unref(batch);
}

static void send(void *context, const struct engine_frame *frame)
{
    struct rig *g = context;

    if (frame->kind == ENGINE_FRAME_ASK) {
        g->ask = frame->serial;
    } else if (frame->kind == ENGINE_FRAME_READ) {
        g->parts[frame->partition].serial = frame->serial;
        g->parts[frame->partition].from = frame->number;
        buffer_printf(
            &g->said, "read %u@%" PRIu64 ";", frame->partition, frame->number);
    } else if (frame->kind == ENGINE_FRAME_FIND) {
        g->found_ms = frame->number;
        buffer_text(&g->said, "find;");
    } else {
        g->parts[frame->partition].from = 0;
        buffer_text(&g->said, "end;");
    }
}

static void tell(void *context, const struct source_news *news)
{
    static const char *const names[] = {
        "failed", "recovered", "bad", "gap", "stopped", "resumed", "diverged"};
    struct rig *g = context;

    buffer_text(&g->said, names[news->kind]);
    if (news->number > 0) {
        buffer_printf(&g->said, " %" PRIu64, news->number);
    }
    buffer_text(&g->said, ";");
    buffer_clear(&g->reason);
    buffer_append(&g->reason, news->reason);
}

/* What has happened since the last call. */
static struct bytes said(struct rig *g)
{
    buffer_clear(&g->taken_words);
    buffer_append(&g->taken_words, buffer_view(&g->said));
    buffer_clear(&g->said);
    return buffer_view(&g->taken_words);
}

static void give(struct rig *g, struct engine_frame frame)
{
    source_reader_frame(g->reader, &frame);
    source_reader_flush(g->reader);
}

static void respond(struct rig *g)
{
    uint32_t serial = g->ask;

    g->ask = 0;
    give(g,
         (struct engine_frame){.kind = ENGINE_FRAME_PARTITIONS,
                               .serial = serial,
                               .number = g->count});
    for (uint32_t i = 0; i < g->count && i < PARTS; i++) {
        give(g,
             (struct engine_frame){.kind = g->parts[i].leaderless
                                               ? ENGINE_FRAME_TROUBLE
                                               : ENGINE_FRAME_BOUNDS,
                                   .partition = i,
                                   .serial = serial,
                                   .number = g->parts[i].first,
                                   .last = g->parts[i].last});
    }
}

static void pass(struct rig *g, uint64_t ms)
{
    for (; ms > 0; ms -= SOURCE_READER_TICK_MS) {
        if (g->ask != 0 && !g->silent && !g->held) {
            respond(g);
        }
        g->now.mono_ms += SOURCE_READER_TICK_MS;
        g->now.wall_ms += SOURCE_READER_TICK_MS;
        source_reader_tick(g->reader, g->now, g->held);
    }
}

static void give_record(struct rig *g,
                        uint64_t number,
                        const struct engine_record *record)
{
    CLEANUP(buffer_done) struct buffer body = {.cap = 4096};

    engine_record_put(&body, record);
    g->parts[0].last = number > g->parts[0].last ? number : g->parts[0].last;
    give(g,
         (struct engine_frame){.kind = ENGINE_FRAME_RECORD,
                               .serial = g->parts[0].serial,
                               .number = number,
                               .body = buffer_view(&body)});
}

/* A record of partition 0. */
static void record(struct rig *g, uint64_t number, const char *value)
{
    give_record(g,
                number,
                &(struct engine_record){.time_ms = 7,
                                        .key = bytes_text("a"),
                                        .value = bytes_text(value)});
}

static void end_read(struct rig *g)
{
    give(g,
         (struct engine_frame){.kind = ENGINE_FRAME_ENDED,
                               .serial = g->parts[0].serial});
}

static void found(struct rig *g, uint64_t number)
{
    give(g,
         (struct engine_frame){.kind = ENGINE_FRAME_FOUND, .number = number});
}

/* A new process with the same log. */
static void start(struct rig *g)
{
    if (g->reader != NULL) {
        source_reader_free(g->reader);
    }
    g->reader = source_reader_new(
        &(struct source_reader_options){
            .host = {g, last, last_event, store, send, tell, kept_record},
            .opened = &g->opened,
            .rules = &g->rules,
            .members = &g->members,
            .registry = g->registry,
            .intake = &g->intake,
            .shard_count = 1,
            .taken = &g->taken},
        g->now);
    source_reader_linked(g->reader);
}

static struct source_rules *new_source(struct source_options options)
{
    struct source_rules *source = NULL;

    options.engine = "main";
    options.topic = "t";
    options.channel = "/orders/{key}";
    tap_equal(source_rules_new(bytes_text("orders"), &options, &source, NULL),
              0);
    return source;
}

static void rig_init(struct rig *g, struct source_options options)
{
    *g = (struct rig){.source = new_source(options),
                      .rules.source_age_ms = HOUR_MS,
                      .members = {.self = 8, .joined = true},
                      .registry = registry_new(8, (struct guard){0}),
                      .now = {1000, WALL_MS},
                      .count = 1,
                      .said.cap = 4096,
                      .taken_words.cap = 4096,
                      .reason.cap = 4096};
    g->rules.source = g->source;
    for (size_t i = 0; i < PARTS; i++) {
        g->parts[i].first = 1;
    }
    start(g);
}

static void rig_done(struct rig *g)
{
    source_reader_free(g->reader);
    tap_equal(g->intake.bytes, 0);
    for (size_t i = 0; i < PARTS; i++) {
        event_unref(g->parts[i].event);
        for (size_t k = 0; k < g->parts[i].kept_count; k++) {
            event_unref(g->parts[i].kept[k]);
        }
    }
    source_rules_free(g->source);
    registry_free(g->registry);
    buffer_done(&g->said);
    buffer_done(&g->taken_words);
    buffer_done(&g->reason);
}

#define RIG(g, ...)                 \
    CLEANUP(rig_done) struct rig g; \
    rig_init(&(g), (struct source_options){__VA_ARGS__})

static struct source_stat stat_of(const struct rig *g)
{
    struct source_stat stat;

    source_reader_stat(g->reader, &stat);
    return stat;
}

static void read_two(struct rig *g)
{
    pass(g, 100);
    record(g, 1, "1");
    record(g, 2, "2");
    pass(g, 600);
    tap_equal_text(said(g), "read 0@1;1<0;2<1;");
}

/* Gives the node so many peers that come before it for partition 0. */
static void set_rank(struct rig *g, unsigned rank)
{
    struct source_members *m = &g->members;

    m->peer_count = 0;
    for (uint64_t node = 16; m->peer_count < rank; node += 8) {
        m->peers[m->peer_count++] = node;
        if (source_rank(m, g->source->partitions[0].origin) < m->peer_count) {
            m->peer_count--;
        }
    }
}

TAP_CASE(an_event_follows_the_last_event_across_holes_and_bad_records)
{
    RIG(g, 0);

    read_two(&g);
    record(&g, 4, "{");
    give_record(&g, 5, &(struct engine_record){.too_large = true});
    record(&g, 7, "7");
    tap_equal_text(said(&g), "bad 4;bad 5;7<2;");
    tap_equal_text(g.parts[0].event->channel, "/orders/a");
    tap_equal(g.parts[0].event->time_ms, 7);
    tap_equal(stat_of(&g).records, 5);
    tap_equal(stat_of(&g).bad, 2);
}

TAP_CASE(an_idempotency_key_is_kept_if_a_publisher_could_have_given_it)
{
    static const char *const keys[][2] = {{"k/0", "k/0"}, {"a b", ""}};
    RIG(g, 0);

    pass(&g, 100);
    for (size_t i = 0; i < 2; i++) {
        CLEANUP(buffer_done) struct buffer headers = {.cap = 256};

        engine_record_add_header(&headers,
                                 bytes_text(ENGINE_RECORD_IDEMPOTENCY),
                                 bytes_text(keys[i][0]));
        give_record(&g,
                    i + 1,
                    &(struct engine_record){.key = bytes_text("a"),
                                            .headers = buffer_view(&headers),
                                            .value = bytes_text("1")});
        tap_equal_text(g.parts[0].event->key, keys[i][1]);
    }
}

TAP_CASE(frames_of_an_earlier_read_are_ignored)
{
    RIG(g, 0);

    read_two(&g);
    end_read(&g);
    record(&g, 3, "3");
    tap_equal_text(said(&g), "");
    pass(&g, 600);
    record(&g, 2, "2");
    record(&g, 3, "3");
    tap_equal_text(said(&g), "read 0@2;3<2;");
}

TAP_CASE(trimmed_records_are_a_skip_but_trimmed_holes_are_not)
{
    RIG(g, 0);

    read_two(&g);
    record(&g, 3, "{");
    g.parts[0].first = 4;
    end_read(&g);
    pass(&g, 600);
    tap_equal_text(said(&g), "bad 3;read 0@4;");
    g.parts[0].first = 9;
    g.parts[0].last = 100;
    end_read(&g);
    pass(&g, 600);
    record(&g, 9, "9");
    tap_equal_text(said(&g), "gap 4;skip 2-8;read 0@9;9<8;");
    tap_equal(stat_of(&g).skipped, 5);
}

static void passed(struct rig *g, uint64_t number, enum engine_frame_passed how)
{
    give(g,
         (struct engine_frame){.kind = ENGINE_FRAME_PASSED,
                               .serial = g->parts[0].serial,
                               .number = number,
                               .last = how});
}

TAP_CASE(deleted_records_get_a_stand_in_unless_they_were_read)
{
    RIG(g, 0);

    read_two(&g);
    record(&g, 3, "{");
    end_read(&g);
    pass(&g, 600);
    record(&g, 2, "2");
    passed(&g, 3, ENGINE_FRAME_DELETED);
    passed(&g, 4, ENGINE_FRAME_HOLES);
    tap_equal_text(said(&g), "bad 3;read 0@2;");
    passed(&g, 6, ENGINE_FRAME_DELETED);
    record(&g, 7, "7");
    passed(&g, 8, ENGINE_FRAME_SUPERSEDED);
    tap_equal_text(said(&g), "gap 5;lost 6<2;7<6;gap 8;lost 8<7;");
    tap_check(g.parts[0].event->gone);
    tap_equal_text(g.parts[0].event->channel, "/orders/_unread");
    tap_equal(stat_of(&g).skipped, 3);
}

TAP_CASE(superseded_records_are_no_loss_among_values)
{
    RIG(g, .latest = true);

    read_two(&g);
    passed(&g, 3, ENGINE_FRAME_SUPERSEDED);
    record(&g, 4, "4");
    passed(&g, 5, ENGINE_FRAME_DELETED);
    tap_equal_text(said(&g), "4<2;gap 5;lost 5<4;");
}

TAP_CASE(a_reader_gets_ahead_of_an_engine_that_trims_all_the_time)
{
    RIG(g, 0);

    read_two(&g);
    g.parts[0].last = 100000;
    for (int i = 0; i < 2; i++) {
        g.parts[0].first += 3200;
        end_read(&g);
        pass(&g, 500);
    }
    tap_equal_text(said(&g),
                   "gap 3;skip 2-3200;read 0@3201;"
                   "gap 3201;skip 3200-6800;read 0@6801;");
}

TAP_CASE(a_window_begins_where_the_engine_finds_its_time)
{
    RIG(g, 0);

    g.parts[0].last = 9;
    pass(&g, 2100);
    tap_equal_text(said(&g), "find;find;");
    tap_equal(g.found_ms, WALL_MS + 2000 - HOUR_MS);
    found(&g, 6);
    tap_equal_text(said(&g), "skip 0-5;read 0@6;");
    tap_equal(stat_of(&g).skipped, 0);
}

TAP_CASE(a_node_that_has_not_met_its_cluster_begins_nothing)
{
    RIG(g, .begin = SOURCE_BEGIN_NOW);

    g.members.joined = false;
    g.parts[0].last = 9;
    pass(&g, 3000);
    g.parts[0].stored = EVENT_ENGINE_BIT | 4;
    g.members.joined = true;
    pass(&g, 100);
    tap_equal_text(said(&g), "read 0@5;");
}

static void peer_has(struct rig *g, uint64_t number)
{
    tap_check(vector_set(&g->members.partitions,
                         g->source->partitions[0].origin,
                         EVENT_ENGINE_BIT | number));
}

TAP_CASE(a_new_node_lets_its_peers_begin_a_partition_that_they_have)
{
    RIG(copies, .begin = SOURCE_BEGIN_NOW);
    RIG(waits, .begin = SOURCE_BEGIN_NOW);

    copies.parts[0].last = waits.parts[0].last = 9;
    copies.parts[0].first = 4;
    peer_has(&copies, 8);
    for (uint64_t number = 1; number <= 4; number *= 2) {
        pass(&copies, 2000);
        copies.parts[0].stored = EVENT_ENGINE_BIT | number;
    }
    pass(&copies, 100);
    tap_equal_text(said(&copies), "read 0@5;");
    peer_has(&waits, 8);
    pass(&waits, 3200);
    tap_equal_text(said(&waits), "skip 0-9;read 0@10;");
}

TAP_CASE(without_its_engine_a_node_is_ready_once_it_has_what_its_peers_had)
{
    RIG(g, 0);

    g.silent = true;
    peer_has(&g, 3);
    start(&g);
    peer_has(&g, 99);
    for (uint64_t number = 1; number <= 3; number++) {
        pass(&g, 4000);
        tap_check(!source_reader_ready(g.reader));
        g.parts[0].stored = EVENT_ENGINE_BIT | number;
    }
    for (uint64_t number = 4; number <= 9; number++) {
        pass(&g, 1000);
        g.parts[0].stored = EVENT_ENGINE_BIT | number;
    }
    tap_check(source_reader_ready(g.reader));
}

TAP_CASE(now_is_applied_once_also_to_a_partition_that_was_empty)
{
    RIG(g, .begin = SOURCE_BEGIN_NOW);

    g.count = 2;
    g.parts[0].last = 9;
    pass(&g, 200);
    tap_equal_text(said(&g), "skip 0-9;read 0@10;read 1@1;");
    g.count = 3;
    g.parts[0].last = g.parts[1].last = g.parts[2].last = 20;
    start(&g);
    pass(&g, 100);
    tap_equal_text(said(&g), "read 0@10;read 1@1;read 2@1;");
    source_reader_retire(g.reader, g.now);
    tap_equal(registry_count(g.registry, "source-"), 0);
}

TAP_CASE(now_is_the_start_of_the_source_if_the_engine_comes_later)
{
    RIG(g, .begin = SOURCE_BEGIN_NOW);

    g.silent = true;
    pass(&g, 6000);
    g.silent = false;
    g.parts[0].last = 9;
    pass(&g, 100);
    tap_equal_text(said(&g), "failed;find;");
    tap_equal(g.found_ms, WALL_MS);
}

TAP_CASE(a_record_that_differs_stops_the_partition_until_it_is_back)
{
    struct source_end end;
    RIG(g, STOPS);

    read_two(&g);
    start(&g);
    pass(&g, 100);
    record(&g, 2, "22");
    record(&g, 3, "3");
    tap_equal_text(said(&g), "read 0@2;end;stopped 2;");
    source_reader_ends(g.reader, &end);
    tap_check(end.stopped);
    tap_equal(end.origin, g.source->partitions[0].origin);
    pass(&g, 5000);
    record(&g, 3, "3"); /* without record 2, nothing is proven */
    tap_equal_text(said(&g), "read 0@2;end;");
    pass(&g, 5000);
    record(&g, 2, "2");
    record(&g, 3, "3");
    tap_equal_text(said(&g), "read 0@2;resumed 2;3<2;");
    tap_equal(stat_of(&g).stopped, 0);
}

TAP_CASE(a_record_is_compared_by_its_time_and_after_the_log_has_trimmed_it)
{
    RIG(g, STOPS);

    read_two(&g);
    event_unref(g.parts[0].event);
    g.parts[0].event = NULL;
    end_read(&g);
    pass(&g, 600);
    give_record(&g,
                2,
                &(struct engine_record){.time_ms = 8,
                                        .key = bytes_text("a"),
                                        .value = bytes_text("2")});
    tap_equal_text(said(&g), "read 0@2;end;stopped 2;");
}

/* An older release has stored the record as a plain event. */
TAP_CASE(the_end_mark_is_not_compared)
{
    CLEANUP(buffer_done) struct buffer headers = {.cap = 64};
    RIG(g, 0);

    engine_record_add_header(
        &headers, bytes_text(ENGINE_RECORD_END), bytes_text("true"));
    read_two(&g);
    start(&g);
    pass(&g, 100);
    give_record(&g,
                2,
                &(struct engine_record){.time_ms = 7,
                                        .key = bytes_text("a"),
                                        .headers = buffer_view(&headers),
                                        .value = bytes_text("2")});
    record(&g, 3, "3");
    tap_equal_text(said(&g), "read 0@2;3<2;");
}

/* A new process, after the log has trimmed the partition's last record. */
static void start_trimmed(struct rig *g)
{
    event_unref(g->parts[0].event);
    g->parts[0].event = NULL;
    start(g);
    pass(g, 100);
}

TAP_CASE(a_reused_offset_is_found_after_both_a_trim_and_a_restart)
{
    RIG(g, STOPS);

    read_two(&g);
    g.parts[0].last = 9;
    start_trimmed(&g);
    record(&g, 2, "22");
    record(&g, 3, "3");
    tap_equal_text(said(&g), "read 0@2;end;stopped 2;");
    start_trimmed(&g);
    record(&g, 2, "2");
    record(&g, 3, "3");
    tap_equal_text(said(&g), "read 0@2;3<2;");
    source_reader_retire(g.reader, g.now);
    tap_equal(registry_count(g.registry, "source-"), 0);
}

TAP_CASE(a_busy_partition_is_noted_rarely_and_compared_at_that_record)
{
    uint64_t edition;
    RIG(g, 0);

    read_two(&g);
    edition = registry_edition(g.registry);
    for (uint64_t number = 3; number <= 110; number++) {
        record(&g, number, "1");
        pass(&g, 100);
    }
    tap_equal(registry_edition(g.registry), edition + 1);
    (void)said(&g);
    start_trimmed(&g);
    for (uint64_t number = 97; number <= 111; number++) {
        record(&g, number, "1");
    }
    tap_equal_text(said(&g), "read 0@97;111<110;");
}

TAP_CASE(a_noted_record_that_the_log_never_had_is_not_passed_over)
{
    RIG(g, 0);

    read_two(&g);
    g.parts[0].stored = EVENT_ENGINE_BIT | 1;
    start_trimmed(&g);
    tap_equal_text(said(&g), "read 0@2;");
    record(&g, 2, "2");
    tap_equal_text(said(&g), "2<1;");
}

TAP_CASE(a_record_far_before_a_skip_is_not_worth_reading_from)
{
    RIG(g, 0);

    read_two(&g);
    g.parts[0].last = 5000000;
    g.parts[0].stored = EVENT_ENGINE_BIT | 5000000;
    start_trimmed(&g);
    tap_equal_text(said(&g), "read 0@5000001;");
}

/* Runs the engine for a while. Its history has a character for each record: a
 * digit is an event of that value and time, and '-' is a hole. */
static void serve(struct rig *g, const char *history)
{
    struct partition *p = &g->parts[0];

    p->last = strlen(history);
    for (int ticks = 0; ticks < 50; ticks++) {
        pass(g, 100);
        while (p->from != 0 && p->from <= p->last) {
            uint64_t number = p->from++;
            const char *digit = &history[number - 1];

            if (*digit == '-') {
                passed(g, number, ENGINE_FRAME_HOLES);
                continue;
            }
            give_record(
                g,
                number,
                &(struct engine_record){.time_ms = WALL_MS + (uint64_t)*digit,
                                        .key = bytes_text("a"),
                                        .value = bytes_of(digit, 1)});
        }
    }
}

/* What has happened, without the frames to the program. */
static struct bytes stored_since(struct rig *g)
{
    struct bytes rest = buffer_view(&g->said);
    struct bytes word;

    buffer_clear(&g->taken_words);
    while (bytes_split(&rest, ';', &word) && word.len > 0) {
        if (!bytes_starts_with(word, bytes_text("read")) &&
            !bytes_equal_text(word, "end")) {
            buffer_append(&g->taken_words, word);
            buffer_u8(&g->taken_words, ';');
        }
    }
    buffer_clear(&g->said);
    return buffer_view(&g->taken_words);
}

/* The log has `before`; the engine fails, and then has `after`. */
static struct bytes fail_over(struct rig *g,
                              const char *before,
                              const char *after)
{
    pass(g, 100);
    g->rules.source_age_ms = UINT64_MAX;
    serve(g, before);
    (void)said(g);
    end_read(g);
    g->parts[0].from = 0;
    serve(g, after);
    return stored_since(g);
}

TAP_CASE(a_partition_continues_after_the_last_common_record)
{
    static const char *const cases[][3] = {
        {"1234", "1234", ""},
        {"1234", "12345", "5<4;"},
        {"1234", "1-3-5", "5<4;"}, /* compacted */
        {"1234", "12", "epoch 2<4;diverged 3;"},
        {"1234", "127", "epoch 2<4;diverged 3;3<2;"},
        {"1234", "12789", "epoch 2<4;diverged 3;3<2;4<3;5<4;"},
        {"1234", "127-9", "epoch 2<4;diverged 3;3<2;5<3;"},
        {"1234", "", "epoch 0<4;diverged 1;"},
        {"12", "789", "epoch 0<2;diverged 1;1<0;2<1;3<2;"},
        {"1--4", "1-78", "epoch 1<4;diverged 2;3<1;4<3;"},
        {"1111111111111111111111", "1---------------------8", "23<22;"},
        {"1111111111111111111111",
         "17--------------------8",
         "epoch 1<22;diverged 2;2<1;23<2;"},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        RIG(g, 0);

        tap_equal_text(fail_over(&g, cases[i][0], cases[i][1]), cases[i][2]);
        tap_equal(stat_of(&g).stopped, 0);
        tap_equal(stat_of(&g).lag_records, 0);
    }
}

TAP_CASE(a_history_that_comes_back_is_not_delivered_again)
{
    RIG(g, 0);

    tap_equal_text(fail_over(&g, "123", ""), "epoch 0<3;diverged 1;");
    serve(&g, "1234");
    tap_equal_text(stored_since(&g), "epoch 3<0;diverged 4;4<3;");
}

TAP_CASE(a_trimmed_log_finds_the_common_record_by_its_time)
{
    RIG(g, 0);

    (void)fail_over(&g, "1234", "1234");
    pass(&g, 10000);
    start_trimmed(&g);
    serve(&g, "12789");
    tap_equal_text(stored_since(&g), "epoch 2<4;diverged 3;3<2;4<3;5<4;");
}

/* A peer that never had records 3 and 4 has appended the new history. */
TAP_CASE(a_starting_node_compares_what_it_had_before_its_peers_added_to_it)
{
    RIG(g, 0);

    (void)fail_over(&g, "1234", "1234");
    (void)vector_set(
        &g.opened, g.source->partitions[0].origin, g.parts[0].stored);
    serve(&g, "12349");
    (void)said(&g);
    start(&g);
    serve(&g, "12789");
    tap_equal_text(stored_since(&g), "epoch 5<5;diverged 6;");
}

TAP_CASE(a_cell_adopts_the_epoch_of_another)
{
    RIG(first, 0);
    RIG(down, 0);
    RIG(new, 0);
    struct rig *const others[] = {&down, &new};
    CLEANUP(buffer_done) struct buffer news = {.cap = 4096};

    (void)fail_over(&first, "1234", "127");
    (void)fail_over(&down, "12", "127");
    registry_copy(first.registry, "source-loss/", &news);
    for (size_t i = 0; i < 2; i++) {
        registry_put_all(
            others[i]->registry, WALL_MS, buffer_view(&news), false);
        others[i]->rules.source_age_ms = UINT64_MAX;
        serve(others[i], "1278");
        tap_equal(others[i]->parts[0].stored, event_engine_sequence(1, 4));
    }
    tap_equal_text(stored_since(&down), "4<3;epoch 4<4;diverged 5;");
    tap_equal_text(stored_since(&new), "skip 0-0;1<0;2<1;3<2;4<3;");
}

TAP_CASE(records_that_are_no_events_cause_no_gap_after_a_restart)
{
    RIG(g, 0);

    (void)fail_over(&g, "1--", "1--");
    pass(&g, 10000);
    g.parts[0].first = 4;
    start(&g);
    serve(&g, "1--4");
    tap_equal_text(stored_since(&g), "4<1;");
}

TAP_CASE(an_engine_that_ends_before_the_log_stops_the_partition)
{
    RIG(g, STOPS);

    read_two(&g);
    g.parts[0].last = 1;
    pass(&g, 20000);
    tap_equal_text(said(&g), "end;stopped 2;");
    g.parts[0].first = 5;
    g.parts[0].last = 9;
    pass(&g, 20000);
    tap_equal_text(said(&g), "");
    tap_equal(stat_of(&g).stopped, 1);
}

TAP_CASE(bounds_that_are_older_than_the_log_stop_nothing)
{
    RIG(g, 0);

    read_two(&g);
    g.silent = true;
    pass(&g, 600);
    record(&g, 3, "3");
    pass(&g, 100);
    g.parts[0].last = 2;
    respond(&g);
    tap_equal_text(said(&g), "3<2;");
}

TAP_CASE(what_the_log_drops_is_read_again_and_counted_once)
{
    RIG(g, 0);

    read_two(&g);
    g.drops = true;
    record(&g, 3, "{");
    record(&g, 4, "4");
    g.drops = false;
    g.held = true;
    pass(&g, 60000);
    tap_equal_text(said(&g), "bad 3;4<2;");
    g.held = false;
    pass(&g, 2600);
    record(&g, 2, "2");
    record(&g, 3, "{");
    record(&g, 4, "4");
    tap_equal_text(said(&g), "end;read 0@2;4<2;");
    tap_equal(stat_of(&g).records, 4);
}

TAP_CASE(partitions_that_appear_are_read_up_to_the_limit)
{
    RIG(g, 0);

    read_two(&g);
    g.taken += SOURCE_RULES_TAKEN_MAX - 2;
    g.count = 2;
    pass(&g, 600);
    tap_equal_text(said(&g), "read 1@1;");
    g.count = 3;
    pass(&g, 5000);
    tap_equal_text(said(&g), "failed;");
    tap_check(bytes_contain_text(buffer_view(&g.reason), "at most 256"));
    g.taken -= SOURCE_RULES_TAKEN_MAX - 2;
    pass(&g, 3000);
    tap_equal_text(said(&g), "read 2@1;recovered;");
}

TAP_CASE(a_topic_with_a_wrong_number_of_partitions_is_not_read)
{
    RIG(configured, .partitions = 2);
    RIG(large, 0);

    pass(&configured, 5000);
    tap_equal_text(said(&configured), "failed;");
    tap_equal_text(buffer_view(&configured.reason),
                   "source.partitions is 2, but the topic has 1");
    large.count = SOURCE_RULES_TAKEN_MAX + 1;
    pass(&large, 5000);
    tap_equal_text(said(&large), "failed;");
}

TAP_CASE(a_partition_without_a_leader_holds_up_no_other)
{
    RIG(g, 0);

    g.count = 2;
    g.parts[0].leaderless = true;
    pass(&g, 4900);
    tap_equal_text(said(&g), "failed;read 1@1;");
    tap_check(!source_reader_ready(g.reader));
    pass(&g, 100);
    tap_check(source_reader_ready(g.reader));
    tap_equal(stat_of(&g).up, 0);
    g.parts[0].leaderless = false;
    pass(&g, 3000);
    tap_equal_text(said(&g), "read 0@1;recovered;");
    tap_equal(stat_of(&g).up, 1);
}

TAP_CASE(a_node_is_ready_once_it_has_what_the_engine_had_at_first)
{
    RIG(g, 0);

    g.parts[0].last = 3;
    pass(&g, 100);
    found(&g, 1);
    g.parts[0].last = 9;
    for (uint64_t number = 1; number <= 3; number++) {
        pass(&g, 4000);
        tap_check(!source_reader_ready(g.reader));
        record(&g, number, number < 3 ? "1" : "{");
    }
    tap_check(source_reader_ready(g.reader));
    tap_equal(stat_of(&g).lag_records, 6);
    tap_check(stat_of(&g).lag_ms >= 12000);
    record(&g, 9, "9");
    pass(&g, 100);
    tap_equal(stat_of(&g).lag_records + stat_of(&g).lag_ms, 0);
}

TAP_CASE(a_log_that_drops_everything_does_not_keep_a_node_from_starting)
{
    RIG(g, 0);

    g.parts[0].last = 1;
    g.drops = true;
    pass(&g, 100);
    found(&g, 1);
    for (int i = 0; i < 60; i++) {
        record(&g, 1, "1");
        pass(&g, 100);
    }
    tap_check(source_reader_ready(g.reader));
}

TAP_CASE(silence_is_reported_and_then_ends_the_program)
{
    RIG(g, 0);

    read_two(&g);
    g.held = true;
    pass(&g, 60000);
    g.held = false;
    g.silent = true;
    pass(&g, 14000);
    tap_equal_text(said(&g), "failed;");
    tap_check(!source_reader_hung(g.reader));
    pass(&g, 1000);
    tap_check(source_reader_hung(g.reader));
}

TAP_CASE(a_read_that_yields_nothing_is_reported_once_and_started_again)
{
    RIG(g, 0);

    read_two(&g);
    pass(&g, 60000);
    tap_equal_text(said(&g), "");
    g.parts[0].last = 3;
    pass(&g, 22000);
    tap_equal_text(said(&g), "end;failed;read 0@2;end;read 0@2;");
    record(&g, 2, "2");
    record(&g, 3, "3");
    pass(&g, 2000);
    tap_equal_text(said(&g), "3<2;recovered;");
}

TAP_CASE(a_substitute_waits_for_its_rank_and_yields_to_another_reader)
{
    RIG(g, 0);

    set_rank(&g, 2);
    pass(&g, 10000);
    for (uint64_t number = 1; number < 5; number++) {
        g.parts[0].last = 9;
        g.parts[0].stored = EVENT_ENGINE_BIT | number;
        pass(&g, 1900);
    }
    tap_equal_text(said(&g), "");
    pass(&g, 200);
    record(&g, 5, "5");
    tap_equal_text(said(&g), "read 0@5;5<4;");
    g.parts[0].stored = EVENT_ENGINE_BIT | 9;
    pass(&g, 10000);
    tap_equal_text(said(&g), "end;");
    set_rank(&g, 0);
    pass(&g, 100);
    record(&g, 5, "5"); /* the last one that can be compared */
    record(&g, 9, "9");
    record(&g, 10, "10");
    tap_equal_text(said(&g), "read 0@5;10<9;");
}

TAP_CASE(a_substitute_stops_after_minutes_or_if_it_finds_only_holes)
{
    RIG(g, 0);

    set_rank(&g, 20);
    pass(&g, 100);
    g.parts[0].last = 1;
    pass(&g, 3600);
    record(&g, 1, "{");
    pass(&g, 10000);
    tap_equal_text(said(&g), "read 0@1;bad 1;end;");
    g.parts[0].last = 2;
    pass(&g, 3600);
    record(&g, 1, "{");
    record(&g, 2, "2");
    pass(&g, 170000);
    tap_equal_text(said(&g), "read 0@1;2<0;");
    pass(&g, 10000);
    tap_equal_text(said(&g), "end;");
}

TAP_CASE(each_partition_has_one_first_reader_and_all_nodes_get_a_share)
{
    unsigned shares[3] = {0};
    RIG(g, 0);

    for (size_t p = 0; p < g.source->count; p++) {
        unsigned ranks = 0;

        for (uint64_t i = 0; i < 3; i++) {
            const struct source_members m = {
                .self = 8 + 8 * i,
                .peer_count = 2,
                .peers = {8 + 8 * ((i + 1) % 3), 8 + 8 * ((i + 2) % 3)}};
            unsigned rank = source_rank(&m, g.source->partitions[p].origin);

            ranks |= 1U << rank;
            shares[i] += rank == 0;
        }
        tap_equal(ranks, 7);
    }
    tap_check(shares[0] > 60 && shares[1] > 60 && shares[2] > 60);
}

TAP_CASE(a_reader_follows_only_rules_with_the_same_partitions)
{
    RIG(g, 0);
    struct source_rules *next =
        new_source((struct source_options){.generation = 1});
    struct namespace_rules rules = {.source = next};

    tap_check(!source_reader_follow(g.reader, &rules));
    source_rules_free(next);
    rules.source = next =
        new_source((struct source_options){.begin = SOURCE_BEGIN_NOW});
    tap_check(source_reader_follow(g.reader, &rules));
    tap_check(source_reader_follow(g.reader, &g.rules));
    source_rules_free(next);
}

TAP_MAIN()
