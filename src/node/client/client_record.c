/* SPDX-License-Identifier: Apache-2.0 */
/* Rings of pointers, allocated on first use.
 *
 * Equal refusals within a minute are one record, and util.unauthorized() has
 * the reason "unauthorized". A publish over the HTTP size limit is not
 * recorded, nor one that an engine partly accepted. */
#include "src/node/client/client_record.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/hash.h"
#include "base/larger.h"
#include "proto/appsync/channel_error.h"
#include "proto/key/api_key.h"
#include "src/node/auth/grant_user.h"
#include "src/node/client/client_forgotten.h"
#include "src/node/client/shard_state.h"

#include <stdlib.h>

/* Refusals that may be repeating at the same time, at best. */
#define RECENT_COUNT 256

struct client_ring {
    struct client_record **slots;
    uint64_t first;
    uint64_t end;
    uint64_t forgotten_ms;
    size_t bytes;
    uint64_t *recent; /* numbers of refusals, by their hashes */
};

struct client_records {
    struct client_ring rings[CLIENT_RECORD_OPEN];
    struct client_forgotten forgotten;
};

static struct client_records *records_of(struct shard *shard)
{
    if (shard->records == NULL) {
        shard->records = alloc_zero(sizeof(*shard->records));
    }
    return shard->records;
}

static struct client_ring *ring_of(struct shard *shard,
                                   enum client_record_kind kind)
{
    struct client_ring *ring = &records_of(shard)->rings[kind];

    if (ring->slots == NULL) {
        ring->slots = alloc_array(CLIENT_RECORD_COUNT_MAX,
                                  sizeof(struct client_record *));
    }
    return ring;
}

static struct client_record *ring_at(const struct client_ring *ring,
                                     uint64_t number)
{
    return number >= ring->first && number < ring->end
               ? ring->slots[number % CLIENT_RECORD_COUNT_MAX]
               : NULL;
}

/* `shard` is NULL when it ends. */
static void drop_oldest(struct shard *shard, struct client_ring *ring)
{
    struct client_record *r =
        ring->slots[ring->first++ % CLIENT_RECORD_COUNT_MAX];

    ring->bytes -= r->bytes;
    ring->forgotten_ms = larger(ring->forgotten_ms, r->ended_ms);
    if (r->release != NULL) {
        r->release(shard, r);
    }
    free(r);
}

void client_record_describe(const struct client *c, struct client_record *ret)
{
    ret->client_id = c->id;
    ret->address = c->address;
    ret->transport = client_is_ws(c) ? "websocket" : c->listed ? "sse" : "http";
    memcpy(ret->api, shard_api_of(c)->api.id, API_ID_LEN);
    ret->api[API_ID_LEN] = '\0';
}

struct client_record *client_record_copy(const struct client_record *record)
{
    size_t bytes = sizeof(*record) + record->user.len + record->message.len +
                   record->channel.len;
    struct client_record *r = alloc_raw(bytes);
    uint8_t *behind = (uint8_t *)(r + 1);

    *r = *record;
    r->bytes = (uint32_t)bytes;
    r->user = bytes_keep(&behind, record->user);
    r->message = bytes_keep(&behind, record->message);
    r->channel = bytes_keep(&behind, record->channel);
    return r;
}

void client_record_add(struct shard *shard, struct client_record *record)
{
    struct client_ring *ring = ring_of(shard, record->kind);
    size_t bytes_max = record->kind >= CLIENT_RECORD_REFUSED
                           ? CLIENT_RECORD_REFUSAL_BYTES_MAX
                           : CLIENT_RECORD_BYTES_MAX;

    ring->bytes += record->bytes;
    while (ring->first < ring->end &&
           (ring->end - ring->first == CLIENT_RECORD_COUNT_MAX ||
            ring->bytes > bytes_max)) {
        drop_oldest(shard, ring);
    }
    record->number = ring->end++;
    ring->slots[record->number % CLIENT_RECORD_COUNT_MAX] = record;
}

