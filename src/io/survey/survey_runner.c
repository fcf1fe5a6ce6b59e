/* SPDX-License-Identifier: Apache-2.0 */
/* A job lives until it has responded and all of its tasks are back, so a stuck
 * shard makes the node busy instead of making it grow. */
#include "src/io/survey/survey_runner.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/container/share.h"
#include "base/larger.h"
#include "src/node/api/survey_topics.h"
#include "src/node/common/call.h"
#include "src/node/survey/survey_tally.h"

#include <sodium.h>
#include <stdlib.h>

/* Of each topic, so that polls which wait for a frozen peer leave room for an
 * admin's close and a health check. As many again run for this node's peers.
 * Users who may erase or recheck start surveys too, so each has a share. */
#define JOBS_MAX 32

/* Commands wait ten seconds, and `weir explain` needs two surveys. */
#define TIMEOUT_MS 4000

struct survey_job {
    struct list node;
    const struct survey_topic *topic;
    struct buffer question;
    uint64_t number;
    uint64_t peer; /* that asks; 0: a client of this node */
    uint32_t user; /* of that client; see share_user() */

    struct survey_task *tasks;
    size_t task_count;
    size_t tasks_out;

    struct call *call; /* NULL: a peer asks, or the client has its response */
    uint64_t due_ms;
    bool members_known;
    struct survey_tally tally;
};

static void free_job(struct survey_job *job)
{
    for (size_t i = 0; i < job->task_count; i++) {
        struct survey_part *part = &job->tasks[i].part;

        if (job->topic->release != NULL) {
            job->topic->release(part->state);
        }
        free(part->state);
        buffer_done(&part->out);
    }
    list_remove(&job->node);
    survey_tally_done(&job->tally);
    buffer_done(&job->question);
    free(job->tasks);
    free(job);
}

static void return_call(struct survey_runner *r, struct call *call, int status)
{
    call->status = status;
    mailbox_post(r->options.shards[call->shard],
                 &(struct mail){.kind = MAIL_CALL, .content = call},
                 1);
}

/* Respond to the client if it is time, and free a job that has ended. */
static void advance(struct survey_runner *r, struct survey_job *job)
{
    if (job->call != NULL &&
        (uv_now(r->timer.loop) >= job->due_ms ||
         (job->members_known && survey_tally_complete(&job->tally)))) {
        bool fits = survey_tally_write(&job->tally,
                                       job->topic,
                                       buffer_view(&job->question),
                                       &job->call->answer);

        /* Without the members, the result would hide the missing nodes. */
        return_call(r, job->call, !job->members_known ? 429 : fits ? 200 : 500);
        job->call = NULL;
        survey_tally_done(&job->tally);
    }
    if (job->call == NULL && job->tasks_out == 0) {
        free_job(job);
    }
}

static void on_timer(uv_timer_t *timer)
{
    struct survey_runner *r = timer->data;
    uint64_t now_ms = uv_now(timer->loop);
    uint64_t next_ms = MOMENT_NEVER;

    list_each_safe(node, &r->jobs)
    {
        struct survey_job *job = list_entry(node, struct survey_job, node);

        if (job->call != NULL && job->due_ms > now_ms) {
            next_ms = smaller(next_ms, job->due_ms);
        } else {
            advance(r, job);
        }
    }
    if (next_ms != MOMENT_NEVER) {
        (void)uv_timer_start(timer, on_timer, next_ms - now_ms, 0);
    }
}

static bool is_full(const struct survey_runner *r,
                    const struct survey_topic *topic,
                    bool for_peers,
                    uint32_t user)
{
    size_t count = 0;
    size_t own = 0;

    list_each(node, &r->jobs)
    {
        const struct survey_job *job =
            list_entry(node, struct survey_job, node);

        count += job->topic == topic && (job->peer != 0) == for_peers;
        own += job->topic == topic && user != 0 && job->user == user;
    }
    return !share_allows(own, count + 1, JOBS_MAX);
}

