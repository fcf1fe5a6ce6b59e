/* SPDX-License-Identifier: Apache-2.0 */
/* Sentences repeat neither URLs nor headers, which may hold passwords. */
#include "src/node/control/backend.h"

#include "base/alloc.h"
#include "base/rc.h"
#include "base/text.h"
#include "proto/bridge/signature.h"
#include "proto/http/http_head.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool backend_url_valid(const char *text)
{
    struct bytes url = bytes_text(text != NULL ? text : "");

    return (bytes_starts_with(url, bytes_text("http://")) ||
            bytes_starts_with(url, bytes_text("https://"))) &&
           strchr("/?#:", strchr(text, '/')[2]) == NULL &&
           strchr(text, ' ') == NULL && http_head_value_valid(url) &&
           text_utf8_valid(url);
}

bool backend_header_reserved(struct bytes name)
{
    static const char *const reserved[] = {"content-length",
                                           "transfer-encoding",
                                           "webhook-id",
                                           "webhook-signature",
                                           "webhook-timestamp"};

    for (size_t i = 0; i < sizeof(reserved) / sizeof(reserved[0]); i++) {
        if (bytes_equal_nocase(name, reserved[i])) {
            return true;
        }
    }
    return false;
}

static struct bytes name_of(struct bytes line)
{
    struct bytes name = line;

    (void)bytes_split(&line, ':', &name);
    return name;
}

bool backend_has_header(const struct backend_options *options,
                        struct bytes line)
{
    for (size_t i = 0; i < options->headers.count; i++) {
        if (bytes_alike(name_of(bytes_text(options->headers.items[i])),
                        name_of(line))) {
            return true;
        }
    }
    return false;
}

int backend_check(const struct backend_options *options, struct why *why)
{
    if (!backend_url_valid(options->url)) {
        return why_set(
            why,
            RC_MALFORMED,
            "url: expected http:// or https://, a host, and no spaces");
    }
    for (size_t i = 0; i < options->headers.count; i++) {
        if (!http_head_field_valid(bytes_text(options->headers.items[i]))) {
            return why_set(why,
                           RC_MALFORMED,
                           "headers: item %zu is not \"Name: value\"",
                           i + 1);
        }
    }
    for (size_t i = 0; i < options->secrets.count; i++) {
        if (!signature_secret_valid(bytes_text(options->secrets.items[i]))) {
            return why_set(why,
                           RC_MALFORMED,
                           "secret_files: item %zu must be %d to %d bytes of "
                           "text, or whsec_ followed by such a key in base64",
                           i + 1,
                           SIGNATURE_SECRET_BYTES_MIN,
                           SIGNATURE_SECRET_BYTES_MAX);
        }
    }
    return 0;
}

struct backend *backend_new(const char *owner,
                            const char *role,
                            const struct backend_options *options)
{
    struct backend *b = alloc_zero(sizeof(*b));

    atomic_init(&b->refs, 1);
    (void)snprintf(b->name, sizeof(b->name), "%s.%s", owner, role);
    b->options = *options;
    b->options.url = options->url != NULL ? alloc_text(options->url) : NULL;
    b->options.code = options->code != NULL ? alloc_text(options->code) : NULL;
    b->options.headers = texts_copy(&options->headers);
    b->options.secret_files = (struct texts){0};
    b->options.secrets = texts_copy(&options->secrets);
    return b;
}

struct backend *backend_ref(struct backend *b)
{
    atomic_fetch_add(&b->refs, 1);
    return b;
}

void backend_options_done(struct backend_options *options)
{
    free((void *)(uintptr_t)options->url);
    free((void *)(uintptr_t)options->code);
    texts_done(&options->headers);
    texts_done(&options->secret_files);
    for (size_t i = 0; i < options->secrets.count; i++) {
        sodium_memzero(options->secrets.items[i],
                       strlen(options->secrets.items[i]));
    }
    texts_done(&options->secrets);
}

void backend_unref(struct backend *b)
{
    if (b != NULL && atomic_fetch_sub(&b->refs, 1) == 1) {
        backend_options_done(&b->options);
        free(b);
    }
}
