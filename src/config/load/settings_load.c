/* SPDX-License-Identifier: Apache-2.0 */
/* This file checks only what does not reach the catalog: the named files and
 * the node's own settings. The compiler checks the rest. */
#include "src/config/load/settings_load.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/input/plain_text.h"
#include "base/larger.h"
#include "base/text.h"
#include "proto/auth/jwks.h"
#include "proto/auth/jwt_secret.h"
#include "proto/bridge/signature.h"
#include "proto/proxy/ip.h"
#include "src/config/compile/compile_auth.h"
#include "src/config/load/access_keys.h"
#include "src/config/load/load_access.h"
#include "src/config/load/load_aws.h"
#include "src/config/load/load_catalog.h"
#include "src/config/load/load_secrets.h"
#include "src/config/settings/settings.h"
#include "src/config/settings/settings_auth.h"
#include "src/config/settings/settings_rows.h"
#include "src/config/settings/settings_value.h"
#include "src/io/backend/backend_reach.h"
#include "src/io/backend/worker.h"
#include "src/io/os/file.h"
#include "src/io/os/machine.h"
#include "src/io/os/secret_file.h"
#include "src/io/tls/pem_file.h"
#include "src/io/tls/tls_identity.h"
#include "src/node/auth/iam_token.h"

#include <assert.h>

/* How long a peer may take to answer our close. */
#define CLOSE_TIMEOUT_MS 5000

/* Three copies of the records of about eight subscriptions. */
#define RESUME_BYTES_PER_CONNECTION ((size_t)8 << 10)
#define RESUME_BYTES_MIN ((size_t)32 << 20)

static int read_secret(const char *path, struct texts *secrets, struct why *why)
{
    CLEANUP(buffer_wipe) struct buffer text = {.cap = SECRET_FILE_BYTES_MAX};
    int rc = file_read_text(path, &text, why);

    if (rc == 0) {
        texts_add(secrets, plain_text_trim(buffer_view(&text)));
    }
    return rc;
}

/* Read the file of the setting `name`_file, if it is set, into `*ret`. */
static int read_credential(const char *name,
                           const char *path,
                           size_t bytes_max,
                           const char **ret,
                           struct why *why)
{
    CLEANUP(buffer_wipe) struct buffer text = {.cap = bytes_max};
    int rc;

    if (path == NULL) {
        return 0;
    }
    if (*ret != NULL) {
        return why_set(
            why, RC_MALFORMED, "set either %s or %s_file", name, name);
    }
    rc = file_read_text(path, &text, why);
    if (rc == 0 && plain_text_trim(buffer_view(&text)).len == 0) {
        rc = why_set(why, RC_MALFORMED, "'%s' is empty", path);
    } else if (rc == 0 && !text_utf8_valid(buffer_view(&text))) {
        rc = why_set(why, RC_MALFORMED, "'%s' is not UTF-8 text", path);
    }
    if (rc != 0) {
        return why_wrap(why, rc, "%s_file", name);
    }
    *ret = texts_string(plain_text_trim(buffer_view(&text)));
    return 0;
}

static int read_auth(struct backend_auth *a, struct why *why)
{
    int rc = read_credential("oauth.client_secret",
                             a->client_secret_file,
                             SETTINGS_VALUE_TEXT_BYTES_MAX,
                             &a->oauth.secret,
                             why);

    if (rc == 0) {
        rc = read_credential("client_certificate",
                             a->certificate_file,
                             BACKEND_AUTH_PEM_BYTES_MAX,
                             &a->certificate,
                             why);
    }
    if (rc == 0) {
        rc = read_credential("client_key",
                             a->key_file,
                             BACKEND_AUTH_PEM_BYTES_MAX,
                             &a->key,
                             why);
    }
    return rc != 0 || a->certificate == NULL || a->key == NULL
               ? rc
               : tls_identity_check(a->certificate, a->key, why);
}

/* Read the files that a backend names, and check it with their content. */
static int load_backend(struct backend_options *o, struct why *why)
{
    int rc = read_auth(&o->auth, why);

    for (size_t i = 0; rc == 0 && i < o->secret_files.count; i++) {
        rc = read_secret(o->secret_files.items[i], &o->secrets, why);
    }
    return rc != 0 || o->secret_files.count == 0 ? rc : backend_check(o, why);
}

static int load_hook(struct backend_options *o, struct why *why)
{
    if (o->url != NULL) {
        return load_backend(o, why);
    }
    return o->secret_files.count > 0 || o->auth.certificate_file != NULL
               ? why_set(why, RC_MALFORMED, "needs a url")
               : 0;
}

