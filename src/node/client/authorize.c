/* SPDX-License-Identifier: Apache-2.0 */
/* Deciding about keys. */
#include "src/node/client/authorize.h"

#include "src/node/client/shard_state.h"

struct bytes authorize_shown(const struct http_request *request)
{
    struct bytes key = http_request_field(request, "x-api-key");
    struct bytes bearer = http_request_field(request, "authorization");

    return key.len == 0 && bytes_starts_with(bearer, bytes_text("Bearer "))
               ? bytes_trim(bytes_from(bearer, strlen("Bearer ")))
               : key;
}

static void tell(const struct client *client,
                 const char *reason,
                 const struct channel_name *name)
{
    const struct shard_options *options = &client->shard->options;

    if (options->refused != NULL) {
        options->refused(&(struct shard_refusal){
            .address = &client->address,
            .reason = reason,
            .channel =
                name == NULL ? bytes_of(NULL, 0) : channel_name_view(name)});
    }
}

static const char *reason_of(int rc)
{
    switch (rc) {
    case RC_EXPIRED:
        return "the key has ended, or has yet to begin";
    case RC_DENIED:
        return "no issuer that is believed here has signed the key";
    case RC_BUSY:
        return "too many bad keys came from there";
    default:
        return "there is no key, or what is there is none";
    }
}

enum problem authorize_key(struct client *client,
                           struct moment now,
                           struct bytes key_text,
                           const struct api_key **ret)
{
    struct shard *shard = client->shard;
    struct refusals *refusals = &shard->refusals;
    struct authority_cost cost = {
        .limited = !refusals_allow(refusals, &client->address, now)};
    int rc = authority_check_within(
        shard->options.authority, now, key_text, &cost, ret);

    if (rc == 0) {
        return PROBLEM_NONE;
    }
    tell(client, reason_of(rc), NULL);
    shard_count(shard, keys_refused, 1);
    shard_count(shard, keys_refused_again, cost.known ? 1 : 0);
    shard_count(shard, keys_unchecked, rc == RC_BUSY ? 1 : 0);
    if (rc == RC_DENIED && cost.checked) {
        refusals_add(refusals, &client->address, now);
    }
    if ((cost.checked || cost.known || rc == RC_BUSY) &&
        refusals_slow(refusals, &client->address, now)) {
        client_hold(client, now);
    }
    return rc == RC_BUSY ? PROBLEM_BUSY : PROBLEM_UNAUTHORIZED;
}

enum problem authorize(struct client *client,
                       struct moment now,
                       struct bytes key_text,
                       enum authority_right right,
                       const struct channel_name *name)
{
    struct shard *shard = client->shard;
    const struct api_key *key;
    enum problem problem;

    shard->admitted = NULL;
    problem = authorize_key(client, now, key_text, &key);
    if (problem != PROBLEM_NONE) {
        return problem;
    }
    shard->admitted = key;
    if (name == NULL) {
        return PROBLEM_NONE;
    }
    shard->admitted_rules = shard_rules_of(shard, name);
    if (shard->admitted_rules == NULL) {
        tell(client, "there is no such namespace", name);
        return PROBLEM_NAMESPACE_UNKNOWN;
    }
    if (!authority_covers(key, right, name)) {
        tell(client, "the key does not allow it", name);
        return PROBLEM_FORBIDDEN;
    }
    return PROBLEM_NONE;
}

bool authorize_publishes(const struct shard_options *options,
                         const struct api_key *key)
{
    for (size_t i = 0; i < key->publish_count; i++) {
        struct bytes name_space = channel_name_namespace(&key->publish[i]);

        if (name_space.len == 0 ||
            namespace_table_find(options->rules.namespaces, name_space) !=
                NULL) {
            return true;
        }
    }
    return false;
}
