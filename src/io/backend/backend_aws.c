/* SPDX-License-Identifier: Apache-2.0 */
/* The constants are those of botocore's standard retry mode. */
#include "src/io/backend/backend_aws.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "base/text.h"
#include "proto/auth/sigv4.h"
#include "src/io/backend/backend_credentials.h"
#include "src/io/backend/backend_fields.h"
#include "src/io/os/clock.h"
#include "src/node/common/aws_call.h"
#include "src/node/common/aws_redact.h"
#include "src/node/common/call.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#define ATTEMPTS_MAX 3
#define DYNAMODB_ATTEMPTS_MAX 4
#define BACKOFF_MS 50
#define DYNAMODB_BACKOFF_MS 25
#define THROTTLED_BACKOFF_MS 1000

/* Retries add to a line's debt and successes reduce it, so a service that is
 * down does not get several times its load. */
#define RETRY_DEBT_MAX 500
#define RETRY_COST 14
#define THROTTLED_RETRY_COST 5

/* AWS accepts a signature for five minutes. */
#define SKEW_MS_MIN ((int64_t)4 * 60 * 1000)

struct aws_waiter {
    struct list node;
    struct backend_line *line;
    struct call *call;
    uint64_t due_ms; /* 0: it waits for credentials */
};

struct backend_aws {
    struct backend_lines *lines;
    struct backend_http *http;
    struct backend_credentials *credentials;
    struct sigv4 *sigv4;
    struct list waiters;
    uv_timer_t timer;
    uint64_t due_ms; /* of the earliest waiter */
};

static uint64_t now_ms(const struct backend_aws *aws)
{
    return uv_now(aws->lines->uv);
}

struct backend_aws *backend_aws_new(struct backend_lines *lines,
                                    struct backend_http *http,
                                    const struct backend_http_options *options)
{
    struct backend_aws *aws = alloc_zero(sizeof(*aws));

    aws->lines = lines;
    aws->http = http;
    aws->credentials =
        backend_credentials_new(lines->uv, options->ca_file, lines->metrics);
    aws->sigv4 = sigv4_new();
    aws->due_ms = UINT64_MAX;
    list_init(&aws->waiters);
    check(uv_timer_init(lines->uv, &aws->timer) == 0);
    return aws;
}

/* Waking the loop is enough: backend_aws_turn() follows. */
static void on_due(uv_timer_t *timer)
{
    (void)timer;
}

static void hold(struct backend_aws *aws,
                 struct backend_line *line,
                 struct call *call,
                 uint64_t due_ms)
{
    struct aws_waiter *w = alloc_zero(sizeof(*w));
    uint64_t wake_ms = due_ms > 0 ? due_ms : backend_line_last_start_ms(call);

    *w = (struct aws_waiter){.line = line, .call = call, .due_ms = due_ms};
    list_push_back(&aws->waiters, &w->node);
    if (wake_ms < aws->due_ms) {
        aws->due_ms = wake_ms;
        (void)uv_timer_start(&aws->timer, on_due, wake_ms - now_ms(aws), 0);
    }
}

static bool is_provided(const struct aws_credentials *credentials)
{
    return credentials != NULL &&
           credentials->provider.kind != AWS_PROVIDER_FILE;
}

/* NULL: the call waits, or has ended. */
static const struct aws_credentials *get_key(struct backend_aws *aws,
                                             struct backend_line *line,
                                             struct call *call)
{
    struct backend_credentials_result got = backend_credentials_get(
        aws->credentials, call->backend->options.aws->credentials);
    char reason[CALL_FAILURE_BYTES_MAX];

    if (got.key != NULL) {
        return got.key;
    }
    if (got.pending && now_ms(aws) < backend_line_last_start_ms(call)) {
        hold(aws, line, call, 0);
        return NULL;
    }
    (void)snprintf(reason,
                   sizeof(reason),
                   "cannot get AWS credentials: %.220s",
                   got.failure);
    call_fail(call, reason);
    backend_line_abandon(line, call);
    return NULL;
}

