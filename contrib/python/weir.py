# SPDX-License-Identifier: Apache-2.0
"""A weir client for backends. It retries publishes without duplicating events,
and resumes subscriptions after a reconnect. It needs only the standard library.

    client = Client("https://events.example.org", key)
    client.publish("/orders/7", {"total": 12})
    for item in client.subscribe("/orders/*"):
        print(item)
"""
import base64
import contextlib
import dataclasses
import hashlib
import hmac
import http.client
import json
import random
import time
import urllib.parse
import uuid
from typing import Any, Iterable, Optional, Union

__all__ = ["Client", "Event", "Gap", "Page", "Refused", "channel_segment",
           "verify"]

_BROKEN = (OSError, http.client.HTTPException)
_SILENCE_S = 45  # the server sends a comment every 15 seconds
_ERASE_WAIT_S = 15  # a frozen node delays each step of an erasure
_ERASE_IDENTIFIERS_MAX = 100
_WHOLE_CHANNEL: Any = object()


class Refused(Exception):
    """The server rejected a request. If it rejected individual events of a
    publish, `failed` lists them, and the other events were published."""

    def __init__(self, status, kind, message, failed=()):
        super().__init__(f"{kind}: {message}" if message else kind)
        self.status, self.kind, self.failed = status, kind, failed

    @classmethod
    def of(cls, status, body):
        try:
            error = json.loads(body)["errors"][0]
            return cls(status, error["errorType"], error.get("message"))
        except (ValueError, LookupError, TypeError):  # not from weir
            return cls(status, f"HTTP {status}", None)


class _Ended(Refused):
    """The server has ended a stream that it had accepted."""


@dataclasses.dataclass(frozen=True)
class Event:
    channel: str
    event: object
    time: str
    identifier: str
    cursor: str


@dataclasses.dataclass(frozen=True)
class Gap:
    """Events that are no longer available. `missed` is None if unknown. The
    reason "erased" needs no reload, which would report the gap again."""
    reason: str
    missed: object
    cursor: str


@dataclasses.dataclass(frozen=True)
class Page:
    """One response of history(). Pass `next` as after= to continue. `gap`
    describes events before these that are no longer available. Erased events
    may also lie among them."""
    events: list[Event]
    next: str
    gap: Optional[Gap]


