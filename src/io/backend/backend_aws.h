/* SPDX-License-Identifier: Apache-2.0 */
/* Sends every call to an AWS service: gets credentials, signs, and retries in
 * the standard mode of AWS's SDKs (doc/aws/aws-services.md). Unlike them, it
 * does not repeat a request that may have had an effect, unless that is
 * idempotent.
 *
 * A call stays open in its line while it waits, so concurrency_max bounds the
 * waiting calls. Each line has its own retry quota and clock offset, so one
 * endpoint cannot affect the calls to another. */
#ifndef IO_BACKEND_BACKEND_AWS_H
#define IO_BACKEND_BACKEND_AWS_H

#include "src/io/backend/backend_http.h"
#include "src/io/backend/backend_line.h"

struct backend_aws;

/* All arguments are borrowed. */
struct backend_aws *backend_aws_new(struct backend_lines *lines,
                                    struct backend_http *http,
                                    const struct backend_http_options *options);

/* As backend_http_send(). */
void backend_aws_send(struct backend_aws *aws,
                      struct backend_line *line,
                      struct call *call);

/* An attempt has ended, and aws_call_read_error() has seen it: retry the call
 * or end it. */
void backend_aws_done(struct backend_aws *aws,
                      struct backend_line *line,
                      struct call *call,
                      enum backend_http_loss loss);

/* The following functions accept NULL. */

/* Continue the calls that wait. Call this in each turn, before serving the
 * lines. */
void backend_aws_turn(struct backend_aws *aws);

/* As backend_http_renew(), for the requests for credentials. */
void backend_aws_renew(struct backend_aws *aws);

/* Forget all calls. Free it when the loop has ended. */
void backend_aws_close(struct backend_aws *aws);
void backend_aws_free(struct backend_aws *aws);

#endif
