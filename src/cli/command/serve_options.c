/* SPDX-License-Identifier: Apache-2.0 */
/* --check reads everything that a start would read, and makes nothing. Names of
 * hosts need not be known where a file is checked. */
#include "src/cli/command/serve_options.h"

#include "base/check.h"
#include "base/cleanup.h"
#include "src/cli/args/say.h"
#include "src/cli/command/serve_cluster.h"
#include "src/config/control_plane/plane_check.h"
#include "src/config/load/load_engines.h"
#include "src/config/load/settings_doubts.h"
#include "src/config/load/settings_file.h"
#include "src/config/load/settings_load.h"
#include "src/config/settings/settings_print.h"
#include "src/config/settings/settings_table.h"
#include "src/config/settings/settings_value.h"
#include "src/io/cluster/cluster_address.h"
#include "src/io/os/issuer.h"
#include "src/io/sandbox/sandbox.h"
#include "src/io/server/data_dir.h"
#include "src/io/tls/tls.h"
#include "src/io/tls/tls_context.h"
#include "src/node/config/auth_rules.h"

#include <time.h>

static void print_settings(void (*print)(struct buffer *out))
{
    CLEANUP(buffer_done) struct buffer text = {.cap = SETTINGS_PRINT_BYTES_MAX};

    print(&text);
    fwrite(text.data, 1, text.len, stdout);
}

/* What only a table can know: which options go together. */
static int check_together(const struct options *o)
{
    bool dev = options_has(o, "dev");
    bool config = options_has(o, "config");

    if (!dev && !config) {
        return options_complain(o->command,
                                "missing --dev DIR or --config FILE");
    }
    if (!dev &&
        (options_has(o, "listen") || options_has(o, "tls-listen") ||
         options_has(o, "replay") || options_has(o, "cluster-listen") ||
         options_has(o, "join") || options_has(o, "cluster-secret-file"))) {
        return options_complain(
            o->command,
            "--listen, --tls-listen, --replay, --cluster-listen, --join and "
            "--cluster-secret-file require --dev; without it, use the settings "
            "in the configuration file");
    }
    if (!dev && options_has(o, "fixed-namespaces")) {
        return options_complain(o->command,
                                "--fixed-namespaces requires --dev");
    }
    if (dev && options_has(o, "check")) {
        return options_complain(o->command,
                                "--check cannot be used with --dev");
    }
    return 0;
}

static void set(struct settings *s, const char *name, const char *value)
{
    const struct settings_entry *entry =
        settings_table_find(&settings_table_node, name);
    struct bytes text = bytes_text(value);

    check(settings_value_assign(entry, s, &text, 1, NULL) == 0);
}

/* What an option says is what a setting would; `target` is what has that. */
static int take(const struct options *o,
                const char *option,
                const struct settings_entry *entry,
                void *target)
{
    const char *value = options_value(o, option);
    struct why why;

    if (value != NULL && settings_value_assign_text(
                             entry, target, bytes_text(value), &why) != 0) {
        return options_complain(o->command, "--%s: %s", option, why.text);
    }
    return 0;
}

/* The rules of "default" are those of every namespace that the file has not. */
static int take_replay(const struct options *o, struct settings *s)
{
    const struct settings_entry *entry =
        settings_table_find(&settings_titled_namespace, "replay");
    struct bytes usual = bytes_text(SERVE_OPTIONS_REPLAY);
    struct bytes name = bytes_text("default");
    struct settings_namespace *others = settings_namespace(s, name);

    if (others == NULL) {
        s->dev_default = s->namespace_count > 0;
        check(settings_add_namespace(s, name, &others, NULL) == 0);
    }
    if (others->rules.replay_ms == 0 &&
        others->rules.keep == NAMESPACE_KEEP_ALL) {
        check(settings_value_assign(entry, others, &usual, 1, NULL) == 0);
    }
    return take(o, "replay", entry, others);
}

static int take_admin(const struct options *o, struct settings *s)
{
    return take(o,
                "admin-listen",
                settings_table_find(&settings_table_node, "admin.listen"),
                s);
}

static int take_all(const struct options *o, struct settings *s)
{
    static const char *const taken[][2] = {
        {"listen", "listen"},
        {"tls-listen", "tls.listen"},
        {"admin-listen", "admin.listen"},
        {"cluster-listen", "cluster.listen"},
        {"cluster-secret-file", "cluster.secret_file"},
        {"join", "cluster.join"},
    };
    bool clustered = options_has(o, "cluster-listen");
    bool secret = options_has(o, "cluster-secret-file");

    if (!clustered && (secret || options_has(o, "join"))) {
        return options_complain(
            o->command,
            "--join and --cluster-secret-file require --cluster-listen");
    }
    if (clustered && !secret) {
        return options_complain(o->command,
                                "--cluster-listen needs --cluster-secret-file");
    }
    for (size_t i = 0; i < sizeof(taken) / sizeof(taken[0]); i++) {
        const struct settings_entry *entry =
            settings_table_find(&settings_table_node, taken[i][1]);
        int status = take(o, taken[i][0], entry, s);

        if (status != 0) {
            return status;
        }
    }
    return take_replay(o, s);
}

