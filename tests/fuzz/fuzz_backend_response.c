/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as the body of a token endpoint's response, which may be
 * compressed. A token that is accepted is safe in a header. */
#include "base/check.h"
#include "base/cleanup.h"
#include "base/rc.h"
#include "proto/bridge/oauth.h"
#include "proto/http/http_coding.h"
#include "proto/http/http_head.h"

#define ROOM_BYTES 65536

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    CLEANUP(buffer_done) struct buffer body = {.cap = size + ROOM_BYTES};
    AUTO_FREE char *token = NULL;
    uint64_t lifetime_s = 0;
    int rc;

    buffer_append(&body, bytes_of(data, size));
    rc = http_coding_decode(bytes_text("gzip"), &body);
    check(!body.overflowed);
    if (rc != 0) {
        check(rc == RC_MALFORMED || rc == RC_TOO_LARGE);
        check(bytes_equal(buffer_view(&body), bytes_of(data, size)));
    }
    (void)oauth_error(buffer_view(&body));
    token = oauth_token(buffer_view(&body), &lifetime_s);
    if (token != NULL) {
        check(token[0] != '\0' && strlen(token) <= OAUTH_TOKEN_BYTES_MAX);
        check(http_head_value_valid(bytes_text(token)));
        check(lifetime_s > 0 && lifetime_s <= OAUTH_LIFETIME_S_MAX);
    }
    return 0;
}
