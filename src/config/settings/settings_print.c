/* SPDX-License-Identifier: Apache-2.0 */
/* Sections are opened and closed as the names in the table change. */
#include "src/config/settings/settings_print.h"

#include "base/check.h"
#include "src/config/settings/settings_table.h"
#include "src/config/settings/settings_value.h"

#include "base/cleanup.h"
#include <stdio.h>
#include <string.h>

#define COLUMNS 78
#define NAME_COLUMNS 38

static struct bytes section_of(const struct settings_entry *entry)
{
    struct bytes rest = bytes_text(entry->name);
    struct bytes section;

    check(bytes_split(&rest, '.', &section));
    return rest.len == 0 ? bytes_of(NULL, 0) : section;
}

/* A sentence as comments, broken between words. */
static void print_comment(const char *indent,
                          struct bytes rest,
                          struct buffer *out)
{

    struct bytes word;
    size_t column = 0;

    while (bytes_split(&rest, ' ', &word)) {
        if (column == 0 || column + 1 + word.len > COLUMNS) {
            buffer_printf(out, "%s%s#", column == 0 ? "" : "\n", indent);
            column = strlen(indent) + 1;
        }
        buffer_u8(out, ' ');
        buffer_append(out, word);
        column += 1 + word.len;
    }
    buffer_u8(out, '\n');
}

/* What stands for a value that is not set: by the end of its name. */
static const char *placeholder(const struct settings_entry *entry)
{
    static const char *const words[][2] = {
        {"url", "URL"},       {"issuer", "URL"},       {"dns", "HOST"},
        {"api", "ID"},        {"channel", "CHANNEL"},  {"since", "TIME"},
        {"claim", "NAME"},    {"user", "NAME"},        {"engine", "NAME"},
        {"topic", "NAME"},    {"table", "NAME"},       {"region", "NAME"},
        {"profile", "NAME"},  {"endpoint", "URL"},     {"secret", "${NAME}"},
        {"scope", "TEXT"},    {"audience", "TEXT"},    {"kind", "KIND"},
        {"database", "NAME"}, {"password", "${NAME}"}, {"suites", "NAMES"},
        {"token", "REGEX"},   {"client_id", "REGEX"}};

    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        if (bytes_ends_with(bytes_text(entry->name), bytes_text(words[i][0]))) {
            return words[i][1];
        }
    }
    return entry->optional                   ? "[...]"
           : entry->type == SETTINGS_ADDRESS ? "HOST:PORT"
                                             : "FILE";
}

static void print_entry(const struct settings_entry *entry,
                        const char *indent,
                        const char *name,
                        struct buffer *out)
{
    CLEANUP(buffer_done) struct buffer bounds = {.cap = 4 * COLUMNS};
    bool set = entry->initial[0] != 0;
    bool list = settings_table_is_list(entry);
    const char *quote =
        set && (list || entry->type == SETTINGS_TEXT) ? "\"" : "";

    print_comment(indent, bytes_text(entry->help), out);
    buffer_u8(&bounds, '(');
    settings_value_print_bounds(entry, &bounds);
    buffer_text(&bounds, entry->again ? "; reloadable)" : ")");
    print_comment(indent, buffer_view(&bounds), out);
    if (entry->optional || (!set && !list)) {
        buffer_printf(out,
                      "%s#%s = %s\n",
                      indent,
                      name,
                      set ? entry->initial : placeholder(entry));
        return;
    }
    buffer_printf(out,
                  "%s%s = %s%s%s%s%s\n",
                  indent,
                  name,
                  list ? "[" : "",
                  quote,
                  entry->initial,
                  quote,
                  list ? "]" : "");
}

/* Each line begins with `outer`, or in a section with four spaces more. The
 * section `source` is last, and a comment because it cannot be empty. */
static void print_table(const struct settings_table *table,
                        const char *outer,
                        struct buffer *out)
{
    struct bytes section = bytes_of(NULL, 0);
    char inner[16];

