# SPDX-License-Identifier: Apache-2.0
"""Starts the servers of tests/bench/compare on loopback, with new data."""
import json
import os
import pwd
import re
import secrets
import shutil
import signal
import socket
import subprocess
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any, ClassVar, TypeVar

T = TypeVar("T")
PORTS_PER_NODE = 3


class Failure(Exception):
    """A server or a load did not work."""


@dataclass
class Site:
    """Where one run takes place."""
    directory: Path
    cores: list[int]        # one for each node
    ports: list[list[int]]  # PORTS_PER_NODE for each node
    certificate: Path | None  # with its key; None: no TLS
    patience_s: float
    tokens: bool = False  # weir's subscribers have JWTs
    write_delay: str = ""  # of weir's namespace


def find_program(name: str) -> str | None:
    """Debian installs two of the servers outside an ordinary user's PATH."""
    return shutil.which(name, path=os.environ.get("PATH", "") + ":/usr/sbin")


def output(*command: str | Path) -> str:
    done = subprocess.run(command, stdout=subprocess.PIPE, text=True,
                          stderr=subprocess.STDOUT, check=False)
    if done.returncode != 0:
        raise Failure(f"{command[0]} failed: {done.stdout.strip()}")
    return done.stdout


def ask(port: int, request: str, pattern: str) -> str:
    """Returns the first match in the response, or "" if there is none."""
    response = ""
    with socket.create_connection(("127.0.0.1", port), 1) as connection:
        connection.sendall(request.encode())
        while data := connection.recv(65536):
            response += data.decode(errors="replace")
            if found := re.search(pattern, response):
                return found[0]
    return ""


def listens(port: int) -> bool:
    socket.create_connection(("127.0.0.1", port), 1).close()
    return True


def family(pid: int) -> list[int]:
    """A process and its descendants."""
    children = [int(child)
                for path in Path(f"/proc/{pid}/task").glob("*/children")
                for child in path.read_text().split()]
    return [pid, *(each for child in children for each in family(child))]


def is_running(pid: int) -> bool:
    try:
        return "(zombie)" not in Path(f"/proc/{pid}/status").read_text()
    except (FileNotFoundError, ProcessLookupError):
        return False


class Server:
    """One node or a cluster, for one run."""
    title: ClassVar[str]
    protocol: ClassVar[str]
    command: ClassVar[str]
    installation: ClassVar[str]  # a command
    optional: ClassVar[bool] = False  # Debian has no package
    version_flag: ClassVar[str] = "--version"
    # What an acknowledgement promises, on one node and on three.
    promise: ClassVar[str]
    cluster_promise: ClassVar[str] = ""
    caption: ClassVar[str] = ""  # the promise in a few words, for the chart
    clusters: ClassVar[bool] = True

    def __init__(self, program: str, site: Site) -> None:
        self.program = program
        self.site = site
        self.count = len(site.cores)
        self.processes: list[subprocess.Popen[bytes]] = []

    @classmethod
    def find(cls) -> str | None:
        return find_program(cls.command)

    @classmethod
    def version(cls, program: str) -> str:
        found = re.search(r"\d+(\.\d+)+", output(program, cls.version_flag))
        return found[0] if found else "of unknown version"

    def start(self, websocket: bool) -> dict[str, str]:
        """Returns the options that lead the load generator to the server.
        `websocket` says how publishers will connect."""
        raise NotImplementedError

    def home(self, node: int) -> Path:
        path = self.site.directory / str(node)
        path.mkdir(exist_ok=True)
        return path

    def log(self, node: int) -> Path:
        return self.site.directory / f"{node}.log"

    def spawn(self, node: int, *arguments: object) -> None:
        with self.log(node).open("w") as log:
            self.processes.append(subprocess.Popen(
                ["taskset", "-c", str(self.site.cores[node]), self.program,
                 *map(str, arguments)], stdin=subprocess.DEVNULL, stdout=log,
                stderr=log))

    def wait(self, what: str, condition: Callable[..., T],
             *arguments: object) -> T:
        end = time.monotonic() + self.site.patience_s
        while time.monotonic() < end:
            self.check_alive()
            try:
                if value := condition(*arguments):
                    return value
            except (ConnectionError, TimeoutError):
                pass
            time.sleep(0.01)
        raise Failure(f"timed out waiting for {what}: {self.last_words(0)}")

    def last_words(self, node: int) -> str:
        return self.log(node).read_text(errors="replace")[-600:].strip()

    def check_alive(self) -> None:
        for node, process in enumerate(self.processes):
            if process.poll() is not None:
                raise Failure(f"the server ended with status "
                              f"{process.returncode}: {self.last_words(node)}")

    def addresses(self, publish_port: int, column: int) -> dict[str, str]:
        """Subscribers use port number `column` of each node."""
        ports = [ports[column] for ports in self.site.ports]
        for port in ports:
            self.wait(f"port {port}", listens, port)
        return {"publish_port": str(publish_port),
                "ports": ",".join(map(str, ports))}

    def pids(self) -> list[int]:
        return [pid for process in self.processes if process.poll() is None
                for pid in family(process.pid)]

    def stop(self) -> None:
        """Waits for descendants too: until nginx's worker has ended, it holds
        the port that the next server needs."""
        pids = self.pids()
        for pid in pids:
            try:
                os.kill(pid, signal.SIGKILL)
            except ProcessLookupError:
                pass
        for process in self.processes:
            process.wait()
        while any(map(is_running, pids)):
            time.sleep(0.01)


