/* SPDX-License-Identifier: Apache-2.0 */
/* Many clients can share one key, and so one user. All of them are judged, but
 * only those that rank high enough for the list are rendered. */
#include "src/node/monitor/explain/explain_user.h"

#include "base/container/array.h"
#include "base/larger.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/client/client_record.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/subscription.h"
#include "src/node/monitor/explain/explain_doubt.h"
#include "src/node/presence/connection_record.h"
#include "src/node/survey/survey.h"

#include <stdlib.h>
#include <string.h>

/* The sinks need most of a part. */
#define LIST_BYTES_MAX ((size_t)28 << 10)

/* Of one connection: the matching ones that are listed, and the others that a
 * message names. */
#define SUBSCRIPTIONS_LISTED_MAX 8
#define PATTERNS_NAMED_MAX 3

/* A subscription that matches explains more than a connection without one,
 * unless it is this much farther from the event. */
#define UNMATCHED_FARTHER_MS UINT64_C(600000)

/* A rank is a weight, and below it the nearness in milliseconds. */
#define NEARNESS_BITS 40
#define NEARNESS_MAX ((UINT64_C(1) << NEARNESS_BITS) - 1)

static const char *const sides[] = {"before_ms", "after_ms"};

static bool wants(const struct explain_user_list *list, uint64_t rank)
{
    return list->count < EXPLAIN_USER_CONNECTIONS_MAX ||
           list->items[list->count - 1].rank < rank;
}

/* The list wants the item, and copies it. */
static void insert(struct explain_user_list *list,
                   uint64_t rank,
                   struct bytes item)
{
    size_t at;

    if (list->count == EXPLAIN_USER_CONNECTIONS_MAX) {
        buffer_done(&list->items[--list->count].json);
    }
    for (at = list->count++; at > 0 && list->items[at - 1].rank < rank; at--) {
        list->items[at] = list->items[at - 1];
    }
    list->items[at].rank = rank;
    buffer_init(&list->items[at].json, item.len);
    buffer_append(&list->items[at].json, item);
}

static void write_list(const struct explain_user_list *list,
                       const uint64_t opened_ms[2],
                       struct buffer *out)
{
    size_t bytes = 0;

    json_edit_number(out, sides[0], opened_ms[0]);
    json_edit_number(out, sides[1], opened_ms[1]);
    json_edit_open(out, "connections", '[');
    for (size_t i = 0; i < list->count; i++) {
        bytes += list->items[i].json.len;
        if (bytes > LIST_BYTES_MAX) {
            break;
        }
        json_edit_item(out, buffer_view(&list->items[i].json));
    }
    buffer_u8(out, ']');
}

static void empty(struct explain_user_list *list)
{
    while (list->count > 0) {
        buffer_done(&list->items[--list->count].json);
    }
}

static uint64_t rank_of_item(struct bytes item, const uint64_t opened_ms[2])
{
    bool after = json_value_find(item, sides[1]).len > 0;
    uint64_t refused_ms = json_value_number_at(item, sides[after]);

    return refused_ms > 0 && refused_ms < opened_ms[after]
               ? 0
               : json_value_number_at(item, "rank");
}

void explain_user_merge(const struct bytes *parts,
                        size_t count,
                        struct buffer *out)
{
    struct explain_user_list list = {0};
    uint64_t ms[2] = {0};

    for (size_t i = 0; i < count; i++) {
        ms[0] = larger(ms[0], json_value_number_at(parts[i], sides[0]));
        ms[1] = larger(ms[1], json_value_number_at(parts[i], sides[1]));
    }
    for (size_t i = 0; i < count; i++) {
        struct bytes item;
        struct json j;

        json_value_items(&j, json_value_find(parts[i], "connections"));
        while (json_value_item(&j, &item)) {
            uint64_t rank = rank_of_item(item, ms);

            if (wants(&list, rank)) {
                insert(&list, rank, item);
            }
        }
    }
    write_list(&list, ms, out);
    empty(&list);
}

struct visit {
    struct explain_user *user;
    const struct explain_subject *subject;
};

static uint64_t rank_of(const struct explain_subject *subject,
                        const struct explain_finding *f)
{
    uint64_t distance = larger(f->time_ms, subject->time_ms) -
                        smaller(f->time_ms, subject->time_ms);

    return (uint64_t)f->weight << NEARNESS_BITS |
           (NEARNESS_MAX - smaller(distance, NEARNESS_MAX));
}

