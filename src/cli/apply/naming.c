/* SPDX-License-Identifier: Apache-2.0 */
/* The name is the stack_name of SAM's default environment, else the
 * directory's. */
#include "src/cli/apply/naming.h"

#include "base/alloc.h"
#include "base/hash.h"
#include "base/text.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/cli/apply/source.h"
#include "src/cli/apply/toml.h"
#include "src/cli/apply/yaml_json.h"
#include "src/cli/args/say.h"
#include "src/config/template/stack.h"
#include "src/config/template/template.h"
#include "src/io/os/file.h"

#include <libgen.h>
#include <stdio.h>

#define BUILD_DIRECTORY "/.aws-sam/build"

static const char *const files[] = {
    "samconfig.toml", "samconfig.yaml", "samconfig.yml"};
static const char *const tables[] = {"default.deploy.parameters.",
                                     "default.global.parameters."};

struct naming_config {
    char path[FILE_PATH_BYTES_MAX]; /* of the first samconfig file, or "" */
    char *stack_name;
    bool has_overrides;
};

static void config_done(struct naming_config *config)
{
    free(config->stack_name);
}

/* Append an option of `sam deploy` as JSON. `text` is TOML or JSON. */
static int find_option(struct bytes text,
                       bool is_toml,
                       const char *name,
                       struct buffer *ret,
                       struct why *why)
{
    int rc = 0;

    for (size_t i = 0; rc == 0 && ret->len == 0 && i < 2; i++) {
        AUTO_FREE char *path = template_join(tables[i], name, "");

        if (is_toml) {
            rc = toml_find(text, path, ret, why);
        } else if (json_value_given(json_value_at(text, path))) {
            buffer_append(ret, json_value_at(text, path));
        }
    }
    return rc;
}

static int read_config(const char *path,
                       bool is_toml,
                       struct naming_config *config,
                       struct why *why)
{
    CLEANUP(buffer_done)
    struct buffer warnings = {.cap = SOURCE_WARNINGS_BYTES_MAX};
    TEMPLATE_SCRATCH(file);
    TEMPLATE_SCRATCH(json);
    TEMPLATE_SCRATCH(name);
    TEMPLATE_SCRATCH(overrides);
    int rc = file_read_text(path, &file, why);
    struct bytes text = buffer_view(&file);
    struct why cause;

    if (rc != 0) {
        return rc;
    }
    if (!is_toml) {
        rc = yaml_json(text, &json, NULL, &cause);
        text = buffer_view(&json);
    }
    if (rc != 0 ||
        find_option(text, is_toml, "stack_name", &name, &cause) != 0 ||
        find_option(text, is_toml, "parameter_overrides", &overrides, &cause) !=
            0) {
        return source_refuse(path, buffer_view(&file), &cause, why);
    }
    source_warn(path, buffer_view(&json), &warnings);
    if (config->path[0] == '\0') {
        (void)snprintf(config->path, sizeof(config->path), "%s", path);
        config->has_overrides =
            overrides.len > 0 && !json_value_is(buffer_view(&overrides), "");
    }
    config->stack_name = json_value_word(buffer_view(&name));
    return name.len > 0 && (config->stack_name == NULL ||
                            !stack_name_valid(config->stack_name))
               ? why_set(why,
                         RC_MALFORMED,
                         "%s: stack_name: expected a string of 1 to 128 ASCII "
                         "characters, without spaces; or use --stack",
                         path)
               : 0;
}

/* Read the files in SAM's order, up to the first that names the stack. */
static int read_configs(const char *dir,
                        struct naming_config *ret,
                        struct why *why)
{
    char path[FILE_PATH_BYTES_MAX];
    int rc = 0;

    for (size_t i = 0; rc == 0 && ret->stack_name == NULL && i < 3; i++) {
        rc = file_join(dir, files[i], path, why);
        if (rc == 0 && file_exists(path)) {
            rc = read_config(path, i == 0, ret, why);
        }
    }
    return rc;
}

static char *name_after(const char *dir)
{
    const char *slash = strrchr(dir, '/');
    struct bytes last =
        bytes_text(slash != NULL && slash[1] != '\0' ? slash + 1 : "root");
    char *name =
        texts_string(bytes_of(last.data, last.len < 128 ? last.len : 128));

    /* Templates put the stack's name into an API's, which allows little else.
     */
    for (char *c = name; *c != '\0'; c++) {
        if (!text_is_word(bytes_of(c, 1), "")) {
            *c = '-';
        }
    }
    return name;
}

int naming_add_project(const char *path,
                       bool is_named,
                       bool has_parameters,
                       struct buffer *out,
                       struct why *why)
{
    CLEANUP(config_done) struct naming_config config = {0};
    AUTO_FREE char *copy = alloc_text(path);
    AUTO_FREE char *dir = realpath(dirname(copy), NULL);
    int rc;

    if (dir == NULL) {
        return file_failed(why, "find the directory of", path);
    }
    if (bytes_ends_with(bytes_text(dir), bytes_text(BUILD_DIRECTORY))) {
        dir[strlen(dir) - strlen(BUILD_DIRECTORY)] = '\0';
    }
    json_edit_hex(out, "origin", hash_name(bytes_text(dir)));
    rc = read_configs(dir, &config, why);
    if (config.has_overrides && !has_parameters) {
        say_line("warning",
                 "%s: parameter_overrides is not applied; pass the values with "
                 "--parameter",
                 config.path);
    }
    /* With --stack, the only loss is the check for parameter_overrides. */
    if (is_named && rc != 0 && config.path[0] == '\0') {
        say_line("warning", "%s", why->text);
    }
    if (is_named || rc != 0) {
        return is_named
                   ? 0
                   : why_wrap(why, rc, "correct samconfig, or use --stack");
    }
    if (config.stack_name == NULL && config.path[0] != '\0') {
        say_line("warning",
                 "%s: the default environment has no stack_name; name the "
                 "stack with --stack",
                 config.path);
    }
    if (config.stack_name == NULL) {
        config.stack_name = name_after(dir);
    }
    json_edit_text(out, "project", config.stack_name);
    return 0;
}
