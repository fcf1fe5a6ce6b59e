/* SPDX-License-Identifier: Apache-2.0 */
/* The arithmetic and the layout of `weir top`. */
#include "base/cleanup.h"
#include "proto/json/json_value.h"
#include "src/cli/monitor/top_sample.h"
#include "src/cli/monitor/top_view.h"
#include "tests/lib/tap.h"

#define ROOM ((size_t)1 << 20)

#define NODE(id, started, uptime, events, counts)                     \
    "{'node':'" id "','started_ms':" #started ",'uptime_ms':" #uptime \
    ",'gauges':{'connections_open':2},'counters':{'events':" #events  \
    "},'latency':{'publish':{'counts':[" counts "]}}}"
#define ABSENT(id) "{'node':'" id "','responded':false}"
#define STATS(nodes) "{'latency_bounds_ms':[1,10],'nodes':[" nodes "]}"

/* Tests write JSON with single quotes. */
static struct bytes quoted(struct buffer *text)
{
    for (size_t i = 0; i < text->len; i++) {
        text->data[i] = text->data[i] == '\'' ? '"' : text->data[i];
    }
    tap_check(json_valid(buffer_view(text)));
    return buffer_view(text);
}

/* An empty `wanted`: the sample has nothing at `path`. */
static void expect(const char *before,
                   const char *now,
                   const char *path,
                   const char *wanted)
{
    CLEANUP(buffer_done) struct buffer a = {.cap = ROOM};
    CLEANUP(buffer_done) struct buffer b = {.cap = ROOM};
    CLEANUP(buffer_done) struct buffer sample = {.cap = ROOM};
    struct bytes got;

    buffer_text(&a, before);
    buffer_text(&b, now);
    top_sample_write(quoted(&a), quoted(&b), bytes_text(""), &sample);
    tap_check(json_valid(buffer_view(&sample)));
    got = json_value_at(buffer_view(&sample), path);
    if (wanted[0] == '\0' || strchr(path, '.') != NULL
            ? !bytes_equal_text(got, wanted)
            : !bytes_contain_text(got, wanted)) {
        buffer_u8(&sample, 0);
        tap_fail(path, 0, (const char *)sample.data);
    }
}

TAP_CASE(each_nodes_rate_uses_its_own_clock)
{
    expect(STATS(NODE("a", 1, 1000, 10, "") "," NODE("b", 1, 9000, 0, "")),
           STATS(NODE("a", 1, 3000, 30, "") "," NODE("b", 1, 9500, 1, "")),
           "total.per_second.events",
           "12.0");
}

TAP_CASE(a_restarted_node_counts_from_its_start)
{
    expect(STATS(NODE("a", 1, 90000, 5000, "")),
           STATS(NODE("a", 2, 500, 4, "")),
           "total.per_second.events",
           "8.0");
    expect(STATS(NODE("a", 1, 100, 3, "")),
           STATS(NODE("a", 2, 500, 4, "")),
           "total.per_second.events",
           "8.0");
}

TAP_CASE(a_node_that_missed_a_response_has_no_rate)
{
    expect(STATS(ABSENT("a")),
           STATS(NODE("a", 1, 500, 4, "")),
           "total.per_second",
           "");
    expect(STATS(NODE("a", 1, 500, 4, "")),
           STATS(ABSENT("a")),
           "total.per_second",
           "");
}

TAP_CASE(percentiles_come_from_the_buckets_of_the_interval)
{
#define BEFORE \
    STATS(NODE("a", 1, 1, 0, "0,0,500") "," NODE("b", 1, 1, 0, "0,0,0"))
#define NOW(a, b) STATS(NODE("a", 1, 2, 0, a) "," NODE("b", 1, 2, 0, b))
    expect(
        BEFORE, NOW("99,0,500", "0,1,0"), "total.latency.publish.p99_ms", "1");
    expect(
        BEFORE, NOW("98,0,500", "0,2,0"), "total.latency.publish.p99_ms", "10");
    expect(
        BEFORE, NOW("98,0,500", "0,2,0"), "total.latency.publish.p50_ms", "1");
    expect(BEFORE,
           NOW("0,0,501", "0,0,0"),
           "total.latency.publish.p50_ms",
           "null");
    expect(BEFORE, NOW("0,0,500", "0,0,0"), "total.latency.publish.p50_ms", "");
}

