/* SPDX-License-Identifier: Apache-2.0 */
/* What a Lambda authorizer is asked, and what it answers (AppSync Events guide,
 * "AWS_LAMBDA authorization"). */
#ifndef PROTO_BRIDGE_AUTHORIZER_H
#define PROTO_BRIDGE_AUTHORIZER_H

#include "base/buffer.h"
#include "proto/appsync/channel_name.h"
#include "proto/bridge/invocation.h"

#define AUTHORIZER_TTL_MS_MAX 3600000
#define AUTHORIZER_ANSWER_BYTES_MAX ((size_t)64 << 10)

struct authorizer_verdict {
    bool authorized;
    uint64_t ttl_ms;
    struct bytes context; /* a JSON object */
    bool resolver;        /* it was called resolverContext */
    struct bytes erase;   /* the JSON value that lists patterns, or empty */
    struct bytes recheck; /* likewise */
};

/* A request is begin and end; the first may be sent again with another end.
 * Without a channel it is about connecting; with one, `operation` is what
 * follows "EVENT_". */
void authorizer_begin(struct buffer *out,
                      const struct invocation_caller *caller,
                      const char *api,
                      struct bytes token,
                      const struct channel_name *channel,
                      const char *operation);
void authorizer_end(struct buffer *out, const uint8_t request_id[16]);

/* `ttl_ms` holds where the answer has no ttlOverride. False: it is no verdict.
 */
bool authorizer_read(struct bytes answer,
                     uint64_t ttl_ms,
                     struct authorizer_verdict *ret);

#endif
