# SPDX-License-Identifier: Apache-2.0
"""The wait for a log's upkeep: trims, evictions and scrubs.

A trim follows a publish by up to a second. Readers see a deletion before its
commit, and a shard can lag behind the log. A case therefore waits here before
it counts gaps, or kills a node that has deleted events."""
import re

from lib import tap
from lib.node import weir


def await_upkeep(node, gone=None, left=None, **least):
    """Waits until a trim has followed the last append and is committed, the log
    is within its budget, and every shard has all events. Nobody may publish.

    For what is not due yet, name the effect: the channel `gone` has no event on
    disk, `left` events remain, or weir_log_NAME_total is at least NAME=N."""
    def is_done():
        if gone and node.events(gone):
            return False
        log = {name: int(value) for name, value in re.findall(
            r"(?m)^weir_log_(\w+?)(?:_total)? (\d+)$", node.metrics())}
        # The node sets these gauges at the end of a trim, not of an append.
        return (all(log[name] >= value for name, value in least.items())
                and left in (None, log["events"])
                and log["window_bytes"] <= log["window_bytes_fit"]
                and re.search(rf"\nevents +{log['events']}\n",
                              weir("log", node.data)))

    tap.until(is_done, "the log's upkeep")
    # This request passes through each shard's mailbox, behind its events.
    tap.equal(node.get("/connections?limit=1").status, 200)
