/* SPDX-License-Identifier: Apache-2.0 */
/* The client credentials grant of OAuth 2 (RFC 6749, 4.4): the request for an
 * access token, and the response. */
#ifndef PROTO_BRIDGE_OAUTH_H
#define PROTO_BRIDGE_OAUTH_H

#include "base/buffer.h"

#define OAUTH_TOKEN_BYTES_MAX ((size_t)16 << 10)
#define OAUTH_LIFETIME_S_DEFAULT 300 /* without a usable expires_in */
#define OAUTH_LIFETIME_S_MAX 86400

/* How the client sends its secret. */
enum oauth_method {
    OAUTH_BASIC, /* in the Authorization header */
    OAUTH_POST,  /* in the body */
};

#define OAUTH_METHODS "basic post"

struct oauth_client {
    const char *token_url;
    const char *id;
    const char *secret;   /* NULL: a client certificate is used (RFC 8705) */
    const char *scope;    /* may be NULL */
    const char *audience; /* may be NULL */
    enum oauth_method method;
};

/* Append the headers, each with a line feed, and the body of the POST. */
void oauth_request(const struct oauth_client *client,
                   struct buffer *fields,
                   struct buffer *body);

/* The access token of a successful response, to be freed. NULL: the response
 * has none that can be sent in a header. */
char *oauth_token(struct bytes response, uint64_t *ret_lifetime_s);

/* The error code of a refusal if it is a standard one, or else NULL. Other text
 * of the response is never used, because it may repeat the secret. */
const char *oauth_error(struct bytes response);

#endif
