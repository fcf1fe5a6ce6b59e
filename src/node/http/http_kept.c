/* SPDX-License-Identifier: Apache-2.0 */
/* Operators ask seldom, so the disk is waited for by looking. */
#include "src/node/http/http_kept.h"

#include "base/check.h"
#include "cluster/shared/registry.h"
#include "src/node/client/client.h"
#include "src/node/client/errand.h"
#include "src/node/client/shard_state.h"
#include "src/node/http/http_answer.h"

#include <string.h>

#define LOOK_MS 5
#define WAIT_MS 8000

struct kept_errand {
    struct errand errand;
    uint64_t edition;
    uint64_t deadline_ms;
    char answer[256];
};

static void look(struct client *client, struct moment now)
{
    static const struct problem_words unkept = {
        .message = "The change is applied but not yet saved to this node's "
                   "disk: see the node's log"};
    const struct kept_errand e = *(struct kept_errand *)errand_of(client);
    bool kept = registry_is_kept(client->shard->options.registry, e.edition);

    if (!kept && now.mono_ms < e.deadline_ms) {
        client_timer_start(client, now.mono_ms + LOOK_MS);
        return;
    }
    errand_end(client);
    http_answer_finish(client,
                       now,
                       kept ? PROBLEM_NONE : PROBLEM_STORAGE,
                       &unkept,
                       bytes_text(e.answer));
    client_resume(client);
}

void http_kept_answer(struct client *client,
                      struct moment now,
                      struct bytes json)
{
    struct kept_errand *e = errand_begin(client, sizeof(*e), errand_end);

    e->errand.protocol.timer = look;
    e->edition = registry_edition(client->shard->options.registry);
    e->deadline_ms = now.mono_ms + WAIT_MS;
    check(json.len < sizeof(e->answer));
    memcpy(e->answer, json.data, json.len);
    http_answer_later(client);
    client_timer_start(client, now.mono_ms + LOOK_MS);
}
