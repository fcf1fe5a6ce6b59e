/* SPDX-License-Identifier: Apache-2.0 */
/* A job is one call of a shard, or one question of a peer. */
#include "tests/sim/cluster_survey.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/splitmix.h"
#include "src/node/api/survey_topics.h"
#include "src/node/survey/survey_tally.h"

#include <stdlib.h>

#define TIMEOUT_MS 4000

struct job {
    struct list node;
    struct call *call; /* NULL: a peer asks */
    uint64_t peer;
    uint64_t number;
    uint64_t due_ms; /* 0: the call has not been worked on */
    struct buffer question;
    struct survey_part parts[WORLD_SHARDS];
    size_t part_count; /* 0: it is a change */
    size_t done_count;
    struct survey_tally tally;
};

static struct job *add_job(struct world_node *n,
                           const struct survey_topic *topic,
                           struct bytes question)
{
    struct job *job = alloc_zero(sizeof(*job));

    buffer_init(&job->question, SURVEY_QUESTION_BYTES_MAX);
    buffer_append(&job->question, question);
    job->part_count = topic == NULL ? 0 : topic->per_node ? 1 : WORLD_SHARDS;
    for (size_t i = 0; i < job->part_count; i++) {
        job->parts[i] =
            (struct survey_part){.topic = topic,
                                 .question = buffer_view(&job->question),
                                 .state = alloc_zero(topic->state_bytes + 1),
                                 .out.cap = SURVEY_PART_BYTES_MAX};
    }
    list_push_back(&n->jobs, &job->node);
    return job;
}

static void free_job(struct job *job)
{
    for (size_t i = 0; i < job->part_count; i++) {
        if (job->parts[i].topic->release != NULL) {
            job->parts[i].topic->release(job->parts[i].state);
        }
        free(job->parts[i].state);
        buffer_done(&job->parts[i].out);
    }
    list_remove(&job->node);
    survey_tally_done(&job->tally);
    buffer_done(&job->question);
    free(job);
}

void survey_take_calls(struct world_node *n, struct shard *shard)
{
    struct list calls;
    struct list *node;

    list_init(&calls);
    shard_take_calls(shard, &calls);
    while ((node = list_pop_front(&calls)) != NULL) {
        struct call *call = list_entry(node, struct call, node);

        if (call->survey == NULL && call->body.len > 0) {
            call->deadline_ms = n->world->now_ms;
            list_push_back(strstr(call->backend->name, "on_subscribe") != NULL
                               ? &n->handler_calls
                               : &n->calls,
                           node);
        } else {
            add_job(n, call->survey, buffer_view(&call->body))->call = call;
        }
    }
}

void survey_receive(void *context, uint64_t peer, const struct peer_frame *f)
{
    struct world_node *n = context;
    const struct peer_survey *s = &f->survey;

    if (f->kind == PEER_SURVEY) {
        struct job *job = add_job(n, survey_topics_find(s->topic), s->json);

        job->peer = peer;
        job->number = s->number;
        return;
    }
    list_each(node, &n->jobs)
    {
        struct job *job = list_entry(node, struct job, node);

        if (job->call != NULL &&
            (job->number == s->number || s->outcome == PEER_OUTCOME_UNLINKED)) {
            survey_tally_take(&job->tally, peer, s->outcome, s->json);
        }
    }
}

static void ask_peers(struct world_node *n, struct job *job)
{
    static struct hub_asked asked[MEMBERSHIP_TABLE_MAX];
    uint64_t timeout_ms = job->call->survey->timeout_ms;
    size_t count;

    job->number = splitmix_next(&n->world->random);
    job->due_ms = n->world->now_ms + (timeout_ms > 0 ? timeout_ms : TIMEOUT_MS);
    count = hub_survey_ask(
        n->hub,
        &(struct peer_survey){.number = job->number,
                              .topic = bytes_text(job->call->survey->name),
                              .json = buffer_view(&job->question)},
        asked);
    survey_tally_add(&job->tally, n->identity, PEER_OUTCOME_AWAITED);
    for (size_t i = 0; i < count; i++) {
        survey_tally_add(&job->tally, asked[i].node, asked[i].outcome);
    }
    n->has_news = true;
}

static void give_part(struct world_node *n, struct job *job)
{
    CLEANUP(buffer_done) struct buffer merged = {.cap = SURVEY_PART_BYTES_MAX};
    struct peer_survey part = {.number = job->number,
                               .outcome = PEER_OUTCOME_RESPONDED};
    struct bytes parts[WORLD_SHARDS];
    size_t count = 0;

    for (size_t i = 0; i < job->part_count; i++) {
        parts[count] = buffer_view(&job->parts[i].out);
        count += parts[count].len > 0;
    }
    job->parts[0].topic->merge(
        buffer_view(&job->question), parts, count, &merged);
    part.json = buffer_view(&merged);
    survey_tally_take(&job->tally, n->identity, part.outcome, part.json);
    if (job->call == NULL) {
        hub_survey_respond(n->hub, job->peer, &part);
        n->has_news = true;
    }
}

/* True: it has ended. */
static bool work_on_survey(struct world_node *n, struct job *job)
{
    size_t shard = job->done_count;

    if (job->call != NULL && job->due_ms == 0) {
        ask_peers(n, job);
    }
    if (shard < job->part_count &&
        shard_survey(n->shards[shard].shard,
                     world_moment(n->world, n->index),
                     &job->parts[shard]) &&
        ++job->done_count == job->part_count) {
        give_part(n, job);
    }
    if (job->done_count < job->part_count || job->call == NULL) {
        return job->done_count == job->part_count;
    }
    if (!survey_tally_complete(&job->tally) && n->world->now_ms < job->due_ms) {
        return false;
    }
    check(survey_tally_write(&job->tally,
                             job->call->survey,
                             buffer_view(&job->question),
                             &job->call->answer));
    return true;
}

/* The world writes the number of copies to the call. */
static bool work_on_change(struct world_node *n, struct job *job)
{
    if (job->due_ms == 0 && n->disk.fault == DISK_GOOD) {
        job->due_ms = MOMENT_NEVER;
        world_node_keep(n);
        hub_copies_await(
            n->hub, world_moment(n->world, n->index), &job->call->copies);
        n->has_news = true;
    }
    return job->call->copies > 0;
}

static void return_call(struct world_node *n, const struct job *job)
{
    const struct world_watcher *watcher = &n->world->watcher;

    job->call->status = 200;
    world_shard_step(
        n->world,
        n,
        job->call->shard,
        &(struct shard_input){.kind = SHARD_INPUT_CALL, .call = job->call});
    if (job->part_count > 0) {
        watcher->surveyed(watcher->context, n->index, &job->tally);
    }
}

void survey_step(struct world_node *n)
{
    list_each_safe(node, &n->jobs)
    {
        struct job *job = list_entry(node, struct job, node);

        if (job->part_count > 0 ? work_on_survey(n, job)
                                : work_on_change(n, job)) {
            if (job->call != NULL) {
                return_call(n, job);
            }
            free_job(job);
        }
    }
}

void survey_end(struct world_node *n)
{
    list_each_safe(node, &n->jobs)
    {
        free_job(list_entry(node, struct job, node));
    }
}
