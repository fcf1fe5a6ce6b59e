/* SPDX-License-Identifier: Apache-2.0 */
/* An HTTP request that waits for a survey (survey.h). The result is the topic's
 * merged object, with two more members:
 *
 *     "responded": ["0123456789abcdef", ...]
 *     "missing":   [{"node": "...", "reason": "dead", "message": "..."}, ...]
 *
 * doc/operate/monitoring.md lists the reasons. */
#ifndef NODE_SURVEY_SURVEY_ASK_H
#define NODE_SURVEY_SURVEY_ASK_H

#include "proto/appsync/problem.h"
#include "src/node/survey/survey.h"

struct client;

/* Turns a result into the response. It appends a JSON body to `out` and
 * returns PROBLEM_NONE, returns a problem for the client, or returns what
 * another survey_ask() returned, with `out` left empty. It may also respond
 * itself, with http_answer_finish(). */
typedef enum problem survey_ask_done(struct client *client,
                                     struct bytes question,
                                     struct bytes result,
                                     struct buffer *out);

/* Start a survey for the client's request; a route returns what this returns.
 * `question` is copied. `done` is not called if the client has left; NULL: the
 * result is the response. PROBLEM_BUSY: too many surveys are running. */
enum problem survey_ask(struct client *client,
                        const struct survey_topic *topic,
                        struct bytes question,
                        survey_ask_done *done);

/* The same, but `done` gets a copy of `kept` in place of the question. It
 * carries a request's state through several surveys, and stays on this node. */
enum problem survey_ask_keeping(struct client *client,
                                const struct survey_topic *topic,
                                struct bytes question,
                                struct bytes kept,
                                survey_ask_done *done);

#endif
