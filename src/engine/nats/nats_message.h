/* SPDX-License-Identifier: Apache-2.0 */
/* Records as NATS messages, and back.
 *
 * The key is the header weir-key, and `unique` is Nats-Msg-Id. In headers whose
 * names begin with "weir-", '%' and the bytes that a header cannot hold are
 * percent-encoded. */
#ifndef ENGINE_NATS_NATS_MESSAGE_H
#define ENGINE_NATS_NATS_MESSAGE_H

#include "proto/engine/engine_record.h"

#include <nats/nats.h>

/* Views of a message that a consumer has delivered. */
struct nats_message {
    struct bytes consumer;
    uint64_t number;   /* in the stream */
    uint64_t delivery; /* counts the consumer's messages from 1 */
    uint64_t time_ms;
    uint64_t pending; /* the server's estimate of how many follow */
    size_t bytes;     /* as a pull request's max_bytes counts them */
    struct bytes subject;
    struct bytes head; /* the status line and the headers; may be empty */
    struct bytes value;
};

/* The status line and headers of a received message. False: this version of
 * libnats does not keep them where they are expected. */
bool nats_message_head(natsMsg *message, struct bytes *ret);

/* False: it is not a consumer's message. */
bool nats_message_parse(natsMsg *message, struct nats_message *ret);

/* The record is valid until the next call. */
struct engine_record nats_message_record(const struct nats_message *message);

/* A message for natsMsg_Destroy(), and the size that max_payload limits. NULL:
 * NATS cannot carry one of the record's headers. */
natsMsg *nats_message_new(const struct engine_record *record,
                          const char *subject,
                          const char *reply,
                          size_t *ret_bytes);

#endif
