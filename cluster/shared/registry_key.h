/* SPDX-License-Identifier: Apache-2.0 */
/* Registry keys that consist of a prefix and an ID in hex. */
#ifndef CLUSTER_SHARED_REGISTRY_KEY_H
#define CLUSTER_SHARED_REGISTRY_KEY_H

#include "base/check.h"
#include "base/text.h"
#include "cluster/shared/registry.h"

#include <string.h>

/* The text lasts until the end of the enclosing block. */
#define REGISTRY_KEY(prefix, id) \
    registry_key((char[REGISTRY_KEY_BYTES_MAX]){0}, prefix, id)

static inline char *registry_key(char *ret, const char *prefix, uint64_t id)
{
    size_t len = strlen(prefix);

    check(len + 16 < REGISTRY_KEY_BYTES_MAX);
    memcpy(ret, prefix, len + 1);
    text_hex_digits(id, 16, ret + len);
    ret[len + 16] = '\0';
    return ret;
}

/* Remove the key. One that has no value leaves no removal behind. */
static inline void registry_key_remove(struct registry *r,
                                       uint64_t wall_ms,
                                       const char *key)
{
    if (registry_get(r, key, NULL) != 0) {
        registry_put(r, wall_ms, key, bytes_of(NULL, 0));
    }
}

/* Move `id` to the next one that has a key with this prefix, if any has. */
static inline bool registry_key_next(struct registry *r,
                                     const char *prefix,
                                     uint64_t *id)
{
    char *name = REGISTRY_KEY("", *id);

    return registry_next(r, prefix, name) && text_hex_u64(bytes_text(name), id);
}

#endif
