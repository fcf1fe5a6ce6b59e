/* SPDX-License-Identifier: Apache-2.0 */
/* The setting source.channel: a pattern that gives each record its channel.
 *
 *     {key}            the record's key
 *     {subject}        its JetStream subject, with slashes for the dots
 *     {subject:2}      its second token; also the ranges 2-3 and 2-
 *     {header:NAME}    its last header of that name, in any letter case
 *     {json:/pointer}  a string or number in its value (RFC 6901)
 *
 * A placeholder may yield several segments, but must not be empty. With
 * "|segment", as in {key|segment}, it yields claim_segment() of its text, in
 * which a subject keeps its dots. All clusters must derive the same channel, so
 * these rules are a stored format. */
#ifndef NODE_CONFIG_SOURCE_CHANNEL_H
#define NODE_CONFIG_SOURCE_CHANNEL_H

#include "base/why.h"
#include "proto/appsync/channel_name.h"
#include "proto/engine/engine_record.h"

/* In both functions `name_space` is scoped by its API, and a NULL pattern
 * stands for the header weir-channel. */

/* RC_MALFORMED: the pattern can never yield a channel of the namespace. */
int source_channel_check(const char *pattern,
                         struct bytes name_space,
                         struct why *why);

/* Sets the scoped channel of a record whose value is valid JSON, and returns
 * NULL. Otherwise returns a constant sentence that says why it has none. */
const char *source_channel_expand(const char *pattern,
                                  struct bytes name_space,
                                  const struct engine_record *record,
                                  struct channel_name *ret);

#endif
