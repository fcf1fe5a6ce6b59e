# SPDX-License-Identifier: Apache-2.0
"""Probes for what operators read: status, revocations and metrics."""
import re

from lib import tap
from lib.timeouts import SETTLE_S

SAMPLE = re.compile(r"^(\w+)(?:{(.*)})? ", re.MULTILINE)


def status(r):
    node = r.cluster[0]

    def peer_is_measured():
        node.publish("/default/a", "1")
        members = r.http("GET", "/cluster", node=node)["members"]
        return any({"behind_ms", "clock_ms"} <= set(m) for m in members)

    tap.wait_until(peer_is_measured, "the peer's lag and clock", SETTLE_S)
    r.client("status --json", node=node)
    r.http("GET", "/cluster/urls", node=node)


def health(r):
    for path in "/healthz", "/livez", "/readyz", "/readyz/publish":
        r.http("GET", path)


def credentials(r):
    r.http("GET", "/event/can?operation=publish&channel=/default/a")
    r.http("GET", "/event/can?operation=publish&channel=/unknown/a")
    r.http("POST", "/revocations", {"id": "someone", "until": 2**32 - 1})
    r.http("GET", "/revocations")


def metrics(r):
    """Runs after the probes that create sinks and APIs and measure a peer."""
    for node in r.node, *r.cluster:
        for name, labels in SAMPLE.findall(node.metrics()):
            r.entries.add(f"metric {name}")
            r.entries.update(f"metric {name}{{{label}}}" for label in
                             re.findall(r'(\w+)="(?:[^"\\]|\\.)*"', labels))


PROBES = [status, health, credentials, metrics]
