/* SPDX-License-Identifier: Apache-2.0 */
/* A key is CATALOG_PREFIX, a hash of the resource's identity, a slash and the
 * number of a piece, because a resource may be longer than a value. The pieces
 * together are a blob. They share one stamp, so the length in the first piece
 * says how many of the others belong to it. */
#include "src/config/catalog/catalog.h"

#include "base/cleanup.h"
#include "base/hash.h"
#include "base/larger.h"

#include <inttypes.h>
#include <stdio.h>

void catalog_changes_prefix(const struct resource *r,
                            char ret[REGISTRY_KEY_BYTES_MAX])
{
    CLEANUP(buffer_done)
    struct buffer identity = {.cap = CATALOG_KEPT_BYTES_MAX};
    struct resource which = *r;

    which.api = resource_types[r->kind].place == RESOURCE_IN_API ? r->api : "";
    resource_put_identity(&which, &identity);
    (void)snprintf(ret,
                   REGISTRY_KEY_BYTES_MAX,
                   CATALOG_PREFIX "%016" PRIx64 "/",
                   hash_name(buffer_view(&identity)));
}

/* Append its pieces, or a removal of each. The stored form can have more pieces
 * than resource_put() needs. */
static void put_pieces(const struct resource *r,
                       bool removed,
                       struct buffer *out)
{
    CLEANUP(buffer_wipe) struct buffer kept = {.cap = CATALOG_KEPT_BYTES_MAX};
    CLEANUP(buffer_wipe) struct buffer whole = {.cap = CATALOG_KEPT_BYTES_MAX};
    char prefix[REGISTRY_KEY_BYTES_MAX];
    char key[2 * REGISTRY_KEY_BYTES_MAX];
    struct bytes rest;

    catalog_changes_prefix(r, prefix);
    resource_put(r, &kept);
    buffer_blob(&whole, buffer_view(&kept));
    rest = buffer_view(&whole);
    for (size_t i = 0; rest.len > 0 || (removed && i < r->pieces); i++) {
        struct bytes piece;

        (void)bytes_take(
            &rest, smaller(rest.len, REGISTRY_VALUE_BYTES_MAX), &piece);
        (void)snprintf(key, sizeof(key), "%s%02zu", prefix, i);
        buffer_blob(out, bytes_text(key));
        buffer_blob(out, removed ? bytes_of(NULL, 0) : piece);
    }
}

static void put_format(struct buffer *out)
{
    char key[REGISTRY_KEY_BYTES_MAX];

    (void)snprintf(
        key, sizeof(key), CATALOG_FORMAT_PREFIX "%d", CATALOG_FORMAT);
    buffer_blob(out, bytes_text(key));
    buffer_blob(out, bytes_text("weir catalog")); /* no value is a removal */
}

/* Of a removal and a value with one stamp, the value holds. */
void catalog_changes(const struct catalog *c, struct buffer *out)
{
    size_t before = out->len;

    for (size_t i = 0; i < c->former.count; i++) {
        if (!c->former.items[i]->implied) {
            put_pieces(c->former.items[i], true, out);
        }
    }
    for (size_t i = 0; i < c->changed.count; i++) {
        put_pieces(c->changed.items[i], false, out);
    }
    if (out->len > before && c->format < CATALOG_FORMAT) {
        put_format(out);
    }
}
