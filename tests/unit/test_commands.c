/* SPDX-License-Identifier: Apache-2.0 */
/* Which command the words of a command line name. What --help says of them is
 * compared with the manual page by tests/lint/manual.test. */
#include "src/cli/args/commands.h"

#include "src/cli/args/options.h"
#include "tests/lib/tap.h"

static size_t operand_count;

static int run_leaf(const struct options *o)
{
    operand_count = o->operand_count;
    return 7;
}

static int run_inner(const struct options *o)
{
    operand_count = o->operand_count;
    return 8;
}

static const struct command root = {
    .name = "t", .summary = "All.", .details = "More.\n"};
static const struct command leaf = {
    .name = "t leaf", .operands = "[X]", .operands_max = 1, .run = run_leaf};
static const struct command group = {
    .name = "t group", .summary = "Some.", .details = "More.\n"};
static const struct command inner = {
    .name = "t group leaf", .operands = "", .run = run_inner};
static const struct command below = {
    .name = "t leaf below", .operands = "", .run = run_inner};
static const struct command *const all[] = {
    &root, &leaf, &below, &group, &inner, NULL};

static int run(const char *one, const char *two)
{
    char name[] = "t";
    char *argv[] = {name, (char *)(uintptr_t)one, (char *)(uintptr_t)two, NULL};

    operand_count = SIZE_MAX;
    return commands_run(all, one == NULL ? 1 : two == NULL ? 2 : 3, argv);
}

TAP_CASE(commands_are_found_by_their_words)
{
    tap_equal(run("leaf", NULL), 7);
    tap_equal(operand_count, 0);
    tap_equal(run("leaf", "x"), 7);
    tap_equal(operand_count, 1);
    tap_equal(run("group", "leaf"), 8);
    tap_equal(operand_count, 0);
}

TAP_CASE(commands_tell_their_version_however_they_are_asked)
{
    tap_equal(run("version", NULL), 0);
    tap_equal(run("--version", NULL), 0);
    tap_equal(run("-v", NULL), 0);
    tap_equal(run("group", "version"), 0);
    tap_equal(operand_count, SIZE_MAX);
}

TAP_CASE(a_command_may_have_others_below_it)
{
    tap_equal(run("leaf", "below"), 8);
    tap_equal(run("leaf", "./below"), 7);
    tap_equal(operand_count, 1);
}

TAP_CASE(commands_that_there_are_not_are_wrong_usage)
{
    tap_equal(run(NULL, NULL), OPTIONS_EXIT_USAGE);
    tap_equal(run("group", NULL), OPTIONS_EXIT_USAGE);
    tap_equal(run("lea", NULL), OPTIONS_EXIT_USAGE);
    tap_equal(run("leafs", NULL), OPTIONS_EXIT_USAGE);
    tap_equal(run("group leaf", NULL), OPTIONS_EXIT_USAGE);
    tap_equal(run("group", "group"), OPTIONS_EXIT_USAGE);
    tap_equal(run("", NULL), OPTIONS_EXIT_USAGE);
    tap_equal(operand_count, SIZE_MAX);
}

TAP_MAIN()
