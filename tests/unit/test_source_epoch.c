/* SPDX-License-Identifier: Apache-2.0 */
/* A source's reader after its engine has lost records. */
#include "src/node/source/source_digest.h"
#include "src/node/source/source_due.h"
#include "tests/lib/source_rig.h"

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

/* The node restarts between the two, and the log may have lost its events. */
TAP_CASE(a_second_failover_is_noticed_before_the_epoch_has_an_event)
{
    static const struct {
        const char *first;
        const char *second;
        bool trimmed;
        const char *stored;
    } cases[] = {
        {"123", "1235", false, "4<3;"},
        {"123", "1-35", true, "4<3;"},
        {"123", "12-5", true, "4<3;"},
        {"123", "1278", false, "epoch 2<3;diverged 3;3<2;4<3;"},
        {"123", "1278", true, "epoch 2<3;diverged 3;3<2;4<3;"},
        {"123", "17-8", false, "epoch 1<3;diverged 2;2<1;4<2;"},
        {"   ", "   8", false, "4<3;"},
        {"   ", "  78", false, "epoch 2<3;diverged 3;3<2;4<3;"},
        {"   ", " 7-8", true, "epoch 1<3;diverged 2;2<1;4<2;"},
        {"---", "-7-8", false, "2<0;4<2;"},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        RIG(g, 0);

        (void)fail_over(&g, "1234", cases[i].first);
        tap_equal(event_epoch(g.parts[0].stored), 1);
        (cases[i].trimmed ? start_trimmed : start)(&g);
        end_read(&g);
        g.parts[0].from = 0;
        serve(&g, cases[i].second);
        tap_equal_text(stored_since(&g), cases[i].stored);
    }
}

TAP_CASE(a_second_failover_is_noticed_although_it_leaves_holes_in_the_epoch)
{
    RIG(g, 0);

    tap_equal_text(fail_over(&g, "124", "1235"),
                   "epoch 2<3;diverged 3;3<2;4<3;");
    tap_equal_text(fail_over(&g, "1235", "17--9"),
                   "epoch 1<4;diverged 2;2<1;5<2;");
}

/* It would replace that of the epoch which a peer has begun. */
TAP_CASE(an_epoch_that_the_log_drops_leaves_no_start_in_the_registry)
{
    char name[REGISTRY_KEY_BYTES_MAX] = "";
    RIG(g, 0);

    (void)fail_over(&g, "123", "123");
    g.drops = true;
    serve(&g, "12");
    tap_check(bytes_starts_with(stored_since(&g), bytes_text("epoch 2<3;")));
    tap_check(!registry_next(g.registry, "source-start/", name));
    g.drops = false;
    serve(&g, "12");
    tap_check(registry_next(g.registry, "source-start/", name));
}

static struct source_end end_of(const struct rig *g)
{
    struct source_end end;

    source_reader_ends(g->reader, &end);
    return end;
}

/* A leader that was frozen and replaced responds with the end that it knows. */
TAP_CASE(an_earlier_end_for_a_moment_is_no_loss_if_the_last_record_is_back)
{
    static const char *const cases[][2] = {
        {"12345", "5<4;"},
        {"12789", "epoch 2<4;diverged 3;3<2;4<3;5<4;"},
        {"123-9", "epoch 3<4;diverged 4;5<3;"},
        {"    9", "epoch 4<4;diverged 5;5<4;"},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        RIG(g, 0);

        (void)fail_over(&g, "1234", "1234");
        for (int times = 0; times < 2; times++) {
            serve(&g, "1234");
            g.parts[0].last = 2;
            pass(&g, 1500);
            tap_check(end_of(&g).stopped);
            tap_equal(end_of(&g).asked_ms, 0);
        }
        serve(&g, cases[i][0]);
        tap_equal_text(stored_since(&g), cases[i][1]);
        tap_check(!end_of(&g).stopped);
    }
}

