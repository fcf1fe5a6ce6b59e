# SPDX-License-Identifier: Apache-2.0
"""A production cluster of three nodes with something to show on every page of
the console: users, traffic, a handler, sinks, a source and a second API.

clients/console_world.js runs this module. It prints one line of JSON that
describes the cluster. Then each line of standard input is a JSON array that
calls a method of World, and each gets one line with `result` or `error`."""
import contextlib
import hashlib
import hmac
import itertools
import json
import os
import signal
import sys
import threading
import time
import traceback

from lib import tap
from lib.auth import (MODES, Shown, Socket, b64, claims_of, everywhere,
                      private_file, stream)
from lib.backend import Backend, sink, status_of
from lib.cluster import Cluster, Member
from lib.control import Api, do, export
from lib.engine_nats import Nats
from lib.engine_program import Record
from lib.node import Node
from lib.stream import Closed
from lib.tap import until

# If a page took this for markup, it would contain an element #planted.
MARKUP = '<img id=planted src=x>"&amp;'
TOKEN_SECRET = os.urandom(32).hex()
TRAFFIC_PAUSE_S = 0.1
TRAFFIC_ROUNDS_MAX = 36000
TRAFFIC = ["/orders/eu/paid", "/chat/lobby", "/orders/eu/paid",
           "/orders/us/paid", "/chat/lobby", "/orders/eu/paid", "/chat/support"]


def token_of(user):
    text = ".".join(b64(json.dumps(part)) for part in (
        {"alg": "HS256"}, claims_of(sub=user, iss="shop")))
    mac = hmac.digest(TOKEN_SECRET.encode(), text.encode(), hashlib.sha256)
    return Shown(f"{text}.{b64(mac)}")


def moderate(request):
    """The onPublish handler of /chat, which drops spam."""
    return {"events": [event for event in request.json["events"]
                       if "spam" not in event["payload"]]}


def accept(request):
    request.server.take(request)
    return b"OK"


def drain(connection):
    """Reads in the background, and closes when the node does."""
    def run():
        connection.socket.settimeout(None)
        with contextlib.suppress(OSError, Closed), connection:
            if isinstance(connection, Socket):
                while connection.frame()[0] != 8:
                    pass
            else:
                while connection.fill():
                    connection.held = b""

    threading.Thread(target=run, daemon=True).start()
    return connection


class Production(Member):
    """A member that trusts the issuer of `keys`, a development node."""

    def __init__(self, secret, keys, namespaces):
        super().__init__(secret, config="", namespaces=namespaces)
        (self.path / "dev").symlink_to(keys.path / "dev")
        self.admin = True