class Weir(Server):
    title = "weir"
    protocol = "appsync"
    promise = ("syncs every event to disk before it acknowledges or delivers "
               "it, and checks a credential for each publish and "
               "subscription. Its rate limits are off.")
    cluster_promise = "Three nodes acknowledge after two have synced."

    def cluster_options(self, node: int) -> list[object]:
        secret = self.site.directory / "secret"
        if node == 0:
            secret.touch(0o600)
            secret.write_text(output(self.program, "key", "secret"))
        peers = [f"127.0.0.1:{ports[2]}" for ports in self.site.ports]
        return ["--cluster-secret-file", secret,
                "--cluster-listen", peers.pop(node), "--join", ",".join(peers)]

    def token_config(self, secret: str) -> str:
        path = self.site.directory / "jwt.secret"
        path.touch(0o600)
        path.write_text(secret)
        return f"""auth {{
            connect = [API_KEY, OPENID_CONNECT]
            subscribe = [API_KEY, OPENID_CONNECT]
            oidc "bench" {{
                issuer = bench
                secret_files = ["{path}"]
                subscribe = ["/default/*"]
            }}
        }}\n"""

    def config_options(self, secret: str) -> list[object]:
        text = self.token_config(secret) if secret else ""
        if delay := self.site.write_delay:
            text += f'namespace "default" {{ write_delay = {delay} }}\n'
        path = self.site.directory / "weir.conf"
        path.write_text(text)
        return ["--config", path] if text else []

    def is_ready(self, node: int) -> bool:
        log = self.log(node).read_text()
        linked = set(re.findall(r"cluster\.linked node=(\w+)", log))
        return "weir ready" in log and len(linked) == self.count - 1

    def accepts(self, port: int, key: str) -> bool:
        body = '{"channel":"/default/ready","events":["1"]}'
        return ask(port, f"POST /event HTTP/1.1\r\nHost: 127.0.0.1\r\n"
                   f"x-api-key: {key}\r\nContent-Length: {len(body)}\r\n\r\n"
                   f"{body}", r"HTTP/1.1 \d{3}").endswith("200")

    def start(self, websocket: bool) -> dict[str, str]:
        secret = secrets.token_hex() if self.site.tokens else ""
        config = self.config_options(secret)
        for node, ports in enumerate(self.site.ports):
            self.spawn(node, "serve", "--dev", self.home(node), "--replay", 0,
                       "--listen", f"127.0.0.1:{ports[0]}",
                       "--tls-listen", f"127.0.0.1:{ports[1]}",
                       "--set", "limits.connection_publishes_per_second=0",
                       "--set", "limits.websockets_per_second=0", *config,
                       *(self.cluster_options(node) if self.count > 1 else []))
        for node in range(self.count):
            self.wait("a ready node", self.is_ready, node)
        key = (self.home(0) / "dev/api-key").read_text().strip()
        for ports in self.site.ports:
            self.wait("a first publish", self.accepts, ports[0], key)
        column = 1 if self.site.certificate else 0
        return {"key": key, "secret": secret,
                **self.addresses(self.site.ports[0][column], column)}