static bool matches(const struct explain_subject *subject, struct bytes pattern)
{
    struct channel_name name;

    channel_name_of(pattern, &name);
    return channel_name_covers(channel_name_view(&name),
                               channel_name_view(subject->channel));
}

/* As its client wrote it. */
static struct bytes shown(struct bytes pattern, struct channel_name *room)
{
    struct channel_name name;

    channel_name_of(pattern, &name);
    *room = *channel_name_unscoped(&name, room);
    return channel_name_view(room);
}

static const char *api_of(const struct client_record *r)
{
    return r->api[0] != '\0' ? r->api : "default";
}

static bool was_open(const struct explain_subject *subject,
                     const struct client_record *r)
{
    return (r->kind == CLIENT_RECORD_OPEN || r->kind == CLIENT_RECORD_CLOSED) &&
           r->opened_ms <= subject->time_ms &&
           (r->ended_ms == 0 || r->ended_ms >= subject->time_ms);
}

static void judge_unmatched(const struct explain_subject *subject,
                            const struct connection_item *item,
                            struct explain_finding *f)
{
    const struct client_record *r = item->record;
    bool open = was_open(subject, r);
    struct channel_name room;
    struct bytes text = shown(channel_name_view(subject->channel), &room);

    f->weight = open ? EXPLAIN_WEIGHT_NOT_SUBSCRIBED : EXPLAIN_WEIGHT_UNRELATED;
    f->time_ms = r->opened_ms - smaller(r->opened_ms, UNMATCHED_FARTHER_MS);
    explain_words_set(&f->verdict,
                      "no_subscription",
                      open ? EXPLAIN_BAD : EXPLAIN_INFO,
                      "The connection %s no subscription that matches %.*s.",
                      r->kind == CLIENT_RECORD_OPEN ? "has" : "ended with",
                      (int)text.len,
                      (const char *)text.data);
    if (!bytes_equal_text(
            channel_name_api(channel_name_namespace(subject->channel)),
            r->api)) {
        explain_words_add(&f->verdict, " It uses another API: %s.", api_of(r));
        return;
    }
    for (size_t i = 0; i < item->count && i < PATTERNS_NAMED_MAX; i++) {
        text = shown(item->subscriptions[i].pattern, &room);
        explain_words_add(&f->verdict,
                          "%s%.*s",
                          i == 0 ? " It subscribed to " : ", ",
                          (int)text.len,
                          (const char *)text.data);
    }
    if (item->count > 0) {
        explain_words_add(
            &f->verdict, item->count > PATTERNS_NAMED_MAX ? " and more." : ".");
    }
}

static void judge_refusal(const struct explain_subject *subject,
                          const struct client_record *r,
                          struct explain_finding *f)
{
    f->weight = EXPLAIN_WEIGHT_NOT_SUBSCRIBED;
    f->time_ms = larger(r->opened_ms, smaller(r->ended_ms, subject->time_ms));
    explain_words_set(&f->verdict,
                      "refused",
                      EXPLAIN_BAD,
                      "The node refused a request to %s at %s: %.*s.",
                      r->operation,
                      explain_words_time(r->ended_ms).text,
                      (int)r->message.len,
                      r->message.len > 0 ? (const char *)r->message.data : "");
}

static bool reads(const struct explain_subject *subject,
                  const struct connection_subscription *s)
{
    const struct eligibility_event event = {
        channel_name_view(subject->channel), UINT64_MAX, NULL};

    /* The subscription's trace reports notBefore, which can change, and
     * explain_subscription() reports the filter. */
    return matches(subject, s->pattern) &&
           eligibility_hides(s->limits, s->pattern.len, event) ==
               ELIGIBILITY_VISIBLE;
}

static void write_subscriptions(const struct explain_subject *subject,
                                const struct connection_item *item,
                                struct buffer *out)
{
    size_t listed = 0;

