/* SPDX-License-Identifier: Apache-2.0 */
/* NDJSON requests: clients that do not read while they send, and end=true. */
#include "base/larger.h"
#include "tests/lib/shard_talk.h"
#include "tests/lib/tap.h"

#include <stdio.h>
#include <string.h>

#define DUPLEX "Weir-Duplex: true\r\n"
#define EXPECT "Expect: 100-continue\r\n"
#define CHUNKED SIZE_MAX
#define END "\r\n0\r\n\r\n"

static void begin_with(struct shard_peer *p,
                       const char *query,
                       const char *fields,
                       size_t len)
{
    char framing[64] = "Transfer-Encoding: chunked";
    char text[2048];

    if (len != CHUNKED) {
        (void)snprintf(framing, sizeof(framing), "Content-Length: %zu", len);
    }
    (void)snprintf(text,
                   sizeof(text),
                   "POST /event?channel=/default/a%s HTTP/1.1\r\nHost: h\r\n"
                   "Content-Type: application/x-ndjson\r\nx-api-key: %s\r\n"
                   "%s%s\r\n\r\n",
                   query,
                   p->world->key,
                   fields,
                   framing);
    shard_peer_send(p, text);
}

static void begin(struct shard_peer *p, const char *fields, size_t len)
{
    begin_with(p, "", fields, len);
}

static void pass(struct shard_world *w, uint64_t ms)
{
    for (uint64_t i = 0; i < ms; i += 50) {
        shard_world_settle(w);
        shard_world_wait(w, 50);
    }
}

static void send_lines(struct shard_peer *p, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        shard_peer_send(p, "1\n");
    }
    shard_world_settle(p->world);
}

static size_t count_of(struct bytes text, const char *part)
{
    size_t count = 0;

    for (size_t i = 0; i < text.len; i++) {
        count += bytes_starts_with(bytes_from(text, i), bytes_text(part));
    }
    return count;
}

/* The whole response, which reports exactly the events in the log. */
static struct bytes read_all(struct shard_peer *p)
{
    struct bytes got;

    shard_peer_allow(p, SIZE_MAX);
    pass(p->world, 500);
    got = shard_peer_take(p);
    tap_check(bytes_ends_with(got, bytes_text(END)));
    tap_equal(count_of(got, "\"identifier\""), p->world->log_count);
    return got;
}

static struct shard_world *small_world(void)
{
    struct shard_world_options options = shard_world_defaults();

    options.limits.body_bytes_max = 4096;
    options.unfinished_bytes_max = (size_t)512 * 1024;
    return shard_world_new(&options);
}

SHARD_CASE_IN(small_world(), a_client_may_send_for_long_before_it_reads)
{
    struct shard_peer *p = shard_world_connect(w);

    shard_peer_block(p);
    begin(p, DUPLEX, 20000);
    for (int i = 0; i < 10; i++) {
        send_lines(p, 1000);
        tap_equal(p->sent.len, 0);
        shard_world_wait(w, w->options.limits.write_timeout_ms / 2);
    }
    tap_equal(w->log_count, 10000);
    tap_check(w->metrics.unsent_bytes <= w->options.limits.send_buffer_max);
    (void)read_all(p);
    shard_peer_send(p, HEALTH);
    shard_world_settle(w);
    tap_equal(shard_peer_answer(p, NULL), 200);
}

SHARD_CASE_IN(small_world(), at_the_limit_the_rest_is_dropped_and_reported)
{
    struct shard_peer *p = shard_world_connect(w);

    w->read_bytes_max = 4096;
    shard_peer_block(p);
    begin(p, DUPLEX, 200000);
    send_lines(p, 100000);
    tap_check(p->sent.len > 0);
    tap_check(w->metrics.unfinished_bytes < w->unfinished.bytes_max / 4);
    pass(w, w->options.limits.write_timeout_ms + 100);
    tap_equal(p->sent.len, 0);
    tap_equal(count_of(read_all(p), "too many results are unread"), 1);
    tap_check(w->log_count < 100000 && p->half_closed);
}

