/* SPDX-License-Identifier: Apache-2.0 */
/* A sink that writes to the source of its own channels would copy each event
 * for ever, directly or by way of other sinks and sources. */
#ifndef NODE_CONFIG_SINK_LOOP_H
#define NODE_CONFIG_SINK_LOOP_H

#include "src/node/config/config_snapshot.h"
#include "src/node/config/sink_options.h"

/* Whether all of the sink's channels are in namespaces with `keep = latest`. */
bool sink_loop_keeps_values(const struct config_snapshot *config,
                            const struct sink_options *sink);

/* Whether only some of them are. Such a sink does not run. */
bool sink_loop_mixes(const struct config_snapshot *config,
                     const struct sink_options *sink);

/* The first namespace of the sink in which `unconfirmed_after` cannot work,
 * with the reason in `why`, which may be NULL. NULL: there is none. */
const struct namespace_rules *sink_loop_cannot_wait(
    const struct config_snapshot *config,
    const struct sink_options *sink,
    struct why *why);

/* RC_MALFORMED if the checked sink closes such a loop in `config`, where it
 * replaces the sink of its name, if only some of its channels keep values, or
 * if it cannot wait. Engines and topics are compared by name. */
int sink_loop_check(const struct config_snapshot *config,
                    const struct sink_options *sink,
                    struct why *why);

#endif
