/* SPDX-License-Identifier: Apache-2.0 */
/* One ping serves all subscriptions of a connection. */
#include "src/node/resume/resume_session.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "src/node/client/ping.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/delivery.h"
#include "src/node/delivery/fanout_state.h"
#include "src/node/delivery/reader_trace.h"
#include "src/node/resume/resume_state.h"
#include "src/node/resume/resume_user.h"

#include <stdlib.h>
#include <string.h>

struct resume_session *resume_session_of(struct client *c)
{
    struct resume_session *session = c->resume;

    if (session == NULL) {
        session = c->resume = alloc_zero(sizeof(*session));
        session->client = c;
        list_init(&session->entries);
        list_init(&session->claims);
        list_init(&session->waiting_node);
        list_push_back(&c->shard->resumes->sessions, &session->node);
    }
    return session;
}

struct resume_position *resume_session_walked(struct shard *shard)
{
    struct resume_table *t = shard->resumes;
    const struct vector *at = &shard->fanout->vector;

    if (t->walked == NULL || t->walked->at->count != at->count ||
        memcmp(t->walked->at, at, vector_bytes(at)) != 0) {
        resume_entry_unref(t->walked);
        t->walked = resume_entry_position(at, &cursor_no_snapshot);
    }
    return t->walked;
}

/* The fan-out skips a client that closes, so its subscriptions look idle while
 * they miss events: they are not probed. */
static void probe(struct client *c, struct resume_position *walked, bool final)
{
    bool asks = false;

    if (c->resume == NULL || !client_subscribes(c) || c->ws.close_sent) {
        return;
    }
    delivery_render(c); /* which can send pings of its own */
    list_each(node, &c->resume->entries)
    {
        struct resume_entry *e = list_entry(node, struct resume_entry, node);

        if (e->subscription != NULL) {
            asks |= resume_entry_probe(e, walked, c->last_ping + 1, final);
        }
    }
    if (asks) {
        (void)ping_send(c, delivery_output(c));
    }
}

void resume_session_probe(struct client *c, struct resume_position *walked)
{
    probe(c, walked, false);
}

void resume_session_flush(struct client *c)
{
    if (c->resume != NULL) {
        probe(c, resume_session_walked(c->shard), true);
    }
}

void resume_session_finish(struct resume_entry *e)
{
    if (e->unprotected ? resume_entry_admit(e) == NULL : resume_entry_owns(e)) {
        resume_entry_write(e, RESUME_RECORD_ENDED);
    }
    resume_entry_free(e);
}

/* The last position is written at once: the client may be about to reconnect,
 * and the socket may take seconds to close. */
void resume_session_pong(struct client *c, uint32_t pong)
{
    if (c->resume == NULL) {
        return;
    }
    list_each_safe(node, &c->resume->entries)
    {
        struct resume_entry *e = list_entry(node, struct resume_entry, node);

        resume_entry_pong(e, pong);
        if (e->probe_count == 0 &&
            (e->subscription == NULL || !client_subscribes(c))) {
            resume_session_finish(e);
        }
    }
}

static struct resume_entry *entry_of(const struct subscription *s)
{
    if (s->client->resume == NULL) {
        return NULL;
    }
    list_each(node, &s->client->resume->entries)
    {
        struct resume_entry *e = list_entry(node, struct resume_entry, node);

        if (e->subscription == s) {
            return e;
        }
    }
    return NULL;
}

static struct resume_claim *take_claim(const struct subscription *s)
{
    if (s->client->resume == NULL) {
        return NULL;
    }
    list_each(node, &s->client->resume->claims)
    {
        struct resume_claim *claim =
            list_entry(node, struct resume_claim, node);

        if (claim->subscription == s) {
            list_remove(node);
            return claim;
        }
    }
    return NULL;
}

/* False: a limit leaves no room for it. */
static bool record_of(const struct resume_claim *claim,
                      struct resume_record *ret)
{
    const struct client *c = claim->subscription->client;