/* Read the file, or none, and what --set says; `ret_set`: that is wrong. */
static int load_settings(const struct options *o,
                         const char *path,
                         struct settings *s,
                         bool *ret_set,
                         struct why *why)
{
    const char *texts[OPTIONS_GIVEN_MAX + 1];
    struct settings_file_sets sets = {.texts = texts};
    int rc;

    while ((texts[sets.count] = options_value_at(o, "set", sets.count)) !=
           NULL) {
        sets.count++;
    }
    rc = path == NULL
             ? settings_file_parse(s, "", bytes_of(NULL, 0), &sets, why)
             : settings_file_read(s, path, &sets, why);
    *ret_set = sets.wrong;
    return rc;
}

static int read_settings(const struct options *o,
                         const char *path,
                         struct settings *s)
{
    struct why why;
    bool set;
    int rc = load_settings(o, path, s, &set, &why);

    if (set) {
        return options_complain(o->command, "--set: %s", why.text);
    }
    return rc == 0 ? 0 : options_fail(o, &why);
}

/* What is in the directory is --dev's own, whatever the file says. A file from
 * another machine then works without its keys. */
static void own_files(const struct dev *dev,
                      bool after_file,
                      struct settings *s)
{
    const char *const files[][2] = {
        {"data_dir", dev->data_dir},
        {"tls.certificate", dev->certificate},
        {"tls.key", dev->certificate_key},
        {"keys.issuer_files", dev->issuer_public},
    };
    struct settings own;

    settings_init(&own);
    for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
        const struct settings_entry *entry =
            settings_table_find(&settings_table_node, files[i][0]);

        set(&own, files[i][0], files[i][1]);
        if (settings_value_keep(entry, s, &own) && after_file) {
            texts_add(&s->replaced_by_dev, bytes_text(files[i][0]));
        }
    }
    settings_done(&own);
}

/* What stands before the options, and the file. */
static int begin_dev(const struct options *o,
                     const struct dev *dev,
                     struct settings *s,
                     struct why *why)
{
    const char *config = options_value(o, "config");

    set(s, "tls.listen", SERVE_OPTIONS_TLS_LISTEN);
    set(s, "auth.iam.credentials_file", dev->aws_credentials);
    s->api.auth.connect_modes |= AUTH_BIT(AUTH_AWS_IAM);
    s->api.auth.publish_modes = s->api.auth.subscribe_modes =
        s->api.auth.connect_modes;
    s->keys_select_api = true;
    s->any_namespace = !options_has(o, "fixed-namespaces");
    own_files(dev, false, s);
    return config != NULL ? settings_file_read(s, config, NULL, why) : 0;
}

static int read_dev(const struct options *o, struct serve_options *ret)
{
    struct settings *s = &ret->settings;
    struct why why;
    int status;

    if (dev_paths(options_value(o, "dev"), &ret->dev, &why) != 0 ||
        begin_dev(o, &ret->dev, s, &why) != 0) {
        return options_fail(o, &why);
    }
    status = take_all(o, s);
    if (status != 0) {
        return status;
    }
    own_files(&ret->dev, true, s);
    status = read_settings(o, NULL, s);
    if (status != 0) {
        return status;
    }
    if (s->server.listen.host[0] == '\0' || s->tls.listen.host[0] == '\0') {
        return options_complain(o->command,
                                "a development node cannot have listen = none "
                                "or tls.listen = none");
    }
    dev_choose_dns(&ret->dev, s->tls.listen.host, s->dns);
    s->dns_domain = ret->dev.has_subdomains ? DEV_DOMAIN : NULL;
    if (dev_prepare(
            &ret->dev, s->tls.listen.host, (uint64_t)time(NULL), &why) != 0) {
        return options_fail(o, &why);
    }
    ret->is_dev = true;
    return 0;
}

int serve_options_issuers(const struct settings *s,
                          struct buffer *ret,
                          struct why *why)
{
    uint8_t key[ISSUER_PUBLIC_BYTES];
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < s->issuers.count; i++) {
        rc = issuer_parse(bytes_text(s->issuers.items[i]), key, why);
        if (rc == 0) {
            buffer_append(ret, bytes_of(key, sizeof(key)));
        }
    }
    for (size_t i = 0; rc == 0 && i < s->issuer_files.count; i++) {
        rc = issuer_read_public(s->issuer_files.items[i], key, why);
        if (rc == 0) {
            buffer_append(ret, bytes_of(key, sizeof(key)));
        }
    }
    check(!ret->overflowed);
    return rc;
}

struct texts serve_options_files(const char *config, const struct settings *s)
{
    const char *others[] = {config,
                            s->tls.context.certificate_file,
                            s->tls.context.key_file,
                            s->tls.context.client_ca_file,
                            s->cluster_secret_file};
    struct texts files = {0};

    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        if (others[i] != NULL) {
            texts_add(&files, bytes_text(others[i]));
        }
    }
    texts_add_all(&files, &s->issuer_files);
    settings_load_files(s, &files);
    return files;
}

