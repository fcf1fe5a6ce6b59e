/* SPDX-License-Identifier: Apache-2.0 */
/* What a monitor may see of a sink's definition and of its failures. */
#ifndef NODE_SINK_SINK_REDACT_H
#define NODE_SINK_SINK_REDACT_H

#include "base/buffer.h"
#include "src/node/config/sink_options.h"

/* Append the member "reason". weir's own words come first in a reason, and what
 * an engine, a library or a server has said follows a colon. That part can
 * quote an event or a secret, so only an admin gets it. */
void sink_redact_reason(struct bytes reason, bool admin, struct buffer *out);

/* Remove that part from a reason. */
void sink_redact_cut(char *reason);

/* Append the member "target": a URL's scheme, host and port, or ENGINE:TOPIC.
 */
void sink_redact_target(const struct sink_options *o, struct buffer *out);

/* Append the member "definition". Even an admin's has no secrets. */
void sink_redact_definition(const struct sink_options *o,
                            bool admin,
                            struct buffer *out);

#endif
