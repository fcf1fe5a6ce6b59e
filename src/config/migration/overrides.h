/* SPDX-License-Identifier: Apache-2.0 */
/* The flags of `weir apply` that adapt a template from outside. Lookups record
 * which flags named something, so that a misspelled one can be reported. */
#ifndef CONFIG_MIGRATION_OVERRIDES_H
#define CONFIG_MIGRATION_OVERRIDES_H

#include "base/container/map.h"
#include "base/texts.h"
#include "base/why.h"
#include "src/config/catalog/grounds.h"

enum overrides_kind {
    OVERRIDES_PARAMETER,
    OVERRIDES_IGNORE,
    OVERRIDES_RESOURCE, /* the ID of each --resource ID[.ATTRIBUTE] */
    OVERRIDES_FUNCTION,
    OVERRIDES_SOURCE,
    OVERRIDES_IMPORT,
    OVERRIDES_KINDS,
};

/* Starts zeroed, and borrows the request. */
struct overrides {
    struct map flags[OVERRIDES_KINDS];
    struct map values;    /* of --resource, by ID[.ATTRIBUTE] */
    struct map functions; /* the paths of the resources behind each name */
    struct bytes endpoints[AWS_SERVICE_COUNT];
    struct overrides_entry *entries; /* of all maps, newest first */
};

/* RC_MALFORMED. Call overrides_done() in either case. */
int overrides_read(struct overrides *o, struct bytes request, struct why *why);
void overrides_done(struct overrides *o);

/* The JSON value of the flag with exactly this name; len 0 if there is none. */
struct bytes overrides_named(struct overrides *o,
                             enum overrides_kind kind,
                             const char *name);

/* The same for the resource at STACK/NESTED/ID. A flag may omit leading parts,
 * and the CDK's suffix. The longest match wins. */
struct bytes overrides_find(struct overrides *o,
                            enum overrides_kind kind,
                            const char *path);

/* The same for --resource. The attribute of a Ref is "". */
struct bytes overrides_value(struct overrides *o,
                             const char *path,
                             const char *attribute);

/* Record that the resource at `path` is the function with this name or ARN. */
void overrides_declare(struct overrides *o, const char *arn, const char *path);

/* Append the spec of an API or data source with its function URL and endpoint.
 * `functions` are the mappings of its template and of the outermost template.
 * RC_MALFORMED: a flag does not suit the resource. */
int overrides_apply(struct overrides *o,
                    const struct resource *r,
                    const char *path,
                    const struct bytes functions[2],
                    struct buffer *out,
                    struct why *why);

/* Accept a --lambda for the function of a resource that this run removes. */
void overrides_accept_removed(struct overrides *o, const struct resource *r);

/* Report the flags that no lookup has matched: RC_NOT_FOUND for a --parameter,
 * --data-source or --import, and a warning for each of the others. */
int overrides_check(const struct overrides *o,
                    struct texts *warnings,
                    struct why *why);

#endif
