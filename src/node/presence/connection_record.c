/* SPDX-License-Identifier: Apache-2.0 */
/* Until the socket closes, a connection's record is in its client_rare. */
#include "src/node/presence/connection_record.h"

#include "base/alloc.h"
#include "base/larger.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/replay/replay.h"
#include "src/node/replay/replay_queue.h"

#include <stdlib.h>

#define CODE_GOING_AWAY 1001

struct connection_words {
    const char *reason;
    const char *message;
};

static const struct connection_words ends[] = {
#define X(name, reason, message) {reason, message},
    CONNECTION_END_MAP(X)
#undef X
};

static struct connection_words words_of(enum problem problem)
{
    const char *reason = "config_changed";
    const char *message = problem_message_http(problem);

    if (problem == PROBLEM_NONE) {
        reason = "unsubscribed";
        message = "the client unsubscribed";
    } else if (problem == PROBLEM_KEY_ENDED || problem == PROBLEM_TOKEN_ENDED) {
        reason = "expired";
        message = "the credential has expired";
    } else if (problem == PROBLEM_REVOKED) {
        reason = "revoked";
        message = "the credential was revoked or is no longer accepted";
    } else if (problem == PROBLEM_AUTHORIZER) {
        reason = "authorizer_failed";
    } else if (problem == PROBLEM_HANDLER_OUTAGE) {
        reason = "handler_failed";
    } else if (problem == PROBLEM_BUSY) {
        reason = "overloaded";
    } else if (problem == PROBLEM_STORAGE_READ) {
        reason = "storage_error";
    } else if (problem == PROBLEM_NAMESPACE_UNKNOWN) {
        message = "the namespace no longer exists";
    }
    return (struct connection_words){reason, message};
}

static struct client_record *pending(const struct client *c)
{
    return c->rare != NULL ? c->rare->record : NULL;
}

void connection_record_open(struct client *c)
{
    c->listed = true;
    c->opened_ms = c->shard->now.wall_ms;
}

void connection_record_view(const struct client *c, struct client_record *ret)
{
    const struct subscription *first = list_empty(&c->subscriptions)
                                           ? NULL
                                           : list_entry(c->subscriptions.next,
                                                        struct subscription,
                                                        client_node);
    bool stream = !client_is_ws(c) && first != NULL;

    if (pending(c) != NULL) {
        *ret = *pending(c);
    } else {
        *ret = (struct client_record){.opened_ms = c->opened_ms};
        client_record_describe(c, ret);
        ret->user = lease_user(stream ? &first->lease : &c->lease, &ret->mode);
    }
    ret->kind = CLIENT_RECORD_OPEN;
    ret->count = stream ? first->link_count : c->subscription_count;
    ret->unsent_bytes = (uint32_t)c->out.len + c->delivery_bytes;
}

void connection_record_view_subscription(const struct subscription *s,
                                         struct connection_subscription *ret)
{
    const struct shard *shard = s->client->shard;
    uint64_t place = shard->fanout->place;

    *ret = (struct connection_subscription){.id = subscription_id(s),
                                            .began_ms = subscription_time_ms(s),
                                            .position = s->after_place,
                                            .limits = s->links[0].limits,
                                            .open = s};
    ret->interval_ms = (uint16_t)subscription_interval_ms(s);
    ret->user = lease_user(&s->lease, &ret->mode);
    if (s->replay != NULL &&
        !(ret->interval_ms > 0 && s->replay->awaits == REPLAY_AWAITS_REST)) {
        ret->replaying = true;
        ret->replaying_ms = shard->now.mono_ms - s->replay->began_ms;
        ret->position = larger(s->replay->position.place, 1) - 1;
        ret->behind = replay_queue_distance(s->replay);
    } else if (client_subscribes(s->client)) {
        ret->position = larger(s->after_place, place);
    }
}

static void release(struct shard *shard, struct client_record *r)
{
    if (shard != NULL) {
        client_record_forget(shard, r->user, r->ended_ms);
    }
    while (r->subscriptions != NULL) {
        struct connection_subscription *s = r->subscriptions;

        if (shard != NULL && !bytes_equal(s->user, r->user)) {
            client_record_forget(shard, s->user, r->ended_ms);
        }
        r->subscriptions = s->next;
        reader_trace_done(&s->trace);
        free(s);
    }
}

