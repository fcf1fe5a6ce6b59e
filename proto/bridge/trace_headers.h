/* SPDX-License-Identifier: Apache-2.0 */
/* The headers that link a backend call to the client's request: traceparent and
 * tracestate (W3C Trace Context), and x-request-id. weir records no span, so it
 * passes the values on unchanged. A value that is invalid or too long is left
 * out, and never fails the request. */
#ifndef PROTO_BRIDGE_TRACE_HEADERS_H
#define PROTO_BRIDGE_TRACE_HEADERS_H

#include "proto/bridge/invocation.h"

/* Of all that one call appends. */
#define TRACE_HEADERS_BYTES_MAX 2048

/* Append "name: value\n" for each valid one in the caller's request or, without
 * a request, in its authorization object. False: there is none. */
bool trace_headers_print(const struct invocation_caller *caller,
                         struct buffer *out);

#endif
