/* SPDX-License-Identifier: Apache-2.0 */
/* What `weir apply` is pointed at, as a template in JSON with the code that it
 * names: a cloud assembly (cdk.out), a template in JSON or YAML, or a file of
 * weir's own. */
#ifndef CLI_APPLY_SOURCE_H
#define CLI_APPLY_SOURCE_H

#include "base/buffer.h"
#include "base/why.h"

/* Zeroed before. It owns all. */
struct apply_source {
    char *stack; /* its name, when nobody gives another */
    char *file;  /* whose lines the template has; NULL: nobody's */
    struct buffer template;
    struct buffer assets; /* a JSON object: code, by the names of its files */
    bool is_settings;
};

/* `stack` says which of an assembly's; NULL: its only one. Any error, with a
 * sentence; source_done() is to follow either way. */
int source_read(const char *path,
                const char *stack,
                struct apply_source *ret,
                struct why *why);
void source_done(struct apply_source *s);

#endif
