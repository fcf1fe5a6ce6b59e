/* SPDX-License-Identifier: Apache-2.0 */
/* Between the steps, a request's state is the question of its survey. */
#include "src/node/api/erasure_api.h"

#include "base/cleanup.h"
#include "base/container/share.h"
#include "base/event/event.h"
#include "base/hash.h"
#include "base/larger.h"
#include "base/text.h"
#include "base/texts.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/api/control_api.h"
#include "src/node/api/erasure_topic.h"
#include "src/node/client/audit.h"
#include "src/node/client/authorize.h"
#include "src/node/client/client.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/apis.h"
#include "src/node/config/shard_options.h"
#include "src/node/config/source_rules.h"
#include "src/node/erasure/erasure.h"
#include "src/node/erasure/erasure_archive.h"
#include "src/node/erasure/erasure_table.h"
#include "src/node/erasure/erasure_text.h"
#include "src/node/http/destructive.h"
#include "src/node/http/http_answer.h"
#include "src/node/http/http_query.h"
#include "src/node/survey/survey_ask.h"

#include <inttypes.h>
#include <stdio.h>

#define PAGE_BYTES ((size_t)512 << 10)

/* Puts the erasures of requests into the registry, within the limits of the
 * list, and into the audit log.
 *
 * Once the table or the archive is at its limit, half as much again is divided
 * into shares. Each node renews them after the time for which erasures are
 * kept. Admins have room beyond all shares.
 *
 * The table fills only while erasures cannot move to the archive. */

/* Erasures stay for long, so a user gets only 1/64 of the free room. */
#define SHARE_WEIGHT ((uint64_t)64 * SHARE_RATIO)
#define AUDIT_BYTES_MAX ((size_t)512 << 10)

/* As erasure_table_get(), with the shard's table brought up to date. */
static struct erasure find_erasure(const struct shard *shard,
                                   uint64_t id,
                                   struct buffer *room)
{
    erasure_table_follow(shard->options.erasures, shard->options.registry);
    return erasure_table_get(shard->options.erasures, id, room);
}

static void keep_lower(char *lowest, const char *name)
{
    if (lowest[0] == '\0' || strcmp(name, lowest) < 0) {
        memcpy(lowest, name, strlen(name) + 1);
    }
}

/* The archive is read last, because erasures move there meanwhile.
 * Advance `name`, which begins empty, to the next ID in hex. RC_NOT_FOUND at
 * the end, and RC_IO. */
static int next_erasure(const struct shard *shard,
                        char name[REGISTRY_KEY_BYTES_MAX])
{
    struct registry *r = shard->options.registry;
    const struct registry_archive *a = registry_archive_of(r);
    char lowest[REGISTRY_KEY_BYTES_MAX] = "";
    char next[REGISTRY_KEY_BYTES_MAX];
    int rc = RC_NOT_FOUND;
    uint64_t id = 0;

    for (int i = 0; i < 2; i++) {
        memcpy(next, name, sizeof(next));
        if (registry_next(
                r, i == 0 ? ERASURE_PREFIX : ERASURE_FETCHED_PREFIX, next)) {
            keep_lower(lowest, next);
        }
    }
    if (a != NULL && (name[0] == '\0' ||
                      (text_hex_u64(bytes_text(name), &id) && ++id != 0))) {
        rc = a->items->next_id(a->items, &id);
    }
    if (rc == 0) {
        (void)snprintf(next, sizeof(next), "%016" PRIx64, id);
        keep_lower(lowest, next);
    }
    memcpy(name, lowest, sizeof(lowest));
    return rc == RC_NOT_FOUND && name[0] != '\0' ? 0 : rc;
}

/* Erasures outlive connections, so all clients of an API key are one user. */
static bool take_share(const struct shard *shard,
                       const struct grant *grant,
                       uint64_t used,
                       uint64_t limit,
                       size_t bytes)
{
    const struct shard_options *o = &shard->options;
    uint32_t user =
        share_user((grant->user != 0 ? grant->user : grant->terms.principal) +
                   (limit == ERASURE_TABLE_BYTES_MAX));
    struct shares *shares;

    if (used < limit) {
        return true;
    }
    shares = share_period(o->erasure_shares,
                          shard->now.mono_ms /
                              erasure_kept_ms(o->config->retention_ms, false));
    if (!share_allows(share_held(shares, user) * SHARE_WEIGHT,
                      used - limit + 1,
                      limit / 2)) {
        return false;
    }
    share_add(shares, user, bytes);
    return true;
}

