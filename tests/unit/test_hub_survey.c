/* SPDX-License-Identifier: Apache-2.0 */
/* Surveys over links: who is asked, and why the others are not. */
#include "tests/lib/hub_world.h"

#define LARGE ((size_t)240 << 10)

static struct world w;

static struct heard {
    size_t count;
    uint64_t from;
    enum peer_kind kind;
    uint64_t number;
    enum peer_outcome outcome;
    bool about_topic;
    size_t len;
} heard[NODES_MAX];

static void on_survey(void *node, uint64_t from, const struct peer_frame *f)
{
    struct heard *h = &heard[(struct node *)node - w.nodes];

    *h = (struct heard){h->count + 1,
                        from,
                        f->kind,
                        f->survey.number,
                        f->survey.outcome,
                        bytes_equal_text(f->survey.topic, "topic"),
                        f->survey.json.len};
}

static void begin_three(void)
{
    memset(heard, 0, sizeof(heard));
    begin(&w, 3);
    for (size_t i = 0; i < 3; i++) {
        hub_free(w.nodes[i].hub);
        w.nodes[i].on_survey = on_survey;
        start(&w, i, id(i), secret, i > 0);
    }
    join(&w);
}

static enum peer_outcome ask(size_t node)
{
    const struct peer_survey survey = {
        .number = 7, .topic = bytes_text("topic"), .json = bytes_text("{}")};
    struct hub_asked asked[MEMBERSHIP_TABLE_MAX];

    tap_equal(hub_survey_ask(w.nodes[0].hub, &survey, asked), 2);
    tap_check(asked[0].node == id(node) || asked[1].node == id(node));
    return asked[asked[1].node == id(node)].outcome;
}

TAP_CASE(a_question_reaches_a_peer_and_its_part_returns)
{
    static uint8_t large[LARGE];

    begin_three();
    tap_equal(ask(1), PEER_OUTCOME_AWAITED);
    run(&w);
    tap_check(heard[1].count == 1 && heard[1].from == id(0));
    tap_check(heard[1].kind == PEER_SURVEY && heard[1].about_topic);
    hub_survey_respond(w.nodes[1].hub,
                       id(0),
                       &(struct peer_survey){.number = heard[1].number,
                                             .json = bytes_of(large, LARGE)});
    run(&w);
    tap_check(heard[0].count == 1 && heard[0].from == id(1));
    tap_check(heard[0].kind == PEER_PART && heard[0].number == 7);
    tap_equal(heard[0].outcome, PEER_OUTCOME_RESPONDED);
    tap_equal(heard[0].len, LARGE);
    end(&w);
}

TAP_CASE(an_unknown_outcome_is_a_failure)
{
    begin_three();
    hub_survey_respond(w.nodes[1].hub,
                       id(0),
                       &(struct peer_survey){.outcome = PEER_OUTCOME_AWAITED});
    run(&w);
    tap_equal(heard[0].outcome, PEER_OUTCOME_FAILED);
    end(&w);
}

TAP_CASE(a_dead_node_and_one_that_has_left_are_named)
{
    begin_three();
    w.nodes[1].deaf = true;
    pass(&w, 60000);
    tap_equal(ask(1), PEER_OUTCOME_DEAD);
    step(&w, 2, &(struct hub_input){.kind = HUB_INPUT_LEAVE});
    pass(&w, 2000);
    tap_equal(ask(2), PEER_OUTCOME_LEFT);
    end(&w);
}

TAP_CASE(the_end_of_a_link_stands_for_the_parts_that_it_would_have_brought)
{
    begin_three();
    tap_equal(ask(1), PEER_OUTCOME_AWAITED);
    w.nodes[1].deaf = true;
    pass(&w, 60000);
    tap_check(heard[0].from == id(1) && heard[0].kind == PEER_PART);
    tap_equal(heard[0].outcome, PEER_OUTCOME_UNLINKED);
    end(&w);
}

TAP_CASE(parts_for_a_peer_that_does_not_read_are_bounded)
{
    static uint8_t large[LARGE];

    begin_three();
    for (size_t i = 0; i < 100; i++) {
        hub_survey_respond(
            w.nodes[0].hub,
            id(1),
            &(struct peer_survey){.json = bytes_of(large, LARGE)});
    }
    tap_equal(ask(1), PEER_OUTCOME_BUSY);
    run(&w);
    tap_check(heard[1].count > 0 && heard[1].count < 100);
    tap_equal(ask(1), PEER_OUTCOME_AWAITED);
    end(&w);
}

TAP_MAIN()
