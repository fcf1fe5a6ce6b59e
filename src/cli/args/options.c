/* SPDX-License-Identifier: Apache-2.0 */
/* No getopt: it keeps its place in global variables, accepts any abbreviation,
 * and prints complaints of its own. */
#include "src/cli/args/options.h"

#include "base/check.h"
#include "base/input/meant.h"
#include "config.h"
#include "proto/appsync/channel_error.h"
#include "src/cli/args/environment.h"
#include "src/cli/args/say.h"

#include <stdarg.h>

#define NAME_COLUMNS 26
#define TEXT_COLUMNS 78

static const struct options_entry common[] = {
    {.name = "help", .help = "Print this help and exit."},
    {.name = "version", .help = "Print the version and exit."},
};

#define COMMON_COUNT (sizeof(common) / sizeof(common[0]))

static const struct options_entry *entry_at(const struct command *c, size_t i)
{
    return i < c->entry_count ? &c->entries[i] : &common[i - c->entry_count];
}

const struct options_entry *options_find(const struct command *command,
                                         struct bytes name)
{
    for (size_t i = 0; i < command->entry_count + COMMON_COUNT; i++) {
        if (bytes_equal_text(name, entry_at(command, i)->name)) {
            return entry_at(command, i);
        }
    }
    return NULL;
}

int options_complain(const struct command *command, const char *format, ...)
{
    char sentence[2 * WHY_BYTES_MAX];
    va_list arguments;

    va_start(arguments, format);
    (void)vsnprintf(sentence, sizeof(sentence), format, arguments);
    va_end(arguments);
    say_line(command->name, "%s", sentence);
    fprintf(stderr, "Try '%s --help'.\n", command->name);
    return OPTIONS_EXIT_USAGE;
}

int options_refuse_channel(const struct command *command, const char *text)
{
    char room[CHANNEL_ERROR_BYTES_MAX];

    return options_complain(
        command, "%s", channel_error(bytes_text(text), room));
}

int options_fail(const struct options *o, const struct why *why)
{
    say_line(o->command->name, "%s", why->text);
    return 1;
}

/* Words of a sentence from `column` on, broken before TEXT_COLUMNS. */
static void print_wrapped(const char *sentence, size_t indent, size_t column)
{
    struct bytes rest = bytes_text(sentence);
    struct bytes word;
    bool first = true;

    while (bytes_split(&rest, ' ', &word)) {
        if (!first && column + 1 + word.len > TEXT_COLUMNS) {
            printf("\n%*s", (int)indent, "");
            column = indent;
            first = true;
        }
        printf(
            "%s%.*s", first ? "" : " ", (int)word.len, (const char *)word.data);
        column += word.len + (first ? 0 : 1);
        first = false;
    }
    putchar('\n');
}

/* A sentence beside its name, of which `len` bytes stand in the line. */
static void print_beside(const char *help, int len)
{
    if (len + 2 > NAME_COLUMNS) {
        putchar('\n');
        len = 0;
    }
    printf("%*s", NAME_COLUMNS - len, "");
    print_wrapped(help, NAME_COLUMNS, NAME_COLUMNS);
}

static void print_entry(const struct options_entry *entry)
{
    int len = printf("  --%s%s%s",
                     entry->name,
                     entry->argument != NULL ? " " : "",
                     entry->argument != NULL ? entry->argument : "");

    print_beside(entry->help, len);
}

static enum environment url_variable(const struct command *command)
{
    return command->url_flags & COMMAND_URL_ADMIN ? ENVIRONMENT_ADMIN_URL
                                                  : ENVIRONMENT_URL;
}

static void print_environment(const struct command *command)
{
    printf("\nEnvironment:\n");
    for (size_t i = url_variable(command); i < ENVIRONMENT_COUNT; i++) {
        int len = printf("  %s", environment_entries[i].name);

        print_beside(environment_entries[i].help, len);
    }
}

