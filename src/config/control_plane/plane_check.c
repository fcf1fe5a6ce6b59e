/* SPDX-License-Identifier: Apache-2.0 */
/* A plane of its own takes the file, on a copy of the registry in memory. */
#include "src/config/control_plane/plane_check.h"

#include "base/cleanup.h"
#include "src/config/settings/settings_value.h"
#include "src/io/cluster/registry_file.h"
#include "src/io/os/clock.h"

#include <errno.h>
#include <unistd.h>

/* In the registry: a u64 for each of `limits`. */
#define LIMITS_KEY ".log-limits"

static const char *const limits[] = {
    "log.age_max", "log.bytes_max", "log.index_bytes_max", NULL};

static uint64_t limit_of(const struct settings *s, const char *name)
{
    return settings_value_number(
        settings_table_find(&settings_table_node, name), s);
}

void plane_check_remember(struct registry *r, const struct settings *s)
{
    CLEANUP(buffer_done) struct buffer old = {.cap = REGISTRY_VALUE_BYTES_MAX};
    CLEANUP(buffer_done) struct buffer now = {.cap = REGISTRY_VALUE_BYTES_MAX};

    for (const char *const *name = limits; *name != NULL; name++) {
        buffer_u64(&now, limit_of(s, *name));
    }
    (void)registry_get(r, LIMITS_KEY, &old);
    if (!bytes_equal(buffer_view(&old), buffer_view(&now))) {
        registry_put(r, clock_now().wall_ms, LIMITS_KEY, buffer_view(&now));
    }
}

static void check_limits(const struct plane *p)
{
    CLEANUP(buffer_done) struct buffer old = {.cap = REGISTRY_VALUE_BYTES_MAX};
    struct bytes rest;
    uint64_t limit;
    struct why why;

    (void)registry_get(p->registry, LIMITS_KEY, &old);
    rest = buffer_view(&old);
    for (const char *const *name = limits;
         *name != NULL && bytes_take_u64(&rest, &limit);
         name++) {
        if (limit_of(p->file.settings, *name) < limit) {
            (void)why_set(&why,
                          RC_TOO_LARGE,
                          "%s is lower than at the last start, so this node "
                          "loses the events beyond it in every namespace",
                          *name);
            texts_add(p->warnings, bytes_text(why.text));
        }
    }
}

static int compare(struct plane *p, struct why *why)
{
    const char *dir = p->file.settings->server.log.dir;
    struct registry_file file;
    int rc;

    if (access(dir, X_OK) != 0) {
        return errno != EACCES
                   ? 0
                   : why_set(why, RC_DENIED, "no permission to read '%s'", dir);
    }
    rc = registry_file_open(&file, &registry_file_main, dir, p->registry, why);
    if (rc != 0 || registry_edition(p->registry) == 0) {
        return rc;
    }
    check_limits(p);
    return plane_take_file(p, p->file, SERVER_RELOAD_ASKED, why);
}

void plane_check(struct plane_source file, struct texts *ret_warnings)
{
    struct plane p;
    struct why why;
    int rc;

    plane_init(&p, file);
    p.registry = registry_new(0, (struct guard){0});
    p.node.shard_count = 1;
    p.warnings = ret_warnings;
    rc = compare(&p, &why);
    if (rc != 0) {
        (void)why_wrap(&why, rc, "cannot tell whether events would be lost");
        texts_add(ret_warnings, bytes_text(why.text));
    }
    plane_done(&p);
    registry_free(p.registry);
}