/* It compares nothing, so the check could last as long as the pause. */
TAP_CASE(a_paused_source_takes_publishes_after_an_earlier_end)
{
    RIG(g, 0);

    (void)fail_over(&g, "1234", "1234");
    source_reader_pause(g.reader, "over its quota");
    g.parts[0].last = 2;
    pass(&g, 600);
    serve(&g, "1234");
    tap_check(!end_of(&g).stopped);
}

TAP_CASE(a_history_that_comes_back_is_not_delivered_again)
{
    RIG(g, 0);

    tap_equal_text(fail_over(&g, "123", ""), "epoch 0<3;diverged 1;");
    serve(&g, "1234");
    tap_equal_text(stored_since(&g), "epoch 3<0;diverged 4;4<3;");
}

TAP_CASE(a_restored_topic_does_not_bring_records_from_before_the_window)
{
    RIG(g, 0);

    tap_equal_text(fail_over(&g, "--9", ""), "epoch 0<3;diverged 1;");
    g.now.wall_ms += HOUR_MS;
    g.rules.source_age_ms = HOUR_MS;
    serve(&g, "129");
    tap_equal_text(stored_since(&g), "epoch 3<0;diverged 4;");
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

TAP_CASE(a_trimmed_log_notices_a_loss_that_leaves_a_hole_at_its_last_record)
{
    static const char *const cases[][2] = {
        {"123-9", "5<4;"}, /* compacted */
        {"127-9", "epoch 2<4;diverged 3;3<2;5<3;"}};

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        RIG(g, 0);

        (void)fail_over(&g, "1234", "1234");
        pass(&g, 10000);
        start_trimmed(&g);
        serve(&g, cases[i][0]);
        tap_equal_text(stored_since(&g), cases[i][1]);
    }
}

static void open_log(struct rig *g)
{
    const struct vector have = {
        .count = 1,
        .entries = {{g->source->partitions[0].origin, g->parts[0].stored}}};

    source_due_open(g->registry, g->now.wall_ms, &have);
}

/* The node crashes before it has saved a digest. */
TAP_CASE(damaged_records_count_as_lost_because_they_cannot_be_compared)
{
    RIG(g, 0);

    (void)fail_over(&g, "12", "12");
    source_digest_retire(g.reader, g.now.wall_ms);
    g.parts[0].damaged = g.parts[0].stored;
    open_log(&g);
    start_trimmed(&g);
    serve(&g, "789");
    tap_equal_text(stored_since(&g), "epoch 0<2;diverged 1;1<0;2<1;3<2;");
}

/* A peer has read the next record. */
static void append(struct rig *g, char digit)
{
    struct partition *p = &g->parts[0];

    event_unref(p->event);
    p->event = event_new(bytes_text("/orders/a"), bytes_of(&digit, 1));
    p->event->predecessor = p->stored;
    p->event->sequence = ++p->stored;
    p->event->time_ms = WALL_MS + (uint64_t)digit;
    p->kept[p->kept_count++] = event_ref(p->event);
}

/* A peer that never had records 3 and 4 has appended the new history. */
TAP_CASE(a_starting_node_compares_what_it_had_before_its_peers_added_to_it)
{
    for (int restarts = 0; restarts < 2; restarts++) {
        RIG(g, 0);

        (void)fail_over(&g, "1234", "1234");
        open_log(&g);
        append(&g, '9');
        if (restarts > 0) {
            open_log(&g);
        }
        start(&g);
        serve(&g, "12789");
        tap_equal_text(stored_since(&g), "epoch 2<5;diverged 3;3<2;4<3;5<4;");
        tap_equal(source_due_get(g.registry, g.source->partitions[0].origin),
                  0);
    }
}

/* The same for a history as serve() takes it. */
static void copy(struct rig *g, const char *history)
{
    struct partition *p = &g->parts[0];

    g->rules.source_age_ms = UINT64_MAX;
    p->stored |= EVENT_ENGINE_BIT;
    for (uint64_t holes = 0; *history != '\0'; history++) {
        if (*history == '-') {
            holes++;
            continue;
        }
        append(g, *history);
        p->event->sequence = p->stored += holes;
        holes = 0;
    }
}