static enum problem admit(const struct shard *shard,
                          const struct grant *grant,
                          const struct erasure *e)
{
    const struct erasure_table *t = shard->options.erasures;
    size_t bytes =
        ERASURE_ENTRY_BYTES + e->pattern.len + e->names.len + e->bounds.len;
    struct erasure_archive_usage file =
        erasure_archive_usage(shard->options.registry);

    if (grant->admin) {
        return t->bytes < ERASURE_TABLE_ADMINS_BYTES_MAX
                   ? PROBLEM_NONE
                   : PROBLEM_ERASURES_TOO_MANY;
    }
    if (!take_share(shard, grant, t->bytes, ERASURE_TABLE_BYTES_MAX, bytes) ||
        !take_share(shard, grant, file.used, file.limit, 2 * bytes)) {
        return PROBLEM_ERASURES_SHARE;
    }
    return PROBLEM_NONE;
}

/* For a request that repeats a stored erasure. */
static void audit_erasure(const struct client *client,
                          const struct grant *grant,
                          const struct erasure *e)
{
    CLEANUP(buffer_done) struct buffer what = {.cap = AUDIT_BYTES_MAX};
    struct bytes names = e->names;
    struct channel_name channel;
    struct vector_entry name;

    channel_name_of(e->pattern, &channel);
    buffer_printf(&what, "%016" PRIx64, e->id);
    while (vector_take_entry(&names, &name)) {
        uint8_t id[16];

        if (name.origin != ERASURE_NAME_KEY) {
            event_uuid(name.origin, name.sequence, id);
            buffer_u8(&what, ' ');
            buffer_uuid(&what, id);
        }
    }
    buffer_u8(&what, '\0');
    audit(client,
          &(struct audit_entry){.kind = AUDIT_ADMINISTERED,
                                .operation = rights_name(RIGHT_ERASE),
                                .grant = grant,
                                .channel = &channel,
                                .target = (const char *)what.data});
}

enum problem erasure_api_put(const struct client *client,
                             const struct grant *grant,
                             const struct erasure *e)
{
    CLEANUP(buffer_done) struct buffer room = {.cap = ARCHIVE_ITEM_BYTES_MAX};
    const struct shard *shard = client->shard;
    const struct erasure old = find_erasure(shard, e->id, &room);
    bool is_new = old.pattern.len == 0;
    enum problem problem = is_new ? admit(shard, grant, e) : PROBLEM_NONE;

    if (problem != PROBLEM_NONE) {
        return problem;
    }
    if (erasure_replaces(e, &old)) {
        erasure_put(shard->options.registry, shard->now.wall_ms, e);
    }
    if (is_new) {
        audit_erasure(client, grant, e);
    }
    return PROBLEM_NONE;
}

/* A request *repeats* a stored erasure if both have the same channel and
 * identifiers, and the stored one covers every event that the request would.
 * It then stores nothing, and gets the stored erasure as its response.
 *
 * An erasure of a whole channel is no repeat if a new event cannot be ruled
 * out: a node does not respond, the cell has a control topic, or the source has
 * several generations. For a wildcard, that also holds once the log has deleted
 * later events of other channels.
 *
 * A request counts as a repeat only if it certainly covers nothing new. */

/* Only the newest erasures of a name are compared. */
#define CANDIDATES_MAX 8

struct repeat_search {
    struct erasure *request;
    size_t count;
    bool found;
};

static bool has_name(struct bytes names, struct vector_entry wanted)
{
    struct vector_entry name;

    while (vector_take_entry(&names, &name)) {
        if (name.origin == wanted.origin && name.sequence == wanted.sequence) {
            return true;
        }
    }
    return false;
}

/* The request lacks the keys of events that have left the log since. */
static bool repeats_names(const struct erasure *e, const struct erasure *old)
{
    struct vector_entry name;
    bool same = true;

    for (struct bytes rest = old->names; vector_take_entry(&rest, &name);) {
        same &= name.origin == ERASURE_NAME_KEY || has_name(e->names, name);
    }
    for (struct bytes rest = e->names; vector_take_entry(&rest, &name);) {
        same &= has_name(old->names, name) &&
                (name.origin == ERASURE_NAME_KEY ||
                 erasure_existed(old, name.origin, name.sequence) ||
                 !(erasure_existed(e, name.origin, name.sequence) ||
                   event_is_engine(name.sequence)));
    }
    return same;
}