TAP_CASE(a_node_is_as_far_behind_as_its_worst_linked_peer_says)
{
#define SAYS(id, link, ms)                                                     \
    "{'node':'" id "','peers':[{'node':'a','link':'" link "','behind_ms':" #ms \
    "}]}"
    expect("{}",
           STATS(ABSENT("a") "," SAYS("b", "open", 70) "," SAYS(
               "c", "open", 5) "," SAYS("d", "none", 900)),
           "nodes",
           "\"behind_ms\":70}");
}

TAP_CASE(a_source_has_its_worst_state_and_the_sum_of_its_readers)
{
#define READS(id, uptime, state, records)                                  \
    "{'node':'" id "','started_ms':1,'uptime_ms':" #uptime                 \
    ",'sources':[{'namespace':'n','state':'" state "','records':" #records \
    "}]}"
    expect(STATS(READS("a", 1000, "up", 1) "," READS("b", 1000, "up", 1)),
           STATS(READS("a", 2000, "up", 4) "," READS("b", 2000, "down", 3)),
           "sources",
           "\"state\":\"down\",\"lag_records\":0,\"lag_ms\":0,\"records_per_"
           "second\":5.0}]");
}

static void write_crowd(struct buffer *out)
{
    buffer_text(out, "{'nodes':[");
    for (unsigned i = 0; i < 32; i++) {
        buffer_printf(
            out,
            "%s{'node':'%016x','host':'\\u001b[2J\\u4e2d','state':'%s'}",
            i > 0 ? "," : "",
            i,
            i == 31 ? "dead" : "alive");
    }
    buffer_printf(out, "],'channels':[{'channel':'/%0250d/end'}],'sinks':[", 0);
    for (unsigned i = 0; i < 50; i++) {
        buffer_printf(out,
                      "%s{'name':'s%u','state':'running','lag_ms':%u}",
                      i > 0 ? "," : "",
                      i,
                      i == 40 ? 9000 : 0);
    }
    buffer_text(out, "],'sources':[{'namespace':'orders','state':'up'}]}");
}

TAP_CASE(the_view_fits_any_window_and_has_no_control_characters)
{
    CLEANUP(buffer_done) struct buffer sample = {.cap = ROOM};
    CLEANUP(buffer_done) struct buffer view = {.cap = ROOM};

    write_crowd(&sample);
    for (size_t i = 1; i < 200; i++) {
        struct top_view_size size = {.columns = i, .rows = 1 + i * 7 % 60};
        struct bytes rest;
        struct bytes line;
        size_t rows = 0;

        buffer_clear(&view);
        top_view_write(quoted(&sample), bytes_text("\033[H"), size, &view);
        rest = buffer_view(&view);
        tap_check(!bytes_contain_text(rest, "\033"));
        for (; rest.len > 0 && bytes_split(&rest, '\n', &line); rows++) {
            tap_check(line.len <= size.columns);
        }
        tap_check(rows > 0 && rows <= size.rows);
    }
}

TAP_CASE(a_small_window_keeps_every_table_and_the_rows_in_trouble)
{
    static const char *const wanted[] = {
        "000000000000001f", "/end", "s40", "orders", "more"};
    CLEANUP(buffer_done) struct buffer sample = {.cap = ROOM};
    CLEANUP(buffer_done) struct buffer view = {.cap = ROOM};

    write_crowd(&sample);
    top_view_write(
        quoted(&sample), bytes_text(""), (struct top_view_size){80, 24}, &view);
    for (size_t i = 0; i < sizeof(wanted) / sizeof(wanted[0]); i++) {
        tap_check(bytes_contain_text(buffer_view(&view), wanted[i]));
    }
}

TAP_MAIN()
