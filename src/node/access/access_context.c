/* SPDX-License-Identifier: Apache-2.0 */
/* A context holds a credential, so it is wiped when it goes. */
#include "src/node/access/access_context.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "proto/appsync/client_msg.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/subscription.h"
#include "src/node/handler/handler_run.h"
#include "src/node/resume/resume_denial.h"

#include <sodium.h>
#include <stdlib.h>

/* So that a few connections can have many different contexts. */
#define SPARE_CONNECTIONS 64

struct context_fields {
    uint64_t principal;
    struct bytes id;
    struct bytes identity; /* empty if a JWT or the authorizer supplies it */

    /* A WebSocket message's authorization object, or the invocation_fields() of
     * an HTTP request. */
    struct bytes headers;
};

static struct context_fields fields_of(const struct access_context *context)
{
    struct bytes rest = context->node.key;
    struct context_fields f;

    check(bytes_take_u64(&rest, &f.principal) &&
          bytes_take_blob(&rest, &f.id) && bytes_take_blob(&rest, &f.identity));
    f.headers = rest;
    return f;
}

static bool is_jwt(const struct grant_terms *terms)
{
    return (AUTH_BIT(terms->mode) & AUTH_JWT_MODES) != 0;
}

/* Append the authorization object with its names in lowercase. */
static void print_object(struct bytes authorization, struct buffer *out)
{
    buffer_u8(out, '{');
    invocation_fields(
        &(struct invocation_caller){.authorization = authorization}, out);
    buffer_text(out, "\"}");
}

static void merge_headers(struct bytes old,
                          struct bytes renewed,
                          struct buffer *out)
{
    static const char *const names[] = {"authorization", "x-api-key", NULL};
    CLEANUP(buffer_wipe) struct buffer text = {.cap = 2 * out->cap};
    struct bytes values[2];

    buffer_u8(out, '{');
    print_object(old, &text);
    json_edit_others(out, buffer_view(&text), names);
    buffer_clear(&text);
    print_object(renewed, &text);
    (void)json_value_pick(buffer_view(&text), names, values);
    for (size_t i = 0; names[i] != NULL; i++) {
        json_edit_value(out, names[i], values[i]);
    }
    buffer_u8(out, '}');
}

static bool has_room(const struct subscription *s, size_t bytes)
{
    const struct shard *shard = s->client->shard;

    return shard->accesses->context_bytes + bytes <=
           (s->decided ? ACCESS_CONTEXT_BYTES_MAX
                       : ACCESS_CONTEXT_UNUSED_BYTES_MAX) *
               (client_table_count(&shard->clients) + SPARE_CONNECTIONS);
}

void access_context_keep(struct subscription *s,
                         const struct grant *grant,
                         const struct client_msg *msg,
                         bool renewal)
{
    const struct client *c = s->client;
    struct map *all = &c->shard->accesses->contexts;
    bool derived = grant->terms.mode == AUTH_AWS_LAMBDA ||
                   (msg != NULL && is_jwt(&grant->terms));
    CLEANUP(buffer_wipe) struct buffer key;

    buffer_init(&key, ACCESS_CONTEXT_BYTES_MAX);
    buffer_u64(&key,
               grant->identity.len > 0 ? resume_denial_principal(c, grant) : 0);
    buffer_blob(&key, bytes_text(grant->id));
    buffer_blob(&key,
                derived ? bytes_of(NULL, 0) : buffer_view(&grant->identity));
    if (msg == NULL) {
        invocation_fields(&(struct invocation_caller){.request = c->request},
                          &key);
    } else if (renewal && s->context != NULL) {
        merge_headers(
            fields_of(s->context).headers, msg->authorization.text, &key);
    } else {
        buffer_append(&key, msg->authorization.text);
    }
    access_context_release(s);
    if (key.overflowed) {
        return;
    }
    s->context = (void *)map_find(all, buffer_view(&key));
    if (s->context == NULL) {
        if (!has_room(s, key.len)) {
            return;
        }
        c->shard->accesses->context_bytes += key.len;
        s->context = map_add(all, sizeof(*s->context), buffer_view(&key));
        shard_count(c->shard, recheck_context_bytes, key.len);
    }
    s->context->references++;
}

void access_context_release(struct subscription *s)
{
    struct shard *shard = s->client->shard;
    struct access_context *context = s->context;

    s->context = NULL;
    if (context != NULL && --context->references == 0) {
        size_t len = context->node.key.len;

        shard->accesses->context_bytes -= len;
        shard_count(shard, recheck_context_bytes, -len);
        map_remove(&shard->accesses->contexts, &context->node);
        sodium_memzero(context, sizeof(*context) + len);
        free(context);
    }
}

uint64_t access_context_principal(const struct subscription *s)
{
    return s->context != NULL ? fields_of(s->context).principal : 0;
}

/* Rebuild the grant from the JWT in an authorization object. The token needs no
 * second verification if it is the one that the lease names. */
static bool read_token(const struct subscription *s,
                       struct bytes authorization,
                       struct grant *ret)
{
    const struct grant_terms *terms = lease_terms(&s->lease);
    const struct auth_provider *provider =
        apis_provider(s->client->shard->options.config, terms->source);
    CLEANUP(buffer_wipe)
    struct buffer scratch = {.cap = 2 * ACCESS_CONTEXT_BYTES_MAX};
    struct credentials shown;
    struct jwt token;

    if (provider == NULL ||
        credentials_from_json(authorization, &scratch, &shown) != 0 ||
        !jwt_parse(credentials_bearer(shown.authorization), &token)) {
        return false;
    }
    grant_of_token(ret, provider, &token);
    return ret->terms.names[GRANT_CREDENTIAL] == terms->names[GRANT_CREDENTIAL];
}

struct handler_run *access_context_run(const struct subscription *s,
                                       const struct grant *fresh,
                                       struct handler *handler,
                                       const struct channel_name *pattern)
{
    CLEANUP(grant_done) struct grant who = {.terms = *lease_terms(&s->lease)};
    CLEANUP(buffer_wipe)
    struct buffer fields = {.cap = 2 * ACCESS_CONTEXT_BYTES_MAX};
    char address[IP_TEXT_BYTES_MAX];
    struct invocation_caller caller;
    struct context_fields f;

    if (s->context == NULL) {
        return NULL;
    }
    f = fields_of(s->context);
    if (fresh == NULL && f.identity.len == 0 && is_jwt(&who.terms) &&
        !read_token(s, f.headers, &who)) {
        return NULL;
    }
    memcpy(who.id, f.id.data, f.id.len);
    handler_run_caller(s->client, &who, NULL, address, &caller);
    if (fresh != NULL || f.identity.len > 0) {
        caller.identity =
            fresh != NULL ? buffer_view(&fresh->identity) : f.identity;
    }
    if (s->client->state == CLIENT_WS_OPEN) {
        invocation_fields(
            &(struct invocation_caller){.authorization = f.headers}, &fields);
        f.headers = buffer_view(&fields);
    }
    caller.headers = f.headers;
    return handler_run_for(
        s->client, &who, handler, HANDLER_SUBSCRIBE, pattern, &caller);
}
