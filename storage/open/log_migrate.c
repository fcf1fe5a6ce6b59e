/* SPDX-License-Identifier: Apache-2.0 */
/* Brings a log of format 1 to the current one. The records of all later formats
 * are valid as they are, so log_flush_close() only changes their number. */
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"

/* Migrates a log of format 1 to the current format.
 *
 * Both formats have the same records, and identifiers and cursors contain the
 * records' origins, so no record is rewritten. The formats differ in what the
 * low bits of an origin mean. Format 1 had an even identity and two origins,
 * the odd one for events that waited for a majority. Format 2 reads the three
 * low bits as a number of copies, which is arbitrary for an old origin. So:
 *
 *   - The identity is rounded down to a multiple of 8. Both old origins are
 *     among the node's eight new ones, and their chains continue.
 *   - Every stored event becomes visible: it could otherwise wait for more
 *     copies than the cluster has nodes. Peers learn that from the SAFE frame
 *     (cluster/replication/replication_safe.c).
 *
 * One transaction on `meta` does both, so a crash or a full disk leaves either
 * the old format or the new one. */
static int commit_migration(struct log *log)
{
    MDB_txn *txn;
    int error = mdb_txn_begin(log->env, NULL, 0, &txn);

    if (error != 0) {
        return error;
    }
    error = log_meta_create(log, txn, event_origin_node(log->origin));
    if (error == 0) {
        error = log_meta_save_visible(log, txn, NULL, 0);
    }
    return log_txn_end(txn, error);
}

int log_migrate(struct log *log, struct why *why)
{
    int error;

    if (log->format.opened >= LOG_FORMAT_VERSION) {
        return 0;
    }
    log->visible.all = true;
    log_seek_vector(log, &log->visible.vector);
    if (log->read_only) {
        return 0;
    }
    error = commit_migration(log);
    if (log_error_is_room(log, error) && log_grow_use_reserve(log)) {
        error = commit_migration(log);
    }
    if (error != 0) {
        return why_set(why,
                       log_error_rc(error),
                       "cannot migrate the log '%s' from format %u: %s; no "
                       "event was lost, and the next start tries again",
                       log->dir,
                       log->format.opened,
                       log_error_rc(error) == RC_NO_SPACE
                           ? "the disk is full, free at least 1 MB"
                           : mdb_strerror(error));
    }
    log->format.is_older = false;
    log_seek_vector(log, &log->visible.vector); /* with the new identity */
    return 0;
}
