/* SPDX-License-Identifier: Apache-2.0 */
/* How the node authenticates itself to a backend: with an OAuth 2 access token,
 * a TLS client certificate, or both.
 *
 * Files are read where the settings are read, and only their contents travel.
 * So a definition that arrives over the network cannot name a node's file. */
#ifndef NODE_COMMON_BACKEND_AUTH_H
#define NODE_COMMON_BACKEND_AUTH_H

#include "base/buffer.h"
#include "proto/bridge/oauth.h"

#define BACKEND_AUTH_PEM_BYTES_MAX ((size_t)32 << 10)
#define BACKEND_AUTH_DIGEST_BYTES 32

/* Every string is owned, and NULL if it is not set. */
struct backend_auth {
    struct oauth_client oauth;
    const char *certificate; /* PEM, with its intermediate certificates */
    const char *key;         /* PEM */

    /* As settings name them. */
    const char *client_secret_file;
    const char *certificate_file;
    const char *key_file;
};

/* Whether anything but a file name is set. */
bool backend_auth_used(const struct backend_auth *a);

/* The copy has no file names. */
struct backend_auth backend_auth_copy(const struct backend_auth *a);
void backend_auth_done(struct backend_auth *a);

/* Equal digests mean that two backends can share an access token. */
void backend_auth_digest(const struct backend_auth *a,
                         uint8_t ret[BACKEND_AUTH_DIGEST_BYTES]);

/* Append the settings that are set as JSON members, each after a comma. With
 * `shown`, secrets are hidden and the URL is as backend_auth_print_url()'s. */
void backend_auth_print(const struct backend_auth *a,
                        bool shown,
                        struct buffer *out);

/* Append a valid URL as a JSON string; with `shown`, without its user, password
 * and query. */
void backend_auth_print_url(const char *url, bool shown, struct buffer *out);

/* Read those members from a JSON object. False: one has the wrong type. */
bool backend_auth_parse(struct bytes object, struct backend_auth *ret);

#endif
