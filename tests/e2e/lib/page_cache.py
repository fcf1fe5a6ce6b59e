# SPDX-License-Identifier: Apache-2.0
"""Logs that are not in the page cache, and what a node then reads."""
import collections
import json
import os
import pathlib
from contextlib import closing
from http.client import HTTPConnection

from lib import tap
from lib.node import directory
from lib.timeouts import SETTLE_S

PAGE_BYTES = os.sysconf("SC_PAGESIZE")

# `waits` are major faults, in which a thread has waited for a missing page.
Reads = collections.namedtuple("Reads", "bytes waits")


def reads(pid):
    """What a process has read from the disk since it started."""
    proc = pathlib.Path(f"/proc/{pid}")
    io = dict(line.split(": ")
              for line in (proc / "io").read_text().splitlines())
    stat = (proc / "stat").read_text().rpartition(")")[2].split()
    return Reads(int(io["read_bytes"]), int(stat[9]))


def evict(path):
    """Drops the pages of a file that no process has mapped."""
    with open(path, "rb") as file:
        os.fsync(file.fileno())
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def require_disk():
    """Skips unless reads below $TMPDIR come from a disk, and are counted."""
    probe = directory() / "probe"
    probe.write_bytes(os.urandom(PAGE_BYTES))
    evict(probe)
    if not os.path.exists("/proc/self/io"):
        raise tap.Skip("the kernel does not count reads")
    before = reads("self")
    probe.read_bytes()
    if reads("self").bytes == before.bytes:
        raise tap.Skip("TMPDIR is not on a disk")


def fill(node, events):
    """Publishes pairs of a channel and an event's length, in order."""
    lines, size = [], 0

    def send():
        with closing(HTTPConnection(node.listen, timeout=SETTLE_S)) as http:
            http.request("POST", "/event", "".join(lines), {
                "x-api-key": node.key(),
                "content-type": "application/x-ndjson"})
            response = http.getresponse().read()
        tap.equal(response.count(b'"identifier"'), len(lines),
                  f"the accepted events ({response[:300]!r})")
        lines.clear()

    for channel, length in events:
        event = json.dumps(f'"{"x" * (length - 2)}"')
        lines.append(f'{{"channel":"{channel}","events":[{event}]}}\n')
        size += length
        if len(lines) == 4000 or size > 4 << 20:
            send()
            size = 0
    if lines:
        send()
