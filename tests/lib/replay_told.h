/* SPDX-License-Identifier: Apache-2.0 */
/* What one that reads the log is told, in short, and what may become of the log
 * and of its socket meanwhile. */
#ifndef TESTS_LIB_REPLAY_TOLD_H
#define TESTS_LIB_REPLAY_TOLD_H

#include "proto/appsync/server_msg.h"
#include "tests/lib/replay_world.h"

#include <stdarg.h>

/* Read pages again, after a test had set pages_per_turn to 0. */
static inline void replay_go_on(struct shard_world *w)
{
    w->pages_per_turn = 2;
    shard_world_settle(w);
}

/* The shard hears of what replay_store has stored. */
static inline void replay_give(struct shard_world *w, struct batch *batch)
{
    shard_world_give(w, batch);
    shard_world_settle(w);
}

/* Its socket takes all that there is for it. */
static inline void replay_drain(struct shard_peer *p)
{
    shard_peer_allow(p, SIZE_MAX);
    shard_world_settle(p->world);
}

/* All that the lines say to one subscription, in short: "0-8 retention:2 11" is
 * events 0 to 8, a gap for that reason that missed two (no number: it was not
 * counted), and event 11; "ended" that it was unsubscribed. Other messages are
 * left out; what is none, as a close, stands there as it came. */
__attribute__((format(printf, 3, 4))) static inline void replay_tells(
    const char *lines, const char *id, const char *format, ...)
{
    struct bytes rest = bytes_text(lines);
    struct bytes line;
    struct buffer scratch;
    struct buffer told;
    struct server_msg msg;
    char expected[256];
    size_t run = 0; /* where its last number goes */
    int last = -2;
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(expected, sizeof(expected), format, arguments);
    va_end(arguments);
    buffer_init(&scratch, SHARD_PEER_BYTES_MAX);
    buffer_init(&told, SHARD_PEER_BYTES_MAX);
    while (bytes_split(&rest, '\n', &line)) {
        int number = -2;

        if (server_msg_parse(line, &scratch, &msg) != 0) {
            buffer_printf(&told, " %.*s", (int)line.len, line.data);
        } else if (!bytes_equal_text(msg.id, id)) {
            continue;
        } else if (msg.type == SERVER_MSG_GAP) {
            buffer_printf(&told, " %.*s", (int)msg.reason.len, msg.reason.data);
            if (msg.missed != SERVER_MSG_MISSED_UNKNOWN) {
                buffer_printf(&told, ":%d", (int)msg.missed);
            }
        } else if (msg.type == SERVER_MSG_UNSUBSCRIBE_SUCCESS) {
            buffer_text(&told, " ended");
        } else if (msg.type == SERVER_MSG_DATA) {
            number = atoi((const char *)msg.event.data + 1);
            if (number == last + 1) {
                told.len = run;
                buffer_printf(&told, "-%d", number);
            } else {
                buffer_printf(&told, " %d", number);
                run = told.len;
            }
        }
        last = number;
    }
    tap_equal_text(bytes_trim(buffer_view(&told)), expected);
    buffer_done(&scratch);
    buffer_done(&told);
}

/* The same of all that came to it since the last call. */
#define replay_is_told(peer, ...) \
    replay_tells(shard_peer_lines(peer), "s", __VA_ARGS__)

#endif
