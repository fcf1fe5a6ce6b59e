/* SPDX-License-Identifier: Apache-2.0 */
/* One compiled resource, and the compile functions' access to other resources.
 * Each access is recorded, so an entry is compiled again exactly when its
 * resource or something that it read has changed. Private to this folder. */
#ifndef CONFIG_COMPILE_COMPILE_ENTRY_H
#define CONFIG_COMPILE_COMPILE_ENTRY_H

#include "src/config/compile/config_compile.h"
#include "src/config/settings/settings_table.h"
#include "src/node/config/namespace_metrics.h"
#include "src/node/config/source_rules.h"

struct compile_context {
    const struct catalog *catalog; /* read it through the functions below */
    const struct config_node *node;
    uint64_t functions_hash;
    unsigned modes; /* that the current API's namespaces may use */
    const struct resource *resource;
    struct compile_entry *entry;
    struct namespace_metrics_slots metrics_slots;
    struct why why;
};

/* Sets the sentence and returns RC_MALFORMED. */
#define compile_entry_refuse(c, ...) \
    why_set(&(c)->why, RC_MALFORMED, __VA_ARGS__)

/* How a kind of resource is compiled. */
struct compile_kind {
    /* Compile `c->resource` into `value`, which is zeroed. */
    int (*compile)(struct compile_context *c, void *value);
    size_t bytes;
    void (*done)(void *value); /* also after a failure; may be NULL */
};

/* Immutable once made, and shared between snapshots. */
struct compile_entry {
    atomic_uint refs;
    const struct compile_kind *kind;
    struct texts references; /* each is a letter for the kind, and a name */
    uint64_t inputs;         /* a hash of what they referred to */
    struct config_error *error;
    bool failed;
    max_align_t value[];
};

/* A reference to `previous` if that is up to date, else to a new entry.
 * `previous` is NULL, or was compiled from an equal resource. */
struct compile_entry *compile_entry_make(struct compile_context *c,
                                         const struct compile_kind *kind,
                                         const struct resource *r,
                                         struct compile_entry *previous);
void compile_entry_unref(struct compile_entry *e);

/* That resource; of the same API, if it is of a kind that is in one. NULL:
 * there is none. */
const struct resource *compile_entry_find(struct compile_context *c,
                                          enum resource_kind kind,
                                          const char *name);

/* The node's settings for AWS services. */
const struct aws_options *compile_entry_aws(struct compile_context *c);

/* Read the list of auth modes called `name` in `object`. It may have only
 * modes among the API's authProviders. */
int compile_entry_modes(struct compile_context *c,
                        struct bytes object,
                        const char *name,
                        unsigned *ret);

/* Set a backend's settings, whose names begin with `section`, to those of the
 * Lambda function that `r` names. `*ret_unknown`: there is no such function. */
int compile_entry_function(struct compile_context *c,
                           const struct resource *r,
                           const struct settings_table *table,
                           const char *section,
                           void *target,
                           bool *ret_unknown);

/* Check a backend. A reserved header is a tolerated error. */
int compile_entry_backend(struct compile_context *c,
                          const struct backend_options *backend,
                          bool may_lack_url);

/* Check the engine and topic that the settings `section`engine and
 * `section`topic name, and a source's settings or NULL. A fault is a tolerated
 * error: it depends on this node's file, and other nodes may be able to use the
 * engine. */
void compile_entry_engine(struct compile_context *c,
                          const char *section,
                          const char *engine,
                          const char *topic,
                          const struct source_options *source);

#endif