static int load_namespace(const struct settings *s,
                          struct settings_namespace *n,
                          struct worker *worker,
                          struct why *why)
{
    AUTO_FREE char *name = texts_string(n->rules.window.name_space);
    struct worker_code code = {0};
    int rc = 0;

    if (n->code_file != NULL && worker->pid == 0) {
        rc = worker_start(&s->server.backends.workers, worker, why);
    }
    if (rc == 0 && n->code_file != NULL) {
        rc = worker_load(worker, name, n->code_file, n->any_syntax, &code, why);
    }
    n->code = code.text;
    memcpy(n->code_kinds, code.kinds, sizeof(code.kinds));
    for (size_t i = 0; rc == 0 && i < HANDLER_OPERATIONS; i++) {
        rc = load_hook(&n->hooks[i].backend, why);
        if (rc != 0) {
            (void)why_wrap(
                why, rc, i == HANDLER_PUBLISH ? "on_publish" : "on_subscribe");
        }
    }
    return rc == 0 ? 0 : why_wrap(why, rc, "namespace \"%s\"", name);
}

int settings_load_sink(struct sink_options *sink,
                       struct buffer *out,
                       struct why *why)
{
    int rc = load_backend(&sink->backend, why);

    if (rc == 0) {
        rc = sink_options_check(sink, why);
    }
    if (rc == 0) {
        sink_options_print(sink, false, out);
    }
    return rc == 0 && out->overflowed
               ? why_set(why, RC_TOO_LARGE, "the headers are too long")
               : rc;
}

/* A sink for connection events implies the namespace in which they are made. */
static int load_sink(struct settings *s,
                     struct sink_options *sink,
                     struct why *why)
{
    CLEANUP(buffer_wipe)
    struct buffer definition = {.cap = SINK_DEFINITION_BYTES_MAX - 256};
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    struct settings_namespace *added;
    int rc = settings_load_sink(sink, &definition, why);

    if (rc == 0) {
        sink_options_patterns(sink, patterns);
    }
    for (size_t i = 0; rc == 0 && i < sink->channels.count; i++) {
        struct bytes name = channel_name_namespace(&patterns[i]);

        if (bytes_equal_text(name, NAMESPACE_SYSTEM) &&
            settings_namespace(s, name) == NULL) {
            rc = settings_add_namespace(s, name, &added, why);
        }
    }
    return rc == 0 ? 0 : why_wrap(why, rc, "sink \"%s\"", sink->name);
}

static int check_http(const struct backend_http_options *o, struct why *why)
{
    const struct texts *lists[] = {&o->reach.allow, &o->reach.deny};

    for (size_t k = 0; k < 2; k++) {
        for (size_t i = 0; i < lists[k]->count; i++) {
            if (!backend_reach_valid(lists[k]->items[i])) {
                return why_set(why,
                               RC_MALFORMED,
                               "backends: '%s' is not an IP address or a "
                               "network such as 10.0.0.0/8",
                               lists[k]->items[i]);
            }
        }
    }
    if (o->ca_file != NULL && pem_file_check_encoding(o->ca_file, why) != 0) {
        return why_wrap(why, RC_MALFORMED, "backends.ca_file");
    }
    return o->ca_file == NULL || file_exists(o->ca_file)
               ? 0
               : why_set(why,
                         RC_NOT_FOUND,
                         "backends.ca_file: cannot find '%s'",
                         o->ca_file);
}

/* Reads the files that the authentication settings name.
 * A file's content is checked here, where the error can name the file. */

static int read_jwt_secret(const char *path,
                           struct texts *secrets,
                           struct why *why)
{
    CLEANUP(buffer_wipe) struct buffer text = {.cap = JWKS_BYTES_MAX};
    int rc = file_read_text(path, &text, why);
    struct bytes secret = plain_text_trim(buffer_view(&text));
    const char *fault = jwt_secret_fault(secret);

    if (rc != 0) {
        return rc;
    }
    if (fault != NULL) {
        return why_set(why, RC_MALFORMED, "'%s': %s", path, fault);
    }
    texts_add(secrets, secret);
    return 0;
}