    (void)snprintf(inner, sizeof(inner), "%s    ", outer);
    for (size_t i = 0; i < table->count; i++) {
        const struct settings_entry *entry = &table->entries[i];
        struct bytes here = section_of(entry);
        const char *name = entry->name + (here.len > 0 ? here.len + 1 : 0);

        if (!bytes_equal(here, section)) {
            if (section.len > 0) {
                buffer_printf(out, "%s}\n", outer);
            }
            if (bytes_equal_text(here, "source")) {
                outer = "#    ";
                (void)snprintf(inner, sizeof(inner), "%s    ", outer);
            }
            buffer_u8(out, '\n');
            if (here.len > 0) {
                buffer_printf(out,
                              "%s%.*s {\n",
                              outer,
                              (int)here.len,
                              (const char *)here.data);
            }
            section = here;
        } else if (table == &settings_table_node) {
            buffer_text(out, "\n");
        }
        print_entry(entry, here.len > 0 ? inner : outer, name, out);
    }
    if (section.len > 0) {
        buffer_printf(out, "%s}\n", outer);
    }
}

void settings_print_sample(struct buffer *out)
{
    buffer_text(out,
                "# weir configuration with every setting at its default; see "
                "weir.conf(5).\n"
                "# Validate a file with: weir serve --config FILE --check\n");
    print_table(&settings_table_node, "", out);
    buffer_text(out,
                "\n"
                "# One section per namespace, the first segment of a channel "
                "name. If no\n"
                "# namespace is configured, \"default\" exists.\n"
                "namespace \"default\" {\n");
    print_table(&settings_titled_namespace, "    ", out);
    buffer_text(out,
                "}\n\n"
                "# One section per sink, a webhook that receives events.\n"
                "#sink \"NAME\" {\n");
    print_table(&settings_titled_sink, "#    ", out);
    buffer_text(out,
                "#}\n\n"
                "# One section per Lambda function that an API uses: its HTTP "
                "replacement.\n"
                "#function \"NAME\" {\n");
    print_table(&settings_titled_function, "#    ", out);
    buffer_text(
        out,
        "#}\n\n"
        "# One section per JWT provider; user_pool has the same settings.\n"
        "#auth.oidc \"NAME\" {\n");
    print_table(&settings_titled_oidc, "#    ", out);
    buffer_text(out, "#    role \"NAME\" {\n");
    print_table(&settings_titled_role, "#        ", out);
    buffer_text(out,
                "#    }\n"
                "#}\n\n"
                "# One section per AWS issuer of tokens for AWS_IAM, with "
                "roles as above.\n"
                "#auth.iam.provider \"NAME\" {\n");
    print_table(&settings_titled_iam, "#    ", out);
    buffer_text(out,
                "#}\n\n"
                "# One section per name in client certificates.\n"
                "#auth.certificate \"NAME\" {\n");
    print_table(&settings_titled_certificate, "#    ", out);
    buffer_text(out,
                "#}\n\n"
                "# One section per Kafka, NATS or PostgreSQL service that "
                "sources and sinks use.\n"
                "#engine \"NAME\" {\n");
    print_table(&settings_titled_engine, "#    ", out);
    buffer_text(out, "#}\n");
    check(!out->overflowed);
}

static void print_help_of(const struct settings_table *table,
                          struct buffer *out)
{
    for (size_t i = 0; i < table->count; i++) {
        const struct settings_entry *entry = &table->entries[i];

        buffer_printf(out,
                      "%c %-*s %-16s ",
                      entry->again ? '*' : ' ',
                      NAME_COLUMNS,
                      entry->name,
                      entry->initial[0] != 0 ? entry->initial : "-");
        settings_value_print_bounds(entry, out);
        buffer_u8(out, '\n');
    }
}

void settings_print_help(struct buffer *out)
{
    buffer_text(
        out,
        "Settings with their defaults and allowed values; weir.conf(5) "
        "describes them.\n"
        "Settings marked * are reloadable with SIGHUP or 'weir reload':\n");
    print_help_of(&settings_table_node, out);
    for (size_t i = 0; settings_titled_all[i] != NULL; i++) {
        buffer_printf(out,
                      "\nSettings of each %s \"NAME\" { }:\n",
                      settings_titled_all[i]->of);
        print_help_of(settings_titled_all[i], out);
    }
    buffer_text(out, "\nSettings of each role \"NAME\" { } of a provider:\n");
    print_help_of(&settings_titled_role, out);
    check(!out->overflowed);
}
