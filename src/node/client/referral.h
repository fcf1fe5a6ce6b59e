/* SPDX-License-Identifier: Apache-2.0 */
/* Tells a client which other cells serve the channels that this one does not,
 * from what they have announced on the control topic. */
#ifndef NODE_CLIENT_REFERRAL_H
#define NODE_CLIENT_REFERRAL_H

#include "base/buffer.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/problem.h"

struct client;

/* It starts zeroed. */
struct referral {
    struct problem_words words; /* for PROBLEM_WRONG_CELL */
    struct buffer urls;
    size_t count;
};

/* Whether the patterns need another cell. If so, this fills in `r`. An empty
 * list of URLs says that no cell serves them at present, so a client may wait.
 * There is no list if waiting cannot help: without a control topic, or if the
 * patterns belong to different cells. */
bool referral_find(struct referral *r,
                   const struct client *client,
                   const struct channel_name *patterns,
                   size_t pattern_count);
void referral_done(struct referral *r);

#endif
