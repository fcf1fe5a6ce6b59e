/* SPDX-License-Identifier: Apache-2.0 */
/* `weir apply` and `weir diff`: one request, which the node works out. */
#include "base/cleanup.h"
#include "proto/json/json_edit.h"
#include "proto/json/json_value.h"
#include "src/cli/apply/assembly.h"
#include "src/cli/apply/naming.h"
#include "src/cli/apply/source.h"
#include "src/cli/args/commands.h"
#include "src/cli/args/say.h"
#include "src/cli/client/endpoint_ask.h"
#include "src/config/template/stack.h"

#include <stdio.h>
#include <sys/stat.h>

#define REQUEST_BYTES_MAX \
    (((size_t)8 << 20) - 16384) /* as nodes take by default */

#define TEMPLATE_OPTIONS                                                      \
    ENDPOINT_OPTIONS,                                                         \
        {"stack",                                                             \
         "NAME",                                                              \
         "Stack to use from a cloud assembly. For a file, the stack name "    \
         "(default: the file name up to its first dot; for template.*, the "  \
         "name in samconfig.toml or of the directory).",                      \
         false},                                                              \
        {"parameter",                                                         \
         "NAME=VALUE",                                                        \
         "Set a template parameter, or a pseudo parameter such as "           \
         "AWS::Region.",                                                      \
         true},                                                               \
        {"lambda",                                                            \
         "FUNCTION=URL",                                                      \
         "Call URL instead of a Lambda function, given by its ARN, name or "  \
         "logical ID.",                                                       \
         true},                                                               \
        {"lambda-endpoint",                                                   \
         "URL",                                                               \
         "Call all other Lambda functions through the Invoke API at URL.",    \
         false},                                                              \
        {"dynamodb-endpoint",                                                 \
         "URL",                                                               \
         "Send the requests of DynamoDB data sources to URL.",                \
         false},                                                              \
        {"data-source",                                                       \
         "NAME=URL",                                                          \
         "Set the endpoint of one data source, given by its name or logical " \
         "ID. For EventBridge, NAME=/CHANNEL publishes to a channel.",        \
         true},                                                               \
        {"import",                                                            \
         "NAME=VALUE",                                                        \
         "Set the value of an Fn::ImportValue.",                              \
         true},                                                               \
        {"resource",                                                          \
         "ID=VALUE",                                                          \
         "Set the value of Ref for a resource of another service. Use "       \
         "ID.ATTRIBUTE for Fn::GetAtt.",                                      \
         true},                                                               \
        {"notes", NULL, "Print every note instead of a summary.", false},     \
        {"ignore", "ID", "Skip a resource that weir would refuse.", true},    \
    {                                                                         \
        "json", NULL, "Print the node's response as JSON.", false             \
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
    .operands = "[URL] PATH",
    .url_operand = 1,
    .url_flags = COMMAND_URL_ADMIN | COMMAND_URL_AMBIGUOUS,
    .operands_max = 1,
    .summary =
        "Apply PATH to the cluster atomically and print the stack outputs. "
        "PATH is a directory written by 'cdk synth', a CloudFormation or SAM "
        "template "
        "in JSON or YAML, or a weir configuration file. Requires an admin key.",
    .details =
        "Example:\n"
        "  weir apply cdk.out --lambda Authorizer=http://127.0.0.1:3000\n",
    COMMAND_OPTIONS(apply_entries),
    .run = run_apply,
};

const struct command apply_diff_command = {
    .name = "weir diff",
    .brief = "Compare a cluster with a template.",
    .operands = "[URL] PATH",
    .url_operand = 1,
    .url_flags = COMMAND_URL_ADMIN | COMMAND_URL_AMBIGUOUS,
    .operands_min = 1,
    .operands_max = 1,
    .summary = "Show what 'weir apply PATH' would change, and any drift: "
               "changes made to the stack's resources since it was applied.",
    COMMAND_OPTIONS(diff_entries),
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
        json_edit_item_string(out, bytes_text(id));
    }
    buffer_u8(out, ']');
    json_edit_open(out, "endpoints", '{');
    json_edit_text(out, "lambda", options_value(o, "lambda-endpoint"));
    json_edit_text(out, "dynamodb", options_value(o, "dynamodb-endpoint"));
    buffer_u8(out, '}');
    return add_pairs(o, "data-source", "dataSources", out) &&
           add_pairs(o, "import", "imports", out) &&
           add_pairs(o, "parameter", "parameters", out) &&
           add_pairs(o, "lambda", "functions", out) &&
           add_pairs(o, "resource", "resources", out);
}

/* Returns the exit status. */
static int add_source(const struct options *o,
                      const char *path,
                      struct buffer *out)
{
    const char *stack = options_value(o, "stack");
    const char *file =
        strrchr(path, '/') != NULL ? strrchr(path, '/') + 1 : path;
    AUTO_FREE char *stem = texts_string(bytes_of(file, strcspn(file, ".")));
    struct stat status;
    struct why why;

    if (stat(path, &status) == 0 && S_ISDIR(status.st_mode)) {
        return assembly_read(path, stack, out, &why) != 0
                   ? options_fail(o, &why)
                   : 0;
    }
    if (source_read(path, out, &why) != 0 ||
        (strcmp(stem, "template") == 0 &&
         naming_add_project(
             path, stack != NULL, options_has(o, "parameter"), out, &why) !=
             0)) {
        return options_fail(o, &why);
    }
    if (stack == NULL && !stack_name_valid(stem)) {
        return options_complain(o->command,
                                "the file name is not a valid stack name (1 to "
                                "128 ASCII characters before the first dot, "
                                "without spaces); name the stack with --stack");
    }
    json_edit_text(out, "stack", stack != NULL ? stack : stem);
    return 0;
}