static int read_provider(struct auth_provider *p, struct why *why)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = JWKS_BYTES_MAX};
    int rc;

    if (p->secrets.count + p->secret_files.count > JWT_SECRET_COUNT_MAX) {
        return why_set(
            why,
            RC_TOO_LARGE,
            "secrets and secret_files together exceed the limit of %d",
            JWT_SECRET_COUNT_MAX);
    }
    for (size_t i = 0; i < p->secret_files.count; i++) {
        rc = read_jwt_secret(p->secret_files.items[i], &p->secrets, why);
        if (rc != 0) {
            return why_wrap(why, rc, "secret_files");
        }
    }
    rc = compile_auth_check_provider(p, why);
    if (rc != 0 || p->jwks == NULL || backend_url_valid(p->jwks)) {
        return rc;
    }
    rc = file_read_text(p->jwks, &text, why);
    p->jwks_text = texts_string(buffer_view(&text));
    return rc != 0 ? rc : compile_auth_check_keys(p, why);
}

/* Read the keys and secrets of all token providers. */
static int load_auth_providers(struct auth_rules *r, struct why *why)
{
    for (size_t i = 0; i < r->provider_count; i++) {
        struct auth_provider *p = &r->providers[i];
        int rc = read_provider(p, why);

        if (rc != 0) {
            return why_wrap(why,
                            rc,
                            "%s \"%s\"",
                            settings_auth_table(p->mode)->of,
                            p->name);
        }
    }
    return 0;
}

static int read_iam_providers(struct auth_rules *r, struct why *why)
{
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < r->iam_provider_count; i++) {
        struct auth_provider *p = &r->iam_providers[i];

        rc = iam_token_prepare(p, why);
        rc = rc != 0 ? rc : read_provider(p, why);
        rc = rc != 0
                 ? why_wrap(
                       why, rc, "%s \"%s\"", settings_titled_iam.of, p->name)
                 : compile_auth_provider(p, "", why);
    }
    return rc;
}

static int read_access_keys(const char *path,
                            struct auth_rules *r,
                            struct why *why)
{
    CLEANUP(buffer_wipe) struct buffer text = {.cap = ACCESS_KEYS_BYTES_MAX};
    uint8_t *locked;
    int rc = file_read_text(path, &text, why);

    if (rc == 0) {
        r->credentials = locked = alloc_secret(text.len);
        rc = access_keys_parse(bytes_keep(&locked, buffer_view(&text)),
                               NULL,
                               &r->access_keys,
                               why);
    }
    if (rc != 0) {
        return why_wrap(why, rc, "auth.iam.credentials_file");
    }
    compile_auth_accounts(&r->access_keys);
    return 0;
}

static int make_arrival(const struct settings *s,
                        struct auth_rules *r,
                        struct why *why)
{
    r->hosts = texts_copy(&s->hosts);
    for (size_t i = 0; i < s->hosts.count; i++) {
        const char *host = s->hosts.items[i];

        if (strpbrk(host + (strncmp(host, "*.", 2) == 0), "*:/ ") != NULL) {
            return why_set(why,
                           RC_MALFORMED,
                           "hosts: '%s' is not NAME or *.NAME, without a port",
                           host);
        }
    }
    for (; r->proxy_count < s->proxies.count; r->proxy_count++) {
        const char *text = s->proxies.items[r->proxy_count];

        if (!ip_network_parse(bytes_text(text), &r->proxies[r->proxy_count])) {
            return why_set(why,
                           RC_MALFORMED,
                           "proxies.trusted: '%s' is not an IP address or a "
                           "network such as 10.0.0.0/8",
                           text);
        }
    }
    if (s->api.auth.proxy_protocol && r->proxy_count == 0) {
        return why_set(
            why, RC_MALFORMED, "proxies.protocol: needs proxies.trusted");
    }
    if (s->tls.context.client_ca_file == NULL &&
        (r->certificates.count > 0 || s->tls.context.client_required)) {
        return why_set(
            why, RC_MALFORMED, "client certificates need tls.client_ca");
    }
    return 0;
}

static_assert(SECRET_FILE_HASH_BYTES == API_SUM_BYTES, "as api_key_sum()");

static int read_static_keys(const struct texts *files,
                            struct auth_rules *r,
                            struct why *why)
{
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < files->count; i++) {
        r->static_keys[i].end_ms = MOMENT_NEVER;
        rc =
            secret_file_hash(files->items[i], NULL, r->static_keys[i].sum, why);
    }
    r->static_key_count = files->count;
    return rc == 0 ? 0 : why_wrap(why, rc, "keys.static_key_files");
}

/* Complete what all APIs inherit from the node: hosts, proxies, certificates
 * and access keys. */
static int load_auth_node(struct settings *s, struct why *why)
{
    struct auth_rules *r = s->api.rules;
    int rc = make_arrival(s, r, why);

    r->options = s->api.auth;
    compile_auth_accounts(&r->certificates);
    rc = rc != 0 ? rc : read_iam_providers(r, why);
    rc = rc != 0 ? rc : read_static_keys(&s->static_key_files, r, why);
    return rc == 0 && s->credentials_file != NULL
               ? read_access_keys(s->credentials_file, r, why)
               : rc;
}