class Redis(Server):
    title = "Redis"
    protocol = "redis"
    caption = "syncs; fan-out is not stored"
    command = "redis-server"
    installation = "apt-get install redis-server"
    promise = ("syncs before it acknowledges in the publish loads (`XADD` with "
               "`appendfsync always`, no log rewriting). Its fan-out "
               "(`PUBLISH`) stores nothing. Its clients use RESP, not HTTP or "
               "WebSockets.")
    cluster_promise = ("Three nodes are a primary and two replicas; `WAIT 1` "
                       "promises that one has received a write, not synced it.")

    def is_replicated(self, port: int) -> bool:
        return ask(port, f"SET ready 1\r\nWAIT {self.count - 1} 100\r\n",
                   r":\d+\r") == f":{self.count - 1}\r"

    def is_rewritten(self, port: int) -> bool:
        """A new replica rewrites its log, and only then syncs each write."""
        info = ask(port, "INFO persistence\r\n", r"(?s)aof_enabled.*\r\n\r\n")
        return all(line in info for line in (
            "aof_enabled:1", "aof_rewrite_in_progress:0",
            "aof_rewrite_scheduled:0"))

    def start(self, websocket: bool) -> dict[str, str]:
        primary = self.site.ports[0][0]
        pem = self.site.certificate
        for node, ports in enumerate(self.site.ports):
            tls = ["--tls-port", ports[1], "--tls-cert-file", pem,
                   "--tls-key-file", pem, "--tls-auth-clients", "no"]
            self.spawn(node, "--bind", "127.0.0.1", "--port", ports[0],
                       "--dir", self.home(node), "--save", "",
                       "--appendonly", "yes", "--appendfsync", "always",
                       "--auto-aof-rewrite-percentage", 0,
                       "--maxclients", 15000, "--repl-diskless-sync", "no",
                       "--client-output-buffer-limit", "pubsub 0 0 0",
                       *(tls if pem else []),
                       *(["--replicaof", "127.0.0.1", primary] if node else []))
            self.wait("Redis", listens, ports[0])
        self.wait("the replicas", self.is_replicated, primary)
        for ports in self.site.ports:
            self.wait("the append-only file", self.is_rewritten, ports[0])
        return self.addresses(primary, 1 if pem else 0)


class Nats(Server):
    title = "NATS"
    protocol = "nats"
    caption = "stores without a sync"
    command = "nats-server"
    installation = "apt-get install nats-server"
    promise = ("acknowledges an event in a JetStream file stream without a "
               "sync. Subscribers use plain subscriptions over WebSockets, "
               "without credentials or resume. Publishers use the NATS "
               "protocol instead of HTTP.")
    cluster_promise = ("Three nodes hold three replicas, and publishers "
                       "connect to the leader.")

    def configuration(self, node: int) -> str:
        ports = self.site.ports[node]
        pem = self.site.certificate
        tls = f'tls {{ cert_file: "{pem}", key_file: "{pem}" }}'
        # The requests that create the stream do not use TLS.
        tcp_tls = f"{tls}\nallow_non_tls: true\n" if pem else ""
        routes = ", ".join(f'"nats://127.0.0.1:{each[2]}"'
                           for each in self.site.ports if each is not ports)
        cluster = (f"cluster {{ name: bench, listen: 127.0.0.1:{ports[2]}, "
                   f"routes: [{routes}] }}\n")
        return (f"server_name: n{node}\nlisten: 127.0.0.1:{ports[0]}\n"
                f'jetstream {{ store_dir: "{self.home(node)}" }}\n'
                f"websocket {{ listen: 127.0.0.1:{ports[1]}, "
                f"{tls if pem else 'no_tls: true'} }}\n"
                f"{tcp_tls}{cluster if routes else ''}")

    def request(self, node: int, subject: str, body: object) -> dict[str, Any]:
        """Returns nothing for an error, as the cluster may still be forming."""
        text = json.dumps(body)
        message = ask(self.site.ports[node][0],
                      'CONNECT {"verbose":false,"headers":true,'
                      '"no_responders":true}\r\nSUB reply 1\r\n'
                      f"PUB {subject} reply {len(text)}\r\n{text}\r\n",
                      r"MSG reply .*\r\n.*\r\n").partition("\n")[2]
        response: dict[str, Any] = (
            json.loads(message) if message.startswith("{") else {})
        return {} if "error" in response else response

    def has_leader(self) -> bool:
        return any("JetStream cluster metadata leader" in
                   self.log(node).read_text() for node in range(self.count))

    def stream_leader(self) -> str:
        info = self.request(0, "$JS.API.STREAM.INFO.events", {})
        return str(info.get("cluster", {}).get("leader", ""))

    def start(self, websocket: bool) -> dict[str, str]:
        for node, ports in enumerate(self.site.ports):
            path = self.home(node) / "nats.conf"
            path.write_text(self.configuration(node))
            self.spawn(node, "--config", path)
            self.wait("NATS", listens, ports[0])
        if self.count > 1:
            self.wait("an election", self.has_leader)
        self.wait("the stream", self.request, 0, "$JS.API.STREAM.CREATE.events",
                  {"name": "events", "subjects": ["room.*"], "storage": "file",
                   "num_replicas": self.count})
        leader = 0
        if self.count > 1:
            leader = int(self.wait("a leader", self.stream_leader)[1:])
        self.wait("a first publish", self.request, leader, "room.ready", 1)
        return self.addresses(self.site.ports[leader][int(websocket)], 1)


