/* SPDX-License-Identifier: Apache-2.0 */
/* A context holds a credential, so it is wiped when it goes. */
#include "src/node/access/access_context.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/subscription.h"
#include "src/node/handler/handler_run.h"

#include <sodium.h>
#include <stdlib.h>

/* So that a few connections can have many different contexts. */
#define SPARE_CONNECTIONS 64

struct context_fields {
    struct bytes id;
    struct bytes identity;
    struct bytes headers; /* a JSON object */
};

static struct context_fields fields_of(const struct access_context *context)
{
    struct bytes rest = context->node.key;
    struct context_fields f;

    check(bytes_take_blob(&rest, &f.id) && bytes_take_blob(&rest, &f.identity));
    f.headers = rest;
    return f;
}

static void merge_headers(struct bytes old,
                          struct bytes renewed,
                          struct buffer *out)
{
    static const char *const names[] = {
        "authorization", "x-api-key", "x-weir-key-id", NULL};
    struct bytes values[3];

    (void)json_value_pick(renewed, names, values);
    buffer_u8(out, '{');
    json_edit_others(out, old, names);
    for (size_t i = 0; names[i] != NULL; i++) {
        json_edit_value(out, names[i], values[i]);
    }
    buffer_u8(out, '}');
}

static bool has_room(const struct shard *shard, size_t bytes)
{
    return shard->accesses->context_bytes + bytes <=
           ACCESS_CONTEXT_BYTES_MAX *
               (client_table_count(&shard->clients) + SPARE_CONNECTIONS);
}

void access_context_keep(struct access *a,
                         const struct grant *grant,
                         const struct client_msg *msg,
                         bool renewal)
{
    const struct client *c = a->subscription->client;
    struct map *all = &c->shard->accesses->contexts;
    char address[IP_TEXT_BYTES_MAX];
    struct invocation_caller caller;
    CLEANUP(buffer_wipe) struct buffer headers;
    CLEANUP(buffer_wipe) struct buffer key;

    buffer_init(&headers, ACCESS_CONTEXT_BYTES_MAX);
    buffer_init(&key, ACCESS_CONTEXT_BYTES_MAX);
    handler_run_caller(c, grant, msg, address, &caller);
    buffer_u8(&headers, '{');
    invocation_headers(&caller, &headers);
    buffer_u8(&headers, '}');
    buffer_blob(&key, bytes_text(grant->id));
    buffer_blob(&key,
                grant->terms.mode != AUTH_AWS_LAMBDA ? caller.identity
                                                     : bytes_of(NULL, 0));
    if (renewal && !headers.overflowed) {
        merge_headers(
            fields_of(a->context).headers, buffer_view(&headers), &key);
    } else {
        buffer_append(&key, buffer_view(&headers));
    }
    access_context_release(a);
    if (headers.overflowed || key.overflowed) {
        return;
    }
    a->context = (void *)map_find(all, buffer_view(&key));
    if (a->context == NULL) {
        if (!has_room(c->shard, key.len)) {
            return;
        }
        c->shard->accesses->context_bytes += key.len;
        a->context = map_add(all, sizeof(*a->context), buffer_view(&key));
        shard_count(c->shard, recheck_context_bytes, key.len);
    }
    a->context->references++;
}

void access_context_release(struct access *a)
{
    struct shard *shard = a->subscription->client->shard;
    struct access_context *context = a->context;

    a->context = NULL;
    if (context != NULL && --context->references == 0) {
        size_t len = context->node.key.len;

        shard->accesses->context_bytes -= len;
        shard_count(shard, recheck_context_bytes, -len);
        map_remove(&shard->accesses->contexts, &context->node);
        sodium_memzero(context, sizeof(*context) + len);
        free(context);
    }
}

struct handler_run *access_context_run(const struct access *a,
                                       const struct grant *fresh,
                                       struct handler *handler,
                                       const struct channel_name *pattern)
{
    const struct subscription *s = a->subscription;
    struct context_fields f = fields_of(a->context);
    struct grant who = {.terms = *lease_terms(&s->lease)};
    char address[IP_TEXT_BYTES_MAX];
    struct invocation_caller caller;

    memcpy(who.id, f.id.data, f.id.len);
    handler_run_caller(s->client, &who, NULL, address, &caller);
    caller.identity =
        fresh != NULL ? buffer_view(&fresh->identity) : f.identity;
    caller.headers = bytes_of(f.headers.data + 1, f.headers.len - 2);
    return handler_run_for(
        s->client, &who, handler, HANDLER_SUBSCRIBE, pattern, &caller);
}
