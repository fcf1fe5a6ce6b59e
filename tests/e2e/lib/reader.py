# SPDX-License-Identifier: Apache-2.0
"""One subscription on a WebSocket, with the events and gaps that it has got."""
import collections
import json

from lib import tap
from lib.timeouts import SETTLE_S
from lib.websocket import WebSocket

# `at` is the number of events that came before the gap.
Gap = collections.namedtuple("Gap", "reason missed at")


class Reader(WebSocket):
    """`members` are added to the subscribe message, and `first` is the
    response to it. A small receive `window` makes the reader slow."""

    def __init__(self, node, channel, name="s", key=None, window=None,
                 **members):
        super().__init__(node, key or node.key(), timeout_s=SETTLE_S,
                         window=window)
        self.first = self.try_subscribe(name, channel, **members)
        self.cursor = self.first.get("cursor")
        self.events = []
        self.gaps = []
        self.gap_messages = []
        # A wildcard's reader may pass other channels' events before a gap.
        self.gaps_begin_at_cursor = not channel.endswith("*")

    def accepted(self):
        tap.equal(self.first["type"], "subscribe_success", str(self.first))
        return self

    @property
    def numbers(self):
        """The numbers of events that lib.client.numbered() has made."""
        return [event["n"] for event in self.events]

    def read_one(self):
        """Records the next message, which must be an event or a gap."""
        message = self.reply()
        if message["type"] == "gap":
            if self.gaps_begin_at_cursor:
                tap.equal(message["from"], self.cursor, "the start of the gap")
            self.gap_messages.append(message)
            self.gaps.append(Gap(message["reason"], message.get("missed"),
                                 len(self.events)))
            self.cursor = message["to"]
        else:
            tap.equal(message["type"], "data", str(message)[:200])
            self.events.append(json.loads(message["event"]))
            if self.cursor is not None:
                self.cursor = message["cursor"]

    def read(self, count):
        """Reads until it has `count` events in all."""
        while len(self.events) < count:
            self.read_one()
        return self

    def read_to(self, number):
        """Reads until the last event has this number."""
        while not self.events or self.events[-1]["n"] != number:
            self.read_one()
        return self

    def gets(self, *wanted):
        """The next messages are these: events, or other types with their
        reasons, such as "gap erased". A stream's last event is followed by "!".
        Returns the last message, and records nothing."""
        got = []
        while len(got) < len(wanted):
            m = self.reply()
            if m["type"] == "data":
                got.append(json.loads(m["event"]))
            elif m["type"] == "events":
                got += m["events"]
            else:
                got.append(f'{m["type"]} {m.get("reason", "")}'.strip())
            got += ["!"] if m.get("end") else []
        tap.equal(got, list(wanted))
        return m