/* Signs calls to AWS services with Signature Version 4.
 *
 * Without credentials, a call to Lambda is unsigned. Other calls are signed
 * with a placeholder key, because emulators require a well-formed signature and
 * read the service and region from it. A backend that is configured with OAuth
 * or an Authorization header is never signed.
 * libcurl parses the URL here as it does when it sends the request, so the
 * signature covers exactly what is sent. */

#define DAY_LEN 8
#define SECONDS_END 19 /* in the output of text_time() */

struct backend_signing {
    struct sigv4_request request; /* borrows from the members below */
    char *host;
    char *port;
    char *path;
    char *query;
    struct buffer signed_path;
    struct buffer names;
    char time[sizeof("20260131T120000Z")];
};

static const struct aws_credentials placeholder = {
    .key_id = BYTES_LITERAL("weir"), .secret = BYTES_LITERAL("weir")};

static void signing_done(struct backend_signing *g)
{
    curl_free(g->host);
    curl_free(g->port);
    curl_free(g->path);
    curl_free(g->query);
    buffer_done(&g->signed_path);
    buffer_done(&g->names);
}

/* S3 encodes a path once and keeps its empty segments. Other services encode
 * it twice and drop them. */
static bool read_url(struct backend_signing *g, const struct call *call)
{
    bool s3 = strcmp(call->backend->options.aws->signing_name, "s3") == 0;
    CLEANUP(buffer_done) struct buffer text = {.cap = CALL_FIELDS_BYTES_MAX};
    CURLU *url = curl_url();
    bool valid;

    check(url != NULL);
    backend_fields_url(call, &text);
    valid =
        !text.overflowed &&
        curl_url_set(url, CURLUPART_URL, (char *)text.data, 0) == CURLUE_OK &&
        curl_url_get(url, CURLUPART_HOST, &g->host, 0) == CURLUE_OK &&
        curl_url_get(url, CURLUPART_PATH, &g->path, s3 ? CURLU_URLDECODE : 0) ==
            CURLUE_OK;
    /* These two stay NULL if the URL does not have them. */
    (void)curl_url_get(url, CURLUPART_PORT, &g->port, CURLU_NO_DEFAULT_PORT);
    (void)curl_url_get(url, CURLUPART_QUERY, &g->query, 0);
    curl_url_cleanup(url);
    for (const char *at = g->path; valid && *at != '\0'; at++) {
        if (s3 || at[0] != '/' || at[1] != '/') {
            buffer_u8(&g->signed_path, (uint8_t)*at);
        }
    }
    g->request.path = buffer_view(&g->signed_path);
    g->request.query = bytes_text(g->query != NULL ? g->query : "");
    return valid;
}

static void set_time(struct backend_signing *g, uint64_t wall_ms)
{
    char text[TEXT_TIME_LEN];
    size_t len = 0;

    text_time(wall_ms, text);
    for (size_t i = 0; i < SECONDS_END && len < sizeof(g->time) - 2; i++) {
        if (text[i] != '-' && text[i] != ':') {
            g->time[len++] = text[i];
        }
    }
    g->time[len] = 'Z';
}

static bool belongs_to_signature(struct bytes name)
{
    return bytes_equal_nocase(name, "authorization") ||
           bytes_equal_nocase(name, "host") ||
           bytes_equal_nocase(name, "x-amz-content-sha256") ||
           bytes_equal_nocase(name, "x-amz-date") ||
           bytes_equal_nocase(name, "x-amz-security-token");
}

static void copy_field(struct bytes line, struct buffer *out)
{
    struct bytes name;

    if (bytes_split(&line, ':', &name)) {
        buffer_lower(out, name);
        buffer_u8(out, ':');
        buffer_append(out, line);
        buffer_u8(out, '\n');
    }
}