/* The peer that had read the lost records is gone. Another, which never had
 * them, has appended the new history before this node's reader runs. */
TAP_CASE(a_new_node_compares_all_that_it_has_copied)
{
    static const char *const cases[][3] = {
        {"12349", "12349", ""},
        {"12349", "1-3-9", ""}, /* compacted */
        {"1--49", "12-49", ""}, /* an earlier release could not read it */
        {"1--45", "19-45", ""}, /* and its producer's clock was ahead */
        {"12349", "12789", "epoch 2<5;diverged 3;3<2;4<3;5<4;"},
        {"12349", "56789", "epoch 0<5;diverged 1;1<0;2<1;3<2;4<3;5<4;"},
        {"1--49", "1-7-9", "epoch 1<5;diverged 2;3<1;5<3;"},
        {"1234", "1278", "epoch 2<4;diverged 3;3<2;4<3;"},
    };

    for (size_t i = 0; i < 2 * sizeof(cases) / sizeof(cases[0]); i++) {
        RIG(g, 0);

        copy(&g, cases[i / 2][0]);
        if (i % 2 == 1) { /* it restarts while it catches up */
            open_log(&g);
            start(&g);
        }
        serve(&g, cases[i / 2][1]);
        tap_equal_text(stored_since(&g), cases[i / 2][2]);
        tap_equal(source_due_get(g.registry, g.source->partitions[0].origin),
                  0);
    }
}

TAP_CASE(a_starting_node_compares_what_it_has_copied_behind_its_own_records)
{
    /* With 1, its READ already waits for record 2 when the copies come. */
    for (int reads = 0; reads < 2; reads++) {
        RIG(g, 0);

        (void)fail_over(&g, "12", "12");
        open_log(&g);
        start(&g);
        if (reads > 0) {
            pass(&g, 100);
        }
        copy(&g, "349");
        g.parts[0].last = 5;
        pass(&g, 100);
        serve(&g, "12789");
        tap_equal_text(stored_since(&g), "epoch 2<5;diverged 3;3<2;4<3;5<4;");
    }
}

TAP_CASE(the_records_of_an_epoch_that_was_copied_are_compared)
{
    /* With 1, the reader runs, but the engine does not respond to it. */
    for (int runs = 0; runs < 2; runs++) {
        RIG(g, 0);
        struct partition *p = &g.parts[0];

        (void)fail_over(&g, "12", "12");
        g.silent = true;
        if (runs > 0) {
            pass(&g, 6000);
        } else {
            open_log(&g);
            start(&g);
        }
        p->stored = event_engine_sequence(1, 1);
        copy(&g, "349");
        g.silent = false;
        serve(&g, "1789");
        tap_equal(p->stored, event_engine_sequence(2, 4));
    }
}

TAP_CASE(only_the_last_100000_copies_are_compared)
{
    RIG(g, 0);

    copy(&g, "123");
    g.parts[0].event->sequence = g.parts[0].stored += 199997;
    g.parts[0].first = 2;
    g.parts[0].last = 200000;
    pass(&g, 100);
    tap_equal_text(said(&g), "read 0@100000;");
}

TAP_CASE(copies_are_not_compared_again_after_a_restart)
{
    RIG(g, 0);

    copy(&g, "123");
    serve(&g, "123");
    tap_equal_text(said(&g), "read 0@1;end;read 0@3;");
    open_log(&g);
    start(&g);
    serve(&g, "123");
    tap_equal_text(said(&g), "read 0@3;");
}

TAP_CASE(a_comparison_of_copies_gets_ahead_of_an_engine_that_trims)
{
    RIG(g, 0);

    copy(&g, "123456789");
    g.parts[0].first = 2;
    g.parts[0].last = 9;
    pass(&g, 100);
    tap_equal_text(said(&g), "read 0@2;");
    g.parts[0].first = 4;
    end_read(&g);
    pass(&g, 1000);
    tap_equal_text(said(&g), "read 0@6;");
}