SHARD_CASE_IN(small_world(), at_the_limit_a_slow_reader_is_only_slowed_down)
{
    struct shard_peer *p = shard_world_connect(w);

    shard_peer_block(p);
    begin(p, DUPLEX, 100000);
    send_lines(p, 50000);
    tap_check(w->log_count < 50000);
    (void)read_all(p);
    tap_equal(w->log_count, 50000);
}

SHARD_CASE_IN(small_world(), a_client_that_never_reads_is_closed)
{
    struct shard_peer *p = shard_world_connect(w);

    shard_peer_block(p);
    begin(p, DUPLEX, 20000);
    send_lines(p, 10000);
    shard_world_wait(w, 2 * w->options.limits.write_timeout_ms + 1);
    tap_check(p->closed);
    tap_equal(w->unfinished.bytes, 0);
}

SHARD_CASE_IN(small_world(), a_proxy_gets_no_response_before_its_last_byte)
{
    struct shard_peer *p = shard_world_connect(w);

    begin(p, "", 30002);
    for (int i = 0; i < 5; i++) {
        send_lines(p, 3000);
        pass(w, 1000);
    }
    tap_equal(w->log_count, 15000);
    tap_equal(p->got.len, 0);
    send_lines(p, 1);
    (void)read_all(p);
}

/* One line of 5,000 bytes in a chunk, every 250 ms. */
static void flow(struct shard_peer *p, uint64_t ms)
{
    char chunk[5100];

    (void)snprintf(chunk, sizeof(chunk), "1388\r\n\"%04997d\"\n\r\n", 0);
    for (uint64_t i = 0; i < ms; i += 250) {
        shard_peer_send(p, chunk);
        pass(p->world, 250);
    }
}

HTTP_CASE(a_proxy_gets_no_response_before_its_last_chunk)
{
    begin(p, "", CHUNKED);
    flow(p, 1000);
    pass(w, 1000);
    flow(p, 1000);
    tap_equal(w->log_count, 8);
    tap_equal(p->got.len, 0);
    shard_peer_send(p, "0\r\n\r\n");
    (void)read_all(p);
}

SHARD_CASE(no_pause_no_length_and_no_other_header_starts_the_response)
{
    static const char *const fields[] = {
        "", EXPECT, "Weir-Duplex: false\r\n", "x-forwarded-for: 192.0.2.1\r\n"};

    for (size_t i = 0; i < sizeof(fields) / sizeof(*fields); i++) {
        struct shard_peer *p = shard_world_connect(w);
        size_t before = w->log_count;

        begin(p, fields[i], CHUNKED);
        shard_peer_send(p, "2\r\n1\n\r\n");
        pass(w, w->options.limits.idle_timeout_ms - 100);
        flow(p, w->options.limits.request_timeout_ms + 500);
        tap_equal(count_of(shard_peer_take(p), "200 OK"), 0);
        shard_peer_send(p, "0\r\n\r\n");
        pass(w, 100);
        tap_equal(count_of(shard_peer_take(p), "\"identifier\""),
                  w->log_count - before);
    }
}

HTTP_CASE(a_sender_that_waits_for_held_results_is_told_the_remedy)
{
    struct bytes got;

    begin(p, "", CHUNKED);
    shard_peer_send(p, "2\r\n1\n\r\n");
    pass(w, w->options.limits.idle_timeout_ms + 100);
    got = shard_peer_take(p);
    tap_equal(count_of(got, "\"identifier\""), 1);
    tap_equal(
        count_of(got, "Weir-Duplex: true, which needs a full-duplex path"), 1);
}

