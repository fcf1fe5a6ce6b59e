/* SPDX-License-Identifier: Apache-2.0 */
/* Walks the items of the file; remembers each setting's line, to tell of
 * repetitions and of settings that do not go together. */
#include "src/config/load/settings_file.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/cleanup.h"
#include "base/rc.h"
#include "base/text.h"
#include "base/why.h"
#include "proto/appsync/url.h"
#include "src/config/load/config_variable.h"
#include "src/config/load/load_engines.h"
#include "src/config/load/load_secrets.h"
#include "src/config/settings/config_text.h"
#include "src/config/settings/settings_auth.h"
#include "src/config/settings/settings_engine.h"
#include "src/config/settings/settings_find.h"
#include "src/config/settings/settings_retired.h"
#include "src/config/settings/settings_table.h"
#include "src/config/settings/settings_value.h"
#include "src/io/os/file.h"
#include "src/io/os/issuer.h"
#include "src/node/common/backend.h"

#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define ENTRIES_MAX 192
#define NAME_BYTES_MAX 128
#define LINE_OF_SET UINT_MAX /* the command line's */

/* The section that the reader is in. */
struct load_place {
    const struct settings_table *table;
    void *target;                 /* what the table's settings fill */
    char section[NAME_BYTES_MAX]; /* "limits." while inside limits */
    unsigned override_line;       /* of the enclosing `override`; 0: none */
    struct bytes title;           /* of the section that `table` describes */
};

struct load {
    struct settings *settings;
    struct load_place at;
    struct load_place outside[CONFIG_TEXT_DEPTH_MAX]; /* of `at` */
    size_t depth;
    unsigned lines[ENTRIES_MAX]; /* where each entry was set; 0: nowhere */
    unsigned titled_lines[ENTRIES_MAX];
    unsigned role_lines[ENTRIES_MAX];
    struct load_engines_lines engine_lines;
    unsigned copies_line; /* that wants some of a namespace; 0: none does */
    unsigned line;        /* that a complaint is about */
    const char *name;     /* of the file */
    int rc;               /* of the first fault; 0: there is none yet */
    struct why faults;    /* one behind the other */
    char written_dir[FILE_PATH_BYTES_MAX]; /* data_dir, if it was resolved */
};

/* What is wrong with one setting hides nothing of the next. */
static void add_fault(struct load *l, int rc, const struct why *why)
{
    const struct why before = l->faults;

    (void)why_set(&l->faults,
                  rc,
                  "%s%s%s:%u: %s",
                  before.text,
                  l->rc != 0 ? "; " : "",
                  l->name,
                  l->line,
                  why->text);
    l->rc = l->rc != 0 ? l->rc : rc;
}

/* The section and the name within, as one dotted name. */
static int full_name(const struct load *l,
                     struct bytes name,
                     char ret[NAME_BYTES_MAX],
                     struct why *why)
{
    size_t len = strlen(l->at.section);

    if (len + name.len >= NAME_BYTES_MAX) {
        return why_set(why, RC_TOO_LARGE, "the name is too long");
    }
    memcpy(ret, l->at.section, len);
    memcpy(ret + len, name.data, name.len);
    ret[len + name.len] = 0;
    return 0;
}

static unsigned *lines_of(struct load *l, const struct settings_table *table)
{
    return table == &settings_table_node    ? l->lines
           : table == &settings_titled_role ? l->role_lines
                                            : l->titled_lines;
}

static bool is_same_file(const char *a, const char *b)
{
    struct stat first;
    struct stat second;

    return stat(a, &first) == 0 && stat(b, &second) == 0 &&
           first.st_dev == second.st_dev && first.st_ino == second.st_ino;
}

static int resolve(const char *directory, char **path, struct why *why)
{
    char beside[FILE_PATH_BYTES_MAX];
    int rc;

    if ((*path)[0] == '/' || backend_url_valid(*path)) {
        return 0;
    }
    rc = file_join(directory, *path, beside, why);
    if (rc == 0) {
        free(*path);
        *path = alloc_text(beside);
    }
    return rc;
}

/* Resolve the relative paths that were just assigned to `entry` against the
 * directory of the file. A symbolic link to the file is not followed, because
 * Kubernetes swaps its target at every change, and the paths must not move. */
