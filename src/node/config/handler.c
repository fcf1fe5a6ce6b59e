/* SPDX-License-Identifier: Apache-2.0 */
/* Made by one thread, freed by any. */
#include "src/node/config/handler.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "proto/bridge/worker_frame.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"

#include <stdlib.h>
#include <string.h>

struct handler *handler_new(struct bytes name, size_t waiting_bytes_max)
{
    struct handler *h = alloc_zero(sizeof(*h));

    check(name.len < sizeof(h->name));
    atomic_init(&h->refs, 1);
    memcpy(h->name, name.data, name.len);
    h->waiting.bytes_max = waiting_bytes_max;
    return h;
}

struct handler *handler_ref(struct handler *h)
{
    if (h != NULL) {
        atomic_fetch_add(&h->refs, 1);
    }
    return h;
}

void handler_unref(struct handler *h)
{
    if (h == NULL || atomic_fetch_sub(&h->refs, 1) > 1) {
        return;
    }
    for (int i = 0; i < HANDLER_OPERATIONS; i++) {
        backend_unref(h->hooks[i].backend);
    }
    backend_unref(h->code);
    free(h);
}

bool handler_has(const struct handler *h, enum handler_operation operation)
{
    return h != NULL && h->hooks[operation].kind != HANDLER_NONE;
}

char *handler_code_use(const char *name,
                       const char *file,
                       struct bytes code,
                       bool any_syntax)
{
    CLEANUP(buffer_done) struct buffer use = {.cap = WORKER_FRAME_BYTES_MAX};

    buffer_printf(&use, "{\"name\":\"%s\"", name);
    json_edit_flag(&use, "any", any_syntax);
    json_edit_text(&use, "file", file);
    json_edit_string(&use, "code", code);
    buffer_u8(&use, '}');
    return texts_string(buffer_view(&use));
}