/* Prints the response to /control/apply for people.
 * The node sends the notes that need action first. */

enum note_group {
    NOTE_ACTION,
    NOTE_OTHER,
    NOTE_OUTPUT,
    NOTE_IGNORED,
    NOTE_GROUPS
};

/* A group of more than `most` notes is cut to its first `kept`. */
static const struct {
    size_t most;
    size_t kept;
    const char *summary;
} groups[NOTE_GROUPS] = {
    {21, 20, "more warnings"},
    {9, 8, "more notes"},
    {1, 0, "outputs contain placeholders"},
    {5, 0, "resources are ignored"},
};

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

        print_word(before, json_value_find(item, "action"), 8);
        print_word(" ", json_value_find(item, "type"), 0);
        print_word(" ", json_value_find(item, "logicalId"), 0);
        json_value_items(&k, json_value_find(item, "properties"));
        for (const char *comma = ": "; json_value_item(&k, &name);
             comma = ", ") {
            print_word(comma, name, 0);
        }
        printf("\n");
    }
    return count;
}

static void print_note(struct bytes note, struct bytes file)
{
    struct bytes own = json_value_find(note, "file");

    print_word(json_value_true(json_value_find(note, "action")) ? "warning  "
                                                                : "note     ",
               own.len > 0 ? own : file,
               0);
    print_word(":", json_value_find(note, "line"), 0);
    print_word(": ", json_value_find(note, "logicalId"), 0);
    print_word(": ", json_value_find(note, "message"), 0);
    printf("\n");
}

static enum note_group group_of(struct bytes note)
{
    struct bytes message = json_value_inside(json_value_find(note, "message"));

    if (json_value_true(json_value_find(note, "action"))) {
        return NOTE_ACTION;
    }
    if (bytes_ends_with(message, bytes_text(" is ignored"))) {
        return NOTE_IGNORED;
    }
    return bytes_starts_with(message, bytes_text("the output contains"))
               ? NOTE_OUTPUT
               : NOTE_OTHER;
}

static void print_notes(struct bytes list, struct bytes file, bool all)
{
    size_t counts[NOTE_GROUPS] = {0};
    size_t seen[NOTE_GROUPS] = {0};
    bool summarized = false;
    struct bytes note;
    struct json j;

    if (json_value_is(file, "")) {
        printf("note     per-node settings, such as addresses and limits, are "
               "not applied; set them in each node's file\n");
    }
    file = json_value_inside(file).len > 0 ? file : bytes_text("\"-\"");
    for (json_value_items(&j, list); !all && json_value_item(&j, &note);) {
        counts[group_of(note)]++;
    }
    for (json_value_items(&j, list); json_value_item(&j, &note);) {
        enum note_group g = group_of(note);

        if (counts[g] <= groups[g].most || seen[g]++ < groups[g].kept) {
            print_note(note, file);
        }
    }
    for (size_t g = 0; g < NOTE_GROUPS; g++) {
        if (counts[g] > groups[g].most) {
            printf("%s%zu %s",
                   summarized ? ", " : "note     ",
                   counts[g] - groups[g].kept,
                   groups[g].summary);
            summarized = true;
        }
    }
    if (summarized) {
        printf("; --notes lists all\n");
    }
}

static void print_stacks(struct bytes answer)
{
    const char *comma = "";
    struct bytes name;
    struct json j;

    json_value_items(&j, json_value_find(answer, "stacks"));
    for (; json_value_item(&j, &name); comma = ", ") {
        print_word(comma, name, 0);
    }
    if (comma[0] == '\0') {
        print_word("", json_value_find(answer, "stack"), 0);
    }
}

/* Many notes are summarized unless `all_notes` is set. */
static void apply_print(struct bytes request,
                        struct bytes answer,
                        bool all_notes)
{
    bool plan = json_value_true(json_value_find(request, "plan"));
    struct json_token name;
    struct bytes value;
    size_t drift_count;
    size_t count;
    struct json j;

    print_notes(json_value_find(answer, "notes"),
                json_value_find(request, "file"),
                all_notes);
    drift_count = print_changes("drift    ", json_value_find(answer, "drift"));
    count = print_changes("", json_value_find(answer, "changes"));
    for (json_value_items(&j, json_value_find(answer, "warnings"));
         json_value_item(&j, &value);) {
        print_word("warning  ", value, 0);
        printf("\n");
    }
    print_stacks(answer);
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
    int status;

    if (!add_options(o, asked)) {
        return OPTIONS_EXIT_USAGE;
    }
    if (o->operand_count == 0) {
        json_edit_text(asked, "stack", options_value(o, "stack"));
    } else if ((status = add_source(o, o->operands[0], asked)) != 0) {
        return status;
    }
    json_edit_value(asked, "plan", bytes_text(plan ? "true" : ""));
    buffer_u8(asked, '}');
    if (asked->overflowed) {
        say_line(o->command->name, "the template and its code exceed 8M");
        return 1;
    }
    status = endpoint_ask(o, "/control/apply", buffer_view(asked), ret);
    if (status == 0 && options_has(o, "json")) {
        say_json_line(buffer_view(ret));
    } else if (status == 0) {
        apply_print(
            buffer_view(asked), buffer_view(ret), options_has(o, "notes"));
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