class Nchan(Server):
    title = "nchan"
    protocol = "nchan"
    caption = "stores in memory"
    command = "nginx"
    installation = "apt-get install nginx-light libnginx-mod-nchan"
    version_flag = "-v"
    promise = "keeps events in memory only, and checks no credentials."
    clusters = False
    MODULE = Path("/usr/lib/nginx/modules/ngx_nchan_module.so")

    @classmethod
    def find(cls) -> str | None:
        return super().find() if cls.MODULE.exists() else None

    @classmethod
    def version(cls, program: str) -> str:
        return "on nginx " + super().version(program)

    def configuration(self) -> str:
        home, pem = self.home(0), self.site.certificate
        user = pwd.getpwuid(os.getuid()).pw_name
        paths = "".join(f'{kind}_temp_path "{home}/{kind}";\n' for kind in (
            "client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        tls = (f'ssl_certificate "{pem}"; ssl_certificate_key "{pem}"; '
               "ssl_protocols TLSv1.3;")
        return f"""load_module {self.MODULE};
            user {user}; daemon off; worker_processes 1; pid "{home}/pid";
            events {{ worker_connections 15000; }}
            http {{
                {paths} access_log off; keepalive_requests 1000000000;
                nchan_shared_memory_size 1024M;
                server {{
                    listen 127.0.0.1:{self.site.ports[0][0]}
                        {"ssl; " + tls if pem else ";"}
                    nchan_channel_id $arg_id;
                    nchan_message_buffer_length 10000000;
                    location = /publish {{ nchan_publisher; }}
                    location = /subscribe {{
                        nchan_subscriber;
                        nchan_subscriber_first_message newest;
                    }}
                    location = /replay {{
                        nchan_subscriber;
                        nchan_subscriber_first_message oldest;
                    }}
                }}
            }}"""

    def start(self, websocket: bool) -> dict[str, str]:
        path = self.home(0) / "nginx.conf"
        path.write_text(self.configuration())
        self.spawn(0, "-c", path, "-e", "stderr")
        port = self.site.ports[0][0]
        self.wait("the worker", ask, port, "GET /publish HTTP/1.0\r\n\r\n",
                  "HTTP/")
        return self.addresses(port, 0)


class Centrifugo(Server):
    title = "Centrifugo"
    protocol = command = "centrifugo"
    caption = "stores in memory"
    installation = "go install github.com/centrifugal/centrifugo/v6@v6.9.1"
    optional = True
    version_flag = "version"
    promise = ("keeps history in memory, for recovery, and checks a JWT for "
               "each connection.")
    clusters = False

    @classmethod
    def version(cls, program: str) -> str:
        """After `go install`, the program reports 0.0.0, but Go has recorded
        the module's version in the file."""
        found = re.search(rb"mod\tgithub.com/centrifugal/centrifugo\S*\tv(\S+)",
                          Path(program).read_bytes())
        return found[1].decode() if found else super().version(program)

    def configuration(self, key: str, secret: str) -> dict[str, object]:
        """The large, pooled write buffer lets a burst leave in one write."""
        pem = str(self.site.certificate or "")
        stored = 100_000
        return {
            "http_server": {
                "address": "127.0.0.1", "port": self.site.ports[0][0],
                "tls": {"enabled": bool(pem), "cert_pem": pem, "key_pem": pem}},
            "http_api": {"key": key},
            "log": {"level": "error"},
            "usage_stats": {"disabled": True},
            "websocket": {"use_write_buffer_pool": True, "write_timeout": "10s",
                          "write_buffer_size": 65536, "read_buffer_size": 512},
            "client": {"token": {"hmac_secret_key": secret},
                       "recovery_max_publication_limit": stored},
            "channel": {"without_namespace": {
                "allow_subscribe_for_client": True, "allow_recovery": True,
                "allow_publish_for_client": True,
                "history_size": stored, "history_ttl": "600s"}}}

    def start(self, websocket: bool) -> dict[str, str]:
        key, secret = secrets.token_hex(), secrets.token_hex()
        path = self.home(0) / "config.json"
        path.write_text(json.dumps(self.configuration(key, secret)))
        self.spawn(0, "--config", path)
        return {"key": key, "secret": secret,
                **self.addresses(self.site.ports[0][0], 0)}


OTHERS: dict[str, type[Server]] = {"redis": Redis, "nats": Nats, "nchan": Nchan,
                                   "centrifugo": Centrifugo}
