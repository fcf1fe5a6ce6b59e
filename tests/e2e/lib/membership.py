# SPDX-License-Identifier: Apache-2.0
"""An application whose authorizer admits users until they are removed."""
import functools
import json
import uuid

from lib import tap
from lib.auth import Shown, ask, everywhere, stream
from lib.backend import Backend
from lib.http import Http
from lib.timeouts import SETTLE_S

ROOM = "/default/room"


class Application(Backend):
    """A user's token is the name after "token-"."""

    def __init__(self):
        super().__init__(self.decide)
        self.removed = set()

    def decide(self, request):
        user = request.json["authorizationToken"].removeprefix("token-")
        moderates = (user == "moderator" and request.json["requestContext"][
            "operation"] == "EVENT_RECHECK")
        return {"isAuthorized": user not in self.removed, "ttlOverride": 3600,
                "handlerContext": {"sub": user},
                "recheck": ["*"] if moderates else []}

    def settings(self, *modes, more=""):
        return (f"auth {{ {everywhere('API_KEY', 'AWS_LAMBDA', *modes)}"
                f'lambda.url = "{self.url}"\n{more} }}\n'
                'namespace "default" {}\n')

    def former_member(self, *nodes):
        """A removed user, whom these nodes admit on a cached decision."""
        user = f"auth0|{uuid.uuid4().hex}"
        for _ in range(2):
            for node in nodes:
                tap.true(admits(node, user), "the user is admitted")
            self.removed.add(user)
        return user


@functools.cache
def connections(node, _user):
    """Each shard has its own cache, so a user stays with the same shards."""
    return [Http(node, timeout_s=SETTLE_S) for _ in range(2)]


def admits(node, user):
    statuses = {http.ask("GET", f"/event?channel={ROOM}",
                         [("authorization", f"token-{user}")]).status
                for http in connections(node, user)}
    tap.true(statuses <= {200, 401}, f"{statuses} are decisions")
    return 200 in statuses


def listen(node, user):
    events = stream(node, Shown(f"token-{user}"), f"channel={ROOM}")
    tap.equal(events.opening.status, 200)
    events.event()
    return events


def recheck(node, who=None, **members):
    return ask(node, who or Shown(node.key()), "POST", "/event/recheck",
               json.dumps(members))
