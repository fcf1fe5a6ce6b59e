/* SPDX-License-Identifier: Apache-2.0 */
/* The log's manifest. Every transaction stores it in `meta`, so a busy log
 * needs no sync for it. */
#include "storage/log/log_state.h"
#include "storage/log/log_txn.h"

#define KEY "manifest"

static void load(struct log *log, MDB_txn *txn, struct manifest *ret)
{
    struct bytes value = {0};

    (void)log_txn_get_key(txn, log->meta, KEY, &value);
    manifest_decode(value, ret);
}

static int read_step(struct log *log, MDB_cursor *cursor, void *ret)
{
    load(log, mdb_cursor_txn(cursor), ret);
    return 0;
}

int log_manifest_read(struct log *log, struct manifest *ret, struct why *why)
{
    int error = log_read_events(log, read_step, ret);

    return error ? log_error_why(log, error, "cannot read the log", why) : 0;
}

int log_manifest_put(struct log *log, MDB_txn *txn)
{
    uint64_t words[MANIFEST_WORDS];
    struct manifest old;

    if (log->manifest == NULL) {
        return 0;
    }
    load(log, txn, &old);
    manifest_encode(
        log->manifest, MANIFEST_LOG, old.writes[MANIFEST_LOG] + 1, words);
    return log_txn_put_key(txn, log->meta, KEY, words, sizeof(words));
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
