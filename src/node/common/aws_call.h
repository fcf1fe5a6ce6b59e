/* SPDX-License-Identifier: Apache-2.0 */
/* The request headers and error responses of calls to AWS services. */
#ifndef NODE_COMMON_AWS_CALL_H
#define NODE_COMMON_AWS_CALL_H

#include "src/node/common/call.h"

/* Add the headers that invoke a function, at its own URL or through Lambda. */
void aws_call_invoke(struct call *call, bool asynchronous);

/* Whether handlers may use this operation of DynamoDB or EventBridge.
 * `operation` may be NULL. */
bool aws_call_allows(enum aws_service service, const char *operation);

/* Add the headers that select an allowed operation. */
void aws_call_operation(struct call *call, const char *operation);

/* Whether the request may be sent again after it may have had an effect. */
bool aws_call_idempotent(const struct call *call);

/* The text of the first XML element of that name, as written; may be empty. */
struct bytes aws_call_element(struct bytes xml, const char *name);

/* The error type in the response's headers, JSON or XML, or else "". */
void aws_call_error_type(const struct call *call,
                         char ret[AWS_ERROR_TYPE_BYTES_MAX]);

/* For each result of a call: if it is an error from an AWS target, remove the
 * credentials from it and set `call->error_type`. The next two need that. */
void aws_call_read_error(struct call *call);

enum aws_error {
    AWS_ERROR_OTHER,     /* or none */
    AWS_ERROR_TRANSIENT, /* the request may have had an effect */
    AWS_ERROR_THROTTLED, /* it has had none, as with the following */
    AWS_ERROR_SIGNATURE, /* a wrong clock is a possible cause */
    AWS_ERROR_EXPIRED,
};

enum aws_error aws_call_error(const struct call *call);

/* Whether any backend was unreachable or overloaded, or crashed. A function
 * that throws has not: that is a common way to deny a request. */
bool aws_call_is_outage(const struct call *call);

/* Whether the response is an error of an AWS service that the operator should
 * see. If so, `ret` names it. A failed DynamoDB condition is not one. */
bool aws_call_failed(const struct call *call, char ret[CALL_FAILURE_BYTES_MAX]);

#endif
