# SPDX-License-Identifier: Apache-2.0
"""A weir client for backends. It retries publishes without duplicating events,
and resumes subscriptions after a reconnect. It needs only the standard library.

    client = Client("https://events.example.org", key)
    client.publish("/orders/7", {"total": 12})
    for item in client.subscribe("/orders/*"):
        print(item)

AsyncClient is the same for asyncio. It needs aiohttp.
"""
import base64
import collections
import contextlib
import dataclasses
import functools
import hashlib
import hmac
import http.client
import inspect
import json
import logging
import os
import random
import selectors
import socket
import time
import types
import urllib.parse
import uuid
from typing import (TYPE_CHECKING, Any, Callable, Generator, Generic, Iterable,
                    Iterator, Literal, Mapping, Optional, Sequence, TypeVar,
                    Union, get_args, overload)

if TYPE_CHECKING:
    import ssl
    from typing_extensions import Concatenate, ParamSpec
    _P = ParamSpec("_P")

__all__ = ["Abandoned", "Batch", "Client", "Empty", "Event", "Gap", "Live",
           "Page", "Refused", "Update", "channel_segment", "verify"]

_T = TypeVar("_T")
_F = TypeVar("_F", bound=Callable[..., object])
_BROKEN = (OSError, http.client.HTTPException)
_CONNECTIONS_MAX = 100  # that a client keeps for its calls
_SILENCE_S = 45  # the server sends a comment every 15 seconds
_ERASE_WAIT_S = 15  # a frozen node delays each step of an erasure
_ERASE_IDENTIFIERS_MAX = 100
_KEY_TRIES = 8  # then a key function that never worked may have a bug
_HOPS_AT_ONCE = 2  # referrals in a row that are followed without a pause
_HOPS_MAX = 7  # then a reader that has not begun gives up
_WHOLE_CHANNEL: Any = object()


class Refused(Exception):
    """The server rejected a request. If it rejected individual events of a
    publish, `failed` lists them, and the other events were published. With
    WrongCellError, `urls` lists those that serve the channel, if known."""
    urls: Optional[list[str]] = None

    def __init__(self, status, kind, message, failed=()):
        super().__init__(f"{kind}: {message}" if message else kind)
        self.status, self.kind, self.failed = status, kind, failed

    @classmethod
    def of(cls, status: int, body: Union[str, bytes],
           channels: Sequence[str] = ()) -> "Refused":
        try:
            error = json.loads(body)["errors"][0]
            message = error.get("message")
            if message == "Invalid Channel Format" and channels:
                message += _channel_rule(channels)
            refused = cls(status, error["errorType"], message)
            if (refused.kind == "WrongCellError" and
                    isinstance(error.get("urls"), list)):
                refused.urls = [str(url) for url in error["urls"]]
            return refused
        except (ValueError, LookupError, TypeError):  # not from weir
            return cls(status, f"HTTP {status}", None)


def _channel_rule(channels: Sequence[str]) -> str:
    names = " or ".join(ascii(name[:100]) + "..." * (len(name) > 100)
                        for name in channels[:16])
    wildcard = ("; a wildcard is a final /*, and cannot be used to publish or "
                "to read presence" if "*" in names else "")
    return (f": {names} is not a channel: use 1 to 5 segments, each of 1 to 50 "
            "ASCII letters, digits and hyphens, with no hyphen at either end"
            f"{wildcard}")


class Abandoned(Exception):
    """A stream has been silent for its namespace's abandon_after, without an
    end. To wait longer, subscribe again with after=`cursor`."""

    def __init__(self, cursor: str) -> None:
        super().__init__(cursor)
        self.cursor = cursor

    def __str__(self) -> str:
        return "the stream was abandoned: its publisher stopped without an end"


class Empty(Abandoned):
    """The channel has had no event for its namespace's abandon_after."""

    def __str__(self) -> str:
        return "the stream is empty: it never began, or expired long ago"


@dataclasses.dataclass(frozen=True)
class Event:
    """`end` says that this is the last event of a stream."""
    channel: str
    event: object
    time: str
    identifier: str
    cursor: str
    end: bool = False


