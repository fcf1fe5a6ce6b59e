# SPDX-License-Identifier: Apache-2.0
"""A client of weir for backends: publishes that happen once however often they
are tried, and subscriptions that go on where they were. Standard library only.

    client = Client("https://events.example.org", key)
    client.publish("/orders/7", {"total": 12})
    for item in client.subscribe("/orders/*"):
        print(item)
"""
import base64
import contextlib
import dataclasses
import hmac
import http.client
import json
import random
import time
import urllib.parse
import uuid

__all__ = ["Client", "Event", "Gap", "Refused", "verify"]

_BROKEN = (OSError, http.client.HTTPException)
_SILENCE_S = 45  # a stream has a comment every 15


class Refused(Exception):
    """weir has said no. `failed` lists the events of a publish that were
    refused by themselves; its others are published."""

    def __init__(self, status, kind, message, failed=()):
        super().__init__(f"{kind}: {message}" if message else kind)
        self.status, self.kind, self.failed = status, kind, failed

    @classmethod
    def of(cls, status, body):
        try:
            error = json.loads(body)["errors"][0]
            return cls(status, error["errorType"], error.get("message"))
        except (ValueError, LookupError, TypeError):  # a proxy's
            return cls(status, f"HTTP {status}", None)


@dataclasses.dataclass(frozen=True)
class Event:
    channel: str
    event: object
    time: str
    identifier: str
    cursor: str


@dataclasses.dataclass(frozen=True)
class Gap:
    """Events that can no longer be had; `missed` is None when not known."""
    reason: str
    missed: object
    cursor: str


class Client:
    """`urls` is one, or those of several nodes, which are tried in turn. For
    one thread."""

    def __init__(self, urls, key, *, ssl_context=None, timeout_s=15):
        urls = [urls] if isinstance(urls, str) else urls
        self._urls = [urllib.parse.urlsplit(url) for url in urls]
        self._ssl_context, self._timeout_s = ssl_context, timeout_s
        self._connection = None
        self.key = key

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        if self._connection:
            self._connection.close()
        self._connection = None

    def publish(self, channel, *events, keys=None, tries=8):
        """Returns their identifiers. `keys`, one for each, make it happen once
        also when your program is started again."""
        body = json.dumps({
            "channel": channel,
            "events": [json.dumps(event) for event in events],
            "idempotencyKeys": keys or [uuid.uuid4().hex for _ in events]})
        answer = self._ask("POST", "/event", body.encode(), tries)
        if failed := answer["failed"]:
            raise Refused(200, failed[0]["code"], failed[0].get("message"),
                          failed)
        return [item["identifier"] for item in answer["successful"]]

    def presence(self, channel, tries=8):
        """{"count": .., "members": [..]}"""
        query = urllib.parse.urlencode({"channel": channel})
        return self._ask("GET", f"/event/presence?{query}", None, tries)

    def subscribe(self, *channels, **begin):
        """Yields Event and Gap, for ever. `begin` is one of after=CURSOR,
        last=N, seconds=N, since=TIME and all=True; without, it begins when the
        first item is asked for."""
        begin = {name: "true" if value is True else value
                 for name, value in begin.items() if value is not None}
        failures = 0
        while True:
            try:
                for fields in self._stream({"channel": channels, **begin}):
                    failures = 0
                    if "id" in fields:
                        begin = {"after": fields["id"]}
                    if "data" in fields:
                        yield from _items(fields)
            except (Refused, *_BROKEN) as error:
                if not _passes(error):
                    raise
            self._move_on(failures)
            failures += 1

    def _connect(self, timeout_s):
        url = self._urls[0]
        if url.scheme == "https":
            return http.client.HTTPSConnection(url.netloc, timeout=timeout_s,
                                               context=self._ssl_context)
        return http.client.HTTPConnection(url.netloc, timeout=timeout_s)

    def _request(self, connection, method, path, body=None):
        prefix = self._urls[0].path.rstrip("/").removesuffix("/event")
        connection.request(method, prefix + path, body, {"x-api-key": self.key})
        answer = connection.getresponse()
        if answer.status != 200:
            raise Refused.of(answer.status, answer.read())
        return answer

    def _move_on(self, failures):
        self.close()
        self._urls.append(self._urls.pop(0))
        time.sleep(0.1 * 2 ** min(failures, 7) * random.uniform(0.5, 1))

    def _ask(self, method, path, body, tries):
        for failures in range(max(tries, 1)):
            if not self._connection:
                self._connection = self._connect(self._timeout_s)
            try:
                return json.load(
                    self._request(self._connection, method, path, body))
            except (Refused, *_BROKEN) as error:
                if not _passes(error) or failures + 1 >= tries:
                    self.close()
                    raise
            self._move_on(failures)

    def _stream(self, query):
        """The fields of each message that has wholly come."""
        path = "/event/stream?" + urllib.parse.urlencode(query, doseq=True)
        with contextlib.closing(self._connect(_SILENCE_S)) as connection, \
                self._request(connection, "GET", path) as answer:
            lines = []
            for line in answer:
                if line != b"\n":
                    lines.append(line[:-1])
                    continue
                yield dict(text.decode().partition(": ")[::2] for text in lines)
                lines = []


def _passes(error):
    """Whether another try may go better."""
    return (not isinstance(error, Refused) or error.status == 429 or
            error.status >= 500)


def _items(fields):
    kind, data = fields.get("event"), json.loads(fields["data"])
    if kind is None:
        yield Event(data["channel"], data["event"], data["time"],
                    data["identifier"], fields["id"])
    elif kind == "gap":
        yield Gap(data["reason"], data.get("missed"), fields["id"])
    elif kind == "end":
        raise Refused.of(401, fields["data"])


def verify(secret, headers, body, tolerance_s=300):
    """Whether a request to a handler or a sink is weir's, and fresh. `body` is
    its bytes, as they came."""
    fields = {name.lower(): value for name, value in headers.items()}
    stamp = fields.get("webhook-timestamp", "")
    key = (base64.urlsafe_b64decode(secret[6:] + "==")
           if secret.startswith("whsec_") else secret.encode())
    signed = f"{fields.get('webhook-id')}.{stamp}.".encode() + body
    right = b"v1," + base64.b64encode(hmac.digest(key, signed, "sha256"))
    return (any(hmac.compare_digest(given.encode(), right)
                for given in fields.get("webhook-signature", "").split()) and
            abs(time.time() - int(stamp)) <= tolerance_s)