static int resolve_paths(struct load *l,
                         const struct settings_entry *entry,
                         struct why *why)
{
    AUTO_FREE char *copy = alloc_text(l->name);
    const char *directory = dirname(copy);
    void *field = (char *)l->at.target + entry->offset;
    const struct texts *list = field;
    int rc = 0;

    if (!entry->path || is_same_file(".", directory)) {
        return 0;
    }
    if (field == &l->settings->server.log.dir) {
        (void)snprintf(l->written_dir,
                       sizeof(l->written_dir),
                       "%s",
                       l->settings->server.log.dir);
    }
    if (entry->type == SETTINGS_TEXT) {
        return resolve(directory, field, why);
    }
    for (size_t i = 0; rc == 0 && i < list->count; i++) {
        rc = resolve(directory, &list->items[i], why);
    }
    return rc;
}

static int take_retired(struct load *l,
                        const struct settings_retired *retired,
                        struct bytes value,
                        struct why *why)
{
    CLEANUP(buffer_done)
    struct buffer texts = {.cap = CONFIG_VARIABLE_BYTES_MAX};
    int rc = config_variable_replace(&value, 1, &texts, why);

    if (retired->current == NULL ||
        !bytes_equal_text(value, retired->current)) {
        texts_add(&l->settings->retired, bytes_text(retired->name));
    }
    return rc != 0 ? rc : settings_retired_check(retired, value, why);
}

static void note_place(struct load *l, const char *name)
{
    char place[WHY_BYTES_MAX];

    (void)snprintf(place, sizeof(place), "%.400s:%u", l->name, l->line);
    load_secrets_note(l->settings, l->at.table, l->at.title, name, place);
}

static int take_setting(struct load *l,
                        struct config_text_item *item,
                        struct why *why)
{
    CLEANUP(buffer_done)
    struct buffer texts = {.cap = CONFIG_VARIABLE_BYTES_MAX};
    const struct settings_table *table = l->at.table;
    unsigned *lines = lines_of(l, table);
    char name[NAME_BYTES_MAX];
    const struct settings_retired *retired;
    const struct settings_entry *entry;
    unsigned *line;
    int rc = full_name(l, item->name, name, why);

    if (rc != 0) {
        return rc;
    }
    retired = settings_retired_find(bytes_text(name));
    if (retired != NULL && table == &settings_table_node && !item->is_list) {
        return take_retired(l, retired, item->values[0], why);
    }
    entry = settings_find(table, name, why);
    if (entry == NULL) {
        return RC_NOT_FOUND;
    }
    line = &lines[entry - table->entries];
    if (*line != 0 && *line >= l->at.override_line) {
        return why_set(
            why, RC_EXISTS, "%s: already set on line %u", name, *line);
    }
    *line = item->line;
    note_place(l, name);
    load_engines_note(&l->engine_lines, l->settings, table, name, item->line);
    if (table == &settings_titled_engine && l->settings->shared_only) {
        return 0;
    }
    if (item->is_list && !settings_table_is_list(entry)) {
        return why_set(
            why, RC_MALFORMED, "%s: expected one value, not a list", name);
    }
    if (!entry->patterns) {
        rc = config_variable_replace(
            item->values, item->value_count, &texts, why);
    }
    if (rc == 0) {
        rc = settings_value_assign(
            entry, l->at.target, item->values, item->value_count, why);
    }
    if (rc == 0) {
        rc = resolve_paths(l, entry, why);
    }
    if (table == &settings_titled_namespace && l->copies_line == 0 &&
        ((struct settings_namespace *)l->at.target)->rules.copies > 1) {
        l->copies_line = item->line;
    }
    return rc == 0 ? 0 : why_wrap(why, rc, "%s", name);
}

/* The namespace or provider that an `override` continues; NULL: it is new. */
static void *find_titled(struct settings *s,
                         const struct settings_table *table,
                         struct bytes title)
{
    if (table == &settings_titled_namespace) {
        return settings_namespace(s, title);
    }
    return settings_auth_find(s->api.rules, table, title);
}

static int open_titled(struct load *l,
                       const struct settings_table *table,
                       const struct config_text_item *item,
                       struct why *why)
{
    struct settings_namespace *name_space = NULL;
    void **target = &l->at.target;
    void *found = NULL;
    int rc = 0;