static int load_resources(struct settings *s, struct why *why)
{
    CLEANUP(worker_end) struct worker worker = {0};
    int rc = check_http(&s->server.backends.http, why);

    for (size_t i = 0; rc == 0 && i < s->sink_count; i++) {
        rc = load_sink(s, &s->sinks[i], why);
    }
    for (size_t i = 0; rc == 0 && i < s->function_count; i++) {
        rc = load_backend(&s->functions[i].backend, why);
        if (rc != 0) {
            return why_wrap(
                why, rc, "function \"%.200s\"", s->functions[i].name);
        }
    }
    for (size_t i = 0; rc == 0 && i < s->namespace_count; i++) {
        rc = load_namespace(s, &s->namespaces[i], &worker, why);
    }
    if (rc == 0 && (s->api.lambda.url != NULL || s->api.lambda_token != NULL)) {
        rc = load_backend(&s->api.lambda, why);
        if (rc != 0) {
            return why_wrap(why, rc, "auth.lambda");
        }
    }
    return rc != 0 ? rc : load_auth_providers(s->api.rules, why);
}

/* By default, one user's history may take a quarter of the log, through all
 * nodes together. cluster.join may be one name for all of them, and a record of
 * 2 KB takes a page of 4 KB. A new channel takes less of the index than of the
 * quota.
 *
 * With limits.user_limit.events, the other limits for users have defaults. It
 * then takes 20 users, each with a quota and a day's refill, to fill the log in
 * a day. The subscribe rate lets a full tab reconnect and load its pages every
 * 5 seconds. */
static void derive_limits(const struct settings *s, struct config_node *node)
{
    struct namespace_user_limit *user = &node->user_limit;
    struct shard_limits *l = &node->limits;
    bool on = user->events > 0;

    if (on && user->bytes == 0) {
        user->bytes = larger(user->events * 10 * K, 1 * M);
    }
    if (user->bytes_per_day == 0) {
        bool alone = s->cluster.listen.host[0] == '\0';
        uint64_t nodes = alone ? 1 : larger(s->cluster_join.count, 3);
        uint64_t records = node->log_bytes_max / 2 / nodes;

        user->history_bytes =
            smaller(smaller(records / 4, s->server.log.index_bytes_max / nodes),
                    NAMESPACE_QUOTA_MAX - 1);
        user->bytes_per_day =
            on ? smaller(records / 20 / 2, NAMESPACE_QUOTA_MAX - 1) : 0;
    }
    if (l->user_subscribes_per_min == SETTINGS_UNSET) {
        l->user_subscribes_per_min = on ? 24 * l->subscriptions_max : 0;
    }
    if (l->user_history_per_s == SETTINGS_UNSET) {
        l->user_history_per_s = on ? 1 * M : 0;
    }
}

struct config_node settings_load_node(const struct settings *s)
{
    struct config_node node = {
        .limits = s->api.limits,
        .auth = s->api.rules,
        .user_limit = s->user_limit,
        .log_bytes_max = s->server.log.bytes_max,
        .log = {.age_max_ms = s->log_age_max_ms,
                .default_age_ms = s->log_age_max_ms != SETTINGS_UNSET
                                      ? s->log_age_max_ms
                                      : SETTINGS_TYPES_AGE_MS,
                .bytes_max = s->server.log.bytes_max,
                .index_bytes_max = s->server.log.index_bytes_max},
        .copies = s->cluster.listen.host[0] != '\0' ? s->cluster.copies : 0,
        .aws = s->aws,
        .engines = s->engines,
        .engine_count = s->engine_count,
        .cell_name = s->server.cell.name,
        .upgrade_hold = s->upgrade_hold,
        .dev_default = s->dev_default,
        .any_namespace = s->any_namespace,
        .check_identity = tls_identity_check};
    size_t descriptors;

    derive_limits(s, &node);
    node.limits.close_timeout_ms = CLOSE_TIMEOUT_MS;
    node.limits.connections_max =
        smaller(node.limits.connections_max,
                machine_connections_max(s->server.shards, &descriptors));
    if (node.limits.resume_bytes_max == 0) {
        node.limits.resume_bytes_max =
            larger(node.limits.connections_max * RESUME_BYTES_PER_CONNECTION,
                   RESUME_BYTES_MIN);
    }
    return node;
}