    for (size_t i = 0; i < item->count && listed < SUBSCRIPTIONS_LISTED_MAX;
         i++) {
        const struct connection_subscription *s = &item->subscriptions[i];
        struct explain_finding f;
        struct channel_name room;

        if (!reads(subject, s)) {
            continue;
        }
        listed++;
        explain_subscription(subject, item->record, s, &f);
        json_edit_item_object(out);
        if (s->id.len > 0) {
            json_edit_string(out, "id", s->id);
        }
        json_edit_string(out, "channel", shown(s->pattern, &room));
        explain_words_write(&f.verdict, out);
        buffer_u8(out, '}');
    }
}

/* A connection's finding is that of its best subscription. */
static void judge_subscriptions(const struct explain_subject *subject,
                                const struct connection_item *item,
                                struct explain_finding *best)
{
    bool matched = false;

    for (size_t i = 0; i < item->count; i++) {
        const struct connection_subscription *s = &item->subscriptions[i];
        struct explain_finding f;

        if (reads(subject, s)) {
            explain_subscription(subject, item->record, s, &f);
            if (!matched || rank_of(subject, &f) > rank_of(subject, best)) {
                *best = f;
            }
            matched = true;
        }
    }
    if (!matched) {
        judge_unmatched(subject, item, best);
    }
    if (item->omitted > 0 && best->weight < EXPLAIN_WEIGHT_UNKNOWN) {
        best->weight = EXPLAIN_WEIGHT_UNKNOWN;
        explain_words_set(&best->verdict,
                          "unknown",
                          EXPLAIN_UNKNOWN,
                          "Only %d of the connection's subscriptions can be "
                          "checked, and those did not get it.",
                          CONNECTION_RECORD_SUBSCRIPTIONS_MAX);
    }
}

static void write_connection(const struct shard *shard,
                             const struct client_record *r,
                             struct buffer *out)
{
    uint8_t id[16];

    client_uuid_of(shard, r->client_id, id);
    json_edit_uuid(out, "id", id);
    json_edit_hex(out, "node", shard->options.node);
    json_edit_text(out, "api", api_of(r));
    json_edit_text(out,
                   "state",
                   r->kind == CLIENT_RECORD_OPEN      ? "open"
                   : r->kind == CLIENT_RECORD_CLOSED  ? "closed"
                   : r->kind == CLIENT_RECORD_REFUSED ? "refused"
                                                      : "unsubscribed");
    json_edit_flag(out, "open", r->kind == CLIENT_RECORD_OPEN);
    if (r->kind != CLIENT_RECORD_REFUSED) {
        json_edit_number(out, "opened_ms", r->opened_ms);
    }
    if (r->ended_ms != 0) {
        json_edit_number(out, "ended_ms", r->ended_ms);
    }
}

static bool concerns(const struct explain_subject *subject,
                     const struct connection_item *item)
{
    const struct client_record *r = item->record;

    if (r->kind == CLIENT_RECORD_UNSUBSCRIBED) {
        for (size_t i = 0; i < item->count; i++) {
            if (reads(subject, &item->subscriptions[i])) {
                return true;
            }
        }
        return false;
    }
    return r->kind != CLIENT_RECORD_REFUSED ||
           strcmp(r->operation, "connect") == 0 ||
           (strcmp(r->operation, "subscribe") == 0 &&
            (r->channel.len == 0 || matches(subject, r->channel)));
}

/* `ring` has had `count` entries, and keeps the last ones. */
static bool ring_has(const uint64_t *ring, size_t count, uint64_t client_id)
{
    return array_has_u64(
        ring, smaller(count, EXPLAIN_USER_CONNECTIONS_MAX), client_id);
}

/* A refused subscribe still counts while its WebSocket lasts, whatever the user
 * opens beside it. A page may also open a stream for each channel, so a later
 * stream proves only that a bad credential was replaced. An authorizer's denial
 * may concern just the channel. */
static bool can_be_outdated(const struct explain_user *user,
                            const struct client_record *r)
{
    if (r->kind != CLIENT_RECORD_REFUSED) {
        return false;
    }
    if (strcmp(r->transport, "websocket") == 0) {
        return !ring_has(user->lasting, user->lasting_count, r->client_id);
    }
    return r->problem == PROBLEM_TOKEN_ENDED ||
           (strcmp(r->reason, "unauthorized") == 0 &&
            r->mode != AUTH_AWS_LAMBDA);
}

