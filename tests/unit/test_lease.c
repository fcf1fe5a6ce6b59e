/* SPDX-License-Identifier: Apache-2.0 */
/* What was begun with a key ends with the key, and not before. */
#include "base/container/list.h"
#include "base/splitmix.h"
#include "src/node/auth/grant.h"
#include "src/node/auth/lease.h"
#include "src/node/auth/revocation.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/subscription.h"
#include "tests/lib/shard_world.h"
#include "tests/lib/tap.h"

#include <sodium.h>
#include <stdio.h>

#define NOW_S (SHARD_WORLD_WALL_MS / 1000)

static struct grant key_of(const char *id, uint64_t expires_s)
{
    struct api_key key = {.expires_s = expires_s};
    struct grant grant;

    (void)snprintf(key.id, sizeof(key.id), "%s", id);
    grant_of_key(&grant, &key, NULL);
    return grant;
}

static struct moment at(uint64_t wall_s)
{
    return (struct moment){.wall_ms = wall_s * 1000};
}

TAP_CASE(those_that_hold_what_has_ended_are_named_once_clients_first)
{
    struct lease_table t;
    struct lease_holder holders[3];
    struct grant ends = key_of("a", 100);
    struct grant later = key_of("a", 101);
    enum lease_kind kind;
    enum problem problem;

    lease_table_init(&t, 1);
    for (int i = 0; i < 3; i++) {
        lease_holder_init(&holders[i]);
    }
    lease_hold(&t, &holders[0], LEASE_SUBSCRIPTION, &ends);
    lease_hold(&t, &holders[1], LEASE_CLIENT, &ends);
    lease_hold(&t, &holders[2], LEASE_CLIENT, &later);
    tap_equal(lease_next_ms(&t), 100000);
    tap_check(lease_take_ended(
                  &t, (struct moment){.wall_ms = 99999}, &kind, &problem) ==
              NULL);
    tap_check(lease_take_ended(&t, at(100), &kind, &problem) == &holders[1]);
    tap_equal(kind, LEASE_CLIENT);
    tap_check(lease_take_ended(&t, at(100), &kind, &problem) == &holders[0]);
    tap_equal(kind, LEASE_SUBSCRIPTION);
    tap_check(lease_take_ended(&t, at(100), &kind, &problem) == NULL);
    tap_equal(lease_next_ms(&t), 101000);
    lease_release(&t, &holders[2]);
    tap_check(lease_next_ms(&t) == MOMENT_NEVER);
    for (int i = 0; i < 2; i++) {
        uint8_t mode;

        tap_check(lease_terms(&holders[i]) == NULL);
        tap_equal_text(lease_user(&holders[i], &mode), ends.id);
        lease_release(&t, &holders[i]);
        tap_equal(lease_user(&holders[i], &mode).len, 0);
    }
    lease_table_done(&t);
}

TAP_CASE(a_key_without_an_end_never_ends)
{
    struct lease_table t;
    struct lease_holder h;
    struct grant forever = key_of("a", 0);
    struct grant absurd = key_of("b", UINT64_MAX);
    enum lease_kind kind;
    enum problem problem;

    lease_table_init(&t, 1);
    lease_holder_init(&h);
    lease_hold(&t, &h, LEASE_CLIENT, &forever);
    tap_check(lease_terms(&h)->end_ms == MOMENT_NEVER);
    lease_hold(&t, &h, LEASE_CLIENT, &absurd);
    tap_check(lease_next_ms(&t) == MOMENT_NEVER);
    tap_check(lease_take_ended(&t,
                               (struct moment){.wall_ms = UINT64_MAX},
                               &kind,
                               &problem) == NULL);
    lease_release(&t, &h);
    lease_release(&t, &h);
    lease_table_done(&t);
}

struct inquiry {
    uint64_t name;
    size_t asked;
};

static enum problem has_name(void *context, const struct grant_terms *terms)
{
    struct inquiry *q = context;

