/* SPDX-License-Identifier: Apache-2.0 */
/* Subscriptions to one shard that begin in the past: numbered events, and what
 * arrives of them. */
#ifndef TESTS_LIB_REPLAY_WORLD_H
#define TESTS_LIB_REPLAY_WORLD_H

#include "tests/lib/shard_world.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

/* Members of a subscription that say where it begins. */
#define REPLAY_ALL "\"replay\":{\"all\":true}"
#define REPLAY_LAST(count) "\"replay\":{\"last\":" #count "}"
#define REPLAY_CURSORS "\"cursor\":true"

#define REPLAY_CASE(name) SHARD_CASE_IN(replay_world(), name)

static inline struct shard_world *replay_world(void)
{
    struct shard_world_options options = shard_world_defaults();
    struct shard_world *w;

    options.limits.send_buffer_max = 4096;
    w = shard_world_new(&options);
    shard_world_page_events(w, 9);
    w->pages_per_turn = 2;
    return w;
}

static inline void replay_publish(struct shard_world *w,
                                  const char *channel,
                                  int first,
                                  int count)
{
    char text[128];

    for (int number = first; number < first + count; number++) {
        (void)snprintf(text, sizeof(text), "\"%d:%050d\"", number, 0);
        shard_world_publish(w, channel, text);
        shard_world_commit(w);
        shard_world_turn(w);
    }
}

/* Short ones of /default/a, which the log has, and so another shard; this one
 * has yet to be given them. */
static inline struct batch *replay_store(struct shard_world *w,
                                         int first,
                                         int count)
{
    char text[16];

    for (int number = first; number < first + count; number++) {
        (void)snprintf(text, sizeof(text), "\"%d:\"", number);
        shard_world_publish(w, "/default/a", text);
    }
    return shard_world_store(w);
}

static inline void replay_subscribe_as(struct shard_peer *p,
                                       const char *id,
                                       const char *channel,
                                       const char *members)
{
    shard_peer_say(p,
                   "{\"type\":\"subscribe\",\"id\":\"%s\",\"channel\":\"%s\","
                   "\"authorization\":{\"x-api-key\":\"%s\"},%s}",
                   id,
                   channel,
                   p->world->key,
                   members);
}

static inline void replay_subscribe(struct shard_peer *p,
                                    const char *channel,
                                    const char *members)
{
    replay_subscribe_as(p, "s", channel, members);
}

/* A WebSocket of its own that is. */
static inline struct shard_peer *replay_subscriber(struct shard_world *w,
                                                   const char *channel,
                                                   const char *members)
{
    struct shard_peer *p = shard_world_websocket(w);

    replay_subscribe(p, channel, members);
    return p;
}

/* Ask for a page of history. */
__attribute__((format(printf, 2, 3))) static inline void replay_ask(
    struct shard_peer *p, const char *query, ...)
{
    char text[2048];
    va_list arguments;

    va_start(arguments, query);
    (void)vsnprintf(text, sizeof(text), query, arguments);
    va_end(arguments);
    shard_peer_send(p, "GET /event?");
    shard_peer_send(p, text);
    shard_peer_send(p, " HTTP/1.1\r\nHost: h\r\nx-api-key: ");
    shard_peer_send(p, p->world->key);
    shard_peer_send(p, "\r\n\r\n");
}

/* What stands behind each `event` begins with exactly these numbers, in order.
 */
static inline void replay_numbers(const char *text,
                                  const char *event,
                                  int first,
                                  int end)
{
    int number = first;

    for (text = strstr(text, event); text != NULL;
         text = strstr(text + 1, event)) {
        tap_equal(atoi(text + strlen(event)), number);
        number++;
    }
    tap_equal(number, end);
}

/* The lines have exactly these numbers. */
static inline void replay_has_exactly(const char *lines, int first, int end)
{
    replay_numbers(lines, "\"event\":\"\\\"", first, end);
}

/* A subscriber has got exactly these since the last look. */
static inline void replay_got(struct shard_peer *p, int first, int end)
{
    replay_has_exactly(shard_peer_lines(p), first, end);
}

/* The same once all has settled. */
static inline void replay_gets(struct shard_peer *p, int first, int end)
{
    shard_world_settle(p->world);
    replay_got(p, first, end);
}

/* The next answer is a page of history with exactly these. */
static inline void replay_page(struct shard_peer *p, int first, int end)
{
    tap_equal(shard_peer_answer(p, NULL), 200);
    buffer_u8(&p->taken, 0);
    replay_numbers((const char *)p->taken.data, "\"event\":\"", first, end);
}

/* The value of the last member of that name. */
static inline void replay_last_cursor(const char *lines,
                                      const char *name,
                                      char ret[1024])
{
    const char *found = NULL;

    for (const char *at = strstr(lines, name); at != NULL;
         at = strstr(at + 1, name)) {
        found = at + strlen(name);
    }
    tap_check(found != NULL);
    tap_check(sscanf(found, "\":\"%1000[^\"]", ret) == 1);
}

/* The members that say: after that cursor; in memory that the next call uses
 * again. */
static inline const char *replay_from(const char *cursor)
{
    static char members[1100];

    (void)snprintf(
        members, sizeof(members), "\"replay\":{\"after\":\"%s\"}", cursor);
    return members;
}

static inline void replay_after(struct shard_peer *p,
                                const char *channel,
                                const char *cursor)
{
    replay_subscribe(p, channel, replay_from(cursor));
}

#endif