static bool compare(void *context, const struct erasure *old)
{
    struct repeat_search *s = context;
    struct erasure *e = s->request;

    s->found = !old->foreign && !erasure_replaces(e, old) &&
               bytes_equal(e->pattern, old->pattern) && repeats_names(e, old);
    e->id = s->found ? old->id : e->id;
    return s->found || ++s->count == CANDIDATES_MAX;
}

/* Give `e` the ID of the erasure that it repeats, if there is one.
 * `scope` is the result of the survey that made `e`, or empty. */
static bool find_repeated(const struct shard_options *o,
                          struct erasure *e,
                          struct bytes scope)
{
    struct repeat_search s = {.request = e};
    struct bytes names = e->names;
    struct bytes row;

    if (!bytes_take(&names, sizeof(struct vector_entry), &row)) {
        return bytes_equal_text(json_value_find(scope, "missing"), "[]") &&
               text_hex_u64(
                   json_value_inside(json_value_find(scope, "repeats")),
                   &e->id);
    }
    erasure_table_follow(o->erasures, o->registry);
    if (erasure_table_find(o->erasures, e->id) == NULL) {
        erasure_table_search(o->erasures, row, compare, &s);
    }
    return s.found;
}

struct erasure_query {
    const struct client *client;
    struct channel_name channel;
    struct buffer identifiers; /* the items of a JSON array */
    size_t identifier_count;
    uint64_t id;
    bool has_id;
};

static void query_done(struct erasure_query *q)
{
    buffer_done(&q->identifiers);
}

/* An unknown parameter is refused: a misspelled "identifier" would erase the
 * whole channel. */
static enum problem take(void *context, struct bytes name, struct bytes value)
{
    struct erasure_query *q = context;
    struct vector_entry event;

    if (bytes_equal_text(name, "channel") && q->channel.len == 0) {
        return client_channel(q->client, value, true, &q->channel);
    }
    if (bytes_equal_text(name, "identifier") &&
        q->identifier_count < ERASURE_IDENTIFIERS_MAX &&
        erasure_text_identifier(value, &event)) {
        buffer_text(&q->identifiers, q->identifier_count++ > 0 ? "," : "");
        json_value_quote(value, &q->identifiers);
        return PROBLEM_NONE;
    }
    if (bytes_equal_text(name, "id") && !q->has_id &&
        text_hex_u64(value, &q->id)) {
        q->has_id = true;
        return PROBLEM_NONE;
    }
    return PROBLEM_ERASURE_MALFORMED;
}

static enum problem read_query(struct client *client,
                               bool with_id,
                               struct erasure_query *q,
                               struct authorization *auth)
{
    struct replay_request begin = {.kind = REPLAY_NONE};
    enum problem problem;

    q->client = client;
    buffer_init(&q->identifiers, SURVEY_QUESTION_BYTES_MAX);
    problem = http_query_read(client, &begin, take, q);
    if (problem == PROBLEM_NONE &&
        (q->channel.len == 0 || begin.kind != REPLAY_NONE ||
         q->has_id != with_id || (with_id && q->identifier_count > 0))) {
        return PROBLEM_ERASURE_MALFORMED;
    }
    return problem != PROBLEM_NONE
               ? problem
               : authorize(client, RIGHT_ERASE, &q->channel, auth);
}

/* Append "pending": the members that have not confirmed what a result of
 * erasure_topic_status was asked for. Returns how many there are. */
static size_t print_pending(struct bytes result, bool wiped, struct buffer *out)
{
    static const char *const lists[][2] = {
        {"missing", NULL},
        {"lacking", "the node has not received the erasure"},
        {"scrubbing", "the node is removing the events from its disk"},
    };
    size_t count = 0;

    json_edit_open(out, "pending", '[');
    for (size_t n = 0; n < (wiped ? 3U : 2U); n++) {
        struct bytes item;
        struct json j;

        json_value_items(&j, json_value_find(result, lists[n][0]));
        for (; json_value_item(&j, &item); count++) {
            json_edit_next(out);
            if (lists[n][1] == NULL) {
                buffer_append(out, item);
                continue;
            }
            buffer_u8(out, '{');
            json_edit_value(out, "node", item);
            json_edit_text(out, "reason", lists[n][0]);
            json_edit_text(out, "message", lists[n][1]);
            buffer_u8(out, '}');
        }
    }
    buffer_u8(out, ']');
    return count;
}

