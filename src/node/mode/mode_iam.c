/* SPDX-License-Identifier: Apache-2.0 */
/* AWS_IAM: Signature Version 4 by one of the node's access keys. On a WebSocket
 * that is signed which would ask the same by POST /event (AppSync Events guide,
 * "IAM subprotocol format"). Tokens (iam_token.h) are passed to mode_jwt. */
#include "base/buffer.h"
#include "base/cleanup.h"
#include "base/larger.h"
#include "proto/appsync/client_msg.h"
#include "proto/appsync/credentials.h"
#include "proto/auth/regex.h"
#include "proto/auth/sigv4.h"
#include "proto/http/http_request.h"
#include "proto/json/json.h"
#include "proto/json/json_value.h"
#include "proto/proxy/ip.h"
#include "src/node/auth/grant.h"
#include "src/node/auth/grant_cache.h"
#include "src/node/config/auth_rules.h"
#include "src/node/mode/mode.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#define SKEW_MS 300000

/* A client is told the same for an unknown key as for a wrong secret. */
#define MISMATCH "the signature does not match any known access key"

/* An access key, for the scope of one day. */
struct iam_entry {
    struct grant_cache_entry cached;
    const struct auth_account *account; /* the cache goes with the rules */
    uint8_t key[SIGV4_BYTES];
};

static bool is_realtime(const struct mode_ask *ask)
{
    return ask->msg != NULL ||
           (ask->right == RIGHT_CONNECT && http_request_upgrade(ask->request));
}

/* `room` gets what has escapes. */
static void read_pairs(struct bytes object,
                       struct buffer *room,
                       struct sigv4_request *r)
{
    struct json_token name;
    struct json j;

    (void)buffer_reserve(room, object.len);
    (void)json_value_open(&j, object, JSON_OBJECT_BEGIN);
    while (r->field_count < SIGV4_FIELDS_MAX &&
           (name = json_next(&j)).type == JSON_STRING) {
        r->fields[r->field_count].name = json_text(name, room);
        r->fields[r->field_count++].value = json_text(json_next(&j), room);
    }
}

static void read_request(const struct mode_ask *ask,
                         struct buffer *room,
                         struct sigv4_request *r)
{
    const struct http_request *http = ask->request;
    bool realtime = is_realtime(ask);

    _Static_assert(HTTP_HEAD_FIELDS_MAX <= SIGV4_FIELDS_MAX, "all fit");
    r->method = realtime ? "POST" : http_request_method_name(http);
    r->path = realtime ? bytes_text("/event") : http_request_path(http);
    r->query = realtime ? bytes_of(NULL, 0) : http_request_query(http);
    r->field_count = 0;
    if (ask->shown.text.len > 0) {
        read_pairs(ask->shown.text, room, r);
    } else {
        r->field_count = http_request_head(http)->field_count;
        for (size_t i = 0; i < r->field_count; i++) {
            r->fields[i].value =
                http_head_at(http_request_head(http), i, &r->fields[i].name);
        }
    }
    r->host = sigv4_field(r, "host");
}

static bool is_host_of(const struct modes *m,
                       const struct mode_ask *ask,
                       const struct sigv4_request *r)
{
    return apis_of_host(m->options->config, r->host) == ask->api;
}

/* Whoever could add one of these would change what is published. */
static bool has_unsigned(const struct sigv4_request *r,
                         const struct sigv4_claim *claim)
{
    for (size_t i = 0; i < r->field_count; i++) {
        struct bytes name = r->fields[i].name;

        if ((bytes_equal_nocase(bytes_of(name.data, smaller(name.len, 3)),
                                "ce-") ||
             bytes_equal_nocase(name, "idempotency-key")) &&
            !sigv4_signs(claim, name)) {
            return true;
        }
    }
    return false;
}

static const char *objection(const struct modes *m,
                             const struct mode_ask *ask,
                             const struct sigv4_request *r,
                             struct sigv4_claim *claim)
{
    uint64_t now_ms = m->now->wall_ms;

