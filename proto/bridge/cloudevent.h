/* SPDX-License-Identifier: Apache-2.0 */
/* CloudEvents 1.0. Within weir one is always a JSON object ("JSON Event
 * Format"); over HTTP it may also be header fields and a body ("HTTP Protocol
 * Binding", 3.1, the binary mode). This turns one into the other. */
#ifndef PROTO_BRIDGE_CLOUDEVENT_H
#define PROTO_BRIDGE_CLOUDEVENT_H

#include "base/buffer.h"
#include "proto/appsync/problem.h"

struct http_request;

#define CLOUDEVENT_TYPE "application/cloudevents+json"
#define CLOUDEVENT_BATCH_TYPE "application/cloudevents-batch+json"

/* Attributes, as JSON values; len 0: it has none such. */
struct cloudevent {
    struct bytes id;
    struct bytes source;
    struct bytes subject;
    struct bytes channel; /* weir's extension */
};

/* Whether a JSON value is one: of version 1.0, with id, source and type. */
bool cloudevent_read(struct bytes json, struct cloudevent *ret);

/* What is wrong with the attributes or the data of a JSON value. This is for
 * new input only: stored events are delivered as they are. */
enum problem cloudevent_check(struct bytes json);

/* The idempotency key that its source and id stand for; no NUL. */
#define CLOUDEVENT_KEY_LEN 32
void cloudevent_key(const struct cloudevent *event,
                    char ret[CLOUDEVENT_KEY_LEN]);

/* Append the object that a whole request in binary mode stands for, which is
 * still to be read; or return what is wrong with the request. */
enum problem cloudevent_from_binary(const struct http_request *request,
                                    struct buffer *out);

/* Append the header fields, each with a line feed, and the body of one that
 * was read. False: it has something that this mode cannot say, and what was
 * appended is of no use. */
bool cloudevent_to_binary(struct bytes json,
                          struct buffer *fields,
                          struct buffer *body);

#endif
