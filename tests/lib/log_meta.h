/* SPDX-License-Identifier: Apache-2.0 */
/* Edits the `meta` database of a closed log, as damage or another release
 * would. */
#ifndef TESTS_LIB_LOG_META_H
#define TESTS_LIB_LOG_META_H

#include "tests/lib/tap.h"

#include <lmdb.h>
#include <string.h>

/* Replace a value in `meta`; NULL removes it. */
static inline void set_meta(const char *dir,
                            const char *name,
                            const uint64_t *number,
                            size_t len)
{
    char key_text[16];
    uint64_t copy = number == NULL ? 0 : *number;
    MDB_env *env;
    MDB_txn *txn;
    MDB_dbi dbi;
    MDB_val key = {.mv_size = strlen(name), .mv_data = key_text};
    MDB_val value = {.mv_size = len, .mv_data = &copy};

    memcpy(key_text, name, strlen(name) + 1);
    tap_equal(mdb_env_create(&env), 0);
    tap_equal(mdb_env_set_maxdbs(env, 2), 0);
    tap_equal(mdb_env_open(env, dir, 0, 0600), 0);
    tap_equal(mdb_txn_begin(env, NULL, 0, &txn), 0);
    tap_equal(mdb_dbi_open(txn, "meta", 0, &dbi), 0);
    tap_equal(number == NULL ? mdb_del(txn, dbi, &key, NULL)
                             : mdb_put(txn, dbi, &key, &value, 0),
              0);
    tap_equal(mdb_txn_commit(txn), 0);
    mdb_env_close(env);
}

#endif