SHARD_CASE_IN(small_world(), too_many_held_results_end_the_request)
{
    struct shard_peer *p = shard_world_connect(w);

    w->read_bytes_max = 4096;
    begin_with(p, "&end=true", "", CHUNKED);
    shard_peer_send(p, "30d40\r\n");
    send_lines(p, 100000);
    shard_peer_send(p, "\r\n0\r\n\r\n");
    tap_equal(count_of(read_all(p), "are unread. Results follow the body"), 1);
    tap_check(w->log_count < 100000 && !w->log[w->log_count - 1]->end);
}

HTTP_CASE(a_proxy_gets_its_response_with_the_first_results_of_a_long_body)
{
    begin(p, "", 200000);
    for (int i = 0; i < 100000; i++) {
        shard_peer_send(p, "1\n");
    }
    while (shard_world_turn(w)) {
    }
    tap_check(w->log_count == 0 && p->sent.len == 0 && p->got.len == 0);
    shard_world_commit(w);
    shard_world_turn(w);
    tap_check(w->log_count < 100000 && p->got.len > 0);
    shard_peer_end(p, false);
    (void)read_all(p);
    tap_equal(w->log_count, 100000);
}

HTTP_CASE(a_proxy_gets_the_headers_of_a_short_body_with_its_results)
{
    begin(p, "", 4);
    shard_peer_send(p, "1\n2\n");
    while (shard_world_turn(w)) {
    }
    tap_equal(p->got.len, 0);
    (void)read_all(p);
}

static struct shard_world *busy_world(void)
{
    struct shard_world_options options = shard_world_defaults();

    options.unfinished_bytes_max = (size_t)4 << 20;
    return shard_world_new(&options);
}

/* Like nginx, each proxy stops sending when its response starts. */
SHARD_CASE_IN(busy_world(), reading_ahead_leaves_room_for_the_results_of_all)
{
    enum { PROXIES = 8, LINES = 8000, LINE_LEN = 100 };
    struct shard_peer *peers[PROXIES];
    char line[LINE_LEN + 1];

    (void)snprintf(line, sizeof(line), "\"%0*d\"\n", LINE_LEN - 3, 0);
    w->read_bytes_max = 16384;
    for (size_t i = 0; i < PROXIES; i++) {
        peers[i] = shard_world_connect(w);
        begin(peers[i], "", (size_t)LINES * LINE_LEN);
        for (size_t k = 0; k < LINES; k++) {
            shard_peer_send(peers[i], line);
        }
    }
    for (int round = 0; round < 1000; round++) {
        while (shard_world_turn(w)) {
        }
        for (size_t i = 0; i < PROXIES; i++) {
            tap_check(peers[i]->got.len == 0 || peers[i]->sent.len == 0);
        }
        shard_world_commit(w);
    }
    tap_equal(w->log_count, (size_t)PROXIES * LINES);
}

SHARD_CASE(a_sender_that_asks_for_early_results_gets_them_as_it_goes)
{
    static const char *const fields[] = {DUPLEX, DUPLEX EXPECT};

    for (size_t i = 0; i < sizeof(fields) / sizeof(*fields); i++) {
        struct shard_peer *p = shard_world_connect(w);

        begin(p, fields[i], 100);
        send_lines(p, 1);
        pass(w, 550);
        tap_equal(count_of(shard_peer_take(p), "\"identifier\""), 1);
        send_lines(p, 1);
        tap_equal(count_of(shard_peer_take(p), "\"identifier\""), 1);
    }
}

SHARD_CASE_IN(small_world(), a_sender_can_finish_after_the_node_has_stopped)
{
    struct shard_peer *p = shard_world_connect(w);

    begin(p, "", 2 + 100 * 5000);
    send_lines(p, 1);
    for (int i = 0; i < 100; i++) {
        tap_check(!p->half_closed && !p->closed);
        for (int k = 0; k < 500; k++) {
            shard_peer_send(p, "1111111111");
        }
        pass(w, 200);
    }
    tap_equal(count_of(read_all(p), "exceeds the size limit"), 1);
}

