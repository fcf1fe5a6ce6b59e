/* SPDX-License-Identifier: Apache-2.0 */
/* The program's commands: what one is, and which there are. A new one is a file
 * that defines it (src/cli/key/key_secret.c is a short one), its name in the
 * list here, and its section in weir(1).
 *
 * A name is a path: "weir key issue" is found below "weir key", which runs
 * nothing itself, and whose --help lists what stands there. "weir log" does
 * run, when its first word is none of those below it; its details list them. */
#ifndef CLI_ARGS_COMMANDS_H
#define CLI_ARGS_COMMANDS_H

#include "base/buffer.h"

struct options;
struct options_entry;

/* A heading in a group's list of commands, and the first command below it. */
struct command_heading {
    const struct command *first; /* NULL ends an array of headings */
    const char *text;
};

enum {
    COMMAND_URL_ADMIN = 1,     /* WEIR_ADMIN_URL comes before WEIR_URL */
    COMMAND_URL_OPTIONAL = 2,  /* the command works offline unless given one */
    COMMAND_URL_AMBIGUOUS = 4, /* the next operand may contain a colon too */
};

struct command {
    const char *name;     /* as it is typed: "weir key issue" */
    const char *brief;    /* a sentence for the list of commands */
    const char *summary;  /* sentences for its own --help */
    const char *details;  /* paragraphs at the end of that; may be NULL */
    const char *operands; /* what --help calls them: "URL CHANNEL"; "": none */
    size_t operands_min;
    size_t operands_max;
    size_t url_operand; /* where a node's URL may stand, from 1; 0: nowhere. It
                           does not count as an operand */
    unsigned url_flags;
    const struct options_entry *entries; /* besides --help and --version */
    size_t entry_count;
    /* Returns the exit status: 0, 1 when it could not do what it was asked, or
     * what options_complain() gives. NULL: it only stands for those below. */
    int (*run)(const struct options *o);
    const struct command_heading *headings; /* of its list; may be NULL */
};

/* Sets `entries` and `entry_count` from an array. */
#define COMMAND_OPTIONS(a) \
    .entries = (a), .entry_count = sizeof(a) / sizeof(*(a))

/* The program itself, then the commands in the order of --help. */
#define COMMANDS(X)              \
    X(main_command)              \
    X(init_command)              \
    X(serve_command)             \
    X(reload_command)            \
    X(pub_command)               \
    X(sub_command)               \
    X(erase_command)             \
    X(recheck_command)           \
    X(key_command)               \
    X(key_issuer_command)        \
    X(key_issue_command)         \
    X(key_import_command)        \
    X(key_show_command)          \
    X(key_can_command)           \
    X(key_revoke_command)        \
    X(key_revoke_list_command)   \
    X(key_secret_command)        \
    X(key_segment_command)       \
    X(sink_command)              \
    X(sink_ls_command)           \
    X(sink_show_command)         \
    X(sink_add_command)          \
    X(sink_test_command)         \
    X(sink_remove_command)       \
    X(sink_pause_command)        \
    X(sink_resume_command)       \
    X(sink_rewind_command)       \
    X(sink_skip_command)         \
    X(sink_parked_command)       \
    X(sink_retry_command)        \
    X(sink_drop_command)         \
    X(handler_command)           \
    X(handler_test_command)      \
    X(status_command)            \
    X(top_command)               \
    X(connections_command)       \
    X(connections_show_command)  \
    X(connections_close_command) \
    X(channels_command)          \
    X(explain_command)           \
    X(status_cluster_command)    \
    X(log_command)               \
    X(log_backup_command)        \
    X(log_restore_command)       \
    X(log_compact_command)       \
    X(bench_command)             \
    X(dev_run_command)           \
    X(dev_run_env_command)       \
    X(dev_token_command)         \
    X(dev_trust_command)         \
    X(dev_trust_undo_command)    \
    X(apply_command)             \
    X(apply_diff_command)        \
    X(export_command)

#define COMMANDS_DECLARE(name) extern const struct command name;
COMMANDS(COMMANDS_DECLARE)
#undef COMMANDS_DECLARE

/* Run the one that the words name; `all` is the list above, and NULL at its
 * end. Returns its exit status, or OPTIONS_EXIT_USAGE after a complaint. */
int commands_run(const struct command *const *all, int argc, char **argv);

#endif
