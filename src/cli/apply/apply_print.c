/* SPDX-License-Identifier: Apache-2.0 */
/* The node sends the notes that need action first. */
#include "src/cli/apply/apply_print.h"

#include "base/cleanup.h"
#include "proto/json/json_value.h"
#include "src/cli/args/say.h"

#include <stdio.h>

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

void apply_print(struct bytes request, struct bytes answer, bool all_notes)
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
