# SPDX-License-Identifier: Apache-2.0
"""A cluster with default settings, and the load generators that hold its users
(load_crowd.h). tests/bench/crowd and tests/e2e/crowd.test use it."""
import contextlib
import json
import math
import os
import re
import resource
import secrets
import signal
import subprocess
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from shutil import rmtree

from lib import tap
from lib.cluster import Cluster, Member
from lib.http import Http
from lib.node import BUILD, raise_descriptors, weir
from lib.pki import Authority
from lib.timeouts import HANG_S

GENERATOR = BUILD.resolve() / "tests/bench/load"
SPARE_DESCRIPTORS = 200
SETTINGS = """auth {{
    connect = [API_KEY, OPENID_CONNECT]
    subscribe = [API_KEY, OPENID_CONNECT]
    oidc "bench" {{
        issuer = bench
        secret_files = ["{home}/jwt"]
        subscribe = ["/users/${{sub}}/*", "/rooms/*", "/chat/*", "/orders/*"]
    }}
}}
keys {{ issuer_files = ["{home}/issuer.pub"] }}
namespace "default" {{ }}
namespace "users" {{ }}
namespace "orders" {{ }}
namespace "chat" {{ presence = true }}
"""

Figures = dict[str, float]


class TooFewDescriptors(Exception):
    pass


@dataclass
class Shape:
    users: int
    nodes: int = 3
    shared_key: bool = False  # instead of a JWT for each user
    room_settings: str = ""  # of the rooms without presence
    settings: str = ""  # of each node
    generators: int = 1  # more are used if the descriptor limit requires it
    # The rest are options of load.c.
    rooms: int = 3
    room_size: int = 10
    presence: bool = True
    watch: bool = True
    cursors: bool = False
    tls: bool = False
    readers: int = 0
    filters: bool = False


class Server(Member):
    """All nodes accept the credentials that lie beside the cluster secret."""
    limits = ()  # type: ignore[assignment]

    def key(self) -> str:
        return (self.secret.parent / "key").read_text()

    def write_config(self) -> Path:
        file = self.path / "weir.conf"
        file.write_text(f'data_dir = "{self.data}"\nlisten = {self.listen}\n'
                        + SETTINGS.format(home=self.secret.parent)
                        + (self.settings() if self.seeds else self.namespaces))
        return file

    def get(self, path: str) -> str | None:
        with Http(self, timeout_s=HANG_S) as http:
            response = http.ask("GET", path, [("x-api-key", self.key())])
        return response.body.decode() if response.status == 200 else None

    def metrics(self) -> str:
        with Http(self, timeout_s=HANG_S) as http:
            response = http.ask("GET", "/metrics", [("x-api-key", self.key())])
        tap.equal(response.status, 200, f"/metrics: {response.body[:200]!r}")
        return response.body.decode()


def cpu_s(pid: int) -> float:
    """Reads the clock that clock_getcpuclockid() would return."""
    return time.clock_gettime(~pid << 3 | 2)


