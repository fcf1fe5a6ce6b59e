/* SPDX-License-Identifier: Apache-2.0 */
/* The first word of an error is a setting, which leads to the line. */
#include "src/config/load/load_engines.h"

#include "base/alloc.h"
#include "base/container/array.h"
#include "base/text.h"
#include "proto/appsync/url.h"
#include "src/config/settings/settings_engine.h"
#include "src/config/settings/settings_source.h"
#include "src/io/program/program.h"

#include <stdlib.h>
#include <string.h>

struct load_engines_line {
    const struct settings_table *table;
    size_t index; /* among the sections of that table */
    char *name;
    unsigned line;
};

/* The section that is being checked. */
struct load_engines_section {
    const struct load_engines_lines *lines;
    const struct settings_table *table;
    size_t index;
};

void load_engines_note(struct load_engines_lines *lines,
                       const struct settings *s,
                       const struct settings_table *table,
                       const char *name,
                       unsigned line)
{
    bool of_cell = table == &settings_table_node &&
                   bytes_starts_with(bytes_text(name), bytes_text("cell"));
    size_t sections = table == &settings_titled_engine      ? s->engine_count
                      : table == &settings_titled_namespace ? s->namespace_count
                      : table == &settings_titled_sink      ? s->sink_count
                                                            : of_cell;

    if (sections == 0) {
        return;
    }
    lines->items = ARRAY_GROW(lines->items, lines->count, &lines->capacity);
    lines->items[lines->count++] =
        (struct load_engines_line){table, sections - 1, alloc_text(name), line};
}

void load_engines_lines_done(struct load_engines_lines *lines)
{
    for (size_t i = 0; i < lines->count; i++) {
        free(lines->items[i].name);
    }
    free(lines->items);
    *lines = (struct load_engines_lines){0};
}

/* 0: the section does not have it. */
static unsigned line_of(const struct load_engines_section *at,
                        struct bytes name)
{
    for (size_t i = 0; i < at->lines->count; i++) {
        const struct load_engines_line *l = &at->lines->items[i];

        if (l->index == at->index && l->table == at->table &&
            bytes_equal_text(name, l->name)) {
            return l->line;
        }
    }
    return 0;
}

/* A missing setting has the line of the section that should hold it. */
static unsigned line_of_error(const struct load_engines_section *at,
                              const struct why *why)
{
    unsigned line = line_of(at, bytes_of(why->text, strcspn(why->text, ": ")));

    line = line != 0 ? line : line_of(at, bytes_text("source"));
    line = line != 0 ? line : line_of(at, bytes_text("cell"));
    return line != 0 ? line : line_of(at, bytes_text(""));
}

static int check_engine(const struct load_engines_section *at,
                        const struct engine_settings *e,
                        struct why *why)
{
    /* A development node applies --set in a second pass, without lines. */
    if (line_of(at, bytes_text("")) != 0 &&
        line_of(at, bytes_text("kind")) == 0) {
        return why_set(why,
                       RC_MALFORMED,
                       "kind: required; set it to kafka, nats or postgres");
    }
    return settings_engine_check(e, why);
}

/* Adds the compiled source to `all`. */
static int check_source(const struct settings *s,
                        const struct settings_namespace *n,
                        struct settings_source_all *all,
                        struct why *why)
{
    struct source_rules *source = NULL;
    int rc = settings_source_compile(n, &source, why);

    if (rc == 0 && !s->shared_only) {
        rc = settings_engine_check_use(s->engines,
                                       s->engine_count,
                                       "source.",
                                       n->source.engine,
                                       n->source.topic,
                                       why);
    }
    if (rc == 0 && !s->shared_only) {
        rc = settings_engine_check_source(
            settings_engine_find(
                s->engines, s->engine_count, n->source.engine, why),
            &n->source,
            why);
    }
    rc = rc != 0 ? rc : settings_source_add(all, source, why);
    if (rc != 0) {
        source_rules_free(source);
    }
    return rc;
}

static int check_sources(const struct settings *s,
                         const struct load_engines_lines *lines,
                         unsigned *ret_line,
                         struct why *why)
{
    struct load_engines_section at = {lines, &settings_titled_namespace, 0};
    struct settings_source_all all = {0};
    int rc = 0;

