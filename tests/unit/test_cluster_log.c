/* SPDX-License-Identifier: Apache-2.0 */
/* The records that replication reads from a log for its peers. */
#include "base/cleanup.h"
#include "src/io/cluster/cluster_log.h"
#include "tests/lib/log_fixture.h"

#define LARGE 600000 /* two such events exceed the smallest log */

/* Without content, it is a stand-in. */
static void put(struct log *log, const char *channel, size_t len)
{
    AUTO_FREE uint8_t *content = alloc_zero(len + 1);
    struct event *event =
        event_new(bytes_text(channel), bytes_of(content, len));

    event->origin = FIXTURE_ORIGIN;
    event->predecessor = log_seek_last(log, FIXTURE_ORIGIN);
    event->sequence = event->predecessor + 1;
    event->gone = len == 0;
    fixture_put(log, event);
    (void)fixture_trim_all(log, 0);
}

static bool print(void *context, const struct replication_record *given)
{
    struct record r;

    tap_equal(record_decode(given->bytes, &r), 0);
    tap_check(r.predecessor == given->predecessor &&
              r.sequence == given->sequence && r.gone == given->gone);
    buffer_printf(context,
                  "%d-%d %.*s;",
                  (int)r.predecessor,
                  (int)r.sequence,
                  (int)r.channel.len,
                  (const char *)r.channel.data);
    return true;
}

static void expect_given(struct log *log, const char *expected)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = 1024};
    struct cluster_log l = {.log = log};

    tap_equal(cluster_log_functions(&l).read(
                  &l, 1, REPLICATION_PAGE_BYTES, print, &text),
              0);
    tap_equal_text(buffer_view(&text), expected);
}

TAP_CASE(a_stand_in_names_an_evicted_namespace_only_up_to_its_last_event)
{
    const char *dir = fixture_dir();
    struct log *log = fixture_open_small(dir);

    put(log, "/quiet/x", 1);
    put(log, "/b/x", 1);
    put(log, "/a/x", LARGE + LARGE / 4);
    put(log, "/b/x", LARGE);
    put(log, "/b/x", LARGE);
    for (int n = 0; n < 2; n++) {
        expect_given(log, "0-1 /quiet/x;1-3 /b/a;3-4 /b;");
        fixture_close(log);
        log = fixture_open_small(dir);
    }
    fixture_close(log);
}

TAP_CASE(a_stand_in_from_a_peer_keeps_all_its_namespaces)
{
    struct log *log = fixture_open(fixture_dir());

    put(log, EVENT_GONE_ANY, 0);
    put(log, "/a/b", 0);
    expect_given(log, "0-1 /;1-2 /a/b;");
    fixture_close(log);
}

TAP_MAIN()
