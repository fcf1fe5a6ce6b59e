# SPDX-License-Identifier: Apache-2.0
"""A disk that stops responding to one thread of a node."""
import pathlib
import subprocess

from .node import directory

# Blocks the syncs of each thread that has a file of its name in $GATES.
GATED_SYNC = """#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>
static int gated(int call, int fd) {
    char name[16], path[4096];
    prctl(PR_GET_NAME, name);
    snprintf(path, sizeof(path), "%s/%s", getenv("GATES"), name);
    while (access(path, F_OK) == 0) {
        prctl(PR_SET_NAME, "blocked");
        usleep(20000);
    }
    prctl(PR_SET_NAME, name);
    return syscall(call, fd);
}
int fsync(int fd) { return gated(SYS_fsync, fd); }
int fdatasync(int fd) { return gated(SYS_fdatasync, fd); }"""


def gate(node, thread):
    """Returns the file that blocks the thread's syncs while it exists."""
    gates = directory()
    subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", gates / "g.so"],
                   input=GATED_SYNC, text=True, check=True)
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