class World:
    def __init__(self, shape: Shape) -> None:
        self.shape = shape
        self.cluster = Cluster(
            shape.nodes, Server, config="",
            namespaces=f'namespace "rooms" {{ {shape.room_settings} }}\n'
            + shape.settings)
        self.generators: list[subprocess.Popen[str]] = []
        # Ended processes and links keep their last reading.
        self.cpu: dict[object, float] = {}
        self.received: dict[str, int] = {}

    def start(self) -> None:
        shape, home = self.shape, self.cluster.secret.parent
        raise_descriptors()
        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        share = 1.1 / (shape.nodes - 1) if shape.nodes > 1 else 1
        needed = int(share * shape.users) + SPARE_DESCRIPTORS
        if needed > hard:
            raise TooFewDescriptors(f"a node needs {needed} descriptors, but "
                                    f"`ulimit -Hn` is {hard}")
        secret = secrets.token_hex(32)
        (home / "jwt").touch(0o600)
        (home / "jwt").write_text(secret)
        weir("key", "issuer", home / "issuer")
        key = weir("key", "issue", "--issuer", home / "issuer", "--admin",
                   "--valid", "24h", "--publish", "*", "--subscribe", "*")
        (home / "key").write_text(key.strip())
        if shape.tls:
            certificate, private = Authority().issue("node")
            for node in self.cluster:
                node.namespaces += f"""
                    tls {{ listen = {node.host}:{node.fixed[1]}
                          certificate = "{certificate}"
                          key = "{private}" }}"""
        self.cluster.start()
        ports = [node.fixed[1] if shape.tls else node.port
                 for node in self.cluster]
        words = [str(GENERATOR), "protocol=appsync", "mode=crowd",
                 "ports=" + ",".join(map(str, ports)),
                 f"key={key.strip()}",
                 f"secret={'' if shape.shared_key else secret}",
                 *(f"{name}={getattr(shape, name):d}" for name in
                   ("rooms", "room_size", "presence", "watch", "cursors",
                    "readers", "filters", "tls"))]
        count = max(shape.generators,
                    math.ceil(shape.users / (soft - SPARE_DESCRIPTORS)))
        for index in range(count):
            first, end = (shape.users * n // count for n in (index, index + 1))
            self.generators.append(subprocess.Popen(
                [*words, f"first_user={first}", f"subscribers={end - first}"],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        self.balance()

    def close(self) -> None:
        for generator in self.generators:
            generator.kill()
        for node in self.cluster:
            node.kill()
            rmtree(node.path)
        for generator in self.generators:
            generator.wait()
        rmtree(self.cluster.secret.parent)

    # The users

    def ask(self, command: str = "") -> Figures:
        """Sends a command to all generators, and combines their counters."""
        for node in self.cluster:
            if node.process is not None and not node.alive():
                raise AssertionError(f"a node has ended: {node.said[-3000:]}")
        for generator in self.generators:
            print(command, file=generator.stdin, flush=True)
        lines = [g.stdout.readline() for g in self.generators if g.stdout]
        tap.true(all(lines), "a load generator has failed")
        parts = [json.loads(line) for line in lines]
        total = {name: sum(part[name] for part in parts) for name in parts[0]}
        return total | {"ack_p99_ms": max(p["ack_p99_ms"] for p in parts)}

    def pace(self, **rates: float) -> None:
        self.ask(" ".join(f"{name}={rate / len(self.generators)}"
                          for name, rate in rates.items()))

    def await_count(self, name: str, wanted: int) -> None:
        tap.wait_until(lambda: self.ask()[name] == wanted,
                       f"{wanted} {name}", 3 * HANG_S)

    def await_users(self) -> None:
        self.await_count("online", self.shape.users)

    def join(self, rate: float) -> None:
        self.pace(join=rate)
        self.await_users()

    def stop_traffic(self) -> None:
        self.pace(publish=0, tabs=0)
        self.await_count("unacknowledged", 0)

    def settle(self, patience_s: float) -> Figures:
        """Stops the traffic, and returns the counters when no event is missing
        or none has arrived for `patience_s`."""
        self.stop_traffic()
        self.await_users()
        with contextlib.suppress(AssertionError):
            tap.wait_while_rising(lambda: self.ask()["missed"] == 0,
                                  lambda: self.ask()["missed"], "", patience_s)
        return self.ask()

    # The nodes

    def balance(self, without: Server | None = None) -> None:
        mask = sum(1 << index for index, node in enumerate(self.cluster)
                   if node.alive() and node is not without)
        self.ask(f"nodes={mask}")

    def end(self, node: Server, how: signal.Signals) -> None:
        self.balance(without=node)
        self.cost()
        node.signal(how)
        while not os.waitid(os.P_PID, node.process.pid,
                            os.WEXITED | os.WNOWAIT | os.WNOHANG):
            time.sleep(0.25)
            self.cost()  # a link's counter disappears with the link
        self.cost()
        tap.equal(node.wait(), -how if how == signal.SIGKILL else 0, "status")
        node.process = None

    def restart(self, node: Server) -> float:
        """Returns the seconds from the node's start until it is ready."""
        self.end(node, signal.SIGTERM)
        began = time.monotonic()
        node.start()
        tap.wait_until(lambda: node.get("/readyz") is not None, "readiness",
                       HANG_S)
        seconds = time.monotonic() - began
        self.balance()
        return seconds

    def metric(self, name: str) -> list[float]:
        """The value at each live node that has this metric."""
        return [float(value) for node in self.cluster.alive() for value in
                re.findall(rf"(?m)^weir_{name} (\S+)", node.metrics())]

    def cost(self) -> Figures:
        """The mean of the nodes so far. Bytes exclude the gossip over UDP."""
        for node in self.cluster:
            if node.process is not None:
                self.cpu[node.process] = cpu_s(node.process.pid)
        now = time.monotonic()
        links = " or ".join(f"{side} {node.peer_address}" for node in
                            self.cluster for side in ("src", "dst"))
        text = subprocess.check_output(
            ["ss", "-tinHO", "state", "established", links], text=True)
        for here, there, count in re.findall(
                r"(?m)^\d+ +\d+ +(\S+) +(\S+).* bytes_received:(\d+)", text):
            self.received[f"{here} {there}"] = int(count)
        return {"seconds": now,
                "cpu_s": sum(self.cpu.values()) / self.shape.nodes,
                "peer_bytes": sum(self.received.values()) / self.shape.nodes}

    @contextlib.contextmanager
    def measure(self) -> Iterator[Figures]:
        """After the block, the result has the growth of cost() and ask()."""
        growth: Figures = {}
        before = self.ask() | self.cost() | {"ack_p99_ms": 0}
        yield growth
        after = self.cost() | self.ask()
        growth.update({name: after[name] - before[name] for name in after})


@contextlib.contextmanager
def running(shape: Shape) -> Iterator[World]:
    with contextlib.closing(World(shape)) as world:
        world.start()
        yield world