@dataclasses.dataclass(frozen=True)
class Batch:
    """The payloads of consecutive events. `cursor` and `end` are those of the
    last one."""
    channel: str
    events: list[object]
    cursor: str
    end: bool = False


@dataclasses.dataclass(frozen=True)
class Live:
    """The replay is over."""
    cursor: str


@dataclasses.dataclass(frozen=True)
class Gap:
    """Events that are no longer available. `missed` is None if unknown. The
    reason "erased" needs no reload, which would report the gap again. After
    "reset", forget all values: a new snapshot follows."""
    reason: str
    missed: object
    cursor: str


@dataclasses.dataclass(frozen=True)
class Page:
    """One response of history(). Pass `next` as after= to continue. `gap`
    describes events before these that are no longer available. Erased events
    may also lie among them. `more` says that events or a gap follow.
    While older events remain, pass `previous` as before= to read them. With
    until="end", `end` or `abandoned` says that the stream is over, and
    `empty` that an abandoned one has no event at all."""
    events: list[Event]
    next: str
    gap: Optional[Gap]
    more: bool = False
    previous: Optional[str] = None
    end: bool = False
    abandoned: bool = False
    empty: bool = False


@dataclasses.dataclass(frozen=True)
class Update:
    """`values` is a read-only view of each channel's value, which later updates
    change. A channel in `changed` that it lacks was removed. After a `gap`, a
    channel may be missing or outdated until its next event."""
    values: Mapping[str, Any]
    changed: list[str]
    gap: Optional[Gap] = None


_Item = Union[Event, Gap, Batch, Live]


# The protocol, without I/O. A client only sends requests and sleeps.

@dataclasses.dataclass(frozen=True)
class _Call(Generic[_T]):
    """A request, and the function that turns its response into the result.
    The server may hold the request for `wait_s`, on top of the timeout."""
    method: str
    path: str
    result: Callable[[Any], _T]
    tries: int
    body: Optional[bytes] = None
    wait_s: float = 0

    def timeout_s(self, usual_s: Optional[float]) -> Optional[float]:
        return usual_s and usual_s + self.wait_s


class _Calls:
    """Builds the calls. Each client wraps these methods, and takes over their
    signatures and docstrings."""

    def publish(self, channel: str, *events: object,
                keys: Optional[Sequence[str]] = None, end: bool = False,
                tries: int = 8) -> _Call[list[str]]:
        """Publishes the events and returns their identifiers. Pass `keys`, one
        idempotency key for each event, to deduplicate across restarts.
        `end` marks the last event as the end of the channel's stream; without
        events, it publishes None to carry the mark."""
        if end and not events:
            events = (None,)
        body = json.dumps({
            "channel": channel,
            **({"end": True} if end else {}),
            "events": [json.dumps(event) for event in events],
            "idempotencyKeys": keys or [uuid.uuid4().hex for _ in events]})
        return _Call("POST", "/event", _identifiers, tries, body.encode())

    def presence(self, channel: str, tries: int = 8) -> _Call[dict[str, Any]]:
        """Returns the channel's members as {"count": N, "members": [...]}."""
        return _Call("GET", f"/event/presence?{_query(channel=channel)}", dict,
                     tries)

    def history(self, channel: str, *, after: Optional[str] = None,
                last: Optional[int] = None, seconds: Optional[int] = None,
                since: Optional[str] = None, all: bool = False,
                before: Optional[str] = None, limit: Optional[int] = None,
                wait: Optional[int] = None,
                until: Optional[Literal["end"]] = None, complete: bool = False,
                tries: int = 8) -> _Call[Page]:
        """Returns one page of stored events, oldest first. Give at most one of
        `after`, `before`, `last`, `seconds`, `since`, `complete` and `all`,
        which is the default. `complete` adds a gap if earlier events have
        expired. `limit` bounds the page. With `wait`, the server waits up to
        that many seconds for an event. With until="end", the page stops at the
        end of a stream."""
        query = _query(channel=channel, after=after, last=last, seconds=seconds,
                       since=since, before=before, limit=limit, wait=wait,
                       until=until, all=bool(all), complete=bool(complete))
        return _Call("GET", f"/event?{query}", _page, tries, wait_s=wait or 0)

    def erase(self, channel: str, identifiers: Iterable[str] = _WHOLE_CHANNEL,
              *, tries: int = 8) -> _Call[dict[str, Any]]:
        """Erases 1 to 100 events, or without `identifiers` all events so far of
        a channel or a wildcard. None and an empty list are errors. The result's
        "pending" lists the nodes that have not confirmed, and "not_found" the
        identifiers that no node found."""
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
        return _Call("DELETE", f"/event?{urllib.parse.urlencode(query)}", dict,
                     tries, wait_s=_ERASE_WAIT_S)


