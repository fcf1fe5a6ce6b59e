/* SPDX-License-Identifier: Apache-2.0 */
/* Operators ask seldom, so the disk is waited for by looking. */
#include "src/node/api/sink_api.h"

#include "base/check.h"
#include "cluster/shared/registry.h"
#include "proto/http/http_request.h"
#include "src/node/api/http_admin.h"
#include "src/node/client/client.h"
#include "src/node/client/errand.h"
#include "src/node/client/shard_state.h"
#include "src/node/http/http_answer.h"
#include "src/node/sink/sink_admin.h"
#include "src/node/sink/sink_status.h"

#include <string.h>

#define LOOK_MS 5
#define WAIT_MS 8000

struct sink_errand {
    struct errand errand;
    uint64_t edition;
    uint64_t deadline_ms;
    char answer[32];
};

enum problem sink_api_list(struct client *client, struct moment now)
{
    struct buffer *text = &client->shard->text;
    enum problem problem = http_admin_admit(client, now);

    if (problem == PROBLEM_NONE) {
        buffer_clear(text);
        sink_status_print(client->shard, NULL, text);
        http_answer(client, now, 200, "application/json", buffer_view(text));
    }
    return problem;
}

static void look(struct client *client, struct moment now)
{
    static const struct problem_words unkept = {
        .message = "It is done, but not on this node's disk yet: see its log"};
    const struct sink_errand e = *(struct sink_errand *)errand_of(client);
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

enum problem sink_api_act(struct client *client, struct moment now)
{
    struct shard *shard = client->shard;
    struct problem_words words = {0};
    struct sink_errand *e;
    enum problem problem;
    bool changed = false;

    buffer_clear(&shard->text);
    problem = sink_admin(shard,
                         http_request_body(client->request),
                         &shard->text,
                         &changed,
                         &words);
    if (problem != PROBLEM_NONE || !changed) {
        http_answer_finish(
            client, now, problem, &words, buffer_view(&shard->text));
        return PROBLEM_NONE;
    }
    e = errand_begin(client, sizeof(*e), errand_end);
    e->errand.protocol.timer = look;
    e->edition = registry_edition(shard->options.registry);
    e->deadline_ms = now.mono_ms + WAIT_MS;
    check(shard->text.len < sizeof(e->answer));
    memcpy(e->answer, shard->text.data, shard->text.len);
    http_answer_later(client);
    client_timer_start(client, now.mono_ms + LOOK_MS);
    return PROBLEM_NONE;
}
