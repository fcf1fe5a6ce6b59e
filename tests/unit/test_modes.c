/* SPDX-License-Identifier: Apache-2.0 */
/* A storm from each of many seeds: clients of all modes ask, leave and renew
 * while verdicts come late, out of order or not at all, credentials expire and
 * are revoked, and rules change. No bad credential opens anything, every
 * message is answered, and when all are revoked nothing is left open. STORMS
 * says how many. */
#include "base/buffer.h"
#include "base/container/list.h"
#include "base/splitmix.h"
#include "proto/auth/sigv4.h"
#include "src/node/auth/revocation.h"
#include "src/node/common/call.h"
#include "src/node/config/shard_options.h"
#include "src/node/shard/shard.h"
#include "tests/lib/auth_world.h"
#include "tests/lib/tap.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PEERS 6
#define TOKENS 6 /* the last two are bad */
#define STEPS 200

static struct {
    struct auth_world a;
    uint64_t random;
    struct list calls;
    struct buffer tokens[TOKENS];
    struct shard_peer *peers[PEERS];
    long owed[PEERS]; /* answers to publishes */
    uint64_t successes;
} s;

static unsigned below(unsigned n)
{
    return (unsigned)splitmix_below(&s.random, n);
}

static void make_tokens(void)
{
    for (unsigned i = 0; i < TOKENS; i++) {
        buffer_init(&s.tokens[i], AUTH_WORLD_TEXT_BYTES);
        if (i % 2 == 0) {
            auth_world_token(&s.a,
                             i,
                             SHARD_WORLD_WALL_MS / 1000 + 40 - 10 * i,
                             &s.tokens[i]);
        } else {
            buffer_printf(&s.tokens[i], "%s-%u", i < 4 ? "good" : "bad", i);
        }
        buffer_u8(&s.tokens[i], 0);
    }
}

static const char *token(unsigned i)
{
    return (const char *)s.tokens[i].data;
}

static void say(unsigned peer)
{
    static const char *const types[] = {
        "publish", "subscribe", "subscribe", "unsubscribe", "connection_init"};
    unsigned type = below(5);
    unsigned who = below(TOKENS);
    unsigned n = below(2);

    s.owed[peer] += type == 0;
    shard_peer_say(
        s.peers[peer],
        "{\"type\":\"%s\",\"id\":\"%s%u\",\"channel\":\"/default/ann/"
        "%u\",\"events\":[\"%u\"],\"pace\":true,\"window\":%s,"
        "\"authorization\":{"
        "\"authorization\":\"%s\"}}",
        types[type],
        who < 4 ? "s" : "bad",
        n,
        n,
        who,
        peer % 2 == 0 ? "true" : "false",
        token(who));
}

/* Twice, and often from one who is gone before the verdict. */
static void request(void)
{
    static const char *const lines[] = {
        "POST /event",
        "POST /event/token",
        "GET /event?channel=/default/ann/0&wait=9",
        "GET /event/stream?channel=/default/ann/0&channel=/default/ann/1"};
    struct shard_peer *p = shard_world_connect(s.a.w);
    char text[AUTH_WORLD_TEXT_BYTES];
    unsigned who = below(TOKENS);

    (void)snprintf(text, sizeof(text), "authorization: %s\r\n", token(who));
    if (below(4) == 0) {
        shard_peer_upgrade(p, "aws-appsync-event-ws", text);
    } else {
        (void)snprintf(
            text,
            sizeof(text),
            "%s HTTP/1.1\r\nhost: h\r\nauthorization: %s\r\ncontent-type: "
            "application/%s\r\ncontent-length: "
            "43\r\n\r\n{\"channel\":\"/default/ann/0\",\"events\":[\"%u\"]}",
            lines[below(4)],
            token(who),
            below(3) == 0 ? "x-ndjson" : "json",
            who);
        shard_peer_send(p, text);
        shard_peer_send(p, text);
    }
    shard_world_turn(s.a.w);
    if (below(3) == 0) {
        shard_peer_end(p, below(2));
    }
}

/* Of a known access key and with a wrong signature, or with a token; its body
 * is there, or never comes. */
