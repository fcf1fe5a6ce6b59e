/* SPDX-License-Identifier: Apache-2.0 */
/* Both sides of a partition may write tables, as in a real cluster. */
#include "tests/sim/cluster_fold.h"

#include "base/cleanup.h"
#include "src/node/scope/origin_table.h"
#include "tests/lib/cursor_check.h"

#include <stdio.h>

#define RENEW_MS 1000

static void keep_table(struct check *c, struct registry *from, const char *name)
{
    CLEANUP(buffer_done) struct buffer rows = {.cap = REGISTRY_VALUE_BYTES_MAX};
    char key[sizeof(ORIGIN_TABLE_PREFIX) + REGISTRY_KEY_BYTES_MAX];

    (void)snprintf(key, sizeof(key), ORIGIN_TABLE_PREFIX "%s", name);
    (void)registry_get(from, key, &rows);
    registry_put(c->tables, WORLD_WALL_MS, key, buffer_view(&rows));
}

void fold_renew(struct check *c, size_t node)
{
    struct world *w = c->world;
    struct world_node *n = &w->nodes[node];
    char name[REGISTRY_KEY_BYTES_MAX] = "";

    origin_table_renew(n->registry,
                       world_moment(w, n->index).wall_ms,
                       &n->disk.have,
                       hub_values_member_absent(n->hub));
    while (registry_next(n->registry, ORIGIN_TABLE_PREFIX, name)) {
        keep_table(c, n->registry, name);
    }
}

void fold_step(struct check *c)
{
    const struct world *w = c->world;
    size_t node = w->now_ms / RENEW_MS % w->count;

    if (w->now_ms % RENEW_MS == 0 && world_runs(w, node)) {
        fold_renew(c, node);
    }
}

int fold_parse_values(struct check *c,
                      struct bytes text,
                      struct vector *ret_at,
                      struct vector *ret_snapshot)
{
    struct cursor cursor;
    int rc = cursor_decode(text, &cursor);

    if (rc != 0) {
        return rc;
    }
    cursor_check(&cursor);
    return origin_table_expand(c->tables, &cursor, ret_at, ret_snapshot)
               ? 0
               : RC_MALFORMED;
}

int fold_parse(struct check *c, struct bytes text, struct vector *ret)
{
    struct vector snapshot;
    int rc = fold_parse_values(c, text, ret, &snapshot);

    check(rc != 0 || snapshot.count == 0);
    return rc;
}

bool fold_is_known(const struct check *c, size_t node)
{
    size_t count = registry_count(c->tables, ORIGIN_TABLE_PREFIX);

    return count == 0 || (world_runs(c->world, node) &&
                          registry_count(c->world->nodes[node].registry,
                                         ORIGIN_TABLE_PREFIX) == count);
}