/* Make the call's headers those that will be sent, with lowercase names. A
 * configured Host comes first, so it is the one that is signed. */
static void rewrite_fields(const struct backend_signing *g,
                           struct call *call,
                           struct bytes session_token)
{
    const struct backend_options *o = &call->backend->options;
    CLEANUP(buffer_done) struct buffer given = call->fields;
    struct bytes rest = buffer_view(&given);
    struct buffer *out = &call->fields;
    char hash[2 * SIGV4_BYTES + 1];

    buffer_init(out, CALL_FIELDS_BYTES_MAX);
    for (struct bytes line; bytes_split(&rest, '\n', &line);) {
        struct bytes value = line;
        struct bytes name;

        if (bytes_split(&value, ':', &name) && !backend_has_header(o, name) &&
            !belongs_to_signature(name)) {
            copy_field(line, out);
        }
    }
    for (size_t i = 0; i < o->headers.count; i++) {
        copy_field(bytes_text(o->headers.items[i]), out);
    }
    buffer_printf(
        out,
        "host:%s%s%s\nx-amz-date:%s\nx-amz-content-sha256:%s\n",
        g->host,
        g->port != NULL ? ":" : "",
        g->port != NULL ? g->port : "",
        g->time,
        sodium_bin2hex(hash, sizeof(hash), g->request.body_hash, SIGV4_BYTES));
    if (session_token.len > 0) {
        buffer_text(out, "x-amz-security-token:");
        buffer_append(out, session_token);
        buffer_u8(out, '\n');
    }
}

/* The headers that AWS requires. A proxy may change the others. */
static bool is_signed(struct bytes name)
{
    return bytes_equal_text(name, "host") ||
           bytes_equal_text(name, "content-type") ||
           bytes_starts_with(name, bytes_text("x-amz-"));
}

/* The sort is stable, because the order of a repeated header is signed. */
static bool list_fields(struct backend_signing *g, struct bytes lines)
{
    struct sigv4_request *r = &g->request;
    struct sigv4_field f;

    while (bytes_split(&lines, '\n', &f.value)) {
        size_t i = r->field_count;

        if (!bytes_split(&f.value, ':', &f.name) || !is_signed(f.name)) {
            continue;
        }
        if (i == SIGV4_FIELDS_MAX) {
            return false;
        }
        for (; i > 0 && bytes_compare(r->fields[i - 1].name, f.name) > 0; i--) {
            r->fields[i] = r->fields[i - 1];
        }
        r->fields[i] = f;
        r->field_count++;
    }
    for (size_t i = 0; i < r->field_count; i++) {
        if (i == 0 || !bytes_equal(r->fields[i - 1].name, r->fields[i].name)) {
            buffer_text(&g->names, i > 0 ? ";" : "");
            buffer_append(&g->names, r->fields[i].name);
        }
    }
    r->host = bytes_trim(sigv4_field(r, "host"));
    return true;
}

static bool add_authorization(struct sigv4 *s,
                              const struct backend_signing *g,
                              const struct aws_credentials *credentials,
                              struct call *call)
{
    const struct aws_target *target = call->backend->options.aws;
    struct sigv4_claim claim = {.names = buffer_view(&g->names),
                                .time = bytes_text(g->time)};
    char signature[2 * SIGV4_BYTES + 1] = "";
    char scope[3 * AWS_WORD_BYTES_MAX];
    uint8_t key[SIGV4_BYTES];
    bool made;

    (void)snprintf(scope,
                   sizeof(scope),
                   "%.*s/%s/%s/aws4_request",
                   DAY_LEN,
                   g->time,
                   target->region,
                   target->signing_name);
    claim.scope = bytes_text(scope);
    sigv4_derive(s, credentials->secret, claim.scope, key);
    made = sigv4_sign(s, &g->request, &claim, key, signature);
    sodium_memzero(key, sizeof(key));
    buffer_text(&call->fields, "authorization:" SIGV4_ALGORITHM " Credential=");
    buffer_append(&call->fields, credentials->key_id);
    buffer_printf(&call->fields, "/%s, SignedHeaders=", scope);
    buffer_append(&call->fields, claim.names);
    buffer_printf(&call->fields, ", Signature=%s\n", signature);
    return made && !call->fields.overflowed;
}

