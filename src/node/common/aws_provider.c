/* SPDX-License-Identifier: Apache-2.0 */
/* IMDS takes three requests: for a session token, the role's name, and its key.
 * There is no fallback to IMDSv1. */
#include "src/node/common/aws_provider.h"

#include "base/alloc.h"
#include "base/input/plain_text.h"
#include "base/text.h"
#include "proto/appsync/query.h"
#include "proto/http/http_head.h"
#include "proto/json/json_value.h"
#include "src/node/common/aws_call.h"

#include <stdio.h>

#define TOKEN_BYTES_MAX ((size_t)24 << 10) /* STS accepts 20,000 */
#define IMDS_ROLES "/latest/meta-data/iam/security-credentials/"

enum { KEY_ID, SECRET, SESSION_TOKEN, EXPIRATION, PART_COUNT };

static const struct {
    const char *name;
    const char *title;
    const char *token_member;
} kinds[] = {
    [AWS_PROVIDER_FILE] = {"file", "", ""},
    [AWS_PROVIDER_CONTAINER] = {"container", "the container endpoint", "Token"},
    [AWS_PROVIDER_WEB_IDENTITY] = {"web_identity", "STS", "SessionToken"},
    [AWS_PROVIDER_IMDS] = {"imds", "the instance metadata service", "Token"},
};

const char *aws_provider_name(enum aws_provider_kind kind)
{
    return kinds[kind].name;
}

void aws_provider_fetch_init(struct aws_provider_fetch *f,
                             const struct aws_provider *provider)
{
    *f = (struct aws_provider_fetch){.provider = provider,
                                     .token.cap = TOKEN_BYTES_MAX};
    if (provider->token != NULL) {
        buffer_text(&f->token, provider->token);
    }
}

void aws_provider_fetch_done(struct aws_provider_fetch *f)
{
    buffer_wipe(&f->token);
    aws_credentials_unref(f->key);
    f->key = NULL;
}

static struct bytes token_of(const struct aws_provider_fetch *f)
{
    return plain_text_trim(buffer_view(&f->token));
}

static bool has_token(const struct aws_provider_fetch *f)
{
    return !f->token.overflowed && token_of(f).len > 0 &&
           http_head_value_valid(token_of(f));
}

int aws_provider_check_token(const struct aws_provider_fetch *f,
                             struct why *why)
{
    const struct aws_provider *p = f->provider;

    if ((p->token_file == NULL && p->token == NULL) || has_token(f)) {
        return 0;
    }
    return why_set(why,
                   RC_MALFORMED,
                   "expected a token of one line and at most 24K in %s",
                   p->token_file != NULL ? p->token_file
                                         : "AWS_CONTAINER_AUTHORIZATION_TOKEN");
}

static void add_token(const struct aws_provider_fetch *f,
                      const char *header,
                      struct call *call)
{
    if (has_token(f)) {
        buffer_printf(&call->fields, "%s: ", header);
        buffer_append(&call->fields, token_of(f));
        buffer_u8(&call->fields, '\n');
    }
}

static void assume_role(const struct aws_provider_fetch *f, struct call *call)
{
    struct buffer *out = &call->body;

    buffer_text(&call->fields,
                "content-type: application/x-www-form-urlencoded\n");
    buffer_text(out,
                "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=");
    (void)query_encode(bytes_text(f->provider->role_arn), false, out);
    buffer_text(out, "&RoleSessionName=");
    (void)query_encode(bytes_text(f->provider->session_name), false, out);
    buffer_text(out, "&WebIdentityToken=");
    (void)query_encode(token_of(f), false, out);
}

