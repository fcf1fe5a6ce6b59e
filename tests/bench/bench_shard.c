/* SPDX-License-Identifier: Apache-2.0 */
/* What a shard spends on an event, from a log that is in memory to sockets that
 * take everything:
 *     valgrind --tool=callgrind --toggle-collect=shard_step \
 *         --toggle-collect=shard_walk --toggle-collect=shard_next_send \
 *         --toggle-collect=shard_sent tests/bench/bench_shard fanout 200
 * `fanout` is to 200 subscribers; `websocket` and `http` are publishes that
 * nobody listens to. `paced` is `fanout` at 50 events a second, and `resume` is
 * that with resumable subscribers, which respond to pings. The number is of
 * events: what one costs is the difference between two runs, divided by that of
 * their numbers. */
#include "base/check.h"
#include "tests/lib/shard_world.h"

#include <stdio.h>
#include <stdlib.h>

#define SUBSCRIBERS 200

static void publish_http(struct shard_world *w, struct shard_peer *p)
{
    static const char body[] =
        "{\"channel\":\"/default/b\",\"events\":[\"1\"]}";
    char request[4096];

    (void)snprintf(request,
                   sizeof(request),
                   "POST /event HTTP/1.1\r\nHost: h\r\nx-api-key: %s\r\n"
                   "Content-Length: %zu\r\n\r\n%s",
                   w->key,
                   sizeof(body) - 1,
                   body);
    shard_peer_send(p, request);
    shard_world_settle(w);
    check(shard_peer_answer(p, NULL) == 200);
}

static void paced(struct shard_world *w, uint64_t resume_ms, int events)
{
    struct shard_peer *peers[SUBSCRIBERS];

    shard_world_namespace(
        w,
        &w->namespaces,
        "paced",
        &(struct namespace_rules){.history = true, .resume_ms = resume_ms});
    for (int i = 0; i < SUBSCRIBERS; i++) {
        char id[40];

        (void)snprintf(id, sizeof(id), "00000000-0000-4000-8000-%012d", i);
        peers[i] = shard_world_websocket(w);
        shard_peer_subscribe(peers[i], id, "/paced/a");
    }
    shard_world_settle(w);
    shard_world_wait(w, 1000);
    while (events-- > 0) {
        shard_world_publish(w, "/paced/a", "{\"some\":\"event\"}");
        shard_world_settle(w);
        shard_world_wait(w, 20);
        for (int i = 0; i < SUBSCRIBERS; i++) {
            (void)shard_peer_lines(peers[i]);
        }
    }
}

int main(int argc, char **argv)
{
    struct shard_world *w = shard_world_new(NULL);
    bool fanout = argc == 3 && strcmp(argv[1], "fanout") == 0;
    bool http = argc == 3 && strcmp(argv[1], "http") == 0;
    struct shard_peer *p =
        http ? shard_world_connect(w) : shard_world_websocket(w);
    int events;

    check(argc == 3);
    events = atoi(argv[2]);
    for (int i = 0; fanout && i < SUBSCRIBERS; i++) {
        shard_peer_subscribe(shard_world_websocket(w), "s", "/default/a");
    }
    shard_world_settle(w);
    if (strcmp(argv[1], "paced") == 0 || strcmp(argv[1], "resume") == 0) {
        paced(w, strcmp(argv[1], "resume") == 0 ? 600000 : 0, events);
        events = 0;
    }
    while (events-- > 0) {
        if (fanout) {
            shard_world_publish(w, "/default/a", "{\"some\":\"event\"}");
            shard_world_settle(w);
        } else if (http) {
            publish_http(w, p);
        } else {
            shard_peer_publish(p, "p", "/default/b", "1");
            shard_world_settle(w);
        }
    }
    printf("%llu deliveries, %llu publishes\n",
           (unsigned long long)w->metrics.deliveries,
           (unsigned long long)w->metrics.publishes);
    shard_world_free(w);
    return 0;
}