static struct survey_job *start_job(struct survey_runner *r,
                                    const struct survey_topic *topic,
                                    struct bytes question)
{
    struct survey_job *job = alloc_zero(sizeof(*job));

    job->topic = topic;
    buffer_init(&job->question, SURVEY_QUESTION_BYTES_MAX);
    buffer_append(&job->question, question);
    list_push_back(&r->jobs, &job->node);
    if (r->stopping) {
        return job;
    }
    job->task_count = topic->per_node ? 1 : r->options.shard_count;
    job->tasks_out = job->task_count;
    job->tasks = alloc_array_zero(job->task_count, sizeof(*job->tasks));
    for (size_t i = 0; i < job->task_count; i++) {
        struct survey_task *task = &job->tasks[i];

        task->job = job;
        task->part.topic = topic;
        task->part.question = buffer_view(&job->question);
        task->part.state = alloc_zero(larger(topic->state_bytes, 1));
        buffer_init(&task->part.out, SURVEY_PART_BYTES_MAX);
        mailbox_post(r->options.shards[i],
                     &(struct mail){.kind = MAIL_TASK, .content = task},
                     1);
    }
    return job;
}

static void post_to_cluster(struct survey_runner *r,
                            enum survey_mail_kind kind,
                            uint64_t node,
                            const struct peer_survey *survey)
{
    struct mail mail = survey_mail_new(kind, node, survey);

    mailbox_post(r->options.cluster, &mail, 1);
}

void survey_runner_call(struct survey_runner *r, struct call *call)
{
    uint64_t timeout_ms =
        call->survey->timeout_ms > 0 ? call->survey->timeout_ms : TIMEOUT_MS;
    struct survey_job *job;

    if (is_full(r, call->survey, false, call->user)) {
        return_call(r, call, 429);
        return;
    }
    job = start_job(r, call->survey, buffer_view(&call->body));
    job->number = ++r->number;
    job->call = call;
    job->user = call->user;
    uv_update_time(r->timer.loop);
    job->due_ms = uv_now(r->timer.loop) + timeout_ms;
    job->members_known = r->options.cluster == NULL;
    survey_tally_add(&job->tally,
                     r->options.node,
                     r->stopping ? PEER_OUTCOME_STOPPING
                                 : PEER_OUTCOME_AWAITED);
    if (!job->members_known) {
        post_to_cluster(
            r,
            SURVEY_MAIL_ASK,
            0,
            &(struct peer_survey){.number = job->number,
                                  .topic = bytes_text(job->topic->name),
                                  .json = buffer_view(&job->question)});
    }
    if (!uv_is_active((uv_handle_t *)&r->timer) ||
        uv_timer_get_due_in(&r->timer) > timeout_ms) {
        (void)uv_timer_start(&r->timer, on_timer, timeout_ms, 0);
    }
    advance(r, job);
}

/* False: a part is too large or malformed. */
static bool merge_tasks(const struct survey_job *job, struct buffer *out)
{
    struct bytes *parts = alloc_array_zero(job->task_count, sizeof(*parts));
    size_t count = 0;
    bool good = true;

    for (size_t i = 0; i < job->task_count; i++) {
        const struct buffer *part = &job->tasks[i].part.out;

        good = good && !part->overflowed;
        if (part->len > 0) {
            parts[count++] = buffer_view(part);
            good = good && survey_is_object(buffer_view(part));
        }
    }
    if (good) {
        job->topic->merge(buffer_view(&job->question), parts, count, out);
    }
    free(parts);
    return good && !out->overflowed;
}

/* This node's part goes to whoever asked. */
static void give_part(struct survey_runner *r,
                      struct survey_job *job,
                      const struct peer_survey *part)
{
    if (job->peer != 0) {
        post_to_cluster(r, SURVEY_MAIL_PART, job->peer, part);
    }
    survey_tally_take(&job->tally, r->options.node, part->outcome, part->json);
    advance(r, job);
}

