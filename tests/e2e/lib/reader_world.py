# SPDX-License-Identifier: Apache-2.0
"""A cluster whose channels have expired, erased and pending events, and the
same events as a log for lib.reader_model."""
import datetime
import json

from lib import tap
from lib.backend import Backend
from lib.cluster import Cluster
from lib.gate import GATED_TEXT, gate
from lib.http import Http, encode, request
from lib.node import await_next_millisecond, raise_descriptors, weir
from lib.reader_model import ERASED, EXPIRED, RETAINED, Event
from lib.reader_routes import NOT_BEFORE

# The rounds of publishes. Readers start while PENDING waits for its copies.
# Those that resume miss PENDING and AWAY.
OLDEST, EARLY, RECENT, PENDING, AWAY, LIVE = range(6)
EVENTS_MAX = 9

BODIES = {
    "m": {"kind": "m", "tags": ["x", "red"], "data": {"region": "eu"}},
    "d": {"kind": "m", "tags": "red", "data.region": "eu"},
    "o": {"kind": "o", "tags": ["x"], "data": {"region": "us"}},
    "z": {"kind": "z", "tags": ["red"], "data": {"region": "eu"}},
}

# A word is an event: a key of BODIES, then "!" if it is erased, and "$" if it
# ends a stream. It goes to the channel "a", unless it begins with "CHANNEL:".
# A key of RUNS is a run of events that match no filter.
CHANNELS = {
    "/events/whole": ("m", "o b:m", "d b/c:m o m b:o o", "m", "", "o b:m z$"),
    "/events/expired": ("m m", "o m o m", "o b:m m! o b/c:d d o o o",
                        "b:m", "o m", "o b:m z$"),
    "/events/erased": ("m!", "o! m o", "b:m d o m!", "o", "", "m z$"),
    "/events/ended": ("m o", "m m o o", "o m o o o d o$", "", "", "z$"),
    "/events/second": ("m", "o$ m o", "o o m o o o", "z$", "", "m z$"),
    "/events/gone": ("m!", "o!", "m!$", "", "", "z$"),
    "/events/empty": ("", "", "", "m", "", "z$"),
    "/large/far": ("m", "d m", "large", "m", "", "m many m z$"),
    "/values/board": ("m e:m f:m", "o b/c:m", "b:m b:o d f:o$", "m", "b:m",
                      "o b:o b/c:o e:o$"),
}
RUNS = {
    "large": [BODIES["o"] | {"fill": "x" * 200000}] * 85,  # over 16 MB
    "many": [BODIES["o"]] * 600,
}


def configuration(url, events_max):
    common = f"""copies = 3; presence = true
                 on_subscribe {{ url = "{url}"; timeout = 60s }}"""
    return f"""shards = 2
        websocket {{ keepalive = 2s; subscribe_pause = 0 }}
        namespace "default" {{}}
        namespace "events" {{ events_max = {events_max}; {common} }}
        namespace "large" {{ {common} }}
        namespace "values" {{ keep = latest; {common} }}"""


def on_subscribe(call):
    return {"notBefore": call.json["request"]["headers"].get(NOT_BEFORE)}


class World:
    """`cursors` and `times` have the moment before each round."""

    def __init__(self):
        raise_descriptors()
        self.backend = Backend(on_subscribe)
        self.cluster = Cluster(
            3, config="quorum_timeout = 10min",
            namespaces=configuration(self.backend.url, EVENTS_MAX))
        self.node, self.peer, self.third = self.cluster
        self.held = gate(self.third, "write")
        self.node.write_config()
        for node in self.peer, self.third:
            node.copy_keys(self.node)
        self.cluster.start()
        self.key = self.node.key()
        self.log, self.cursors, self.times = [], [], []
        for number in OLDEST, EARLY, RECENT:
            self.publish(number)
        self.hold_pending()
        self.expire()

    def begin_round(self, number):
        """Yields the events of each word, and adds them to the log."""
        self.cursors.append(self.node.page("/default/probe", "last=0")["next"])
        await_next_millisecond()
        self.times.append(datetime.datetime.now(datetime.timezone.utc)
                          .isoformat(timespec="milliseconds"))
        for base, rounds in CHANNELS.items():
            for word in rounds[number].split():
                channel, _, word = word.rpartition(":")
                state = ERASED if "!" in word else RETAINED
                events = [
                    Event(n, number, f"{base}/{channel or 'a'}",
                          body | {"n": n}, "$" in word, state)
                    for n, body in enumerate(
                        RUNS.get(word) or [BODIES[word[0]]], len(self.log))]
                self.log += events
                yield events

    def publish(self, number):
        for events in self.begin_round(number):
            first = events[0]
            names = self.node.publish(first.channel, *(e.body for e in events),
                                      end=first.end)
            if first.state == ERASED:
                self.node.call("DELETE", f"/event?channel={first.channel}"
                                         f"&identifier={names[0]}")
        self.settle()

    def settle(self):
        """This request passes through each shard, behind its events."""
        self.node.call("GET", "/connections?limit=1")

    def expire(self):
        """A pending event counts toward events_max."""
        for event in self.log:
            newer = [e for e in self.log[event.number + 1:]
                     if e.channel == event.channel]
            if (event.channel.startswith("/events/")
                    and len(newer) >= EVENTS_MAX):
                event.state = EXPIRED

    def hold_pending(self):
        """The third node never stores this round, and stays down."""
        self.held.touch()
        self.publishers = []
        for event, in self.begin_round(PENDING):
            event.body["gate"] = GATED_TEXT
            self.publishers.append(Http(self.node))
            self.publishers[-1].send(request(
                "POST", "/event", [("x-api-key", self.key)],
                encode({"channel": event.channel, "end": event.end,
                        "events": [json.dumps(event.body)]})))
        tap.until(lambda: self.stored() == len(self.publishers),
                  "the pending events are stored")
        self.third.kill()
        self.held.unlink()

    def stored(self):
        return weir("log", self.node.data, "--events", "--content").count(
            GATED_TEXT)

    def release_pending(self):
        """The window grows first, so that no more events expire."""
        for node in self.cluster:
            node.namespaces = configuration(self.backend.url, 1000)
        for node in self.node, self.peer:
            node.reload()
        self.third.start()
        for event in self.rounds(PENDING):
            tap.until(lambda e=event: self.node.history(e.channel, "last=1")
                      == [e.body], "a pending event is visible")
        self.cluster.await_links()
        self.settle()

    def rounds(self, *numbers):
        return [event for event in self.log if event.round in numbers]
