/* SPDX-License-Identifier: Apache-2.0 */
/* What the environment says where a command line does not, for each command
 * that has a server's URL among its operands. Their --help lists it. */
#ifndef CLI_ARGS_ENVIRONMENT_H
#define CLI_ARGS_ENVIRONMENT_H

#define ENVIRONMENT_MAP(X)                                                    \
    X(ADMIN_URL, "WEIR_ADMIN_URL", "Default for URL, a node's admin.listen.") \
    X(URL, "WEIR_URL", "Default for URL.")                                    \
    X(API_KEY,                                                                \
      "WEIR_API_KEY",                                                         \
      "API key, used if --key and --key-file are absent.")                    \
    X(CA, "WEIR_CA", "Default for --ca with https.")

enum environment {
#define X(id, name, help) ENVIRONMENT_##id,
    ENVIRONMENT_MAP(X)
#undef X
        ENVIRONMENT_COUNT,
};

struct environment_entry {
    const char *name; /* of the variable */
    const char *help; /* one sentence */
};

extern const struct environment_entry environment_entries[ENVIRONMENT_COUNT];

/* What it says; NULL: nothing, or the empty text. */
const char *environment_value(enum environment which);

#endif
