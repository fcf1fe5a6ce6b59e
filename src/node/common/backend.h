/* SPDX-License-Identifier: Apache-2.0 */
/* A backend: somebody outside whom the node calls, at a URL or as code in a
 * worker. It does not change once it is made, and is shared by count between
 * threads; calls that are under way keep the one that they began with. */
#ifndef NODE_COMMON_BACKEND_H
#define NODE_COMMON_BACKEND_H

#include "base/texts.h"
#include "base/why.h"
#include "src/node/common/aws.h"
#include "src/node/common/backend_auth.h"

#include <stdatomic.h>

#define BACKEND_NAME_BYTES_MAX 96
#define BACKEND_TIMEOUT_MS_MAX 60000
#define BACKEND_CONCURRENCY_MAX 4096
#define BACKEND_HEADERS_MAX 16

struct backend_options {
    const char *url;    /* or NULL, and */
    const char *code;   /* the text of a WORKER_FRAME_USE; without any of
                           the three, all calls fail */
    const char *engine; /* or the name of an engine, whose timeout applies */
    const char *topic;  /* in that engine */
    uint32_t partition_count; /* see struct engine_write, as with the next */
    uint64_t retention_ms;
    bool never_creates;  /* the topic */
    uint64_t timeout_ms; /* of a call, its wait for a turn included */
    uint64_t concurrency_max;
    struct texts headers;      /* "name: value" */
    struct texts secret_files; /* as settings name them; read into */
    struct texts secrets;      /* see signature.h */
    bool single_signature;     /* for each secret; see signature.h */
    struct backend_auth auth;
    struct aws_target *aws; /* NULL: it is not an AWS service */
    bool idempotent;  /* a call that may have reached it may be made again */
    bool status_only; /* the status decides; see CALL_EXCERPT_BYTES */
    bool breaks;      /* calls fail at once while it seems to be down */
};

struct backend {
    atomic_uint refs;
    char name[BACKEND_NAME_BYTES_MAX]; /* for logs; the same after a reload */
    struct backend_options options;
    uint8_t auth_digest[BACKEND_AUTH_DIGEST_BYTES]; /* if it uses OAuth */
};

/* http:// or https://, a host, and no spaces. `text` may be NULL. */
bool backend_url_valid(const char *text);

/* The same for a URL to which a service's paths are appended. */
bool backend_endpoint_valid(const char *text);

/* The service whose API it calls. Accepts NULL. */
static inline enum aws_service backend_service(const struct backend *b)
{
    return b != NULL && b->options.aws != NULL ? b->options.aws->service
                                               : AWS_NONE;
}

/* Whether the URL, headers, secrets and `auth` can be used. RC_MALFORMED. */
int backend_check(const struct backend_options *options, struct why *why);

/* Whether the node alone may set the header with this name: it frames the body
 * or belongs to the signature. */
bool backend_header_reserved(struct bytes name);

/* RC_MALFORMED if a configured header is reserved. Requests are refused for it.
 * Stored definitions and files keep working, and such a header is not sent. */
int backend_check_reserved(const struct backend_options *options,
                           struct why *why);

/* Whether a configured header has this name, in any letter case. */
bool backend_has_header(const struct backend_options *options,
                        struct bytes name);

/* With one reference, and the name "OWNER.ROLE". All is copied. */
struct backend *backend_new(const char *owner,
                            const char *role,
                            const struct backend_options *options);
struct backend *backend_ref(struct backend *b);
void backend_unref(struct backend *b); /* accepts NULL */

/* Free all that options point to, which own it. */
void backend_options_done(struct backend_options *options);

#endif
