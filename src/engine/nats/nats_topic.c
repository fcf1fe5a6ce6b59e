/* SPDX-License-Identifier: Apache-2.0 */
/* Each round lists the names and creates a few streams. The next round's list
 * shows the result, so a lost response or a racing creator needs no handling.
 */
#include "src/engine/nats/nats_topic.h"

#include "base/alloc.h"
#include "base/larger.h"
#include "base/text.h"
#include "proto/json/json_value.h"
#include "src/engine/common/engine_program.h"

#define NAME_BYTES_MAX 250 /* JetStream allows 255, and "-4095" may follow */
#define CREATIONS_MAX 16
#define FRESH_MS 5000
#define PAUSE_MS 200
#define PLACEMENT_MS 2000
#define DUPLICATE_WINDOW_MS 120000
#define AGE_MS_MIN 100
#define AGE_MS_MAX ((uint64_t)INT64_MAX / 1000000)
#define REPLICAS 3

struct topic_listing;

struct creation {
    struct nats_call call;
    struct topic_listing *topic;
    uint32_t partition;
    uint64_t replicas;
};

struct topic_listing {
    struct nats_topic public;
    uint32_t wanted;
    char *name;
    uint64_t retention_ms;
    uint64_t replicas; /* 0: as the cluster allows */
    int64_t max_bytes; /* -1: no limit */
    bool create;
    bool plain; /* the one stream has the topic's name */

    bool busy;
    bool has_plain;
    bool has[NATS_TOPIC_PARTITIONS_MAX + 1];
    struct list waiters;
    uint64_t start_ms; /* when a delayed round starts; 0: none is delayed */
    uint64_t listed_ms;
    struct nats_call listing;
    uint64_t offset;

    struct creation creations[CREATIONS_MAX];
    size_t creating;
    uint64_t unplaced_ms; /* since when three replicas have found no place */
    bool created;         /* this round has created a stream */
    bool gave_up;         /* `trouble` says why a creation failed */
};

static struct topic_listing *topic_of(struct nats_topic *public)
{
    return list_entry(public, struct topic_listing, public);
}

struct nats_topic *nats_topic_new(struct bytes name,
                                  uint32_t partition_count,
                                  bool create,
                                  uint64_t retention_ms,
                                  const struct nats_options *options)
{
    struct topic_listing *t = alloc_zero(sizeof(*t));

    t->name = texts_string(name);
    t->wanted = partition_count;
    t->create = create;
    t->retention_ms = retention_ms > 0 && retention_ms < AGE_MS_MAX
                          ? larger(retention_ms, AGE_MS_MIN)
                          : 0;
    t->replicas = options->replicas;
    t->max_bytes = options->max_bytes > 0 ? (int64_t)options->max_bytes : -1;
    list_init(&t->waiters);
    return &t->public;
}

void nats_topic_stream(const struct nats_topic *topic,
                       uint32_t partition,
                       char ret[NATS_TOPIC_STREAM_BYTES])
{
    /* `public` is its first member. */
    const struct topic_listing *t = (const void *)topic;

    if (t->plain) {
        (void)snprintf(ret, NATS_TOPIC_STREAM_BYTES, "%s", t->name);
    } else {
        (void)snprintf(
            ret, NATS_TOPIC_STREAM_BYTES, "%s-%" PRIu32, t->name, partition);
    }
}

static void finish(struct topic_listing *t)
{
    struct list waiters;
    struct list *node;

    t->busy = false;
    t->listed_ms = nats_call_now_ms();
    list_init(&waiters);
    list_splice_back(&waiters, &t->waiters);
    while ((node = list_pop_front(&waiters)) != NULL) {
        struct nats_topic_waiter *waiter =
            list_entry(node, struct nats_topic_waiter, link);

        waiter->on_listed(waiter);
    }
}

static bool is_lasting(const struct nats_call_response *r)
{
    return r->silent ? nats_call_link()->refused
                     : r->error != 0 && r->code != JSClusterNotAvailErr;
}

static void on_created(struct nats_call *call,
                       const struct nats_call_response *r);
static void on_names(struct nats_call *call,
                     const struct nats_call_response *r);

static void request_names(struct topic_listing *t, uint64_t offset)
{
    char body[48];

    if (offset == 0) {
        t->has_plain = false;
        memset(t->has, 0, sizeof(t->has));
    }
    t->offset = offset;
    (void)snprintf(body, sizeof(body), "{\"offset\":%" PRIu64 "}", offset);
    nats_call_begin(&t->listing, on_names, NATS_CALL_WAIT_MS);
    nats_call_api(&t->listing, body, "STREAM.NAMES");
}