def _wrap(build: Callable[..., object], method: _F) -> _F:
    """Gives a client's method the documentation of a method of _Calls."""
    wrapper: Any = functools.update_wrapper(method, build)
    [result] = get_args(build.__annotations__["return"])
    wrapper.__annotations__ = {**build.__annotations__, "return": result}
    wrapper.__signature__ = inspect.signature(build).replace(
        return_annotation=result)
    return method


def _query(**given: object) -> str:
    return urllib.parse.urlencode(
        {name: "true" if value is True else value
         for name, value in given.items()
         if value is not None and value is not False}, doseq=True)


def _identifiers(response: Any) -> list[str]:
    if failed := response["failed"]:
        raise Refused(200, failed[0]["code"], failed[0].get("message"), failed)
    return [item["identifier"] for item in response["successful"]]


def _page(response: Any) -> Page:
    gap = response.get("gap")
    return Page([_event(item, item["cursor"]) for item in response["events"]],
                response["next"],
                gap and Gap(gap["reason"], gap.get("missed"), gap["to"]),
                response.get("more", False), response.get("previous"),
                response.get("end", False), response.get("abandoned", False),
                response.get("empty", False))


def _event(data: dict[str, Any], cursor: str) -> Event:
    return Event(data["channel"], data["event"], data["time"],
                 data["identifier"], cursor, data.get("end", False))


@dataclasses.dataclass(frozen=True)
class _Request:
    origin: str
    method: str
    path: str
    body: Optional[bytes]
    headers: dict[str, str] = dataclasses.field(repr=False)
    referred: bool = False  # to another cell, so its connection is not kept

    def refused(self, status: int, body: bytes) -> Refused:
        query = urllib.parse.parse_qs(self.path.partition("?")[2], True)
        if self.body:
            query["channel"] = [str(json.loads(self.body)["channel"])]
        return Refused.of(status, body, query.get("channel", ()))


def _checked(key: object) -> str:
    """The error omits the value, which may contain a secret."""
    if isinstance(key, str) and key.strip() and key.strip().isprintable():
        return key.strip()
    raise ValueError("the key function must return an API key or a token, as "
                     "one line of text")


class _Nodes:
    """A client's URLs, and the index of the one that new calls try first."""

    def __init__(self, urls: Union[str, Iterable[str]]) -> None:
        urls = [urls] if isinstance(urls, str) else urls
        self.urls = [urllib.parse.urlsplit(url) for url in urls]
        self.first = 0


def _usable(urls: list[str], secure: bool) -> list[urllib.parse.SplitResult]:
    """A credential that was sent over TLS never goes on in plain text."""
    found: dict[str, list[urllib.parse.SplitResult]] = {"http": [], "https": []}
    for text in random.sample(urls, len(urls)):
        with contextlib.suppress(ValueError, KeyError):
            url = urllib.parse.urlsplit(text)
            if url.hostname and url.port != 0:
                found[url.scheme].append(url)
    return found["https"] if secure else found["http"] or found["https"]


