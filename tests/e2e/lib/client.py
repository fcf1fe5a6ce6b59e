# SPDX-License-Identifier: Apache-2.0
"""What a test does with a running node: publish, read and administer."""
import json

from lib import tap
from lib.http import Http, encode
from lib.reader import Reader
from lib.sse import EventStream
from lib.timeouts import SETTLE_S
from lib.websocket import WebSocket


class Client:
    """The client side of lib.node.Node.

    Each call opens its own connection, and uses the node's API key unless it
    gets a `key`. Events are Python values. request(), get() and post() return
    any response, so that a test can inspect a refusal."""

    # Requests

    def request(self, method, path, body=None, key=None, fields=()):
        """The response. `body` is bytes, text, or a value to send as JSON."""
        key = self.key() if key is None else key
        with Http(self, timeout_s=SETTLE_S) as http:
            return http.ask(method, path, [("x-api-key", key), *fields],
                            None if body is None else encode(body))

    def get(self, path, key=None):
        return self.request("GET", path, key=key)

    def call(self, method, path, body=None, key=None):
        """The JSON response to a request that must succeed."""
        response = self.request(method, path, body, key)
        tap.equal(response.status, 200,
                  f"the status of {method} {path} ({response.body[:300]})")
        return response.json()

    # Publishing

    def post(self, channel, *events, key=None, fields=(), **members):
        """The response to one publish. `members` are added to its body."""
        return self.request("POST", "/event", {
            "channel": channel, "events": [json.dumps(e) for e in events],
            **members}, key, fields)

    def publish(self, channel, *events, key=None, per_request=5, **options):
        """Publishes any number of events, which must all be accepted, and
        returns their identifiers. Each request has the `options` of post(),
        but only the last one ends a stream."""
        end = options.get("end")
        key, identifiers = key or self.key(), []
        with Http(self, timeout_s=SETTLE_S) as http:
            for at in range(0, len(events), per_request):
                texts = map(json.dumps, events[at:at + per_request])
                if end:
                    options["end"] = at + per_request >= len(events)
                identifiers += http.publish(key, channel, *texts, **options)
        return identifiers

    def publish_retrying(self, channel, text):
        """Repeats a publish until it is accepted, and returns the identifier.
        The event is also its own idempotency key."""
        def attempt():
            response = self.post(channel, text, fields=keyed(text))
            return response.status == 200 and response.json()
        return tap.until(attempt, "a publish")["successful"][0]["identifier"]

    def publish_each(self, events, **members):
        """Publishes a dict or pairs of channel and event in order, 50 at a
        time on a WebSocket. Returns the last event of each channel."""
        pairs = list(events.items() if isinstance(events, dict) else events)
        with self.websocket() as ws:
            for at in range(0, len(pairs), 50):
                for channel, event in pairs[at:at + 50]:
                    ws.send_publish("p", channel, json.dumps(event), **members)
                for _ in pairs[at:at + 50]:
                    reply = ws.reply()
                    tap.equal(reply["type"], "publish_success", str(reply))
        return dict(pairs)

    # History

    def page(self, channel, query=""):
        """One page of history, for a query such as "last=3&limit=2"."""
        return self.call("GET", f"/event?channel={channel}&{query}".rstrip("&"))

    def pages(self, channel, start="all=true", limit=1000):
        """Yields the pages from `start` to the present."""
        page = {"more": True}
        while page.get("more"):
            page = self.page(channel, f"limit={limit}&{start}")
            start = f"after={page['next']}"
            yield page

    def history(self, channel, start="all=true"):
        """The events of all those pages."""
        return [item["event"] for page in self.pages(channel, start)
                for item in page["events"]]

    def await_history(self, channel, events):
        tap.until_equal(lambda: self.history(channel), events,
                        f"the history of {channel}")

    # Connections. Their `options` are those of lib.stream.Stream.

    def websocket(self, key=None, **options):
        """A WebSocket that has not sent connection_init; begin() sends it."""
        return WebSocket(self, key or self.key(), timeout_s=SETTLE_S, **options)

    def subscribe(self, channel, **members):
        """A Reader whose subscription has been accepted."""
        return Reader(self, channel, **members).accepted()

    def cursor(self, channel):
        """The cursor of a subscription that begins now."""
        with self.subscribe(channel, cursor=True) as reader:
            return reader.first["cursor"]

    def stream(self, query, key=None, fields=(), **options):
        """An event stream, for a query such as "channel=/default/a"."""
        return EventStream(self, f"/event/stream?{query}",
                           [("x-api-key", key or self.key()), *fields],
                           timeout_s=SETTLE_S, **options)

    # Metrics

    def metrics(self):
        return self.request("GET", "/metrics").body.decode()

    def metric(self, name):
        """The value of weir_NAME or weir_NAME_total."""
        for line in self.metrics().splitlines():
            if line.startswith((f"weir_{name} ", f"weir_{name}_total ")):
                return float(line.split()[1])
        raise AssertionError(f"no metric {name}")


def keyed(idempotency_key):
    """The `fields` of a publish that is stored only once."""
    return [("Idempotency-Key", idempotency_key)]


def numbered(numbers, fill=""):
    """An event for each number, padded with `fill`; see Reader.numbers."""
    return [{"n": number, "fill": fill} for number in numbers]
