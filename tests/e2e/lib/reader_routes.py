# SPDX-License-Identifier: Apache-2.0
"""Sends a Request of lib.reader_model on its route, and records the responses
as that model's messages."""
import json
import urllib.parse
import uuid

from lib import reader_model as model
from lib.http import Http, request
from lib.sse import EventStream
from lib.stream import Closed
from lib.tap import equal, true
from lib.websocket import CLOSE, TEXT, WebSocket

NOT_BEFORE = "x-not-before"  # onSubscribe returns the value of this header
PLAIN = ("filter", "intervalMs", "presence", "progress", "live", "batch",
         "shallow", "confirm", "raw", "name", "cursors", "failover", "avoid",
         "limit", "wait")


class Reader:
    """`world` has the node, its key, and the cursor and time of each round."""

    def __init__(self, world, wish):
        self.world, self.request = world, wish
        self.got = []  # the model's messages
        self.cursors = []  # (cursor, the number of messages before it)
        self.progress = None  # the number of messages before the last one
        self.refusal = self.connection = None
        self.is_open = self.lacks_members = False

    @property
    def cursor(self):
        return self.cursors[-1][0] if self.cursors else None

    def start(self):
        kind, value = self.request.start
        if kind in ("after", "before"):
            value = self.world.cursors[value]
        elif kind == "since":
            value = self.world.times[value]
        return {kind: value} if kind else {}

    def options(self):
        default = model.Request(None, None, None)
        options = {name: getattr(self.request, name) for name in PLAIN
                   if getattr(self.request, name) is not getattr(default, name)}
        return options | ({"until": "end"} if self.request.until else {})

    def fields(self):
        fields = {"x-api-key": self.world.key}
        if self.request.notBefore:
            fields[NOT_BEFORE] = self.world.times[self.request.notBefore]
        return fields

    def query(self, start):
        return urllib.parse.urlencode(
            [("channel", pattern) for pattern in self.request.patterns] +
            [(name, value if isinstance(value, str) else json.dumps(value))
             for name, value in (start | self.options()).items()])

    def note(self, cursor):
        equal(cursor is not None, self.request.has_cursors, "having a cursor")
        if cursor:
            self.cursors.append((cursor, len(self.got)))

    def add_event(self, body, channel, end):
        event = self.world.log[body["n"]]
        equal((body, channel or event.channel), (event.body, event.channel))
        self.got.append(("event", event.number, end))

    def add(self, kind, data):
        """Records a message that has the same form on each route."""
        if kind == "events":
            true(self.request.batch, "a batch came without the option")
            for body in data["events"]:
                self.add_event(body, data["channel"],
                               body is data["events"][-1] and "end" in data)
        elif kind == "data":
            true(not self.request.batch, "an event came outside of a batch")
            self.add_event(data["event"], data.get("channel"), "end" in data)
        elif kind == "gap":
            self.got.append(("gap", data["reason"], data.get("missed")))
        elif kind == "progress":
            self.progress = len(self.got)
        elif kind == "presence":
            true(self.request.watches, "presence came without a watch")
            return
        else:
            equal(data.get("reason"), "finished" if kind == "end" else None,
                  f"the reason in {kind} {data}")
            self.got.append((kind,))
        if kind != "live" or self.request.has_cursors:
            self.note(data.get("to") or data.get("cursor"))

    def read(self, wanted):
        """Reads until it has as many messages, not counting gaps."""
        def count(messages):
            return sum(message[0] != "gap" for message in messages)

        while self.is_open and ("end",) not in self.got and (
                count(self.got) < count(wanted)
                or wanted and wanted[-1][0] == "gap"
                and [m[0] for m in self.got[-1:]] != ["gap"]):
            self.read_one()

    def read_rest(self):
        """Reads until the stopping node closes the connection."""
        while self.is_open:
            self.read_one()

    def close(self):
        self.is_open = False
        if self.connection:
            self.connection.close()