    if (!item->has_title) {
        return why_set(why,
                       RC_MALFORMED,
                       "%s %s needs a name: %s \"default\" { }",
                       table == &settings_titled_engine ? "an" : "a",
                       table->of,
                       table->of);
    }
    if (l->at.override_line > 0 &&
        (found = find_titled(l->settings, table, item->title)) != NULL) {
        *target = found;
    } else if (table == &settings_titled_sink) {
        rc = settings_add_sink(l->settings, item->title, target, why);
    } else if (table == &settings_titled_function) {
        rc = settings_add_function(l->settings, item->title, target, why);
    } else if (table == &settings_titled_engine) {
        rc = settings_engine_add(l->settings, item->title, target, why);
    } else if (table == &settings_titled_namespace) {
        rc = settings_add_namespace(l->settings, item->title, &name_space, why);
        *target = name_space;
    } else if (table == &settings_titled_role) {
        rc = settings_auth_add_role(*target, item->title, target, why);
    } else {
        rc = settings_auth_add(
            l->settings->api.rules, table, item->title, target, why);
        if (rc == 0) {
            settings_auth_locate(
                l->settings->api.rules, table, *target, l->name, item->line);
        }
    }
    memset(lines_of(l, table), 0, sizeof(l->titled_lines));
    load_engines_note(&l->engine_lines, l->settings, table, "", item->line);
    l->at.table = table;
    l->at.title = item->title;
    l->at.section[0] = '\0';
    return rc;
}

static int open_section(struct load *l,
                        const struct config_text_item *item,
                        struct why *why)
{
    char name[NAME_BYTES_MAX];
    int rc = full_name(l, item->name, name, why);

    check(l->depth < CONFIG_TEXT_DEPTH_MAX);
    l->outside[l->depth++] = l->at;
    if (rc != 0) {
        return rc;
    }
    if (l->depth == 1 && !item->has_title && strcmp(name, "override") == 0) {
        l->at.override_line = item->line;
        return 0;
    }
    for (size_t i = 0; settings_titled_all[i] != NULL; i++) {
        if (l->at.table == &settings_table_node &&
            strcmp(name, settings_titled_all[i]->of) == 0) {
            return open_titled(l, settings_titled_all[i], item, why);
        }
    }
    if (settings_table_has_roles(l->at.table) &&
        strcmp(name, settings_titled_role.of) == 0) {
        return open_titled(l, &settings_titled_role, item, why);
    }
    load_engines_note(
        &l->engine_lines, l->settings, l->at.table, name, item->line);
    (void)snprintf(l->at.section, sizeof(l->at.section), "%.100s.", name);
    if (l->at.table == &settings_table_node && !item->has_title &&
        settings_retired_has_section(l->at.section)) {
        return 0;
    }
    return settings_find_section(l->at.table,
                                 bytes_text(name),
                                 item->has_title ? " with a name" : "",
                                 why);
}

static int take_items(struct load *l, struct bytes text, struct why *why)
{
    struct config_text reader;
    struct config_text_item item;
    struct why fault;
    int rc = 0;

    config_text_init(&reader, text);
    while (rc == 0) {
        rc = config_text_next(&reader, &item, why);
        if (rc != 0) {
            l->line = reader.line;
            return rc;
        }
        l->line = item.line;
        switch (item.kind) {
        case CONFIG_TEXT_END:
            return 0;
        case CONFIG_TEXT_SETTING:
            rc = take_setting(l, &item, &fault);
            if (rc != 0) {
                add_fault(l, rc, &fault);
                rc = 0;
            }
            break;
        case CONFIG_TEXT_SECTION:
            rc = open_section(l, &item, why);
            break;
        case CONFIG_TEXT_SECTION_END:
            l->at = l->outside[--l->depth];
            break;
        }
    }
    return rc;
}

static unsigned line_of(const struct load *l, const char *name)
{
    const struct settings_entry *entry =
        settings_table_find(&settings_table_node, name);

    check(entry != NULL);
    return l->lines[entry - settings_table_node.entries];
}

