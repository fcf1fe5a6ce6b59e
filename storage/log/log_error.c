/* SPDX-License-Identifier: Apache-2.0 */
/* What went wrong with a log, as a code and a sentence. */
#include "storage/log/log_state.h"
#include "storage/log/log_trap.h"

#include <errno.h>

enum rc log_error_rc(int error)
{
    switch (error) {
    case 0:
        return RC_OK;
    case MDB_MAP_FULL:
    case ENOSPC:
    case EDQUOT:
    case EFBIG:
        return RC_NO_SPACE;
    case EACCES:
    case EPERM:
    case EROFS:
        return RC_DENIED;
    case MDB_INVALID:
    case MDB_VERSION_MISMATCH:
    case MDB_INCOMPATIBLE:
        return RC_CORRUPT;
    case MDB_READERS_FULL:
        return RC_BUSY;
    default:
        return RC_IO;
    }
}

int log_error_why(const struct log *log,
                  int error,
                  const char *doing,
                  struct why *why)
{
    /* LMDB's own errors are negative. Only limits cause them in a sound file.
     */
    bool damaged = error < 0 && error != MDB_MAP_FULL &&
                   error != MDB_TXN_FULL && error != MDB_MAP_RESIZED &&
                   error != MDB_READERS_FULL && error != MDB_PANIC &&
                   error != MDB_BAD_RSLOT;

    return why_set(why,
                   log_error_rc(error),
                   damaged
                       ? "%s: '%s/data.mdb' is damaged (%s); " LOG_TRAP_REMEDY
                       : "%s '%s': %s",
                   doing,
                   log->dir,
                   mdb_strerror(error));
}

int log_error_detached(const struct log *log, struct why *why)
{
    return log_directory_is_detached(log)
               ? why_set(why, RC_IO, LOG_DETACHED_FORMAT, log->dir)
               : 0;
}

int log_error_map(const struct log *log, int error, struct why *why)
{
    return why_set(why,
                   RC_NO_SPACE,
                   "cannot map the log '%s' into memory (%s): raise the "
                   "address space limit (ulimit -v, LimitAS=)%s",
                   log->dir,
                   mdb_strerror(error),
                   log->read_only ? "" : " or lower log.bytes_max");
}

int log_error_before(const struct log *log, struct why *why)
{
    return why_set(
        why,
        RC_IO,
        "the log '%s' accepts no more events after an earlier failure",
        log->dir);
}

/* After a failure to write the page that makes a commit valid, LMDB begins no
 * transaction any more. */
bool log_error_is_room(struct log *log, int error)
{
    MDB_txn *txn;

    if (log_error_rc(error) != RC_NO_SPACE ||
        mdb_txn_begin(log->env, NULL, 0, &txn) != 0) {
        return false;
    }
    mdb_txn_abort(txn);
    /* A commit that the disk refused may have written to any free page. */
    log->residue.complete &= error == MDB_MAP_FULL;
    return true;
}

int log_error_end(struct log *log,
                  int error,
                  const char *doing,
                  struct why *why)
{
    log->failed = !log_error_is_room(log, error);
    log_error_why(log, error, doing, why);
    return log->failed ? RC_IO : RC_NO_SPACE;
}