class _Tries:
    """Chooses the node and the pause for the tries of one call. Each call has
    its own position, so that concurrent failures make none skip a node. After
    a referral to another cell, it tries those URLs, and then its own again."""

    def __init__(self, nodes: _Nodes, limit: float) -> None:
        self._nodes, self._node, self._limit = nodes, nodes.first, limit
        self._failures = 0
        self._key_error: Optional[Exception] = None
        self._key_limit: float = _KEY_TRIES
        self._known: list[urllib.parse.SplitResult] = []  # the last referral
        self._left: list[urllib.parse.SplitResult] = []  # have not failed
        self._hops = 0
        self._hop_limit: float = _HOPS_MAX

    def _url(self) -> urllib.parse.SplitResult:
        return self._left[0] if self._left else self._nodes.urls[self._node]

    def request(self, key: str, method: str, path: str,
                body: Optional[bytes] = None) -> _Request:
        if not self._nodes.urls or not self._nodes.urls[self._node].hostname:
            raise ValueError("a URL needs a scheme and a host, as in "
                             "https://events.example.org")
        url = self._url()
        scheme = "https" if url.scheme == "https" else "http"
        prefix = url.path.rstrip("/").removesuffix("/event")
        is_token = key.startswith(("eyJ", "Bearer "))
        headers = {"authorization" if is_token else "x-api-key": key}
        if self._left:
            headers["connection"] = "close"
        return _Request(f"{scheme}://{url.netloc}", method, prefix + path, body,
                        headers, bool(self._left))

    @contextlib.contextmanager
    def getting_key(self) -> Iterator[None]:
        """Any error of a key function is temporary, except for Refused."""
        try:
            yield
        except Exception as error:
            if not isinstance(error, Refused):
                self._key_error = error
                logging.getLogger("weir").warning(
                    "the key function failed with %s", type(error).__name__)
            raise

    def served(self) -> None:
        """Once the client's own cell serves the channel, the last referral is
        outdated, and its URLs must not get the key again."""
        self._failures, self._hops, self._hop_limit = 0, 0, self._limit
        if not self._left:
            self._known = []

    def failed(self, error: Exception) -> float:
        """Returns the seconds until the next try, or raises a final error."""
        if isinstance(error, Refused) and error.urls is not None:
            return self._follow(error, error.urls)
        if not _is_temporary(error) and (error is not self._key_error or
                                         self._failures + 1 >= self._key_limit):
            raise error
        self._hops = 0
        if self._left:
            self._left = self._left[1:]
        else:
            node, self._left = self._node, self._known
            self._node = (node + 1) % len(self._nodes.urls)
            if self._nodes.first == node:
                self._nodes.first = self._node
        return self._pause(error)

    def _follow(self, error: Refused, urls: list[str]) -> float:
        self._known = self._left = _usable(urls, self._url().scheme == "https")
        self._hops += 1
        if urls and not self._known:
            error.args = (f"{error} (not followed: that cell has no https "
                          "URL)",)
            raise error
        if self._hops >= self._hop_limit:
            raise error
        if self._known and self._hops <= _HOPS_AT_ONCE:
            return 0
        # Cells that disagree, or know of no cell, may yet hear of a change.
        if self._hops == _HOPS_MAX:
            logging.getLogger("weir").warning("waiting for a cell: %s", error)
        return self._pause(error)

    def _pause(self, error: Exception) -> float:
        self._failures += 1
        if self._failures >= self._limit:
            raise error
        return 0.05 * 2.0 ** min(self._failures, 8) * random.uniform(0.5, 1)


def _is_temporary(error: Exception) -> bool:
    if isinstance(error, Refused):
        return bool(error.status == 429 or error.status >= 500)
    return isinstance(error, _BROKEN)


class _Reopen(Exception):
    """A subscription needs a new stream, although nothing has failed."""