TAP_CASE(a_comparison_of_copies_passes_records_that_the_engine_cannot_serve)
{
    RIG(g, 0);
    struct partition *p = &g.parts[0];

    copy(&g, "12345678");
    p->last = 9;
    pass(&g, 100);
    for (int i = 0; i < 10 && p->from <= 3; i++) {
        end_read(&g);
        pass(&g, 1000);
    }
    tap_equal_text(said(&g), "read 0@1;read 0@1;read 0@1;failed;read 0@5;");
    serve(&g, "123456789");
    tap_equal_text(stored_since(&g), "9<8;recovered;");
}

TAP_CASE(events_from_a_peer_do_not_hide_that_a_comparison_of_copies_fails)
{
    RIG(g, 0);
    struct partition *p = &g.parts[0];

    copy(&g, "12345678");
    p->last = 20;
    pass(&g, 100);
    for (int i = 0; i < 4 && p->from == 1; i++) {
        end_read(&g);
        append(&g, '9');
        pass(&g, 1000);
    }
    tap_check(p->from > 1);
}

TAP_CASE(an_earlier_end_for_a_moment_is_no_loss_after_a_peer_has_appended)
{
    RIG(g, 0);

    (void)fail_over(&g, "1234", "1234");
    g.parts[0].last = 2;
    pass(&g, 600);
    g.parts[0].last = 6;
    copy(&g, "56");
    serve(&g, "123456");
    tap_equal_text(stored_since(&g), "");
    tap_check(!end_of(&g).stopped);
}

TAP_CASE(a_starting_node_waits_while_a_comparison_of_copies_advances)
{
    RIG(g, 0);

    copy(&g, "12345678");
    g.parts[0].last = 9;
    pass(&g, 100);
    for (uint64_t number = 1; number < 8; number++) {
        serve_digit(&g, number, &"1234567"[number - 1]);
        pass(&g, 1000);
    }
    tap_check(!source_reader_ready(g.reader));
}

TAP_CASE(an_epoch_that_is_announced_during_a_comparison_begins_at_the_end)
{
    CLEANUP(buffer_done) struct buffer epoch = {.cap = sizeof(uint64_t)};
    char key[REGISTRY_KEY_BYTES_MAX];
    RIG(g, 0);

    copy(&g, "123");
    g.parts[0].first = 2;
    g.parts[0].last = 5;
    pass(&g, 100);
    copy(&g, "45");
    (void)snprintf(key,
                   sizeof(key),
                   "source-loss/%016" PRIx64,
                   g.source->partitions[0].origin);
    buffer_u64(&epoch, 1);
    registry_put(g.registry, g.now.wall_ms, key, buffer_view(&epoch));
    pass(&g, 1000);
    serve(&g, " 2345");
    tap_equal_text(stored_since(&g), "epoch 5<5;diverged 6;");
}

/* An upgraded node's log ends with the stand-in. A second failover loses record
 * 3, and a peer that never had it appends the new history. */
TAP_CASE(a_node_that_has_never_compared_begins_with_the_start_of_its_epoch)
{
    RIG(g, 0);
    uint64_t origin = g.source->partitions[0].origin;

    tap_equal_text(fail_over(&g, "1234", "123"), "epoch 3<4;diverged 4;");
    source_due_set(g.registry,
                   g.now.wall_ms,
                   (struct vector_entry){origin, event_engine_sequence(0, 1)});
    open_log(&g);
    append(&g, '8');
    start(&g);
    serve(&g, "1278");
    tap_equal(event_epoch(g.parts[0].stored), 2);
}

TAP_CASE(a_record_in_a_hole_of_the_log_shows_a_loss_after_a_peer_has_appended)
{
    RIG(g, 0);

    (void)fail_over(&g, "1--4", "1--4");
    open_log(&g);
    append(&g, '9');
    start(&g);
    serve(&g, "1-7-9");
    tap_equal_text(stored_since(&g), "epoch 1<5;diverged 2;3<1;5<3;");
}