static void request_oddly(void)
{
    static const char *const methods[] = {"GET", "HEAD", "POST"};
    static const char *const paths[] = {"/event",
                                        "/event/can",
                                        "/event/presence",
                                        "/event/realtime",
                                        "/event/stream",
                                        "/event/token",
                                        "/cluster/urls",
                                        "/revocations"};
    static const char *const ends[] = {
        "\r\n",
        "content-length: 2\r\n\r\n",
        "content-length: 99999\r\n\r\n",
        "transfer-encoding: chunked\r\n\r\n",
        "expect: 100-continue\r\ncontent-length: 2\r\n\r\n"};
    unsigned who = below(2) ? TOKENS : below(TOKENS);
    unsigned end = below(5);
    char body[] = {(char)('0' + who), ' ', '\0'}; /* a plain event */
    char signature[256];
    char text[AUTH_WORLD_TEXT_BYTES];

    (void)snprintf(signature,
                   sizeof(signature),
                   SIGV4_ALGORITHM
                   " Credential=ANN/20231114/r/appsync/aws4_request, "
                   "SignedHeaders=host;x-amz-date, Signature=%064d",
                   0);
    (void)snprintf(
        text,
        sizeof(text),
        "%s %s?channel=/default/ann/0%s HTTP/1.1\r\nhost: h\r\nx-amz-date: "
        "20231114T221320Z\r\nauthorization: %s\r\n%s%s",
        methods[below(3)],
        paths[below(8)],
        below(2) ? "&operation=publish" : "",
        who == TOKENS ? signature : token(who),
        ends[end],
        end == 1 ? body : "");
    shard_peer_send(shard_world_connect(s.a.w), text);
}

static bool answer_some(unsigned one_in)
{
    bool any;

    shard_take_calls(s.a.w->shard, &s.calls);
    any = !list_empty(&s.calls);
    list_each_safe(node, &s.calls)
    {
        struct call *call = list_entry(node, struct call, node);

        if (below(one_in) == 0) {
            call->lasts_ms *= below(2);
            auth_world_answer(&s.a, call, below(8) == 0 ? 500 : 200);
        }
    }
    return any;
}

static void take_back(unsigned who, bool undo)
{
    struct shard_world *w = s.a.w;
    struct revocation r;

    tap_check(revocation_of_credential(bytes_text(token(who)), &r));
    revocation_put(w->registry, w->now.wall_ms, &r);
    tap_check(!undo || revocation_undo(w->registry, w->now.wall_ms, r.name));
    shard_world_step(w, &(struct shard_input){.kind = SHARD_INPUT_TICK});
}

static void read_all(void)
{
    shard_world_settle(s.a.w);
    for (unsigned i = 0; i < PEERS; i++) {
        const char *at =
            s.peers[i] != NULL ? shard_peer_lines(s.peers[i]) : "close ";

        tap_check(strstr(at, "_success\",\"id\":\"bad") == NULL);
        s.successes += strstr(at, "subscribe_success") != NULL;
        if (strstr(at, "close ") != NULL || s.peers[i]->closed) {
            s.peers[i] = shard_world_websocket(s.a.w);
            s.owed[i] = 0;
            continue;
        }
        for (; (at = strstr(at, "\"publish_")) != NULL; at++) {
            s.owed[i]--;
        }
    }
}

static void step(void)
{
    struct shard_rules rules = shard_world_rules(s.a.w);
    unsigned dice = below(100);

    if (dice < 10) {
        request_oddly();
    } else if (dice < 45) {
        say(below(PEERS));
    } else if (dice < 60) {
        request();
    } else if (dice < 85) {
        (void)answer_some(2);
    } else if (dice < 94) {
        shard_world_wait(s.a.w, below(3000));
    } else if (dice < 96) {
        take_back(below(TOKENS), below(2));
    } else if (dice < 98) {
        shard_peer_end(s.peers[below(PEERS)], true);
    } else {
        shard_world_change(s.a.w, rules);
    }
}

static void come_to_rest(struct shard_world *w)
{
    for (unsigned i = 0; i < TOKENS; i++) {
        take_back(i, false);
    }
    for (int i = 0; i < 60; i++) {
        (void)answer_some(1);
        shard_world_wait(w, 500);
        read_all();
    }
    for (unsigned i = 0; i < PEERS; i++) {
        tap_equal(s.owed[i], 0);
    }
    tap_equal(w->metrics.subscriptions_open, 0);
    for (size_t i = 0; i < w->log_count; i++) {
        tap_check(w->log[i]->content.data[0] < '4');
    }
}

TAP_CASE(storms_let_in_nobody_who_may_not_and_leave_nothing_behind)
{
    int count = getenv("STORMS") != NULL ? atoi(getenv("STORMS")) : 100;

    for (int seed = 0; seed < count; seed++) {
        s.random = (uint64_t)seed;
        memset(s.peers, 0, sizeof(s.peers));
        list_init(&s.calls);
        auth_world_init(&s.a);
        s.a.w->options.limits.connection_publishes_per_s = below(3);
        s.a.w->options.limits.address_connections_max = SHARD_WORLD_PEERS_MAX;
        make_tokens();
        for (int i = 0; i < STEPS; i++) {
            read_all();
            step();
        }
        if (seed % 4 != 0) { /* the others end in the middle */
            come_to_rest(s.a.w);
        }
        auth_world_done(&s.a);
        for (unsigned i = 0; i < TOKENS; i++) {
            buffer_done(&s.tokens[i]);
        }
    }
    tap_check(s.successes > (uint64_t)count);
}

TAP_MAIN()
