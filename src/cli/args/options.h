/* SPDX-License-Identifier: Apache-2.0 */
/* Command lines: each command is a table of its options, from which they are
 * read and --help is printed. Options and operands may be mixed; "--" ends the
 * options; "--name=value" is "--name value". */
#ifndef CLI_ARGS_OPTIONS_H
#define CLI_ARGS_OPTIONS_H

#include "base/bytes.h"
#include "base/why.h"
#include "src/cli/args/commands.h"

#include <stdio.h>

#define OPTIONS_EXIT_USAGE 2   /* exit status of a wrong command line */
#define OPTIONS_ENTRIES_MAX 32 /* options of one command */
#define OPTIONS_GIVEN_MAX 256  /* options on one command line */

struct options_entry {
    const char *name;     /* without its dashes */
    const char *argument; /* what --help calls its value; NULL: takes none */
    const char *help;     /* one sentence */
    bool repeats;         /* may be given more than once */
};

/* What was given; borrows argv. */
struct options {
    const struct command *command;
    size_t given_count;
    struct {
        const struct options_entry *entry;
        const char *value; /* NULL: it takes none */
    } given[OPTIONS_GIVEN_MAX];
    const char *const *operands;
    size_t operand_count;
    const char *url; /* from an argument, --url or the environment; or NULL */
};

/* Read what follows argv[0]; changes argv, which holds the operands then.
 * True: go on. False: end with `ret_status`, --help or --version has been
 * printed or a complaint written to standard error. */
bool options_parse(const struct command *command,
                   int argc,
                   char **argv,
                   struct options *ret,
                   int *ret_status);

/* NULL: the command has no such option. */
const struct options_entry *options_find(const struct command *command,
                                         struct bytes name);

/* Whether an option was given. Here and below, `name` must be in the command's
 * table. */
bool options_has(const struct options *o, const char *name);

/* Its value, the first when it may be repeated; NULL: it was not given. */
const char *options_value(const struct options *o, const char *name);

/* Its values one by one; NULL past the last. */
const char *options_value_at(const struct options *o,
                             const char *name,
                             size_t index);

/* Add an option, borrowing `value`. Returns 0, or as options_complain(). */
int options_add(struct options *o, const char *name, const char *value);

/* "weir 1.2.3" */
void options_print_version(FILE *out);

/* Print a command's usage, summary and options, as --help does. */
void options_print_help(const struct command *command);

/* Write "weir key: SENTENCE" and where help is to standard error; returns
 * OPTIONS_EXIT_USAGE. */
int options_complain(const struct command *command, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* The same, with the reason why `text` is not a valid channel. */
int options_refuse_channel(const struct command *command, const char *text);

/* Write "weir key: SENTENCE" to standard error; returns the exit status of a
 * command that could not do what it was asked. */
int options_fail(const struct options *o, const struct why *why);

#endif
