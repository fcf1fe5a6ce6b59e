/* SPDX-License-Identifier: Apache-2.0 */
/* An assembly's manifest.json lists its stacks; beside NAME.template.json,
 * NAME.assets.json says which file goes under which key to S3. */
#include "src/cli/apply/source.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/input/plain_text.h"
#include "base/text.h"
#include "base/texts.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_walk.h"
#include "src/cli/apply/yaml_json.h"
#include "src/config/load/settings_file.h"
#include "src/config/load/settings_load.h"
#include "src/config/template/export_template.h"
#include "src/config/template/template.h"
#include "src/io/backend/worker.h"
#include "src/io/os/file.h"

#include <libgen.h>
#include <sodium.h>
#include <stdio.h>
#include <sys/stat.h>

#define MANIFEST_BYTES_MAX ((size_t)64 << 20)
#define OF_CDK ".template.json"

static bool ends(const char *path, const char *end)
{
    return bytes_ends_with(bytes_text(path), bytes_text(end));
}

static int beside(const char *file,
                  const char *name,
                  char ret[FILE_PATH_BYTES_MAX],
                  struct why *why)
{
    AUTO_FREE char *copy = alloc_text(file);

    return file_join(name[0] == '/' ? "" : dirname(copy), name, ret, why);
}

static int check_json(const char *path, struct bytes text, struct why *why)
{
    enum json_type type;
    unsigned line = 1;
    struct json j;

    json_init(&j, text);
    do {
        type = json_next(&j).type;
    } while (type != JSON_INVALID && type != JSON_END);
    for (size_t i = 0;
         i < text.len && (i < json_mark(&j) || text.data[i] <= ' ');
         i++) {
        line += text.data[i] == '\n';
    }
    if (type == JSON_END) {
        return 0;
    }
    return why_set(why,
                   RC_MALFORMED,
                   "%s:%u: invalid JSON%s",
                   path,
                   line,
                   json_too_deep(text) ? ": nested more than 128 levels deep"
                                       : "");
}

static int read_json(const char *path, struct buffer *ret, struct why *why)
{
    int rc = file_read_text(path, ret, why);

    return rc != 0 ? rc : check_json(path, buffer_view(ret), why);
}

static int add_asset(struct apply_source *s,
                     const char *name,
                     const char *file,
                     struct why *why)
{
    CLEANUP(buffer_done)
    struct buffer code = {.cap = WORKER_ANY_CODE_BYTES_MAX};
    char path[FILE_PATH_BYTES_MAX];
    int rc = beside(s->file, file, path, why);

    if (rc != 0 || !file_exists(path)) {
        return rc; /* the node says where it is missed, if it is */
    }
    rc = file_read_text(path, &code, why);
    if (rc == 0 && !text_utf8_valid(buffer_view(&code))) {
        rc = why_set(why, RC_MALFORMED, "'%s' is not UTF-8 text", path);
    }
    json_edit_name(&s->assets, bytes_text(name));
    json_value_quote(buffer_view(&code), &s->assets);
    return rc;
}

static int add_of_assembly(struct apply_source *s,
                           struct bytes files,
                           struct bytes location,
                           struct why *why)
{
    for (JSON_WALK(m, files); json_walk_next(&m);) {
        JSON_WALK(first, json_value_find(m.value, "destinations"));
        AUTO_FREE char *file =
            json_value_string(json_value_at(m.value, "source.path"));
        AUTO_FREE char *key =
            json_walk_next(&first)
                ? json_value_string(json_value_find(first.value, "objectKey"))
                : NULL;

        if (file != NULL && key != NULL && bytes_contain_text(location, key)) {
            return add_asset(s,
                             strrchr(key, '/') != NULL ? strrchr(key, '/') + 1
                                                       : key,
                             file,
                             why);
        }
    }
    return 0;
}

static int read_assets(struct apply_source *s, struct why *why)
{
    CLEANUP(buffer_done) struct buffer manifest = {.cap = MANIFEST_BYTES_MAX};
    char path[FILE_PATH_BYTES_MAX] = "";
    JSON_WALK(m, json_value_find(buffer_view(&s->template), "Resources"));
    int rc;

    if (ends(s->file, OF_CDK)) {
        (void)snprintf(path,
                       sizeof(path),
                       "%.*s.assets.json",
                       (int)(strlen(s->file) - strlen(OF_CDK)),
                       s->file);
    }
    rc = file_exists(path) ? read_json(path, &manifest, why) : 0;
    buffer_u8(&s->assets, '{');
    while (rc == 0 && json_walk_next(&m)) {
        struct bytes location =
            json_value_at(m.value, "Properties.CodeS3Location");
        AUTO_FREE char *text = json_value_string(location);

        if (text != NULL && strncmp(text, "s3://", 5) != 0) {
            rc = add_asset(s, text, text, why);
        } else if (location.len > 0) {
            rc = add_of_assembly(
                s,
                json_value_find(buffer_view(&manifest), "files"),
                location,
                why);
        }
    }
    buffer_u8(&s->assets, '}');
    return rc == 0 && s->assets.overflowed
               ? why_set(why, RC_TOO_LARGE, "its code exceeds 4M")
               : rc;
}

