/* SPDX-License-Identifier: Apache-2.0 */
/* The new record is written before the earlier one is removed, so a crash
 * between the two leaves one that can be resumed. */
#include "src/node/resume/resume.h"

#include "base/cleanup.h"
#include "base/hash.h"
#include "base/text.h"
#include "proto/appsync/client_msg.h"
#include "src/node/auth/grant_user.h"
#include "src/node/client/authorize.h"
#include "src/node/client/shard_state.h"
#include "src/node/fanout/subscription.h"
#include "src/node/resume/resume_id.h"
#include "src/node/resume/resume_session.h"
#include "src/node/resume/resume_state.h"
#include "src/node/resume/resume_table.h"
#include "src/node/resume/resume_user.h"

#include <stdio.h>

#define NAME_BYTES_MAX 1024
#define NAMES_MAX 4 /* that one subscribe looks up */

/* An authorizer's token is opaque, and a renewed one is a different token. The
 * context in the authorizer's response is all that identifies its user. */
static uint64_t user_of(const struct grant *g)
{
    struct bytes rest = buffer_view(&g->identity);
    struct bytes context;

    /* The identity starts with the context, whose members have quotes. */
    if (g->terms.mode == AUTH_AWS_LAMBDA && bytes_split(&rest, '{', &context) &&
        bytes_split(&rest, '}', &context) &&
        bytes_contain_text(context, "\"")) {
        return g->terms.source ^ hash_name(buffer_view(&g->identity));
    }
    return g->terms.principal;
}

static struct resume_record_name name_of(const struct client *c,
                                         const struct grant *g,
                                         struct bytes id,
                                         const struct channel_name *pattern)
{
    struct resume_record_name name = {0};
    CLEANUP(buffer_done) struct buffer text;

    buffer_init(&text, NAME_BYTES_MAX);
    buffer_u64(&text, shard_api_of(c)->api.mark);
    buffer_u64(&text, g->terms.mode);
    buffer_u64(&text, user_of(g));
    name.principal = hash_name(buffer_view(&text));
    buffer_clear(&text);
    buffer_append(&text, id);
    buffer_append(&text, channel_name_view(pattern));
    name.subscription = hash_name(buffer_view(&text));
    return name;
}

static bool names_user(const struct grant *g)
{
    AUTO_FREE char *user = grant_user_named(g);

    return user != NULL && !g->is_iam_role;
}

/* An open sibling may have the same id unless that is random, so any other id
 * gets a unique name. */
static struct resume_record_name sibling_name(
    const struct client *c,
    struct resume_record_name name,
    bool random,
    const struct channel_name *pattern)
{
    const uint64_t unique[] = {name.subscription,
                               c->shard->resumes->owner,
                               c->shard->resumes->last_claim};
    uint64_t own = random ? name.subscription
                          : hash_name(bytes_of(unique, sizeof(unique)));

    name.subscription =
        (hash_name(channel_name_view(pattern)) & ~RESUME_RECORD_SIBLING_BITS) |
        (own & RESUME_RECORD_SIBLING_BITS);
    return name;
}

/* Returns whether that subscription has a record, valid or not. */
static bool look_up(const struct shard *shard,
                    struct resume_record_name name,
                    struct resume_claim *claim,
                    struct vector *ret_at)
{
    struct registry *r = shard->options.resumes;

    if (!resume_record_latest(r, &name)) {
        return false;
    }
    claim->earlier = name;
    claim->age =
        resume_record_get(r, shard->now.wall_ms, &name, &claim->record, ret_at);
    return true;
}

/* An authorizer adds the same value to each subscribe, so those of a connection
 * to one channel are numbered. Returns how many names are not in use. */
static size_t names_of_value(const struct client *c,
                             struct resume_record_name names[NAMES_MAX])
{
    struct resume_record_name name = names[0];
    size_t count = 0;

    for (size_t i = 0; i < NAMES_MAX; i++, name.subscription++) {
        if (!resume_session_uses(c, &name)) {
            names[count++] = name;
        }
    }
    return count;
}

bool resume_find(const struct client *c,
                 const struct authorization *auth,
                 const struct client_msg *msg,
                 const struct channel_name *pattern,
                 struct resume_claim *ret,
                 struct vector *ret_at)
{
    const struct shard *shard = c->shard;
    const struct namespace_rules *rules = auth->rules;
    struct bytes value = msg->authorization.resume;
    struct resume_record_name names[NAMES_MAX];
    size_t count = 1;
    bool random;
    bool by_user;