/* Begin the response with the erasure that the question names. */
static bool begin_response(const struct shard *shard,
                           struct bytes question,
                           struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer room = {.cap = PAGE_BYTES};
    struct erasure e = {0};
    uint64_t id;

    if (text_hex_u64(json_value_inside(json_value_find(question, "id")), &id)) {
        e = find_erasure(shard, id, &room);
    }
    if (e.pattern.len > 0) {
        buffer_u8(out, '{');
        erasure_text_print(&e, false, out);
    }
    return e.pattern.len > 0;
}

/* `out` has the erasure's identifiers already. */
static void print_not_found(struct bytes result, struct buffer *out)
{
    AUTO_FREE char *identifiers =
        texts_string(json_value_find(buffer_view(out), "identifiers"));
    struct bytes found = json_value_find(result, "found");
    struct bytes item;
    struct json j;

    json_edit_open(out, "not_found", '[');
    json_value_items(&j, bytes_text(identifiers));
    while (json_value_item(&j, &item)) {
        if (memmem(found.data, found.len, item.data, item.len) == NULL) {
            json_edit_item(out, item);
        }
    }
    buffer_u8(out, ']');
}

static enum problem on_hidden(struct client *client,
                              struct bytes question,
                              struct bytes result,
                              struct buffer *out)
{
    if (!begin_response(client->shard, question, out)) {
        return PROBLEM_ERASURE_UNKNOWN;
    }
    (void)print_pending(result, false, out);
    if (json_value_true(json_value_find(question, "locate"))) {
        print_not_found(result, out);
    }
    buffer_u8(out, '}');
    control_api_acknowledge(client, buffer_view(out));
    return PROBLEM_NONE;
}

static enum problem ask_status(struct client *client,
                               uint64_t id,
                               bool locate,
                               survey_ask_done *done)
{
    char question[64];

    (void)snprintf(question,
                   sizeof(question),
                   "{\"id\":\"%016" PRIx64 "\",\"await\":%s,\"locate\":%s}",
                   id,
                   done == on_hidden ? "true" : "false",
                   locate ? "true" : "false");
    return survey_ask(
        client, &erasure_topic_status, bytes_text(question), done);
}

/* Such bounds are from another cell, or from after the backup that was
 * restored. Here they would cover all future events. */
static bool has_later_epoch(const struct shard *shard, struct bytes bounds)
{
    const struct shard_lookup *lookup = &shard->options.lookup;
    struct vector_entry bound;
    struct vector have;
    bool later = false;

    (void)lookup->vector(lookup->context, &have);
    while (vector_take_entry(&bounds, &bound)) {
        later |= event_epoch(bound.sequence) >
                 event_epoch(vector_get(&have, bound.origin));
    }
    return later;
}

/* `text` is as in erasure_text.h. A new erasure is from `latest_ms` at most. */
static enum problem store(struct client *client,
                          const struct grant *grant,
                          struct bytes text,
                          uint64_t latest_ms,
                          struct bytes scope)
{
    const struct shard *shard = client->shard;
    CLEANUP(buffer_done) struct buffer room = {0};
    CLEANUP(buffer_done) struct buffer bounds = {.cap = PAGE_BYTES};
    CLEANUP(buffer_done) struct buffer old = {.cap = PAGE_BYTES};
    struct problem_words words = {0};
    enum problem problem = PROBLEM_NONE;
    struct erasure e = {0};
    const char *member =
        survey_is_object(text) ? erasure_text_read(text, &room, &e) : "id";

