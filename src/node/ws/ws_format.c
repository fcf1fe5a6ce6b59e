/* SPDX-License-Identifier: Apache-2.0 */
/* Who asked for no cursors would not understand a gap: its connection is
 * closed, so that it comes back. */
#include "src/node/ws/ws_format.h"

#include "base/check.h"
#include "proto/appsync/answer.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/confirm.h"
#include "src/node/fanout/delivery_pause.h"
#include "src/node/fanout/subscriber.h"
#include "src/node/presence/connection_record.h"
#include "src/node/presence/presence.h"
#include "src/node/reader/reader.h"
#include "src/node/replay/replay.h"
#include "src/node/replay/replay_cursor.h"
#include "src/node/resume/resume.h"
#include "src/node/resume/resume_id.h"
#include "src/node/resume/resume_session.h"
#include "src/node/stream/stream_end.h"
#include "src/node/ws/ws_end.h"
#include "src/node/ws/ws_output.h"

#include <string.h>

static void print_plain(struct buffer *out, const struct answer_event *event)
{
    answer_data_suffix(out, event->content);
}

void ws_format_add_options(const struct subscription *s, struct buffer *text)
{
    if (subscription_filter(s) != NULL) {
        answer_add_member(text, "filter", bytes_text("true"));
    }
    if (subscription_asked_ms(s) > 0) {
        answer_add_interval(text, subscription_interval_ms(s));
    }
}

static void begun(struct subscription *s,
                  const struct vector *at,
                  const struct vector *snapshot)
{
    struct client *c = s->client;
    struct buffer *text = ws_output_begin(c);
    struct bytes present = presence_greeting(s);

    if (s->format->cursors) {
        struct cursor cursor;

        answer_subscribed(
            text, subscription_id(s), replay_cursor(s, at, snapshot, &cursor));
    } else {
        answer_success(text, "subscribe_success", subscription_id(s));
    }
    if (present.len > 0) {
        answer_add_member(text, "presence", present);
    }
    ws_format_add_options(s, text);
    ws_output_send(c);
    if (c->extended ||
        c->shard->options.rules.limits->subscribe_pause_ms == 0) {
        return;
    }
    /* A client with a random id must expect pings anyway, for resume. */
    delivery_pause_begin(s,
                         c->remote &&
                             resume_id_is_random(subscription_id(s),
                                                 subscription_channel(s),
                                                 c->shard->now.wall_ms));
}

static bool gap_plain(struct subscription *s,
                      struct moment now,
                      const struct answer_gap *gap)
{
    bool damaged = strcmp(gap->reason, "corrupt") == 0;

    if (strcmp(gap->reason, "reset") == 0) {
        resume_session_rewind(s);
    }
    if (s->replay->resumed || s->latest) {
        /* After a close it would resume into the same gap again. */
        resume_lost(s,
                    damaged     ? "a stored event is damaged"
                    : s->latest ? "removals may have left the log"
                                : "events have left the retention window");
        return true;
    }
    shard_count(s->client->shard, gaps, 1);
    shard_count(s->client->shard, catchup_lost, 1);
    connection_record_end(s->client,
                          replay_was_blocked(s->replay) && !damaged
                              ? CONNECTION_END_SLOW
                              : CONNECTION_END_MISSED,
                          1013);
    ws_output_close(s->client, now, 1013, "events were missed");
    return false;
}

static bool gap(struct subscription *s,
                struct moment now,
                const struct answer_gap *gap)
{
    (void)now;
    answer_gap(ws_output_begin(s->client), subscription_id(s), gap);
    ws_output_send(s->client);
    return true;
}

static void end(struct subscription *s, struct moment now, enum problem problem)
{
    struct client *c = s->client;

    if (problem == PROBLEM_STORAGE_READ) {
        connection_record_problem(c, problem, 1011);
        ws_output_close(c, now, 1011, "the log cannot be read");
        return;
    }
    ws_end_subscription(s, now, problem);
}

static void caught_up(struct subscription *s, const struct cursor *cursor)
{
    answer_live(ws_output_begin(s->client), subscription_id(s), cursor);
    ws_output_send(s->client);
}

static void progress(struct subscription *s, const struct cursor *cursor)
{
    answer_progress(ws_output_begin(s->client), subscription_id(s), cursor);
    ws_output_send(s->client);
}

static void finish(struct subscription *s,
                   struct moment now,
                   enum answer_stream outcome)
{
    struct cursor cursor;

    (void)now;
    answer_finished(ws_output_begin(s->client),
                    subscription_id(s),
                    replay_cursor_now(s, &cursor),
                    outcome);
    ws_output_send(s->client);
    subscriber_drop(s);
}

static void presence(struct subscription *s, struct bytes json)
{
    answer_presence(ws_output_begin(s->client), subscription_id(s), json);
    ws_output_send(s->client);
}

static void dropped(struct subscription *s)
{
    delivery_pause_drop(s);
    confirm_drop(s);
    resume_session_drop(s);
    reader_close(s);
}

const struct format ws_format_plain = {
    .print = print_plain,
    .framed = true,
    .live = true,
    .begun = begun,
    .caught_up = caught_up,
    .gap = gap_plain,
    .end = end,
    .presence = presence,
    .dropped = dropped,
};

#define WITH_CURSORS                                                           \
    .framed = true, .live = true, .cursors = true, .begun = begun,             \
    .found = reader_found, .caught_up = caught_up, .finish = finish,           \
    .gap = gap, .page_end = stream_end_page, .end = end, .presence = presence, \
    .progress = progress, .dropped = dropped

const struct format ws_format_cursors = {
    .print = answer_data_suffix_cursor,
    WITH_CURSORS,
};

const struct format ws_format_batches = {
    .print = answer_batch_frame,
    .batch = true,
    WITH_CURSORS,
};
