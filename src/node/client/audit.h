/* SPDX-License-Identifier: Apache-2.0 */
/* Lines for the audit log (doc/operate/security.md): a JSON object each, with
 * ids and never with credentials or events. Nothing is made where there is no
 * such log.
 */
#ifndef NODE_CLIENT_AUDIT_H
#define NODE_CLIENT_AUDIT_H

#include "proto/appsync/channel_name.h"
#include "src/node/auth/grant.h"

struct client;

enum audit_kind {
    AUDIT_GRANTED,
    AUDIT_REFUSED,
    AUDIT_ENDED,
    AUDIT_REVOKED,
    AUDIT_ADMINISTERED,
};

/* What is NULL is left out. */
struct audit_entry {
    enum audit_kind kind;
    const char *operation;
    const struct grant *grant;
    const struct channel_name *channel;
    const char *target;
    const char *reason;
};

void audit(const struct client *client, const struct audit_entry *entry);

/* The path of its request, for free(); without a key that stands there. */
char *audit_path(const struct client *client);

#endif