void options_print_help(const struct command *command)
{
    printf("Usage: %s [OPTION]...%s%s\n",
           command->name,
           command->operands[0] != 0 ? " " : "",
           command->operands);
    print_wrapped(command->summary, 0, 0);
    printf("\n");
    for (size_t i = 0; i < command->entry_count + COMMON_COUNT; i++) {
        print_entry(entry_at(command, i));
    }
    if (command->url_operand > 0 &&
        !(command->url_flags & COMMAND_URL_OPTIONAL)) {
        print_environment(command);
    }
    if (command->details != NULL) {
        printf("\n%s", command->details);
    }
}

void options_print_version(FILE *out)
{
    fprintf(out, "weir %s\n", PACKAGE_VERSION);
}

bool options_has(const struct options *o, const char *name)
{
    check(options_find(o->command, bytes_text(name)) != NULL);
    for (size_t i = 0; i < o->given_count; i++) {
        if (strcmp(o->given[i].entry->name, name) == 0) {
            return true;
        }
    }
    return false;
}

const char *options_value_at(const struct options *o,
                             const char *name,
                             size_t index)
{
    check(options_find(o->command, bytes_text(name)) != NULL);
    for (size_t i = 0; i < o->given_count; i++) {
        if (strcmp(o->given[i].entry->name, name) == 0 && index-- == 0) {
            return o->given[i].value;
        }
    }
    return NULL;
}

const char *options_value(const struct options *o, const char *name)
{
    return options_value_at(o, name, 0);
}

int options_add(struct options *o, const char *name, const char *value)
{
    const struct options_entry *entry =
        options_find(o->command, bytes_text(name));

    if (!entry->repeats && options_has(o, entry->name)) {
        return options_complain(
            o->command, "option '--%s' is given more than once", entry->name);
    }
    if (o->given_count == OPTIONS_GIVEN_MAX) {
        return options_complain(
            o->command, "more than %d options", OPTIONS_GIVEN_MAX);
    }
    o->given[o->given_count].entry = entry;
    o->given[o->given_count].value = value;
    o->given_count++;
    return 0;
}

static int complain_of(const struct options *o, struct bytes typed)
{
    const struct command *command = o->command;
    struct bytes name = typed;
    char question[MEANT_QUESTION_BYTES_MAX];
    struct meant m;

    while (name.len > 0 && name.data[0] == '-') {
        name = bytes_from(name, 1);
    }
    meant_begin(&m, name);
    for (size_t i = 0; i < command->entry_count + COMMON_COUNT; i++) {
        meant_offer(&m, bytes_text(entry_at(command, i)->name));
    }
    meant_question(&m, "--", question);
    return options_complain(command,
                            "unknown option '%.*s'%s",
                            (int)typed.len,
                            (const char *)typed.data,
                            question);
}

static int complain_of_value(const struct options *o,
                             const struct options_entry *e)
{
    return options_complain(
        o->command, "option '--%s' needs a value: %s", e->name, e->argument);
}

/* Take the option at argv[*at] and, when it needs one, its value behind it;
 * leaves `at` on the last word that was taken. */
static int take_option(struct options *o, int argc, char **argv, int *at)
{
    const char *word = argv[*at];
    size_t len = strcspn(word, "=");
    const struct options_entry *entry = NULL;
    const char *value = word[len] == '=' ? word + len + 1 : NULL;

    if (strcmp(word, "-h") == 0) {
        return options_add(o, "help", NULL);
    }
    if (len > 2 && word[1] == '-') {
        entry = options_find(o->command, bytes_of(word + 2, len - 2));
    }
    if (entry == NULL) {
        return complain_of(o, bytes_of(word, len));
    }
    if (entry->argument == NULL && value != NULL) {
        return options_complain(
            o->command, "option '--%s' takes no value", entry->name);
    }
    if (entry->argument != NULL && value == NULL) {
        if (*at + 1 == argc) {
            return complain_of_value(o, entry);
        }
        value = argv[++*at];
    }
    return options_add(o, entry->name, value);
}

