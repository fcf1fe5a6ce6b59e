# SPDX-License-Identifier: Apache-2.0
"""Probes for the JSON that commands print."""
import concurrent.futures
import json
import subprocess

from lib.node import PROGRAM, directory
from lib.timeouts import SETTLE_S
from surface.recorder import url_of

BENCH = {
    "fanout": "--subscribers 1 --rate 10 --warmup 0",
    "publish": "--publishers 1 --channels 1 --warmup 0",
    "idle": "--connections 1",
    "replay": "--subscribers 1 --events 5 --warmup 0",
}
# Printed only when a delivery falls within the measured second.
BENCH_OPTIONAL = {"deliveries_per_s", "frames_per_read"}
BENCH_TRIES = 5


def sub_and_log(r):
    r.publish("/default/printed", "1")
    r.client("sub", "/default/printed", "--all", "--count", 1)
    r.command("log --channels", r.node.data)
    r.command("log --events", r.node.data, "--content")


def bench(r):
    """A stalled machine may deliver nothing in a run, which is then repeated.
    The figures are not judged."""
    node = r.cluster[0]

    def measure(mode):
        for _ in range(BENCH_TRIES):
            done = subprocess.run(
                [PROGRAM, "bench", mode, url_of(node), "--key", node.key(),
                 "--json", "--seconds", "1", *BENCH[mode].split(),
                 "--server-pid", str(node.process.pid)],
                stdout=subprocess.PIPE, check=True, timeout=SETTLE_S)
            report = json.loads(done.stdout)
            if mode in ("publish", "idle") or BENCH_OPTIONAL <= set(report):
                break
        return report

    with concurrent.futures.ThreadPoolExecutor(len(BENCH)) as pool:
        for mode, report in zip(BENCH, pool.map(measure, BENCH)):
            r.members(f"weir bench {mode} --json", report)


def dev(r):
    path = directory()
    listeners = [word for flag in ("--listen", "--tls-listen", "--admin-listen")
                 for word in (flag, "127.0.0.1:0")]
    with subprocess.Popen([PROGRAM, "dev", "--dir", path, "--json",
                           *listeners], stdout=subprocess.PIPE,
                          stderr=subprocess.DEVNULL) as process:
        try:
            r.members("weir dev --json", json.loads(process.stdout.readline()))
            r.command("dev env --json", "--dir", path)
        finally:
            process.terminate()


PROBES = [sub_and_log, bench, dev]
