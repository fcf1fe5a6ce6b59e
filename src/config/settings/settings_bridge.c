/* SPDX-License-Identifier: Apache-2.0 */
/* What code exports says what a hook's URL is: the handler itself, or the data
 * source of request() and response(). */
#include "src/config/settings/settings_bridge.h"

#include "base/cleanup.h"
#include "base/input/plain_text.h"
#include "base/larger.h"
#include "base/rc.h"
#include "base/text.h"
#include "proto/appsync/channel_name.h"
#include "proto/bridge/signature.h"
#include "src/config/settings/settings_value.h"
#include "src/io/backend/backend_http.h"
#include "src/io/backend/backend_reach.h"
#include "src/io/backend/worker.h"
#include "src/io/os/file.h"
#include "src/io/os/secret_file.h"
#include "src/io/server/server.h"
#include "src/io/tls/pem_file.h"
#include "src/io/tls/tls_identity.h"
#include "src/node/common/backend.h"
#include "src/node/config/handler.h"
#include "src/node/config/namespace.h"
#include "src/node/fanout/subscription.h"

static const char *const hook_names[] = {"on_publish", "on_subscribe"};

/* Earlier releases signed with a file's bytes as saved, byte order mark
 * included. A receiver may verify with those, so they go to `as_saved`. */
static int read_secret(const char *path,
                       struct texts *secrets,
                       struct texts *as_saved,
                       struct why *why)
{
    CLEANUP(buffer_wipe) struct buffer file = {.cap = SECRET_FILE_BYTES_MAX};
    CLEANUP(buffer_wipe) struct buffer text = {.cap = 2 * file.cap};
    int rc = file_read(path, &file, why);
    struct bytes saved = bytes_chomp(buffer_view(&file));
    struct bytes secret;

    if (rc != 0) {
        return rc;
    }
    rc = plain_text_decode(buffer_view(&file), &text, why);
    if (rc != 0) {
        return why_wrap(why, rc, "'%s'", path);
    }
    secret = plain_text_trim(buffer_view(&text));
    if (bytes_equal(saved, secret) || !signature_secret_valid(saved)) {
        texts_add(secrets, secret);
    } else if (signature_secret_valid(secret)) {
        texts_add(secrets, secret);
        texts_add(as_saved, saved);
    } else {
        texts_add(secrets, saved);
    }
    return 0;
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

int settings_bridge_secrets(struct backend_options *o, struct why *why)
{
    CLEANUP(texts_done) struct texts as_saved = {0};
    int rc = read_auth(&o->auth, why);

    for (size_t i = 0; rc == 0 && i < o->secret_files.count; i++) {
        rc = read_secret(o->secret_files.items[i], &o->secrets, &as_saved, why);
    }
    if (rc == 0 && as_saved.count > 0 &&
        o->secrets.count + as_saved.count > SIGNATURE_SECRETS_MAX) {
        return why_set(why,
                       RC_MALFORMED,
                       "secret_files: remove the byte order marks and other "
                       "invisible characters from the files");
    }
    texts_add_all(&o->secrets, &as_saved);
    return rc;
}

/* NULL: they go together. */
static const char *contradiction(const struct server_hook *said,
                                 enum handler_kind coded)
{
    bool has_url = said->backend.url != NULL || said->unknown;

    if (coded == HANDLER_FUNCTION && has_url) {
        return "url: not allowed, because the code handles this hook without a "
               "data source";
    }
    if (coded != HANDLER_SOURCE && said->channel != NULL) {
        return "channel: needs code with request() and response()";
    }
    if (said->invoke == HANDLER_EVENT && (coded != HANDLER_NONE || !has_url)) {
        return "invoke: event needs a url and cannot be used with code for "
               "this hook";
    }
    if (!has_url &&
        (said->backend.headers.count + said->backend.secret_files.count > 0 ||
         backend_auth_used(&said->backend.auth) ||
         said->backend.auth.certificate_file != NULL)) {
        return "needs a url";
    }
    return NULL;
}

static int make_hook(const struct settings *s,
                     struct server_hook *said,
                     struct handler *h,
                     enum handler_operation operation,
                     struct why *why)
{
    struct handler_hook *hook = &h->hooks[operation];
    const char *wrong = contradiction(said, hook->kind);
    int rc;

    if (said->channel != NULL &&
        (channel_name_parse(bytes_text(said->channel), &hook->bus) != 0 ||
         !channel_name_scope(&hook->bus, s->api) ||
         settings_namespace(s, channel_name_namespace(&hook->bus)) == NULL)) {
        wrong = "channel: expected a channel in a configured namespace";
    }
    if (wrong != NULL) {
        return why_set(why, RC_MALFORMED, "%s", wrong);
    }
    hook->invoke = said->invoke;
    hook->fail = said->fail;
    if (said->backend.url == NULL && !said->unknown) {
        return 0;
    }
    rc = settings_bridge_secrets(&said->backend, why);
    said->backend.breaks = true;
    said->backend.status_only = said->invoke == HANDLER_EVENT;
    hook->backend = backend_new(h->name, hook_names[operation], &said->backend);
    hook->kind = hook->kind == HANDLER_NONE ? HANDLER_DIRECT : hook->kind;
    return rc != 0 || said->backend.url == NULL
               ? rc
               : backend_check(&said->backend, why);
}

static void make_code(const struct server_namespace *n, struct handler *h)
{
    struct backend_options o = {.concurrency_max = UINT64_MAX};
    AUTO_FREE char *use = worker_use(
        h->name, WORKER_CODE_FILE, bytes_text(n->code), n->any_syntax);

    for (int i = 0; i < HANDLER_OPERATIONS; i++) {
        h->hooks[i].kind = n->code_kinds[i];
        o.timeout_ms = larger(o.timeout_ms, n->hooks[i].backend.timeout_ms);
    }
    o.code = use;
    h->code = backend_new(h->name, "code", &o);
}

int settings_bridge_handler(const struct settings *s,
                            struct server_namespace *n,
                            struct why *why)
{
    struct handler *h =
        handler_new(n->window.name_space, n->handler_queue_bytes_max);

