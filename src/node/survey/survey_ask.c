/* SPDX-License-Identifier: Apache-2.0 */
/* The survey is a call to the main thread, which bounds how many run. */
#include "src/node/survey/survey_ask.h"

#include "base/cleanup.h"
#include "src/node/client/client.h"
#include "src/node/client/errand.h"
#include "src/node/client/shard_state.h"
#include "src/node/common/call.h"
#include "src/node/http/http_answer.h"

#include <inttypes.h>

/* Calls also wait for a busy main thread, and outlive their clients. This is
 * more than it runs of all topics together, so one cannot exclude another. */
#define CALLS_MAX 512

struct survey_errand {
    struct errand errand;
    struct call *call;
    survey_ask_done *done;
    struct buffer kept;
};

static void on_unawaited(void *shard, const struct call *call)
{
    (void)call;
    ((struct shard *)shard)->survey_calls--;
}

static void forsake(struct client *client)
{
    struct survey_errand *e = errand_of(client);

    e->call->done = on_unawaited;
    e->call->owner = client->shard;
    buffer_done(&e->kept);
    errand_end(client);
}

static void respond(struct client *c,
                    const struct call *call,
                    survey_ask_done *done,
                    struct bytes kept)
{
    static const struct problem_words too_large = {
        .message = "The cluster's response is too large: narrow the request"};
    const struct protocol *before = c->protocol;
    struct bytes json = buffer_view(&call->answer);
    enum problem problem = call->status == 429 ? PROBLEM_BUSY : PROBLEM_NONE;
    bool fits = call->status != 500;
    CLEANUP(buffer_done) struct buffer out;

    buffer_init(&out, CALL_ANSWER_BYTES_MAX);
    if (call->status == 200 && done != NULL) {
        problem = done(c, kept, json, &out);
        json = buffer_view(&out);
        fits = !out.overflowed;
    }
    /* `done` has asked again, or has responded itself. */
    if (c->protocol != before || c->state != CLIENT_HTTP_WAITING) {
        return;
    }
    if (fits) {
        http_answer_finish(c, c->shard->now, problem, NULL, json);
    } else {
        http_answer_finish(c, c->shard->now, PROBLEM_STORAGE, &too_large, json);
    }
}

static void on_result(void *client, const struct call *call)
{
    struct client *c = client;
    const struct survey_errand *e = errand_of(c);
    survey_ask_done *done = e->done;
    CLEANUP(buffer_done) struct buffer kept = e->kept;

    c->shard->survey_calls--;
    errand_end(c);
    if (c->state == CLIENT_HTTP_WAITING) {
        respond(c, call, done, buffer_view(&kept));
        client_resume(c);
    }
}

enum problem survey_ask(struct client *client,
                        const struct survey_topic *topic,
                        struct bytes question,
                        survey_ask_done *done)
{
    return survey_ask_keeping(client, topic, question, question, done);
}

enum problem survey_ask_keeping(struct client *client,
                                const struct survey_topic *topic,
                                struct bytes question,
                                struct bytes kept,
                                survey_ask_done *done)
{
    struct shard *shard = client->shard;
    struct survey_errand *e;

    if (question.len > SURVEY_QUESTION_BYTES_MAX) {
        return http_answer_refuse(
            client, PROBLEM_QUERY_MALFORMED, "The query is too long");
    }
    if (shard_fitness(shard).blocked) {
        return http_answer_refuse(client,
                                  PROBLEM_DISK_STALLED,
                                  "The disk of node %016" PRIx64
                                  " has stopped responding: ask another node",
                                  shard->options.node);
    }
    if (shard->survey_calls >= CALLS_MAX || shard->draining) {
        return PROBLEM_BUSY;
    }
    shard->survey_calls++;
    e = errand_begin(client, sizeof(*e), forsake);
    e->done = done;
    buffer_init(&e->kept, kept.len);
    buffer_append(&e->kept, kept);
    e->call = call_new(&shard->calls, NULL, on_result, client);
    e->call->survey = topic;
    e->call->user = client->user;
    buffer_append(&e->call->body, question);
    http_answer_later(client);
    return PROBLEM_NONE;
}
