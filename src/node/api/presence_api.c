/* SPDX-License-Identifier: Apache-2.0 */
/* Asking takes no seat. */
#include "src/node/api/presence_api.h"

#include "cluster/shared/roster.h"
#include "proto/appsync/channel_name.h"
#include "src/node/access/access_call.h"
#include "src/node/client/authorize.h"
#include "src/node/client/client.h"
#include "src/node/client/owner.h"
#include "src/node/client/shard_state.h"
#include "src/node/http/http_answer.h"
#include "src/node/http/http_query.h"
#include "src/node/mode/lambda_void.h"
#include "src/node/presence/presence_text.h"

enum problem presence_api(struct client *client, struct moment now)
{
    struct shard *shard = client->shard;
    struct authorization auth;
    struct channel_name name;
    struct roster_view view;
    enum problem problem = http_query_channel(client, RIGHT_PRESENCE, &name);

    if (problem == PROBLEM_NONE && name.len == 0) {
        problem = PROBLEM_CHANNEL_MALFORMED;
    }
    if (problem == PROBLEM_NONE) {
        problem = authorize(client, RIGHT_PRESENCE, &name, &auth);
    }
    if (problem == PROBLEM_NONE && !auth.rules->presence) {
        problem = PROBLEM_PRESENCE_OFF;
    }
    if (problem == PROBLEM_NONE) {
        problem = access_call_ask(
            client, (struct access_request){&name, &auth.grant, .count = 1});
    }
    if (problem != PROBLEM_NONE) {
        return problem;
    }
    if (access_call_is_void(client) || lambda_void_includes(auth.grant)) {
        return PROBLEM_BUSY; /* there is no subscription to suspend */
    }
    (void)presence_text_look(
        &shard->options, channel_name_view(&name), 0, &view);
    presence_text_whole(channel_name_view(&name), &view, &shard->text);
    buffer_done(&view.members);
    if (!owner_charge(client, &auth.grant->terms, shard->text.len)) {
        return PROBLEM_BUSY;
    }
    return http_answer_json(client, now, buffer_view(&shard->text));
}
