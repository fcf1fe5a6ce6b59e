/* SPDX-License-Identifier: Apache-2.0 */
/* Where the first round of a reader of values ends. Another shard may have
 * acknowledged a write that this one has yet to walk to. The reader must not
 * get the value that this write has replaced. */
#include "src/node/config/namespace.h"
#include "tests/lib/replay_world.h"
#include "tests/lib/resume_talk.h"

/* Its turns read no pages, so that a case can look at the first request. */
static struct shard_world *new_world(void)
{
    struct shard_world *w = shard_world_new(NULL);

    shard_world_namespace(
        w,
        &w->namespaces,
        "kept",
        &(struct namespace_rules){.history = true,
                                  .resume_ms = WINDOW_MS,
                                  .window.channel.latest = true});
    w->pages_per_turn = 0;
    publish(w, "1");
    return w;
}

#define LATEST_CASE(name) SHARD_CASE_IN(new_world(), name)

static void expect_round_after_write(struct shard_world *w,
                                     const char *id,
                                     const char *members)
{
    struct shard_peer *p = shard_world_websocket(w);
    struct log_page_request request;
    struct batch *batch;

    shard_world_publish(w, CHANNEL, "2");
    batch = shard_world_store(w);
    replay_subscribe_as(p, id, CHANNEL, members);
    (void)joined(p);
    tap_check(!shard_next_page(w->shard, &request));
    shard_world_give(w, batch);
    shard_world_settle(w);
    tap_check(shard_next_page(w->shard, &request));
    tap_equal(request.position.horizon, shard_world_last_place(w));
    w->page.failed = true;
    (void)shard_page_read(w->shard, w->now, &w->page);
}

LATEST_CASE(a_snapshot_has_every_acknowledged_write)
{
    expect_round_after_write(w, "s", REPLAY_CURSORS);
}

LATEST_CASE(a_reader_with_a_cursor_gets_no_replaced_value)
{
    struct shard_peer *p = replay_subscriber(w, "/default/a", REPLAY_CURSORS);
    char cursor[1024];

    shard_world_settle(w);
    replay_last_cursor(shard_peer_lines(p), "cursor", cursor);
    expect_round_after_write(w, "s", replay_from(cursor));
}

LATEST_CASE(a_reader_that_resumes_by_its_id_gets_no_replaced_value)
{
    cut(join(w, ID));
    expect_round_after_write(w, ID, "\"cursor\":false");
    tap_equal(w->metrics.resumes, 1);
}

TAP_MAIN()