HTTP_CASE(a_body_that_ends_early_gets_its_results_and_an_error)
{
    begin(p, "", 100);
    shard_peer_send(p, "1\n2\n3");
    shard_world_settle(w);
    shard_peer_end(p, false);
    tap_equal(count_of(read_all(p), "body is incomplete"), 1);
    tap_equal(w->log_count, 2);
}

static void expect_status(struct bytes got, const char *status)
{
    tap_equal_text(bytes_of(got.data, smaller(got.len, strlen(status))),
                   status);
}

SHARD_CASE_IN(small_world(), a_request_that_the_node_ends_has_an_error_status)
{
    static const char *const rests[] = {"", "1\r\n2\r\n", "zz\r\n"};

    for (size_t i = 0; i < sizeof(rests) / sizeof(*rests); i++) {
        struct shard_peer *p = shard_world_connect(w);
        struct bytes got;

        begin(p, "", CHUNKED);
        shard_peer_send(p, "2\r\n1\n\r\n");
        shard_peer_send(p, rests[i]);
        pass(w, w->options.limits.idle_timeout_ms + 100);
        got = shard_peer_take(p);
        expect_status(got, "HTTP/1.1 409");
        tap_equal(count_of(got, "\"identifier\""), 1);
        tap_equal(count_of(got, "stopped reading"), 1);
    }
}

SHARD_CASE(a_failing_log_ends_only_a_feed_that_sees_no_results)
{
    struct shard_peer *blind = shard_world_connect(w);
    struct shard_peer *duplex = shard_world_connect(w);
    struct shard_peer *sized = shard_world_connect(w);
    struct bytes got;

    begin(blind, "", CHUNKED);
    begin(duplex, DUPLEX, CHUNKED);
    begin(sized, "", 4);
    shard_peer_send(blind, "4\r\n{\n1\n\r\n");
    pass(w, 100);
    tap_equal(blind->got.len, 0);
    w->log_refuses = true;
    shard_peer_send(blind, "2\r\n2\n\r\n");
    shard_peer_send(duplex, "2\r\n2\n\r\n");
    shard_peer_send(sized, "2\n");
    pass(w, 100);
    got = shard_peer_take(blind);
    expect_status(got, "HTTP/1.1 409");
    tap_equal(count_of(got, "the next ones could be too"), 1);
    w->log_refuses = false;
    shard_peer_send(duplex, "2\r\n3\n\r\n");
    shard_peer_send(sized, "3\n");
    pass(w, 100);
    tap_equal(w->log_count, 3);
}

/* The first chunk looks like the end of a body. */
static void begin_slow_chunks(struct shard_peer *p)
{
    begin(p, "", CHUNKED);
    shard_peer_send(p, "7d0\r\n");
    for (int i = 0; i < 1000; i++) {
        shard_peer_send(p, "1\n");
    }
    shard_peer_send(p, "\r\n3\r\n0\r\n\r\n");
    while (shard_world_turn(p->world)) {
    }
    shard_world_commit(p->world);
    shard_world_turn(p->world);
    tap_equal(p->got.len, 0);
}

HTTP_CASE(the_end_of_a_chunked_body_is_read_ahead)
{
    struct bytes got;

    w->read_bytes_max = 7;
    begin_slow_chunks(p);
    shard_peer_send(p, "0;a=b\r\nA: b\r\n\r\n" HEALTH);
    while (shard_world_turn(w)) {
    }
    tap_check(w->log_count < 1000 && p->got.len > 0);
    pass(w, 500);
    got = shard_peer_take(p);
    tap_equal(count_of(got, "\"identifier\""), 1001);
    tap_equal(count_of(got, "200 OK"), 2);
}

HTTP_CASE(lines_that_were_read_ahead_outlast_their_sender)
{
    begin_slow_chunks(p);
    shard_peer_end(p, false);
    tap_equal(count_of(read_all(p), "body is incomplete"), 1);
    tap_equal(w->log_count, 1001);
}