TAP_CASE(a_comparison_that_a_failure_has_made_due_outlasts_a_restart)
{
    RIG(g, 0);

    (void)fail_over(&g, "1234", "1234");
    g.silent = true;
    pass(&g, 6000);
    append(&g, '9');
    open_log(&g);
    start(&g);
    (void)said(&g);
    g.silent = false;
    serve(&g, "12789");
    tap_equal_text(stored_since(&g), "epoch 2<5;diverged 3;3<2;4<3;5<4;");
}

TAP_CASE(a_record_that_came_just_before_the_failure_is_compared)
{
    RIG(g, 0);

    (void)fail_over(&g, "123", "123");
    give_record(&g,
                4,
                &(struct engine_record){.time_ms = WALL_MS + '4',
                                        .key = bytes_text("a"),
                                        .value = bytes_text("4")});
    end_read(&g);
    append(&g, '9');
    (void)said(&g);
    g.parts[0].from = 0;
    serve(&g, "12389");
    tap_equal_text(stored_since(&g), "epoch 3<5;diverged 4;4<3;5<4;");
}

TAP_CASE(a_record_that_a_peer_has_just_appended_is_no_history_that_comes_back)
{
    RIG(g, 0);

    (void)fail_over(&g, "123", "12");
    append(&g, '7');
    give_record(&g,
                3,
                &(struct engine_record){.time_ms = WALL_MS + '7',
                                        .key = bytes_text("a"),
                                        .value = bytes_text("7")});
    serve(&g, "127");
    tap_equal(g.parts[0].stored, event_engine_sequence(1, 3));
}

/* The peer had record 3 before a failover that this node has not seen. */
TAP_CASE(a_running_read_compares_what_a_peer_has_appended_ahead_of_it)
{
    static const char *const cases[][2] = {
        {"1234", "4<3;"}, {"1278", "epoch 2<3;diverged 3;3<2;4<3;"}};

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        RIG(g, 0);

        (void)fail_over(&g, "12", "12");
        append(&g, '3');
        serve(&g, cases[i][0]);
        tap_equal_text(stored_since(&g), cases[i][1]);
    }
}

/* Its program hangs through the failover, and fails only much later. */
TAP_CASE(a_reader_compares_its_last_record_after_a_peer_has_taken_over)
{
    RIG(g, 0);

    pass(&g, 100);
    g.rules.source_age_ms = UINT64_MAX;
    serve(&g, "1234");
    append(&g, '9');
    pass(&g, 200);
    end_read(&g);
    (void)said(&g);
    g.parts[0].from = 0;
    serve(&g, "12789");
    tap_equal_text(stored_since(&g), "epoch 2<5;diverged 3;3<2;4<3;5<4;");
}

/* The READ fails before or after the peer's records arrive. */
TAP_CASE(a_record_that_the_log_has_dropped_hides_no_loss)
{
    for (int before = 0; before < 2; before++) {
        RIG(g, 0);

        pass(&g, 100);
        g.rules.source_age_ms = UINT64_MAX;
        serve(&g, "123");
        pass(&g, 200);
        g.drops = true;
        record(&g, 4, "4");
        pass(&g, 200);
        g.drops = false;
        if (before) {
            end_read(&g);
        }
        append(&g, '8');
        append(&g, '9');
        if (!before) {
            pass(&g, 200);
            end_read(&g);
        }
        (void)said(&g);
        g.parts[0].from = 0;
        serve(&g, "12789");
        tap_equal_text(stored_since(&g), "epoch 2<5;diverged 3;3<2;4<3;5<4;");
    }
}

TAP_CASE(a_trimmed_record_is_compared_after_a_peer_has_appended)
{
    RIG(g, 0);
    struct partition *p = &g.parts[0];

    (void)fail_over(&g, "1234", "1234");
    end_read(&g);
    while (p->kept_count > 0) {
        event_unref(p->kept[--p->kept_count]);
    }
    append(&g, '9');
    p->from = 0;
    (void)said(&g);
    serve(&g, "12789");
    tap_equal_text(stored_since(&g), "epoch 2<5;diverged 3;3<2;4<3;5<4;");
}

