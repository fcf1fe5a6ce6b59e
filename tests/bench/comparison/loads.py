# SPDX-License-Identifier: Apache-2.0
"""The loads of tests/bench/compare, and the figures that each one reports."""
from dataclasses import dataclass


@dataclass(frozen=True)
class Load:
    title: str
    mode: str                # of the load generator
    options: dict[str, int]  # likewise
    costs: tuple[str, ...]   # the generator's figures that are compared
    result: str              # the text for the table of weir's own figures
    clustered: bool = False  # a default run also measures three nodes
    settings: tuple[str, ...] = ()  # for weir, as --set takes them

    @property
    def tls(self) -> bool:
        return "tls" in self.options

    @property
    def weir_only(self) -> bool:
        return "resumable" in self.options

    def cost_title(self, cost: str) -> str:
        operation = {"publish": "publish", "idle": "connect"}
        return {"cpu_us": f"CPU per {operation.get(self.mode, 'delivery')}",
                "ack_ms": "acknowledgement time",
                "bytes": "memory each"}[cost]


UNITS = {"cpu_us": "µs", "ack_ms": "ms", "bytes": "bytes"}
PUBLISHES = "{rate} publishes/s"
DELIVERIES = "{rate} deliveries/s"


def saturated(subscribers: int) -> Load:
    return Load(f"Saturated fan-out to {subscribers:,}", "fanout",
                {"subscribers": subscribers, "window": 16, "websocket": 1},
                ("cpu_us",), DELIVERIES, subscribers == 1000)


def paced(subscribers: int, rate: int, *costs: str) -> Load:
    return Load(f"{rate} events/s to {subscribers:,}", "fanout",
                {"subscribers": subscribers, "window": 64, "websocket": 1,
                 "rate": rate}, costs,
                "delivered in {delivery_ms} ms, p99 {delivery_p99_ms} ms",
                subscribers == 1000)


def idle(kind: str, subscribers: int, *settings: str, **options: int) -> Load:
    return Load(f"{subscribers:,} idle {kind}subscribers", "idle",
                {"subscribers": subscribers, **options},
                ("bytes", "cpu_us"), "", settings=settings)


LOADS = {
    "http": Load("50 HTTP publishers", "publish",
                 {"publishers": 50, "channels": 100},
                 ("cpu_us", "ack_ms"), PUBLISHES, True),
    "one": Load("One HTTP publisher", "publish", {"channels": 100},
                ("ack_ms",), PUBLISHES + ", p99 {ack_p99_ms} ms", True),
    "ws16": Load("50 WebSocket publishers, 16 in flight", "publish",
                 {"publishers": 50, "channels": 100, "window": 16,
                  "websocket": 1}, ("cpu_us",), PUBLISHES, True),
    "fan100": saturated(100),
    "fan1000": saturated(1000),
    "fan5000": saturated(5000),
    "lone100": paced(100, 500, "cpu_us"),
    "lone1000": paced(1000, 50, "cpu_us", "ack_ms"),
    "replay": Load("Replay of 1,000 events to 200", "replay",
                   {"subscribers": 200, "events": 1000, "window": 64,
                    "websocket": 1}, ("cpu_us",), DELIVERIES),
    "idle": idle("", 10000),
    "idle-resume": idle("resumable ", 10000, resumable=1),
    "idle-tls": idle("TLS ", 2000, tls=1),
    "idle-browser": idle("resumable TLS ", 2000, tls=1, resumable=1),
    "idle-browser-weir": idle("resumable TLS (`tls.record_layer = weir`) ",
                              2000, "tls.record_layer=weir", tls=1,
                              resumable=1),
}
