/* SPDX-License-Identifier: Apache-2.0 */
/* Standard output of `weir sub`: lines gathered and written at once, without
 * being deaf to signals or to a reader that went away while the output is
 * stuck. */
#ifndef CLI_COMMAND_SUB_OUTPUT_H
#define CLI_COMMAND_SUB_OUTPUT_H

#include "base/buffer.h"
#include "base/rc.h"
#include "proto/appsync/server_msg.h"

#define SUB_OUTPUT_GATHER_BYTES 65536

struct sub_output {
    int fd;
    int signal_fd; /* readable when the process is asked to end */
    bool raw;      /* events only */
    bool batch;    /* a line for each message */
    struct buffer lines;
};

/* Both descriptors stay the caller's. Not raw. */
void sub_output_init(struct sub_output *o, int fd, int signal_fd);
void sub_output_done(struct sub_output *o);

/* Append {"channel":..,"event":..,"time":..,"identifier":..,"cursor":..} of a
 * data frame on a line of its own, or of a raw output the event alone. Line
 * breaks in the event, which can only be white space, become blanks. What a
 * server did not send is null. The last event of a stream also has "end":true.
 * With `batch`, the line is a batch of one event, for servers that send no
 * batches. RC_MALFORMED: the event is not JSON; nothing is appended. */
int sub_output_event(struct sub_output *o,
                     struct bytes channel,
                     const struct server_msg *msg);

/* Append the events of a batch: as one line with
 * {"channel":..,"events":[..],"cursor":..}, or of a raw output a line each. */
void sub_output_batch(struct sub_output *o,
                      struct bytes channel,
                      const struct server_msg *msg);

/* Report a gap or an error on standard error. */
void sub_output_gap(const struct server_msg *msg, struct bytes channel);
void sub_output_error(const struct server_msg *msg, const char *what);

/* Write all that is gathered. RC_CLOSED: the reader went away. RC_EXPIRED: a
 * signal came while the output was stuck. RC_IO: see errno. */
int sub_output_flush(struct sub_output *o);

#endif
