/* SPDX-License-Identifier: Apache-2.0 */
/* What a node and an engine program send is read back whole or not at all. */
#include "proto/engine/engine_frame.h"

#include "base/cleanup.h"
#include "base/rc.h"
#include "proto/engine/engine_settings.h"
#include "proto/engine/engine_write.h"
#include "tests/lib/tap.h"

#define ROOM 4096

TAP_CASE(a_frame_is_taken_only_when_it_is_complete)
{
    const struct engine_frame sent = {.kind = ENGINE_FRAME_BOUNDS,
                                      .partition = 7,
                                      .serial = 8,
                                      .number = UINT64_MAX,
                                      .last = 9,
                                      .body = bytes_text("body")};
    CLEANUP(buffer_done) struct buffer out;
    struct engine_frame got;
    struct bytes rest;

    buffer_init(&out, ROOM);
    engine_frame_put(&out, &sent);
    tap_equal(out.len, ENGINE_FRAME_HEAD_BYTES + 4);
    for (size_t len = 0; len < out.len; len++) {
        rest = bytes_of(out.data, len);
        tap_equal(engine_frame_take(&rest, &got), 0);
        tap_equal(rest.len, len);
    }
    buffer_u8(&out, 'x');
    rest = buffer_view(&out);
    tap_equal(engine_frame_take(&rest, &got), 1);
    tap_check(got.kind == sent.kind && got.partition == 7 && got.serial == 8 &&
              got.number == UINT64_MAX && got.last == 9);
    tap_check(bytes_equal(got.body, sent.body) && bytes_equal_text(rest, "x"));
}

static int take_head_of(size_t body_bytes)
{
    static const uint8_t zeros[ENGINE_FRAME_HEAD_BYTES - 4];
    CLEANUP(buffer_done) struct buffer out;
    struct engine_frame got;
    struct bytes rest;

    buffer_init(&out, ROOM);
    buffer_append(&out, bytes_of(zeros, sizeof(zeros)));
    buffer_u32(&out, (uint32_t)body_bytes);
    rest = buffer_view(&out);
    return engine_frame_take(&rest, &got);
}

TAP_CASE(an_oversized_frame_is_refused_before_its_body_arrives)
{
    tap_equal(take_head_of(ENGINE_FRAME_BODY_BYTES_MAX), 0);
    tap_equal(take_head_of(ENGINE_FRAME_BODY_BYTES_MAX + 1), RC_TOO_LARGE);
}

TAP_CASE(the_last_header_of_a_name_counts_in_any_letter_case)
{
    CLEANUP(buffer_done) struct buffer headers;
    struct engine_record record = {0};
    struct bytes value;

    buffer_init(&headers, ROOM);
    engine_record_add_header(&headers, bytes_text("a"), bytes_text("1"));
    engine_record_add_header(&headers, bytes_text("A"), bytes_text("2"));
    engine_record_add_header(&headers, bytes_text("b"), bytes_text("3"));
    record.headers = buffer_view(&headers);
    tap_check(engine_record_header(&record, "a", &value) &&
              bytes_equal_text(value, "2"));
    tap_check(!engine_record_header(&record, "c", &value));
}

/* The hashes are those of Kafka's Java client. */
TAP_CASE(a_key_has_the_partition_that_java_gives_it)
{
    static const struct {
        const char *key;
        int32_t hash;
    } known[] = {{"1", -1993445489},
                 {"12", 126087238},
                 {"123", -267702483},
                 {"1234", -1614185708},
                 {"foobar", -790332482}};

    for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++) {
        tap_equal(engine_record_partition(bytes_text(known[i].key), 4093),
                  ((uint32_t)known[i].hash & INT32_MAX) % 4093);
    }
}

static bool parses_with_count(uint32_t count, struct bytes records)
{
    CLEANUP(buffer_done) struct buffer out;
    struct engine_write got;

    buffer_init(&out, ROOM);
    engine_write_put(&out,
                     &(struct engine_write){.topic = bytes_text("t"),
                                            .count = count,
                                            .records = records});
    return engine_write_parse(buffer_view(&out), &got) &&
           bytes_equal(got.records, records);
}

TAP_CASE(a_write_has_exactly_the_records_that_it_counts)
{
    CLEANUP(buffer_done) struct buffer records;

    buffer_init(&records, ROOM);
    engine_record_put(&records,
                      &(struct engine_record){.value = bytes_text("1")});
    tap_check(!parses_with_count(0, buffer_view(&records)));
    tap_check(parses_with_count(1, buffer_view(&records)));
    tap_check(!parses_with_count(2, buffer_view(&records)));
}

TAP_CASE(results_of_another_count_or_an_unknown_outcome_are_refused)
{
    const struct engine_write_result sent = {ENGINE_WRITE_UNKNOWN, 5};
    CLEANUP(buffer_done) struct buffer out;
    struct engine_write_result got[2];
    struct bytes reason;

    buffer_init(&out, ROOM);
    engine_write_put_results(&out, bytes_text("why"), &sent, 1);
    tap_check(!engine_write_parse_results(buffer_view(&out), &reason, got, 0));
    tap_check(!engine_write_parse_results(buffer_view(&out), &reason, got, 2));
    tap_check(engine_write_parse_results(buffer_view(&out), &reason, got, 1));
    tap_check(got[0].outcome == sent.outcome && got[0].number == 5 &&
              bytes_equal_text(reason, "why"));
    out.data[out.len - 9]++;
    tap_check(!engine_write_parse_results(buffer_view(&out), &reason, got, 1));
}

static void open_done(struct engine_open *open)
{
    engine_settings_done(&open->settings);
    free((void *)(uintptr_t)open->topic);
    free((void *)(uintptr_t)open->outbox.name_space);
    free((void *)(uintptr_t)open->outbox.channel);
    texts_done(&open->outbox.columns);
}

TAP_CASE(settings_arrive_whole_and_only_in_this_version)
{
    char server[] = "127.0.0.1:1";
    char *servers[] = {server, NULL};
    struct engine_open sent = {
        .settings = {.name = "main",
                     .kind = ENGINE_POSTGRES,
                     .servers = {servers, 1},
                     .password = "old",
                     .timeout_ms = 10},
        .topic = "t",
        .partition_count = 4,
        .outbox = {.name_space = "n", .segments = 2, .columns = {servers, 1}}};
    CLEANUP(buffer_done) struct buffer out;
    struct engine_open got;

    buffer_init(&out, ROOM);
    engine_settings_put_open(&out, &sent);
    tap_check(engine_settings_parse_open(buffer_view(&out), &got));
    tap_check(engine_settings_equal(&got.settings, &sent.settings));
    tap_check(got.settings.user == NULL && got.partition_count == 4);
    tap_check(engine_outbox_moves_alike(got.outbox, sent.outbox));
    tap_equal_text(bytes_text(got.outbox.name_space), "n");
    sent.settings.password = "new";
    tap_check(!engine_settings_equal(&got.settings, &sent.settings));
    open_done(&got);
    out.data[0]++;
    tap_check(!engine_settings_parse_open(buffer_view(&out), &got));
    open_done(&got);
}

TAP_MAIN()
