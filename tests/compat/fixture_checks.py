# SPDX-License-Identifier: Apache-2.0
"""The fixtures of make_fixture by what they hold, and checks that a node has
what a fixture's manifest lists."""
import fixture
from fixture import history
from lib.backend import until
from lib.tap import equal

NAMES = fixture.names("*")
WITH_CONTROL_PLANE = [name for name in NAMES if name != "format-1"]
WITH_SOURCE = [name for name in WITH_CONTROL_PLANE if name != "format-2"]
WITH_JOURNAL = [name for name in WITH_SOURCE if name != "format-3"]
# These also have PostgreSQL tables.
WITH_LEDGER = [name for name in WITH_JOURNAL if name != "format-4"]
WITH_ERASURE = [name for name in WITH_LEDGER if name != "release-0.9.0"]
WITH_VALUES = [name for name in WITH_ERASURE
               if name not in ("format-5", "format-6")]


def described(events):
    """By identifier, because nodes may interleave origins differently."""
    return sorted(([e["identifier"], e["channel"], e["event"],
                    e.get("end", False)]
                   for e in events), key=lambda item: item[0])


def read(node, pattern, after=None):
    """Without the probes that Cluster.await_links() publishes."""
    return [event for event in history(node, pattern, after)["events"]
            if event["channel"] != "/default/probe"]


def matching(events, pattern):
    return [e for e in events if e["channel"].startswith(pattern[:-1])]


def check_events(node, written):
    for pattern in fixture.PATTERNS:
        wanted = matching(written["events"], pattern)
        until(lambda: len(read(node, pattern)) >= len(wanted),
              f"{len(wanted)} events in {pattern}")
        equal(described(read(node, pattern)), described(wanted))


def check_cursors(node, written):
    for cursor in written["cursors"]:
        pattern = cursor["channel"]
        wanted = matching(written["events"][cursor["seen"]:], pattern)
        equal(described(read(node, pattern, cursor["cursor"])),
              described(wanted),
              f"what follows the first {cursor['seen']} events in {pattern}")


def check_keys(node, written):
    for event in written["events"]:
        equal(fixture.publish(node, event["channel"], "again", event["key"]),
              event["identifier"], "the identifier of a repeat")


def check_all(node, written):
    check_events(node, written)
    check_keys(node, written)
    check_cursors(node, written)  # which shows that no repeat was stored


def add_event(node, written, channel, end=False):
    event = {"channel": channel, "event": "new", "end": end,
             "key": f"new-{len(written['events'])}"}
    written["events"].append(
        {**event, "identifier": fixture.publish(node, **event)})
