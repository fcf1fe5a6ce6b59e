/* SPDX-License-Identifier: Apache-2.0 */
/* `weir apply` and `weir diff`: one request, which the node works out. */
#include "base/cleanup.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/cli/apply/admin.h"
#include "src/cli/apply/source.h"
#include "src/cli/args/commands.h"
#include "src/cli/args/say.h"
#include "src/config/template/stack.h"

#include <stdio.h>

#define REQUEST_BYTES_MAX \
    (((size_t)8 << 20) - 16384) /* as nodes take by default */

#define TEMPLATE_OPTIONS                                                     \
    ADMIN_OPTIONS,                                                           \
        {"stack",                                                            \
         "NAME",                                                             \
         "Stack to use from a cloud assembly. For a file, the stack name "   \
         "(default: the file name up to its first dot).",                    \
         false},                                                             \
        {"parameter",                                                        \
         "NAME=VALUE",                                                       \
         "Set a template parameter, or a pseudo parameter such as "          \
         "AWS::Region.",                                                     \
         true},                                                              \
        {"lambda",                                                           \
         "FUNCTION=URL",                                                     \
         "Call URL instead of a Lambda function, given by its ARN, name or " \
         "logical ID.",                                                      \
         true},                                                              \
        {"resource",                                                         \
         "ID=VALUE",                                                         \
         "Set the value of Ref for a resource of another service. Use "      \
         "ID.ATTRIBUTE for Fn::GetAtt.",                                     \
         true},                                                              \
        {"ignore", "ID", "Skip a resource that weir would refuse.", true},   \
    {                                                                        \
        "json", NULL, "Print the node's response as JSON.", false            \
    }

static const struct options_entry apply_entries[] = {
    TEMPLATE_OPTIONS,
    {"plan", NULL, "Show the changes without applying them.", false},
    {"delete", NULL, "Delete the stack. PATH is optional with --stack.", false},
    {"revert-drift",
     NULL,
     "Revert changes made to the stack's resources outside the template.",
     false},
};

static const struct options_entry diff_entries[] = {
    TEMPLATE_OPTIONS,
    {"fail", NULL, "Exit with status 1 if there are differences.", false},
};

static int run_apply(const struct options *o);
static int run_diff(const struct options *o);

const struct command apply_command = {
    .name = "weir apply",
    .brief = "Create or update APIs, namespaces and keys from a template.",
    .operands = "PATH",
    .operands_max = 1,
    .summary =
        "Apply PATH to the cluster atomically and print the stack outputs. "
        "PATH is a directory written by 'cdk synth', a CloudFormation template "
        "in JSON or YAML, or a weir configuration file. Requires an admin key.",
    .details =
        "Example:\n"
        "  weir apply cdk.out --lambda Authorizer=http://127.0.0.1:3000\n",
    .entries = apply_entries,
    .entry_count = sizeof(apply_entries) / sizeof(apply_entries[0]),
    .run = run_apply,
};

const struct command apply_diff_command = {
    .name = "weir diff",
    .brief = "Compare a cluster with a template.",
    .operands = "PATH",
    .operands_min = 1,
    .operands_max = 1,
    .summary = "Show what 'weir apply PATH' would change, and any drift: "
               "changes made to the stack's resources since it was applied.",
    .entries = diff_entries,
    .entry_count = sizeof(diff_entries) / sizeof(diff_entries[0]),
    .run = run_diff,
};

/* False: one of them has no '='. */
static bool add_pairs(const struct options *o,
                      const char *option,
                      const char *name,
                      struct buffer *out)
{
    const char *pair;

    json_edit_value(out, name, bytes_text("{"));
    for (size_t i = 0; (pair = options_value_at(o, option, i)) != NULL; i++) {
        size_t len = strcspn(pair, "=");

        if (pair[len] != '=') {
            (void)options_complain(
                o->command, "--%s: expected NAME=VALUE", option);
            return false;
        }
        json_edit_name(out, bytes_of(pair, len));
        json_value_quote(bytes_text(pair + len + 1), out);
    }
    buffer_u8(out, '}');
    return true;
}

static bool add_options(const struct options *o, struct buffer *out)
{
    const char *id;

    json_edit_value(out, "ignore", bytes_text("["));
    for (size_t i = 0; (id = options_value_at(o, "ignore", i)) != NULL; i++) {
        json_edit_next(out);
        json_value_quote(bytes_text(id), out);
    }
    buffer_u8(out, ']');
    return add_pairs(o, "parameter", "parameters", out) &&
           add_pairs(o, "lambda", "functions", out) &&
           add_pairs(o, "resource", "resources", out);
}

static void add_source(const struct apply_source *s, struct buffer *out)
{
    struct bytes text = buffer_view(&s->template);
    uint64_t line = 1;

    for (size_t i = 0; i < text.len && text.data[i] <= ' '; i++) {
        line += text.data[i] == '\n';
    }
    json_edit_text(out, "file", s->file != NULL ? s->file : "");
    json_edit_number(out, "firstLine", line);
    json_edit_value(out, "assets", buffer_view(&s->assets));
    json_edit_value(out, "template", text);
}

static void print_word(const char *before, struct bytes value, int width)
{
    AUTO_FREE char *text = json_value_word(value);

    if (text != NULL) {
        printf("%s", before);
        say_text(stdout, bytes_text(text));
        printf("%*s",
               width > (int)strlen(text) ? width - (int)strlen(text) : 0,
               "");
    }
}