class _Subscription(_Tries):
    """Parses a subscription's streams. Each resumes where the last ended."""

    def __init__(self, nodes: _Nodes, channels: Sequence[str],
                 begin: dict[str, object], until: Optional[str], live: bool,
                 batch: bool) -> None:
        super().__init__(nodes, float("inf"))
        self._channels, self._begin = begin.pop("channel", channels), begin
        self._until, self._live, self._batch = until, bool(live), bool(batch)
        self._wants_live = self._live
        self.finished = False
        self._key, self._unparsed = "", b""
        self._key_ended: Optional[Refused] = None

    def open(self, key: str) -> _Request:
        """If the server has ended the last stream's key, this needs another.
        The rejection of a new stream is final, or the client would loop."""
        if self._key_ended and key == self._key:
            raise self._key_ended
        self._key, self._key_ended, self._unparsed = key, None, b""
        self._key_limit = self._limit
        query = _query(channel=self._channels, until=self._until,
                       live=self._live, batch=self._batch,
                       **{"progress": True, **self._begin})
        return self.request(key, "GET", f"/event/stream?{query}")

    def failed(self, error: Exception) -> float:
        return 0 if isinstance(error, _Reopen) else super().failed(error)

    def feed(self, chunk: bytes) -> Iterator[_Item]:
        """Yields the items that the chunk completes, until it sets `finished`.
        Raises if the server ends the response before that."""
        if not chunk:
            raise ConnectionError("the server has closed the stream")
        *messages, self._unparsed = (self._unparsed + chunk).split(b"\n\n")
        for message in messages:
            fields = dict(line.partition(": ")[::2]
                          for line in message.decode().split("\n"))
            self.served()
            if "id" in fields:
                self._begin = {"after": fields["id"]}
            if "data" in fields:
                yield from self._items(fields)
            if self.finished:
                return

    def _items(self, fields: dict[str, str]) -> Iterator[_Item]:
        kind, data = fields.get("event"), json.loads(fields["data"])
        if kind is None:
            yield _event(data, fields["id"])
        elif kind == "events":
            yield Batch(data["channel"], data["events"], fields["id"],
                        data.get("end", False))
        elif kind == "gap":
            yield Gap(data["reason"], data.get("missed"), fields["id"])
            # A node sends "live" once for each stream, and nothing else marks
            # the end of the new snapshot.
            if (data["reason"] == "reset" and self._wants_live and
                    not self._live):
                self._live = True
                raise _Reopen
        elif kind == "live":
            self._live = False
            yield Live(data["cursor"])
        elif kind == "end" and "errors" in data:
            ended = Refused.of(401, fields["data"])
            if ended.urls is not None:
                raise ended
            if ended.kind != "ServiceUnavailable":  # the authorizer is down
                self._key_ended = ended
            raise ConnectionError("the server has ended the stream")
        elif kind == "end" and data["reason"] == "abandoned":
            raise (Empty if data.get("empty") else Abandoned)(data["cursor"])
        elif kind == "end":
            self.finished = True
        # If the connection broke between the last event and the message "end",
        # a reconnect could continue with the channel's next stream.
        if self._until and data.get("end"):
            self.finished = True
            if self._live:
                yield Live(fields["id"])


class _Values:
    """Folds a subscription's items into a map. It collects a snapshot aside, so
    that the map never has only a part of one."""

    def __init__(self) -> None:
        self._values: dict[str, object] = {}
        self._view = types.MappingProxyType(self._values)
        self._snapshot: Optional[dict[str, object]] = {}
        self._gap: Optional[Gap] = None

    def apply(self, item: _Item) -> Optional[Update]:
        values = self._values if self._snapshot is None else self._snapshot
        changed = []
        if isinstance(item, Gap) and item.reason == "reset":
            self._snapshot, self._gap = {}, None
        elif isinstance(item, Gap):
            self._gap = item
        elif isinstance(item, Event):
            changed = [item.channel]
            if item.event is not None and not item.end:
                values[item.channel] = item.event
            elif values.pop(item.channel, None) is None:
                return None
        elif self._snapshot is not None:
            vanished = [name for name in self._values if name not in values]
            self._values.update(values)
            for name in vanished:
                del self._values[name]
            changed, self._snapshot = [*vanished, *values], None
        if self._snapshot is not None:
            return None
        gap, self._gap = self._gap, None
        return Update(self._view, changed, gap)

    def failed(self, error: Refused) -> None:
        """Prepares for a new subscription, or raises a final error."""
        if error.kind not in ("UnknownCursorError", "InvalidCursorError"):
            raise error
        self._snapshot, self._gap = {}, None