/* What is the node's own is not read: its files may be on another machine. */
static int read_settings(const char *path,
                         struct bytes text,
                         struct apply_source *ret,
                         struct why *why)
{
    CLEANUP(catalog_done) struct catalog said = {0};
    CLEANUP(settings_done) struct settings s;
    int rc;

    settings_init(&s);
    s.shared_only = true;
    ret->is_settings = true;
    rc = sodium_init() < 0
             ? why_set(why, RC_IO, "cannot get random numbers from the system")
             : settings_file_parse(&s, path, text, NULL, why);
    if (rc == 0 && settings_load_shared(&s, &said, why) != 0) {
        rc = why_wrap(why, RC_MALFORMED, "%s", path);
    }
    export_template(&said, 0, true, &ret->template);
    return rc == 0 && ret->template.overflowed
               ? why_set(why, RC_TOO_LARGE, "%s: the result exceeds 4M", path)
               : rc;
}

/* By its name, or else by what it holds. */
static int read_file(const char *path,
                     struct apply_source *ret,
                     struct why *why)
{
    CLEANUP(buffer_wipe) struct buffer file = {.cap = TEMPLATE_BYTES_MAX};
    bool yaml = ends(path, ".yaml") || ends(path, ".yml");
    int rc = file_read_text(path, &file, why);
    struct bytes text = buffer_view(&file);

    if (rc != 0) {
        return rc;
    }
    /* As a failed export leaves it. It would delete the whole stack. */
    if (plain_text_trim(text).len == 0) {
        return why_set(
            why,
            RC_MALFORMED,
            "%s:1: the document is empty; to delete a stack, use --delete",
            path);
    }
    if (ends(path, ".json") || (!yaml && json_valid(text))) {
        buffer_append(&ret->template, text);
        rc = check_json(path, text, why);
    } else if (!yaml && (ends(path, ".conf") ||
                         !bytes_contain_text(text, "Resources"))) {
        return read_settings(path, text, ret, why);
    } else if (yaml_json(text, &ret->template, why) != 0) {
        const struct why line = *why;

        rc = why_set(why, RC_MALFORMED, "%s:%s", path, line.text);
    }
    ret->file = alloc_text(path);
    return rc != 0 ? rc : read_assets(ret, why);
}

static int read_assembly(const char *dir,
                         const char *wanted,
                         struct apply_source *ret,
                         struct why *why)
{
    CLEANUP(buffer_done) struct buffer manifest = {.cap = MANIFEST_BYTES_MAX};
    CLEANUP(buffer_done) struct buffer names = {.cap = WHY_BYTES_MAX / 2};
    char path[FILE_PATH_BYTES_MAX];
    AUTO_FREE char *file = NULL;
    size_t count = 0;

    if (file_join(dir, "manifest.json", path, why) != 0 ||
        read_json(path, &manifest, why) != 0) {
        return why_wrap(
            why,
            RC_MALFORMED,
            "'%s' is not a cloud assembly; run 'cdk synth' to create one",
            dir);
    }
    for (JSON_WALK(m, json_value_find(buffer_view(&manifest), "artifacts"));
         json_walk_next(&m);) {
        AUTO_FREE char *own =
            json_value_string(json_value_at(m.value, "properties.stackName"));
        const char *name = own != NULL ? own : m.name;

        if (!json_value_is(json_value_find(m.value, "type"),
                           "aws:cloudformation:stack")) {
            continue;
        }
        buffer_printf(&names, " %s", name);
        if ((wanted == NULL || strcmp(wanted, name) == 0) && count++ == 0) {
            ret->stack = alloc_text(name);
            file = json_value_string(
                json_value_at(m.value, "properties.templateFile"));
        }
    }
    if (count != 1 || file == NULL) {
        buffer_text(&names, names.len == 0 ? " none" : "");
        return why_set(why,
                       RC_NOT_FOUND,
                       "use --stack to select one of the stacks in '%s':%.*s",
                       dir,
                       (int)names.len,
                       (const char *)names.data);
    }
    return file_join(dir, file, path, why) != 0 ? RC_TOO_LARGE
                                                : read_file(path, ret, why);
}

int source_read(const char *path,
                const char *stack,
                struct apply_source *ret,
                struct why *why)
{
    const char *name =
        strrchr(path, '/') != NULL ? strrchr(path, '/') + 1 : path;
    struct stat status;

    buffer_init(&ret->template, TEMPLATE_BYTES_MAX);
    buffer_init(&ret->assets, TEMPLATE_BYTES_MAX);
    if (stat(path, &status) == 0 && S_ISDIR(status.st_mode)) {
        return read_assembly(path, stack, ret, why);
    }
    ret->stack = texts_string(bytes_of(name, strcspn(name, ".")));
    return read_file(path, ret, why);
}

void source_done(struct apply_source *s)
{
    free(s->stack);
    free(s->file);
    buffer_wipe(&s->template);
    buffer_done(&s->assets);
}
