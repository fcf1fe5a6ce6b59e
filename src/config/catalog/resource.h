/* SPDX-License-Identifier: Apache-2.0 */
/* A resource is one thing that is provisioned: an API, a namespace, a key. What
 * was asked for is its spec, JSON in AWS's words (shape.h); weir's own settings
 * stand in its member "settings" (settings_json.h). */
#ifndef CONFIG_CATALOG_RESOURCE_H
#define CONFIG_CATALOG_RESOURCE_H

#include "base/buffer.h"
#include "proto/appsync/channel_name.h"
#include "src/config/catalog/shape.h"

/* In the order in which they rest on each other. */
enum resource_kind {
    RESOURCE_STACK, /* what one template has made: see member.h */
    RESOURCE_FUNCTION,
    RESOURCE_API,
    RESOURCE_DOMAIN,
    RESOURCE_ASSOCIATION,
    RESOURCE_KEY,
    RESOURCE_SOURCE,
    RESOURCE_NAMESPACE,
    RESOURCE_SINK,
    RESOURCE_KINDS,
};

enum resource_place {
    RESOURCE_ALONE,
    RESOURCE_OF_API, /* and gone with it; its name is the cluster's */
    RESOURCE_IN_API, /* and another API may have one of the same name */
};

struct resource_type {
    const char *word;  /* for people */
    const char *type;  /* in templates; NULL: none has it */
    const char *named; /* the member that is its name; NULL: weir makes one */
    enum resource_place place;
    size_t count_max; /* namespaces: of all APIs; else of its place */
    const struct shape *shape;
};

extern const struct resource_type resource_types[RESOURCE_KINDS];

struct resource {
    enum resource_kind kind;
    const char *api;   /* its id; "": it is alone */
    const char *name;  /* of an API, its id */
    const char *stack; /* that it belongs to; "": none */
    struct bytes spec;
    struct bytes made; /* of that: a key's text and end, what code exports */
    uint64_t created_s;
    uint64_t modified_s;

    /* Of one in a catalog. */
    uint64_t hash; /* of all above; of the times, only a sink's created_s */
    size_t pieces; /* its keys in the registry; 0: it was not read from one */
    bool implied;  /* nobody has made it, and no registry has it */
    bool changed;  /* since that was read; and */
    bool fresh;    /* was not there then */
};

/* A copy, for free(), that holds all it points to. Texts that are NULL become
 * "". */
struct resource *resource_new(const struct resource *like);

/* The order of a catalog; 0: they are the same one. */
int resource_compare(const struct resource *a, const struct resource *b);

/* Append which it is; and the way back, to views of `rest`. False: it is cut
 * short, or of a kind that is not known. */
void resource_put_identity(const struct resource *r, struct buffer *out);
bool resource_take_identity(struct bytes *rest, struct resource *ret);

/* The same with all that is kept of it. */
void resource_put(const struct resource *r, struct buffer *out);
bool resource_take(struct bytes kept, struct resource *ret);

/* The same with a text. */
void resource_put_text(const char *text, struct buffer *out);
bool resource_take_text(struct bytes *rest, const char **ret);

/* Append "channel namespace chat of API default", or its ARN. */
void resource_describe(const struct resource *r, struct buffer *out);
void resource_arn(const struct resource *r, struct buffer *out);

#define RESOURCE_SCOPED_NAME_BYTES_MAX (2 * CHANNEL_NAME_NAMESPACE_BYTES_MAX)

/* A channel namespace's name within a node, which includes its API's scope.
 * Returns a view of `room`. */
struct bytes resource_scoped_name(const struct resource *r,
                                  char room[RESOURCE_SCOPED_NAME_BYTES_MAX]);

/* The API or channel namespace that an ARN names. `path` is the part behind the
 * ARN's last colon; it is modified, and `ret` points into it. */
bool resource_parse_arn(char *path, struct resource *ret);

#define RESOURCE_REGION "us-east-1"
#define RESOURCE_ACCOUNT "000000000000"

#endif