    for (; rc == 0 && at.index < s->namespace_count; at.index++) {
        const struct settings_namespace *n = &s->namespaces[at.index];
        struct bytes name = n->rules.window.name_space;

        if (settings_source_is_set(&n->source) ||
            line_of(&at, bytes_text("source")) != 0) {
            rc = check_source(s, n, &all, why);
        }
        if (rc != 0) {
            *ret_line = line_of_error(&at, why);
            (void)why_wrap(why,
                           rc,
                           "namespace \"%.*s\"",
                           (int)name.len,
                           (const char *)name.data);
        }
    }
    for (size_t i = 0; i < all.count; i++) {
        source_rules_free((struct source_rules *)(uintptr_t)all.items[i]);
    }
    return rc;
}

/* sink_options_check() reports a missing topic. */
static int check_sinks(const struct settings *s,
                       const struct load_engines_lines *lines,
                       unsigned *ret_line,
                       struct why *why)
{
    struct load_engines_section at = {lines, &settings_titled_sink, 0};

    for (; !s->shared_only && at.index < s->sink_count; at.index++) {
        const struct sink_options *sink = &s->sinks[at.index];
        const struct backend_options *o = &sink->backend;

        if (o->engine != NULL && o->topic != NULL &&
            settings_engine_check_use(
                s->engines, s->engine_count, "", o->engine, o->topic, why) !=
                0) {
            *ret_line = line_of_error(&at, why);
            return why_wrap(why, RC_MALFORMED, "sink \"%s\"", sink->name);
        }
    }
    return 0;
}

static int check_cell_options(const struct settings *s, struct why *why)
{
    const struct cell_options *o = &s->server.cell;
    struct url url;

    if (o->name == NULL) {
        return o->engine == NULL && o->urls.count == 0 && o->secret == NULL &&
                       o->secret_file == NULL && !o->catalog
                   ? 0
                   : why_set(why, RC_MALFORMED, "cell.name: required");
    }
    if (strlen(o->name) > CELL_OPTIONS_NAME_BYTES_MAX ||
        !text_is_word(bytes_text(o->name), "-_")) {
        return why_set(why,
                       RC_MALFORMED,
                       "cell.name: must be 1 to %d letters, digits, hyphens "
                       "or underscores",
                       CELL_OPTIONS_NAME_BYTES_MAX);
    }
    for (size_t i = 0; i < o->urls.count; i++) {
        if (url_parse(o->urls.items[i], &url, why) != 0) {
            return why_wrap(why, RC_MALFORMED, "cell.urls");
        }
    }
    if (o->engine == NULL || o->topic == NULL) {
        return why_set(why,
                       RC_MALFORMED,
                       "cell.%s: required",
                       o->engine == NULL ? "engine" : "topic");
    }
    if (o->secret == NULL && o->secret_file == NULL) {
        return why_set(why,
                       RC_MALFORMED,
                       "cell.secret_file: required; create one with 'weir key "
                       "secret'");
    }
    return settings_engine_check_use(
        s->engines, s->engine_count, "cell.", o->engine, o->topic, why);
}

static int check_cell(const struct settings *s,
                      const struct load_engines_lines *lines,
                      unsigned *ret_line,
                      struct why *why)
{
    const struct load_engines_section at = {lines, &settings_table_node, 0};

    if (s->shared_only || check_cell_options(s, why) == 0) {
        return 0;
    }
    *ret_line = line_of_error(&at, why);
    return RC_MALFORMED;
}

int load_engines_check(const struct settings *s,
                       const struct load_engines_lines *lines,
                       unsigned *ret_line,
                       struct why *why)
{
    struct load_engines_section at = {lines, &settings_titled_engine, 0};

    for (; !s->shared_only && at.index < s->engine_count; at.index++) {
        const struct engine_settings *e = &s->engines[at.index];
        int rc = check_engine(&at, e, why);

        if (rc != 0) {
            *ret_line = line_of_error(&at, why);
            return why_wrap(why, rc, "engine \"%s\"", e->name);
        }
    }
    return check_cell(s, lines, ret_line, why) != 0 ||
                   check_sources(s, lines, ret_line, why) != 0
               ? RC_MALFORMED
               : check_sinks(s, lines, ret_line, why);
}

int load_engines_find_programs(const struct settings *s, struct why *why)
{
    char path[FILE_PATH_BYTES_MAX];

    for (size_t i = 0; i < s->engine_count; i++) {
        const char *program = engine_settings_program(s->engines[i].kind);

        if (!program_find(program, path)) {
            return why_set(why,
                           RC_NOT_FOUND,
                           "engine \"%s\": the program %s is missing: install "
                           "the %s package, or rebuild after contrib/setup "
                           "--engines",
                           s->engines[i].name,
                           program,
                           program);
        }
    }
    return 0;
}
