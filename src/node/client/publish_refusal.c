/* SPDX-License-Identifier: Apache-2.0 */
/* Transports call this after pacing, so a delayed publish is not a refusal. */
#include "src/node/client/publish_refusal.h"

#include "src/node/client/client.h"
#include "src/node/client/client_record.h"
#include "src/node/client/shard_state.h"
#include "src/node/config/namespace_metrics.h"

enum problem publish_refusal_malformed(const struct client *c,
                                       enum problem problem)
{
    return client_record_refusal(
        c,
        &(struct client_refusal){.right = RIGHT_PUBLISH, .problem = problem});
}

void publish_refusal_add(const struct client *c,
                         const struct grant *grant,
                         const struct channel_name *channel,
                         enum problem problem)
{
    namespace_metrics_refused(&c->shard->options, channel);
    if (grant != NULL) {
        (void)client_record_refusal(
            c,
            &(struct client_refusal){.right = RIGHT_PUBLISH,
                                     .problem = problem,
                                     .channel = channel,
                                     .grant = grant});
    }
}