TAP_CASE(the_start_of_an_epoch_is_compared_after_a_peer_has_appended)
{
    RIG(g, 0);

    tap_equal_text(fail_over(&g, "123", "12"), "epoch 2<3;diverged 3;");
    open_log(&g);
    append(&g, '9');
    start(&g);
    serve(&g, "789");
    tap_equal_text(stored_since(&g), "epoch 0<3;diverged 1;1<0;2<1;3<2;");
}

/* The node that began the epoch crashed before it could save the start. */
static void forget_start(struct rig *g)
{
    source_digest_retire(g->reader, g->now.wall_ms);
    tap_equal(registry_count(g->registry, "source-start/"), 0);
}

TAP_CASE(the_start_of_an_epoch_is_compared_without_its_registry_entry)
{
    static const char *const cases[][3] = {
        {"123", "1235", "4<3;"},
        {"123", "12-5", "4<3;"},
        {"123", "   5", "4<3;"},
        {"123", "1278", "epoch 2<3;diverged 3;3<2;4<3;"},
        {"123", "17-8", "epoch 1<3;diverged 2;2<1;4<2;"},
        {"12", "125", "3<2;"}, /* two epochs without an event */
        {"12", "178", "epoch 1<2;diverged 2;2<1;3<2;"},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        RIG(g, 0);

        (void)fail_over(&g, "1234", "123");
        (void)fail_over(&g, "123", cases[i][0]);
        forget_start(&g);
        open_log(&g);
        start(&g);
        g.parts[0].from = 0;
        serve(&g, cases[i][1]);
        tap_equal_text(stored_since(&g), cases[i][2]);
    }
}

TAP_CASE(an_unsaved_start_is_compared_after_a_peer_has_appended)
{
    RIG(g, 0);

    (void)fail_over(&g, "123", "12");
    forget_start(&g);
    open_log(&g);
    append(&g, '9');
    start(&g);
    serve(&g, "789");
    tap_equal_text(stored_since(&g), "epoch 0<3;diverged 1;1<0;2<1;3<2;");
}

/* Records 3 and 4 arrive between two periodic saves. They are damaged or
 * trimmed before the node can compare them. */
static void check_last_digest(void (*interrupt)(struct rig *g))
{
    static const char *const cases[][2] = {
        {"12345", "5<4;"},
        {"12789", "epoch 2<4;diverged 3;3<2;4<3;5<4;"},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        RIG(g, 0);

        pass(&g, 100);
        g.rules.source_age_ms = UINT64_MAX;
        serve(&g, "12");
        serve_digit(&g, 3, "3");
        serve_digit(&g, 4, "4");
        interrupt(&g);
        open_log(&g);
        start_trimmed(&g);
        (void)said(&g);
        serve(&g, cases[i][0]);
        tap_equal_text(stored_since(&g), cases[i][1]);
    }
}

TAP_CASE(the_last_digest_is_saved_when_the_engine_ends_a_read)
{
    check_last_digest(end_read);
}

static void stop_program(struct rig *g)
{
    source_reader_unlinked(g->reader, NULL);
}

TAP_CASE(the_last_digest_is_saved_when_the_program_stops)
{
    check_last_digest(stop_program);
}

static void fail_before_commit(struct rig *g)
{
    struct partition *p = &g->parts[0];
    struct event *last = p->event;

    p->event = p->kept[1];
    p->stored = p->event->sequence;
    source_reader_unlinked(g->reader, "it has exited");
    p->event = last;
    p->stored = last->sequence;
    pass(g, 10000);
}

TAP_CASE(the_last_digest_is_saved_during_an_outage)
{
    check_last_digest(fail_before_commit);
}

