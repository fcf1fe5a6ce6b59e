/* SPDX-License-Identifier: Apache-2.0 */
/* Each secret is compared with the earlier ones, and the message asks to
 * replace the later one. So those that are hardest to replace come first. */
#include "src/config/load/load_secrets.h"

#include "base/alloc.h"
#include "base/container/array.h"
#include "base/input/plain_text.h"
#include "base/text.h"
#include "proto/bridge/signature.h"
#include "proto/peer/cluster_secret.h"
#include "src/config/settings/settings_auth.h"
#include "src/io/os/file.h"
#include "src/io/os/secret_file.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#define LABEL_BYTES_MAX 160

/* Two secrets may be equal if they have a purpose in common. */
enum load_secrets_purpose {
    PURPOSE_CLUSTER = 1 << 0,
    PURPOSE_CELL = 1 << 1,
    PURPOSE_ENGINE = 1 << 2,
    PURPOSE_ACCESS_KEY = 1 << 3,
    PURPOSE_STATIC_KEY = 1 << 4,
    PURPOSE_JWT = 1 << 5,
    PURPOSE_OUTBOUND = 1 << 6, /* proves to a receiver that the node calls */
};

struct load_secrets_item {
    struct bytes text;
    unsigned purposes;
    char label[LABEL_BYTES_MAX];
};

struct load_secrets {
    const struct settings *settings;
    const struct settings_table *table; /* of the section that is visited */
    struct bytes title;
    struct load_secrets_item *items;
    size_t count;
    size_t capacity;
    int rc;
    struct why *why;
};

static void make_label(const struct settings_table *table,
                       struct bytes title,
                       const char *name,
                       char ret[LABEL_BYTES_MAX])
{
    if (table == &settings_table_node) {
        (void)snprintf(ret, LABEL_BYTES_MAX, "%s", name);
    } else {
        (void)snprintf(ret,
                       LABEL_BYTES_MAX,
                       "%s of %s \"%.*s\"",
                       name,
                       table->of,
                       (int)title.len,
                       (const char *)title.data);
    }
}

void load_secrets_note(struct settings *s,
                       const struct settings_table *table,
                       struct bytes title,
                       const char *name,
                       const char *place)
{
    char label[LABEL_BYTES_MAX];

    make_label(table, title, name, label);
    texts_add(&s->places, bytes_text(label));
    texts_add(&s->places, bytes_text(place));
}

/* The last place counts, because an override replaces a setting. */
static const char *place_of(const struct settings *s, const char *label)
{
    for (size_t i = s->places.count; i > 0; i -= 2) {
        if (strcmp(s->places.items[i - 2], label) == 0) {
            return s->places.items[i - 1];
        }
    }
    return "the command line";
}

static bool is_unexpanded(struct bytes text)
{
    return (bytes_starts_with(text, bytes_text("${")) &&
            bytes_ends_with(text, bytes_text("}"))) ||
           (bytes_starts_with(text, bytes_text("$(")) &&
            bytes_ends_with(text, bytes_text(")")));
}

static int check_item(const struct load_secrets *c,
                      const struct load_secrets_item *item)
{
    const char *command = item->purposes <= PURPOSE_CELL
                              ? "weir key secret"
                              : "openssl rand -hex 32";

    if (is_unexpanded(item->text)) {
        return why_set(c->why,
                       RC_MALFORMED,
                       "%s: %s: the secret is a variable or command that was "
                       "not expanded; give it the value itself",
                       place_of(c->settings, item->label),
                       item->label);
    }
    for (const struct load_secrets_item *o = c->items; o < item; o++) {
        if ((o->purposes & item->purposes) == 0 &&
            bytes_equal(o->text, item->text)) {
            return why_set(c->why,
                           RC_MALFORMED,
                           "%s: %s has the same secret as %s (%s), so whoever "
                           "has one can use both; give each its own secret, "
                           "for example from '%s'",
                           place_of(c->settings, item->label),
                           item->label,
                           o->label,
                           place_of(c->settings, o->label),
                           command);
        }
    }
    return 0;
}

/* A prefix hides nothing from a holder. A short text, such as an emulator's
 * password "test", protects nothing and may occur anywhere. */
static void add(struct load_secrets *c,
                unsigned purposes,
                const char *name,
                struct bytes text)
{
    struct load_secrets_item *item;

    text = plain_text_trim(text);
    (void)(text_take_prefix(&text, "whsec_") ||
           text_take_prefix(&text, "base64:"));
    (void)text_take_prefix(&text, CLUSTER_SECRET_PREFIX);
    if (c->rc != 0 || text.len < SIGNATURE_SECRET_BYTES_MIN) {
        return;
    }
    c->items = ARRAY_GROW(c->items, c->count, &c->capacity);
    item = &c->items[c->count++];
    *item = (struct load_secrets_item){.text = text, .purposes = purposes};
    make_label(c->table, c->title, name, item->label);
    c->rc = check_item(c, item);
}