class Client:
    """`urls` is one URL, or the URLs of several nodes, which the client tries
    in turn. A client is not thread-safe, so create one for each thread.

    `key` is an API key, a JWT, "Bearer " followed by the token of an
    authorizer, or a function that returns one of these. The function is called
    for every request and reconnect, so it should cache its token."""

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
        """Publishes the events and returns their identifiers. Pass `keys`, one
        idempotency key for each event, to deduplicate across restarts."""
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
        """Returns the channel's members as {"count": N, "members": [...]}."""
        query = urllib.parse.urlencode({"channel": channel})
        return self._ask("GET", f"/event/presence?{query}", None, tries)

    def history(self, channel: str, *, after: Optional[str] = None,
                last: Optional[int] = None, seconds: Optional[int] = None,
                since: Optional[str] = None, all: bool = False,
                limit: Optional[int] = None, wait: Optional[int] = None,
                tries: int = 8) -> Page:
        """Returns one page of stored events, oldest first. Give at most one of
        `after`, `last`, `seconds`, `since` and `all`, which is the default.
        `limit` bounds the page. With `wait`, the server waits up to that many
        seconds for an event."""
        given = {"channel": channel, "after": after, "last": last,
                 "seconds": seconds, "since": since, "limit": limit,
                 "wait": wait, "all": "true" if all else None}
        query = urllib.parse.urlencode(
            {name: value for name, value in given.items() if value is not None})
        page = self._ask("GET", f"/event?{query}", None, tries, wait or 0)
        gap = page.get("gap")
        return Page([_event(item, item["cursor"]) for item in page["events"]],
                    page["next"],
                    gap and Gap(gap["reason"], gap.get("missed"), gap["to"]))

    def erase(self, channel: str, identifiers: Iterable[str] = _WHOLE_CHANNEL,
              *, tries: int = 8) -> dict[str, Any]:
        """Erases 1 to 100 events, or without `identifiers` all events so far of
        a channel or a wildcard. None and an empty list are errors. The result's
        "pending" lists the nodes that have not confirmed."""
        if not isinstance(channel, str):
            raise TypeError("the channel must be a string")
        if identifiers is None or isinstance(identifiers, (str, bytes)):
            raise TypeError("identifiers must be a list of strings")
        query = [("channel", channel)]
        if identifiers is not _WHOLE_CHANNEL:
            query += [("identifier", one) for one in identifiers]
            if not 1 <= len(query) - 1 <= _ERASE_IDENTIFIERS_MAX:
                raise ValueError(
                    f"pass 1 to {_ERASE_IDENTIFIERS_MAX} identifiers, or omit "
                    "the argument to erase the whole channel")
        return self._ask("DELETE", f"/event?{urllib.parse.urlencode(query)}",
                         None, tries, _ERASE_WAIT_S)

    def subscribe(self, *channels, **begin):
        """Yields Event and Gap items indefinitely. Give at most one of
        after=CURSOR, last=N, seconds=N, since=TIME and all=True. Without one,
        the subscription starts when you request the first item."""
        begin = {name: "true" if value is True else value
                 for name, value in begin.items() if value is not None}
        failures = 0
        while True:
            key = None
            try:
                key = self._current_key()
                for fields in self._stream({"channel": channels, **begin}, key):
                    failures = 0
                    if "id" in fields:
                        begin = {"after": fields["id"]}
                    if "data" in fields:
                        yield from _items(fields)
            except (Refused, *_BROKEN) as error:
                if not _passes(error) and not self._is_renewed(key, error):
                    raise
            self._move_on(failures)
            failures += 1

    def _current_key(self) -> str:
        return self.key() if callable(self.key) else self.key

    def _is_renewed(self, key: Optional[str], error: Refused) -> bool:
        """Whether the server ended an open stream and a new key is available.
        The rejection of a new stream is final, or the client would loop."""
        return isinstance(error, _Ended) and self._current_key() != key

    def _connect(self, timeout_s):
        url = self._urls[0]
        if url.scheme == "https":
            return http.client.HTTPSConnection(url.netloc, timeout=timeout_s,
                                               context=self._ssl_context)
        return http.client.HTTPConnection(url.netloc, timeout=timeout_s)

    def _request(self, connection, key, method, path, body=None):
        prefix = self._urls[0].path.rstrip("/").removesuffix("/event")
        is_token = key.startswith(("eyJ", "Bearer "))
        connection.request(method, prefix + path, body,
                           {"authorization" if is_token else "x-api-key": key})
        answer = connection.getresponse()
        if answer.status != 200:
            raise Refused.of(answer.status, answer.read())
        return answer

    def _move_on(self, failures):
        self.close()
        self._urls.append(self._urls.pop(0))
        time.sleep(0.1 * 2 ** min(failures, 7) * random.uniform(0.5, 1))

    def _ask(self, method, path, body, tries, wait_s=0):
        timeout_s = self._timeout_s and self._timeout_s + wait_s
        for failures in range(max(tries, 1)):
            if not self._connection:
                self._connection = self._connect(timeout_s)
            self._connection.timeout = timeout_s
            try:
                if self._connection.sock:
                    self._connection.sock.settimeout(timeout_s)
                return json.load(self._request(
                    self._connection, self._current_key(), method, path, body))
            except (Refused, *_BROKEN) as error:
                if not _passes(error) or failures + 1 >= tries:
                    self.close()
                    raise
            self._move_on(failures)

    def _stream(self, query, key):
        """Yields the fields of each complete message."""
        path = "/event/stream?" + urllib.parse.urlencode(query, doseq=True)
        with contextlib.closing(self._connect(_SILENCE_S)) as connection, \
                self._request(connection, key, "GET", path) as answer:
            lines = []
            for line in answer:
                if line != b"\n":
                    lines.append(line[:-1])
                    continue
                yield dict(text.decode().partition(": ")[::2] for text in lines)
                lines = []


def _passes(error):
    """Whether the error is temporary, so that a retry may succeed."""
    return (not isinstance(error, Refused) or error.status == 429 or
            error.status >= 500)


def _event(data: dict, cursor: str) -> Event:
    return Event(data["channel"], data["event"], data["time"],
                 data["identifier"], cursor)


def _items(fields):
    kind, data = fields.get("event"), json.loads(fields["data"])
    if kind is None:
        yield _event(data, fields["id"])
    elif kind == "gap":
        yield Gap(data["reason"], data.get("missed"), fields["id"])
    elif kind == "end":
        ended = _Ended.of(401, fields["data"])
        if ended.kind == "ServiceUnavailable":  # the authorizer has failed
            ended.status = 503
        raise ended


def channel_segment(claim: Union[str, int]) -> str:
    """The channel segment that ${NAME|segment} stands for in a permission when
    the token's claim has this value."""
    if isinstance(claim, bool) or not isinstance(claim, (str, int)):
        raise TypeError("the claim must be a string or an integer")
    if claim == "":
        raise ValueError("an empty claim has no channel segment")
    return hashlib.sha256(f"{claim}".encode()).hexdigest()[:40]


def verify(secret, headers, body, tolerance_s=300):
    """Returns whether a handler or webhook request has a valid signature and a
    timestamp within `tolerance_s` seconds. `body` is the raw request body."""
    fields = {name.lower(): value for name, value in headers.items()}
    stamp = fields.get("webhook-timestamp", "")
    key = (base64.urlsafe_b64decode(secret[6:] + "==")
           if secret.startswith("whsec_") else secret.encode())
    signed = f"{fields.get('webhook-id')}.{stamp}.".encode() + body
    right = b"v1," + base64.b64encode(hmac.digest(key, signed, "sha256"))
    return (any(hmac.compare_digest(given.encode(), right)
                for given in fields.get("webhook-signature", "").split()) and
            abs(time.time() - int(stamp)) <= tolerance_s)