void aws_provider_request(const struct aws_provider_fetch *f, struct call *call)
{
    char path[sizeof(IMDS_ROLES) + sizeof(f->role)];

    if (f->provider->kind == AWS_PROVIDER_WEB_IDENTITY) {
        assume_role(f, call);
    } else if (f->provider->kind == AWS_PROVIDER_CONTAINER) {
        call->method = alloc_text("GET");
        add_token(f, "authorization", call);
    } else if (!has_token(f)) {
        call->method = alloc_text("PUT");
        call->path = alloc_text("/latest/api/token");
        buffer_text(&call->fields,
                    "x-aws-ec2-metadata-token-ttl-seconds: 60\n");
    } else {
        (void)snprintf(path, sizeof(path), IMDS_ROLES "%s", f->role);
        call->method = alloc_text("GET");
        call->path = alloc_text(path);
        add_token(f, "x-aws-ec2-metadata-token", call);
    }
}

static const char *advice(const struct aws_provider_fetch *f, int status)
{
    if (f->provider->kind == AWS_PROVIDER_WEB_IDENTITY) {
        return status == 400 || status == 403
                   ? "; check the token and the role's trust policy"
                   : "";
    }
    if (f->provider->kind != AWS_PROVIDER_IMDS) {
        return "";
    }
    if (has_token(f)) {
        return status == 404 ? "; check that the instance has a role" : "";
    }
    return status == 0 || status == 403
               ? "; check that it is enabled, with a hop limit of 2 for a "
                 "container"
               : "";
}

static bool read_key(struct aws_provider_fetch *f, struct bytes body)
{
    const char *const names[PART_COUNT] = {
        "AccessKeyId",
        "SecretAccessKey",
        kinds[f->provider->kind].token_member,
        "Expiration"};
    struct buffer texts[PART_COUNT];
    struct bytes v[PART_COUNT];
    bool json = json_valid(body);

    for (size_t i = 0; i < PART_COUNT; i++) {
        buffer_init(&texts[i], body.len);
        if (json) {
            (void)json_value_text(json_value_find(body, names[i]), &texts[i]);
        }
        v[i] = json ? buffer_view(&texts[i]) : aws_call_element(body, names[i]);
    }
    if (aws_credentials_fault(v[KEY_ID], v[SECRET], v[SESSION_TOKEN]) == NULL &&
        text_time_parse(v[EXPIRATION], &f->expiry_ms)) {
        f->key = aws_credentials_new(v[KEY_ID], v[SECRET], v[SESSION_TOKEN]);
    }
    for (size_t i = 0; i < PART_COUNT; i++) {
        buffer_wipe(&texts[i]);
    }
    return f->key != NULL;
}

/* Returns what a successful response lacks, or NULL. */
static const char *read_body(struct aws_provider_fetch *f, struct bytes body)
{
    if (f->provider->kind != AWS_PROVIDER_IMDS || f->role[0] != '\0') {
        return read_key(f, body) ? NULL : "key or expiration";
    }
    if (!has_token(f)) {
        buffer_append(&f->token, body);
        return has_token(f) ? NULL : "session token";
    }
    if (body.len >= sizeof(f->role) || !text_is_word(body, "+=,.@-_")) {
        return "role name";
    }
    memcpy(f->role, body.data, body.len);
    return NULL;
}

int aws_provider_response(struct aws_provider_fetch *f,
                          const struct call *call,
                          struct why *why)
{
    struct bytes body = plain_text_trim(buffer_view(&call->answer));
    const char *title = kinds[f->provider->kind].title;
    char failure[CALL_FAILURE_BYTES_MAX];
    char type[AWS_ERROR_TYPE_BYTES_MAX];
    int rc = RC_IO;

    if (call_succeeded(call, failure)) {
        const char *missing = read_body(f, body);

        if (missing == NULL) {
            return 0;
        }
        (void)snprintf(
            failure, sizeof(failure), "the response has no valid %s", missing);
        rc = RC_MALFORMED;
    }
    aws_call_error_type(call, type); /* IMDS sends one with status 200 */
    if (strcmp(type, "Success") == 0) {
        type[0] = '\0';
    }
    return why_set(why,
                   rc,
                   "%s: %s%s%s%s",
                   title,
                   failure,
                   type[0] != '\0' ? ": " : "",
                   type,
                   advice(f, call->status));
}
