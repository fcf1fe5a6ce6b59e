/* SPDX-License-Identifier: Apache-2.0 */
/* The bounds of surveys, their order in a shard, and their end when the node
 * stops. The test plays the threads of the shard and the cluster. */
#include "src/io/survey/survey_runner.h"

#include "src/node/common/call.h"
#include "src/node/monitor/inspect/connection_close.h"
#include "src/node/monitor/inspect/connection_list.h"
#include "tests/lib/shard_world.h"

#include <stdlib.h>

#define BOUND 32
#define PEER 2

static uv_loop_t loop;
static struct mailbox main_box, shard_box, cluster_box;
static struct mailbox *const shards[] = {&shard_box};
static struct mailbox *const boxes[] = {&main_box, &shard_box, &cluster_box};
static struct survey_runner runner;
static struct call_table calls;

static void leave_mail(void *context)
{
    (void)context;
}

static void begin(struct mailbox *cluster)
{
    tap_equal(uv_loop_init(&loop), 0);
    for (size_t i = 0; i < 3; i++) {
        tap_equal(mailbox_init(boxes[i], &loop, leave_mail, NULL), 0);
    }
    call_table_init(&calls, 0);
    survey_runner_init(&runner, &loop, &main_box);
    runner.options = (struct survey_runner_options){1, shards, 1, cluster};
}

static void end(void)
{
    survey_runner_close(&runner);
    for (size_t i = 0; i < 3; i++) {
        mailbox_close(boxes[i]);
    }
    uv_run(&loop, UV_RUN_DEFAULT);
    survey_runner_done(&runner);
    survey_mail_drop(&cluster_box);
    for (size_t i = 0; i < 3; i++) {
        mailbox_done(boxes[i]);
    }
    call_table_done(&calls);
    tap_equal(uv_loop_close(&loop), 0);
}

/* Its status is 0 while the survey runs. */
static struct call *user_asks(uint32_t user, const struct survey_topic *topic)
{
    struct call *call = call_new(&calls, NULL, NULL, NULL);

    call->user = user;
    call->survey = topic;
    buffer_text(&call->body, "{}");
    survey_runner_call(&runner, call);
    return call;
}

static struct call *client_asks(const struct survey_topic *topic)
{
    return user_asks(0, topic);
}

static void peer_asks(const struct survey_topic *topic)
{
    struct peer_survey survey = {.topic = bytes_text(topic->name),
                                 .json = bytes_text("{}")};
    struct mail mail = survey_mail_new(SURVEY_MAIL_ASK, PEER, &survey);

    survey_runner_take(&runner, &mail);
}

static enum peer_outcome peer_hears(void)
{
    enum peer_outcome outcome = PEER_OUTCOME_AWAITED;
    const struct mail *mail;
    size_t count = mailbox_take(&cluster_box, &mail);

    tap_check(count <= 1);
    if (count == 1) {
        outcome = ((struct survey_mail *)mail->content)->survey.outcome;
        free(mail->content);
    }
    return outcome;
}

TAP_CASE(each_topic_has_its_own_bound_for_clients)
{
    begin(NULL);
    for (int i = 0; i < BOUND; i++) {
        tap_equal(client_asks(&connection_list_topic)->status, 0);
    }
    tap_equal(client_asks(&connection_list_topic)->status, 429);
    tap_equal(client_asks(&connection_close_topic)->status, 0);
    end();
}

TAP_CASE(one_user_leaves_room_for_the_survey_of_another)
{
    enum { EVE = 1, BOB = 3 };

    begin(NULL);
    for (int i = 0; i < BOUND - 1; i++) {
        tap_equal(user_asks(EVE, &connection_list_topic)->status, 0);
    }
    tap_equal(user_asks(EVE, &connection_list_topic)->status, 429);
    tap_equal(user_asks(EVE, &connection_close_topic)->status, 0);
    tap_equal(user_asks(BOB, &connection_list_topic)->status, 0);
    end();
}

