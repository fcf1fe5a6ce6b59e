/* SPDX-License-Identifier: Apache-2.0 */
/* Resume for WebSocket clients that know no cursors (doc/aws/resume.md). Such a
 * client subscribes again with the same random id or `weir-resume` value, or as
 * the same user, and continues from the position that it last confirmed, on any
 * node.
 *
 * A subscribe calls resume_find() before it makes the subscription, and
 * resume_begin() afterwards. */
#ifndef NODE_RESUME_RESUME_H
#define NODE_RESUME_RESUME_H

#include "proto/appsync/channel_name.h"
#include "src/node/resume/resume_record.h"

struct authorization;
struct client;
struct client_msg;
struct subscription;

struct resume_claim {
    bool resumable;
    uint64_t window_ms; /* of the namespace */
    struct resume_record_name name;
    bool crowded; /* its user or value has no free place on the channel */

    /* The record that it replaces. */
    enum resume_record_age age;
    struct resume_record_name earlier;
    struct resume_record record;

    /* With resume_by = user (resume_user.h). */
    bool takes_sibling; /* `earlier` is one */
    bool waits;         /* to see whether an open sibling is lost */
    bool may_be_new;    /* it waits, and no sibling has ended */
};

/* Look up a subscribe that asks for no cursors and no replay. Returns true if
 * it must get the events after `ret_at`. Unless the claim `may_be_new`, it
 * then continues an earlier subscription. */
bool resume_find(const struct client *c,
                 const struct authorization *auth,
                 const struct client_msg *msg,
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