SHARD_CASE_IN(small_world(), a_chunked_body_is_read_ahead_within_the_bound)
{
    struct shard_peer *p = shard_world_connect(w);

    w->read_bytes_max = 1000;
    begin(p, "", CHUNKED);
    for (int i = 0; i < 3000; i++) {
        shard_peer_send(p, "2\r\n1\n\r\n");
    }
    shard_peer_send(p, "0\r\n\r\n");
    while (shard_world_turn(w)) {
    }
    tap_check(p->sent.len > 10000);
    expect_status(read_all(p), "HTTP/1.1 200");
    tap_equal(w->log_count, 3000);
}

#define ENDING "&end=true"
#define CONFIRMED "{\"failed\":[],\"successful\":[],\"end\":true}\n"

/* `wanted` has each event and a space, with a full stop for an end mark. */
static void expect_log(const struct shard_world *w, const char *wanted)
{
    struct buffer text;

    buffer_init(&text, 1024);
    for (size_t i = 0; i < w->log_count; i++) {
        buffer_append(&text, w->log[i]->content);
        buffer_text(&text, w->log[i]->end ? ". " : " ");
    }
    tap_equal_text(buffer_view(&text), wanted);
    buffer_done(&text);
}

/* The response has `results` lines with an identifier, and then `last`. */
static void expect_response(struct shard_peer *p,
                            size_t results,
                            const char *last)
{
    struct bytes got;

    pass(p->world, 500);
    got = shard_peer_take(p);
    tap_check(bytes_ends_with(got, bytes_text(END)));
    tap_equal(count_of(got, "\"identifier\""), results);
    tap_equal(count_of(got, last), 1);
    tap_equal(count_of(got, CONFIRMED), strcmp(last, CONFIRMED) == 0);
}

HTTP_CASE(the_last_line_gets_the_mark_however_slow_the_log_is)
{
    begin_with(p, ENDING, "", 8);
    shard_peer_send(p, "1\n2\n3\n\n\n");
    shard_world_wait(w, 1000);
    expect_response(p, 3, CONFIRMED);
    begin_with(p, ENDING, "", 3);
    shard_peer_send(p, "4\n5");
    expect_response(p, 2, CONFIRMED);
    expect_log(w, "1 2 3. 4 5. ");
}

HTTP_CASE(a_line_is_held_for_less_than_25_ms)
{
    begin_with(p, ENDING, "", CHUNKED);
    shard_peer_send(p, "2\r\n1\n\r\n");
    shard_world_settle(w);
    shard_world_wait(w, 10);
    shard_peer_send(p, "2\r\n\n2\r\n");
    shard_world_settle(w);
    expect_log(w, "");
    shard_world_wait(w, 14);
    shard_world_settle(w);
    expect_log(w, "1 ");
    shard_peer_send(p, "1\r\n\n\r\n");
    shard_world_settle(w);
    shard_world_wait(w, 10);
    shard_peer_send(p, "0\r\n\r\n");
    expect_response(p, 2, CONFIRMED);
    expect_log(w, "1 2. ");
}

HTTP_CASE(a_null_ends_the_stream_if_no_line_is_held)
{
    begin_with(p, ENDING, "", CHUNKED);
    shard_peer_send(p, "2\r\n1\n\r\n");
    pass(w, 100);
    shard_peer_send(p, "0\r\n\r\n");
    expect_response(p, 1, CONFIRMED);
    begin_with(p, ENDING, "", CHUNKED);
    shard_peer_send(p, "0\r\n\r\n");
    expect_response(p, 0, CONFIRMED);
    begin_with(p, ENDING, "", 0);
    expect_response(p, 0, CONFIRMED);
    expect_log(w, "1 null. null. null. ");
}

