# SPDX-License-Identifier: Apache-2.0
"""Probes for the JSON of handlers, authorizers and sinks."""
from lib import tap
from lib.backend import sink, status_of, until
from lib.http import Http, encode
from lib.timeouts import SETTLE_S
from lib.websocket import WebSocket


def answer(request):
    if request.path == "/authorizer":
        return {"isAuthorized": True}
    if request.path == "/on_publish":
        return {"events": [{"id": event["id"], "error": "refused"}
                           for event in request.json["events"]
                           if event["payload"] is not None]}
    if request.path == "/on_subscribe":
        return None
    if b"blocker" in request.body:
        return 429, b"", ("retry-after", 3600)
    return (422 if b"poison" in request.body else 200), b""


def record_requests(r, path, context):
    requests = [seen for seen in r.backend.requests if seen.path == path]
    tap.true(requests, f"a request to {path}")
    for seen in requests:
        r.members(context, seen.json)


def handlers(r):
    tap.true(r.publish("/handled/a", "1")["failed"], "a refused event")
    with WebSocket(r.node, r.node.key(), timeout_s=SETTLE_S).begin() as ws:
        ws.subscribe("s", "/handled/a")
        ws.send_publish("p", "/handled/a", "1")
        r.members("WebSocket publish_success", ws.reply())
    record_requests(r, "/on_publish", "on_publish request")
    record_requests(r, "/on_subscribe", "on_subscribe request")
    dropped = {"channel": "/handled/a", "events": ["null"], "end": True}
    r.http("POST", "/event", dropped)
    with r.node.websocket().begin() as ws:
        r.members("WebSocket publish_success", ws.ask(
            type="publish", id="p", authorization=ws.authorization(),
            **dropped))


def authorizer(r):
    with Http(r.node, timeout_s=SETTLE_S) as http:
        http.ask("POST", "/event", [("authorization", "token")],
                 encode({"channel": "/default/a", "events": ["1"]}))
    record_requests(r, "/authorizer", "authorizer request")


def sinks(r):
    for name in "json", "cloudevents":
        sink(r.node, "add", name, "--channel", f"/default/{name}",
             "--to", f"{r.backend.url}/{name}", "--set", f"format={name}",
             "--set", "tries_max=1")
        until(lambda: status_of(r.node, name).get("state") == "running",
              "the sink runs")
        r.node.post(f"/default/{name}", 1, end=True)
        until(lambda: status_of(r.node, name)["delivered"], "a delivery")
        record_requests(r, f"/{name}", f"sink request ({name})")
        sink(r.node, "add", "values", "--channel", f"/kept/{name}", "--replace",
             "--to", f"{r.backend.url}/v{name}", "--set", f"format={name}")
        r.node.post(f"/kept/{name}", 1)
        until(lambda: r.backend.requests[-1].path == f"/v{name}", "a value")
        record_requests(r, f"/v{name}", f"sink request ({name})")
    r.node.post("/default/json", "poison", end=True)
    until(lambda: status_of(r.node, "json")["parked"], "a parked event")
    sink(r.node, "add", "push", "--channel", "/default/push", "--to",
         r.backend.url, "--set", "unconfirmed_after=3s")
    until(lambda: status_of(r.node, "push"), "the sink is listed")
    r.client("sink show --json", "push")
    r.http("POST", "/sinks", {"action": "show", "name": "push"})
    r.http("GET", "/sinks")
    r.http("GET", "/sinks/attempts?name=json&limit=100")
    r.client("sink ls --json")
    r.client("sink show --json", "json")
    r.client("sink parked", "json")
    r.client("sink test --json", "json")
    for action in "show", "parked", "test":
        r.http("POST", "/sinks", {"action": action, "name": "json"})
    r.node.post("/default/json", "blocker")
    until(lambda: "retry_after_ms" in sink(r.node, "show", "json"), "a wait")
    r.client("sink show --json", "json")
    for action in "show", "skip":
        r.http("POST", "/sinks", {"action": action, "name": "json"})


PROBES = [handlers, authorizer, sinks]