class Subscription(Reader):
    name = None

    def open(self):
        self.name = self.name or (str(uuid.uuid4()) if self.request.resume
                                  else "s")
        start = {"after": self.cursor} if self.cursor else self.start()
        if start and "cursor" not in start:
            start = {"replay": start}
        self.connection = WebSocket(self.world.node, self.world.key)
        self.connection.send_message(
            type="subscribe", id=self.name, channel=self.request.patterns[0],
            authorization=self.fields(), **start, **self.options())

    def confirm(self):
        r, first = self.request, self.connection.reply()
        if first["type"] == "subscribe_error":
            self.refusal = first["errors"][0]
            return
        self.is_open = True
        equal(first["type"], "subscribe_success", "the first message")
        equal((first.get("filter"), first.get("intervalMs"),
               "presence" in first),
              (r.filter and True, r.intervalMs or None, r.watches),
              "filter, intervalMs and presence in subscribe_success")
        self.note(first.get("cursor"))

    def read_one(self):
        opcode, payload = self.connection.frame()
        if opcode == CLOSE:
            self.close()
        elif opcode == TEXT and (data := json.loads(payload))["type"] != "ka":
            equal(data["id"], self.name)
            if data["type"] == "data":
                data["event"] = json.loads(data["event"])
            true(data["type"] != "progress" or self.request.may_get_progress,
                 "progress came without the option")
            self.add(data["type"], data)


class Lines(EventStream):
    def line(self):
        """The empty data of `weir/cursor` has no colon."""
        line = super().line()
        return "data:" if line == "data" else line


class Stream(Reader):
    def open(self):
        fields = self.fields()
        if self.cursor:
            fields["Last-Event-ID"] = self.cursor
        self.connection = Lines(
            self.world.node, f"/event/stream?{self.query(self.start())}",
            fields.items())

    def confirm(self):
        opening = self.connection.opening
        if opening.status != 200:
            self.refusal = opening.json()["errors"][0]
            return
        self.is_open = True
        first = self.connection.event()
        true(self.is_cursor(first), f"{first.fields} precedes the first cursor")
        self.note(first.field("id"))
        self.lacks_members = self.request.watches

    def is_cursor(self, message):
        return (message.field("event"), message.field("data")) == (
            ("weir/cursor", "") if self.request.cursors else (None, None))

    def read_one(self):
        try:
            message = self.connection.event()
        except Closed:
            self.close()
            true(not self.lacks_members or ("end",) in self.got,
                 "the watcher got no members")
            return
        r, kind = self.request, message.field("event")
        cursor = {"cursor": message.field("id")}
        if self.is_cursor(message):
            self.add("progress", cursor)
        elif message.field("data") is None:
            true(message.field("retry"), f"a message is {message.fields}")
        elif r.raw and kind not in ("gap", "live", "end", "presence"):
            body = json.loads(message.field("data"))
            event = self.world.log[body["n"]]
            equal(kind, event.channel if r.name == "channel" else r.name)
            # A raw event cannot show its end mark.
            self.add("data", cursor | {"event": body}
                     | ({"end": True} if event.end else {}))
        else:
            self.lacks_members &= kind != "presence"
            self.add(kind or "data", cursor | json.loads(message.field("data")))


class History(Reader):
    """Follows `next`. With `wait`, its first request can outlast a round."""
    is_asking, first_page = False, None

    def open(self, start=None):
        self.connection = Http(self.world.node)
        self.ask(start or self.start())

    def ask(self, start):
        self.connection.send(request("GET", f"/event?{self.query(start)}",
                                     self.fields().items()))
        self.is_asking = True

    def confirm(self):
        self.is_open = True
        if model.is_refused(self.request):
            self.page()

    def page(self):
        response = self.connection.answer()
        self.is_asking, page = False, response.json()
        if response.status != 200:
            self.refusal = page["errors"][0]
            self.close()
            return {}
        if "gap" in page:
            self.got.append(("gap", page["gap"]["reason"],
                             page["gap"].get("missed")))
        before = len(self.got)
        for item in page["events"]:
            self.add("data", item)
        for item in page.get("batches", []):
            self.add("events", item)
        limit = self.request.limit or model.PAGE_EVENTS
        true(len(self.got) - before <= limit, "a page is too long")
        if page.get("end"):
            self.got.append(("end",))
        self.note(page["next"])
        self.first_page = self.first_page or page
        if page.get("end") or self.request.start[0] == "before":
            self.close()
        return page

    def read(self, wanted):
        if self.request.wait:
            super().read(wanted)
            return
        while self.is_open and self.read_one().get("more"):
            pass

    def read_one(self):
        if not self.is_asking:
            self.ask({"after": self.cursor})
        return self.page()

    def read_rest(self):
        self.close()


READERS = {model.WEBSOCKET: Subscription, model.STREAM: Stream,
           model.HISTORY: History}