    if (member == NULL && e.time_ms > latest_ms &&
        e.time_ms != find_erasure(shard, e.id, &old).time_ms) {
        member = "time";
    }
    if (member != NULL) {
        (void)snprintf(words.message,
                       sizeof(words.message),
                       "The erasure's %s is missing or invalid: send one item "
                       "of GET /erasures",
                       member);
        http_answer_finish(client,
                           shard->now,
                           PROBLEM_ERASURE_MALFORMED,
                           &words,
                           bytes_of(NULL, 0));
        return PROBLEM_NONE;
    }
    if (control_api_is_full(client)) {
        return PROBLEM_BUSY;
    }
    e.foreign |= latest_ms != UINT64_MAX && has_later_epoch(shard, e.bounds);
    if (latest_ms == UINT64_MAX) {
        const struct namespace_rules *n =
            apis_namespace(shard->options.config, event_namespace(e.pattern));

        /* With `publish`, the channel selects the partition. */
        erasure_shorten(&e,
                        n != NULL && n->source != NULL &&
                            !n->source->options.publish,
                        &bounds);
    }
    if (latest_ms == UINT64_MAX && find_repeated(&shard->options, &e, scope)) {
        audit_erasure(client, grant, &e);
    } else {
        problem = erasure_api_put(client, grant, &e);
    }
    if (problem != PROBLEM_NONE) {
        return problem;
    }
    /* A saved list names many events that have left the log since. */
    return ask_status(client, e.id, latest_ms == UINT64_MAX, on_hidden);
}

/* The text of the erasure that a question and its scope make. */
static void join(struct bytes question, struct bytes scope, struct buffer *out)
{
    struct bytes nodes = json_value_find(scope, "responded");

    buffer_append(out, bytes_of(question.data, question.len - 1));
    json_edit_value(out, "keys", json_value_find(scope, "keys"));
    json_edit_value(out, "nodes", nodes.len > 0 ? nodes : bytes_text("[]"));
    json_edit_value(out, "cursor", json_value_find(scope, "cursor"));
    json_edit_value(out, "dates", json_value_find(scope, "dates"));
    if (json_value_find(question, "id").len == 0) {
        json_edit_hex(out, "id", hash_checksum(buffer_view(out)));
    }
    buffer_u8(out, '}');
}

/* If there is no room, the step after the survey says so. */
static void store_early(const struct client *client,
                        const struct grant *grant,
                        struct bytes question)
{
    CLEANUP(buffer_done) struct buffer scope = {.cap = PAGE_BYTES};
    CLEANUP(buffer_done) struct buffer text = {.cap = PAGE_BYTES};
    CLEANUP(buffer_done) struct buffer room = {0};
    struct erasure e = {0};

    erasure_topic_own_scope(client->shard, question, &scope);
    join(question, buffer_view(&scope), &text);
    if (!control_api_is_full(client) &&
        erasure_text_read(buffer_view(&text), &room, &e) == NULL &&
        !find_repeated(&client->shard->options, &e, bytes_of(NULL, 0))) {
        (void)erasure_api_put(client, grant, &e);
    }
}

static enum problem on_scope(struct client *client,
                             struct bytes question,
                             struct bytes result,
                             struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = PAGE_BYTES};
    AUTO_FREE char *who = json_value_string(json_value_find(question, "who"));
    struct grant grant = {0};

    (void)out;
    grant.admin = json_value_true(json_value_find(question, "admin"));
    (void)text_hex_u64(
        json_value_inside(json_value_find(question, "principal")),
        &grant.terms.principal);
    grant.terms.mode = json_value_number_at(question, "mode") & UINT8_MAX;
    (void)snprintf(grant.id, sizeof(grant.id), "%s", who != NULL ? who : "");
    join(question, result, &text);
    return store(client, &grant, buffer_view(&text), UINT64_MAX, result);
}

enum problem erasure_api_erase(struct client *client, struct moment now)
{
    const struct shard_options *o = &client->shard->options;
    CLEANUP(buffer_done)
    struct buffer question = {.cap = SURVEY_QUESTION_BYTES_MAX};
    CLEANUP(query_done) struct erasure_query q = {0};
    struct authorization auth;
    enum problem problem = read_query(client, false, &q, &auth);
    char time[TEXT_TIME_LEN];

    if (problem != PROBLEM_NONE) {
        return problem;
    }
    if (SHARD_METRIC(client->shard, cluster_clock_wrong) > 0) {
        return PROBLEM_CLOCK;
    }
    text_time(now.wall_ms, time);
    buffer_text(&question, "{\"channel\":\"");
    channel_name_print(channel_name_view(&q.channel), &question);
    buffer_text(&question, "\",\"identifiers\":[");
    buffer_append(&question, buffer_view(&q.identifiers));
    buffer_u8(&question, ']');
    if (client->api != 0) {
        json_edit_text(&question, "api", shard_api_of(client)->api.id);
    }
    json_edit_string(&question, "time", bytes_of(time, sizeof(time)));
    json_edit_text(&question, "who", auth.grant->id);
    json_edit_number(&question, "mode", auth.grant->terms.mode);
    json_edit_hex(&question, "principal", auth.grant->terms.principal);
    json_edit_flag(&question, "admin", auth.grant->admin);
    if (q.identifier_count > 0) {
        json_edit_hex(
            &question, "id", hash_seeded(buffer_view(&question), o->node));
    }
    buffer_u8(&question, '}');
    problem = survey_ask(
        client, &erasure_topic_scope, buffer_view(&question), on_scope);
    if (q.identifier_count > 0 && client->state == CLIENT_HTTP_WAITING) {
        store_early(client, auth.grant, buffer_view(&question));
    }
    return problem;
}

