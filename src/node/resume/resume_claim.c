/* SPDX-License-Identifier: Apache-2.0 */
/* These keys are stored, so their hashes never change. */
#include "src/node/resume/resume_claim.h"

#include "base/cleanup.h"
#include "base/hash.h"
#include "base/larger.h"
#include "base/text.h"
#include "cluster/resume/resume_lookup.h"
#include "proto/appsync/client_msg.h"
#include "src/node/auth/grant_user.h"
#include "src/node/client/authorize.h"
#include "src/node/client/shard_state.h"
#include "src/node/resume/resume_id.h"
#include "src/node/resume/resume_user.h"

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

static struct resume_key key_of(const struct client *c,
                                const struct grant *g,
                                struct bytes id,
                                const struct channel_name *pattern)
{
    struct resume_key key;
    CLEANUP(buffer_done) struct buffer text;

    buffer_init(&text, NAME_BYTES_MAX);
    buffer_u64(&text, shard_api_of(c)->api.mark);
    buffer_u64(&text, g->terms.mode);
    buffer_u64(&text, user_of(g));
    key.principal = hash_name(buffer_view(&text));
    buffer_clear(&text);
    buffer_append(&text, id);
    buffer_append(&text, channel_name_view(pattern));
    key.subscription = hash_name(buffer_view(&text));
    return key;
}

uint64_t resume_claim_principal(const struct client *c, const struct grant *g)
{
    static const struct channel_name none;

    return key_of(c, g, bytes_of(NULL, 0), &none).principal;
}

/* The flipped bit moves it out of the group of the channel's siblings. */
struct resume_key resume_claim_barrier(uint64_t principal,
                                       const struct channel_name *pattern)
{
    return (struct resume_key){
        principal, hash_name(channel_name_view(pattern)) ^ UINT64_C(1) << 63};
}

bool resume_claim_names_user(const struct grant *g)
{
    AUTO_FREE char *user = grant_user_named(g);

    return user != NULL && !g->is_iam_role;
}

/* An open sibling may have the same id unless that is random, so any other id
 * gets a unique key. */
static struct resume_key sibling_key(const struct client *c,
                                     const struct resume_claim *claim,
                                     const struct channel_name *pattern)
{
    struct resume_key key = claim->keys[0];
    const uint64_t unique[] = {
        key.subscription, c->shard->resumes->owner, claim->stamp};
    uint64_t own = claim->random ? key.subscription
                                 : hash_name(bytes_of(unique, sizeof(unique)));

    key.subscription =
        (hash_name(channel_name_view(pattern)) & ~RESUME_RECORD_SIBLING_BITS) |
        (own & RESUME_RECORD_SIBLING_BITS);
    return key;
}

bool resume_claim_init(struct resume_claim *ret,
                       const struct client *c,
                       const struct authorization *auth,
                       const struct client_msg *msg,
                       const struct channel_name *pattern)
{
    struct shard *shard = c->shard;
    const struct namespace_rules *rules = auth->rules;
    struct bytes value = msg->authorization.resume;

    *ret = (struct resume_claim){.window_ms = rules->resume_ms, .key_count = 1};
    if (!rules->history || rules->resume_ms == 0) {
        return false;
    }
    ret->random = value.len > 0 ||
                  resume_id_is_random(
                      msg->id, channel_name_view(pattern), shard->now.wall_ms);
    ret->by_value = value.len > 0;
    ret->may_lack_values = ret->by_value || rules->resume_after_unsubscribe;
    ret->by_user = !ret->by_value &&
                   rules->resume_by == NAMESPACE_RESUME_BY_USER &&
                   resume_claim_names_user(auth->grant);
    if (!ret->random && !ret->by_user) {
        return false;
    }
    ret->stamp = resume_entry_next_claim(shard, 0);
    ret->keys[0] =
        key_of(c, auth->grant, value.len > 0 ? value : msg->id, pattern);
    ret->follows_recheck = shard->rechecked_ms != 0 &&
                           shard->now.wall_ms < shard->rechecked_ms +
                                                    rules->resume_ms +
                                                    RESUME_CLAIM_DENIAL_MS_MAX;
    if (ret->follows_recheck && resume_claim_names_user(auth->grant)) {
        ret->barrier = resume_claim_barrier(ret->keys[0].principal, pattern);
    }
    if (ret->by_value) {
        for (; ret->key_count < RESUME_ENTRY_VALUE_KEYS; ret->key_count++) {
            ret->keys[ret->key_count] = ret->keys[0];
            ret->keys[ret->key_count].subscription += ret->key_count;
        }
    } else if (auth->grant->identity.len > 0) {
        /* A random id finds its record also after resume_by has changed. */
        ret->keys[1] = sibling_key(c, ret, pattern);
        ret->keys[2] = resume_user_taken_key(ret->keys[1]);
        ret->key_count = 3;
    }
    return true;
}

