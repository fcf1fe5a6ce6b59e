/* SPDX-License-Identifier: Apache-2.0 */
/* Without the optional members, these are the messages that AWS sends. */
#include "proto/appsync/answer_connection.h"

#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"

void answer_connection_ack(struct buffer *out,
                           uint64_t timeout_ms,
                           size_t window_bytes,
                           uint64_t expires_in_ms)
{
    buffer_text(out, "{\"type\":\"connection_ack\"");
    json_edit_number(out, "connectionTimeoutMs", timeout_ms);
    if (window_bytes > 0) {
        json_edit_number(out, "windowBytes", window_bytes);
    }
    if (expires_in_ms > 0) {
        json_edit_number(out, "expiresInMs", expires_in_ms);
    }
    buffer_text(out, "}");
}

void answer_connection_ka(struct buffer *out, bool isolated)
{
    buffer_text(out, "{\"type\":\"ka\"");
    buffer_text(out, isolated ? ",\"isolated\":true}" : "}");
}

void answer_connection_ka_delayed(struct buffer *out,
                                  struct bytes id,
                                  const char *limit)
{
    buffer_text(out, "{\"type\":\"ka\",\"delayed\":");
    json_value_quote(id, out);
    json_edit_text(out, "limit", limit);
    buffer_text(out, "}");
}
