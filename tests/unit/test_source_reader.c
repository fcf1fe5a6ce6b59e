/* SPDX-License-Identifier: Apache-2.0 */
/* A source's reader: positions, gaps, failures and readiness. */
#include "tests/lib/source_rig.h"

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
    tap_equal_text(said(&g), "bad 4;bad 5;lost 5<2;7<5;");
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

TAP_CASE(superseded_values_are_a_loss_where_channels_share_a_key)
{
    for (uint64_t segments = 1; segments <= 2; segments++) {
        bool shared = segments == 1;
        RIG(g,
            .latest = true,
            .publish = true,
            .partitions = 1,
            .segments = segments);

        pass(&g, 600);
        (void)said(&g);
        passed(&g, 1, ENGINE_FRAME_SUPERSEDED);
        tap_check(!source_reader_needs_all(g.reader));
        record(&g, 2, "2");
        tap_equal_text(said(&g), shared ? "lost 1<0;2<1;" : "2<0;");
        passed(&g, 3, ENGINE_FRAME_SUPERSEDED);
        tap_equal_text(said(&g), shared ? "gap 3;lost 3<2;" : "");
        tap_equal(source_reader_needs_all(g.reader), shared);
    }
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

TAP_CASE(now_does_not_skip_what_was_published_since_the_source_began)
{
    RIG(g, .begin = SOURCE_BEGIN_NOW, .publish = true, .partitions = 1);
    const uint64_t began_ms = g.now.wall_ms;

    g.parts[0].last = 9;
    pass(&g, 200);
    tap_check(bytes_starts_with(said(&g), bytes_text("find;")));
    tap_equal(g.found_ms, began_ms);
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

static void respond_after(struct rig *g, uint64_t ms, unsigned count)
{
    g->silent = true;
    for (unsigned i = 0; i < count; i++) {
        pass(g, ms);
        respond(g);
    }
    g->silent = false;
}

TAP_CASE(an_engine_is_slow_only_while_its_responses_keep_coming_late)
{
    RIG(g, 0);

    read_two(&g);
    respond_after(&g, 900, 20);
    tap_equal(stat_of(&g).slow, 0);
    respond_after(&g, 3000, 3);
    tap_equal(stat_of(&g).slow, 0);
    respond_after(&g, 3000, 2);
    tap_equal(stat_of(&g).slow, 1);
    tap_equal(stat_of(&g).up, 1);
    pass(&g, 5000);
    tap_equal(stat_of(&g).slow, 0);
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
    pass(&g, 100); /* the reader sees that the log has it */
    g.parts[0].stored = EVENT_ENGINE_BIT | 9;
    pass(&g, 3000);
    tap_equal_text(said(&g), "end;read 0@5;"); /* only to compare its own */
    record(&g, 5, "5");
    pass(&g, 10000);
    tap_equal_text(said(&g), "end;");
    set_rank(&g, 0);
    pass(&g, 100);
    record(&g, 5, "5"); /* the last one that can be compared */
    record(&g, 9, "9");
    record(&g, 10, "10");
    tap_equal_text(said(&g), "read 0@5;10<9;");
}

/* The log ends at 3, and the node has just heard that the engine begins at 82.
 * It waits for its rank, while a failover leaves the records 4 to 8. */
static void fail_over_after_bounds(struct rig *g)
{
    set_rank(g, 3);
    g->parts[0].stored = EVENT_ENGINE_BIT | 3;
    g->parts[0].first = 82;
    g->parts[0].last = 95;
    pass(g, 100);
    tap_equal_text(said(g), "");
    g->parts[0].first = 4;
    g->parts[0].last = 8;
}

TAP_CASE(bounds_from_before_a_failure_cause_no_skip)
{
    static const uint32_t failed[] = {0, ENGINE_FRAME_NO_PARTITION};

    for (size_t i = 0; i < sizeof(failed) / sizeof(failed[0]); i++) {
        RIG(g, 0);

        fail_over_after_bounds(&g);
        give(&g,
             (struct engine_frame){.kind = ENGINE_FRAME_TROUBLE,
                                   .partition = failed[i]});
        set_rank(&g, 0);
        pass(&g, 600);
        tap_equal_text(said(&g), "failed;read 0@4;");
    }
}

TAP_CASE(bounds_from_before_a_suspension_cause_no_skip)
{
    RIG(g, 0);

    fail_over_after_bounds(&g);
    g.now.mono_ms += 3000;
    set_rank(&g, 0);
    pass(&g, 200);
    tap_equal_text(said(&g), "read 0@4;");
}

TAP_CASE(a_substitute_waits_for_the_bounds_of_a_slow_engine)
{
    RIG(g, 0);

    fail_over_after_bounds(&g);
    g.silent = true;
    pass(&g, 4000);
    tap_equal_text(said(&g), "");
    respond(&g);
    tap_equal_text(said(&g), "read 0@4;");
}

TAP_CASE(an_empty_log_finds_its_beginning_again_if_a_bound_moves_back)
{
    static const uint64_t bounds[][2] = {{4, 8}, {1, 99}};

    for (size_t i = 0; i < sizeof(bounds) / sizeof(bounds[0]); i++) {
        RIG(g, .begin = SOURCE_BEGIN_NOW);

        set_rank(&g, 3);
        g.parts[0].first = 4;
        g.parts[0].last = 95;
        pass(&g, 100);
        g.parts[0].first = bounds[i][0];
        g.parts[0].last = bounds[i][1];
        pass(&g, 3500);
        found(&g, 6);
        tap_equal_text(said(&g), "find;skip 0-5;read 0@6;");
    }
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