    if (!sigv4_parse(
            ask->shown.authorization, sigv4_field(r, "x-amz-date"), claim)) {
        return "the signature is malformed, or does not cover host or "
               "x-amz-date";
    }
    if (!bytes_equal_text(claim->service, "appsync")) {
        return "the signature is for a service other than appsync";
    }
    if (!apis_serve(m->options->config, r->host)) {
        return "the signature is for a host that is not served here";
    }
    if (claim->time_ms > now_ms + SKEW_MS ||
        now_ms > claim->time_ms + SKEW_MS) {
        return "the signature's time differs from this node's clock by more "
               "than 5 minutes";
    }
    if (ask->streamed) {
        return "a streaming NDJSON request cannot be signed";
    }
    return ask->msg == NULL && has_unsigned(r, claim)
               ? "a header that affects the request is not signed"
               : NULL;
}

static bool has_session(const struct auth_account *account,
                        const struct sigv4_request *r)
{
    struct bytes token;

    if (account->session_token.len == 0) {
        return true;
    }
    token = sigv4_field(r, "x-amz-security-token");
    return token.len == account->session_token.len &&
           sodium_memcmp(token.data, account->session_token.data, token.len) ==
               0;
}

/* As JSON.stringify writes it. */
static struct bytes rebuild(const struct client_msg *msg, struct buffer *out)
{
    size_t count = msg->type == CLIENT_MSG_PUBLISH ? msg->event_count : 0;

    buffer_clear(out);
    buffer_text(out, "{\"channel\":\"");
    buffer_append(out, msg->channel);
    for (size_t i = 0; i < count; i++) {
        buffer_text(out, i == 0 ? "\",\"events\":[\"" : "\",\"");
        json_escape(msg->events[i], out);
    }
    buffer_text(out, count > 0 ? "\"]}" : "\"}");
    return buffer_view(out);
}

/* Go escapes '<' and Swift '/', in what they sign as in what they send. */
static struct bytes rebuild_as_sent(const struct client_msg *msg,
                                    struct buffer *out)
{
    buffer_clear(out);
    buffer_text(out, "{\"channel\":");
    buffer_append(out, json_value_find(msg->text, "channel"));
    if (msg->type == CLIENT_MSG_PUBLISH) {
        buffer_text(out, ",\"events\":");
        buffer_append(out, json_value_find(msg->text, "events"));
    }
    buffer_u8(out, '}');
    return buffer_view(out);
}

/* Signers add fields that describe the body: content-length in Go, and
 * x-amz-content-sha256 in Java and JavaScript. Clients that copy only the
 * fields of AWS's guide do not send them. */
static bool lacks(const struct sigv4_request *r,
                  const struct sigv4_claim *claim,
                  const char *name)
{
    return bytes_contain_text(claim->names, name) &&
           sigv4_field(r, name).data == NULL &&
           r->field_count < SIGV4_FIELDS_MAX;
}

static void supply(struct sigv4_request *r, const char *name, const char *value)
{
    r->fields[r->field_count++] =
        (struct sigv4_field){bytes_text(name), bytes_text(value)};
}

/* Some clients sign the host without the port that they send. */
static bool signs(struct modes *m,
                  struct sigv4_request *r,
                  const struct sigv4_claim *claim,
                  const uint8_t *key,
                  struct bytes body)
{
    struct bytes host = r->host;
    size_t sent = r->field_count;
    char hash[2 * SIGV4_BYTES + 1];
    char length[sizeof("18446744073709551615")];
    bool good;

    sigv4_hash(m->sigv4, body, r->body_hash);
    if (lacks(r, claim, "content-length")) {
        (void)snprintf(length, sizeof(length), "%zu", body.len);
        supply(r, "content-length", length);
    }
    if (lacks(r, claim, "x-amz-content-sha256")) {
        sigv4_hex(r->body_hash, hash);
        hash[2 * SIGV4_BYTES] = '\0';
        supply(r, "x-amz-content-sha256", hash);
    }
    good = sigv4_verify(m->sigv4, r, claim, key);
    r->host = ip_without_port(host);
    good = good ||
           (r->host.len < host.len && sigv4_verify(m->sigv4, r, claim, key));
    r->host = host;
    r->field_count = sent;
    return good && !m->text.overflowed;
}

