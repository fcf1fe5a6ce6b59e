/* SPDX-License-Identifier: Apache-2.0 */
/* Beside the CDK's NAME.template.json,
 * NAME.assets.json says which file goes under which key to S3. */
#include "src/cli/apply/source.h"

#include "base/alloc.h"
#include "base/cleanup.h"
#include "base/input/plain_text.h"
#include "base/text.h"
#include "base/texts.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_walk.h"
#include "src/cli/apply/mapping.h"
#include "src/cli/apply/yaml_json.h"
#include "src/cli/args/say.h"
#include "src/config/load/load_access.h"
#include "src/config/load/settings_file.h"
#include "src/config/load/settings_load.h"
#include "src/config/template/assets.h"
#include "src/config/template/export_template.h"
#include "src/config/template/template.h"
#include "src/io/backend/worker.h"
#include "src/io/os/file.h"

#include <libgen.h>
#include <sodium.h>
#include <stdio.h>

#define OF_CDK ".template.json"

/* What a template shares with those nested in it. */
struct source_tree {
    struct bytes files; /* of the asset manifest */
    size_t count;       /* of templates */
};

struct apply_source {
    struct source_tree *tree;
    unsigned level;   /* of nesting */
    const char *file; /* whose lines the template has; NULL: nobody's */
    struct buffer template;
    struct buffer assets; /* a JSON object: code, by the names of its files */
};

static void source_done(struct apply_source *s)
{
    buffer_wipe(&s->template);
    buffer_done(&s->assets);
}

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

int source_refuse(const char *path,
                  struct bytes text,
                  const struct why *cause,
                  struct why *why)
{
    unsigned long last = strtoul(cause->text, NULL, 10);
    struct bytes line;

    /* Text that was pasted from a page looks right, so name what is wrong. A
     * YAML parser may notice it one line late. */
    for (unsigned long n = 1; n <= last && bytes_split(&text, '\n', &line);
         n++) {
        const char *pasted =
            bytes_contain_text(line, "\xc2\xa0")         ? "a no-break space"
            : bytes_starts_with(line, bytes_text("```")) ? "a Markdown fence"
                                                         : NULL;

        if (pasted != NULL && n + 1 >= last) {
            return why_set(why,
                           RC_MALFORMED,
                           "%s:%s (line %lu has %s)",
                           path,
                           cause->text,
                           n,
                           pasted);
        }
    }
    return why_set(why, RC_MALFORMED, "%s:%s", path, cause->text);
}

/* The usual causes of invalid JSON, for an error near `offset`. */
static const char *json_cause(struct bytes text, size_t offset)
{
    struct bytes before = bytes_chomp(bytes_of(text.data, offset));
    struct bytes after = plain_text_trim(bytes_from(text, offset));
    bool comma = bytes_ends_with(before, bytes_text(","));

    if (json_too_deep(text)) {
        return ": nested more than 128 levels deep";
    }
    if (!text_utf8_valid(text)) {
        return ": the text is not UTF-8";
    }
    if (after.len == 0) {
        return ": the text ends too early";
    }
    if (after.data[0] == '/' || after.data[0] == '#') {
        return ": comments are not allowed";
    }
    return comma && (after.data[0] == '}' || after.data[0] == ']')
               ? ": a comma before the closing bracket"
               : "";
}

static int check_json(const char *path, struct bytes text, struct why *why)
{
    enum json_type type;
    unsigned line = 1;
    struct why cause;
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
    (void)why_set(&cause,
                  RC_MALFORMED,
                  "%u: invalid JSON%s",
                  line,
                  json_cause(text, json_mark(&j)));
    return source_refuse(path, text, &cause, why);
}

int source_read_json(const char *path, struct buffer *ret, struct why *why)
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
    json_edit_string(&s->assets, name, buffer_view(&code));
    return rc;
}

/* The CDK asset that a location names, and its S3 key; both for free(). */
static char *find_asset(const struct apply_source *s,
                        struct bytes location,
                        char **ret_key)
{
    for (JSON_WALK(m, s->tree->files); json_walk_next(&m);) {
        JSON_WALK(first, json_value_find(m.value, "destinations"));
        AUTO_FREE char *key =
            json_walk_next(&first)
                ? json_value_string(json_value_find(first.value, "objectKey"))
                : NULL;

        if (key != NULL && bytes_contain_text(location, key)) {
            *ret_key = alloc_text(
                strrchr(key, '/') != NULL ? strrchr(key, '/') + 1 : key);
            return json_value_string(json_value_at(m.value, "source.path"));
        }
    }
    return NULL;
}