/* A part of a cluster's settings would leave a node silently on its own. */
static int check_cluster(struct load *l, struct why *why)
{
    const struct settings *s = l->settings;
    const struct {
        const char *name;
        bool given;
    } others[] = {
        {"cluster.advertise", s->cluster.advertise.host[0] != 0},
        {"cluster.join", s->cluster_join.count > 0},
        {"cluster.secret_file", s->cluster_secret_file != NULL},
        {"cluster.urls", s->cluster_urls.count > 0},
        {"cluster.may_be_alone", s->cluster.may_be_alone},
    };
    struct url url;

    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        if (others[i].given && s->cluster.listen.host[0] == 0) {
            l->line = line_of(l, others[i].name);
            return why_set(
                why, RC_MALFORMED, "%s: needs cluster.listen", others[i].name);
        }
    }
    if (l->copies_line > 0 && s->cluster.listen.host[0] == 0) {
        l->line = l->copies_line;
        return why_set(
            why, RC_MALFORMED, "copies: a value above 1 needs cluster.listen");
    }
    l->line = line_of(l, "cluster.listen");
    if (s->cluster.listen.host[0] != 0 && s->cluster_secret_file == NULL) {
        return why_set(why,
                       RC_MALFORMED,
                       "cluster.listen: needs cluster.secret_file; create a "
                       "secret with 'weir key secret'");
    }
    l->line = line_of(l, "cluster.urls");
    for (size_t i = 0; i < s->cluster_urls.count; i++) {
        int rc = url_parse(s->cluster_urls.items[i], &url, why);

        if (rc != 0) {
            return why_wrap(why, rc, "cluster.urls");
        }
    }
    return 0;
}

static bool is_dns(const char *dns)
{
    char text[ADDRESS_URL_BYTES_MAX];
    struct url url;

    (void)snprintf(text,
                   sizeof(text),
                   "https://%s",
                   dns + (strncmp(dns, "*.", 2) == 0 ? 2 : 0));
    return strchr(dns, '/') == NULL && url_parse(text, &url, NULL) == 0;
}

/* Whoever turns plain HTTP off must not keep a second plain port by mistake. */
static int check_listen(struct load *l, struct why *why)
{
    const struct settings *s = l->settings;

    if (s->server.listen.host[0] != 0) {
        return 0;
    }
    l->line = line_of(l, "listen");
    if (s->tls.listen.host[0] == 0) {
        return why_set(why, RC_MALFORMED, "listen: none requires tls.listen");
    }
    if (s->server.listen_also.host[0] == 0) {
        return 0;
    }
    l->line = line_of(l, "listen_also");
    return why_set(why,
                   RC_MALFORMED,
                   "listen_also: this port has no TLS, although listen is "
                   "none; write listen_also = none, or move its address to "
                   "listen");
}

/* What each setting allows, and the whole does not. */
static int check_together(struct load *l, struct why *why)
{
    const struct settings *s = l->settings;
    uint8_t key[ISSUER_PUBLIC_BYTES];

    if (check_listen(l, why) != 0) {
        return RC_MALFORMED;
    }
    l->line = line_of(l, "tls.listen");
    if (s->tls.listen.host[0] != 0 &&
        (s->tls.context.certificate_file == NULL ||
         s->tls.context.key_file == NULL)) {
        return why_set(
            why, RC_MALFORMED, "tls.listen: needs tls.certificate and tls.key");
    }
    l->line = line_of(l, "admin.dns");
    if (s->dns != NULL && !is_dns(s->dns)) {
        return why_set(why,
                       RC_MALFORMED,
                       "admin.dns: expected HOST[:PORT] or *.DOMAIN[:PORT]");
    }
    l->line = line_of(l, "admin.tls");
    if (s->server.admin_tls && s->tls.listen.host[0] == 0) {
        return why_set(why, RC_MALFORMED, "admin.tls: needs tls.listen");
    }
    l->line = line_of(l, "websocket.timeout");
    if (l->line == 0) {
        l->line = line_of(l, "websocket.keepalive");
    }
    if (s->api.limits.keepalive_ms >= s->api.limits.connection_timeout_ms) {
        return why_set(why,
                       RC_MALFORMED,
                       "websocket.timeout: must be longer than "
                       "websocket.keepalive");
    }
    l->line = line_of(l, "keys.issuers");
    for (size_t i = 0; i < s->issuers.count; i++) {
        int rc = issuer_parse(bytes_text(s->issuers.items[i]), key, why);

        if (rc != 0) {
            return why_wrap(why, rc, "keys.issuers: item %zu", i + 1);
        }
    }
    return check_cluster(l, why);
}