    q->asked++;
    for (int i = 0; i < GRANT_NAME_COUNT; i++) {
        if (terms->names[i] == q->name) {
            return PROBLEM_REVOKED;
        }
    }
    return PROBLEM_NONE;
}

/* Review by name: exactly the holders of that name end, and only their leases
 * are read, since the names here differ in their low bits. */
static void revoke_name(struct lease_table *t,
                        struct lease_holder *holders,
                        size_t count,
                        uint64_t name)
{
    struct inquiry all = {name, 0};
    struct inquiry q = {name, 0};
    enum lease_kind kind;
    enum problem problem;
    struct lease_holder *h;
    size_t named = 0;

    for (size_t n = 0; n < count; n++) {
        named += holders[n].lease != NULL &&
                 has_name(&all, lease_terms(&holders[n])) != PROBLEM_NONE;
    }
    lease_review(t, name, has_name, &q);
    tap_check(q.asked <= named);
    while ((h = lease_take_ended(t, at(1), &kind, &problem)) != NULL) {
        tap_equal(kind, (h - holders) % LEASE_KIND_COUNT);
        tap_equal(problem, PROBLEM_REVOKED);
        lease_release(t, h);
        named--;
    }
    tap_equal(named, 0);
}

TAP_CASE(a_review_by_name_reads_and_ends_only_the_leases_with_that_name)
{
    enum { HOLDERS = 400, NAMES = 20 };
    struct lease_holder holders[HOLDERS];
    struct lease_table t;
    uint64_t seed = 1;

    lease_table_init(&t, 1);
    for (size_t n = 0; n < HOLDERS; n++) {
        lease_holder_init(&holders[n]);
    }
    for (int step = 0; step < 20000; step++) {
        size_t n = splitmix_below(&seed, HOLDERS);
        uint64_t dice = splitmix_below(&seed, 100);
        uint64_t name = 1 + splitmix_below(&seed, NAMES);
        struct grant g = {.terms.end_ms = MOMENT_NEVER};

        g.terms.names[splitmix_below(&seed, GRANT_NAME_COUNT)] = name;
        if (dice < 75) {
            lease_hold(&t, &holders[n], n % LEASE_KIND_COUNT, &g);
        } else if (dice < 97) {
            lease_release(&t, &holders[n]);
        } else {
            revoke_name(&t, holders, HOLDERS, name);
        }
    }
    for (size_t n = 0; n < HOLDERS; n++) {
        lease_release(&t, &holders[n]);
    }
    lease_table_done(&t);
}

/* A world, and a key of all subscriptions that ends in so many seconds. */
static const char *short_key(struct shard_world *w, uint64_t seconds)
{
    return shard_world_key(w, NULL, "/*", false, NOW_S + seconds);
}

/* A WebSocket opened with that key. */
static struct shard_peer *open_with(struct shard_world *w, const char *key)
{
    const char *own = w->key;
    struct shard_peer *p;

    w->key = key;
    p = shard_world_websocket(w);
    w->key = own;
    return p;
}

static void subscribe_with(struct shard_peer *p,
                           const char *id,
                           const char *channel,
                           const char *key)
{
    shard_peer_say(p,
                   "{\"type\":\"subscribe\",\"id\":\"%s\",\"channel\":\"%s\","
                   "\"authorization\":{\"x-api-key\":\"%s\"}}",
                   id,
                   channel,
                   key);
}

static void renew(struct shard_peer *p, const char *key)
{
    shard_peer_say(p,
                   "{\"type\":\"connection_init\",\"authorization\":{"
                   "\"x-api-key\":\"%s\"}}",
                   key);
}

static bool has(const char *lines, const char *what)
{
    return strstr(lines, what) != NULL;
}

static const char error[] =
    "{\"type\":\"connection_error\",\"errors\":[{\"errorType\":"
    "\"UnauthorizedException\",\"message\":\"The API key has expired";