static void request_creation(struct creation *c, uint64_t replicas)
{
    uint64_t age_ms = c->topic->retention_ms;
    char name[NATS_TOPIC_STREAM_BYTES];
    char body[4 * NATS_TOPIC_STREAM_BYTES];

    nats_topic_stream(&c->topic->public, c->partition, name);
    c->replicas = replicas;
    (void)snprintf(
        body,
        sizeof(body),
        "{\"name\":\"%s\",\"subjects\":[\"weir.%s\"],\"retention\":\"limits\","
        "\"storage\":\"file\",\"discard\":\"old\",\"max_msg_size\":-1,"
        "\"num_replicas\":%" PRIu64 ",\"max_age\":%" PRIu64
        ",\"duplicate_window\":%" PRIu64 ",\"max_bytes\":%" PRId64 "}",
        name,
        name,
        replicas,
        age_ms * 1000000,
        smaller(age_ms > 0 ? age_ms : UINT64_MAX, DUPLICATE_WINDOW_MS) *
            1000000,
        c->topic->max_bytes);
    nats_call_begin(&c->call, on_created, NATS_CALL_WAIT_MS);
    nats_call_api(&c->call, body, "STREAM.CREATE.%s", name);
}

/* A single server has one replica. A cluster gets two only after it has lacked
 * a third server for a while, since it may just be starting. */
static bool try_fewer(struct creation *c, const struct nats_call_response *r)
{
    struct topic_listing *t = c->topic;

    if (t->replicas != 0 || c->replicas != REPLICAS) {
        return false;
    }
    if (r->code == JSStreamReplicasNotSupportedErr) {
        request_creation(c, 1);
        return true;
    }
    if (r->code != JSClusterNoPeersErr) {
        return false;
    }
    if (t->unplaced_ms == 0) {
        t->unplaced_ms = nats_call_now_ms();
    }
    if (nats_call_now_ms() - t->unplaced_ms < PLACEMENT_MS) {
        return false;
    }
    request_creation(c, REPLICAS - 1);
    return true;
}

static void tell_creation(const struct creation *c, const char *name)
{
    engine_program_tell(ENGINE_FRAME_CREATED,
                        "the stream %s, with %" PRIu64 " replica%s",
                        name,
                        c->replicas,
                        c->replicas == 1 ? "" : "s");
    if (c->topic->replicas == 0 && c->replicas == REPLICAS - 1) {
        engine_program_tell(ENGINE_FRAME_WARNING,
                            "the stream %s was created with two replicas, "
                            "because no third server was available",
                            name);
    }
}

static void on_created(struct nats_call *call,
                       const struct nats_call_response *r)
{
    struct creation *c = list_entry(call, struct creation, call);
    struct topic_listing *t = c->topic;
    char name[NATS_TOPIC_STREAM_BYTES];

    nats_call_end(call);
    if (try_fewer(c, r)) {
        return;
    }
    nats_topic_stream(&t->public, c->partition, name);
    if (!r->failed) {
        t->created = true;
        t->unplaced_ms = c->replicas == REPLICAS ? 0 : t->unplaced_ms;
        tell_creation(c, name);
    } else if (!r->silent && r->code != JSStreamNameExistErr &&
               (r->code != JSClusterNoPeersErr || c->replicas != REPLICAS ||
                t->replicas != 0)) {
        t->gave_up = true;
        t->public.lasting = is_lasting(r);
        (void)why_set(&t->public.trouble,
                      RC_IO,
                      "cannot create the stream %s: %s%s",
                      name,
                      r->text,
                      r->code == JSStreamMaxBytesRequiredErr
                          ? "; set the engine's option max_bytes"
                          : "");
    }
    if (--t->creating == 0 && (t->created || t->gave_up)) {
        request_names(t, 0);
    } else if (t->creating == 0) {
        t->start_ms = nats_call_now_ms() + PAUSE_MS;
    }
}

/* False: none of the first `count` streams is missing. */
static bool create_missing(struct topic_listing *t, uint32_t count)
{
    t->created = false;
    for (uint32_t p = count; p-- > 0 && t->creating < CREATIONS_MAX;) {
        struct creation *c = &t->creations[t->creating];

        if ((t->plain ? t->has_plain : t->has[p]) ||
            (p == 0 && t->creating > 0)) {
            continue;
        }
        c->topic = t;
        c->partition = p;
        t->creating++;
        request_creation(c, t->replicas != 0 ? t->replicas : REPLICAS);
        if (p == count - 1) {
            break;
        }
    }
    return t->creating > 0;
}

/* A deleted stream in the middle does not change the count. */
static uint32_t count_streams(const struct topic_listing *t)
{
    uint32_t expected = t->wanted != 0 ? t->wanted : t->public.found;
    uint32_t count = expected > 0 && t->has[expected - 1] ? expected : 0;

    while (count <= NATS_TOPIC_PARTITIONS_MAX && t->has[count]) {
        count++;
    }
    return t->has_plain ? 1 : count;
}

