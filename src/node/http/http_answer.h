/* SPDX-License-Identifier: Apache-2.0 */
/* What all answers over HTTP have in common: when they were made, who may keep
 * them, which pages may read them, what becomes of the connection
 * (tests/http-conformance.md).
 *
 * A request is answered once. After that the connection is idle again, or
 * closes, and what the request said is no longer to be looked at. */
#ifndef NODE_HTTP_HTTP_ANSWER_H
#define NODE_HTTP_HTTP_ANSWER_H

#include "base/buffer.h"
#include "base/moment.h"
#include "proto/appsync/problem.h"

struct client;

/* For whatever depends on a key or changes: a cache in front of weir does not
 * know that x-api-key is a credential. */
#define HTTP_ANSWER_CACHE_NOT "no-store"

/* Begin an answer to the client's request, which may not have come wholly:
 * status, Date, Cache-Control, Connection where it must be told, and what lets
 * a page of another origin read it. Further fields are appended to what is
 * returned; then http_answer_end(). `cache` is a constant, and is not checked.
 */
struct buffer *http_answer_begin(struct client *client,
                                 struct moment now,
                                 int status,
                                 const char *cache);

/* End the answer with its body, or for HEAD with its length alone; then be
 * ready for the next request, or close. */
void http_answer_end(struct client *client,
                     struct moment now,
                     struct bytes body);

/* Whether the request asks on a condition that does not hold (RFC 9110, 13); it
 * is answered then, by 304 or 412. To be asked before an answer of 200. */
bool http_answer_condition(struct client *client, struct moment now);

/* A whole answer, which no cache keeps; 200 on the request's conditions. With
 * an empty body it has no content type, which is a constant too. */
void http_answer(struct client *client,
                 struct moment now,
                 int status,
                 const char *content_type,
                 struct bytes body);

/* The same with status 200 and JSON. Returns PROBLEM_NONE, for a route to
 * return in turn. */
enum problem http_answer_json(struct client *client,
                              struct moment now,
                              struct bytes body);

/* Answer what is wrong, with the problem's status and its name for HTTP
 * (problem.h). `words`: in place of the problem's, or NULL.
 * `allow`: the methods of the path, for PROBLEM_METHOD; NULL otherwise. */
void http_answer_problem(struct client *client,
                         struct moment now,
                         enum problem problem,
                         const struct problem_words *words,
                         const char *allow);

/* The same with a formatted message, which is cut if it is too long. Returns
 * PROBLEM_NONE, as a route does that has responded. */
enum problem http_answer_refuse(struct client *client,
                                enum problem problem,
                                const char *format,
                                ...) __attribute__((format(printf, 3, 4)));

/* To OPTIONS: what may be asked at the path (NULL: there is none), and what a
 * page of another origin may send. */
void http_answer_options(struct client *client,
                         struct moment now,
                         const char *allow);

/* A request that cannot be read cannot be skipped either: answer and close.
 * `reason` is a sentence for who wrote the client. */
void http_answer_fault(struct client *client,
                       struct moment now,
                       int status,
                       const char *reason);

/* Answer a request that had to wait with `json`, or with what is wrong instead
 * (http_answer_problem()). Its parser is given back when the client has sent no
 * other ahead. */
void http_answer_finish(struct client *client,
                        struct moment now,
                        enum problem problem,
                        const struct problem_words *words,
                        struct bytes json);

/* The node stops: no more is answered, but no answer is cut short. */
void http_answer_leave(struct client *client, struct moment now);

/* Say "100 Continue" to one who waits for that. */
void http_answer_continue(struct client *client);

/* The request waits for its answer, and needs its body no more. */
void http_answer_later(struct client *client);

/* After an answer that was written by hand: the next request, or the end. */
void http_answer_done(struct client *c, struct moment now);

/* What AWS's message for the problem leaves out; "": nothing. */
const char *http_answer_hint(const struct client *c, enum problem problem);

#endif