/* The files that the settings name. */
static int check_files(const struct settings *s, struct why *why)
{
    CLEANUP(buffer_done)
    struct buffer issuers = {.cap = SERVE_OPTIONS_ISSUERS_BYTES_MAX};
    struct tls_context *tls = NULL;
    int rc = serve_options_issuers(s, &issuers, why);

    if (rc == 0 && serve_cluster_wanted(s)) {
        struct serve_cluster cluster;

        rc = serve_cluster_read(s, &cluster, why);
        if (rc == 0) {
            rc = cluster_address_check(
                &cluster.server.listen, &cluster.server.advertise, why);
        }
        serve_cluster_done(&cluster);
    } else if (rc == 0) {
        rc = data_dir_check_alone(s->server.log.dir, why);
    }
    if (rc == 0 && (s->upgrade_hold || serve_cluster_wanted(s))) {
        rc = data_dir_check_hold(s->server.log.dir, !s->upgrade_hold, why);
    }
    if (rc == 0 && s->tls.listen.host[0] != 0) {
        rc = tls_context_new_server(&s->tls.context, &tls, why);
        tls_context_unref(tls);
    }
    return rc;
}

static void say_doubt(const char *setting, const char *reason)
{
    say_line("weir serve", "warning: %s: %s", setting, reason);
}

/* Root reads every file, but a service manager starts the node as its user. */
static void say_verdict(const char *config, const struct settings *s)
{
    CLEANUP(texts_done) struct texts files = serve_options_files(config, s);
    bool needs_root = false;
    struct why why;

    for (size_t i = 0; i < files.count; i++) {
        int rc = sandbox_check_readable(
            &s->server.sandbox, s->server.log.dir, files.items[i], &why);

        if (rc != 0) {
            say_doubt("sandbox.user", why.text);
        }
        needs_root |= rc == RC_DENIED;
    }
    printf("%s: good%s\n",
           config,
           needs_root ? " only if the node is started as root" : "");
}

static int read_config(const struct options *o, struct settings *s)
{
    CLEANUP(catalog_done) struct catalog said = {0};
    CLEANUP(texts_done) struct texts warnings = {0};
    int status = read_settings(o, options_value(o, "config"), s);
    struct why why;

    if (status == 0) {
        status = take_admin(o, s);
    }
    if (status != 0 || !options_has(o, "check")) {
        return status;
    }
    if (check_files(s, &why) != 0 || settings_load(s, &said, &why) != 0 ||
        load_engines_find_programs(s, &why) != 0) {
        return options_fail(o, &why);
    }
    settings_doubts_tell(s, false, say_doubt);
    settings_doubts_cluster(s, say_doubt);
    if (plane_check((struct plane_source){s, &said}, &warnings, &why) != 0) {
        return options_fail(o, &why);
    }
    for (size_t i = 0; i < warnings.count; i++) {
        say_line("weir serve", "warning: %s", warnings.items[i]);
    }
    return 0;
}

bool serve_options_read(const struct options *o,
                        struct serve_options *ret,
                        int *ret_status)
{
    if (options_has(o, "sample-config") || options_has(o, "list-settings")) {
        print_settings(options_has(o, "sample-config") ? settings_print_sample
                                                       : settings_print_help);
        *ret_status = 0;
        return false;
    }
    *ret_status = check_together(o);
    if (*ret_status != 0) {
        return false;
    }
    memset(ret, 0, sizeof(*ret));
    ret->command_line = o;
    settings_init(&ret->settings);
    *ret_status = options_has(o, "dev") ? read_dev(o, ret)
                                        : read_config(o, &ret->settings);
    if (*ret_status == 0 && !options_has(o, "check")) {
        return true;
    }
    if (*ret_status == 0) {
        say_verdict(options_value(o, "config"), &ret->settings);
    }
    settings_done(&ret->settings);
    return false;
}

int serve_options_read_again(const struct serve_options *o,
                             struct settings *ret,
                             struct why *why)
{
    const char *path = options_value(o->command_line, "config");
    bool set;
    int rc = 0;

    settings_init(ret);
    if (o->is_dev) {
        rc = begin_dev(o->command_line, &o->dev, ret, why);
        check(rc != 0 ||
              take_all(o->command_line, ret) == 0); /* as at the start */
        own_files(&o->dev, true, ret);
        ret->dns_domain = o->settings.dns_domain;
    }
    if (rc == 0) {
        rc = load_settings(
            o->command_line, o->is_dev ? NULL : path, ret, &set, why);
    }
    check(take_admin(o->command_line, ret) == 0);
    return rc;
}

bool serve_options_url(const struct serve_options *o,
                       const struct address at[SERVER_PORTS],
                       enum server_port port,
                       char ret[ADDRESS_URL_BYTES_MAX])
{
    bool tls = port == SERVER_TLS ||
               (port == SERVER_ADMIN && o->settings.server.admin_tls);

    address_url(&at[port], tls ? "https" : "http", ret);
    return at[port].host[0] != '\0';
}