TAP_CASE(a_websocket_ends_with_the_key_that_opened_it)
{
    struct shard_world *w = shard_world_new(NULL);
    struct shard_peer *p = open_with(w, short_key(w, 5));
    const char *lines;

    shard_peer_subscribe(p, "s", "/default/a"); /* by a key without an end */
    shard_world_settle(w);
    (void)shard_peer_lines(p);
    shard_world_wait(w, 4999);
    shard_world_publish(w, "/default/a", "1");
    shard_world_settle(w);
    tap_check(has(shard_peer_lines(p), "\"event\":\"1\""));
    shard_world_wait(w, 1);
    shard_world_publish(w, "/default/a", "2");
    shard_world_settle(w);
    lines = shard_peer_lines(p);
    tap_check(strncmp(lines, "close 1000 The API key has expired", 34) == 0);
    shard_world_wait(w, 10000);
    tap_check(p->closed);
    tap_equal(w->metrics.subscriptions_open, 0);
    shard_world_free(w);
}

TAP_CASE(a_subscription_ends_with_the_key_that_it_came_with)
{
    struct shard_world *w = shard_world_new(NULL);
    struct shard_peer *p = shard_world_websocket(w);
    const char *lines;

    p->client->extended = true;
    shard_peer_subscribe(p, "stays", "/default/a");
    subscribe_with(p, "goes", "/default/*", short_key(w, 5));
    shard_world_settle(w);
    (void)shard_peer_lines(p);
    shard_world_publish(w, "/default/a", "1");
    shard_world_settle(w);
    shard_world_wait(w, 5000);
    shard_world_publish(w, "/default/a", "2");
    shard_world_settle(w);
    lines = shard_peer_lines(p);
    tap_check(has(lines,
                  "{\"type\":\"subscribe_error\",\"id\":\"goes\",\"errors\":[{"
                  "\"errorType\":\"UnauthorizedException\""));
    tap_check(has(lines, "\"id\":\"goes\",\"event\":\"1\""));
    tap_check(!has(lines, "\"id\":\"goes\",\"event\":\"2\""));
    tap_check(has(lines, "\"id\":\"stays\",\"event\":\"2\""));
    tap_equal(w->metrics.subscriptions_open, 1);
    tap_check(!p->closed);
    shard_world_free(w);
}

TAP_CASE(only_a_client_with_an_extension_gets_an_error_that_aws_never_sends)
{
    static const char *const extensions[] = {
        "\"type\":\"subscribe\"", /* none */
        "\"type\":\"subscribe\",\"cursor\":true",
        "\"type\":\"subscribe\",\"replay\":{\"last\":1}",
        "\"type\":\"subscribe\",\"presence\":true",
        "\"type\":\"connection_init\"", /* with a credential */
        "\"type\":\"publish\",\"events\":[\"1\"],\"idempotencyKeys\":[\"k\"]",
        "\"type\":\"publish\",\"events\":[\"1\"],\"end\":true",
    };

    for (size_t i = 0; i < sizeof(extensions) / sizeof(extensions[0]); i++) {
        struct shard_world *w = shard_world_new(NULL);
        struct shard_peer *p = shard_world_websocket(w);
        const char *lines;

        shard_peer_say(p,
                       "{%s,\"id\":\"x\",\"channel\":\"/default/b\","
                       "\"authorization\":{\"x-api-key\":\"%s\"}}",
                       extensions[i],
                       w->key);
        subscribe_with(p, "a", "/default/a", short_key(w, 5));
        subscribe_with(p, "b", "/default/a", short_key(w, 5));
        shard_world_settle(w);
        (void)shard_peer_lines(p);
        shard_world_wait(w, 5000);
        lines = shard_peer_lines(p);
        tap_equal(has(lines, "_error"), i > 0);
        tap_equal(has(lines, "close 1000 The API key has expired"), i == 0);
        shard_world_free(w);
    }
}

