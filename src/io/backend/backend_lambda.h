/* SPDX-License-Identifier: Apache-2.0 */
/* Interprets the responses of Lambda's Invoke API, so that a shard sees either
 * the function's own response or a failed call. A 403 from Lambda is therefore
 * never read as the function's denial.
 *
 * The runtime interface emulator differs from Lambda in three ways: its only
 * function is named "function", it runs one invocation at a time, and it does
 * not send X-Amz-Function-Error. It is recognized by its response to any other
 * name. The call is then `emulated`: it is repeated without a signature, in one
 * line for all backends with that endpoint.
 *
 * A response of the emulator with errorType and errorMessage counts as a crash.
 *
 * The Invoke API gets the function's name and qualifier, or the whole ARN if
 * that has a real account and the node has credentials. Handler code supplies
 * only the payload and the invocation type. */
#ifndef IO_BACKEND_BACKEND_LAMBDA_H
#define IO_BACKEND_BACKEND_LAMBDA_H

#include "src/io/backend/backend_line.h"

/* Process the calls that have ended. Returns whether any is waiting again. */
bool backend_lambda_turn(struct backend_lines *lines);

#endif
