# SPDX-License-Identifier: Apache-2.0
"""What one row of the drill runs: three nodes with their backends, NATS,
HAProxy, Prometheus and the users. It needs network.enter().

The nodes have the default timeouts. One of them, the victim, runs the sink and
has every lasting connection of the users."""
import contextlib
import shutil
import socket
import time

from lib import network, proxies, small_disk, tap
from lib.auth import everywhere, jwt, signer
from lib.backend import Backend, file_of, status_of
from lib.cluster import Cluster
from lib.drill_users import Users
from lib.engine_nats import Nats
from lib.node import directory
from lib.pki import Authority
from lib.prometheus import Prometheus

SWITCH = "10.77.1.1"  # where the nodes reach this process
VOLUME_MB = 4096
LOGIN_S = 7 * 86400  # a token outlasts every wrong clock
LOGIN = {"user": "weir", "pass": "right"}
SETTINGS = """shards = 1
tls {{ listen = {node.host}:8443
       certificate = "{node.path}/cert.pem"; key = "{node.path}/key.pem" }}
proxies.trusted = [10.77.0.0/16]
auth {{ {modes}
    lambda {{ url = "{authorizer.url}"; token = "^t-" }}
    oidc "company" {{ issuer = company; jwks = "{provider.url}"
        client_id = ".*"; publish = ["*"]; subscribe = ["*"]
                      jwks_refresh = 5s }} }}
{engine}
namespace "default" {{ }}
namespace "burst" {{ age_max = 30s }}
namespace "bulk" {{ }}
namespace "handled" {{ on_publish.url = "{handler.url}" }}
namespace "orders" {{
    source {{ engine = main; topic = orders; publish = true; partitions = 1 }}
}}
sink "hook" {{ channels = ["/default/*"]; url = "{sink.url}" }}
"""


class DrillNode(network.Wired):
    """Its volume is in memory, so other tests' writes do not slow it down."""

    def __init__(self, secret, **options):
        super().__init__(secret, **options)
        self.volume = self.path / "volume"
        small_disk.mount(self.volume, VOLUME_MB)
        self.in_network = self.before

    @property
    def data(self):
        return self.volume / "data"

    def run_with(self, words):
        self.before = [*self.in_network, *words]


class World:
    """`prepare(world)` can change the nodes before they start."""

    def __init__(self, prepare=None):
        haproxy = shutil.which("haproxy", path=proxies.SEARCH)
        if not haproxy:
            raise tap.Skip("HAProxy is not installed")
        self.cluster = Cluster(make=DrillNode,
                               config="when_isolated = disconnect")
        self.authority = Authority()
        self.delivered = {}  # when the webhook got each event
        self.disturbed = []  # the times from which a publish may fail briefly
        self.all_alike_until = 0  # before this time, no node was better
        self.has_returned = False  # a node is back after a fault or a stop
        self.restarting = None  # a node that the operator does not ask
        self.start_backends()
        self.start_nodes(prepare)
        self.prometheus = Prometheus(self.cluster)
        self.control = directory() / "control"
        self.proxy = proxies.Proxy(haproxy, self.haproxy_words, self.cluster)
        self.connect_users()
        tap.until(lambda: len(self.prometheus.query("up == 1")) == 3,
                  "Prometheus has scraped every node")
        self.users.await_served()

    def start_backends(self):
        keys = {"keys": [signer()]}
        self.backends = {name: Backend(answer, SWITCH) for name, answer in {
            "handler": lambda request: {"events": request.json["events"]},
            "authorizer": lambda _: {"isAuthorized": True},
            "provider": lambda _: keys,
            "sink": self.take_events}.items()}
        self.engine = Nats(servers=1, login=dict(LOGIN))
        self.engine.config = {"listen": f"0.0.0.0:{self.engine.ports[0]}"}
        stack = contextlib.ExitStack()
        tap.AT_END.append(stack.close)
        stack.enter_context(self.engine)

    def take_events(self, request):
        for item in request.json["events"]:
            self.delivered.setdefault(item["event"], time.monotonic())

    def install_certificate(self, node, **options):
        files = self.authority.issue("node", node.host, **options)
        for file, name in zip(files, ("cert.pem", "key.pem")):
            shutil.copy(file, node.path / name)

    def start_nodes(self, prepare):
        self.cluster[0].write_config()
        for node in self.cluster[1:]:
            node.copy_keys(self.cluster[0])
        for node in self.cluster:
            self.install_certificate(node)
            node.namespaces = SETTINGS.format(
                node=node, **self.backends,
                modes=everywhere("API_KEY", "AWS_LAMBDA", "OPENID_CONNECT"),
                engine=self.engine.section().replace("127.0.0.1", SWITCH))
        if prepare:
            prepare(self)
        self.cluster.start()
        self.victim = tap.until(self.sink_runner, "a node runs the sink")
        self.others = [node for node in self.cluster if node is not self.victim]
        self.healthy_ids = {node.identity() for node in self.others}

    def sink_runner(self):
        runner = status_of(self.cluster[0], "hook").get("node")
        return next((n for n in self.cluster if n.identity() == runner), None)

    def haproxy_words(self, *arguments):
        """Debian's own `global` section has such a socket too."""
        return ["-f", file_of(f"global\n stats socket {self.control} "
                              "level admin\n nbthread 1\n"),
                *proxies.haproxy(*arguments)]

    def set_others(self, state):
        for node in self.others:
            server = f"weir/weir{self.cluster.nodes.index(node) + 1}"
            with socket.socket(socket.AF_UNIX) as control:
                control.connect(str(self.control))
                control.sendall(f"set server {server} state {state}\n".encode())
                tap.equal(control.recv(1000).strip(), b"", "HAProxy's response")

    def connect_users(self):
        first = self.cluster[0]
        self.set_others("drain")
        self.users = Users(
            {"proxy": f"https://localhost:{self.proxy.tls_port}",
             "nodes": [f"https://{node.host}:{node.tls_port}"
                       for node in (self.victim, *self.others)],
             "key": first.key(), "readKey": first.issue("--subscribe", "*"),
             "jwt": jwt(iss="company", exp=int(time.time()) + LOGIN_S)},
            file_of((first.path / "dev/ca.pem").read_text() +
                    self.authority.file.read_text()),
            self.delivered)
        self.set_others("ready")
        # HAProxy prefers the node with the fewest connections. Two for each of
        # the others give the victim its share of the requests.
        self.ballast = [self.proxy.stream("channel=/burst/quiet")
                        for _ in range(4)]
        self.users.start_publishing()