TAP_CASE(a_retired_source_saves_no_digest)
{
    RIG(g, 0);

    (void)fail_over(&g, "12", "123");
    serve_digit(&g, 4, "4");
    source_reader_retire(g.reader, g.now);
    stop_program(&g);
    tap_equal(registry_count(g.registry, "source-"), 0);
}

TAP_CASE(a_node_that_is_behind_keeps_the_later_digest_of_a_peer)
{
    CLEANUP(buffer_done) struct buffer news = {.cap = 4096};
    uint64_t edition;
    RIG(peer, 0);
    RIG(g, 0);

    (void)fail_over(&peer, "1234", "1234");
    (void)fail_over(&g, "12", "12");
    serve_digit(&g, 3, "3");
    registry_copy(peer.registry, "source-digest/", &news);
    registry_put_all(g.registry, g.now.wall_ms, buffer_view(&news), false);
    edition = registry_edition(g.registry);
    stop_program(&g);
    tap_equal(registry_edition(g.registry), edition);
}

/* One node reads `before`, loses its engine, and copies a record. The other one
 * has only ever seen `after`. */
TAP_CASE(a_node_compares_the_last_record_of_a_peer_without_an_engine)
{
    static const char *const cases[][3] = {
        {"123", "1239", ""},
        {"123", "12-9", ""}, /* compacted */
        {"123", "1289", "epoch 2<4;diverged 3;3<2;4<3;"},
        {"123", "1219", "epoch 2<4;diverged 3;3<2;4<3;"},
        {"123", "17-9", "epoch 1<4;diverged 2;2<1;4<2;"},
        {"123", "67-9", "epoch 0<4;diverged 1;1<0;2<1;4<2;"},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        CLEANUP(buffer_done) struct buffer news = {.cap = 4096};
        const char *before = cases[i][0];
        const char *after = cases[i][1];
        uint64_t edition;
        RIG(peer, 0);
        RIG(g, 0);

        (void)fail_over(&peer, before, before);
        (void)fail_over(&g, after, after);
        source_reader_unlinked(peer.reader, "no route");
        peer.silent = true;
        append(&peer, '9');
        pass(&peer, 100);
        registry_copy(peer.registry, "source-shared/", &news);
        tap_check(news.len > 0);
        registry_put_all(g.registry, g.now.wall_ms, buffer_view(&news), false);
        g.rules.source_age_ms = 1; /* old records must come again too */
        serve(&g, after);
        tap_equal_text(stored_since(&g), cases[i][2]);
        serve(&g, after);
        tap_equal_text(stored_since(&g), "");

        edition = registry_edition(peer.registry);
        pass(&peer, 1000);
        tap_equal(registry_edition(peer.registry), edition);
        source_reader_retire(peer.reader, peer.now);
        tap_equal(registry_count(peer.registry, "source-"), 0);
    }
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

/* Releases before 0.16.0 stored only the number and the digest. */
TAP_CASE(the_digest_of_an_earlier_release_is_compared)
{
    CLEANUP(buffer_done) struct buffer value = {.cap = 64};
    char key[REGISTRY_KEY_BYTES_MAX];
    RIG(g, STOPS);

    (void)fail_over(&g, "12", "12");
    pass(&g, 10000);
    (void)snprintf(key,
                   sizeof(key),
                   "source-digest/%016" PRIx64,
                   g.source->partitions[0].origin);
    (void)registry_get(g.registry, key, &value);
    value.len = 2 * sizeof(uint64_t);
    registry_put(g.registry, g.now.wall_ms, key, buffer_view(&value));
    start_trimmed(&g);
    serve(&g, "178");
    tap_equal_text(stored_since(&g), "stopped 2;");
}

TAP_CASE(records_that_are_no_events_cause_no_gap_after_a_restart)
{
    RIG(g, 0);

    (void)fail_over(&g, "1--", "1--");
    pass(&g, 10000);
    start(&g);
    serve(&g, "   4");
    tap_equal_text(stored_since(&g), "4<1;");
}

TAP_MAIN()