TAP_CASE(each_topic_has_its_own_bound_for_peers)
{
    begin(&cluster_box);
    for (int i = 0; i < BOUND; i++) {
        peer_asks(&connection_list_topic);
    }
    tap_equal(peer_hears(), PEER_OUTCOME_AWAITED);
    peer_asks(&connection_list_topic);
    tap_equal(peer_hears(), PEER_OUTCOME_BUSY);
    peer_asks(&connection_close_topic);
    tap_equal(peer_hears(), PEER_OUTCOME_AWAITED);
    end();
}

TAP_CASE(a_client_does_not_wait_for_a_shard_that_has_ended)
{
    struct call *call;

    begin(NULL);
    call = client_asks(&connection_list_topic);
    survey_runner_stop(&runner);
    tap_equal(call->status, 200);
    tap_check(bytes_contain_text(buffer_view(&call->answer), "\"stopping\""));
    end();
}

TAP_CASE(a_peer_does_not_wait_for_a_shard_that_has_ended)
{
    begin(&cluster_box);
    peer_asks(&connection_list_topic);
    survey_runner_stop(&runner);
    survey_runner_stop(&runner);
    tap_equal(peer_hears(), PEER_OUTCOME_STOPPING);
    end();
}

/* Play the cluster's thread for the question that was posted to it. */
static void link_takes_question(void)
{
    const struct mail *mail;
    struct survey_mail *asked;

    tap_equal(mailbox_take(&cluster_box, &mail), 1);
    asked = mail->content;
    asked->kind = SURVEY_MAIL_MEMBERS;
    asked->members[asked->member_count++] =
        (struct hub_asked){PEER, PEER_OUTCOME_AWAITED};
    survey_runner_take(&runner, mail);
}

TAP_CASE(no_survey_waits_for_a_peer_whose_link_has_ended)
{
    struct peer_survey lost = {.outcome = PEER_OUTCOME_UNLINKED};
    struct mail mail = survey_mail_new(SURVEY_MAIL_PART, PEER, &lost);
    struct call *asked[2];

    begin(&cluster_box);
    survey_runner_stop(&runner); /* so that only the peer is awaited */
    for (size_t i = 0; i < 2; i++) {
        asked[i] = client_asks(&connection_list_topic);
        link_takes_question();
        tap_equal(asked[i]->status, 0);
    }
    survey_runner_take(&runner, &mail);
    for (size_t i = 0; i < 2; i++) {
        tap_equal(asked[i]->status, 200);
        tap_check(
            bytes_contain_text(buffer_view(&asked[i]->answer), "\"unlinked\""));
    }
    end();
}

static char steps[16];

/* It takes two steps, and writes its question for each. */
static bool step(struct shard *shard, struct survey_part *part)
{
    bool again = strchr(steps, part->question.data[0]) != NULL;

    (void)shard;
    steps[strlen(steps)] = (char)part->question.data[0];
    return again;
}

SHARD_CASE(topics_take_turns_and_the_surveys_of_one_run_in_order)
{
    static const struct survey_topic busy = {.step = step};
    static const struct survey_topic rare = {.step = step};
    struct survey_task tasks[4] = {0};
    struct survey_task_queue queue = {0};
    const struct mail *mail;

    begin(NULL);
    list_init(&queue.tasks);
    for (size_t i = 0; i < 4; i++) {
        tasks[i].part.topic = i < 3 ? &busy : &rare;
        tasks[i].part.question = bytes_of(&"abcX"[i], 1);
        survey_task_add(&queue, &tasks[i]);
    }
    while (survey_task_waits(&queue)) {
        survey_task_work(&queue, w->shard, w->now, &main_box);
    }
    tap_equal_text(bytes_text(steps), "aXaXbbcc");
    tap_equal(mailbox_take(&main_box, &mail), 4);
    end();
}

TAP_CASE(a_short_timeout_does_not_wait_for_an_earlier_long_one)
{
    struct survey_topic slow = connection_list_topic;
    struct survey_topic fast = connection_list_topic;
    struct call *first;
    struct call *second;

    slow.timeout_ms = 240000;
    fast.timeout_ms = 1;
    begin(NULL);
    first = client_asks(&slow);
    second = client_asks(&fast);
    while (second->status == 0) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    tap_check(second->status == 200 && first->status == 0);
    tap_check(uv_is_active((uv_handle_t *)&runner.timer));
    end();
}

TAP_MAIN()
