/* SPDX-License-Identifier: Apache-2.0 */
/* Publishes as shards hand them over: on "/default/a", charged to an intake. */
#ifndef TESTS_LIB_PUBLISHES_H
#define TESTS_LIB_PUBLISHES_H

#include "base/alloc.h"
#include "proto/appsync/client_msg.h"
#include "src/node/commit/publish.h"
#include "src/node/common/intake.h"
#include "tests/lib/tap.h"

#include <stdlib.h>
#include <string.h>

static inline void add_event(struct publish *p,
                             struct bytes content,
                             const char *key)
{
    publish_add(p,
                bytes_text("/default/a"),
                content,
                bytes_text(key),
                PROBLEM_NONE,
                NULL);
}

/* One that never comes to the log; the first byte of its name is a 9. */
static inline void add_refused(struct publish *p)
{
    static const uint8_t identifier[16] = {9};

    publish_add(p,
                bytes_text("/default/a"),
                bytes_text("1"),
                bytes_of(NULL, 0),
                PROBLEM_EVENT_TOO_LARGE,
                identifier);
}

/* Once it has its events. */
static inline struct publish *charged_to(struct intake *intake,
                                         struct publish *p)
{
    tap_check(intake_charge(intake, 0, 0, p->bytes, intake->bytes_max));
    return p;
}

/* With `count` events of `len` bytes each. */
static inline struct publish *publish_of(struct intake *intake,
                                         uint32_t shard,
                                         uint64_t client_id,
                                         size_t count,
                                         size_t len)
{
    struct publish *p =
        publish_new(shard, client_id, bytes_text("id"), CLIENT_MSG_EVENTS_MAX);
    char *content = alloc_raw(len);

    memset(content, '1', len);
    for (size_t i = 0; i < count; i++) {
        add_event(p, bytes_of(content, len), "");
    }
    free(content);
    return charged_to(intake, p);
}

static inline size_t length(const struct list *head)
{
    size_t count = 0;

    list_each(node, head)
    {
        count++;
    }
    return count;
}

#endif
