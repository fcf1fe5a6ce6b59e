# SPDX-License-Identifier: Apache-2.0
"""Network faults of the drill that leave a node partly connected. They hit only
the traffic between nodes, so users and proxies still reach every node."""
import contextlib

from lib import network, tap

ROUTING_TABLE = "100"
SMALL_MTU = "1200"


@contextlib.contextmanager
def narrowed(node, peers, bytes_per_s):
    """The node receives no more than this from its peers, and sends freely.
    Packets wait for at most 0.2 s, and the others are lost."""
    def add(kind, words):
        if not network.can("tc", kind, "add", "dev", node.wire, *words.split()):
            raise tap.Skip("the kernel lacks htb, tbf or u32")

    add("qdisc", "root handle 1: htb")
    add("class", "parent 1: classid 1:1 htb rate 1gbit quantum 1514")
    add("qdisc",
        f"parent 1:1 tbf rate {bytes_per_s}bps burst 4kb latency 200ms")
    for peer in peers:
        add("filter", f"parent 1: u32 match ip src {peer.host} flowid 1:1")
    yield
    network.calm(node)


@contextlib.contextmanager
def without_large_packets(node, peers):
    """The switch drops large packets between the node and its peers, and its
    ICMP messages about that are lost too."""
    rules = ["iif lo ipproto icmp blackhole",
             f"iif {node.wire} table {ROUTING_TABLE}",
             *(f"iif {peer.wire} to {node.host} table {ROUTING_TABLE}"
               for peer in peers)]
    for one in node, *peers:
        network.run("ip", "route", "add", one.host, "dev", one.wire,
                    "mtu", "lock", SMALL_MTU, "table", ROUTING_TABLE)
    for rule in rules:
        network.run("ip", "rule", "add", *rule.split())
    yield
    for rule in reversed(rules):
        network.run("ip", "rule", "del", *rule.split())
