/* SPDX-License-Identifier: Apache-2.0 */
/* Resume for WebSocket clients that know no cursors (doc/resume.md). Such a
 * client subscribes again with the same UUID as its id, and continues from the
 * position that it last confirmed, on any node.
 *
 * A subscribe calls resume_find() before it makes the subscription, and
 * resume_begin() afterwards. */
#ifndef NODE_RESUME_RESUME_H
#define NODE_RESUME_RESUME_H

#include "proto/appsync/channel_name.h"
#include "src/node/resume/resume_record.h"

struct authorization;
struct client;
struct subscription;

struct resume_claim {
    bool resumable;
    uint64_t window_ms;         /* of the namespace */
    enum resume_record_age age; /* of the earlier record, which follows */
    struct resume_record_name name;
    struct resume_record record;
};

/* Look up a subscribe that asks for no cursors and no replay. Returns true if
 * it continues an earlier subscription after `ret_at`. */
bool resume_find(const struct client *c,
                 const struct authorization *auth,
                 struct bytes id,
                 const struct channel_name *pattern,
                 struct resume_claim *ret,
                 struct vector *ret_at);

/* Record the new subscription, which starts after `at`, if it is resumable and
 * the limits allow. Its replay, if any, has begun. */
void resume_begin(struct subscription *s,
                  const struct resume_claim *claim,
                  const struct vector *at);

/* Count and log that a resumed subscription has missed events. */
void resume_lost(const struct subscription *s, const char *reason);

#endif
