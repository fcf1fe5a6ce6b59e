/* SPDX-License-Identifier: Apache-2.0 */
/* Any text as a frame and as a body: what is let through keeps its limits, and
 * what a server answers to it is JSON. */
#include "base/check.h"
#include "base/cleanup.h"
#include "base/text.h"
#include "proto/appsync/answer.h"
#include "proto/appsync/client_msg.h"
#include "proto/appsync/filter.h"
#include "proto/json/json.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);

#define ANSWER_BYTES_MAX (1 << 24)

static void check_answers(const struct client_msg *msg, enum problem problem)
{
    struct buffer out;

    buffer_init(&out, ANSWER_BYTES_MAX);
    if (problem != PROBLEM_NONE) {
        answer_error(&out, "publish_error", msg->id, problem, NULL);
        check(json_valid(buffer_view(&out)));
        buffer_clear(&out);
        answer_http_error(&out, problem, NULL);
        check(json_valid(buffer_view(&out)));
    } else if (msg->id.len > 0 && msg->event_count > 0 &&
               client_msg_event_problem(msg->events[0]) == PROBLEM_NONE) {
        answer_data_begin(&out, msg->id);
        answer_data_suffix(&out, msg->events[0]);
        check(json_valid(buffer_view(&out)));
    }
    check(!out.overflowed);
    buffer_done(&out);
}

static void check_limits(const struct client_msg *msg, enum problem problem)
{
    check(msg->id.len <= CLIENT_MSG_ID_BYTES_MAX);
    if (problem != PROBLEM_NONE) {
        return;
    }
    check(msg->type != CLIENT_MSG_UNKNOWN);
    if (msg->type != CLIENT_MSG_PUBLISH) {
        return;
    }
    check(msg->event_count >= 1);
    check(msg->event_count <= CLIENT_MSG_EVENTS_MAX);
    for (size_t i = 0; i < msg->event_count; i++) {
        check(client_msg_problem_at(msg, i) ==
              client_msg_event_problem(msg->events[i]));
    }
    check(msg->idempotency.count == 0 ||
          msg->idempotency.count == msg->event_count);
    for (size_t i = 0; i < msg->idempotency.count; i++) {
        check(idempotency_key_valid(msg->idempotency.keys[i]));
    }
}

/* The parser passes a filter on as one whole object. The message itself serves
 * as an event for it. */
static void check_filter(const struct client_msg *msg, enum problem problem)
{
    CLEANUP(filter_event_done)
    struct filter_event event = {.content = msg->text};
    AUTO_FREE struct filter *filter = NULL;
    struct problem_words words;

    if (problem != PROBLEM_NONE || msg->options.filter.len == 0) {
        return;
    }
    check(json_valid(msg->options.filter));
    filter = filter_new(msg->options.filter, 0, &words);
    if (filter != NULL) {
        (void)filter_matches(filter, &event);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
    struct bytes text = bytes_of(data, len);
    struct client_msg msg;
    struct buffer scratch;
    enum problem problem;

    buffer_init(&scratch, len);
    if (text_utf8_valid(text)) {
        problem = client_msg_parse(text, CLIENT_MSG_EVENTS_MAX, &scratch, &msg);
        check((problem == PROBLEM_MESSAGE_NOT_JSON) == !json_valid(text));
        check_limits(&msg, problem);
        check_answers(&msg, problem);
        check_filter(&msg, problem);
    }

    problem =
        client_msg_parse_publish(text, CLIENT_MSG_EVENTS_MAX, &scratch, &msg);
    check((problem == PROBLEM_MESSAGE_NOT_JSON) == !json_valid(text));
    check_limits(&msg, problem);
    check_answers(&msg, problem);
    buffer_done(&scratch);
    return 0;
}
