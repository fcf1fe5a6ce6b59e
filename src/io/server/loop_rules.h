/* SPDX-License-Identifier: Apache-2.0 */
/* What settings say for all clients: one set, which all shards share and nobody
 * changes. Where the settings do, each shard gets another by MAIL_RULES, and
 * the last one that lets go of the old one frees it. */
#ifndef IO_SERVER_LOOP_RULES_H
#define IO_SERVER_LOOP_RULES_H

#include "base/texts.h"
#include "src/io/net/socket.h"
#include "src/node/config/auth_rules.h"
#include "src/node/config/shard_options.h"

#include <stdatomic.h>

/* What the rules of one API point to. */
struct loop_rules_api {
    struct shard_limits limits;
    struct namespace_table namespaces;
    struct auth_rules *auth; /* a reference */
};

struct loop_rules {
    atomic_uint refs;
    struct shard_rules *shard; /* of each API, and last of one that is gone */
    struct loop_rules_api *apis;
    size_t count;               /* of both, that are filled in */
    struct config_sink **sinks; /* owned; what `shard` has of them */
    size_t connections_max;     /* of all shards */
    struct socket_limits socket_limits;
};

/* With one reference, and room for so many APIs. */
struct loop_rules *loop_rules_new(size_t api_count,
                                  struct config_sink *const *sinks,
                                  size_t sink_count);

/* The next of them, the default one first, and then one more that allows
 * nothing; all before anybody else has the rules. What `like` points to is
 * copied, but for the table: that which is returned is empty, and the caller's
 * to fill. `seed` is of its hashes. */
struct namespace_table *loop_rules_add(struct loop_rules *r,
                                       const struct shard_rules *like,
                                       struct auth_rules *auth,
                                       uint64_t seed);

/* From any thread. */
struct loop_rules *loop_rules_ref(struct loop_rules *r);
void loop_rules_unref(struct loop_rules *r); /* accepts NULL */

#endif