static void take_task(struct survey_runner *r, const struct survey_task *task)
{
    struct survey_job *job = task->job;
    struct peer_survey part = {.number = job->number,
                               .outcome = PEER_OUTCOME_FAILED};
    CLEANUP(buffer_done) struct buffer merged = {.cap = SURVEY_PART_BYTES_MAX};

    if (--job->tasks_out > 0) {
        return;
    }
    if (merge_tasks(job, &merged)) {
        part.outcome = PEER_OUTCOME_RESPONDED;
        part.json = buffer_view(&merged);
    }
    give_part(r, job, &part);
}

static void take_question(struct survey_runner *r,
                          const struct survey_mail *mail)
{
    const struct survey_topic *topic = survey_topics_find(mail->survey.topic);
    struct bytes question = mail->survey.json;
    struct peer_survey refusal = {.number = mail->survey.number};

    atomic_fetch_sub(&r->inbox.questions, 1);
    if (topic == NULL) {
        refusal.outcome = PEER_OUTCOME_UNSUPPORTED;
    } else if (question.len > SURVEY_QUESTION_BYTES_MAX ||
               !survey_is_object(question)) {
        refusal.outcome = PEER_OUTCOME_FAILED;
    } else if (r->stopping) {
        refusal.outcome = PEER_OUTCOME_STOPPING;
    } else if (is_full(r, topic, true, 0)) {
        refusal.outcome = PEER_OUTCOME_BUSY;
    } else {
        struct survey_job *job = start_job(r, topic, question);

        job->number = mail->survey.number;
        job->peer = mail->node;
        return;
    }
    post_to_cluster(r, SURVEY_MAIL_PART, mail->node, &refusal);
}

/* A response to a survey that has timed out finds no job. The end of a link
 * concerns all. */
static void take_response(struct survey_runner *r,
                          const struct survey_mail *mail)
{
    bool all = mail->survey.outcome == PEER_OUTCOME_UNLINKED;

    list_each_safe(node, &r->jobs)
    {
        struct survey_job *job = list_entry(node, struct survey_job, node);

        if (job->call == NULL || (!all && job->number != mail->survey.number)) {
            continue;
        }
        for (size_t i = 0; i < mail->member_count; i++) {
            survey_tally_add(
                &job->tally, mail->members[i].node, mail->members[i].outcome);
        }
        if (mail->kind == SURVEY_MAIL_MEMBERS) {
            job->members_known = true;
        } else {
            survey_tally_take(&job->tally,
                              mail->node,
                              mail->survey.outcome,
                              mail->survey.json);
        }
        advance(r, job);
    }
}

void survey_runner_take(struct survey_runner *r, const struct mail *mail)
{
    struct survey_mail *survey = mail->content;

    if (mail->kind == MAIL_TASK) {
        take_task(r, mail->content);
        return;
    }
    if (survey->kind == SURVEY_MAIL_ASK) {
        take_question(r, survey);
    } else {
        take_response(r, survey);
    }
    free(survey);
}

void survey_runner_init(struct survey_runner *r,
                        uv_loop_t *loop,
                        struct mailbox *mailbox)
{
    *r = (struct survey_runner){.inbox.mailbox = mailbox};
    list_init(&r->jobs);
    (void)uv_timer_init(loop, &r->timer);
    r->timer.data = r;
    /* A late part for an earlier process must not match. */
    randombytes_buf(&r->number, sizeof(r->number));
}

void survey_runner_stop(struct survey_runner *r)
{
    if (r->stopping) {
        return;
    }
    r->stopping = true;
    list_each_safe(node, &r->jobs)
    {
        struct survey_job *job = list_entry(node, struct survey_job, node);

        if (job->tasks_out > 0) {
            give_part(r,
                      job,
                      &(struct peer_survey){.number = job->number,
                                            .outcome = PEER_OUTCOME_STOPPING});
        }
    }
}

void survey_runner_close(struct survey_runner *r)
{
    uv_close((uv_handle_t *)&r->timer, NULL);
}

void survey_runner_done(struct survey_runner *r)
{
    survey_mail_drop(r->inbox.mailbox);
    list_each_safe(node, &r->jobs)
    {
        free_job(list_entry(node, struct survey_job, node));
    }
}