/* The setting `prefix``name`, or the one with "_file" if `file` is set. */
static void add_text(struct load_secrets *c,
                     unsigned purposes,
                     const char *prefix,
                     const char *name,
                     const char *text,
                     const char *file)
{
    char whole[LABEL_BYTES_MAX / 2];

    (void)snprintf(whole,
                   sizeof(whole),
                   "%s%s%s",
                   prefix,
                   name,
                   file != NULL ? "_file" : "");
    add(c, purposes, whole, bytes_text(text != NULL ? text : ""));
}

/* The secrets of the files follow those that are given directly. */
static void add_list(struct load_secrets *c,
                     unsigned purposes,
                     const char *prefix,
                     const struct texts *secrets,
                     const struct texts *files)
{
    size_t count = secrets->count;

    for (size_t i = 0; i < count; i++) {
        bool direct = i + files->count < count;

        add_text(c,
                 purposes,
                 prefix,
                 direct ? "secrets" : "secret_files",
                 secrets->items[i],
                 NULL);
    }
}

/* OpenID Connect signs a client's HS256 tokens with its client secret. */
static void add_backend(struct load_secrets *c,
                        const char *prefix,
                        const struct backend_options *o)
{
    add_list(c, PURPOSE_OUTBOUND, prefix, &o->secrets, &o->secret_files);
    add_text(c,
             PURPOSE_OUTBOUND | PURPOSE_JWT,
             prefix,
             "oauth.client_secret",
             o->auth.oauth.secret,
             o->auth.client_secret_file);
}

/* The node keeps only a hash of these, so their files are read again, which a
 * pipe does not allow. Their own readers report a file that cannot be read. */
static void add_file(struct load_secrets *c,
                     unsigned purposes,
                     const char *name,
                     const char *path,
                     struct buffer *text)
{
    struct stat file;

    buffer_init(text, SECRET_FILE_BYTES_MAX);
    if (path != NULL && stat(path, &file) == 0 && S_ISREG(file.st_mode) &&
        file_read_text(path, text, NULL) == 0) {
        add(c, purposes, name, buffer_view(text));
    }
}

static void enter(struct load_secrets *c,
                  const struct settings_table *table,
                  struct bytes title)
{
    c->table = table;
    c->title = title;
}

static void add_sections(struct load_secrets *c, const struct settings *s)
{
    const struct auth_rules *r = s->api.rules;
    const struct auth_provider *p;

    for (size_t i = 0; i < s->engine_count; i++) {
        const struct engine_settings *e = &s->engines[i];

        enter(c, &settings_titled_engine, bytes_text(e->name));
        add_text(
            c, PURPOSE_ENGINE, "", "password", e->password, e->password_file);
    }
    for (size_t i = 0; (p = auth_rules_provider(r, i)) != NULL; i++) {
        enter(c,
              i < r->provider_count ? settings_auth_table(p->mode)
                                    : &settings_titled_iam,
              bytes_text(p->name));
        add_list(c, PURPOSE_JWT, "", &p->secrets, &p->secret_files);
    }
    for (size_t i = 0; i < s->namespace_count; i++) {
        const struct settings_namespace *n = &s->namespaces[i];

        enter(c, &settings_titled_namespace, n->rules.window.name_space);
        add_backend(c, "on_publish.", &n->hooks[HANDLER_PUBLISH].backend);
        add_backend(c, "on_subscribe.", &n->hooks[HANDLER_SUBSCRIBE].backend);
    }
    for (size_t i = 0; i < s->sink_count; i++) {
        enter(c, &settings_titled_sink, bytes_text(s->sinks[i].name));
        add_backend(c, "", &s->sinks[i].backend);
    }
    for (size_t i = 0; i < s->function_count; i++) {
        enter(c, &settings_titled_function, bytes_text(s->functions[i].name));
        add_backend(c, "", &s->functions[i].backend);
    }
}

int load_secrets_check(const struct settings *s, struct why *why)
{
    struct load_secrets c = {
        .settings = s, .table = &settings_table_node, .why = why};
    const struct auth_accounts *keys = &s->api.rules->access_keys;
    const struct cell_options *cell = &s->server.cell;
    const struct texts *files = &s->static_key_files;
    struct buffer *texts = alloc_array_zero(files->count + 1, sizeof(*texts));

    add_file(&c,
             PURPOSE_CLUSTER,
             "cluster.secret_file",
             s->cluster_secret_file,
             &texts[files->count]);
    add_text(
        &c, PURPOSE_CELL, "cell.", "secret", cell->secret, cell->secret_file);
    if (s->aws.credentials != NULL) {
        add(&c,
            PURPOSE_ACCESS_KEY,
            "aws.credentials_file",
            s->aws.credentials->secret);
    }
    for (size_t i = 0; i < keys->count; i++) {
        add(&c,
            PURPOSE_ACCESS_KEY,
            "auth.iam.credentials_file",
            keys->items[i].secret);
    }
    for (size_t i = 0; i < files->count; i++) {
        add_file(&c,
                 PURPOSE_STATIC_KEY,
                 "keys.static_key_files",
                 files->items[i],
                 &texts[i]);
    }
    add_backend(&c, "auth.lambda.", &s->api.lambda);
    add_sections(&c, s);
    for (size_t i = 0; i <= files->count; i++) {
        buffer_wipe(&texts[i]);
    }
    free(texts);
    free(c.items);
    return c.rc;
}