static const char *reason_of(enum problem problem)
{
    int status = problem_status(problem);

    if (problem == PROBLEM_NAMESPACE_UNKNOWN) {
        return "unknown_namespace";
    }
    if (problem == PROBLEM_HANDLER_DENIED ||
        problem == PROBLEM_HANDLER_REFUSED) {
        return "handler_denied";
    }
    if (problem == PROBLEM_HANDLER_FAILED ||
        problem == PROBLEM_HANDLER_OUTAGE || problem == PROBLEM_AUTHORIZER) {
        return problem == PROBLEM_AUTHORIZER ? "authorizer_failed"
                                             : "handler_failed";
    }
    if (problem >= PROBLEM_LIMIT_CONNECTION_PUBLISHES ||
        problem == PROBLEM_SUBSCRIPTIONS_TOO_MANY) {
        return "limit";
    }
    if (problem == PROBLEM_ACCESS_DENIED || problem == PROBLEM_WILDCARD ||
        problem == PROBLEM_ORIGIN || problem == PROBLEM_FORBIDDEN ||
        problem == PROBLEM_PAST_HIDDEN ||
        (problem >= PROBLEM_NOT_ADMIN && problem <= PROBLEM_NOT_MONITOR_IAM)) {
        return "forbidden";
    }
    return status == 401 || status == 403 ? "unauthorized"
           : status == 429                ? "overloaded"
           : status >= 500                ? "unavailable"
                                          : "bad_request";
}

static bool asks_for(const struct client *c, const char *path)
{
    return c->request != NULL && http_request_has_head(c->request) &&
           bytes_equal_text(client_path(c), path);
}

/* Anybody can invent a token that an authorizer denies. Its grant has an id,
 * but stands for a user only if the authorizer has named one. */
static bool has_user(const struct client_refusal *refusal)
{
    const struct grant *g = refusal->grant;
    bool denied =
        g != NULL && refusal->rejected && g->terms.mode == AUTH_AWS_LAMBDA;
    AUTO_FREE char *named = denied ? grant_user_named(g) : NULL;

    return denied ? named != NULL : g != NULL;
}

static void identify(const struct client *c,
                     const struct client_refusal *refusal,
                     char room[GRANT_USER_BYTES_MAX + 1],
                     struct client_record *r)
{
    if (has_user(refusal)) {
        r->user = grant_user(refusal->grant, room);
        r->mode = (uint8_t)refusal->grant->terms.mode;
    } else if (refusal->user.len > 0) {
        r->user = refusal->user;
        r->mode = refusal->mode;
    } else {
        r->user = lease_user(&c->lease, &r->mode);
    }
    r->kind = refusal->paced    ? CLIENT_RECORD_PACED
              : r->user.len > 0 ? CLIENT_RECORD_REFUSED
                                : CLIENT_RECORD_STRANGER;
}

static bool repeats(const struct client *c,
                    const struct client_record *r,
                    const struct client_record *old)
{
    return r->ended_ms < old->opened_ms + CLIENT_RECORD_REPEAT_MS &&
           (!c->listed || r->client_id == old->client_id) &&
           r->problem == old->problem && r->mode == old->mode &&
           old->count < UINT32_MAX && bytes_equal(r->user, old->user) &&
           bytes_equal(r->channel, old->channel) &&
           bytes_equal(r->message, old->message) &&
           memcmp(&r->address, &old->address, sizeof(r->address)) == 0 &&
           strcmp(r->operation, old->operation) == 0 &&
           strcmp(r->transport, old->transport) == 0 &&
           strcmp(r->api, old->api) == 0;
}

/* A client that retries in a loop must not push out the others. */
static void add_refusal(const struct client *c, const struct client_record *r)
{
    struct client_ring *ring = ring_of(c->shard, r->kind);
    uint64_t hash = c->shard->options.seed + r->problem;
    struct client_record *old;
    uint64_t *recent;

    hash = hash_seeded(bytes_of(&r->address, sizeof(r->address)), hash);
    hash = hash_seeded(r->channel, hash_seeded(r->user, hash));
    hash = hash_seeded(r->message, hash);
    if (ring->recent == NULL) {
        ring->recent = alloc_array_zero(RECENT_COUNT, sizeof(*ring->recent));
    }
    recent = &ring->recent[hash % RECENT_COUNT];
    old = ring_at(ring, *recent);
    if (old != NULL && repeats(c, r, old)) {
        old->count++;
        old->ended_ms = larger(old->ended_ms, r->ended_ms);
        return;
    }
    *recent = ring->end;
    client_record_add(c->shard, client_record_copy(r));
}

