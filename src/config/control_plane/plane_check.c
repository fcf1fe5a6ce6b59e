/* SPDX-License-Identifier: Apache-2.0 */
/* A plane of its own takes the file, on a copy of the registry in memory. */
#include "src/config/control_plane/plane_check.h"

#include "src/config/control_plane/plane_retention.h"
#include "src/io/cluster/registry_file.h"

#include <errno.h>
#include <unistd.h>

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
    rc = registry_file_open(&file, dir, p->registry, why);
    if (rc != 0 || registry_edition(p->registry) == 0) {
        return rc;
    }
    plane_retention_recall(p->registry, &p->node.log);
    return plane_take_file(p, p->file, SERVER_RELOAD_START, why);
}

int plane_check(struct plane_source file,
                struct texts *ret_warnings,
                struct why *why)
{
    struct plane p;
    int rc;

    plane_init(&p, file);
    p.registry = registry_new(0, (struct guard){0});
    p.node.shard_count = 1;
    p.warnings = ret_warnings;
    rc = compare(&p, why);
    if (rc != 0 && rc != RC_EXISTS) {
        (void)why_wrap(why, rc, "cannot tell whether events would be lost");
        texts_add(ret_warnings, bytes_text(why->text));
    }
    plane_done(&p);
    registry_free(p.registry);
    return rc == RC_EXISTS ? rc : 0;
}