/* Whether calls are signed, for a backend with an AWS target and no OAuth. */
static bool backend_sigv4_applies(const struct backend_options *o)
{
    return (o->aws->credentials != NULL || o->aws->service != AWS_LAMBDA) &&
           !backend_has_header(o, bytes_text("authorization"));
}

/* Add the signature's headers to a call of such a backend, in place of earlier
 * ones. `key` may be NULL. False: the request cannot be signed, and the call
 * has failed. */
static bool backend_sigv4_sign(struct sigv4 *s,
                               struct call *call,
                               const struct aws_credentials *key,
                               uint64_t wall_ms)
{
    const struct aws_credentials *credentials =
        key != NULL ? key : &placeholder;
    CLEANUP(signing_done)
    struct backend_signing g = {
        .request.method = call->method != NULL ? call->method : "POST",
        .signed_path.cap = CALL_FIELDS_BYTES_MAX,
        .names.cap = CALL_FIELDS_BYTES_MAX};

    if (!read_url(&g, call)) {
        call_fail(call,
                  "cannot sign the request: its URL is invalid or too long");
        return false;
    }
    set_time(&g, wall_ms);
    sigv4_hash(s, buffer_view(&call->body), g.request.body_hash);
    rewrite_fields(&g, call, credentials->session_token);
    if (!list_fields(&g, buffer_view(&call->fields)) ||
        !add_authorization(s, &g, credentials, call)) {
        call_fail(call,
                  "cannot sign the request: its query is malformed, or it has "
                  "too many parameters or headers");
        return false;
    }
    return true;
}

void backend_aws_send(struct backend_aws *aws,
                      struct backend_line *line,
                      struct call *call)
{
    const struct aws_credentials *key = call->backend->options.aws->credentials;
    bool signs = backend_sigv4_applies(&call->backend->options);

    if (signs && is_provided(key)) {
        key = get_key(aws, line, call);
        if (key == NULL) {
            return;
        }
    }
    call->signed_ms = clock_now().wall_ms + (uint64_t)line->clock_offset_ms;
    if (signs && !backend_sigv4_sign(aws->sigv4, call, key, call->signed_ms)) {
        backend_line_abandon(line, call);
        return;
    }
    if (call->attempts++ > 0) {
        metrics_add(aws->lines->metrics, aws_retries, 1);
    }
    backend_http_send(aws->http, line, call, NULL);
}

/* Whether the response's date shows that the signature's time was wrong. */
static bool correct_clock(struct backend_line *line, const struct call *call)
{
    uint64_t date_ms = backend_fields_date_ms(call);

    if (date_ms == 0 ||
        llabs((int64_t)date_ms - (int64_t)call->signed_ms) < SKEW_MS_MIN) {
        return false;
    }
    line->clock_offset_ms = (int64_t)date_ms - (int64_t)clock_now().wall_ms;
    return true;
}

/* Returns when to retry, or 0. The random delay is shortened to fit into the
 * call's time, but a delay that the service asks for is not. */
static uint64_t back_off(const struct backend_aws *aws,
                         struct backend_line *line,
                         struct call *call,
                         bool throttled)
{
    bool table = backend_service(call->backend) == AWS_DYNAMODB;
    uint64_t base_ms = table ? DYNAMODB_BACKOFF_MS : BACKOFF_MS;
    uint64_t left_ms = backend_line_last_start_ms(call) - now_ms(aws);
    uint8_t cost = throttled ? THROTTLED_RETRY_COST : RETRY_COST;
    uint64_t asked_ms;
    uint64_t most_ms;

    if (!text_decimal(call_field(call, "x-amz-retry-after"), &asked_ms)) {
        asked_ms = call->retry_after_ms;
    }
    if (asked_ms >= left_ms || line->retry_debt + cost > RETRY_DEBT_MAX) {
        return 0;
    }
    line->retry_debt += cost;
    call->retry_cost = cost;
    base_ms = throttled ? THROTTLED_BACKOFF_MS : base_ms;
    most_ms = smaller(base_ms << (call->attempts - 1), left_ms / 2);
    return now_ms(aws) +
           larger(asked_ms, randombytes_uniform((uint32_t)most_ms + 1));
}

