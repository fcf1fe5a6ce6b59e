/* SPDX-License-Identifier: Apache-2.0 */
/* While the world has a call, its shard touches nothing but its own part. */
#include "src/node/common/call.h"

#include "base/alloc.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void call_table_init(struct call_table *t, uint32_t shard)
{
    t->shard = shard;
    list_init(&t->all);
    list_init(&t->fresh);
}

static void free_call(struct call *call)
{
    list_remove(&call->in_shard);
    backend_unref(call->backend);
    free(call->method);
    free(call->path);
    buffer_done(&call->fields);
    buffer_done(&call->body);
    buffer_done(&call->answer_fields);
    buffer_done(&call->answer);
    free(call);
}

void call_table_done(struct call_table *t)
{
    list_each_safe(node, &t->all)
    {
        free_call(list_entry(node, struct call, in_shard));
    }
}

struct call *call_new(struct call_table *t,
                      struct backend *backend,
                      call_done *done,
                      void *owner)
{
    struct call *call = alloc_zero(sizeof(*call));

    call->shard = t->shard;
    call->backend = backend != NULL ? backend_ref(backend) : NULL;
    call->done = done;
    call->owner = owner;
    buffer_init(&call->fields, CALL_FIELDS_BYTES_MAX);
    buffer_init(&call->body, CALL_BODY_BYTES_MAX);
    buffer_init(&call->answer_fields, CALL_FIELDS_BYTES_MAX);
    buffer_init(&call->answer, CALL_ANSWER_BYTES_MAX);
    list_push_back(&t->all, &call->in_shard);
    list_push_back(&t->fresh, &call->node);
    return call;
}

void call_share(struct call *call,
                struct bytes subject,
                uint64_t lasts_ms,
                call_lasts *lasts)
{
    (void)crypto_generichash(call->subject,
                             sizeof(call->subject),
                             subject.data,
                             subject.len,
                             NULL,
                             0);
    call->shared = true;
    call->lasts_ms = lasts_ms;
    call->lasts = lasts;
}

void call_fail(struct call *call, const char *reason)
{
    call->status = 0;
    (void)snprintf(call->failure, sizeof(call->failure), "%s", reason);
    buffer_done(&call->answer_fields);
    buffer_done(&call->answer);
}

void call_end(struct call *call)
{
    if (call->use != NULL) {
        call->use->took_ms += call->took_ms;
        call->use->unrelated |= call->unrelated;
        call->use->down |= call->unsent || call->status == 503;
    }
    call->done(call->owner, call);
    free_call(call);
}

bool call_succeeded(const struct call *call, char ret[CALL_FAILURE_BYTES_MAX])
{
    if (call->status == 0 || (call->status != 200 && call->backend != NULL &&
                              call->backend->options.engine != NULL)) {
        memcpy(ret, call->failure, CALL_FAILURE_BYTES_MAX);
    } else if (call->status / 100 != 2) {
        (void)snprintf(
            ret,
            CALL_FAILURE_BYTES_MAX,
            "the response has status %d%s",
            call->status,
            call->status / 100 == 3 ? ", and redirects are not followed" : "");
    }
    return call->status / 100 == 2;
}

struct bytes call_field(const struct call *call, const char *name)
{
    struct bytes rest = buffer_view(&call->answer_fields);
    struct bytes line;
    struct bytes found;

    while (bytes_split(&rest, '\n', &line)) {
        if (bytes_split(&line, ':', &found) &&
            bytes_equal_nocase(found, name)) {
            return bytes_trim(bytes_chomp(line));
        }
    }
    return bytes_of(NULL, 0);
}

bool call_invoked(const struct call *call, char ret[CALL_FAILURE_BYTES_MAX])
{
    if (!call_succeeded(call, ret)) {
        return false;
    }
    if (call_field(call, "x-amz-function-error").data != NULL) {
        (void)snprintf(ret,
                       CALL_FAILURE_BYTES_MAX,
                       "the function failed (X-Amz-Function-Error)");
        return false;
    }
    return true;
}

bool call_denied(const struct call *call)
{
    return call->status == 401 || call->status == 403;
}
