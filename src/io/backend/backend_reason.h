/* SPDX-License-Identifier: Apache-2.0 */
/* Why a request of libcurl has failed, for logs and statuses. */
#ifndef IO_BACKEND_BACKEND_REASON_H
#define IO_BACKEND_BACKEND_REASON_H

#include "src/node/common/call.h"

#include <curl/curl.h>

/* Fail the call. `error` is the text in the handle's CURLOPT_ERRORBUFFER. */
void backend_reason_fail(struct call *call,
                         CURL *easy,
                         CURLcode code,
                         const char *error);

#endif
