# SPDX-License-Identifier: Apache-2.0
"""Blocks one thread of a node, as a slow disk or a busy core would."""
import pathlib
import subprocess

from .node import directory

# Blocks the syncs of each thread that has a file of its name in $GATES. The
# file "recv" blocks all reads from sockets.
GATED_CALLS = """#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>
static void pass(const char *file) {
    char name[16], path[4096];
    prctl(PR_GET_NAME, name);
    snprintf(path, sizeof(path), "%s/%s", getenv("GATES"), file ?: name);
    while (access(path, F_OK) == 0) {
        prctl(PR_SET_NAME, "blocked");
        usleep(20000);
    }
    prctl(PR_SET_NAME, name);
}
int fsync(int fd) { pass(NULL); return syscall(SYS_fsync, fd); }
int fdatasync(int fd) { pass(NULL); return syscall(SYS_fdatasync, fd); }
ssize_t recv(int fd, void *to, size_t len, int flags) {
    pass("recv");
    return syscall(SYS_recvfrom, fd, to, len, flags, NULL, NULL);
}
ssize_t __recv_chk(int fd, void *to, size_t len, size_t room, int flags) {
    return recv(fd, to, len, flags);
}"""


def gate(node, thread):
    """Returns the file that blocks that thread, or "recv", while it exists."""
    gates = directory()
    subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", gates / "g.so"],
                   input=GATED_CALLS, text=True, check=True)
    node.before = ["env", f"LD_PRELOAD={gates}/g.so", f"GATES={gates}",
                   "ASAN_OPTIONS=verify_asan_link_order=0"]
    return gates / thread


def is_blocked(node):
    tasks = pathlib.Path(f"/proc/{node.process.pid}/task")
    try:
        return any(name.read_text() == "blocked\n"
                   for name in tasks.glob("*/comm"))
    except (FileNotFoundError, ProcessLookupError):  # a thread has ended
        return False