# The synchronous client.

def _blocking(build: "Callable[Concatenate[Any, _P], _Call[_T]]"
              ) -> "Callable[Concatenate[Client, _P], _T]":
    def method(self: "Client", /, *args: "_P.args",
               **kwargs: "_P.kwargs") -> _T:
        return self._run(build(self, *args, **kwargs))
    return _wrap(build, method)


class Client:
    """`urls` is one URL, or the URLs of several nodes, which the client tries
    in turn. Threads may share a client: each call has a connection to itself.
    After fork(), the child opens its own connections.

    `key` is an API key, a JWT, "Bearer " followed by the token of an
    authorizer, or a function that returns one of these. The function is called
    for every request and reconnect, in the caller's thread, so it should cache
    its token and limit its own waits. The client retries a function that
    fails, unless it raises Refused with a status such as 401."""

    def __init__(self, urls: Union[str, Iterable[str]],
                 key: Union[str, Callable[[], str]], *,
                 ssl_context: "Optional[ssl.SSLContext]" = None,
                 timeout_s: Optional[float] = 15) -> None:
        self._nodes = _Nodes(urls)
        self._ssl_context, self._timeout_s = ssl_context, timeout_s
        self._idle = _Idle()
        self.key = key

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Closes the idle connections. Running calls finish and then close
        theirs. Subscriptions continue, and the client remains usable."""
        idle, self._idle = self._idle, _Idle()
        idle.close()

    publish = _blocking(_Calls.publish)
    presence = _blocking(_Calls.presence)
    history = _blocking(_Calls.history)
    erase = _blocking(_Calls.erase)

    @overload
    def subscribe(self, *channels: str, until: Optional[Literal["end"]] = None,
                  live: Literal[False] = False, batch: Literal[False] = False,
                  **begin: object
                  ) -> Generator[Union[Event, Gap], None, None]: ...

    @overload
    def subscribe(self, *channels: str, until: Optional[Literal["end"]] = None,
                  live: bool = False, batch: bool = False, **begin: object
                  ) -> Generator[_Item, None, None]: ...

    def subscribe(self, *channels: str,
                  until: Optional[Literal["end"]] = None,
                  live: bool = False, batch: bool = False, **begin: object
                  ) -> Generator[_Item, None, None]:
        """Yields Event and Gap items indefinitely. Give at most one of
        after=CURSOR, last=N, seconds=N, since=TIME, all=True and complete=True,
        which begins with a Gap if earlier events have expired. Without one, the
        subscription starts when you request the first item.

        With until="end", it stops at the end of the channel's stream, or raises
        Abandoned. A Gap comes first if the stream's beginning has expired.
        `live` adds a Live item when the replay is over, and when the snapshot
        after a reset is. `batch` yields Batch items instead of Event items."""
        subscription = _Subscription(self._nodes, channels, begin, until, live,
                                     batch)
        while True:
            try:
                request = subscription.open(self._current_key(subscription))
                connection = self._connect(request)
                with contextlib.closing(connection), \
                        _send(connection, request, _SILENCE_S) as response:
                    yield from _read(subscription, response)
                return
            except Exception as error:
                pause_s = subscription.failed(error)
            time.sleep(pause_s)

    def latest(self, *channels: str) -> Generator[Update, None, None]:
        """Follows the values of a namespace with keep = latest. Yields an
        Update when the snapshot is complete, and then one for each change. The
        map stays current for as long as you iterate."""
        values = _Values()
        while True:
            items = self.subscribe(*channels, all=True, live=True)
            try:
                with contextlib.closing(items):
                    yield from filter(None, map(values.apply, items))
            except Refused as error:
                values.failed(error)

    def _run(self, call: _Call[_T]) -> _T:
        tries, idle = _Tries(self._nodes, call.tries), self._idle
        while True:
            try:
                request = tries.request(self._current_key(tries), call.method,
                                        call.path, call.body)
                with idle.lend(request,
                               lambda: self._connect(request)) as connection:
                    body = _send(connection, request,
                                 call.timeout_s(self._timeout_s)).read()
                return call.result(json.loads(body))
            except Exception as error:
                pause_s = tries.failed(error)
            time.sleep(pause_s)

    def _current_key(self, tries: _Tries) -> str:
        if not callable(self.key):
            return self.key
        with tries.getting_key():
            return _checked(self.key())

    def _connect(self, request: _Request) -> http.client.HTTPConnection:
        scheme, _, host = request.origin.partition("://")
        if scheme == "https":
            return http.client.HTTPSConnection(host, context=self._ssl_context)
        return http.client.HTTPConnection(host)


def _send(connection: http.client.HTTPConnection, request: _Request,
          timeout_s: Optional[float]) -> http.client.HTTPResponse:
    connection.timeout = timeout_s
    if connection.sock:
        connection.sock.settimeout(timeout_s)
    connection.request(request.method, request.path, request.body,
                       request.headers)
    response = connection.getresponse()
    if response.status != 200:
        raise request.refused(response.status, response.read())
    return response


def _read(subscription: _Subscription,
          response: http.client.HTTPResponse) -> Iterator[_Item]:
    owner = os.getpid()
    try:
        while not subscription.finished:
            if os.getpid() != owner:  # it would take the parent's events
                raise _Reopen
            yield from subscription.feed(response.read1(65536))
    finally:
        if os.getpid() == owner and not response.isclosed():
            _hang_up(response.fileno())


def _hang_up(descriptor: int) -> None:
    """close() leaves a connection open while a forked child has its socket."""
    with contextlib.suppress(OSError), \
            socket.socket(fileno=socket.dup(descriptor)) as duplicate:
        duplicate.shutdown(socket.SHUT_RDWR)


class _Idle:
    """The connections that no call is using. The operations of a deque are
    atomic, so threads need no lock, which a fork could leave held.

    Each connection has its process's ID, because servers that fork in C skip
    os.register_at_fork(). A child closes its parent's connections, which sends
    nothing, even with TLS."""

    def __init__(self) -> None:
        self._stack: collections.deque[
            tuple[int, str, http.client.HTTPConnection]] = collections.deque()
        self._closed = False

    @contextlib.contextmanager
    def lend(self, request: _Request,
             connect: Callable[[], http.client.HTTPConnection]
             ) -> Iterator[http.client.HTTPConnection]:
        if request.referred:
            with contextlib.closing(connect()) as connection:
                yield connection
            return
        connection = self._take(request.origin) or connect()
        try:
            yield connection
        except BaseException as error:
            connection.close()
            if isinstance(error, _BROKEN):  # each of the others may cost a try
                self._take(None)
            raise
        if connection.sock and len(self._stack) < _CONNECTIONS_MAX:
            self._stack.append((os.getpid(), request.origin, connection))
        else:
            connection.close()
        if self._closed:
            self._take(None)

    def close(self) -> None:
        self._closed = True
        self._take(None)

    def _take(self, wanted: Optional[str]
              ) -> Optional[http.client.HTTPConnection]:
        """Closes connections until it finds a usable one to that origin."""
        while True:
            try:
                owner, origin, connection = self._stack.pop()
            except IndexError:
                return None
            if origin == wanted and owner == os.getpid():
                with selectors.DefaultSelector() as selector:
                    selector.register(connection.sock, selectors.EVENT_READ)
                    if not selector.select(0):  # or the server has closed it
                        return connection
            connection.close()


if TYPE_CHECKING:
    from _weir_asyncio import AsyncClient as AsyncClient  # noqa: F401
else:
    def __getattr__(name: str) -> object:
        """AsyncClient is loaded on first use, and is not in __all__, so that
        everything else works without aiohttp."""
        if name != "AsyncClient":
            raise AttributeError(f"module 'weir' has no attribute {name!r}")
        import _weir_asyncio
        return _weir_asyncio.AsyncClient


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
