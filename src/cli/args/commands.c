/* SPDX-License-Identifier: Apache-2.0 */
/* A command's name is its place: "weir key issue" is found below "weir key". */
#include "src/cli/args/commands.h"

#include "base/input/meant.h"
#include "src/cli/args/options.h"

/* The word by which `c` is called below `group`; NULL: it does not stand there.
 */
static const char *word_below(const struct command *group,
                              const struct command *c)
{
    size_t len = strlen(group->name);

    if (strncmp(c->name, group->name, len) != 0 || c->name[len] != ' ' ||
        strchr(c->name + len + 1, ' ') != NULL) {
        return NULL;
    }
    return c->name + len + 1;
}

static const struct command *find(const struct command *const *all,
                                  const struct command *group,
                                  const char *typed)
{
    for (; *all != NULL; all++) {
        const char *word = word_below(group, *all);

        if (word != NULL && strcmp(word, typed) == 0) {
            return *all;
        }
    }
    return NULL;
}

static int complain_of(const struct command *const *all,
                       const struct command *group,
                       const char *typed)
{
    char question[MEANT_QUESTION_BYTES_MAX];
    struct meant m;

    meant_begin(&m, bytes_text(typed));
    for (; *all != NULL; all++) {
        const char *word = word_below(group, *all);

        if (word != NULL) {
            meant_offer(&m, bytes_text(word));
        }
    }
    meant_question(&m, "", question);
    return options_complain(group,
                            "unknown command '%s'%s",
                            typed,
                            typed[0] == '-' ? "; options follow the command"
                                            : question);
}

static int longest_word(const struct command *const *all,
                        const struct command *group)
{
    size_t longest = 0;

    for (; *all != NULL; all++) {
        const char *word = word_below(group, *all);

        if (word != NULL && strlen(word) > longest) {
            longest = strlen(word);
        }
    }
    return (int)longest;
}

static void print_list(const struct command *const *all,
                       const struct command *group)
{
    const struct command_heading *heading = group->headings;
    int width = longest_word(all, group);

    printf("Usage: %s COMMAND [OPTION]...\n%s\n%s",
           group->name,
           group->summary,
           heading == NULL ? "\n" : "");
    for (; *all != NULL; all++) {
        const char *word = word_below(group, *all);

        if (heading != NULL && heading->first == *all) {
            printf("\n%s:\n", heading->text);
            heading++;
        }
        if (word != NULL) {
            printf("  %-*s  %s\n", width, word, (*all)->brief);
        }
    }
    printf("\n%s", group->details);
}

static bool is_help(const char *word)
{
    return strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0 ||
           strcmp(word, "help") == 0;
}

static bool is_version(const char *word)
{
    return strcmp(word, "--version") == 0 || strcmp(word, "version") == 0 ||
           strcmp(word, "-v") == 0 || strcmp(word, "-V") == 0;
}

int commands_run(const struct command *const *all, int argc, char **argv)
{
    const struct command *c = all[0];
    const struct command *below;
    struct options options;
    bool help = false;
    int status;

    /* "help" may stand before any word of a command's name. Once the command
     * can run, it is an operand. */
    for (; argc > 1; argc--, argv++) {
        if ((below = find(all, c, argv[1])) != NULL) {
            c = below;
        } else if (c->run == NULL && is_help(argv[1])) {
            help = true;
        } else {
            break;
        }
    }
    if (c->run != NULL && help) {
        options_print_help(c);
        return 0;
    }
    if (c->run != NULL) {
        return options_parse(c, argc, argv, &options, &status)
                   ? c->run(&options)
                   : status;
    }
    if (help) {
        print_list(all, c);
        if (argc > 1 && argv[1][0] != '-') {
            (void)complain_of(all, c, argv[1]);
        }
        return 0;
    }
    if (argc < 2) {
        return options_complain(c, "missing command");
    }
    if (is_version(argv[1])) {
        options_print_version(stdout);
        return 0;
    }
    return complain_of(all, c, argv[1]);
}