int settings_load_shared(struct settings *s,
                         struct catalog *ret,
                         struct why *why)
{
    struct config_node node = settings_load_node(s);
    int rc = load_resources(s, why);

    rc = rc != 0 ? rc : load_catalog(s, ret, why);
    rc = rc != 0 || !s->shared_only ? rc : load_secrets_check(s, why);
    return rc != 0 ? rc : load_catalog_check(ret, &node, why);
}

static int load_engine(struct engine_settings *e, struct why *why)
{
    int rc = read_credential("password",
                             e->password_file,
                             SETTINGS_VALUE_TEXT_BYTES_MAX,
                             &e->password,
                             why);

    if (rc == 0 && e->ca_file != NULL && !file_exists(e->ca_file)) {
        rc =
            why_set(why, RC_NOT_FOUND, "ca_file: cannot find '%s'", e->ca_file);
    }
    if (rc == 0 && e->ca_file != NULL &&
        pem_file_check_encoding(e->ca_file, why) != 0) {
        rc = why_wrap(why, RC_MALFORMED, "ca_file");
    }
    return rc == 0 ? 0 : why_wrap(why, rc, "engine \"%s\"", e->name);
}

static int load_cell(struct cell_options *o, struct why *why)
{
    uint8_t secret[CLUSTER_SECRET_BYTES];
    int rc = read_credential("cell.secret",
                             o->secret_file,
                             SETTINGS_VALUE_TEXT_BYTES_MAX,
                             &o->secret,
                             why);

    if (rc == 0 && o->secret != NULL &&
        cluster_secret_parse(bytes_text(o->secret), secret) != 0) {
        rc = why_set(why,
                     RC_MALFORMED,
                     "cell.secret%s: not a secret from 'weir key secret'",
                     o->secret_file != NULL ? "_file" : "");
    }
    if (rc == 0 && o->secret_file != NULL &&
        file_permits(o->secret_file, 007)) {
        rc = why_set(why,
                     RC_DENIED,
                     "cell.secret_file: '%s' is readable or writable by all "
                     "users; run chmod o= on it",
                     o->secret_file);
    }
    explicit_bzero(secret, sizeof(secret));
    return rc;
}

int settings_load(struct settings *s, struct catalog *ret, struct why *why)
{
    int rc = settings_load_shared(s, ret, why);

    for (size_t i = 0; rc == 0 && i < s->engine_count; i++) {
        rc = load_engine(&s->engines[i], why);
    }
    rc = rc != 0 ? rc : load_cell(&s->server.cell, why);
    rc = rc != 0 ? rc : load_aws(&s->aws, why);
    rc = rc != 0 ? rc : load_auth_node(s, why);
    rc = rc != 0 ? rc : load_access_check(s, why);
    return rc != 0 ? rc : load_secrets_check(s, why);
}

static void add_file(const char *path, struct texts *files)
{
    if (path != NULL) {
        texts_add(files, bytes_text(path));
    }
}

static void add_files(const struct backend_options *o, struct texts *files)
{
    texts_add_all(files, &o->secret_files);
    add_file(o->auth.client_secret_file, files);
    add_file(o->auth.certificate_file, files);
    add_file(o->auth.key_file, files);
}

void settings_load_files(const struct settings *s, struct texts *files)
{
    const struct auth_rules *r = s->api.rules;
    const struct auth_provider *p;

    for (size_t i = 0; (p = auth_rules_provider(r, i)) != NULL; i++) {
        if (p->jwks_text != NULL) {
            texts_add(files, bytes_text(p->jwks));
        }
        texts_add_all(files, &p->secret_files);
    }
    texts_add_all(files, &s->static_key_files);
    add_file(s->credentials_file, files);
    add_file(s->aws.credentials_file, files);
    add_file(s->server.cell.secret_file, files);
    add_files(&s->api.lambda, files);
    add_file(s->server.backends.http.ca_file, files);
    for (size_t i = 0; i < s->namespace_count; i++) {
        const struct settings_namespace *n = &s->namespaces[i];

        add_file(n->code_file, files);
        for (int k = 0; k < HANDLER_OPERATIONS; k++) {
            add_files(&n->hooks[k].backend, files);
        }
    }
    for (size_t i = 0; i < s->sink_count; i++) {
        add_files(&s->sinks[i].backend, files);
    }
    for (size_t i = 0; i < s->function_count; i++) {
        add_files(&s->functions[i].backend, files);
    }
    for (size_t i = 0; i < s->engine_count; i++) {
        const struct engine_settings *e = &s->engines[i];

        add_file(e->password_file, files);
        add_file(e->ca_file, files);
    }
}