TAP_CASE(a_key_that_is_renewed_in_time_serves_all_that_it_allows)
{
    struct shard_world *w = shard_world_new(NULL);
    const char *old = short_key(w, 5);
    struct shard_peer *p = open_with(w, old);
    const char *lines;

    subscribe_with(p, "a", "/default/a", old);
    subscribe_with(p, "all", "/default/*", old);
    subscribe_with(p, "other", "/other/x", old);
    renew(p, shard_world_key(w, NULL, "/default/*", false, NOW_S + 60));
    shard_world_settle(w);
    tap_check(has(shard_peer_lines(p), "connection_ack"));
    shard_world_wait(w, 6000);
    shard_world_publish(w, "/default/a", "1");
    shard_world_settle(w);
    lines = shard_peer_lines(p);
    tap_check(has(lines, "\"id\":\"a\",\"event\":\"1\""));
    tap_check(has(lines, "\"id\":\"all\",\"event\":\"1\""));
    tap_check(has(lines, "{\"type\":\"subscribe_error\",\"id\":\"other\""));
    shard_world_wait(w, 54000);
    tap_check(has(shard_peer_lines(p), error));
    shard_world_free(w);
}

TAP_CASE(a_renewal_with_a_bad_key_changes_nothing)
{
    struct shard_world *w = shard_world_new(NULL);
    struct shard_peer *p = open_with(w, short_key(w, 5));
    const char *lines;

    renew(p, "weir1_AAAA");
    shard_world_settle(w);
    lines = shard_peer_lines(p);
    tap_check(has(lines, "\"connection_error\""));
    tap_check(!has(lines, "close"));
    shard_world_wait(w, 4999);
    tap_check(!has(shard_peer_lines(p), "close"));
    shard_world_wait(w, 1);
    tap_check(has(shard_peer_lines(p), "close 1000"));
    shard_world_free(w);
}

TAP_CASE(a_shorter_renewal_does_not_shorten_what_lasts_longer)
{
    struct shard_world *w = shard_world_new(NULL);
    struct shard_peer *p = shard_world_websocket(w);

    shard_peer_subscribe(p, "s", "/default/a");
    renew(p, short_key(w, 5));
    shard_world_settle(w);
    tap_check(lease_terms(&list_entry(p->client->subscriptions.next,
                                      struct subscription,
                                      client_node)
                               ->lease)
                  ->end_ms == UINT64_MAX);
    shard_world_wait(w, 5000); /* the connection's key was given up for it */
    tap_check(has(shard_peer_lines(p), error));
    shard_world_free(w);
}

static void get(struct shard_peer *p, const char *target, const char *key)
{
    char text[2048];

    (void)snprintf(text,
                   sizeof(text),
                   "GET %s HTTP/1.1\r\nHost: h\r\nx-api-key: %s\r\n\r\n",
                   target,
                   key);
    shard_peer_send(p, text);
}

TAP_CASE(an_event_stream_ends_with_its_key_and_says_so)
{
    struct shard_world *w = shard_world_new(NULL);
    struct shard_peer *p = shard_world_connect(w);
    struct bytes got;

    get(p,
        "/event/stream?channel=/default/a&channel=/other/*",
        short_key(w, 5));
    shard_world_settle(w);
    shard_world_wait(w, 5000);
    shard_world_publish(w, "/default/a", "\"late\"");
    shard_world_settle(w);
    got = shard_peer_take(p);
    buffer_u8(&p->taken, 0);
    tap_check(got.len > 0);
    tap_check(has((const char *)p->taken.data,
                  "event: end\ndata: {\"errors\":[{\"errorType\":"
                  "\"UnauthorizedException\""));
    tap_check(!has((const char *)p->taken.data, "late"));
    tap_check(p->half_closed);
    shard_world_free(w);
}

TAP_CASE(a_request_that_waits_is_refused_when_its_key_ends)
{
    struct shard_world *w = shard_world_new(NULL);
    struct shard_peer *p = shard_world_connect(w);

    get(p, "/event?channel=/default/a&last=0&wait=30", short_key(w, 5));
    shard_world_settle(w);
    shard_world_wait(w, 4999);
    tap_equal(shard_peer_answer(p, NULL), 0);
    shard_world_wait(w, 1);
    tap_equal(shard_peer_answer(p, NULL), 401);
    tap_equal(w->metrics.subscriptions_open, 0);
    shard_world_free(w);
}

