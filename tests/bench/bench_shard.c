/* SPDX-License-Identifier: Apache-2.0 */
/* What a shard spends between its log and sockets that take everything.
 * tests/bench/budget counts its instructions. For a profile:
 *     valgrind --tool=callgrind --toggle-collect=shard_step \
 *         --toggle-collect=shard_walk --toggle-collect=shard_next_send \
 *         --toggle-collect=shard_sent tests/bench/bench_shard fanout 200
 * `fanout` delivers to 200 subscribers. `paced` does so at 50 events a second,
 * and `resume` adds resumable subscribers, which respond to pings. `websocket`
 * and `http` publish to channels without subscribers. `connect` opens at most
 * 250 WebSockets with a subscription each.
 *
 * The number counts events or connections. The cost of one is the difference
 * between two runs, divided by the difference between their numbers. */
#include "base/check.h"
#include "tests/lib/shard_world.h"

#include <stdio.h>
#include <stdlib.h>

#define SUBSCRIBERS 200
#define CHANNELS 10
#define HOST "events.example.com"
#define ORIGIN "https://app.example.com"

/* An object of 128 bytes. */
static const char event[] =
    "{\"user\":\"user-40213\",\"kind\":\"message\",\"time\":1767225600123,"
    "\"text\":\"Meet at the caf\xc3\xa9 on the corner at seven, and bring a "
    "book.\"}";

struct name {
    char text[40];
};

/* aws-amplify gives each operation a UUID. */
static struct name uuid(int number)
{
    struct name id;

    (void)snprintf(
        id.text, sizeof(id.text), "3f2a9c1e-7b4d-4e8a-9c05-%012d", number);
    return id;
}

static struct name channel(int number)
{
    struct name name;

    (void)snprintf(name.text, sizeof(name.text), "/default/room-%d", number);
    return name;
}

/* With the header fields of fetch() in Node.js. */
static void publish_http(struct shard_peer *p, int number)
{
    struct buffer body = {.cap = 4096};

    buffer_printf(&body,
                  "{\"channel\":\"%s\",\"events\":[\"",
                  channel(number % CHANNELS).text);
    for (const char *at = event; *at != '\0'; at++) {
        buffer_printf(&body, *at == '"' ? "\\%c" : "%c", *at);
    }
    buffer_text(&body, "\"]}");
    buffer_printf(&p->sent,
                  "POST /event HTTP/1.1\r\nhost: " HOST "\r\n"
                  "connection: keep-alive\r\n"
                  "content-type: application/json\r\nx-api-key: %s\r\n"
                  "accept: */*\r\naccept-language: *\r\n"
                  "sec-fetch-mode: cors\r\nuser-agent: node\r\n"
                  "accept-encoding: gzip, deflate\r\n"
                  "content-length: %zu\r\n\r\n",
                  p->world->key,
                  body.len);
    shard_peer_send_bytes(p, buffer_view(&body));
    buffer_done(&body);
    shard_world_settle(p->world);
    check(shard_peer_answer(p, NULL) == 200);
    check(shard_peer_has(p, "\"failed\":[]"));
}

static void publish_websocket(struct shard_peer *p, int number)
{
    shard_peer_publish(
        p, uuid(number).text, channel(number % CHANNELS).text, event);
    shard_world_settle(p->world);
    check(strstr(shard_peer_lines(p), "\"failed\":[]") != NULL);
}

/* With the header fields of a browser. */
static struct shard_peer *subscriber(struct shard_world *w,
                                     int number,
                                     const char *name)
{
    struct shard_peer *p = shard_world_connect(w);

    shard_peer_upgrade(
        p,
        NULL,
        "Pragma: no-cache\r\nCache-Control: no-cache\r\n"
        "User-Agent: Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 "
        "(KHTML, like Gecko) Chrome/130.0.0.0 Safari/537.36\r\n"
        "Origin: " ORIGIN "\r\n"
        "Accept-Encoding: gzip, deflate, br, zstd\r\n"
        "Accept-Language: en-US,en;q=0.9\r\n"
        "Sec-WebSocket-Extensions: permessage-deflate; "
        "client_max_window_bits\r\n");
    shard_world_settle(w);
    check(shard_peer_answer(p, NULL) == 101);
    shard_peer_say(p, "{\"type\":\"connection_init\"}");
    shard_world_settle(w);
    shard_peer_subscribe(p, uuid(number).text, name);
    shard_world_settle(w);
    return p;
}

static void fan_out(struct shard_world *w, const char *mode, int events)
{
    bool paced = strcmp(mode, "fanout") != 0;
    const struct namespace_rules rules = {
        .history = true, .resume_ms = strcmp(mode, "resume") == 0 ? 600000 : 0};
    struct shard_peer *peers[SUBSCRIBERS];

    shard_world_namespace(w, &w->namespaces, "chat", &rules);
    for (int i = 0; i < SUBSCRIBERS; i++) {
        peers[i] = subscriber(w, i, "/chat/lobby");
    }
    for (int i = 0; i < 20; i++) { /* until every pause has ended */
        shard_world_wait(w, 100);
    }
    for (int n = 0; n < events; n++) {
        shard_world_publish(w, "/chat/lobby", event);
        shard_world_settle(w);
        if (paced) {
            shard_world_wait(w, 20);
        }
        for (int i = 0; i < SUBSCRIBERS; i++) {
            (void)(paced ? strlen(shard_peer_lines(peers[i]))
                         : shard_peer_take(peers[i]).len);
        }
    }
    check(w->metrics.deliveries == (uint64_t)events * SUBSCRIBERS);
}

int main(int argc, char **argv)
{
    static char origin[] = ORIGIN;
    static char *origins[] = {origin, NULL};
    struct shard_world_options options = shard_world_defaults();
    struct shard_world *w;
    const char *mode;
    int count;

    check(argc == 3);
    options.limits.subscribe_pause_ms = 100;
    options.origins = (struct texts){.items = origins, .count = 1};
    w = shard_world_new(&options);
    mode = argv[1];
    count = (int)strtol(argv[2], NULL, 10);
    if (strcmp(mode, "http") == 0) {
        struct shard_peer *p = shard_world_connect(w);

        for (int i = 0; i < count; i++) {
            publish_http(p, i);
        }
    } else if (strcmp(mode, "websocket") == 0) {
        struct shard_peer *p = shard_world_websocket(w);

        for (int i = 0; i < count; i++) {
            publish_websocket(p, i);
        }
    } else if (strcmp(mode, "connect") == 0) {
        for (int i = 0; i < count; i++) {
            struct shard_peer *p = subscriber(w, i, channel(i).text);

            check(strstr(shard_peer_lines(p), "subscribe_success") != NULL);
        }
    } else {
        check(strcmp(mode, "fanout") == 0 || strcmp(mode, "paced") == 0 ||
              strcmp(mode, "resume") == 0);
        fan_out(w, mode, count);
    }
    printf("%llu deliveries, %llu publishes\n",
           (unsigned long long)w->metrics.deliveries,
           (unsigned long long)w->metrics.publishes);
    shard_world_free(w);
    return 0;
}