/* Projects upload their files before they deploy. Returns the longest end of
 * the URL's path that is another file next to the template, for free(). */
static char *find_copy(const struct apply_source *s, struct bytes location)
{
    struct bytes form = json_value_find(location, "Fn::Sub");
    AUTO_FREE char *url = json_value_string(form.len > 0 ? form : location);
    const char *own = strrchr(s->file, '/');
    char path[FILE_PATH_BYTES_MAX];

    for (const char *at = url; at != NULL && *at != '\0'; at++) {
        if ((at == url || at[-1] == '/' || at[-1] == '}') && *at != '/' &&
            strcmp(at, own != NULL ? own + 1 : s->file) != 0 &&
            beside(s->file, at, path, NULL) == 0 && file_exists(path)) {
            return alloc_text(at);
        }
    }
    return NULL;
}

static int add_code(struct apply_source *s,
                    const char *id,
                    struct bytes location,
                    struct why *why)
{
    AUTO_FREE char *text = json_value_string(location);
    AUTO_FREE char *file = NULL;
    AUTO_FREE char *key = NULL;

    if (text != NULL && strncmp(text, "s3://", 5) != 0) {
        return add_asset(s, text, text, why);
    }
    file = find_asset(s, location, &key);
    if (key == NULL) {
        key = template_join(ASSETS_OF_RESOURCE, id, "");
        file = find_copy(s, location);
    }
    return file != NULL ? add_asset(s, key, file, why) : 0;
}

static int read_assets(struct apply_source *s,
                       struct bytes resources,
                       struct why *why)
{
    int rc = 0;

    for (JSON_WALK(m, resources); rc == 0 && json_walk_next(&m);) {
        struct bytes location =
            json_value_at(m.value, "Properties.CodeS3Location");
        struct bytes item;
        struct json j;

        rc = location.len > 0 ? add_code(s, m.name, location, why) : 0;
        json_value_items(&j, m.value); /* of an Fn::ForEach */
        while (rc == 0 && json_value_item(&j, &item)) {
            rc = read_assets(s, item, why);
        }
    }
    return rc;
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
    rc = sodium_init() < 0
             ? why_set(why, RC_IO, "cannot get random numbers from the system")
             : settings_file_parse(&s, path, text, NULL, why);
    if (rc == 0 && settings_load_shared(&s, &said, why) != 0) {
        rc = why_wrap(why, RC_MALFORMED, "%s", path);
    }
    rc = rc != 0 ? rc : load_access_check(&s, why);
    export_template(&said, 0, true, &ret->template);
    return rc == 0 && ret->template.overflowed
               ? why_set(why, RC_TOO_LARGE, "%s: the result exceeds 4M", path)
               : rc;
}

void source_warn(const char *path, struct bytes json, struct buffer *warnings)
{
    struct bytes line;

    mapping_find_repeats(json, warnings);
    for (struct bytes rest = buffer_view(warnings);
         bytes_split(&rest, '\n', &line);) {
        say_line(
            "warning", "%s:%.*s", path, (int)line.len, (const char *)line.data);
    }
    if (warnings->overflowed) {
        say_line("warning", "%s: further warnings are omitted", path);
    }
}

/* Convert a template to JSON and print its warnings. As in SAM, valid JSON is
 * never read as YAML, which lacks some of its escapes. */
static int convert(const char *path,
                   struct bytes text,
                   struct buffer *ret,
                   struct why *why)
{
    CLEANUP(buffer_done)
    struct buffer warnings = {.cap = SOURCE_WARNINGS_BYTES_MAX};
    struct why cause;

    if (ends(path, ".json") || json_valid(text)) {
        if (check_json(path, text, why) != 0) {
            return RC_MALFORMED;
        }
        buffer_append(ret, text);
    } else if (yaml_json(text, ret, &warnings, &cause) != 0) {
        return source_refuse(path, text, &cause, why);
    }
    source_warn(path, buffer_view(ret), &warnings);
    return 0;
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
    if (!yaml && !ends(path, ".json") && ret->level == 0 && !json_valid(text) &&
        (ends(path, ".conf") || !bytes_contain_text(text, "Resources"))) {
        return read_settings(path, text, ret, why);
    }
    ret->file = path;
    return convert(path, text, &ret->template, why);
}

