/* SPDX-License-Identifier: Apache-2.0 */
/* The compiler: from a catalog to the snapshot that a node serves. It reads no
 * file and no clock. A resource that cannot be compiled is left out and listed
 * among the snapshot's errors, and everything else is served.
 *
 * A snapshot shares with the previous one whatever was compiled from the same
 * inputs, so the cost follows the change. The result does not depend on the
 * previous snapshot, except that metrics and handler queues continue. */
#ifndef CONFIG_COMPILE_CONFIG_COMPILE_H
#define CONFIG_COMPILE_CONFIG_COMPILE_H

#include "base/why.h"
#include "proto/engine/engine_settings.h"
#include "src/config/catalog/catalog.h"
#include "src/node/config/config_snapshot.h"

/* The node's own settings, as far as the compiler needs them. */
struct config_node {
    /* All APIs inherit the first two. `revision` must change with any of these.
     */
    struct shard_limits limits;
    struct auth_rules *auth;
    const struct engine_settings *engines;
    size_t engine_count;
    const char *cell_name;
    struct aws_options aws;
    bool upgrade_hold;
    bool dev_default;
    struct namespace_user_limit user_limit; /* namespaces inherit it */
    struct config_log log;
    uint64_t revision;

    /* These must be as they were for the previous snapshot. */
    uint64_t log_bytes_max; /* in the file */
    unsigned copies;        /* cluster.copies; 0: the node has no cluster */
    unsigned shard_count;
    bool any_namespace;  /* the default API's "default" serves every name */
    bool retention_only; /* namespaces get their windows, and no handlers */
    int (*check_identity)(const char *certificate,
                          const char *key,
                          struct why *why);
};

struct config_error {
    struct resource *resource; /* a copy */
    struct why why;
    /* The resource is served all the same, since earlier releases or other
     * nodes accepted it. Only a request that introduces the error is refused.
     */
    bool tolerated;
    bool of_engine; /* tolerated, but a reload must not introduce it either */
};

/* `catalog` has its implied resources. `previous` may be NULL. The result has
 * one reference, and borrows nothing from the arguments. */
struct config_snapshot *config_compile(const struct catalog *catalog,
                                       const struct config_node *node,
                                       const struct config_snapshot *previous);

/* The first error that `next` has and `before` has not; NULL: there is none.
 * So an error that a merge caused blocks no other change. Tolerated errors
 * count only if `strict` or `of_engine`. `before` may be NULL. */
const struct config_error *config_compile_new_error(
    const struct config_snapshot *next,
    const struct config_snapshot *before,
    bool strict);

#endif
