/* SPDX-License-Identifier: Apache-2.0 */
/* Which server, and with which key: what all commands that talk to one are told
 * alike, checked and made ready for their connections. */
#ifndef CLI_CLIENT_ENDPOINT_H
#define CLI_CLIENT_ENDPOINT_H

#include "base/why.h"
#include "proto/appsync/url.h"
#include "src/cli/args/options.h"
#include "src/io/net/http_client.h"
#include "src/io/net/ws_client.h"

struct endpoint {
    struct url url;
    char authority[URL_AUTHORITY_BYTES_MAX];
    struct buffer key;
    bool token;
    struct tls_context *tls;     /* NULL: the URL says plain */
    struct ws_stream_pool *pool; /* of its WebSockets */
};

/* What the command line said; NULL where it said nothing. */
struct endpoint_arguments {
    const char *url;
    const char *key;
    const char *key_file;
    const char *ca_file;
    bool token; /* over HTTP, send the key in Authorization whatever its form */
    uint64_t timeout_ms; /* for endpoint_ask_as(), if longer than usual */
};

/* The entries of a command's option table that say these. */
#define ENDPOINT_OPTIONS                                                      \
    {"url", "URL", "The node's URL, instead of the argument.", false},        \
        {"key", "KEY", "The API key.", false},                                \
        {"key-file", "FILE", "Read the API key from FILE.", false},           \
    {                                                                         \
        "ca", "FILE",                                                         \
            "With https, trust the CA certificates in FILE (PEM) instead of " \
            "the system's.",                                                  \
            false                                                             \
    }

/* What the options say of it, which are borrowed. */
struct endpoint_arguments endpoint_arguments(const struct options *o);

/* A key comes from `key`, else `key_file`, else the environment, and there has
 * to be one. So does the CA, but that without any of them it is the system's.
 * RC_MALFORMED, RC_NOT_FOUND, RC_DENIED, with a
 * sentence; `e` then holds nothing. Initialises libsodium. */
int endpoint_init(struct endpoint *e,
                  const struct endpoint_arguments *arguments,
                  struct why *why);

/* The same from the options. False: it has printed a usage error. */
bool endpoint_open(struct endpoint *e, const struct options *o);

/* Wipe the key and free the rest, after the loop of its connections has ended.
 * Accepts a zeroed structure. */
void endpoint_done(struct endpoint *e);

/* What a WebSocket to it is opened with; borrows from `e`. */
struct ws_client_options endpoint_ws_options(const struct endpoint *e);

/* What a connection for requests is opened with, for POST /event unless the
 * caller says otherwise; borrows from `e`. */
struct http_client_options endpoint_http_options(const struct endpoint *e);

/* How long to wait before it is tried again, after so many failures in a row
 * before the last: up to half a second, doubled each time up to 30 seconds.
 * Random in its upper half, so that many clients do not come back at once. */
uint64_t endpoint_backoff_ms(unsigned failures);

/* Append a channel as data frames name it: one slash in front, none behind. */
void endpoint_channel(const char *text, struct buffer *out);

#endif