void resume_claim_look_up(struct resume_claim *claim, struct shard *shard)
{
    /* Only resume_by = user leaves records under the taken key. */
    size_t count = claim->by_user || claim->by_value
                       ? claim->key_count
                       : smaller(claim->key_count, 2);

    if (shard->options.clustered && claim->barrier.principal != 0) {
        (void)resume_lookup_begin(
            shard->options.resumes, shard->now.mono_ms, claim->barrier, false);
    }
    for (size_t i = 0; shard->options.clustered && i < count; i++) {
        bool siblings = claim->by_user && i == 1;

        if (claim->random || siblings) {
            claim->ticket = resume_lookup_begin(shard->options.resumes,
                                                shard->now.mono_ms,
                                                claim->keys[i],
                                                siblings);
        }
    }
}

bool resume_claim_is_ready(const struct resume_claim *claim,
                           const struct shard *shard)
{
    return claim->ticket == 0 ||
           resume_lookup_is_done(shard->options.resumes,
                                 shard->now.mono_ms,
                                 claim->keys[claim->by_user],
                                 claim->ticket);
}

static void choose_key(struct resume_claim *claim, const struct client *c)
{
    claim->key = claim->keys[0];
    if (claim->by_value && !resume_entry_value_key(c, &claim->key)) {
        claim->crowded = RESUME_ENTRY_CROWDED_VALUE;
    } else if (claim->by_user &&
               !resume_entry_is_crowded(c->shard, claim->keys[1])) {
        claim->key = claim->keys[1];
    } else if (!claim->random) { /* a random id keeps its own key */
        claim->key = claim->keys[1];
        claim->crowded = RESUME_ENTRY_CROWDED_USER;
    }
}

bool resume_claim_find(struct resume_claim *claim,
                       const struct client *c,
                       struct vector *ret_at)
{
    const struct shard *shard = c->shard;
    struct resume_record barrier;
    struct vector snapshot;

    if (claim->barrier.principal != 0 &&
        resume_record_get(
            shard->options.resumes, 0, claim->barrier, &barrier, NULL) !=
            RESUME_RECORD_MISSING) {
        claim->denied_ms = barrier.written_ms;
    }
    choose_key(claim, c);
    for (size_t i = 0; claim->random && i < claim->key_count; i++) {
        if (claim->by_value && resume_entry_uses(c, claim->keys[i])) {
            continue;
        }
        claim->age = resume_entry_load(
            shard, claim->keys[i], &claim->earlier, ret_at, &snapshot);
        if (claim->provided &&
            claim->earlier.claim == resume_weak_claim(claim) &&
            claim->earlier.owner == shard->resumes->owner) {
            claim->age = RESUME_RECORD_MISSING;
        }
        if (claim->age != RESUME_RECORD_MISSING &&
            resume_is_barred(&claim->earlier, claim->denied_ms)) {
            claim->age = RESUME_RECORD_MISSING;
        }
        if (claim->age != RESUME_RECORD_MISSING) {
            if (snapshot.count > 0) { /* it gets a new one */
                claim->may_lack_values = true;
                vector_merge(ret_at, &snapshot);
            }
            return claim->age == RESUME_RECORD_VALID;
        }
    }
    return claim->by_user && resume_user_find(shard, claim, ret_at);
}
