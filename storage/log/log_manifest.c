/* SPDX-License-Identifier: Apache-2.0 */
/* The log's manifest. Every transaction stores it in `meta`, so a busy log
 * needs no sync for it. */
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"

static int read_step(struct log *log, MDB_cursor *cursor, void *ret)
{
    log_meta_manifest(log, mdb_cursor_txn(cursor), ret);
    return 0;
}

int log_manifest_read(struct log *log, struct manifest *ret, struct why *why)
{
    int error = log_read_events(log, read_step, ret);

    return error ? log_error_why(log, error, "cannot read the log", why) : 0;
}

/* The resume file changes too often for an idle log to follow it. */
bool log_manifest_is_behind(struct log *log)
{
    const struct manifest *m = log->manifest;
    struct manifest old;

    return m != NULL && log_manifest_read(log, &old, NULL) == 0 &&
           (old.writes[MANIFEST_REGISTRY] != m->writes[MANIFEST_REGISTRY] ||
            (old.writes[MANIFEST_RESUME] == 0 &&
             m->writes[MANIFEST_RESUME] > 0));
}

int log_manifest_attach(struct log *log,
                        const struct manifest *manifest,
                        struct why *why)
{
    MDB_txn *txn;
    int error;

    log->manifest = manifest;
    error = log_flush_begin(log, &txn);
    error = error ? error : log_txn_end(txn, 0);
    return error ? log_error_end(log, error, "cannot write to the log", why)
                 : 0;
}
