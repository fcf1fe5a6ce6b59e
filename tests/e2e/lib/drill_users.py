# SPDX-License-Identifier: Apache-2.0
"""The users of the drill, and the record of how each one was served.

Publishers, of which all but weir.js go through HAProxy and never retry:

    http        posts with an API key
    handler     posts to a namespace with an onPublish handler
    authorizer  posts with a new token each time
    engine      posts to a namespace whose events go through NATS
    weir.js     publishes on one lasting WebSocket
    login       a new weir.js client each time, with the provider's token

Readers:

    listener    weir.js, on a connection that sends nothing
    amplify     aws-amplify, through HAProxy
    stream      an EventSource, through HAProxy
    sink        a webhook
    source      weir.js, which reads what "engine" publishes"""
import collections
import dataclasses
import json
import math
import subprocess
import time

from lib import tap
from lib.backend import E2E
from lib.output import Output
from lib.packages import npm_environment

PUBLISHERS = {"http": "default", "weir.js": "default", "login": "default",
              "authorizer": "default", "handler": "handled", "engine": "orders"}
# The publisher by whose events a reader is timed. The reader must receive all
# events of that publisher's namespace.
READERS = {"listener": "http", "amplify": "http", "stream": "http",
           "sink": "http", "source": "engine"}
USERS = [*PUBLISHERS, *READERS]


@dataclasses.dataclass
class Attempt:
    """One publish, or one event's way from its publisher to a reader."""
    begin: float
    end: float = math.inf
    error: str = ""


class Users:
    def __init__(self, settings, ca_file, delivered):
        """`delivered` has the time at which the sink got each event."""
        self.publishes = {user: {} for user in PUBLISHERS}
        self.received = collections.defaultdict(dict, sink=delivered)
        self.moves = collections.defaultdict(list)  # each reader's times
        self.ready, self.broken, self.parsed = set(), [], 0
        self.process = subprocess.Popen(
            ["node", "--no-warnings", E2E / "clients/drill_users.js",
             json.dumps(settings)], bufsize=0,
            env=npm_environment() | {"NODE_EXTRA_CA_CERTS": str(ca_file)},
            stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.output = Output(self.process.stdout)
        tap.AT_END.insert(0, self.end)
        tap.until_equal(lambda: self.update().ready, set(READERS) - {"sink"},
                        "the set of readers that have subscribed")

    def end(self):
        self.process.kill()
        self.process.wait()
        return ""

    def start_publishing(self):
        self.process.stdin.write(b"\n")

    stop_publishing = start_publishing

    def update(self):
        tap.equal(self.process.poll(), None, "the status of drill_users.js")
        text = self.output.text
        for line in text[self.parsed:].splitlines():
            at, user, what, event, detail = json.loads(line)
            if what == "ready":
                self.ready.add(user)
            elif what == "broken":
                self.broken.append(f"{user}: {detail}")
            elif what == "moved":
                self.moves[user].append(at)
            elif what == "received":
                self.received[user].setdefault(event, at)
            elif what == "sent":
                self.publishes[user][event] = Attempt(at)
            else:
                self.publishes[user][event].end = at
                self.publishes[user][event].error = detail
        self.parsed = len(text)
        return self

    def acknowledged(self, *publishers):
        return {event: publish for user in publishers
                for event, publish in self.publishes[user].items()
                if publish.end < math.inf and not publish.error}

    def acknowledged_in(self, namespace):
        return set(self.acknowledged(
            *(user for user in PUBLISHERS if PUBLISHERS[user] == namespace)))

    def attempts(self, user):
        if user in PUBLISHERS:
            return list(self.publishes[user].values())
        return [Attempt(publish.begin, self.received[user].get(event, math.inf))
                for event, publish in self.acknowledged(READERS[user]).items()]

    def unserved_since(self, moment):
        """The users who have had no success that began after that."""
        self.update()
        return [user for user in USERS if not any(
            moment < attempt.begin and attempt.end < math.inf
            and not attempt.error for attempt in self.attempts(user))]

    def await_served(self):
        now = time.monotonic()
        tap.until_equal(lambda: self.unserved_since(now), [],
                        "the list of users who are not served")

    def outstanding(self):
        """For each user, the publishes without a response, or the acknowledged
        events that have not arrived."""
        self.update()
        events = {user: {event for event, publish in publishes.items()
                         if publish.end == math.inf}
                  for user, publishes in self.publishes.items()}
        events |= {reader: self.acknowledged_in(PUBLISHERS[publisher])
                   - set(self.received[reader])
                   for reader, publisher in READERS.items()}
        return {user: sorted(left) for user, left in events.items() if left}