static bool signs_frame(struct modes *m,
                        const struct mode_ask *ask,
                        struct sigv4_request *r,
                        const struct sigv4_claim *claim,
                        const uint8_t *key)
{
    if (ask->right == RIGHT_CONNECT) {
        return signs(m, r, claim, key, bytes_text("{}"));
    }
    return signs(m, r, claim, key, rebuild(ask->msg, &m->text)) ||
           signs(m, r, claim, key, rebuild_as_sent(ask->msg, &m->text));
}

/* What is signed names the API, by its host or by its path: else it could be
 * shown to another. */
static bool verify(struct modes *m,
                   const struct mode_ask *ask,
                   struct sigv4_request *r,
                   const struct sigv4_claim *claim,
                   const uint8_t *key)
{
    char path[sizeof(API_ID_PATH "/event") + API_ID_LEN];
    struct bytes rest = r->path;
    struct bytes id;
    bool good;

    if (!is_realtime(ask)) {
        return (api_id_take_path(&rest, &id) || is_host_of(m, ask, r)) &&
               signs(m, r, claim, key, http_request_body(ask->request));
    }
    if (is_host_of(m, ask, r) && signs_frame(m, ask, r, claim, key)) {
        return true;
    }
    (void)snprintf(path,
                   sizeof(path),
                   API_ID_PATH "%s/event",
                   api_shown_id(&mode_api(m, ask)->api));
    r->path = bytes_text(path);
    good = signs_frame(m, ask, r, claim, key);
    r->path = rest;
    return good;
}

static struct iam_entry *remember(struct modes *m,
                                  const struct grant_cache_key *key,
                                  const struct auth_account *account)
{
    struct iam_entry *entry;
    struct grant grant;

    grant_of_account(&grant, AUTH_AWS_IAM, account);
    entry = grant_cache_add(&m->grants, key, &grant, sizeof(*entry));
    entry->account = account;
    return entry;
}

/* NULL: it does not match. Only a scope that was signed for is remembered. */
static struct iam_entry *believe(struct modes *m,
                                 const struct mode_ask *ask,
                                 struct sigv4_request *r,
                                 const struct sigv4_claim *claim)
{
    struct grant_cache_key key = grant_cache_key(
        &m->grants, mode_kind(AUTH_AWS_IAM, 0, 0), claim->credential);
    struct iam_entry *entry = grant_cache_find(&m->grants, &key);
    const struct auth_account *account =
        entry != NULL ? entry->account
                      : auth_rules_account(&m->options->rules.auth->access_keys,
                                           claim->key_id);
    uint8_t derived[SIGV4_BYTES];

    if (account == NULL || !has_session(account, r)) {
        return NULL;
    }
    if (entry != NULL) {
        return verify(m, ask, r, claim, entry->key) ? entry : NULL;
    }
    m->sigv4 = m->sigv4 != NULL ? m->sigv4 : sigv4_new();
    sigv4_derive(m->sigv4, account->secret, claim->scope, derived);
    if (verify(m, ask, r, claim, derived)) {
        entry = remember(m, &key, account);
        memcpy(entry->key, derived, sizeof(derived));
    }
    sodium_memzero(derived, sizeof(derived));
    return entry;
}

static bool admit(const struct modes *m,
                  const struct mode_ask *ask,
                  struct iam_entry *entry,
                  struct mode_answer *ret)
{
    ret->grant = &entry->cached.grant;
    return rights_of_operator(ask->right) ||
           grant_acts_as_admin(ret->grant, ask->right) ||
           auth_rules_opens(entry->account, &mode_api(m, ask)->api) ||
           mode_refuse(ret,
                       PROBLEM_ACCESS_DENIED,
                       "the access key is not valid for this API");
}

static bool check_proven(struct modes *m,
                         const struct mode_ask *ask,
                         struct mode_answer *ret)
{
    uint64_t source = ask->proven_source;
    const struct auth_account *account =
        auth_rules_account_of(&m->options->rules.auth->access_keys, source);
    struct grant_cache_key key =
        grant_cache_key(&m->grants,
                        mode_kind(AUTH_AWS_IAM, 0, 1),
                        bytes_of(&source, sizeof(source)));
    struct iam_entry *entry = grant_cache_find(&m->grants, &key);

