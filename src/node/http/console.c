/* SPDX-License-Identifier: Apache-2.0 */
/* The console's files by their paths. */
#include "src/node/http/console.h"

#include "proto/http/http_reply.h"
#include "proto/http/http_request.h"
#include "src/node/client/client.h"
#include "src/node/client/shard_state.h"
#include "src/node/http/http_answer.h"

#define PAGE "/console"

/* A browser may keep a file, but asks each time whether it is the newest. */
#define CACHE "no-cache"

/* The page runs no script but its own, whatever an event contains. */
#define POLICY(connect)                                                        \
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src data:; " \
    "connect-src " connect "; base-uri 'none'; form-action 'none'; "           \
    "frame-ancestors 'none'"

struct file {
    const char *path;
    const char *content_type;
    const uint8_t *data;
    size_t len;
};

#include "src/node/http/console_files.inc" /* files[] */

bool console_find(struct bytes path,
                  const char **ret_content_type,
                  struct bytes *ret_body)
{
    for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
        if (bytes_equal_text(path, files[i].path)) {
            *ret_content_type = files[i].content_type;
            *ret_body = bytes_of(files[i].data, files[i].len);
            return true;
        }
    }
    return false;
}

static bool is_served_here(const struct client *c)
{
    return c->shard->options.development || c->at_admin;
}

static bool is_page(struct bytes path)
{
    return bytes_equal_text(path, PAGE) || bytes_equal_text(path, PAGE "/");
}

static bool find(const struct client *c,
                 const char **ret_content_type,
                 struct bytes *ret_body)
{
    bool development = c->shard->options.development;
    struct bytes path = http_request_path(c->request);

    if (c->api != 0 || !is_served_here(c)) {
        return false;
    }
    /* What the page must know before a login. */
    if (bytes_equal_text(path, "/console/node.json")) {
        *ret_content_type = "application/json";
        *ret_body = bytes_text(development ? "{\"development\":true}"
                                           : "{\"development\":false}");
        return true;
    }
    /* The page that confirms trust in the certificate is true only with TLS.
     * This is no redirect, because a load balancer's probe may need a 200. */
    if (bytes_equal_text(path, "/") && !c->secure) {
        path = bytes_text(PAGE);
    }
    return console_find(
        is_page(path) ? bytes_text(PAGE) : path, ret_content_type, ret_body);
}

bool console_is_elsewhere(const struct client *client)
{
    return !is_served_here(client) &&
           is_page(http_request_path(client->request));
}

bool console_has(const struct client *client)
{
    const char *content_type;
    struct bytes body;

    return find(client, &content_type, &body);
}

/* In development the user may name any node. In production the page holds an
 * admin's key, so it may connect only to its own origin. */
static void print_fields(bool development, struct buffer *out)
{
    http_reply_field(out,
                     "content-security-policy",
                     bytes_text(development
                                    ? POLICY("'self' http: https: ws: wss:")
                                    : POLICY("'self'")));
    http_reply_field(out, "x-content-type-options", bytes_text("nosniff"));
    http_reply_field(out, "referrer-policy", bytes_text("no-referrer"));
    http_reply_field(
        out, "cross-origin-opener-policy", bytes_text("same-origin"));
    http_reply_field(
        out, "cross-origin-resource-policy", bytes_text("same-origin"));
}

bool console_serve(struct client *client, struct moment now)
{
    const struct shard_options *o = &client->shard->options;
    struct bytes path = http_request_path(client->request);
    size_t waiting = client_output(client)->len;
    const char *content_type;
    struct bytes body;
    struct buffer *out;

    if (!find(client, &content_type, &body)) {
        return false;
    }
    if (bytes_equal_text(path, PAGE "/") ||
        (!o->development && bytes_equal_text(path, "/"))) {
        out = http_answer_begin(client, now, 302, CACHE);
        /* Relative, so that it stays below a proxy's path prefix. */
        http_reply_field(
            out, "location", bytes_text(path.len > 1 ? ".." PAGE : "." PAGE));
        http_answer_end(client, now, bytes_text(""));
        return true;
    }
    if (http_answer_condition(client, now)) {
        return true;
    }
    /* A file is far longer than the request for it: who asks ahead and does
     * not read is not served any further. */
    client->keep_alive = client->keep_alive &&
                         waiting + body.len <= o->rules.limits->send_buffer_max;
    out = http_answer_begin(client, now, 200, CACHE);
    http_reply_field(out, "content-type", bytes_text(content_type));
    print_fields(o->development, out);
    http_answer_end(client, now, body);
    return true;
}
