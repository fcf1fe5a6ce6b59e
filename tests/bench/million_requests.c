/* SPDX-License-Identifier: Apache-2.0 */
/* Pipelined HTTP requests. A client connects again after an idle timeout. */
#include "tests/bench/million.h"

#include "base/cleanup.h"

#include <stdlib.h>

#define BYTES_MAX ((size_t)64 << 20)
#define LENGTH_FIELD "Content-Length: "

static void check_response(struct bytes head, struct bytes body)
{
    if (!bytes_starts_with(head, bytes_text("HTTP/1.1 200 ")) ||
        bytes_contain_text(body, "\"failed\":[{") ||
        bytes_contain_text(body, "\"reason\":\"timeout\"")) {
        million_cluster_fail("a request has failed: %.*s%.*s",
                             (int)head.len,
                             (const char *)head.data,
                             (int)body.len,
                             (const char *)body.data);
    }
}

/* False: the response is incomplete. */
static bool take_response(struct million_requests *r, struct bytes *rest)
{
    const uint8_t *end = memmem(rest->data, rest->len, "\r\n\r\n", 4);
    struct bytes after = *rest;
    struct bytes head, body;
    const char *field;

    if (end == NULL ||
        !bytes_take(&after, (size_t)(end - after.data) + 4, &head)) {
        return false;
    }
    field = memmem(head.data, head.len, LENGTH_FIELD, strlen(LENGTH_FIELD));
    if (field == NULL) {
        million_cluster_fail("a response has no length: %.*s",
                             (int)head.len,
                             (const char *)head.data);
    }
    if (!bytes_take(
            &after, strtoul(field + strlen(LENGTH_FIELD), NULL, 10), &body)) {
        return false;
    }
    check_response(head, body);
    buffer_clear(&r->body);
    buffer_append(&r->body, body);
    r->awaited--;
    *rest = after;
    return true;
}

static void on_bytes(struct million_client *c, struct bytes bytes)
{
    struct million_requests *r = list_entry(c, struct million_requests, client);
    struct bytes rest;

    buffer_append(&r->input, bytes);
    rest = buffer_view(&r->input);
    while (take_response(r, &rest)) {
    }
    buffer_consume(&r->input, r->input.len - rest.len);
}

static void on_closed(struct million_client *c)
{
    if (list_entry(c, struct million_requests, client)->awaited > 0) {
        million_cluster_fail("a request got no response");
    }
}

void million_requests_init(struct million_requests *r,
                           struct million_node *n,
                           const char *key)
{
    *r = (struct million_requests){
        .client = {.on_bytes = on_bytes, .on_closed = on_closed},
        .node = n,
        .key = key,
        .input.cap = BYTES_MAX,
        .body.cap = BYTES_MAX};
}

void million_requests_send(struct million_requests *r,
                           const char *target,
                           const char *body)
{
    CLEANUP(buffer_done) struct buffer out = {.cap = BYTES_MAX};

    if (r->client.fd == 0) {
        million_sockets_connect(&r->client, r->node, 0);
    }
    buffer_printf(&out,
                  "%s %s HTTP/1.1\r\nhost: 127.0.0.1\r\nx-api-key: %s\r\n"
                  "content-type: application/json\r\n" LENGTH_FIELD
                  "%zu\r\n\r\n%s",
                  body != NULL ? "POST" : "GET",
                  target,
                  r->key,
                  body != NULL ? strlen(body) : 0,
                  body != NULL ? body : "");
    million_sockets_send(&r->client, buffer_view(&out));
    r->awaited++;
}