/* Returns how many there are. */
static size_t print_changes(const char *before, struct bytes list)
{
    size_t count = 0;
    struct bytes item;
    struct json j;

    (void)json_value_open(&j, list, JSON_ARRAY_BEGIN);
    for (; json_value_item(&j, &item); count++) {
        struct bytes name;
        struct json k;
        bool any = json_value_open(
            &k, json_value_find(item, "properties"), JSON_ARRAY_BEGIN);

        print_word(before, json_value_find(item, "action"), 8);
        print_word(" ", json_value_find(item, "type"), 0);
        print_word(" ", json_value_find(item, "logicalId"), 0);
        for (const char *comma = ": "; any && json_value_item(&k, &name);
             comma = ", ") {
            print_word(comma, name, 0);
        }
        printf("\n");
    }
    return count;
}

static void print_notes(const struct apply_source *s, struct bytes list)
{
    struct bytes item;
    struct json j;

    if (s->is_settings) {
        printf("note     per-node settings, such as addresses and limits, are "
               "not applied; set them in each node's file\n");
    }
    (void)json_value_open(&j, list, JSON_ARRAY_BEGIN);
    while (json_value_item(&j, &item)) {
        printf("note     ");
        say_text(stdout, bytes_text(s->file != NULL ? s->file : "-"));
        print_word(":", json_value_find(item, "line"), 0);
        print_word(": ", json_value_find(item, "logicalId"), 0);
        print_word(": ", json_value_find(item, "message"), 0);
        printf("\n");
    }
}

static void print_answer(const struct apply_source *s,
                         struct bytes answer,
                         bool plan)
{
    struct json_token name;
    struct bytes value;
    size_t drift_count;
    size_t count;
    struct json j;

    print_notes(s, json_value_find(answer, "notes"));
    drift_count = print_changes("drift    ", json_value_find(answer, "drift"));
    count = print_changes("", json_value_find(answer, "changes"));
    print_word("", json_value_find(answer, "stack"), 0);
    if (count == 0) {
        printf(": no changes");
    } else {
        printf(": %zu change%s %s",
               count,
               count == 1 ? "" : "s",
               plan ? "planned" : "applied");
    }
    printf(drift_count > 0 ? "; --revert-drift reverts the drift\n" : "\n");
    (void)json_value_open(
        &j, json_value_find(answer, "outputs"), JSON_OBJECT_BEGIN);
    while (!plan && json_value_member(&j, &name, &value)) {
        say_text(stdout, name.raw);
        print_word(" = ", value, 0);
        printf("\n");
    }
}

/* `asked` has members of the request already. */
static int ask(const struct options *o,
               struct buffer *asked,
               bool plan,
               struct buffer *ret)
{
    CLEANUP(source_done) struct apply_source s = {0};
    const char *stack = options_value(o, "stack");
    struct why why;
    int status;

    if (!add_options(o, asked)) {
        return OPTIONS_EXIT_USAGE;
    }
    if (o->operand_count > 0 &&
        source_read(o->operands[0], stack, &s, &why) != 0) {
        return options_fail(o, &why);
    }
    if (stack == NULL && !stack_name_valid(s.stack)) {
        return options_complain(o->command,
                                "the file name is not a valid stack name (1 to "
                                "128 ASCII characters before the first dot, "
                                "without spaces); name the stack with --stack");
    }
    json_edit_text(asked, "stack", stack != NULL ? stack : s.stack);
    json_edit_value(asked, "plan", bytes_text(plan ? "true" : ""));
    add_source(&s, asked);
    buffer_u8(asked, '}');
    if (asked->overflowed) {
        say_line(o->command->name, "the template and its code exceed 8M");
        return 1;
    }
    status = admin_ask(o, "/control/apply", buffer_view(asked), ret);
    if (status == 0 && options_has(o, "json")) {
        say_json(stdout, buffer_view(ret));
        printf("\n");
    } else if (status == 0) {
        print_answer(&s, buffer_view(ret), plan);
    }
    return status;
}

static int run_apply(const struct options *o)
{
    CLEANUP(buffer_wipe) struct buffer asked = {.cap = REQUEST_BYTES_MAX};
    CLEANUP(buffer_wipe) struct buffer answer = {0};
    bool deletes = options_has(o, "delete");

    if (o->operand_count == 0 && !(deletes && options_has(o, "stack"))) {
        return options_complain(o->command, "missing PATH");
    }
    buffer_printf(&asked,
                  "{\"delete\":%s,\"revertDrift\":%s",
                  deletes ? "true" : "false",
                  options_has(o, "revert-drift") ? "true" : "false");
    return ask(o, &asked, options_has(o, "plan"), &answer);
}

static int run_diff(const struct options *o)
{
    CLEANUP(buffer_wipe) struct buffer asked = {.cap = REQUEST_BYTES_MAX};
    CLEANUP(buffer_wipe) struct buffer answer = {0};
    int status;

    buffer_u8(&asked, '{');
    status = ask(o, &asked, true, &answer);
    return status != 0
               ? status
               : options_has(o, "fail") &&
                     (!bytes_equal_text(
                          json_value_find(buffer_view(&answer), "changes"),
                          "[]") ||
                      !bytes_equal_text(
                          json_value_find(buffer_view(&answer), "drift"),
                          "[]"));
}