    *ret = (struct resume_claim){.window_ms = rules->resume_ms};
    if (!rules->history || rules->resume_ms == 0) {
        return false;
    }
    random =
        value.len > 0 ||
        (shard->options.rules.limits->resume_uuids_only
             ? text_is_uuid(msg->id)
             : resume_id_is_random(
                   msg->id, channel_name_view(pattern), shard->now.wall_ms));
    by_user = value.len == 0 && rules->resume_by == NAMESPACE_RESUME_BY_USER &&
              names_user(auth->grant);
    ret->resumable = random || by_user;
    if (!ret->resumable) {
        return false;
    }
    names[0] =
        name_of(c, auth->grant, value.len > 0 ? value : msg->id, pattern);
    if (value.len > 0) {
        count = names_of_value(c, names);
    } else if (auth->grant->identity.len > 0) {
        /* A random id finds its record also after resume_by has changed. */
        names[1] = names[2] = sibling_name(c, names[0], random, pattern);
        resume_user_taken_name(&names[2]);
        count = 3;
    }
    ret->name = names[0];
    ret->crowded = count == 0;
    if (by_user && !resume_user_is_crowded(shard, names[1])) {
        ret->name = names[1];
    } else if (by_user && !random) { /* a random id keeps its own name */
        ret->name = names[1];
        ret->crowded = true;
    }
    for (size_t i = 0; random && i < count; i++) {
        if (look_up(shard, names[i], ret, ret_at)) {
            return ret->age == RESUME_RECORD_VALID;
        }
    }
    return by_user && resume_user_find(shard, names[1], ret, ret_at);
}

static void tell(const struct subscription *s,
                 enum shard_news news,
                 const char *reason)
{
    char text[NAME_BYTES_MAX];
    struct channel_name pattern;
    struct bytes name;

    subscription_pattern(s, &pattern);
    name = channel_name_view(&pattern);
    (void)snprintf(
        text, sizeof(text), "%.*s", (int)name.len, (const char *)name.data);
    shard_tell(s->client->shard, news, text, reason);
}

void resume_lost(const struct subscription *s, const char *reason)
{
    shard_count(s->client->shard, resumes_lost, 1);
    tell(s, SHARD_RESUME_LOST, reason);
}

static void add(struct subscription *s,
                const struct resume_claim *claim,
                const struct vector *at)
{
    struct shard *shard = s->client->shard;
    struct resume_table *t = shard->resumes;
    struct resume_entry *e = resume_entry_new(s, at);

    resume_table_start(shard);
    list_push_back(&resume_session_of(s->client)->entries, &e->node);
    e->name = claim->name;
    e->name.claim = claim->earlier.claim;
    resume_entry_claim(shard, &e->name);
    e->record.first_claim = claim->age == RESUME_RECORD_VALID
                                ? claim->record.first_claim
                                : e->name.claim;
    e->record.window_ms = claim->window_ms;
    if (claim->waits) {
        resume_user_ask(shard, e);
    }
    resume_entry_write(e,
                       resume_entry_covers(e, t->mark) ? RESUME_RECORD_FOLLOWS
                                                       : RESUME_RECORD_LAGS);
}

void resume_begin(struct subscription *s,
                  const struct resume_claim *claim,
                  const struct vector *at)
{
    struct shard *shard = s->client->shard;
    bool replaces = claim->age != RESUME_RECORD_MISSING;
    const char *limit;

    if (!claim->resumable) {
        return;
    }
    limit = replaces ? NULL
            : claim->crowded
                ? "the client has too many subscriptions to this channel"
                : resume_entry_limit(shard, claim->name.principal);
    if (limit != NULL) {
        shard_count(shard, resumes_refused, 1);
        tell(s, SHARD_RESUME_REFUSED, limit);
        return;
    }
    add(s, claim, at);
    if (claim->takes_sibling) {
        resume_user_take(shard, &claim->earlier);
    } else if (replaces) {
        resume_record_remove_all(
            shard->options.resumes, shard->now.wall_ms, &claim->earlier);
    }
    if (claim->age == RESUME_RECORD_VALID) {
        shard_count(shard, resumes, 1);
        return;
    }
    if (replaces) {
        resume_lost(s, "the client came back after the resume window");
    }
    /* Until its first record is on disk, a crash would lose it unnoticed. */
    resume_table_await_disk(s->client);
}
