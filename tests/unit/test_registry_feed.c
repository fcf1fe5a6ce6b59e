/* SPDX-License-Identifier: Apache-2.0 */
/* Feeds between registries, without links. */
#include "cluster/shared/registry_feed.h"

#include "base/rc.h"
#include "base/splitmix.h"
#include "tests/lib/tap.h"

#include <stdio.h>

#define NODES 4

static struct registry *nodes[NODES];
static struct registry_feed feeds[NODES][NODES]; /* from, to */
static struct buffer held[NODES][NODES];
static struct buffer questions[NODES][NODES];
static struct buffer piece;

static void open_feed(size_t from, size_t to)
{
    registry_feed_begin(&feeds[from][to], nodes[from]);
    buffer_clear(&held[from][to]);
}

static void begin(void)
{
    buffer_init(&piece, REGISTRY_NEWS_BYTES_MAX);
    for (size_t a = 0; a < NODES; a++) {
        nodes[a] = registry_new(8 * (a + 1), (struct guard){0});
        registry_feed_prepare(nodes[a]);
        for (size_t b = 0; b < NODES; b++) {
            buffer_init(&held[a][b], REGISTRY_HELD_BYTES_MAX);
            buffer_init(&questions[a][b], REGISTRY_NEWS_BYTES_MAX);
            open_feed(a, b);
        }
    }
}

static void end(void)
{
    buffer_done(&piece);
    for (size_t a = 0; a < NODES; a++) {
        registry_free(nodes[a]);
        for (size_t b = 0; b < NODES; b++) {
            buffer_done(&held[a][b]);
            buffer_done(&questions[a][b]);
        }
    }
}

/* One piece, question or response. Returns the size of the piece. */
static size_t advance(size_t from, size_t to, size_t unasked_max)
{
    struct registry_feed *f = &feeds[from][to];
    struct buffer *question = &questions[from][to];

    if (registry_feed_next(f, unasked_max, &piece)) {
        tap_equal(registry_hear_from(nodes[to],
                                     feeds[to][from].id,
                                     &held[from][to],
                                     buffer_view(&piece)),
                  0);
        return piece.len;
    }
    if (f->asked != 0) {
        tap_equal(
            registry_feed_respond(nodes[to], buffer_view(question), &piece), 0);
        tap_equal(registry_feed_take_response(f, buffer_view(&piece)), 0);
    } else if (f->state == REGISTRY_FEED_UNVERIFIED) {
        registry_feed_ask(f, question);
    }
    return 0;
}

static size_t finish(size_t from, size_t to)
{
    size_t bytes = 0;

    do {
        bytes += advance(from, to, 0);
    } while (feeds[from][to].state != REGISTRY_FEED_CURRENT);
    return bytes;
}

static void put(size_t node, const char *key, const char *value)
{
    registry_put(nodes[node], 1, key, bytes_text(value));
}

static uint64_t version(size_t node, const char *key)
{
    return registry_get(nodes[node], key, NULL);
}

TAP_CASE(only_a_peer_that_lacks_an_entry_or_its_removal_gets_it)
{
    begin();
    put(1, ".own", "v");
    for (int removes = 0; removes < 2; removes++) {
        put(0, "a", removes ? "" : "v");
        tap_check(finish(0, 1) > 0 && finish(0, 2) > 0);
        tap_equal(advance(1, 0, SIZE_MAX), 0);
        tap_equal(finish(1, 2), 0);
        tap_check(finish(1, 3) > 0);
        tap_equal(registry_count(nodes[3], ""), !removes);
    }
    end();
}

TAP_CASE(a_peer_that_has_lost_its_own_entry_gets_it_on_a_new_link)
{
    begin();
    put(0, "a", "v");
    (void)finish(0, 1);
    registry_forget(nodes[0], "a");
    open_feed(1, 0);
    (void)finish(1, 0);
    tap_check(version(0, "a") != 0);
    end();
}

TAP_CASE(held_pieces_are_merged_although_the_last_whole_key_is_skipped)
{
    begin();
    put(1, "=a", "v");
    put(0, "=b", "v");
    (void)finish(0, 1);
    (void)finish(0, 2);
    tap_check(advance(1, 2, 0) > 0);
    tap_equal(version(2, "=a"), 0);
    tap_equal(finish(1, 2), 0);
    tap_check(version(2, "=a") != 0);
    end();
}

TAP_CASE(malformed_questions_and_responses_are_refused)
{
    struct registry_feed *f = &feeds[0][1];
    const struct bytes last = BYTES_LITERAL("\xff\x0f........");
    const struct bytes beyond = BYTES_LITERAL("\x00\x10........");

    begin();
    tap_equal(registry_feed_respond(nodes[0], last, &piece), 0);
    tap_equal(registry_feed_respond(nodes[0], beyond, &piece), RC_MALFORMED);
    tap_equal(registry_feed_respond(nodes[0], bytes_of(last.data, 9), &piece),
              RC_MALFORMED);
    tap_equal(registry_feed_take_response(f, bytes_text("")), RC_MALFORMED);
    put(0, "a", "v");
    open_feed(0, 1);
    (void)advance(0, 1, 0);
    tap_equal(registry_feed_take_response(f, bytes_of(beyond.data, 2)),
              RC_MALFORMED);
    tap_equal(registry_feed_take_response(f, bytes_of(last.data, 1)),
              RC_MALFORMED);
    tap_equal(registry_feed_take_response(f, bytes_of(last.data, 2)), 0);
    end();
}

/* Two whole keys that do not fit into one piece. */
static void put_pair(size_t node, uint64_t wall_ms)
{
    static const char value[REGISTRY_FEED_PIECE_BYTES / 2];

    buffer_clear(&piece);
    for (size_t i = 0; i < 2; i++) {
        buffer_blob(&piece, bytes_text(i == 0 ? "=a" : "=b"));
        buffer_blob(&piece, bytes_of(value, sizeof(value)));
    }
    registry_put_all(nodes[node], wall_ms, buffer_view(&piece), false);
}

/* A node numbers a new key by how many it has. */
TAP_CASE(a_current_feed_has_omitted_nothing_and_whole_keys_stay_together)
{
    uint64_t random = 1;
    char key[32];

    begin();
    for (uint64_t turn = 1; turn < 10000; turn++) {
        size_t a = splitmix_below(&random, NODES);
        size_t b = (a + 1 + splitmix_below(&random, NODES - 1)) % NODES;
        uint64_t action = splitmix_below(&random, 100);

        snprintf(key, sizeof(key), "n%zu", registry_count(nodes[a], "n"));
        if (action == 0) {
            open_feed(a, b);
            open_feed(b, a);
        } else if (action == 1) {
            put_pair(a, turn);
        } else if (action < 8) {
            put(a, key, "v");
        } else {
            (void)advance(a, b, action < 30 ? 300 : 0);
        }
        tap_equal(version(b, "=a"), version(b, "=b"));
        if (feeds[a][b].passed == registry_edition(nodes[a])) {
            tap_check(registry_count(nodes[b], "n") >=
                      registry_count(nodes[a], "n"));
        }
    }
    end();
}

TAP_MAIN()
