# SPDX-License-Identifier: Apache-2.0
"""The loads of tests/bench/compare, and the figures that each one reports."""
from dataclasses import dataclass

PLAIN_PEERS = "redis", "nats", "nchan"
DEPLOYED_PEERS = "nats", "nchan", "centrifugo"  # browsers cannot reach Redis


@dataclass(frozen=True)
class Load:
    title: str
    mode: str                # of the load generator
    options: dict[str, int]  # likewise
    costs: tuple[str, ...]   # the generator's figures that are compared
    result: str              # weir's own figures, with a line for each row
    clustered: bool = False  # a default run also measures three nodes
    duration: int = 1        # multiplies --seconds
    write_delay: str = ""    # of weir's namespace

    @property
    def deployed(self) -> bool:
        """Connections use TLS, and subscribers have a JWT and resume."""
        return "tls" in self.options

    @property
    def peers(self) -> tuple[str, ...]:
        return DEPLOYED_PEERS if self.deployed else PLAIN_PEERS

    def cost_title(self, cost: str) -> str:
        operation = {"publish": "publish", "idle": "connect"}
        return {"cpu_us": f"CPU per {operation.get(self.mode, 'delivery')}",
                "ack_ms": "acknowledgement time",
                "bytes": "memory each"}[cost]


UNITS = {"cpu_us": "µs", "ack_ms": "ms", "bytes": "bytes"}
PUBLISHES = "{rate} publishes/s"
DELIVERIES = "{rate} deliveries/s"
DELAY = "delivered in {delivery_ms} ms\np99 {delivery_p99_ms} ms"
BROWSER = {"tls": 1, "resumable": 1}
ORDINARY = {"subscribers": 100, "window": 64, "websocket": 1, "rate": 500}
SIZES = {128: "", 2048: ", 2 KB"}


def saturated(subscribers: int) -> Load:
    return Load(f"Saturated fan-out to {subscribers:,}", "fanout",
                {"subscribers": subscribers, "window": 16, "websocket": 1},
                ("cpu_us",), DELIVERIES, subscribers == 1000)


def saturated_browsers(size: int) -> Load:
    return Load(f"Saturated fan-out to 1,000 browsers{SIZES[size]}", "fanout",
                {"subscribers": 1000, "window": 16, "websocket": 1,
                 "bytes": size, **BROWSER}, ("cpu_us",), DELIVERIES)


def paced_browsers(size: int) -> Load:
    """A backend publishes over HTTPS. The load runs for two seconds by default,
    so that it includes one of the pings that resume sends to each browser."""
    return Load(f"20 events/s to 1,000 browsers{SIZES[size]}", "fanout",
                {"subscribers": 1000, "rate": 20, "bytes": size, **BROWSER},
                ("cpu_us",), DELAY, duration=4)


LOADS = {
    "https": Load("50 HTTPS publishers", "publish",
                  {"publishers": 50, "channels": 100, "tls": 1},
                  ("cpu_us",), PUBLISHES),
    "browser-fan": saturated_browsers(128),
    "browser-fan-2k": saturated_browsers(2048),
    "browser-lone": paced_browsers(128),
    "browser-lone-2k": paced_browsers(2048),
    "browser-idle": Load("2,000 idle browsers", "idle",
                         {"subscribers": 2000, **BROWSER},
                         ("bytes", "cpu_us"), ""),
    "http": Load("50 HTTP publishers", "publish",
                 {"publishers": 50, "channels": 100},
                 ("cpu_us",), PUBLISHES, True),
    "one": Load("One HTTP publisher", "publish", {"channels": 100},
                ("ack_ms",), PUBLISHES + "\np99 {ack_p99_ms} ms", True),
    "ws16": Load("50 WebSocket publishers, 16 in flight", "publish",
                 {"publishers": 50, "channels": 100, "window": 16,
                  "websocket": 1}, ("cpu_us",), PUBLISHES, True),
    "fan100": saturated(100),
    "fan1000": saturated(1000),
    "fan5000": saturated(5000),
    "lone100": Load("500 events/s to 100", "fanout", ORDINARY, ("cpu_us",),
                    DELAY),
    "lone100-delay": Load("500 events/s to 100, `write_delay = 10ms`", "fanout",
                          ORDINARY, ("cpu_us",), DELAY, write_delay="10ms"),
    "replay": Load("Replay of 1,000 events to 200", "replay",
                   {"subscribers": 200, "events": 1000, "window": 64,
                    "websocket": 1}, ("cpu_us",), DELIVERIES),
    "idle": Load("10,000 idle subscribers", "idle", {"subscribers": 10000},
                 ("bytes", "cpu_us"), ""),
}