/* Take all words; operands move to the front of argv + 1. */
static int take_words(struct options *o, int argc, char **argv)
{
    bool only_operands = false;
    int operands = 0;

    for (int i = 1; i < argc; i++) {
        int status = 0;

        if (!only_operands && strcmp(argv[i], "--") == 0) {
            only_operands = true;
        } else if (only_operands || argv[i][0] != '-' || argv[i][1] == 0) {
            argv[1 + operands++] = argv[i];
        } else {
            status = take_option(o, argc, argv, &i);
        }
        if (status != 0) {
            return status;
        }
    }
    o->operands = (const char *const *)(argv + 1);
    o->operand_count = (size_t)operands;
    return 0;
}

/* Whether an operand is meant as the URL, even if it is not a valid one. */
static bool is_url(const struct options *o, const char *operand)
{
    if (o->command->url_flags & COMMAND_URL_AMBIGUOUS) {
        return o->url == NULL && o->operand_count > o->command->operands_min &&
               strstr(operand, "://") != NULL;
    }
    return strchr(operand, ':') != NULL;
}

/* An operand with a colon but no scheme, where a channel may stand too. A host
 * has no slash, but "user:1" could be meant as either. */
static int complain_of_colon(const struct command *command, const char *word)
{
    if (word[strcspn(word, "/:")] == '/') {
        return options_refuse_channel(command, word);
    }
    return options_complain(
        command,
        "'%s' is not a valid server URL, which must begin with http:// or "
        "https://, nor a channel, which has no colon",
        word);
}

static int take_url(struct options *o, char **argv)
{
    const struct command *command = o->command;
    size_t place = command->url_operand;
    bool admin = command->url_flags & COMMAND_URL_ADMIN;
    char **at = argv + place;

    o->url = options_value(o, "url");
    if (o->operand_count >= place && is_url(o, *at)) {
        if (strstr(command->operands, "CHANNEL") && !strstr(*at, "://")) {
            return complain_of_colon(command, *at);
        }
        if (o->url != NULL) {
            return options_complain(command, "the URL is given twice");
        }
        o->url = *at;
        memmove(at, at + 1, (o->operand_count - place) * sizeof(*at));
        o->operand_count--;
    }
    if (command->url_flags & COMMAND_URL_OPTIONAL ||
        o->operand_count + 1 < place) {
        return 0;
    }
    if (o->url == NULL) {
        o->url = environment_value(url_variable(command));
    }
    if (admin && (o->url == NULL || o->url[0] == '\0')) {
        o->url = environment_value(ENVIRONMENT_URL);
    }
    if (o->url == NULL) {
        return options_complain(
            command,
            "missing URL: pass %s, as an argument or with --url, or set the "
            "environment variable %s",
            admin ? "that of a node's admin.listen"
                  : "one such as http://127.0.0.1:8080",
            environment_entries[url_variable(command)].name);
    }
    return 0;
}

static int count_operands(const struct options *o)
{
    const struct command *command = o->command;

    if (o->operand_count < command->operands_min) {
        return options_complain(
            command, "too few arguments, expected: %s", command->operands);
    }
    if (o->operand_count > command->operands_max) {
        /* An option without its value has taken the next option instead. */
        for (size_t i = 0; i < o->given_count; i++) {
            if (o->given[i].value && !strncmp(o->given[i].value, "--", 2)) {
                return complain_of_value(o, o->given[i].entry);
            }
        }
        return options_complain(command,
                                "unexpected argument '%s'",
                                o->operands[command->operands_max]);
    }
    return 0;
}

bool options_parse(const struct command *command,
                   int argc,
                   char **argv,
                   struct options *ret,
                   int *ret_status)
{
    check(command->entry_count <= OPTIONS_ENTRIES_MAX);
    check(argc >= 1);
    *ret = (struct options){.command = command};
    *ret_status = take_words(ret, argc, argv);
    if (*ret_status != 0) {
        return false;
    }
    if (options_has(ret, "help")) {
        options_print_help(command);
        return false;
    }
    if (options_has(ret, "version")) {
        options_print_version(stdout);
        return false;
    }
    *ret_status = command->url_operand > 0 ? take_url(ret, argv) : 0;
    if (*ret_status == 0) {
        *ret_status = count_operands(ret);
    }
    return *ret_status == 0;
}