class World:
    def __init__(self, engine):
        self.engine = engine
        self.broken = {"billing", "crm"}
        self.backends = {"moderator": Backend(moderate),
                         "billing": Backend(self.billing),
                         "crm": Backend(self.crm), "search": Backend(accept)}
        engine.create("stock")
        engine.write("stock", [Record(b"%d" % n, b"berlin") for n in range(9)])
        keys = Node().start()
        keys.stop()
        self.cluster = Cluster(make=Production, keys=keys,
                               namespaces=self.settings()).start()
        self.monitor_key = keys.issue("--monitor", "--id", "grafana")
        self.api = Api.make(self.cluster[0], name="Mobile app")
        do(self.cluster[0], "POST", self.api.keys, {"description": MARKUP})
        self.add_sinks()
        until(lambda: all(export(node) == export(self.cluster[0])
                          for node in self.cluster[1:]), "one configuration")
        self.connections = {}
        self.add_clients()
        self.events = self.add_events()
        self.flowing = True
        self.traffic = threading.Thread(target=self.flow, daemon=True)
        self.traffic.start()

    def settings(self):
        return f"""shards = 2
            auth {{ {everywhere(*MODES[:2])}
                oidc "shop" {{ issuer = shop
                    secret_files = ["{private_file(TOKEN_SECRET)}"]
                    publish = ["*"]; subscribe = ["*"] }} }}
            namespace "default" {{}}
            namespace "orders" {{}}
            namespace "prices" {{ keep = latest; update_interval = 2s }}
            namespace "chat" {{
                on_publish {{ url = "{self.backends['moderator'].url}"
                    timeout = 30s }} }}
            {self.engine.section()}
            namespace "stock" {{ source {{ engine = main; topic = stock
                channel = "/stock/{{key}}" }} }}"""

    def billing(self, request):
        if "billing" in self.broken and b"DOUBLOON" in request.body:
            return 422, f"Unknown currency DOUBLOON {MARKUP}".encode()
        return accept(request)

    def crm(self, request):
        if "crm" in self.broken:
            return 500, f"The database is read-only {MARKUP}".encode()
        return accept(request)

    def add_sinks(self):
        for name, channel, *settings in (
                ("billing", "/orders/*", "tries_max=2", "retry_min=50ms"),
                ("crm", "/orders/*", "retry_min=2s", "retry_max=4s"),
                ("search", "/chat/*")):
            sink(self.cluster[0], "add", name, "--channel", channel, "--to",
                 f"{self.backends[name].url}/hooks/{name}",
                 *(f"--set={setting}" for setting in settings))

    def add_clients(self):
        self.connect("ada", 0, {"orders": "/orders/*", "lobby": "/chat/lobby"})
        self.connect("grace", 1, {"eu": "/orders/eu/paid"})
        self.connect("linus", 2, {"chat": "/chat/*"})
        self.connect("margaret", 1, {"support": "/chat/support"})
        # A subscription's ID cannot contain markup, but it can be this long.
        self.connect(MARKUP, 0, {"w" * 128: "/chat/lobby"})
        drain(stream(self.cluster[1], token_of("barbara"),
                     "channel=/orders/us/paid"))
        drain(self.api.at(self.cluster[1]).socket().subscribe("s", "/chat/a"))
        self.connect("edsger", 1, {"orders": "/orders/*"})
        self.disconnect("edsger")
        with Socket(self.cluster[0], Shown("not-a-token")) as refused:
            tap.equal(refused.greeting["type"], "connection_error")

    def add_events(self):
        tap.equal(self.api.publish(), 200)
        delivered = self.publish("/orders/eu/paid", {"total": 12})
        until(lambda: self.deliveries("billing", delivered), "a delivery")
        events = {
            "delivered": delivered,
            "parked": [self.publish("/orders/us/paid", {
                "currency": "DOUBLOON", "note": MARKUP, "total": n})
                for n in range(3)]}
        until(lambda: self.parked("billing") == 3, "three parked events")
        return events

    def flow(self):
        channels = itertools.cycle(TRAFFIC)
        for n in range(TRAFFIC_ROUNDS_MAX):
            if not self.flowing:
                return
            # The nodes that live may refuse or wait while they miss the third.
            with contextlib.suppress(AssertionError, OSError, Closed):
                self.publish(next(channels), {"n": n}, n % 2)
            time.sleep(TRAFFIC_PAUSE_S)

    def describe(self):
        return {"nodes": [{"id": node.identity(), "admin": node.admin_url,
                           "url": node.url} for node in self.cluster],
                "adminKey": self.cluster[0].key(),
                "monitorKey": self.monitor_key,
                "api": {"id": self.api.id, "key": self.api.key},
                "events": self.events, "markup": MARKUP}

    # What a case can call

    def connect(self, user, node, subscriptions):
        who = token_of(user)
        socket = Socket(self.cluster[node], who)
        for name, channel in subscriptions.items():
            socket.send_message(type="subscribe", id=name, channel=channel,
                                authorization=who.pairs())
            while (reply := socket.reply())["type"] == "data":
                pass
            tap.equal(reply, {"type": "subscribe_success", "id": name})
        self.connections[user] = drain(socket)

    def connect_filtered(self, user, conditions):
        node = self.cluster[1]
        socket = node.websocket(node.issue("--subscribe=/*", "--id", user))
        socket.begin().try_subscribe("f", "/default/filtered",
                                     filter=conditions)
        socket.try_subscribe("i", "/prices/none", cursor=True)
        self.connections[user] = drain(socket)

    def connect_paced(self, user):
        """With more publishes than its key allows in a minute."""
        node = self.cluster[1]
        key = node.issue("--publish=*", "--id", user, "--bytes-per-second=1")
        socket = Socket(node, Shown(key), pace=True, window=True)
        for _ in range(2):
            socket.send_publish("p", "/default/paced", "1" * 600, key=key)
        self.connections[user] = socket

    def send_subscribe(self, user, channel):
        """On the user's connection, without a look at the response."""
        self.connections[user].send_message(
            type="subscribe", id="more", channel=channel,
            authorization=token_of(user).pairs())

    def disconnect(self, user):
        self.connections.pop(user).send_frame(8, b"\x03\xe8")

    def is_connected(self, user):
        return self.connections[user].socket.fileno() >= 0

    def publish(self, channel, event, node=0):
        """The event's identifier."""
        return self.cluster[node].publish(channel, event)[0]

    def issue(self, *words):
        return self.cluster[0].issue(*words)

    def repair(self, name):
        """From now on, the endpoint of that sink accepts everything."""
        self.broken.discard(name)

    def break_again(self, name):
        self.broken.add(name)

    def parked(self, name):
        return status_of(self.cluster[0], name).get("parked")

    def deliveries(self, name, identifier):
        return sum(item["identifier"] == identifier
                   for item in list(self.backends[name].taken))

    def kill(self):
        """Kills the third node, and waits until the others know it."""
        self.last_event = self.publish("/chat/lobby", {"text": "bye"})
        self.cluster[2].kill()
        self.cluster.await_belief(self.cluster[2], "died")

    def event_before_kill(self):
        """An event that the third node may have sent to its clients."""
        return self.last_event

    def end(self):
        self.flowing = False
        self.traffic.join()


def respond(**members):
    print(json.dumps(members), flush=True)


def serve(world):
    respond(result=world.describe())
    for line in sys.stdin:
        name, *arguments = json.loads(line)
        try:
            respond(result=getattr(world, name)(*arguments))
        except Exception:
            respond(error=traceback.format_exc())
    world.end()


def main():
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    with Nats(servers=1) as engine:
        try:
            serve(World(engine))
        finally:
            wrong = "".join(call() for call in tap.AT_END)
    sys.exit(wrong or 0)


if __name__ == "__main__":
    main()