TAP_CASE(what_was_begun_with_keys_ends_when_their_issuer_is_withdrawn)
{
    struct shard_world *w = shard_world_new(NULL);
    struct bytes issuer = bytes_of(w->secret + 32, API_KEY_ISSUER_BYTES);
    struct shard_peer *kept = shard_world_websocket(w);
    struct shard_peer *refused;
    uint8_t other[API_KEY_ISSUER_BYTES];
    uint8_t secret[64];
    const char *stolen;
    const char *lines;

    memcpy(secret, w->secret, sizeof(secret));
    tap_equal(crypto_sign_keypair(other, w->secret), 0);
    tap_equal(authority_trust(w->authority, other), 0);
    stolen = shard_world_key(w, NULL, "/*", false, 0);
    memcpy(w->secret, secret, sizeof(secret));

    refused = open_with(w, stolen);
    refused->client->extended = kept->client->extended = true;
    shard_peer_subscribe(kept, "stays", "/default/a");
    subscribe_with(kept, "goes", "/default/a", stolen);
    shard_world_settle(w);
    tap_equal(w->metrics.subscriptions_open, 2);
    (void)shard_peer_lines(kept);
    shard_world_step(
        w, &(struct shard_input){.kind = SHARD_INPUT_ISSUERS, .bytes = issuer});
    shard_world_publish(w, "/default/a", "1");
    shard_world_settle(w);
    lines = shard_peer_lines(refused);
    tap_check(has(lines, "\"connection_error") && has(lines, "was revoked") &&
              has(lines, "close 1000"));
    lines = shard_peer_lines(kept);
    tap_check(has(lines, "{\"type\":\"subscribe_error\",\"id\":\"goes\""));
    tap_check(has(lines, "\"id\":\"stays\",\"event\":\"1\""));
    tap_check(!has(lines, "close"));
    tap_equal(w->metrics.subscriptions_open, 1);
    shard_world_free(w);
}

TAP_CASE(revocations_that_arrive_together_all_end_their_connections)
{
    enum { RECENT = REVOCATION_RECENT_MAX };
    static const size_t counts[] = {1, RECENT, RECENT + 1, 2};
    struct shard_world *w = shard_world_new(NULL);
    struct shard_peer *kept = shard_world_websocket(w);

    for (size_t round = 0; round < 4; round++) {
        struct shard_peer *peers[RECENT + 1];
        const char *keys[RECENT + 1];
        struct revocation r;

        for (size_t n = 0; n < counts[round]; n++) {
            keys[n] = short_key(w, 3600);
            peers[n] = open_with(w, keys[n]);
        }
        for (size_t n = 0; n < counts[round]; n++) {
            tap_check(revocation_of_credential(bytes_text(keys[n]), &r));
            revocation_put(w->registry, 1, &r);
        }
        shard_world_step(w, &(struct shard_input){.kind = SHARD_INPUT_TICK});
        shard_world_settle(w);
        for (size_t n = 0; n < counts[round]; n++) {
            tap_check(has(shard_peer_lines(peers[n]), "was revoked"));
        }
    }
    tap_check(!has(shard_peer_lines(kept), "close"));
    shard_world_free(w);
}

TAP_CASE(a_key_ends_by_the_walls_clock_also_when_that_is_set)
{
    struct shard_world *w = shard_world_new(NULL);
    struct shard_peer *p = open_with(w, short_key(w, 3600));
    struct shard_peer *q = open_with(w, short_key(w, 7200));
    uint64_t deadline_ms = shard_deadline_ms(w->shard);

    tap_check(deadline_ms <= w->now.mono_ms + 3600 * 1000);
    w->now.wall_ms += 3600 * 1000;
    shard_world_wait(w, 60000); /* whatever happens next tells the time */
    tap_check(has(shard_peer_lines(p), "close 1000 The API key has expired"));
    tap_check(!has(shard_peer_lines(q), "close"));
    shard_world_free(w);
}

TAP_MAIN()
