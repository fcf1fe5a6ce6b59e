/* SPDX-License-Identifier: Apache-2.0 */
/* libcurl's details are used only for socket and TLS errors: others can repeat
 * the URL or the response. */
#include "src/io/backend/backend_reason.h"

#include <stdio.h>
#include <string.h>

static const char *detail_of(CURL *easy, CURLcode code, const char *error)
{
    long number = 0;

    if (code == CURLE_COULDNT_CONNECT) {
        (void)curl_easy_getinfo(easy, CURLINFO_OS_ERRNO, &number);
        return number != 0 ? strerror((int)number) : "";
    }
    return code == CURLE_PEER_FAILED_VERIFICATION ||
                   code == CURLE_SSL_CONNECT_ERROR ||
                   code == CURLE_SSL_CERTPROBLEM || code == CURLE_RECV_ERROR ||
                   code == CURLE_SEND_ERROR
               ? error
               : "";
}

void backend_reason_fail(struct call *call,
                         CURL *easy,
                         CURLcode code,
                         const char *error)
{
    const char *detail = detail_of(easy, code, error);
    char reason[CALL_FAILURE_BYTES_MAX];

    /* These two codes come from the callbacks in backend_http.c. */
    if (code == CURLE_WRITE_ERROR) {
        call_fail(call, "the response is too large");
        return;
    }
    code = code == CURLE_ABORTED_BY_CALLBACK ? CURLE_GOT_NOTHING : code;
    (void)snprintf(reason,
                   sizeof(reason),
                   "%.80s%s%.170s",
                   curl_easy_strerror(code),
                   detail[0] != '\0' ? ": " : "",
                   detail);
    call_fail(call, reason);
}
