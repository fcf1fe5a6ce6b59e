/* SPDX-License-Identifier: Apache-2.0 */
/* The new record is written before the earlier one is removed, so a crash
 * between the two leaves one that can be resumed. */
#include "src/node/resume/resume.h"

#include "base/cleanup.h"
#include "base/hash.h"
#include "base/text.h"
#include "src/node/client/authorize.h"
#include "src/node/client/shard_state.h"
#include "src/node/fanout/subscription.h"
#include "src/node/resume/resume_session.h"
#include "src/node/resume/resume_state.h"
#include "src/node/resume/resume_table.h"

#include <stdio.h>

#define NAME_BYTES_MAX 1024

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

bool resume_find(const struct client *c,
                 const struct authorization *auth,
                 struct bytes id,
                 const struct channel_name *pattern,
                 struct resume_claim *ret,
                 struct vector *ret_at)
{
    const struct shard *shard = c->shard;
    const struct namespace_rules *rules = auth->rules;
    struct registry *r = shard->options.resumes;

    *ret = (struct resume_claim){
        .resumable = rules->history && rules->resume_ms > 0 && text_is_uuid(id),
        .window_ms = rules->resume_ms};
    if (!ret->resumable) {
        return false;
    }
    ret->name = name_of(c, auth->grant, id, pattern);
    if (resume_record_latest(r, &ret->name)) {
        ret->age = resume_record_get(
            r, shard->now.wall_ms, &ret->name, &ret->record, ret_at);
    }
    return ret->age == RESUME_RECORD_VALID;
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
    resume_table_claim(shard, &e->name);
    e->record.first_claim = claim->age == RESUME_RECORD_VALID
                                ? claim->record.first_claim
                                : e->name.claim;
    e->record.window_ms = claim->window_ms;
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
    limit = replaces ? NULL : resume_entry_limit(shard, claim->name.principal);
    if (limit != NULL) {
        shard_count(shard, resumes_refused, 1);
        tell(s, SHARD_RESUME_REFUSED, limit);
        return;
    }
    add(s, claim, at);
    if (replaces) {
        resume_record_remove(
            shard->options.resumes, shard->now.wall_ms, &claim->name);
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