    *ret = (struct resume_record){.key = claim->keys[claim->by_user],
                                  .claim = resume_weak_claim(claim),
                                  .owner = c->shard->resumes->owner,
                                  .written_ms = c->shard->now.wall_ms,
                                  .window_ms = claim->window_ms,
                                  .state = RESUME_RECORD_ENDED};
    return (claim->by_value ? resume_entry_value_key(c, &ret->key)
                            : !claim->by_user || !resume_entry_is_crowded(
                                                     c->shard, ret->key)) &&
           resume_entry_limit(c->shard, ret->key.principal) == NULL;
}

static void provide(struct resume_claim *claim)
{
    const struct subscription *s = claim->subscription;
    struct resume_record record;

    if (!claim->provided && record_of(claim, &record)) {
        resume_entry_store(
            s->client->shard, &record, &claim->start->at, claim->snapshot);
    }
    claim->provided = true;
}

void resume_session_provide(const struct client *c)
{
    list_each(node, &c->resume->claims)
    {
        provide(list_entry(node, struct resume_claim, node));
    }
}

const struct vector *resume_session_confirmed(const struct subscription *s)
{
    const struct resume_entry *e = entry_of(s);

    return e != NULL ? e->confirmed->at : NULL;
}

void resume_session_rewind(const struct subscription *s)
{
    struct resume_entry *e = entry_of(s);

    if (e != NULL) {
        resume_entry_rewind(e);
    }
}

void resume_session_drop(struct subscription *s)
{
    AUTO_FREE struct resume_claim *claim = take_claim(s);
    struct resume_entry *e = entry_of(s);
    struct resume_record record;

    if (claim != NULL && !s->client->aborted) {
        provide(claim);
    }
    if (claim != NULL && claim->provided && claim->by_user &&
        record_of(claim, &record)) {
        resume_user_ask(s->client->shard, record.key, 0, true);
    }
    if (e == NULL) {
        return;
    }
    reader_trace_confirm(s, e->confirmed->at);
    s->client->shard->resumes->calm = false;
    e->subscription = NULL;
    if (e->probe_count == 0) {
        resume_session_finish(e);
    }
}

void resume_session_forget(struct subscription *s)
{
    struct shard *shard = s->client->shard;
    AUTO_FREE struct resume_claim *claim = take_claim(s);
    struct resume_entry *e = entry_of(s);
    struct resume_record record;

    if (claim != NULL && record_of(claim, &record)) {
        resume_entry_claim(shard, &record, 0);
        resume_record_remove(
            shard->options.resumes, shard->now.wall_ms, &record);
    }
    if (e == NULL) {
        return;
    }
    reader_trace_confirm(s, e->confirmed->at);
    if (resume_entry_owns(e)) {
        resume_record_remove(
            shard->options.resumes, shard->now.wall_ms, &e->record);
    }
    resume_entry_free(e);
}

/* A later pong must not count: the client's library discards the events that
 * arrive after it has sent the unsubscribe. */
void resume_session_cancel(struct subscription *s)
{
    struct resume_entry *e = entry_of(s);
    struct channel_name pattern;
    const struct namespace_rules *rules;

    subscription_pattern(s, &pattern);
    rules = shard_rules_of(s->client->shard, &pattern);
    if (rules == NULL || !rules->resume_after_unsubscribe) {
        resume_session_forget(s);
    } else if (e != NULL) {
        reader_trace_confirm(s, e->confirmed->at);
        resume_session_finish(e);
    }
}

static void end(struct client *c, void (*dispose)(struct resume_entry *e))
{
    struct resume_session *session = c->resume;
    struct list *node;

    if (session == NULL) {
        return;
    }
    while ((node = list_pop_front(&session->entries)) != NULL) {
        dispose(list_entry(node, struct resume_entry, node));
    }
    while ((node = list_pop_front(&session->claims)) != NULL) {
        free(list_entry(node, struct resume_claim, node));
    }
    list_remove(&session->node);
    list_remove(&session->waiting_node);
    free(session);
    c->resume = NULL;
}

void resume_session_end(struct client *c)
{
    end(c, resume_session_finish);
}

void resume_session_free(struct client *c)
{
    end(c, resume_entry_free);
}
