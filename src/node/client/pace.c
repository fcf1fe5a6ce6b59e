/* SPDX-License-Identifier: Apache-2.0 */
/* Each retry parses and authorizes the publish again, so the delay grows. It
 * stays below the second's worth that a rate saves up: no throughput is lost.
 */
#include "src/node/client/pace.h"

#include "base/alloc.h"
#include "base/larger.h"
#include "src/node/client/client.h"
#include "src/node/client/limit.h"
#include "src/node/client/shard_state.h"

#include <stdlib.h>
#include <string.h>

#define DELAY_STEP_MS 100
#define DELAY_MS_MAX 500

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
    if (message.len > 0) {
        struct client_rare *rare = client_rare(client);

        rare->delayed = alloc_raw(message.len);
        rare->delayed_bytes = (uint32_t)message.len;
        memcpy(rare->delayed, message.data, message.len);
    }
    client->resting = true;
    client_pause(client);
    client_timer_start(
        client,
        shard->now.mono_ms +
            smaller((uint64_t)client->delays * DELAY_STEP_MS, DELAY_MS_MAX));
    return PROBLEM_PENDING;
}

void pace_retry(struct client *client)
{
    struct client_rare *rare = client_rare(client);
    uint8_t *copy = rare->delayed;
    struct bytes message = bytes_of(copy, rare->delayed_bytes);

    rare->delayed = NULL;
    rare->delayed_bytes = 0;
    client->resting = false;
    client->pauses = 0;
    client_go_on(client, CLIENT_GATE_NONE, message, PROBLEM_NONE, NULL);
    free(copy);
}
