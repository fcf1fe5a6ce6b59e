/* SPDX-License-Identifier: Apache-2.0 */
/* A key in a file is taken without the white space around it, so that the file
 * may end in a newline. */
#include "src/cli/client/endpoint.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "base/input/plain_text.h"
#include "base/larger.h"
#include "base/text.h"
#include "proto/appsync/credentials.h"
#include "proto/auth/jwt.h"
#include "proto/key/api_key.h"
#include "src/cli/args/environment.h"
#include "src/io/os/file.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>

#define KEY_BYTES_MAX (JWT_BYTES_MAX + 64) /* also a JWT, with "Bearer " */
#define BACKOFF_MS_MIN 500
#define BACKOFF_MS_MAX 30000

/* Other servers of the protocol have keys of their own form, so a key is only
 * checked to be fit for a header. */
static int key_set(struct endpoint *e,
                   struct bytes text,
                   const char *origin,
                   struct why *why)
{
    bool token = e->token || credentials_like_jwt(plain_text_trim(text));
    size_t bytes_max = token ? KEY_BYTES_MAX : API_KEY_TEXT_BYTES_MAX;

    text = plain_text_trim(text);
    if (text.len == 0) {
        return why_set(why, RC_MALFORMED, "the API key in %s is empty", origin);
    }
    if (text.len > bytes_max) {
        return why_set(why,
                       RC_MALFORMED,
                       "the %s in %s is longer than %d characters",
                       token ? "token" : "API key",
                       origin,
                       token ? JWT_BYTES_MAX : API_KEY_TEXT_BYTES_MAX);
    }
    for (size_t i = 0; i < text.len; i++) {
        if (text.data[i] < (e->token ? ' ' : '!') || text.data[i] > '~') {
            return why_set(why,
                           RC_MALFORMED,
                           "the API key in %s contains white space or other "
                           "invalid characters",
                           origin);
        }
    }
    buffer_append(&e->key, text);
    return 0;
}

static int key_from_file(struct endpoint *e, const char *path, struct why *why)
{
    CLEANUP(buffer_wipe)
    struct buffer text = {.cap = 4 * KEY_BYTES_MAX};
    char origin[WHY_BYTES_MAX / 2];
    int rc = file_read_text(path, &text, why);

    /* The usual message would print the key as the file's name. */
    if (rc != 0 &&
        bytes_starts_with(bytes_text(path), bytes_text(API_KEY_TEXT_PREFIX))) {
        return why_set(why, rc, "--key-file takes a file: give a key to --key");
    }
    if (rc != 0) {
        return why_wrap(why, rc, "cannot read the key file");
    }
    (void)snprintf(origin, sizeof(origin), "'%s'", path);
    return key_set(e, buffer_view(&text), origin, why);
}

static int key_find(struct endpoint *e,
                    const struct endpoint_arguments *arguments,
                    struct why *why)
{
    const char *variable = environment_value(ENVIRONMENT_API_KEY);

    if (arguments->key != NULL) {
        return key_set(e, bytes_text(arguments->key), "--key", why);
    }
    if (arguments->key_file != NULL) {
        return key_from_file(e, arguments->key_file, why);
    }
    if (variable != NULL) {
        return key_set(e,
                       bytes_text(variable),
                       environment_entries[ENVIRONMENT_API_KEY].name,
                       why);
    }
    return why_set(why,
                   RC_NOT_FOUND,
                   "no API key: give --key or --key-file, or set %s",
                   environment_entries[ENVIRONMENT_API_KEY].name);
}

struct endpoint_arguments endpoint_arguments(const struct options *o)
{
    return (struct endpoint_arguments){
        .url = o->url,
        .key = options_value(o, "key"),
        .key_file = options_value(o, "key-file"),
        .ca_file = options_value(o, "ca"),
    };
}

int endpoint_init(struct endpoint *e,
                  const struct endpoint_arguments *arguments,
                  struct why *why)
{
    uint64_t mask_seed;
    int rc;

    check(sodium_init() >= 0);
    memset(e, 0, sizeof(*e));
    e->token = arguments->token;
    buffer_init(&e->key, KEY_BYTES_MAX);
    rc = url_parse(arguments->url, &e->url, why);
    if (rc == 0) {
        rc = key_find(e, arguments, why);
    }
    if (rc == 0 && e->url.tls) {
        rc = tls_context_new_client(arguments->ca_file != NULL
                                        ? arguments->ca_file
                                        : environment_value(ENVIRONMENT_CA),
                                    &e->tls,
                                    why);
    } else if (rc == 0 && arguments->ca_file != NULL) {
        rc = why_set(why,
                     RC_MALFORMED,
                     "--ca requires an https:// or wss:// URL, not '%s'",
                     arguments->url);
    }
    if (rc != 0) {
        endpoint_done(e);
        return rc;
    }
    url_authority(&e->url, e->authority);
    randombytes_buf(&mask_seed, sizeof(mask_seed));
    e->pool = ws_stream_pool_new(
        WS_STREAM_CLIENT, WS_CLIENT_MESSAGE_BYTES_MAX, mask_seed);
    return 0;
}

bool endpoint_open(struct endpoint *e, const struct options *o)
{
    struct endpoint_arguments arguments = endpoint_arguments(o);
    struct why why;

    if (endpoint_init(e, &arguments, &why) != 0) {
        (void)options_complain(o->command, "%s", why.text);
        return false;
    }
    return true;
}

void endpoint_done(struct endpoint *e)
{
    buffer_wipe(&e->key);
    tls_context_unref(e->tls);
    if (e->pool != NULL) {
        ws_stream_pool_free(e->pool);
    }
    memset(e, 0, sizeof(*e));
}

static struct outbound_target target(const struct endpoint *e)
{
    return (struct outbound_target){
        .host = e->url.host,
        .port = e->url.port,
        .tls = e->tls,
    };
}

struct ws_client_options endpoint_ws_options(const struct endpoint *e)
{
    return (struct ws_client_options){
        .target = target(e),
        .api_path = e->url.api_path,
        .who = {.api_key = buffer_view(&e->key),
                .host = bytes_text(e->authority)},
        .pool = e->pool,
    };
}

struct http_client_options endpoint_http_options(const struct endpoint *e)
{
    return (struct http_client_options){
        .target = target(e),
        .api_path = e->url.api_path,
        .authority = e->authority,
        .path = "/event",
        .api_key = buffer_view(&e->key),
        .token = e->token,
    };
}

uint64_t endpoint_backoff_ms(unsigned failures)
{
    uint64_t ms =
        smaller(BACKOFF_MS_MIN << smaller(failures, 16), BACKOFF_MS_MAX);

    return ms / 2 + randombytes_uniform((uint32_t)(ms / 2));
}

void endpoint_channel(const char *text, struct buffer *out)
{
    struct bytes channel = bytes_text(text);

    (void)text_take_prefix(&channel, "/");
    if (channel.len > 0 && channel.data[channel.len - 1] == '/') {
        channel.len--;
    }
    buffer_u8(out, '/');
    buffer_append(out, channel);
}
