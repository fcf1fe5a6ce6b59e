# SPDX-License-Identifier: Apache-2.0
"""Probes for the JSON that clients get over HTTP, WebSocket and SSE."""
import json
import time
import urllib.parse

from lib import tap
from lib.sse import EventStream
from lib.timeouts import SETTLE_S
from lib.websocket import WebSocket

PRESENCE = {"id": "ann", "info": 1}


def connect(r, key=None):
    return WebSocket(r.node, key or r.node.key(), timeout_s=SETTLE_S)


def receive(r, ws, *types):
    """Record frames until one of each type has arrived."""
    missing = set(types)
    deadline = time.monotonic() + SETTLE_S  # keepalives prevent a timeout
    while missing:
        tap.true(time.monotonic() < deadline, f"frames of {missing}")
        frame = ws.message()
        r.members(f"WebSocket {frame['type']}", frame)
        tap.true(frame["type"] in types or "errors" not in frame, f"{frame}")
        missing.discard(frame["type"])
    return frame


def send(ws, kind, name, **members):
    ws.send_message(type=kind, id=name, authorization=ws.authorization(),
                    **members)


def stream(r, query):
    return EventStream(r.node, f"/event/stream?{query}",
                       [("x-api-key", r.node.key())], timeout_s=SETTLE_S)


def read_stream(r, source, kind):
    """Record messages until one of that type has arrived."""
    deadline = time.monotonic() + SETTLE_S
    while True:
        tap.true(time.monotonic() < deadline, f"a message of type {kind}")
        message = source.event()
        if message.field("data"):
            name = message.field("event") or "message"
            r.members(f"SSE {name}", json.loads(message.field("data")))
            if name == kind:
                return


def http(r):
    r.publish("/default/a", "1", "2")
    r.http("GET", "/event?channel=/default/a&limit=1")
    r.http("POST", "/event/token", {"seconds": 60})
    r.http("POST", "/event", {"channel": "?", "events": ["1"]}, status=400)


def websocket(r):
    with connect(r) as ws:
        ws.send_message(type="connection_init")
        receive(r, ws, "connection_ack", "ka")
        send(ws, "subscribe", "s", channel="/default/ws", cursor=True)
        receive(r, ws, "subscribe_success")
        send(ws, "publish", "p", channel="/default/ws", events=["1"])
        receive(r, ws, "publish_success", "data")
        ws.send_message(type="unsubscribe", id="s")
        receive(r, ws, "unsubscribe_success")
        ws.send_message(type="unsubscribe", id="s")
        receive(r, ws, "unsubscribe_error")
        send(ws, "subscribe", "bad", channel="?")
        receive(r, ws, "subscribe_error")
        send(ws, "publish", "bad", channel="?", events=["1"])
        receive(r, ws, "publish_error")
        ws.send_message(type="unknown", id="bad")
        receive(r, ws, "error")
    with connect(r, "wrong") as ws:
        ws.send_message(type="connection_init")
        receive(r, ws, "connection_error")


def gaps(r):
    r.publish("/brief/a", "1")
    cursor = r.http("GET", "/event?channel=/brief/a")["next"]
    r.publish("/brief/a", "2", "3", "4")
    query = f"channel=/brief/a&after={cursor}"
    tap.wait_until(lambda: "gap" in r.http("GET", f"/event?{query}"), "a gap")
    with stream(r, query) as source:
        read_stream(r, source, "gap")
        read_stream(r, source, "message")
    with connect(r).begin() as ws:
        send(ws, "subscribe", "s", channel="/brief/a",
             replay={"after": cursor})
        receive(r, ws, "gap", "data")


def streams(r):
    r.http("POST", "/event", {"channel": "/default/end", "events": ["1", "2"],
                              "end": True})
    query = "channel=/default/end&last=1&until=end"
    r.http("GET", f"/event?{query}")
    r.http("GET", f"/event?{query}&batch=true")
    for batch in False, True:
        with stream(r, f"{query}&live=true&batch={batch}") as source:
            read_stream(r, source, "end")
        with connect(r).begin() as ws:
            send(ws, "subscribe", "s", channel="/default/end", until="end",
                 replay={"last": 1}, live=True, batch=batch)
            receive(r, ws, "end")


def presence(r):
    with connect(r).begin() as ws:
        send(ws, "subscribe", "s", channel="/chat/a", presence=PRESENCE)
        receive(r, ws, "subscribe_success")
        tap.wait_until(
            lambda: r.http("GET", "/event/presence?channel=/chat/a")["count"],
            "a member")
        other = urllib.parse.quote(json.dumps({**PRESENCE, "id": "bob"}))
        with stream(r, f"channel=/chat/a&presence={other}") as source:
            read_stream(r, source, "presence")
            while not receive(r, ws, "presence").get("joined"):
                pass


def connection_events(r):
    def recorded():
        page = r.http("GET", "/event?channel=/weir/connections&limit=1000")
        events = [item["event"] for item in page["events"]]
        ours = {event["connection"] for event in events
                if event.get("channel") == "/default/told"}
        return {r.members(f"connection event {event['type']}", event)["type"]
                for event in events if event["connection"] in ours}

    with connect(r).begin() as ws:
        ws.subscribe("s", "/default/told").unsubscribe("s")
    tap.wait_until(lambda: "disconnected" in recorded(), "a disconnection",
                   SETTLE_S)


def connections(r):
    key = r.node.issue("--id", "listed", "--subscribe", "/default/a",
                       "--subscribe", "/kept/listed",
                       "--expires", int(time.time()) + 3600)
    with WebSocket(r.node, key, timeout_s=SETTLE_S).begin() as ws:
        ws.try_subscribe("s", "/default/a", filter={"n": [1]})
        ws.try_subscribe("v", "/kept/listed", cursor=True, intervalMs=500)
        ws.ask(type="subscribe", id="t", channel="/default/b",
               authorization=ws.authorization())
        item, = r.http("GET", "/connections?user=listed")["items"]
        r.http("POST", "/connections/close", {"id": item["id"]})
        r.http("GET", "/connections?user=listed&state=all&limit=1")
        r.client("connections --json --refused --user listed")
        r.http("GET", "/connections?user=listed&state=all")
    r.http("POST", "/connections/close", {"user": "listed"})


def progress(r):
    key = r.node.issue("--id", "quiet", "--subscribe", "/default/quiet")
    with connect(r, key).begin() as ws:
        send(ws, "subscribe", "s", channel="/default/quiet", cursor=True,
             live=True, progress=True)
        receive(r, ws, "live")
        r.http("POST", "/connections/close", {"user": "quiet"})
        receive(r, ws, "progress")


PROBES = [http, websocket, gaps, streams, presence, connection_events,
          connections, progress]