/* Returns when to retry, or 0. */
static uint64_t plan_retry(struct backend_aws *aws,
                           struct backend_line *line,
                           struct call *call,
                           enum backend_http_loss loss)
{
    bool table = backend_service(call->backend) == AWS_DYNAMODB;
    enum aws_error error = aws_call_error(call);
    bool corrected = false;

    if (error == AWS_ERROR_SIGNATURE) {
        corrected = correct_clock(line, call);
    } else if (error == AWS_ERROR_EXPIRED &&
               is_provided(call->backend->options.aws->credentials)) {
        backend_credentials_reject(aws->credentials, aws_redact_token(call));
        corrected = true;
    }
    if (call->attempts >= (table ? DYNAMODB_ATTEMPTS_MAX : ATTEMPTS_MAX) ||
        now_ms(aws) >= backend_line_last_start_ms(call)) {
        return 0;
    }
    if (corrected) {
        return now_ms(aws);
    }
    if (error == AWS_ERROR_THROTTLED || loss == BACKEND_HTTP_UNSENT ||
        ((error == AWS_ERROR_TRANSIENT || loss == BACKEND_HTTP_BROKEN) &&
         aws_call_idempotent(call))) {
        return back_off(aws, line, call, error == AWS_ERROR_THROTTLED);
    }
    return 0;
}

void backend_aws_done(struct backend_aws *aws,
                      struct backend_line *line,
                      struct call *call,
                      enum backend_http_loss loss)
{
    uint64_t due_ms = plan_retry(aws, line, call, loss);

    if (due_ms > 0) {
        call_fail(call, "");
        call->error_type[0] = '\0';
        call->retry_after_ms = 0;
        hold(aws, line, call, due_ms);
        return;
    }
    if (call->status / 100 == 2) {
        line->retry_debt -=
            (unsigned)smaller(line->retry_debt, larger(call->retry_cost, 1));
    }
    backend_line_end(line, call);
}

void backend_aws_turn(struct backend_aws *aws)
{
    struct list waiting;

    if (aws == NULL || (!backend_credentials_changed(aws->credentials) &&
                        now_ms(aws) < aws->due_ms)) {
        return;
    }
    aws->due_ms = UINT64_MAX;
    list_init(&waiting);
    list_splice_back(&waiting, &aws->waiters);
    list_each_safe(node, &waiting)
    {
        struct aws_waiter *w = list_entry(node, struct aws_waiter, node);

        if (w->due_ms > now_ms(aws)) {
            hold(aws, w->line, w->call, w->due_ms);
        } else {
            backend_aws_send(aws, w->line, w->call);
        }
        free(w);
    }
}

void backend_aws_renew(struct backend_aws *aws)
{
    if (aws != NULL) {
        backend_credentials_renew(aws->credentials);
    }
}

void backend_aws_close(struct backend_aws *aws)
{
    if (aws == NULL) {
        return;
    }
    list_each_safe(node, &aws->waiters)
    {
        free(list_entry(node, struct aws_waiter, node));
    }
    backend_credentials_close(aws->credentials);
    uv_close((uv_handle_t *)&aws->timer, NULL);
}

void backend_aws_free(struct backend_aws *aws)
{
    if (aws != NULL) {
        backend_credentials_free(aws->credentials);
        sigv4_free(aws->sigv4);
        free(aws);
    }
}