static void conclude(struct topic_listing *t)
{
    struct nats_topic *public = &t->public;
    uint32_t found = count_streams(t);
    bool fits = found > 0 && found <= NATS_TOPIC_PARTITIONS_MAX &&
                (t->wanted == 0 || found == t->wanted);

    t->plain = t->has_plain || (found == 0 && t->wanted <= 1);
    if (t->create && !t->gave_up && (fits || found == 0) &&
        create_missing(t, fits ? found : (uint32_t)larger(t->wanted, 1))) {
        return;
    }
    public->found = (uint32_t)smaller(found, NATS_TOPIC_PARTITIONS_MAX);
    public->count = fits ? found : 0;
    if (!t->gave_up) {
        public->lasting = !fits;
        public->trouble.text[0] = '\0';
    }
    if (found == 0 && !t->gave_up) {
        (void)why_set(&public->trouble,
                      RC_NOT_FOUND,
                      "neither the stream %s nor %s-0 exists",
                      t->name,
                      t->name);
    } else if (found > 0 && !fits) {
        (void)why_set(&public->trouble,
                      RC_MALFORMED,
                      "the topic %s has %" PRIu32 " partition%s, not %" PRIu32,
                      t->name,
                      found,
                      found == 1 ? "" : "s",
                      t->wanted != 0 ? t->wanted : NATS_TOPIC_PARTITIONS_MAX);
    }
    finish(t);
}

static void note_name(struct topic_listing *t, struct bytes quoted)
{
    struct bytes rest = bytes_of(quoted.data + 1, quoted.len - 2);
    uint64_t partition;

    if (!text_take_prefix(&rest, t->name)) {
        return;
    }
    if (rest.len == 0) {
        t->has_plain = true;
    } else if (rest.data[0] == '-' &&
               text_decimal(bytes_from(rest, 1), &partition) &&
               (rest.data[1] != '0' || rest.len == 2) &&
               partition <= NATS_TOPIC_PARTITIONS_MAX) {
        t->has[partition] = true;
    }
}

static void on_names(struct nats_call *call, const struct nats_call_response *r)
{
    struct topic_listing *t = list_entry(call, struct topic_listing, listing);
    uint64_t offset = t->offset;
    struct bytes item;
    struct json j;

    nats_call_end(call);
    if (r->failed) {
        t->public.lasting = is_lasting(r);
        (void)why_set(&t->public.trouble, RC_IO, "%s", r->text);
        finish(t);
        return;
    }
    json_value_items(&j, json_value_find(r->body, "streams"));
    while (json_value_item(&j, &item) && json_value_type(item) == JSON_STRING) {
        note_name(t, item);
        offset++;
    }
    if (offset > t->offset && offset < json_value_number_at(r->body, "total")) {
        request_names(t, offset);
    } else {
        conclude(t);
    }
}

static bool is_valid(const struct topic_listing *t)
{
    return text_is_word(bytes_text(t->name), "-_") &&
           strlen(t->name) <= NAME_BYTES_MAX &&
           t->wanted <= NATS_TOPIC_PARTITIONS_MAX;
}

static void start(struct topic_listing *t)
{
    if (t->busy) {
        return;
    }
    t->busy = true;
    t->gave_up = false;
    if (nats_call_link()->connection != 0 && is_valid(t)) {
        request_names(t, 0);
    } else {
        t->start_ms = nats_call_now_ms();
    }
}

void nats_topic_await(struct nats_topic *topic,
                      struct nats_topic_waiter *waiter)
{
    list_remove(&waiter->link);
    list_push_back(&topic_of(topic)->waiters, &waiter->link);
    start(topic_of(topic));
}

void nats_topic_keep(struct nats_topic *topic)
{
    struct topic_listing *t = topic_of(topic);

    t->create &= topic->count == 0 || t->busy || t->gave_up;
}

void nats_topic_refresh(struct nats_topic *topic)
{
    if (nats_call_now_ms() - topic_of(topic)->listed_ms >= FRESH_MS) {
        start(topic_of(topic));
    }
}

void nats_topic_tick(struct nats_topic *topic)
{
    const struct nats_link_state *link = nats_call_link();
    struct topic_listing *t = topic_of(topic);

    /* The first connection attempt is not a failure while it lasts. */
    if (t->start_ms == 0 || t->start_ms > nats_call_now_ms() ||
        (link->connection == 0 && link->troubles == 0)) {
        return;
    }
    t->start_ms = 0;
    if (is_valid(t)) {
        request_names(t, 0);
        return;
    }
    topic->lasting = true;
    (void)why_set(
        &topic->trouble,
        RC_MALFORMED,
        "the topic '%.100s' must have 1 to 250 letters, digits, '_' and '-'",
        t->name);
    finish(t);
}