    if (account == NULL) {
        return mode_refuse(
            ret,
            PROBLEM_UNAUTHORIZED,
            "the stream token's access key was changed or removed");
    }
    return admit(
        m, ask, entry != NULL ? entry : remember(m, &key, account), ret);
}

/* Only the request decides, so the response reveals no configured key. */
static bool is_temporary(const struct sigv4_request *r,
                         const struct sigv4_claim *claim)
{
    return bytes_starts_with(claim->key_id, bytes_text("ASIA")) ||
           sigv4_field(r, "x-amz-security-token").len > 0;
}

static bool refuse_mismatch(const struct modes *m,
                            const struct mode_ask *ask,
                            const struct sigv4_request *r,
                            const struct sigv4_claim *claim,
                            struct mode_answer *ret)
{
    const struct auth_account *account =
        auth_rules_account(&m->options->rules.auth->access_keys, claim->key_id);

    ret->log_reason = account == NULL ? "the access key ID is unknown"
                      : !has_session(account, r)
                          ? "the session token is missing or wrong"
                          : "the signature does not match: the secret or the "
                            "signed host, path or body is wrong";
    if (is_temporary(r, claim)) {
        ret->log_reason = account != NULL ? ret->log_reason : NULL;
        return mode_refuse(ret,
                           PROBLEM_TEMPORARY_KEY,
                           "the access key is temporary, so only AWS can "
                           "verify it: use a token for an auth.iam.provider");
    }
    return mode_refuse(ret,
                       ask->right == RIGHT_CONNECT && !ask->early
                           ? PROBLEM_SIGNATURE
                           : PROBLEM_UNAUTHORIZED,
                       MISMATCH);
}

/* Until the channel is known, a token may be meant for the authorizer. */
static bool check_token(struct modes *m,
                        const struct mode_ask *ask,
                        struct mode_answer *ret)
{
    const struct auth_rules *rules = mode_api(m, ask)->auth;

    if (rules->iam_provider_count == 0 ||
        (ask->early && ask->channel == NULL && rules->lambda != NULL &&
         (ask->modes & AUTH_BIT(AUTH_AWS_LAMBDA)) != 0 &&
         regex_matches(rules->lambda_token, ask->shown.authorization))) {
        return false;
    }
    return mode_jwt.check(m, ask, ret);
}

static bool check_signature(struct modes *m,
                            const struct mode_ask *ask,
                            struct mode_answer *ret)
{
    CLEANUP(buffer_done) struct buffer room;
    struct sigv4_request request;
    struct sigv4_claim claim;
    struct iam_entry *entry;
    const char *reason;

    buffer_init(&room, CREDENTIALS_BYTES_MAX);
    if (ask->proven_source != 0) {
        return check_proven(m, ask, ret);
    }
    if (!bytes_starts_with(ask->shown.authorization,
                           bytes_text(SIGV4_ALGORITHM))) {
        return check_token(m, ask, ret);
    }
    read_request(ask, &room, &request);
    reason = objection(m, ask, &request, &claim);
    if (reason != NULL) {
        return mode_refuse(ret, PROBLEM_UNAUTHORIZED, reason);
    }
    if (ask->early) {
        return auth_rules_account(&m->options->rules.auth->access_keys,
                                  claim.key_id) != NULL ||
               refuse_mismatch(m, ask, &request, &claim, ret);
    }
    entry = believe(m, ask, &request, &claim);
    if (entry == NULL) {
        return refuse_mismatch(m, ask, &request, &claim, ret);
    }
    return admit(m, ask, entry, ret);
}

static bool vouches(struct modes *m, const struct grant_terms *terms)
{
    return grant_is_access_key(terms)
               ? auth_rules_account_of(&m->options->rules.auth->access_keys,
                                       terms->source) != NULL
               : mode_jwt.vouches(m, terms);
}

const struct mode mode_iam = {check_signature, vouches};
