/* SPDX-License-Identifier: Apache-2.0 */
/* Only `true` is a yes. */
#include "proto/bridge/authorizer.h"

#include "base/larger.h"
#include "base/text.h"
#include "proto/json/json.h"
#include "proto/json/json_value.h"

void authorizer_begin(struct buffer *out,
                      const struct invocation_caller *caller,
                      const char *api,
                      struct bytes token,
                      const struct channel_name *channel,
                      const char *operation)
{
    buffer_text(out, "{\"authorizationToken\":");
    json_value_quote(token, out);
    buffer_text(out, ",\"requestHeaders\":{");
    invocation_headers(caller, out);
    buffer_printf(out,
                  "},\"requestContext\":{\"apiId\":\"%s\","
                  "\"accountId\":\"000000000000\",\"operation\":\"EVENT_",
                  api);
    if (channel == NULL) {
        buffer_text(out, "CONNECT");
        return;
    }
    buffer_text(out, operation);
    buffer_text(out, "\",\"channelNamespaceName\":\"");
    buffer_append(out, channel_name_namespace(channel));
    buffer_text(out, "\",\"channel\":\"");
    buffer_append(out, channel_name_view(channel));
}

void authorizer_end(struct buffer *out, const uint8_t request_id[16])
{
    buffer_text(out, "\",\"requestId\":\"");
    buffer_uuid(out, request_id);
    buffer_text(out, "\"}}");
}

bool authorizer_read(struct bytes answer,
                     uint64_t ttl_ms,
                     struct authorizer_verdict *ret)
{
    enum { AUTHORIZED, TTL, HANDLER, RESOLVER, ERROR, ERASE, RECHECK, COUNT };
    static const char *const names[] = {"isAuthorized",
                                        "ttlOverride",
                                        "handlerContext",
                                        "resolverContext",
                                        "errorMessage",
                                        "erase",
                                        "recheck",
                                        NULL};
    struct bytes v[COUNT];
    struct bytes whole;
    uint64_t seconds;

    if (answer.len > AUTHORIZER_ANSWER_BYTES_MAX || !json_valid(answer) ||
        !json_value_pick(answer, names, v)) {
        return false;
    }
    /* Lambda's emulators report a crash by this body alone. */
    if (v[AUTHORIZED].len == 0 && v[ERROR].len > 0) {
        return false;
    }
    if (json_value_given(v[TTL])) {
        ttl_ms =
            bytes_split(&v[TTL], '.', &whole) && text_decimal(whole, &seconds)
                ? smaller(seconds, AUTHORIZER_TTL_MS_MAX / 1000) * 1000
                : 0;
    }
    ret->authorized = bytes_equal_text(v[AUTHORIZED], "true");
    ret->ttl_ms = ttl_ms;
    ret->erase = v[ERASE];
    ret->recheck = v[RECHECK];
    ret->resolver =
        !json_value_given(v[HANDLER]) && json_value_given(v[RESOLVER]);
    ret->context = v[ret->resolver ? RESOLVER : HANDLER];
    if (!json_value_given(ret->context)) {
        ret->context = bytes_text("{}");
    }
    return json_value_type(ret->context) == JSON_OBJECT_BEGIN;
}
