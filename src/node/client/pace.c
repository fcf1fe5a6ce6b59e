/* SPDX-License-Identifier: Apache-2.0 */
/* Each retry parses and authorizes the publish again, so the delay grows. It
 * stays below the second's worth that a rate saves up: no throughput is lost.
 */
#include "src/node/client/pace.h"

#include "base/larger.h"
#include "src/node/client/client.h"
#include "src/node/client/client_record.h"
#include "src/node/client/limit.h"
#include "src/node/client/pending.h"
#include "src/node/client/shard_state.h"

#define DELAY_STEP_MS 100
#define DELAY_MS_MAX 500
#define RECENT_MS 10000

enum problem pace_delay(struct client *client,
                        enum problem problem,
                        struct bytes message)
{
    struct shard *shard = client->shard;
    bool passes = limit_is_rate(problem) ||
                  (problem == PROBLEM_BUSY && client->delays < PACE_DELAYS_MAX);

    if (!client->paced || !passes) {
        client->delays = 0;
        return problem;
    }
    shard_count(shard, publishes_delayed, client->delays == 0);
    if (client->delays < PACE_DELAYS_MAX) {
        client->delays++;
    }
    pending_delay(
        client,
        message,
        smaller((uint64_t)client->delays * DELAY_STEP_MS, DELAY_MS_MAX));
    return PROBLEM_PENDING;
}

struct chain_id pace_chain(struct client *client, uint64_t number)
{
    if (number == 0 || !client->windowed) {
        return (struct chain_id){0};
    }
    if (client_rare(client)->chains == NULL) {
        client->rare->chains = chain_table_new();
    }
    return (struct chain_id){client->rare->chains, number};
}

void pace_report(struct client *client,
                 const struct grant *grant,
                 const struct channel_name *channel,
                 enum problem problem)
{
    struct client_rare *rare = client_rare(client);
    struct bytes prefix = channel_name_view(channel);
    char address[IP_TEXT_BYTES_MAX];

    rare->paced_by =
        problem == PROBLEM_BUSY ? "a full queue" : limit_name(problem);
    rare->paced_ms = client->shard->now.mono_ms;
    /* "/NAMESPACE/", so that a backend with many channels has one record. */
    prefix.len = smaller(prefix.len, channel_name_namespace(channel).len + 2);
    (void)client_record_refusal(
        client,
        &(struct client_refusal){.right = RIGHT_PUBLISH,
                                 .problem = problem,
                                 .reason = rare->paced_by,
                                 .grant = grant,
                                 .paced = true,
                                 .channel_text = prefix});
    ip_print(&client->address, address);
    shard_tell(client->shard, SHARD_PUBLISH_PACED, address, rare->paced_by);
}

const char *pace_limit(const struct client *client)
{
    const struct client_rare *rare = client->rare;

    return rare != NULL &&
                   client->shard->now.mono_ms < rare->paced_ms + RECENT_MS
               ? rare->paced_by
               : NULL;
}