static struct client_record *record_new(const struct client *c,
                                        enum client_record_kind kind,
                                        struct connection_words words)
{
    struct client_record view;
    struct client_record *r;

    connection_record_view(c, &view);
    view.message = bytes_of(NULL, 0); /* a constant needs no copy */
    r = client_record_copy(&view);
    r->kind = kind;
    r->ended_ms = c->shard->now.wall_ms;
    r->reason = words.reason;
    r->message = bytes_text(words.message);
    r->count = 0;
    r->code = 0;
    r->release = release;
    return r;
}

static void begin(struct client *c,
                  struct connection_words words,
                  uint16_t code)
{
    if (c->listed && pending(c) == NULL) {
        struct client_record *r = record_new(c, CLIENT_RECORD_CLOSED, words);

        r->code = client_is_ws(c) ? code : 0;
        client_rare(c)->record = r;
    }
}

void connection_record_end(struct client *c,
                           enum connection_end end,
                           uint16_t code)
{
    begin(c, ends[end], code);
}

void connection_record_problem(struct client *c,
                               enum problem problem,
                               uint16_t code)
{
    begin(c, words_of(problem), code);
}

const char *connection_record_leave(struct client *c)
{
    connection_record_end(c, CONNECTION_END_SHUTDOWN, CODE_GOING_AWAY);
    return pending(c) != NULL ? (const char *)pending(c)->message.data
                              : ends[CONNECTION_END_SHUTDOWN].message;
}

/* The list is in reverse order until the record is complete. */
static void keep(struct client_record *r, struct subscription *s)
{
    struct connection_subscription view;
    struct connection_subscription *kept;
    struct bytes filter = filter_bytes(subscription_filter(s));
    size_t bytes = sizeof(*kept) + filter.len;
    uint8_t *behind;

    connection_record_view_subscription(s, &view);
    bytes += view.id.len + view.user.len;
    for (size_t i = 0; i < s->link_count; i++) {
        bytes += s->links[i].topic->node.key.len + 1;
    }
    kept = alloc_raw(bytes);
    behind = (uint8_t *)(kept + 1);
    *kept = view;
    kept->open = NULL;
    if (filter.len > 0) { /* first, because it must be aligned */
        kept->limits.filter = (void *)(kept + 1);
        (void)bytes_keep(&behind, filter);
    }
    kept->id = bytes_keep(&behind, view.id);
    kept->user = bytes_keep(&behind, view.user);
    kept->pattern.data = behind;
    for (size_t i = 0; i < s->link_count; i++) {
        (void)bytes_keep(&behind, s->links[i].topic->node.key);
        *behind++ = ' ';
    }
    kept->pattern.len = (size_t)(behind - kept->pattern.data) - 1;
    reader_trace_end(s, replay_at(s), &kept->trace);
    kept->next = r->subscriptions;
    r->subscriptions = kept;
    r->bytes += (uint32_t)(bytes + reader_trace_bytes(&kept->trace));
}

void connection_record_dropped(struct subscription *s)
{
    struct client *c = s->client;
    struct client_record *r;

    if (!c->listed) {
        return;
    }
    if (c->state == CLIENT_CLOSING) {
        connection_record_end(c, CONNECTION_END_UNKNOWN, 0);
        r = pending(c);
    } else {
        r = record_new(c,
                       CLIENT_RECORD_UNSUBSCRIBED,
                       s->finished ? ends[CONNECTION_END_STREAM]
                                   : words_of((enum problem)s->ended_by));
    }
    if (r->count < CONNECTION_RECORD_SUBSCRIPTIONS_MAX) {
        keep(r, s);
    }
    r->count += s->link_count;
    if (r->kind == CLIENT_RECORD_UNSUBSCRIBED) {
        client_record_add(c->shard, r);
    }
}

void connection_record_close(struct client *c)
{
    struct connection_subscription *rest;
    struct client_record *r;

    connection_record_end(c, CONNECTION_END_UNKNOWN, 0);
    r = pending(c);
    if (r == NULL) {
        return;
    }
    for (rest = r->subscriptions, r->subscriptions = NULL; rest != NULL;) {
        struct connection_subscription *s = rest;

        rest = s->next;
        s->next = r->subscriptions;
        r->subscriptions = s;
    }
    r->unsent_bytes = (uint32_t)c->out.len + c->delivery_bytes;
    c->rare->record = NULL;
    c->listed = false;
    client_record_add(c->shard, r);
}