static void keep(const struct visit *v,
                 const struct connection_item *item,
                 const struct explain_finding *f)
{
    struct buffer *out = &v->user->text;
    const struct client_record *r = item->record;
    bool after = r->opened_ms > v->subject->time_ms;
    uint64_t rank = rank_of(v->subject, f);

    buffer_clear(out);
    buffer_u8(out, '{');
    write_connection(v->subject->shard, r, out);
    explain_words_write(&f->verdict, out);
    if (can_be_outdated(v->user, r)) {
        json_edit_number(out, sides[after], r->ended_ms);
    }
    json_edit_number(out, "rank", rank);
    json_edit_open(out, "subscriptions", '[');
    write_subscriptions(v->subject, item, out);
    buffer_text(out, "]}");
    rank = rank_of_item(buffer_view(out), v->user->opened_ms);
    if (wants(&v->user->list, rank)) {
        insert(&v->user->list, rank, buffer_view(out));
    }
}

/* The walk visits a connection before the subscriptions that it has ended. */
static void follow_output(struct explain_user *user, struct client_record *r)
{
    if (r->kind == CLIENT_RECORD_UNSUBSCRIBED && r->ended_ms < user->began_ms &&
        ring_has(user->drained, user->drained_count, r->client_id)) {
        r->unsent_bytes = 0;
    } else if (r->unsent_bytes == 0 && (r->kind == CLIENT_RECORD_OPEN ||
                                        r->kind == CLIENT_RECORD_CLOSED)) {
        user->drained[user->drained_count++ % EXPLAIN_USER_CONNECTIONS_MAX] =
            r->client_id;
    }
}

/* The walk visits every connection before the first refusal. */
static void note_connection(const struct visit *v,
                            const struct client_record *r)
{
    struct explain_user *user = v->user;
    uint64_t *ms = &user->opened_ms[r->opened_ms > v->subject->time_ms];

    *ms = larger(*ms, r->opened_ms);
    if (r->kind == CLIENT_RECORD_OPEN || r->ended_ms >= v->subject->time_ms) {
        user->lasting[user->lasting_count++ % EXPLAIN_USER_CONNECTIONS_MAX] =
            r->client_id;
    }
}

static void visit(void *context, const struct connection_item *visited)
{
    const struct visit *v = context;
    struct client_record record = *visited->record;
    struct connection_item copy = *visited;
    const struct connection_item *item = &copy;
    struct explain_finding f;

    if (!concerns(v->subject, item)) {
        return;
    }
    follow_output(v->user, &record);
    copy.record = &record;
    if (item->record->kind == CLIENT_RECORD_REFUSED) {
        judge_refusal(v->subject, item->record, &f);
    } else {
        note_connection(v, item->record);
        judge_subscriptions(v->subject, item, &f);
    }
    v->user->total++;
    v->user->present += was_open(v->subject, item->record);
    v->user->missed +=
        f.weight == EXPLAIN_WEIGHT_MISSED && f.verdict.level == EXPLAIN_BAD;
    if (wants(&v->user->list, rank_of(v->subject, &f))) {
        keep(v, item, &f);
    }
}

bool explain_user_step(struct explain_user *user,
                       struct bytes question,
                       const struct explain_subject *subject,
                       struct buffer *out)
{
    struct shard *shard = subject->shard;
    struct connection_filter filter = {.kinds = EXPLAIN_USER_KINDS,
                                       .subscriptions_max =
                                           CONNECTION_RECORD_SUBSCRIPTIONS_MAX};

    if (user->name == NULL) {
        user->name = json_value_string(json_value_find(question, "user"));
        user->began_ms = shard->now.wall_ms;
        buffer_init(&user->text, SURVEY_PART_BYTES_MAX);
    }
    if (user->name == NULL) {
        return true;
    }
    filter.user = bytes_text(user->name);
    if (!connection_walk_step(shard,
                              &user->walk,
                              &filter,
                              visit,
                              &(struct visit){user, subject})) {
        return false;
    }
    write_list(&user->list, user->opened_ms, out);
    json_edit_number(out, "total", user->total);
    json_edit_number(out, "present", user->present);
    json_edit_number(out, "missed", user->missed);
    explain_doubt_write(subject, filter.user, out);
    return true;
}

void explain_user_done(struct explain_user *user)
{
    free(user->name);
    empty(&user->list);
    buffer_done(&user->text);
}
