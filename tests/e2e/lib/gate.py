# SPDX-License-Identifier: Apache-2.0
"""Blocks one thread of a node, as a slow disk or a busy core would, or gives
the node a slow volume."""
import functools
import pathlib
import subprocess

from .node import directory

GATED_TEXT = "gated-event"
GATED_CALLS = """#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>
static int exists(const char *file) {
    char path[4096];
    if (!getenv("GATES")) return 0;
    snprintf(path, sizeof(path), "%s/%s", getenv("GATES"), file);
    return access(path, F_OK) == 0;
}
static void pass(const char *file) {
    char name[16];
    if (!getenv("GATES")) return;
    prctl(PR_GET_NAME, name);
    while (exists(file ?: name)) {
        prctl(PR_SET_NAME, "blocked");
        usleep(20000);
    }
    prctl(PR_SET_NAME, name);
}
/* Callers reserve the volume in order of arrival, so that none starves. */
static void use_volume(void) {
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    static long long free_us;
    long long now_us, end_us;
    struct timespec now;
    pass("hung");
    if (!getenv("SYNC_US") || (getenv("GATES") && !exists("slow"))) return;
    pthread_mutex_lock(&lock);
    clock_gettime(CLOCK_MONOTONIC, &now);
    now_us = now.tv_sec * 1000000LL + now.tv_nsec / 1000;
    end_us = (free_us > now_us ? free_us : now_us) + atoll(getenv("SYNC_US"));
    free_us = end_us;
    pthread_mutex_unlock(&lock);
    usleep(end_us - now_us);
}
static int has_slow_writes(int fd) {
    return fcntl(fd, F_GETFL) &
           (O_DSYNC | (getenv("SLOW_DIRECT_WRITES") ? O_DIRECT : 0));
}
static int sync_file(long call, int fd) {
    pass(NULL);
    if (!has_slow_writes(fd)) use_volume();
    if (!exists("failing")) return syscall(call, fd);
    errno = EIO;
    return -1;
}
int fsync(int fd) { return sync_file(SYS_fsync, fd); }
int fdatasync(int fd) { return sync_file(SYS_fdatasync, fd); }
/* LMDB also reads its file; the journal is open only for writing. */
static int write_fails(int fd, const void *from, size_t len) {
    if (!memmem(from, len, GATED_TEXT, strlen(GATED_TEXT)) ||
        lseek(fd, 0, SEEK_CUR) < 0) return 0;
    pass("write");
    if (!exists(fcntl(fd, F_GETFL) & O_WRONLY ? "journal full" : "lmdb full"))
        return 0;
    errno = ENOSPC;
    return 1;
}
ssize_t writev(int fd, const struct iovec *parts, int count) {
    for (int n = 0; n < count; n++)
        if (write_fails(fd, parts[n].iov_base, parts[n].iov_len)) return -1;
    return syscall(SYS_writev, fd, parts, count);
}
ssize_t pwrite(int fd, const void *from, size_t len, off_t at) {
    if (write_fails(fd, from, len)) return -1;
    if (has_slow_writes(fd)) use_volume();
    return syscall(SYS_pwrite64, fd, from, len, at);
}
ssize_t recv(int fd, void *to, size_t len, int flags) {
    pass("recv");
    return syscall(SYS_recvfrom, fd, to, len, flags, NULL, NULL);
}
ssize_t __recv_chk(int fd, void *to, size_t len, size_t room, int flags) {
    return recv(fd, to, len, flags);
}"""


@functools.cache
def _library():
    library = directory() / "gate.so"
    subprocess.run(["cc", "-shared", "-fPIC", f'-DGATED_TEXT="{GATED_TEXT}"',
                    "-xc", "-", "-o", library],
                   input=GATED_CALLS, text=True, check=True)
    return library


def _preload(node, *variables):
    node.before = ["env", f"LD_PRELOAD={_library()}", *variables,
                   "ASAN_OPTIONS=verify_asan_link_order=0"]


def gate(node, name):
    """Returns the file that blocks the syncs of the thread `name` while it
    exists. The name "recv" blocks all reads from sockets instead, and "write"
    each write of GATED_TEXT to the log. The files "journal full" and "lmdb
    full" beside the returned one make those writes fail with ENOSPC."""
    gates = directory()
    _preload(node, f"GATES={gates}")
    return gates / name


def slow_volume(node, sync_s, in_write=False):
    """Each sync and synchronous write takes `sync_s` longer, one at a time.
    With `in_write`, direct I/O takes that time in the write instead of the
    sync, as on a volume without a write cache."""
    _preload(node, f"SYNC_US={round(sync_s * 1e6)}",
             *["SLOW_DIRECT_WRITES=1"] * in_write)


def faulty_volume(node, sync_s):
    """Returns a directory. While it has the file "slow", "hung" or "failing",
    the syncs of all threads take `sync_s` longer, block or fail with EIO."""
    gates = directory()
    _preload(node, f"GATES={gates}", f"SYNC_US={round(sync_s * 1e6)}")
    return gates


def is_blocked(node):
    tasks = pathlib.Path(f"/proc/{node.process.pid}/task")
    try:
        return any(name.read_text() == "blocked\n"
                   for name in tasks.glob("*/comm"))
    except (FileNotFoundError, ProcessLookupError):  # a thread has ended
        return False