/* The local template of a nested stack, for free(); NULL if it has none. */
static char *find_nested(const struct apply_source *s, struct bytes resource)
{
    struct bytes type = json_value_find(resource, "Type");
    bool is_stack = json_value_is(type, STACK_NESTED_TYPE);
    struct bytes location = json_value_at(
        resource, is_stack ? "Properties.TemplateURL" : "Properties.Location");
    AUTO_FREE char *key = NULL;
    char *file = NULL;

    if (!is_stack && !json_value_is(type, STACK_APPLICATION_TYPE)) {
        return NULL;
    }
    if (!bytes_contain_text(location, "://")) {
        file = json_value_string(location);
    }
    file = file != NULL ? file : find_asset(s, location, &key);
    file = file != NULL ? file
                        : json_value_string(json_value_at(
                              resource, "Metadata.aws:asset:path"));
    return file != NULL ? file : find_copy(s, location);
}

static int read_tree(const char *path,
                     struct source_tree *tree,
                     unsigned level,
                     struct buffer *out,
                     struct why *why);

/* An error goes to the node, which knows whether that stack is needed. */
static void add_nested(const struct apply_source *s,
                       struct bytes resources,
                       struct buffer *out)
{
    json_edit_open(out, "nested", '{');
    for (JSON_WALK(m, resources); !out->overflowed && json_walk_next(&m);) {
        AUTO_FREE char *file = find_nested(s, m.value);
        char path[FILE_PATH_BYTES_MAX];
        struct why why;

        if (file == NULL) {
            continue;
        }
        json_edit_open(out, m.name, '{');
        if (beside(s->file, file, path, &why) != 0 ||
            read_tree(path, s->tree, s->level + 1, out, &why) != 0) {
            json_edit_text(out, "error", why.text);
        }
        buffer_u8(out, '}');
    }
    buffer_u8(out, '}');
}

static int read_tree(const char *path,
                     struct source_tree *tree,
                     unsigned level,
                     struct buffer *out,
                     struct why *why)
{
    CLEANUP(source_done)
    struct apply_source s = {.tree = tree,
                             .level = level,
                             .template.cap = TEMPLATE_BYTES_MAX,
                             .assets.cap = TEMPLATE_BYTES_MAX};
    int rc = level > TEMPLATE_NESTING_MAX || ++tree->count > TEMPLATE_COUNT_MAX
                 ? why_set(why, RC_TOO_LARGE, TEMPLATE_TOO_NESTED)
                 : read_file(path, &s, why);
    struct bytes text = buffer_view(&s.template);
    struct bytes resources = json_value_find(text, "Resources");
    uint64_t line = 1;

    buffer_u8(&s.assets, '{');
    if (rc == 0 && s.file != NULL) {
        rc = read_assets(&s, resources, why);
    }
    buffer_u8(&s.assets, '}');
    if (rc != 0 || s.assets.overflowed) {
        return rc != 0 ? rc : why_set(why, RC_TOO_LARGE, "its code exceeds 4M");
    }
    for (size_t i = 0; i < text.len && text.data[i] <= ' '; i++) {
        line += text.data[i] == '\n';
    }
    json_edit_text(out, "file", s.file != NULL ? s.file : "");
    json_edit_number(out, "firstLine", line);
    json_edit_value(out, "assets", buffer_view(&s.assets));
    json_edit_value(out, "template", text);
    if (s.file != NULL) {
        add_nested(&s, resources, out);
    }
    return 0;
}

int source_read(const char *path, struct buffer *out, struct why *why)
{
    CLEANUP(buffer_done)
    struct buffer manifest = {.cap = SOURCE_MANIFEST_BYTES_MAX};
    char assets[FILE_PATH_BYTES_MAX] = "";
    struct source_tree tree = {0};
    int rc;

    if (ends(path, OF_CDK)) {
        (void)snprintf(assets,
                       sizeof(assets),
                       "%.*s.assets.json",
                       (int)(strlen(path) - strlen(OF_CDK)),
                       path);
    }
    rc = file_exists(assets) ? source_read_json(assets, &manifest, why) : 0;
    tree.files = json_value_find(buffer_view(&manifest), "files");
    return rc != 0 ? rc : read_tree(path, &tree, 0, out, why);
}
