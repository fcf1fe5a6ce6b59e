/* SPDX-License-Identifier: Apache-2.0 */
/* What settings say for all clients: one set, which all shards share and nobody
 * changes. Where the settings do, each shard gets another by MAIL_RULES, and
 * the last one that lets go of the old one frees it. */
#ifndef IO_SERVER_LOOP_RULES_H
#define IO_SERVER_LOOP_RULES_H

#include "base/texts.h"
#include "src/io/net/socket.h"
#include "src/node/control/auth_rules.h"
#include "src/node/control/shard_options.h"

#include <stdatomic.h>

struct loop_rules {
    atomic_uint refs;
    struct shard_rules shard; /* points to the next three */
    struct shard_limits limits;
    struct namespace_table namespaces;
    struct auth_rules *auth;
    char *sinks;            /* owned; what `shard` has of them */
    size_t connections_max; /* of all shards */
    struct socket_limits socket_limits;
};

/* With one reference. What is pointed to is copied, and the table, which is
 * empty, the caller's to fill before anybody else has the rules. `seed` is of
 * its hashes. */
struct loop_rules *loop_rules_new(const struct shard_limits *limits,
                                  struct auth_rules *auth,
                                  const struct texts *origins,
                                  uint64_t seed);

/* From any thread. */
struct loop_rules *loop_rules_ref(struct loop_rules *r);
void loop_rules_unref(struct loop_rules *r); /* accepts NULL */

#endif
