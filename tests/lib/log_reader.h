/* SPDX-License-Identifier: Apache-2.0 */
/* Another process that holds a read transaction of a log until it is ended. */
#ifndef TESTS_LIB_LOG_READER_H
#define TESTS_LIB_LOG_READER_H

#include "tests/lib/log_child.h"

#include <lmdb.h>
#include <stdint.h>
#include <sys/socket.h>

struct reader {
    pid_t pid;
    int end;
    uint64_t txn_id;
};

static inline _Noreturn void read_until_closed(const char *dir, int end)
{
    MDB_env *env;
    MDB_txn *txn;
    uint64_t id;

    require(mdb_env_create(&env) == 0);
    require(mdb_env_open(env, dir, MDB_RDONLY, 0600) == 0);
    require(mdb_txn_begin(env, NULL, MDB_RDONLY, &txn) == 0);
    id = mdb_txn_id(txn);
    require(write(end, &id, sizeof(id)) == sizeof(id));
    require(read(end, &id, 1) == 0);
    _exit(0); /* its entry stays in the table */
}

static inline struct reader start_reader(const char *dir)
{
    struct reader r;
    int ends[2];

    require(socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0);
    r.pid = fork();
    require(r.pid >= 0);
    if (r.pid == 0) {
        close(ends[0]);
        read_until_closed(dir, ends[1]);
    }
    close(ends[1]);
    r.end = ends[0];
    require(read(r.end, &r.txn_id, sizeof(r.txn_id)) == sizeof(r.txn_id));
    return r;
}

static inline void end_reader(struct reader r)
{
    require(shutdown(r.end, SHUT_WR) == 0 && close(r.end) == 0);
    require(waitpid(r.pid, NULL, 0) == r.pid);
}

#endif