static enum problem on_status(struct client *client,
                              struct bytes question,
                              struct bytes result,
                              struct buffer *out)
{
    const char *cell = client->shard->options.config->cell_name;

    if (!begin_response(client->shard, question, out)) {
        return PROBLEM_ERASURE_UNKNOWN;
    }
    json_edit_flag(out, "complete", print_pending(result, true, out) == 0);
    json_edit_text(out, "cell", cell);
    buffer_u8(out, '}');
    return PROBLEM_NONE;
}

enum problem erasure_api_status(struct client *client, struct moment now)
{
    CLEANUP(query_done) struct erasure_query q = {0};
    struct authorization auth;
    enum problem problem = read_query(client, true, &q, &auth);
    CLEANUP(buffer_done) struct buffer room = {.cap = PAGE_BYTES};
    struct erasure e;

    (void)now;
    if (problem != PROBLEM_NONE) {
        return problem;
    }
    /* An admin applies the erasures of all APIs, also of deleted ones. */
    e = find_erasure(client->shard, q.id, &room);
    return e.pattern.len > 0 &&
                   (auth.grant->admin ||
                    bytes_equal(e.pattern, channel_name_view(&q.channel)))
               ? ask_status(client, q.id, false, on_status)
               : PROBLEM_ERASURE_UNKNOWN;
}

static const struct destructive_rules apply_rules = {
    .members = {"id", "api", "channel", "identifiers", "time", "cursor"},
    .unsupported = {"apiId"},
};

enum problem erasure_api_apply(struct client *client,
                               struct moment now,
                               const struct grant *grant)
{
    if (destructive_refuse(client, &apply_rules)) {
        return PROBLEM_NONE;
    }
    /* A later time would cover events that are yet to be published. */
    return store(client,
                 grant,
                 http_request_body(client->request),
                 now.wall_ms,
                 bytes_of(NULL, 0));
}

static enum problem take_start(void *context,
                               struct bytes name,
                               struct bytes value)
{
    uint64_t id;

    if (!bytes_equal_text(name, "next") || !text_hex_u64(value, &id)) {
        return PROBLEM_QUERY_MALFORMED;
    }
    (void)snprintf(context, REGISTRY_KEY_BYTES_MAX, "%016" PRIx64, id);
    return PROBLEM_NONE;
}

enum problem erasure_api_list(struct client *client, struct moment now)
{
    CLEANUP(buffer_done) struct buffer out = {.cap = 2 * PAGE_BYTES};
    struct replay_request begin = {.kind = REPLAY_NONE};
    const struct shard *shard = client->shard;
    char name[REGISTRY_KEY_BYTES_MAX] = "";
    enum problem problem = http_query_read(client, &begin, take_start, name);
    CLEANUP(buffer_done) struct buffer room = {.cap = PAGE_BYTES};
    int rc = 0;

    if (problem != PROBLEM_NONE || begin.kind != REPLAY_NONE) {
        return PROBLEM_QUERY_MALFORMED;
    }
    buffer_text(&out, "{\"erasures\":[");
    while (out.len < PAGE_BYTES && (rc = next_erasure(shard, name)) == 0) {
        struct erasure e = {0};
        uint64_t id;

        if (text_hex_u64(bytes_text(name), &id)) {
            e = find_erasure(shard, id, &room);
        }
        if (e.pattern.len > 0) {
            json_edit_item_object(&out);
            erasure_text_print(&e, true, &out);
            buffer_u8(&out, '}');
        }
    }
    if (rc == RC_IO) {
        return PROBLEM_STORAGE_READ;
    }
    buffer_u8(&out, ']');
    if (out.len > PAGE_BYTES) {
        json_edit_text(&out, "next", name);
    }
    buffer_u8(&out, '}');
    return http_answer_json(client, now, buffer_view(&out));
}
