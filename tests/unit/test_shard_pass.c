/* SPDX-License-Identifier: Apache-2.0 */
/* A batch that concerns none of a shard's clients moves its position without a
 * turn. Any other batch is refused, and changes nothing. */
#include "base/cleanup.h"
#include "proto/appsync/cursor.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/shard/walk.h"
#include "tests/lib/replay_told.h"
#include "tests/lib/shard_talk.h"

/* Takes the batch over. */
static void passes(struct shard_world *w, struct batch *batch)
{
    tap_check(walk_pass(w->shard, batch));
    batch_unref(batch);
    tap_equal(w->shard->fanout->place, shard_world_last_place(w));
    tap_check(!shard_walk_pending(w->shard));
}

/* Likewise. The shard then walks it. */
static void is_walked(struct shard_world *w, struct batch *batch)
{
    const struct fanout *f = w->shard->fanout;
    uint64_t place = f->place;
    struct vector before;

    vector_copy(&before, &f->vector);
    tap_check(!walk_pass(w->shard, batch));
    tap_equal(f->place, place);
    tap_check(vector_covers(&before, &f->vector));
    replay_give(w, batch);
}

static struct shard_peer *reader(struct shard_world *w,
                                 const char *channel,
                                 const char *members)
{
    struct shard_peer *p = shard_world_websocket(w);

    replay_subscribe(p, channel, members);
    shard_world_settle(w);
    return p;
}

REPLAY_CASE(a_batch_for_other_channels_passes_and_frees_its_intake)
{
    struct shard_peer *p = reader(w, "/default/b", REPLAY_CURSORS);

    passes(w, replay_store(w, 0, 3));
    tap_equal(w->intake.bytes, 0);
    tap_equal(vector_get(&w->shard->fanout->vector, w->log[2]->origin),
              w->log[2]->sequence);
    replay_publish(w, "/default/b", 3, 2);
    replay_is_told(p, "3-4");
}

REPLAY_CASE(later_subscribers_begin_after_passed_events_or_replay_them)
{
    struct shard_peer *live;
    struct shard_peer *all;

    passes(w, replay_store(w, 0, 3));
    live = reader(w, "/default/a", REPLAY_CURSORS);
    all = reader(w, "/default/a", REPLAY_ALL);
    is_walked(w, replay_store(w, 3, 1));
    replay_is_told(live, "3");
    replay_is_told(all, "0-3");
}

REPLAY_CASE(one_matching_event_has_the_whole_batch_walked)
{
    struct shard_peer *p = reader(w, "/default/*", REPLAY_CURSORS);

    shard_world_publish(w, "/other/a", "1");
    is_walked(w, replay_store(w, 0, 1));
    replay_is_told(p, "0");
}

REPLAY_CASE(a_batch_with_a_response_is_walked)
{
    struct shard_peer *p = shard_world_connect(w);

    post(p);
    shard_world_turn(w);
    is_walked(w, shard_world_store(w));
    tap_equal(shard_peer_answer(p, NULL), 200);
}

REPLAY_CASE(a_batch_does_not_overtake_one_that_waits)
{
    shard_world_give(w, replay_store(w, 0, 1));
    is_walked(w, replay_store(w, 1, 1));
    passes(w, replay_store(w, 2, 1));
}

REPLAY_CASE(a_large_batch_is_walked)
{
    passes(w, replay_store(w, 0, WALK_PASS_EVENTS_MAX));
    is_walked(w, replay_store(w, 0, WALK_PASS_EVENTS_MAX + 1));
}

REPLAY_CASE(a_cursor_ahead_of_the_shard_waits_for_events_of_any_channel)
{
    struct batch *batch = replay_store(w, 0, 2);
    struct vector at = {0};
    CLEANUP(buffer_done) struct buffer cursor = {.cap = 1024};
    struct shard_peer *p;

    tap_check(vector_set(&at, w->log[1]->origin, w->log[1]->sequence));
    cursor_print(&at, &cursor);
    buffer_append(&cursor, bytes_of("", 1));
    p = reader(w, "/default/b", replay_from((const char *)cursor.data));
    is_walked(w, batch);
    passes(w, replay_store(w, 2, 1));
    replay_publish(w, "/default/b", 3, 1);
    replay_is_told(p, "3");
}

REPLAY_CASE(losses_duplicates_prunes_and_records_of_engines_are_walked)
{
    struct batch *batch = replay_store(w, 0, 1);

    batch->events[0]->duplicate = true;
    is_walked(w, batch);
    batch = replay_store(w, 1, 1);
    batch->events[0]->gone = true;
    is_walked(w, batch);
    is_walked(w, shard_world_skip(w, 800, 5));
    is_walked(w, batch_new_prune(&w->intake, 2, &w->shard->fanout->vector));
    is_walked(w, shard_world_record(w, 1600, 1, "/default/a", "1"));
}

TAP_MAIN()
