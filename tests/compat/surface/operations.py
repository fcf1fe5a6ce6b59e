# SPDX-License-Identifier: Apache-2.0
"""Probes for what operators read: status, revocations and metrics."""
import re
import signal

from lib import tap
from lib.node import Node
from lib.ports import closed_port, closed_url
from lib.timeouts import SETTLE_S

SAMPLE = re.compile(r"^(\w+)(?:{(.*)})? ", re.MULTILINE)


def status(r):
    node = r.cluster[0]

    def peer_is_measured():
        node.publish("/default/a", 1)
        members = r.http("GET", "/cluster", node=node)["members"]
        return any({"behind_ms", "clock_ms"} <= set(m) for m in members)

    tap.wait_until(peer_is_measured, "the peer's lag and clock", SETTLE_S)
    r.client("status --json", node=node)
    r.http("GET", "/cluster/cells", node=node)
    r.http("GET", "/cluster/stats", node=node)
    r.http("GET", "/cluster/urls", node=node)


def health(r):
    for path in "/healthz", "/livez", "/readyz", "/readyz/publish":
        r.http("GET", path)


def credentials(r):
    r.http("GET", "/event/can?operation=publish&channel=/default/a")
    r.http("GET", "/event/can?operation=publish&channel=/unknown/a")
    r.http("POST", "/revocations", {"id": "someone", "until": 2**32 - 1})
    r.http("GET", "/revocations")
    r.http("GET", "/session")
    r.http("GET", "/catalog?limit=1")


def record_metrics(r, node):
    for name, labels in SAMPLE.findall(node.metrics()):
        r.entries.add(f"metric {name}")
        r.entries.update(f"metric {name}{{{label}}}" for label in
                         re.findall(r'(\w+)="(?:[^"\\]|\\.)*"', labels))


def sources(r):
    """A reload adds the source, since a start would wait for its engine."""
    node = Node("").start()
    node.config = f"""
        engine "e" {{ kind = nats; servers = [127.0.0.1:{closed_port()}] }}
        namespace "s" {{ source {{ engine = e; topic = t }} }}"""
    node.write_config()
    node.signal(signal.SIGHUP)
    tap.wait_until(lambda: "sources" in r.http("GET", "/cluster", node=node),
                   "the source's state", SETTLE_S)
    tap.wait_until(lambda: b"source_down" in node.get("/cluster/stats").body,
                   "its first failure", SETTLE_S)
    r.client("status --json", node=node)
    record_metrics(r, node)


def backends(r):
    url = closed_url()
    node = Node(f'namespace "a" {{ on_publish.url = "{url}" }}').start()
    tap.equal(node.post("/a/b", 1).status, 502)
    r.http("GET", "/cluster/stats", node=node)
    record_metrics(r, node)


def metrics(r):
    """Runs after the probes that create sinks and APIs and measure a peer."""
    for node in r.node, *r.cluster:
        record_metrics(r, node)


PROBES = [status, health, credentials, sources, backends, metrics]
