/* SPDX-License-Identifier: Apache-2.0 */
/* Messages and goodbyes to a WebSocket client. */
#include "src/node/ws/ws_output.h"

#include "base/check.h"
#include "proto/appsync/answer.h"
#include "proto/ws/ws_frame.h"
#include "proto/ws/ws_stream.h"
#include "src/node/client/shard_state.h"
#include "src/node/delivery/delivery.h"
#include "src/node/presence/connection_event.h"
#include "src/node/resume/resume_session.h"

struct buffer *ws_output_begin(struct client *client)
{
    buffer_clear(&client->shard->text);
    return &client->shard->text;
}

void ws_output_send(struct client *client)
{
    struct bytes text = buffer_view(&client->shard->text);
    struct buffer *out = delivery_output(client);
    uint8_t header[WS_FRAME_HEADER_MAX];
    size_t len = ws_frame_header(header, WS_FRAME_TEXT, false, text.len);

    check(!client->shard->text.overflowed);
    (void)buffer_reserve(out, len + text.len); /* one allocation for both */
    buffer_append(out, bytes_of(header, len));
    buffer_append(out, text);
    check(!out->overflowed);
}

void ws_output_error(struct client *client,
                     const char *type,
                     struct bytes id,
                     enum problem problem,
                     const struct problem_words *words)
{
    answer_error(ws_output_begin(client), type, id, problem, words);
    ws_output_send(client);
}

void ws_output_close(struct client *client,
                     struct moment now,
                     uint16_t code,
                     const char *reason)
{
    if (client->state != CLIENT_WS_OPEN) {
        return;
    }
    resume_session_flush(client);
    connection_event_goodbye(client, code, bytes_text(reason));
    if (!client->ignores_close) {
        ws_stream_close(&client->ws,
                        client->shard->ws_pool,
                        code,
                        bytes_text(reason),
                        delivery_output(client));
    }
    client_leave(client, now);
}
