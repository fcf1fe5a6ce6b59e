/* SPDX-License-Identifier: Apache-2.0 */
/* Takes the place of the backends thread, and gives every call status 200. */
#include "tests/bench/million.h"

#include "base/alloc.h"
#include "src/io/backend/backend_loop.h"
#include "src/node/common/call.h"

#include <stdlib.h>

struct backend_loop {
    struct mailbox *const *shards;
};

uint64_t million_backend_calls;

struct backend_loop *backend_loop_start(
    const struct backend_loop_options *options)
{
    struct backend_loop *loop = alloc_raw(sizeof(*loop));

    loop->shards = options->shards;
    return loop;
}

void backend_loop_call(struct backend_loop *loop, struct list *calls)
{
    while (!list_empty(calls)) {
        struct call *call =
            list_entry(list_pop_front(calls), struct call, node);

        call->status = 200;
        million_backend_calls++;
        mailbox_post(loop->shards[call->shard],
                     &(struct mail){.kind = MAIL_CALL, .content = call},
                     1);
    }
}

void backend_loop_renew(struct backend_loop *loop)
{
    (void)loop;
}

void backend_loop_engines(struct backend_loop *loop,
                          const struct engine_settings *engines,
                          size_t count)
{
    (void)loop;
    (void)engines;
    (void)count;
}

void backend_loop_stop(struct backend_loop *loop)
{
    free(loop);
}
