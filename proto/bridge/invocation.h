/* SPDX-License-Identifier: Apache-2.0 */
/* What a handler is given and what it answers: the JSON of a direct Lambda
 * integration (AppSync Events guide, "direct Lambda integrations"), which is
 * the `ctx` of code as well. */
#ifndef PROTO_BRIDGE_INVOCATION_H
#define PROTO_BRIDGE_INVOCATION_H

#include "base/buffer.h"
#include "proto/appsync/channel_name.h"
#include "proto/appsync/problem.h"

struct http_request;

/* Who asks. */
struct invocation_caller {
    const struct http_request *request; /* over HTTP; else NULL, and */
    struct bytes authorization;         /* this object of its message */
    struct bytes headers;  /* or what invocation_fields() made of either */
    const char *address;   /* neither of these needs escapes */
    const char *key_id;    /* NULL: it is not known yet, nor are the next */
    struct bytes identity; /* the members of that object; len 0: null */
    bool source_ip;        /* is one more of them */
    bool ends;             /* the request ends a stream or removes a value */
    uint8_t connection_id[16];
};

/* Append the part of invocation_headers() that comes from the request. It ends
 * inside x-forwarded-for, and says nothing about the connection. */
void invocation_fields(const struct invocation_caller *caller,
                       struct buffer *out);

/* Append the members of an object of its header fields. */
void invocation_headers(const struct invocation_caller *caller,
                        struct buffer *out);

/* An invocation is begin, the events of a publish, end. */
void invocation_begin(struct buffer *out,
                      const struct invocation_caller *caller,
                      const struct channel_name *channel,
                      bool publish);
void invocation_event(struct buffer *out,
                      const uint8_t id[16],
                      struct bytes payload);
void invocation_end(struct buffer *out, bool publish);

/* One entry of an answer. With neither, the event is dropped. */
struct invocation_entry {
    struct bytes payload; /* JSON */
    struct bytes error;   /* a JSON value; wins */
};

/* Read the member "events" of an answer that is JSON: what is to become of each
 * of `count` events, whose ids stand one behind the other, as text. Returns
 * NULL, or a sentence about what is wrong. */
const char *invocation_entries(struct bytes events,
                               const char *ids,
                               size_t count,
                               struct invocation_entry *ret);

/* Read the member "notBefore" of a response into Unix milliseconds, or 0 if it
 * is absent or null. Returns NULL, or a sentence about what is wrong. */
const char *invocation_not_before(struct bytes value,
                                  uint64_t now_ms,
                                  uint64_t *ret_ms);

/* What a client is told of an error and its type, which are JSON values; for
 * free(). */
struct problem_words *invocation_words(struct bytes error, struct bytes type);

#endif