/* Releases before 0.22.0 preferred the working directory. A node must not
 * ignore its log there, and start with an empty or an older one. */
static int check_data_dir(struct load *l, struct why *why)
{
    const char *beside = l->settings->server.log.dir;
    char log[FILE_PATH_BYTES_MAX];

    l->line = line_of(l, "data_dir");
    if (l->line == LINE_OF_SET || l->written_dir[0] == '\0' ||
        file_join(l->written_dir, "data.mdb", log, NULL) != 0 ||
        !file_exists(log) || is_same_file(l->written_dir, beside)) {
        return 0;
    }
    return why_set(why,
                   RC_EXISTS,
                   "data_dir: this means '%s', beside the file, but '%s' in "
                   "the working directory has a node's data; write the "
                   "absolute path of the directory that this node must use",
                   beside,
                   l->written_dir);
}

/* The line of the first byte that is not UTF-8's. */
static unsigned line_of_bad_byte(struct bytes text)
{
    struct bytes line;
    unsigned number = 1;

    while (bytes_split(&text, '\n', &line) && text_utf8_valid(line)) {
        number++;
    }
    return number;
}

static int take_set(struct load *l, const char *text, struct why *why)
{
    const struct settings_retired *retired;
    const struct settings_entry *entry;
    struct bytes value = bytes_text(text);
    struct bytes name;
    int rc;

    l->line = LINE_OF_SET;
    if (bytes_split(&value, '=', &name) &&
        (retired = settings_retired_find(name)) != NULL) {
        return take_retired(l, retired, value, why);
    }
    rc =
        settings_find_set(&settings_table_node, l->settings, text, &entry, why);
    if (rc == 0) {
        l->lines[entry - settings_table_node.entries] = LINE_OF_SET;
        load_secrets_note(l->settings,
                          &settings_table_node,
                          bytes_text(""),
                          entry->name,
                          "--set");
    }
    return rc;
}

int settings_file_parse(struct settings *s,
                        const char *name,
                        struct bytes text,
                        struct settings_file_sets *sets,
                        struct why *why)
{
    struct load load = {.settings = s,
                        .at = {.table = &settings_table_node, .target = s},
                        .name = name};
    struct settings_namespace *added;
    struct why fault;
    int rc;

    check(settings_table_node.count <= ENTRIES_MAX &&
          settings_titled_namespace.count <= ENTRIES_MAX);
    if (!text_utf8_valid(text)) {
        load.line = line_of_bad_byte(text);
        rc = why_set(&fault, RC_MALFORMED, "not UTF-8 text");
    } else {
        rc = take_items(&load, text, &fault);
    }
    for (size_t i = 0; rc == 0 && sets != NULL && i < sets->count; i++) {
        rc = take_set(&load, sets->texts[i], &fault);
    }
    if (rc == 0 && load.rc == 0) {
        rc = check_together(&load, &fault);
    }
    if (rc == 0 && load.rc == 0 && sets != NULL) {
        rc = check_data_dir(&load, &fault);
    }
    if (rc == 0 && load.rc == 0) {
        rc = load_engines_check(s, &load.engine_lines, &load.line, &fault);
    }
    load_engines_lines_done(&load.engine_lines);
    if (rc != 0 && load.line == LINE_OF_SET) {
        sets->wrong = true;
        return why_set(why, rc, "%s", fault.text);
    }
    if (rc != 0) {
        add_fault(&load, rc, &fault);
    }
    if (load.rc != 0) {
        return why_set(why, load.rc, "%s", load.faults.text);
    }
    if (s->namespace_count == 0) {
        s->namespace_implied = true;
        check(settings_add_namespace(s, bytes_text("default"), &added, NULL) ==
              0);
    }
    return 0;
}

int settings_file_read(struct settings *s,
                       const char *path,
                       struct settings_file_sets *sets,
                       struct why *why)
{
    CLEANUP(buffer_done) struct buffer text = {.cap = SETTINGS_FILE_BYTES_MAX};
    int rc = file_read_text(path, &text, why);

    if (rc != 0) {
        return rc;
    }
    return settings_file_parse(s, path, buffer_view(&text), sets, why);
}