/* A client that confuses its arguments may send its key as the channel. */
static const char *message_of(const struct client_refusal *refusal,
                              char room[CHANNEL_ERROR_BYTES_MAX])
{
    struct bytes sent = refusal->sent_channel;

    if (refusal->problem != PROBLEM_CHANNEL_MALFORMED) {
        return refusal->reason != NULL ? refusal->reason
                                       : problem_message_http(refusal->problem);
    }
    if (sent.len > 0 && memmem(sent.data,
                               sent.len,
                               API_KEY_TEXT_PREFIX,
                               strlen(API_KEY_TEXT_PREFIX)) != NULL) {
        return "the channel is invalid, and seems to contain an API key";
    }
    return channel_error(sent, room);
}

enum problem client_record_refusal(const struct client *c,
                                   const struct client_refusal *refusal)
{
    enum problem problem = refusal->problem;
    char room[GRANT_USER_BYTES_MAX + 1];
    char message[CHANNEL_ERROR_BYTES_MAX];
    struct client_record r;

    /* /event/can only asks what would be refused. */
    if (problem == PROBLEM_NONE || problem == PROBLEM_PENDING ||
        asks_for(c, "/event/can")) {
        return problem;
    }
    r = (struct client_record){.opened_ms = c->shard->now.wall_ms,
                               .ended_ms = c->shard->now.wall_ms,
                               .message =
                                   bytes_text(message_of(refusal, message)),
                               .reason = reason_of(problem),
                               .count = 1,
                               .problem = problem,
                               .operation = rights_name(refusal->right)};
    client_record_describe(c, &r);
    identify(c, refusal, room, &r);
    r.channel = refusal->channel != NULL ? channel_name_view(refusal->channel)
                                         : refusal->channel_text;
    if (asks_for(c, "/event/realtime")) {
        r.transport = "websocket";
    } else if (asks_for(c, "/event/stream")) {
        r.transport = "sse";
    }
    add_refusal(c, &r);
    return problem;
}

enum problem client_record_channel(const struct client *c,
                                   enum right right,
                                   struct bytes text,
                                   enum problem problem)
{
    return client_record_refusal(
        c,
        &(struct client_refusal){
            .right = right, .problem = problem, .sent_channel = text});
}

uint64_t client_record_end(const struct shard *shard,
                           enum client_record_kind kind)
{
    return shard->records != NULL ? shard->records->rings[kind].end : 0;
}

const struct client_record *client_record_at(const struct shard *shard,
                                             enum client_record_kind kind,
                                             uint64_t number)
{
    return ring_at(&shard->records->rings[kind], number);
}

uint64_t client_record_forgotten_ms(const struct shard *shard,
                                    enum client_record_kind kind)
{
    return shard->records != NULL && kind != CLIENT_RECORD_OPEN
               ? shard->records->rings[kind].forgotten_ms
               : 0;
}

void client_record_forget(struct shard *shard, struct bytes user, uint64_t ms)
{
    client_forgotten_note(&records_of(shard)->forgotten,
                          hash_seeded(user, shard->options.seed),
                          ms);
}

uint64_t client_record_user_forgotten_ms(const struct shard *shard,
                                         struct bytes user)
{
    return shard->records != NULL
               ? client_forgotten_ms(&shard->records->forgotten,
                                     hash_seeded(user, shard->options.seed))
               : 0;
}

void client_record_done(struct shard *shard)
{
    if (shard->records == NULL) {
        return;
    }
    client_forgotten_done(&shard->records->forgotten);
    for (int i = 0; i < CLIENT_RECORD_OPEN; i++) {
        struct client_ring *ring = &shard->records->rings[i];

        while (ring->first < ring->end) {
            drop_oldest(NULL, ring);
        }
        free(ring->slots);
        free(ring->recent);
    }
    free(shard->records);
    shard->records = NULL;
}