HTTP_CASE(a_failed_line_leaves_the_stream_open)
{
    static const char *const bodies[] = {"{\n1\n2\n", "3\n{\n4\n", "5\n6\n{\n"};

    for (size_t i = 0; i < 3; i++) {
        begin_with(p, ENDING, "", 6);
        shard_peer_send(p, bodies[i]);
        expect_response(p, 2, "because a line failed");
    }
    /* This failure is known only after the whole body has arrived. */
    w->log_refuses = true;
    begin_with(p, ENDING, "", 4);
    shard_peer_send(p, "7\n8\n");
    shard_world_wait(w, 100);
    shard_world_commit(w);
    w->log_refuses = false;
    expect_response(p, 1, "because a line failed");
    expect_log(w, "1 2 3 4 5 6 8 ");
}

HTTP_CASE(a_null_that_fails_is_the_last_line_of_the_response)
{
    w->log_refuses = true;
    begin_with(p, ENDING, "", 0);
    expect_response(p, 0, "\"errors\"");
}

SHARD_CASE(a_body_that_breaks_off_publishes_its_lines_but_no_end)
{
    struct shard_peer *p = shard_world_connect(w);

    begin_with(p, ENDING, "", 100);
    shard_peer_send(p, "1\n2\n3");
    shard_world_settle(w);
    shard_peer_end(p, false);
    expect_response(p, 2, "body is incomplete");
    p = shard_world_connect(w);
    begin_with(p, ENDING, "", CHUNKED);
    shard_peer_send(p, "2\r\n4\n\r\nzz\r\n");
    expect_response(p, 1, "stopped reading");
    p = shard_world_connect(w);
    begin_with(p, ENDING, "", CHUNKED);
    shard_peer_send(p, "3\r\n5\n0\r\n");
    pass(w, w->options.limits.request_timeout_ms + 100);
    expect_response(p, 1, "timed out");
    p = shard_world_connect(w);
    begin_with(p, ENDING, DUPLEX, CHUNKED);
    shard_peer_send(p, "2\r\n6\n\r\n");
    pass(w, w->options.limits.idle_timeout_ms + 100);
    tap_check(p->closed);
    expect_log(w, "1 2 4 5 6 ");
}

HTTP_CASE(the_held_line_and_the_end_wait_for_room)
{
    begin_with(p, ENDING, "", CHUNKED);
    intake_add(&w->intake, w->intake.bytes_max);
    shard_peer_send(p, "2\r\n1\n\r\n");
    pass(w, 100);
    shard_peer_send(p, "2\r\n2\n\r\n");
    pass(w, 100);
    expect_log(w, "");
    intake_release(&w->intake, w->intake.bytes_max);
    pass(w, 100);
    intake_add(&w->intake, w->intake.bytes_max);
    shard_peer_send(p, "0\r\n\r\n");
    pass(w, 100);
    expect_log(w, "1 2 ");
    intake_release(&w->intake, w->intake.bytes_max);
    expect_response(p, 2, CONFIRMED);
    expect_log(w, "1 2 null. ");

    intake_add(&w->intake, w->intake.bytes_max);
    begin_with(p, ENDING, "", 0);
    pass(w, w->options.limits.request_timeout_ms + 100);
    intake_release(&w->intake, w->intake.bytes_max);
    expect_response(p, 0, "timed out");
    tap_equal(w->log_count, 3);
}

HTTP_CASE(a_long_body_has_one_mark)
{
    begin_with(p, ENDING, "", 2000);
    for (int i = 0; i < 1000; i++) {
        shard_peer_send(p, "1\n");
    }
    shard_world_wait(w, 100); /* fills every slot */
    expect_response(p, 1000, CONFIRMED);
    tap_equal(w->log_count, 1000);
    for (size_t i = 0; i < w->log_count; i++) {
        tap_equal(w->log[i]->end, i == 999);
    }
}

TAP_MAIN()
