# SPDX-License-Identifier: Apache-2.0
"""An application that decides who may read its rooms, and its readers."""
import contextlib
import json
import threading
from socket import SHUT_RDWR

from lib import auth
from lib.auth import Shown, ask, outcome
from lib.backend import Backend
from lib.node import Node
from lib.stream import Closed
from lib.tap import case, equal, until
from lib.timeouts import HANG_S
from lib.websocket import PING, PONG, TEXT

ROOM = "/rooms/a"


class App(Backend):
    """Decides in onSubscribe or in an authorizer. While it is held, each
    decision is made at once, but its response needs a permit."""

    def __init__(self, rules="", hook="", rest="", authorizer=False):
        super().__init__(self.decide)
        self.authorizer, self.failing, self.permits = authorizer, False, None
        self.removed, self.decided = set(), []
        url = f'url = "{self.url}"; timeout = 60s\n{hook}'
        self.config = f"""{rest}
            namespace "default" {{}}
            namespace "rooms" {{ {rules}
                {"" if authorizer else f"on_subscribe {{ {url} }}"} }}
            auth {{ """ + (
            auth.everywhere("API_KEY", "AWS_LAMBDA") + f"lambda {{ {url} }} }}"
            if authorizer else auth.everywhere("API_KEY", "OPENID_CONNECT") +
            f"""oidc "o" {{ issuer = "{auth.ISSUER}"
                            jwks = "{auth.jwks_file()}"
                            client_id = ".*"
                            publish = ["*"]; subscribe = ["*"] }} }}""")
        self.node, self.tokens, self.denial = None, {}, {"error": "no member"}

    def start(self):
        self.node = Node(self.config).start()
        return self, self.node

    def decide(self, request):
        body, permits = request.json, self.permits
        if self.authorizer:
            token = body["authorizationToken"]
            user = self.tokens.get(token, token)
            channel = body["requestContext"].get("channel")
        else:
            user = body["identity"]["sub"]
            channel = body["info"]["channel"]["path"]
        allowed = (user, channel) not in self.removed
        self.decided.append((user, channel))
        if permits:
            permits.acquire(timeout=HANG_S)
        if self.failing:
            return 500, {}
        if not self.authorizer:
            return None if allowed else self.denial
        return {"isAuthorized": allowed, "ttlOverride": 3600,
                "handlerContext": {"sub": user} if allowed else {}}

    def user(self, name, *more, **claims):
        return Shown(name if self.authorizer else auth.jwt(sub=name, **claims),
                     *more)

    def recheck(self, **scope):
        equal(ask(self.node, Shown(self.node.key()), "POST", "/event/recheck",
                  json.dumps(scope)).status, 200)

    def remove(self, user, channel=ROOM):
        self.removed.add((user, channel))
        self.recheck(user=user, channel=channel)

    @contextlib.contextmanager
    def held(self):
        permits = self.permits = threading.Semaphore(0)
        self.decided.clear()
        yield permits
        self.permits = None
        permits.release(1000)

    def asked(self, count):
        until(lambda: len(self.decided) >= count, f"{count} questions")

    def gauge(self, name, value):
        until(lambda: self.node.metric(name) == value, f"{name} is {value}")


class Ponging(auth.Socket):
    """Responds to pings while it is read."""

    def frame(self):
        while (frame := super().frame())[0] == PING:
            self.send_frame(PONG, frame[1])
        return frame


class Reader(Ponging):
    def __init__(self, node, who, channel=ROOM, name="s", **more):
        super().__init__(node, who)
        self.outcome = outcome(self.do(who, "subscribe", channel, name, **more))

    def gets(self, *expected):
        """Events, and the types of other messages."""
        messages = [self.reply() for _ in expected]
        equal([json.loads(m["event"]) if m["type"] == "data" else m["type"]
               for m in messages], list(expected))


class Responsive(Ponging):
    """A thread reads it all the time, and adds its events to `events`. With a
    `channel`, it subscribes first."""

    def __init__(self, node, who, channel=None):
        super().__init__(node, who)
        self.events = []
        if channel:
            self.listen(who, channel)
        threading.Thread(target=self.respond, daemon=True).start()

    def respond(self):
        with contextlib.suppress(Closed, OSError):
            while True:
                opcode, payload = self.frame()
                if opcode == TEXT and "event" in (m := json.loads(payload)):
                    self.events.append(json.loads(m["event"]))

    def close(self):
        """A plain close would wait for the thread's read."""
        with contextlib.suppress(OSError):
            self.socket.shutdown(SHUT_RDWR)
        super().close()


def both(function):
    for name, authorizer in ("onSubscribe", False), ("authorizer", True):
        def run(authorizer=authorizer):
            function(authorizer)
        run.__name__ = f"{name}:_{function.__name__}"
        case(run)
