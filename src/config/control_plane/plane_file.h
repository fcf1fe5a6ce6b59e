/* SPDX-License-Identifier: Apache-2.0 */
/* What a node's file says for the whole cluster: the default API, its
 * namespaces, sinks and functions. A node remembers what its file has said, and
 * what is new there, or gone, is what the operator has done since.
 *
 * If the whole file always won, a restart would undo `weir apply`. If only the
 * first start read it, edits would do nothing. The cost of applying only its
 * changes is that a file can differ from what is in force. An edit of such an
 * outdated file is merged setting by setting, so that the rest of its section
 * cannot bring back a secret or a permission that the cluster has withdrawn. */
#ifndef CONFIG_CONTROL_PLANE_PLANE_FILE_H
#define CONFIG_CONTROL_PLANE_PLANE_FILE_H

#include "src/config/catalog/change.h"

struct plane_file_edit {
    struct bytes before;        /* the members that the file had (member.h) */
    struct registry *registry;  /* see plane_file_remember() */
    const struct catalog *last; /* the file when this process last read it */
    const struct catalog *said; /* the file now */
};

/* Apply the edit to the change's catalog, and append the file's members to
 * `ret`. What others have changed or taken over does not go with its section.
 * A section that conflicts with the cluster's changes is left out, except for
 * its new secrets, and stays the member that it was. `ret_conflicts` gets the
 * sentences that say so. */
bool plane_file_follow(struct change *c,
                       const struct plane_file_edit *edit,
                       struct buffer *ret,
                       struct texts *ret_conflicts);

/* A member has only the hash of its definition, but a merge needs the
 * definition itself, also after a restart. So the node keeps that of each
 * section in keys of its own. An edit of an outdated section is a conflict if
 * its key is missing, as after an upgrade or for a very large section. */
void plane_file_remember(struct registry *registry,
                         uint64_t wall_ms,
                         const struct catalog *said);

/* Remove the definitions that none of `members` has. */
void plane_file_forget(struct registry *registry,
                       uint64_t wall_ms,
                       struct bytes members);

/* Store those of `changes` (registry_put_all()) that are still in effect again,
 * with a later stamp. */
void plane_file_confirm(struct registry *registry,
                        uint64_t wall_ms,
                        struct bytes changes);

/* Before the registry gets a draft without a time. A removal cannot be stamped
 * again, so this advances the stamps of what the draft deletes. The deletion
 * then wins over an edit that another node finds at its start. */
void plane_file_favor_deletions(struct registry *registry,
                                const struct catalog *draft);

/* Before the registry gets the change: mark the members of the file as this
 * cell's own (cell_entry.h). And after it: release the members of
 * `before` that the file no longer has. */
void plane_file_mark(struct registry *registry,
                     uint64_t wall_ms,
                     struct bytes members);
void plane_file_release(struct registry *registry,
                        uint64_t wall_ms,
                        struct bytes before,
                        const struct catalog *said);

/* Whether `r` is of a kind that merely saving a file must not delete. */
static inline bool plane_file_is_protected(const struct resource *r)
{
    return r->kind == RESOURCE_NAMESPACE || r->kind == RESOURCE_SINK;
}

/* Before plane_file_follow(): add to `said` every protected resource that it
 * would delete from `now`, and call `tell` for each. They remain members of the
 * file, so a later plane_file_follow() without this step deletes them. */
void plane_file_retain(const struct catalog *now,
                       struct bytes before,
                       struct catalog *said,
                       void (*tell)(const struct resource *r));

#endif
