/* SPDX-License-Identifier: Apache-2.0 */
/* The two surveys of an erasure (src/node/erasure/erasure.h). */
#ifndef NODE_API_ERASURE_TOPIC_H
#define NODE_API_ERASURE_TOPIC_H

#include "src/node/survey/survey.h"

/* Before it is made: which events exist. The question has "identifiers". The
 * result has "cursor", which covers every event that the nodes have stored or
 * acknowledged, and "keys", the key digests of the identified events. Its
 * "dates" are those of struct erasure. Without identifiers, "repeats" is the ID
 * of an erasure that already covers all that the nodes have had of the channel.
 */
extern const struct survey_topic erasure_topic_scope;

/* Append that result as this shard alone knows it. */
void erasure_topic_own_scope(const struct shard *shard,
                             struct bytes question,
                             struct buffer *out);

/* Afterwards: how far the nodes are. The question has its "id", and with
 * "await": true a node gives it a moment to arrive. The result lists the nodes
 * that have not received it under "lacking", and those whose files may still
 * have its events under "scrubbing". With "locate": true, "found" has those of
 * its identifiers that a node has in the erasure's channels. */
extern const struct survey_topic erasure_topic_status;

#endif
