/* SPDX-License-Identifier: Apache-2.0 */
/* What each node has responded to one survey, and the result of that. */
#ifndef NODE_SURVEY_SURVEY_TALLY_H
#define NODE_SURVEY_SURVEY_TALLY_H

#include "proto/peer/peer.h"
#include "src/node/survey/survey.h"

struct survey_tally_node {
    uint64_t node;
    enum peer_outcome outcome;
    struct buffer part;
};

/* Zeroed, it is empty. */
struct survey_tally {
    struct survey_tally_node *nodes; /* in the order of their IDs */
    size_t count;
};

void survey_tally_done(struct survey_tally *t);

/* Add a member: PEER_OUTCOME_AWAITED, or the reason why it was not asked. */
void survey_tally_add(struct survey_tally *t,
                      uint64_t node,
                      enum peer_outcome outcome);

/* A response that is not awaited is ignored. A part that is not a JSON object
 * counts as a failure. */
void survey_tally_take(struct survey_tally *t,
                       uint64_t node,
                       enum peer_outcome outcome,
                       struct bytes part);

bool survey_tally_complete(const struct survey_tally *t);

/* Write the result that survey_ask.h describes to an empty buffer. Nodes that
 * are still awaited have timed out. False: it does not fit. */
bool survey_tally_write(struct survey_tally *t,
                        const struct survey_topic *topic,
                        struct bytes question,
                        struct buffer *out);

#endif
