/* SPDX-License-Identifier: Apache-2.0 */
/* The subscriptions of `weir sub`, over one WebSocket. */
#ifndef CLI_COMMAND_SUB_H
#define CLI_COMMAND_SUB_H

#include "src/cli/command/sub_begin.h"

struct sub_settings {
    char begin[SUB_BEGIN_BYTES_MAX]; /* what the first subscribe asks for */
    uint64_t count;                  /* events to print; UINT64_MAX: no end */
    struct bytes filter_text;        /* empty: no filter */
    uint64_t interval_ms;            /* 0: none */
    bool follow;                     /* go on after the replay */
    bool until_end;
    bool batch;
    bool confirm;
    bool reconnect;
    bool raw;
};

/* Subscribes to the channels among the operands. Returns the exit status. */
int sub_run(const struct options *o, const struct sub_settings *settings);

#endif
