/* SPDX-License-Identifier: Apache-2.0 */
/* The AWS services that a backend can call, and the node's settings for them
 * (doc/aws/aws-services.md). Credentials belong to the node and never enter the
 * catalog.
 *
 * A resource's region is that of its ARN, awsRegion or signingRegion. Templates
 * use us-east-1 as a placeholder, so a signature takes that region from a
 * resource only if the resource has a real account. */
#ifndef NODE_COMMON_AWS_H
#define NODE_COMMON_AWS_H

#include "base/buffer.h"

#include <stdatomic.h>

#define AWS_WORD_BYTES_MAX 64 /* of a region or signing name, with its NUL */

#define AWS_ERROR_TYPE_BYTES_MAX 61 /* with its NUL */

#define AWS_ENDPOINT_EXPECTED \
    "expected http:// or https://, a host, and no spaces, query or fragment"

enum aws_service {
    AWS_NONE, /* in a target: a signed HTTP data source */
    AWS_LAMBDA,
    AWS_DYNAMODB,
    AWS_EVENTBRIDGE,
    AWS_SERVICE_COUNT,
};

struct aws_service_names {
    const char *title; /* for messages */
    const char *signing_name;
    const char *setting;     /* that holds the node's endpoint */
    const char *no_endpoint; /* the failure of a call without one */
};

extern const struct aws_service_names aws_services[AWS_SERVICE_COUNT];

/* The source of the node's credentials. */
enum aws_provider_kind {
    AWS_PROVIDER_FILE,
    AWS_PROVIDER_CONTAINER,
    AWS_PROVIDER_WEB_IDENTITY,
    AWS_PROVIDER_IMDS,
};

#define AWS_PROVIDERS "file container web_identity imds"

/* A text is NULL if the kind does not use it. */
struct aws_provider {
    enum aws_provider_kind kind;
    const char *url;
    const char *token_file; /* read again for each request */
    const char *token;      /* for a container endpoint, without such a file */
    const char *role_arn;
    const char *session_name;
};

/* A key, or the provider from which the backends thread gets one.
 * Immutable, reference-counted, and in memory from alloc_secret(). */
struct aws_credentials {
    atomic_uint refs;
    struct bytes key_id;
    struct bytes secret;
    struct bytes session_token; /* may be empty */
    struct aws_provider provider;
    uint64_t hash; /* of the key or the provider */
    void *memory;
};

/* The section "aws". Each member may be NULL. */
struct aws_options {
    const char *endpoints[AWS_SERVICE_COUNT];
    const char *region;
    const char *credentials_file;
    const char *profile;
    struct aws_provider provider;        /* only what the settings say */
    struct aws_credentials *credentials; /* set by load_aws() */
};

/* What one backend calls, and how it signs. */
struct aws_target {
    enum aws_service service;
    char region[AWS_WORD_BYTES_MAX];
    char signing_name[AWS_WORD_BYTES_MAX];
    char *resource; /* the function, table or bus; "" for AWS_NONE */
    struct aws_credentials *credentials; /* may be NULL */
};

struct aws_credentials *aws_credentials_new(struct bytes key_id,
                                            struct bytes secret,
                                            struct bytes session_token);
struct aws_credentials *aws_credentials_provided(const struct aws_provider *p);
struct aws_credentials *aws_credentials_ref(struct aws_credentials *c);
void aws_credentials_unref(struct aws_credentials *c); /* accepts NULL */

/* The part of a key that is too long or has an invalid character, by its name
 * in a credentials file. NULL: the key is safe in headers. */
const char *aws_credentials_fault(struct bytes key_id,
                                  struct bytes secret,
                                  struct bytes session_token);

/* A hash of everything in the options that affects a target. */
uint64_t aws_options_hash(const struct aws_options *o);

/* A deep copy, and its release. Both accept NULL. */
struct aws_target *aws_target_copy(const struct aws_target *t);
void aws_target_free(struct aws_target *t);

/* The region in the host name of one of AWS's own endpoints, else empty. */
struct bytes aws_endpoint_region(const char *url);

/* The URL that invokes a function, for free(). `endpoint` may itself be such a
 * URL, as the emulator's instructions show it. */
char *aws_invoke_url(const char *endpoint, struct bytes function);

#endif
