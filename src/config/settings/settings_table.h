/* SPDX-License-Identifier: Apache-2.0 */
/* What can be set: a row for each setting says what it is called, where it
 * stands in the structure that is handed to the server, what it is when nobody
 * says and what it may be.
 *
 *     SIZE("limits.body_bytes_max", api.limits.body_bytes_max,
 *          "8M", 1 * K, 64 * M,
 *          "Bytes of a request's body.")
 *
 * AGAIN behind the sentence says that it is read again while the node runs.
 *
 * The configuration file's parser, --help, the sample configuration and
 * weir.conf(5) are made from it. */
#ifndef CONFIG_SETTINGS_SETTINGS_TABLE_H
#define CONFIG_SETTINGS_SETTINGS_TABLE_H

#include "base/texts.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* By the field that it fills. */
enum settings_type {
    SETTINGS_BOOL,     /* bool */
    SETTINGS_NUMBER,   /* an unsigned integer of any size, as the next two */
    SETTINGS_SIZE,     /* bytes */
    SETTINGS_DURATION, /* ms */
    SETTINGS_CHOICE,   /* an enum whose values are in the order of `choices` */
    SETTINGS_SET, /* unsigned: a bit for each of `choices`; written as a list */
    SETTINGS_TEXT,    /* const char *, owned; NULL: not set */
    SETTINGS_LIST,    /* struct texts */
    SETTINGS_ADDRESS, /* struct address; host "": not set */
};

#define SETTINGS_LIST_MAX 64 /* items of the longest */
#define SETTINGS_UNSET UINT64_MAX

/* Whose a setting of struct settings is; those of other tables are the
 * cluster's, but for certificates. */
enum settings_scope {
    SETTINGS_OF_NODE,
    SETTINGS_OF_API,    /* a file says it for the default one, in the catalog */
    SETTINGS_OF_EITHER, /* an API has the node's, unless it says */
};

struct settings_entry {
    const char *name; /* "section.name", or no section */
    enum settings_type type;
    size_t offset;       /* of its field */
    size_t size;         /* and how many bytes that has */
    const char *initial; /* as it stands in the file; "": not set */
    uint64_t least;      /* numbers, sizes, durations */
    uint64_t most;       /* these, items in a list, and bytes of a long text */
    const char *choices; /* "debug info": separated by a space */
    const char *help;    /* one sentence */
    bool again;          /* read again while the node runs, on SIGHUP */
    /* Not being set is a state of its own. A list is then not an empty one, and
     * a number, size or duration is SETTINGS_UNSET: its reader applies
     * `initial`. */
    bool optional;
    bool or_zero;  /* 0 is valid although it is below `least` */
    bool patterns; /* of claim_pattern.h: ${NAME} is not the environment's */
    size_t text_bytes_max; /* of a text or an item; 0: the usual limit */
    enum settings_scope scope;
    bool path; /* the text, or each item of the list, is a path */
    /* What the catalog has in its place, where that has AWS's word for it, or
     * what its file holds; "": nothing; NULL: itself. */
    const char *instead;
};

/* In the order in which they are explained: a section's stand together. */
struct settings_table {
    const char *of; /* the section that has them, with a title; "": none */
    const struct settings_entry *entries;
    size_t count;
    size_t bytes; /* of the structure that it fills */
};

extern const struct settings_table settings_table_node; /* struct settings */

/* struct settings_api. The rows are the node's; see settings_table_has(). */
extern const struct settings_table settings_table_api;

/* Whether the table's structure may be given that row's setting. */
static inline bool settings_table_has(const struct settings_table *table,
                                      const struct settings_entry *entry)
{
    return table != &settings_table_api || entry->scope != SETTINGS_OF_NODE;
}

/* Of each namespace: struct settings_namespace. */
extern const struct settings_table settings_titled_namespace;
extern const struct settings_table settings_titled_sink; /* sink_options */
extern const struct settings_table
    settings_titled_function; /* struct settings_function */
extern const struct settings_table settings_titled_engine; /* engine_settings */

/* struct auth_provider three times, and struct auth_account. */
extern const struct settings_table settings_titled_oidc;
extern const struct settings_table settings_titled_user_pool;
extern const struct settings_table settings_titled_iam;
extern const struct settings_table settings_titled_certificate;

/* struct auth_role: a section within a provider's. */
extern const struct settings_table settings_titled_role;

static inline bool settings_table_has_roles(const struct settings_table *table)
{
    return table == &settings_titled_oidc ||
           table == &settings_titled_user_pool || table == &settings_titled_iam;
}

/* All but the node's and the role's, and a NULL. */
extern const struct settings_table *const settings_titled_all[];

static inline bool settings_table_is_list(const struct settings_entry *entry)
{
    return entry->type == SETTINGS_LIST || entry->type == SETTINGS_SET;
}

/* NULL: there is no such setting. */
const struct settings_entry *settings_table_find(
    const struct settings_table *table, const char *name);

#endif
