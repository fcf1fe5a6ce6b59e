# SPDX-License-Identifier: Apache-2.0
"""Clocks of their own for nodes, which lie as told."""
import functools
import glob
import pathlib
import subprocess

from lib.node import SANITIZED, directory
from lib.tap import Skip

# How far a node's time may be from time.time(). A shard adds an offset to its
# monotonic clock; both are rounded, and the offset comes from two readings.
NODE_ERROR_MS = 50

# Only the MT library is right for threads. The faketime command fails when a
# killed process with its id has left a semaphore behind.
LIBRARY = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")

# libfaketime leaves CLOCK_BOOTTIME alone. This adds the wall clock's lead.
SUSPENDS = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
int clock_gettime(clockid_t id, struct timespec *ret) {
    static int (*next)(clockid_t, struct timespec *);
    struct timespec faked, real;
    if (!next) next = dlsym(RTLD_NEXT, "clock_gettime");
    if (id != CLOCK_BOOTTIME) return next(id, ret);
    next(CLOCK_REALTIME, &faked);
    syscall(SYS_clock_gettime, CLOCK_REALTIME, &real);
    syscall(SYS_clock_gettime, id, ret);
    ret->tv_sec += faked.tv_sec - real.tv_sec + (faked.tv_nsec > real.tv_nsec);
    return 0;
}
"""


@functools.cache
def _suspends() -> pathlib.Path:
    library = directory() / "suspends.so"
    subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", library],
                   input=SUSPENDS, text=True, check=True)
    return library


def slowed(node):
    """Makes the node's timers take 100 times as long, so that it hangs where it
    wrongly waits for one. Without faketime the rest of the case still runs."""
    if LIBRARY and not SANITIZED:
        node.before = ["env", "FAKETIME=+0 x0.01", f"LD_PRELOAD={LIBRARY[0]}",
                       "FAKETIME_FORCE_MONOTONIC_FIX=0"]
    return node


class Clock:
    """Wall time as one program sees it; what measures how long something takes
    is right. `before` goes before the words of the program's command line."""

    def __init__(self, ahead_s=0, cached=False, suspends=False):
        """A cached clock costs less, and changes up to a second late. With
        `suspends`, the time by which the clock is set forward really passes, as
        on a suspended machine."""
        if SANITIZED:
            raise Skip("sanitizers and faketime do not go together")
        if not LIBRARY:
            raise Skip("faketime is not installed")
        self.file = directory() / "clock"
        self.set(ahead_s)
        preload = f"{_suspends()}:{LIBRARY[0]}" if suspends else LIBRARY[0]
        self.before = [
            "env", "FAKETIME_DONT_FAKE_MONOTONIC=1",
            "FAKETIME_CACHE_DURATION=0" if cached else "FAKETIME_NO_CACHE=1",
            "FAKETIME_FORCE_MONOTONIC_FIX=0",  # or timed waits return at once
            f"FAKETIME_TIMESTAMP_FILE={self.file}", f"LD_PRELOAD={preload}"]

    def set(self, ahead_s):
        """By how much it is ahead from now on; below 0: behind."""
        new = self.file.with_suffix(".new")
        new.write_text(f"{ahead_s:+d}\n", "ascii")
        new.rename(self.file)