    n->rules.handler = h;
    if (n->rules.presence_events &&
        !bytes_equal_text(n->window.name_space, NAMESPACE_SYSTEM)) {
        return why_set(why,
                       RC_MALFORMED,
                       "presence_events: set it in the namespace \"%s\"",
                       NAMESPACE_SYSTEM);
    }
    if (n->code != NULL) {
        make_code(n, h);
    }
    for (int i = 0; i < HANDLER_OPERATIONS; i++) {
        int rc = make_hook(s, &n->hooks[i], h, i, why);

        if (rc != 0) {
            return why_wrap(why, rc, "%s", hook_names[i]);
        }
    }
    return 0;
}

static int make_namespace(const struct settings *s,
                          struct server_namespace *n,
                          struct worker *worker,
                          struct why *why)
{
    AUTO_FREE char *name = texts_string(n->window.name_space);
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
    if (rc == 0) {
        rc = settings_bridge_handler(s, n, why);
    }
    return rc == 0 ? 0 : why_wrap(why, rc, "namespace \"%s\"", name);
}

static int make_function(struct settings_function *f, struct why *why)
{
    int rc = settings_bridge_secrets(&f->backend, why);

    if (rc == 0) {
        rc = backend_check(&f->backend, why);
    }
    return rc == 0 ? 0 : why_wrap(why, rc, "function \"%.200s\"", f->name);
}

int settings_bridge_sink(struct sink_options *sink,
                         struct buffer *out,
                         struct why *why)
{
    int rc = settings_bridge_secrets(&sink->backend, why);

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

/* Who has connection events sent somewhere wants them made. */
static int find_namespaces(struct settings *s,
                           const struct sink_options *sink,
                           struct why *why)
{
    struct channel_name patterns[SUBSCRIPTION_PATTERNS_MAX];
    struct server_namespace *added;
    int rc = 0;

    sink_options_patterns(sink, patterns);
    for (size_t i = 0; rc == 0 && i < sink->channels.count; i++) {
        struct bytes name = channel_name_namespace(&patterns[i]);

        if (settings_namespace(s, name) != NULL) {
            continue;
        }
        if (bytes_equal_text(name, NAMESPACE_SYSTEM)) {
            rc = settings_add_namespace(s, name, &added, why);
        } else if (!s->server.any_namespace) {
            rc = why_set(why,
                         RC_NOT_FOUND,
                         "channels: there is no namespace \"%.*s\"",
                         (int)name.len,
                         (const char *)name.data);
        }
    }
    return rc;
}

static int make_sink(struct settings *s,
                     struct sink_options *sink,
                     struct why *why)
{
    CLEANUP(buffer_done) struct buffer definition;
    int rc;

    buffer_init(&definition, SINK_DEFINITION_BYTES_MAX - 256);
    rc = settings_bridge_sink(sink, &definition, why);
    if (rc == 0 && sink->api == NULL) {
        rc = find_namespaces(s, sink, why);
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

int settings_bridge_make(struct settings *s, struct why *why)
{
    CLEANUP(worker_end) struct worker worker = {0};
    int rc = check_http(&s->server.backends.http, why);

    for (size_t i = 0; rc == 0 && i < s->sink_count; i++) {
        rc = make_sink(s, &s->sinks[i], why);
    }
    for (size_t i = 0; rc == 0 && i < s->function_count; i++) {
        rc = make_function(&s->functions[i], why);
    }
    for (size_t i = 0; rc == 0 && i < s->namespace_count; i++) {
        rc = make_namespace(s, &s->namespaces[i], &worker, why);
    }
    return rc;
}

static void add_files(const struct backend_options *o, struct texts *files)
{
    const char *paths[] = {
        o->auth.client_secret_file, o->auth.certificate_file, o->auth.key_file};

    texts_add_all(files, &o->secret_files);
    for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++) {
        if (paths[i] != NULL) {
            texts_add(files, bytes_text(paths[i]));
        }
    }
}

void settings_bridge_files(const struct settings *s, struct texts *files)
{
    add_files(&s->lambda, files);
    if (s->server.backends.http.ca_file != NULL) {
        texts_add(files, bytes_text(s->server.backends.http.ca_file));
    }
    for (size_t i = 0; i < s->namespace_count; i++) {
        const struct server_namespace *n = &s->namespaces[i];

        if (n->code_file != NULL) {
            texts_add(files, bytes_text(n->code_file));
        }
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
}
