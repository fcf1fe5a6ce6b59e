/* SPDX-License-Identifier: Apache-2.0 */
/* Opens and closes *readers*: the subscriptions of WebSockets, event streams
 * and history requests. A route parses its input into a request, and takes it
 * through these steps:
 *
 * 1. reader_check(), once the client is authorized. The route then applies its
 *    limits, and asks onSubscribe.
 * 2. reader_find() finds the start in the log.
 * 3. reader_open() makes the subscription. Its format's `begun` confirms it,
 *    before the reader gets any other message.
 *
 * The start of `last` may need a backward search of the log. The confirmation
 * then waits until the replay calls reader_found().
 *
 * A new option needs its parser, a line in reader_open(), and the code that
 * uses it. The test of pairs tries it with every other option. */
#ifndef NODE_READER_READER_H
#define NODE_READER_READER_H

#include "proto/key/rights.h"
#include "src/node/replay/replay_find.h"

#include <stdlib.h>

struct authorization;
struct client_msg;
struct grant;
struct replay_page;
struct referral;

/* What it points to is borrowed, except for `filter`. */
struct reader_request {
    struct client *client;
    const struct format *format;
    struct bytes id; /* see subscription_new() */
    const struct channel_name *patterns;
    const struct grant *const *grants; /* one for each pattern */
    size_t pattern_count;
    const struct replay_request *begin;
    const struct reader_options *options;
    struct bytes presence; /* the wish of presence_enter() */

    /* Only for a WebSocket. `resumes` is set if the client has no cursors, so
     * that the node keeps its position (resume.h). */
    const struct client_msg *msg;
    const struct authorization *resumes;

    /* Only for history. With `before_count`, the reader gets the last events
     * that the cursor of `begin` covers (replay_find_before()). */
    uint64_t before_count;
    size_t before_bytes;
    bool asks_older; /* see `older` in struct format */

    /* Called when the subscription exists and nothing can refuse it, before it
     * is sent anything. It returns `further` for access_admit(). */
    const struct lease_further *(*accept)(const struct reader_request *request,
                                          struct subscription *s);
    void *context; /* for `accept` */

    struct filter *filter; /* set by reader_check(); may be NULL */
};

static inline void reader_request_done(struct reader_request *request)
{
    free(request->filter);
}

/* Whether this node serves the patterns with these options. If not, the
 * refusal is recorded, and the words of the zeroed `ret` may explain it:
 * PROBLEM_UNTIL_WILDCARD, PROBLEM_WRONG_CELL, PROBLEM_READER_MALFORMED or
 * PROBLEM_KEEP_BEFORE. */
enum problem reader_check(struct reader_request *request,
                          enum right right,
                          struct referral *ret);

/* The errors are those of replay_find_scoped(). */
enum problem reader_find(const struct reader_request *request,
                         struct replay_start *ret);

/* The errors are those of presence_enter(), and leave nothing behind. */
enum problem reader_open(struct reader_request *request,
                         struct replay_start *start);

/* The `found` of every reader's format. */
bool reader_found(struct subscription *s, const struct replay_page *page);

/* The client unsubscribes. If the reader is not yet confirmed, it is now. */
void reader_cancel(struct subscription *s);

/* The last call of a format's `dropped`. */
void reader_close(struct subscription *s);

#endif
