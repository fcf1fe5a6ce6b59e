/* SPDX-License-Identifier: Apache-2.0 */
/* An origin is compared with what browsers send, byte by byte: scheme, host and
 * a port that is not the scheme's own, in lower case (Fetch standard, "origin
 * serialisation"). */
#include "src/config/load/settings_doubts.h"

#include "base/cleanup.h"
#include "base/input/duration.h"
#include "base/input/plain_text.h"
#include "base/larger.h"
#include "base/texts.h"
#include "proto/bridge/signature.h"
#include "src/config/load/load_engines.h"
#include "src/config/load/settings_load.h"
#include "src/config/settings/settings_retired.h"
#include "src/config/settings/settings_rows.h"
#include "src/config/settings/settings_table.h"
#include "src/io/cluster/cluster_address.h"
#include "src/io/os/file.h"
#include "src/io/os/machine.h"
#include "src/node/auth/permissions.h"
#include "src/node/config/auth_rules.h"

#include <stdarg.h>
#include <stdio.h>

const char *settings_doubts_origin(const char *origin)
{
    struct bytes whole = bytes_text(origin);
    const char *host = strstr(origin, "://");

    if (strcmp(origin, "*") == 0 || strcmp(origin, "null") == 0) {
        return NULL;
    }
    if (host == NULL) {
        return "an origin must begin with a scheme, such as https://";
    }
    host += strlen("://");
    if (strpbrk(host, "/?#") != NULL) {
        return "an origin must end with its host or port, without a '/'";
    }
    if (strchr(host, '*') != NULL) {
        return "* matches all origins and cannot be part of an origin";
    }
    if (strpbrk(origin, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") != NULL) {
        return "browsers send origins in lower case";
    }
    if ((bytes_starts_with(whole, bytes_text("https:")) &&
         bytes_ends_with(whole, bytes_text(":443"))) ||
        (bytes_starts_with(whole, bytes_text("http:")) &&
         bytes_ends_with(whole, bytes_text(":80")))) {
        return "browsers omit the scheme's default port";
    }
    return NULL;
}

static __attribute__((format(printf, 3, 4))) void warn(doubt_teller *tell,
                                                       const char *setting,
                                                       const char *format,
                                                       ...)
{
    char reason[512];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(reason, sizeof(reason), format, arguments);
    va_end(arguments);
    tell(setting, reason);
}

static void doubt_origins(const char *setting,
                          const struct texts *origins,
                          doubt_teller *tell)
{
    for (size_t i = 0; i < origins->count; i++) {
        const char *fault = settings_doubts_origin(origins->items[i]);

        if (fault != NULL) {
            warn(tell,
                 setting,
                 "the origin '%.200s' can never match: %s",
                 origins->items[i],
                 fault);
        }
    }
}

static void doubt_readable(const char *name,
                           const char *path,
                           doubt_teller *tell)
{
    if (path != NULL && file_permits(path, 007)) {
        tell(name, "the file is readable by all users; run chmod o= on it");
    }
}

static void doubt_modes(const struct settings *s,
                        bool is_dev,
                        doubt_teller *tell)
{
    const struct auth_rules *r = s->api.rules;
    unsigned named = s->api.auth.connect_modes | s->api.auth.publish_modes |
                     s->api.auth.subscribe_modes | AUTH_BIT(AUTH_API_KEY);
    unsigned set_up =
        AUTH_BIT(AUTH_API_KEY) |
        (s->credentials_file != NULL ? AUTH_BIT(AUTH_AWS_IAM) : 0) |
        (s->api.lambda.url != NULL ? AUTH_BIT(AUTH_AWS_LAMBDA) : 0) |
        (r->certificates.count > 0 ? AUTH_BIT(AUTH_CLIENT_CERTIFICATE) : 0);

    for (size_t i = 0; i < s->namespace_count; i++) {
        named |= s->namespaces[i].rules.publish_modes |
                 s->namespaces[i].rules.subscribe_modes;
    }
    for (size_t i = 0; i < r->provider_count; i++) {
        set_up |= AUTH_BIT(r->providers[i].mode);
    }
    if (is_dev) {
        named |= set_up & AUTH_BIT(AUTH_AWS_IAM);
    }
    for (size_t i = 0; i < r->iam_provider_count; i++) {
        set_up |= AUTH_BIT(AUTH_AWS_IAM);
        if (texts_given(&r->iam_providers[i].apis)) { /* they have own modes */
            named |= AUTH_BIT(AUTH_AWS_IAM);
        }
    }
    for (enum auth_mode mode = 0; mode < AUTH_MODE_COUNT; mode++) {
        if (((named ^ set_up) & AUTH_BIT(mode)) != 0) {
            warn(tell,
                 "auth",
                 "%s %s",
                 auth_rules_mode_name(mode),
                 (named & AUTH_BIT(mode)) != 0
                     ? "is listed as an auth mode but is not configured"
                     : "is configured but not listed as an auth mode");
        }
    }
    doubt_readable("auth.iam.credentials_file", s->credentials_file, tell);
    doubt_readable("aws.credentials_file", s->aws.credentials_file, tell);
}

static unsigned modes_of(const struct settings *s,
                         const struct namespace_rules *r,
                         bool writes)
{
    const struct auth_options *api = &s->api.auth;
    unsigned own = writes ? r->publish_modes : r->subscribe_modes;

    return own != 0 ? own : writes ? api->publish_modes : api->subscribe_modes;
}

/* Warn unless the pattern grants `right` in some namespace. */
static void doubt_pattern(const struct settings *s,
                          const struct auth_provider *p,
                          enum right right,
                          char *pattern,
                          doubt_teller *tell)
{
    const struct texts one = {.items = &pattern, .count = 1};
    const char *fault = "this file declares no such namespace";
    bool writes = rights_of_writer(right);

    for (size_t i = 0; i < s->namespace_count; i++) {
        const struct namespace_rules *r = &s->namespaces[i].rules;

        if (!permissions_reach(&one, r->window.name_space)) {
            continue;
        }
        if ((modes_of(s, r, writes) & AUTH_BIT(p->mode)) == 0) {
            fault = writes ? "auth.publish or publish_auth lacks its mode"
                           : "auth.subscribe or subscribe_auth lacks its mode";
        } else if (!permissions_reach(&p->within, r->window.name_space)) {
            fault = "its setting within excludes that";
        } else {
            return;
        }
    }
    warn(tell,
         "auth",
         "provider \"%s\" cannot grant %s on %s: %s",
         p->name,
         rights_name(right),
         pattern,
         fault);
}

static void doubt_provider(const struct settings *s,
                           const struct auth_provider *p,
                           doubt_teller *tell)
{
    for (enum right right = 0; right < RIGHTS_OF_CHANNELS; right++) {
        for (size_t i = 0; i <= p->role_count; i++) {
            const struct texts *list =
                i == 0 ? &p->patterns[right] : &p->roles[i - 1].patterns[right];

            for (size_t k = 0; k < list->count; k++) {
                doubt_pattern(s, p, right, list->items[k], tell);
            }
        }
        if (p->claims[right] != NULL) {
            doubt_pattern(s, p, right, (char[]){"*"}, tell);
        }
    }
}

static void doubt_secret_forms(const char *section,
                               const char *title,
                               const struct backend_options *o,
                               doubt_teller *tell)
{
    for (size_t i = 0; i < o->secrets.count; i++) {
        struct bytes secret = bytes_text(o->secrets.items[i]);
        const char *warning =
            signature_secret_valid(secret)
                ? signature_secret_warning(secret, o->single_signature)
                : NULL;

        if (warning != NULL) {
            warn(tell,
                 o->secret_files.count > 0 ? "secret_files" : "secrets",
                 "secret %zu of %s \"%.200s\" %s",
                 i + 1,
                 section,
                 title,
                 warning);
        }
    }
}

static void doubt_backend(const char *section,
                          const char *title,
                          const struct backend_options *o,
                          doubt_teller *tell)
{
    struct why why;

    if (backend_check_reserved(o, &why) != 0) {
        warn(tell, section, "%.200s, so it is not sent", why.text);
    }
    doubt_secret_forms(section, title, o, tell);
}

static void doubt_backends(const struct settings *s, doubt_teller *tell)
{
    doubt_backend("auth", "lambda", &s->api.lambda, tell);
    for (size_t i = 0; i < s->sink_count; i++) {
        doubt_backend("sink", s->sinks[i].name, &s->sinks[i].backend, tell);
    }
    for (size_t i = 0; i < s->function_count; i++) {
        const struct settings_function *f = &s->functions[i];

        doubt_backend("function", f->name, &f->backend, tell);
    }
    for (size_t i = 0; i < s->namespace_count; i++) {
        const struct settings_namespace *n = &s->namespaces[i];
        AUTO_FREE char *name = texts_string(n->rules.window.name_space);

        if (n->hooks[HANDLER_SUBSCRIBE].fail == HANDLER_OPEN) {
            warn(tell,
                 "on_subscribe.fail",
                 "open defeats notBefore in namespace \"%s\": a "
                 "reader gets all earlier events if the handler fails",
                 name);
        }
        for (size_t k = 0; k < HANDLER_OPERATIONS; k++) {
            doubt_backend("namespace", name, &n->hooks[k].backend, tell);
        }
    }
}

static bool has_user_limit(const struct namespace_rules *r)
{
    return (r->user_limit.events | r->user_limit.bytes |
            r->user_limit.bytes_per_day) != 0;
}

/* The first setting that limits or handles only what clients publish. */
static const char *publish_setting(const struct settings_namespace *n)
{
    const struct namespace_rules *r = &n->rules;

    return n->code_kinds[HANDLER_PUBLISH] != HANDLER_NONE  ? "code"
           : n->hooks[HANDLER_PUBLISH].backend.url != NULL ? "on_publish.url"
           : r->rates.events_per_s > 0                     ? "events_per_second"
           : r->rates.bytes_per_s > 0                      ? "bytes_per_second"
           : has_user_limit(r)                             ? "user_limit"
           : r->log_bytes_max > 0                          ? "log_bytes_max"
           : r->channels_max > 0                           ? "channels_max"
                                                           : NULL;
}

/* A node without an engine's program still serves what it has. */
static void doubt_engines(const struct settings *s, doubt_teller *tell)
{
    struct why why;

    if (load_engines_find_programs(s, &why) != 0) {
        tell("engine", why.text);
    }
    for (size_t i = 0; i < s->namespace_count; i++) {
        const struct settings_namespace *n = &s->namespaces[i];
        const char *setting = publish_setting(n);
        AUTO_FREE char *name = texts_string(n->rules.window.name_space);

        if (n->source.engine != NULL && !n->source.publish && setting != NULL) {
            warn(tell,
                 setting,
                 "the records of a source are not limited and pass "
                 "no publish handler, and clients cannot publish to "
                 "namespace \"%s\"",
                 name);
        }
    }
}

static void doubt_retention(const struct settings *s, doubt_teller *tell)
{
    uint64_t kept_ms = s->log_age_max_ms;
    char stated[DURATION_TEXT_BYTES_MAX];
    char kept[DURATION_TEXT_BYTES_MAX];

    duration_print(kept_ms, kept);
    for (size_t i = 0; i < s->namespace_count; i++) {
        const struct namespace_rules *r = &s->namespaces[i].rules;
        const struct log_window *w = &r->window;

        if (r->history && r->keep == NAMESPACE_KEEP_ALL &&
            w->age_max_ms != SETTINGS_UNSET && w->age_max_ms > kept_ms) {
            duration_print(w->age_max_ms, stated);
            warn(tell,
                 "log.age_max",
                 "namespace \"%.*s\" keeps events for %s instead of "
                 "its age_max of %s; raise log.age_max",
                 (int)w->name_space.len,
                 (const char *)w->name_space.data,
                 kept,
                 stated);
        }
    }
}

static void doubt_replaced(const struct texts *names, doubt_teller *tell)
{
    for (size_t i = 0; i < names->count; i++) {
        tell(names->items[i],
             strcmp(names->items[i], "keys.issuer_files") == 0
                 ? "ignored, because --dev uses its own issuer; to trust "
                   "others too, put their public keys in keys.issuers"
                 : "ignored, because --dev uses the files in its directory");
    }
}

static void doubt_retired(const struct texts *names, doubt_teller *tell)
{
    for (size_t i = 0; i < names->count; i++) {
        warn(tell,
             names->items[i],
             "this setting no longer exists, so delete it; %s",
             settings_retired_find(bytes_text(names->items[i]))->warning);
    }
}

/* The names of peers are looked up only if this node is on loopback, so that a
 * slow resolver does not delay the start of a working node. A socket on ::
 * reaches both families. */
void settings_doubts_cluster(const struct settings *s, doubt_teller *tell)
{
    const char *host = s->cluster.listen.host;
    struct cluster_place own = cluster_address_locate(host, true);
    bool hidden =
        own.loopback ||
        cluster_address_locate(s->cluster.advertise.host, true).loopback;
    struct address seed;

    if (own.family != AF_UNSPEC && !own.local) {
        warn(tell, "cluster.listen", "%s is not this machine's address", host);
    }
    for (size_t i = 0; own.local && i < s->cluster_join.count; i++) {
        const char *text = s->cluster_join.items[i];
        int rc = address_parse(bytes_text(text), &seed, NULL);
        struct cluster_place peer =
            cluster_address_locate(rc == 0 ? seed.host : "", hidden);

        if (peer.family != AF_UNSPEC && hidden && !peer.local) {
            warn(tell,
                 own.loopback ? "cluster.listen" : "cluster.advertise",
                 "%s cannot reach this node on loopback; correct the name in "
                 "/etc/hosts, or listen on the machine's network address",
                 text);
        } else if (peer.family != AF_UNSPEC && peer.family != own.family &&
                   strcmp(host, "::") != 0) {
            warn(tell, "cluster.join", "%s is of the other IP version", text);
        }
    }
}

void settings_doubts_tell(const struct settings *s,
                          bool is_dev,
                          doubt_teller *tell)
{
    const struct auth_provider *p;
    size_t descriptors;
    size_t most = machine_connections_max(s->server.shards, &descriptors);

    /* In a cluster, another node may name some. */
    if (s->issuers.count + s->issuer_files.count == 0 &&
        s->cluster.listen.host[0] == '\0') {
        tell("keys.issuers",
             "no issuer is configured, so no issued API key is accepted; "
             "create one with 'weir key issuer'");
    }
    doubt_origins("cors.allowed_origins", &s->api.allowed_origins, tell);
    for (size_t i = 0; i < s->namespace_count; i++) {
        doubt_origins("origins", &s->namespaces[i].rules.origins, tell);
    }
    doubt_modes(s, is_dev, tell);
    for (size_t i = 0; (p = auth_rules_provider(s->api.rules, i)); i++) {
        if (!texts_given(&p->apis)) { /* other APIs are not in the file */
            doubt_provider(s, p, tell);
        }
    }
    if (s->dns != NULL && s->dns[0] == '*' && strchr(s->dns + 2, '.') == NULL) {
        tell("admin.dns",
             "TLS clients reject a wildcard directly below a top-level name; "
             "add a label, as in *.weir.localhost");
    }
    doubt_backends(s, tell);
    doubt_engines(s, tell);
    doubt_retention(s, tell);
    doubt_replaced(&s->replaced_by_dev, tell);
    doubt_retired(&s->retired, tell);
    if (s->api.limits.connections_max > most) {
        warn(tell,
             "limits.connections_max",
             "lowered to %zu by the open-file limit of %zu (ulimit "
             "-n, LimitNOFILE)",
             most,
             descriptors);
    }
}
