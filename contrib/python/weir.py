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
import copy
import dataclasses
import difflib
import email.utils
import errno
import functools
import hashlib
import hmac
import http.client
import inspect
import io
import itertools
import json
import logging
import math
import os
import random
import selectors
import socket
import sys
import threading
import time
import types
import urllib.parse
import urllib.request
from collections.abc import (Callable, Generator, Iterable, Iterator, Mapping,
                             Sequence)
from typing import (TYPE_CHECKING, Any, Concatenate, Generic, Literal, Optional,
                    ParamSpec, Protocol, TypeVar, Union, cast, get_args,
                    overload)

if TYPE_CHECKING:
    import ssl

__all__ = ["Abandoned", "Batch", "Client", "Empty", "Event", "Gap", "Live",
           "Page", "Presence", "Refused", "Update", "channel_segment", "verify"]

_P = ParamSpec("_P")
_T = TypeVar("_T")
_F = TypeVar("_F", bound=Callable[..., object])
_Listener = Callable[[bool], object]
_FilterValues = Sequence[Union[str, float, bool, None]]
_Conditions = Mapping[str, Union[_FilterValues, Mapping[str, _FilterValues]]]
_BROKEN = (OSError, http.client.HTTPException)
_CONNECTIONS_MAX = 100  # that a client keeps for its calls
_TRIES = 8
_TIMEOUT_S = 15
_RETRY_AFTER_MAX_S = 30
_SILENCE_S = 35  # the server sends a comment every 15 seconds
_TICK_S = 0.5  # between the checks of a request that waits
_PROBE_AFTER_S = 3
_PROBE_S = 5  # for the response to a probe
_STALE_S = 9  # of silence on a read's connection to a node that is alive
_RENEW_S = 30  # before a token expires
_INFO_S = 1  # between the streams that report a member's new info
_INFO_RETRY_S = 4  # after a node has refused such a stream
_SEARCH_S = 30  # at most, between the tries to leave an isolated node
_WARN_S = 10  # between equal warnings about a node
_ALONE_MAX = 8  # concurrent publishes; further ones share requests
_GATHER_S = 0.007  # for which a shared request collects publishes
_SHARED_MAX = 100  # publishes in a shared request
_SHARED_BYTES_MAX = 4096  # of each of them
_WAIT_MAX_S = 60
_INFINITE = {"last": 10**6, "seconds": 2**32 - 1, "limit": 1000,
             "wait": _WAIT_MAX_S}  # the server's maximums
_ERASE_WAIT_S = 15  # a frozen node delays each step of an erasure
_ERASE_IDENTIFIERS_MAX = 100
_FILTER_MEMBERS_MAX = 8
_FILTER_VALUES_MAX = 100  # of all members together
_INTERVAL_MS_MAX = 60000
_KEY_TRIES = 8  # then a key function that never worked may have a bug
_EXPIRIES_MAX = 4  # likewise, if it only returns expired tokens
_EXPIRED = "UnauthorizedException: Token has expired."
_REFUSALS = (401, 403, 413, 414, 431)  # a proxy would repeat them
_RESULT_LISTS = {"POST": "failed", "GET": "events"}  # in a result of /event
_USER_AGENT = "weir-client-python"
_HOPS_AT_ONCE = 2  # referrals in a row that are followed without a pause
_HOPS_MAX = 7  # then a reader that has not begun gives up
_WHOLE_CHANNEL: Any = object()
_ENCODER = json.JSONEncoder(ensure_ascii=False)
_SEED, _SERIALS = os.urandom(16), itertools.count()
_Selector = getattr(selectors, "PollSelector", selectors.SelectSelector)
_log = logging.getLogger("weir")


class Refused(Exception):
    """The server rejected a request. If it rejected individual events of a
    publish, `failed` lists them, and the other events were published. With
    WrongCellError, `urls` lists those that serve the channel, if known.
    `retry_after_s` is the wait that the server asked for."""
    urls: Optional[list[str]] = None
    retry_after_s: float = 0
    _foreign = _outage = False  # it is not from weir; and worth a retry

    def __init__(self, status: int, kind: str, message: Optional[str],
                 failed: Sequence[Mapping[str, Any]] = ()) -> None:
        super().__init__(f"{kind}: {message}" if message else kind)
        self.status, self.kind, self.failed = status, kind, failed

    def __reduce__(self) -> tuple[Any, ...]:
        """The default would call the constructor with only the text."""
        return _restore, (type(self), *self.args), vars(self)

    @classmethod
    def of(cls, status: int, body: Union[str, bytes],
           channels: Sequence[str] = ()) -> "Refused":
        try:
            error = json.loads(body)["errors"][0]
            message = error.get("message")
            if message == "Invalid Channel Format" and channels:
                message += _channel_rule(channels)
            elif status == 403 and not message and channels:
                message = ("the credential lacks a permission for " +
                           ascii(channels[0][:100]))
            refused = cls(status, error["errorType"], message)
            if (refused.kind == "WrongCellError" and
                    isinstance(error.get("urls"), list)):
                refused.urls = [str(url) for url in error["urls"]]
            return refused
        except (ValueError, LookupError, TypeError, AttributeError):
            refused = cls(status, f"HTTP {status}", None)
            refused._foreign = True
            return refused


class _WrongUrl(ConnectionError):
    """A 200 that is not from weir, although no URL has ever worked."""


def _restore(kind: type[Refused], *args: object) -> Refused:
    return kind.__new__(kind, *args)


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
    event: Any
    time: str
    identifier: str
    cursor: str
    end: bool = False


@dataclasses.dataclass(frozen=True)
class Batch:
    """The payloads of consecutive events. `cursor` and `end` are those of the
    last one."""
    channel: str
    events: list[Any]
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
    missed: Optional[int]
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


class Presence:
    """A member whose `info` can change, for subscribe(presence=...)."""

    def __init__(self, id: Optional[str] = None, info: object = None) -> None:
        self.id = id or os.urandom(8).hex()
        self.set_info(info)

    def set_info(self, info: object) -> None:
        """Returns at once, in any thread or task. Each subscription that is
        being read reports the newest `info`, about once a second at most."""
        dump = json.JSONEncoder(ensure_ascii=False, allow_nan=False,
                                separators=(",", ":")).encode
        # The node's refusal would end the subscription.
        if len(dump(info).encode()) > 1024 or _depth(info) > 32:
            raise ValueError("info exceeds 1,024 bytes of JSON or 32 levels")
        self._json = dump({"id": self.id, "watch": False,
                           **({} if info is None else {"info": info})})


def _depth(value: object) -> int:
    if isinstance(value, dict):
        value = list(value.values())
    if isinstance(value, (list, tuple)):
        return 1 + max(map(_depth, value), default=0)
    return 0


_Item = Union[Event, Gap, Batch, Live]


# The protocol, without I/O. A client only sends requests and sleeps.

def _filter(given: object) -> str | None:
    """A checked filter, as the text for the query."""
    if given is None:
        return None
    if not isinstance(given, Mapping):
        raise TypeError('the filter must be a mapping, such as '
                        '{"region": ["eu"]}')
    plain, count = {}, 0
    for name, condition in given.items():
        negated = isinstance(condition, Mapping) and [*condition] == ["not"]
        values = _filter_values(name, condition["not"] if negated
                                else condition)
        plain[name] = {"not": values} if negated else values
        count += len(values)
    if len(plain) > _FILTER_MEMBERS_MAX or count > _FILTER_VALUES_MAX:
        raise ValueError(f"a filter can have {_FILTER_MEMBERS_MAX} members "
                         f"and {_FILTER_VALUES_MAX} values in all")
    return _dump(plain).decode()


def _filter_values(name: object, values: object) -> list[object]:
    member = f"the filter's member {name!a}"
    if not isinstance(name, str):
        raise TypeError(f"{member} must be named by a string")
    if not isinstance(values, Sequence) or isinstance(values, (str, bytes)):
        raise TypeError(f'{member} must be a list of values, or '
                        '{"not": [...]} with such a list')
    if not all(one is None or isinstance(one, (str, int)) or
               isinstance(one, float) and math.isfinite(one)
               for one in values):
        raise TypeError(f"{member} can list only strings, finite numbers, "
                        "True, False and None")
    return list(values)


def _interval(ms: object) -> Optional[int]:
    """A node would ignore an interval that is not a number."""
    if ms is not None and (isinstance(ms, bool) or not isinstance(ms, int) or
                           not 0 <= ms <= _INTERVAL_MS_MAX):
        raise ValueError("interval_ms must be an integer from 0 to "
                         f"{_INTERVAL_MS_MAX}")
    return ms or None


@dataclasses.dataclass
class _Call(Generic[_T]):
    """A request, and the function that turns its response into the result.
    The server may hold the request for `wait_s`, on top of the timeout."""
    method: str
    path: str
    result: Callable[[Any], _T]
    tries: Optional[float]
    body: Optional[bytes] = None
    wait_s: float = 0
    channel: str = ""  # of a publish, without outer slashes
    replace: bool = False

    def timeout_s(self, usual_s: Optional[float]) -> Optional[float]:
        return usual_s and usual_s + self.wait_s

    def dropped(self, error: Optional[Exception] = None) -> _T:
        """The result of a publish with `replace` that was replaced, or that
        failed with an error that another call would retry."""
        if error and not _is_temporary(error):
            raise error
        return self.result({"failed": [], "successful": []})


def _timeout(seconds: Optional[float]) -> Optional[float]:
    """Zero and infinity mean no limit, like None."""
    return seconds if seconds and 0 < seconds < math.inf else None


def _dump(value: Any) -> bytes:
    """JSON in UTF-8. That cannot encode a surrogate, which stays an escape."""
    return _ENCODER.encode(value).encode(errors="backslashreplace")


def _new_key() -> str:
    """An idempotency key. os.urandom() would release the GIL, and so cost a
    thread switch. The process ID and the time set forks and snapshots apart."""
    unique = b"%b %d %d %d" % (_SEED, next(_SERIALS), os.getpid(),
                               time.time_ns())
    return hashlib.sha256(unique).hexdigest()[:32]


class _Calls:
    """Builds the calls. Each client wraps these methods, and takes over their
    signatures and docstrings."""

    def publish(self, channel: str, *events: object,
                keys: Optional[Sequence[str]] = None, end: bool = False,
                replace: bool = False,
                tries: Optional[float] = _TRIES) -> _Call[list[str]]:
        """Publishes the events and returns their identifiers. Pass `keys`, one
        idempotency key for each event, to deduplicate across restarts.
        `end` marks the last event as the end of the channel's stream; without
        events, it publishes None to carry the mark. If a handler drops the
        mark, the call raises Refused with the kind "EndDropped".

        `replace` is for events that the next one makes obsolete. A channel has
        one such publish running, and only the newest waits for it. One that is
        replaced or finds the node unavailable returns [], without a retry."""
        if replace and end:
            raise ValueError("replace=True could drop the end of the stream")
        if end and not events:
            events = (None,)
        body = _dump({
            "channel": channel,
            **({"end": True} if end else {}),
            "events": [_dump(event).decode() for event in events],
            "idempotencyKeys": keys or [_new_key() for _ in events]})
        return _Call("POST", "/event", functools.partial(_identifiers, channel),
                     1 if replace else tries, body, 0,
                     str(channel).strip("/"), replace)

    def presence(self, channel: str,
                 tries: Optional[float] = _TRIES) -> _Call[dict[str, Any]]:
        """Returns the channel's members as {"count": N, "members": [...]}."""
        return _Call("GET", f"/event/presence?{_query(channel=channel)}", dict,
                     tries)

    def history(self, channel: str, *, after: Optional[str] = None,
                last: Optional[float] = None, seconds: Optional[float] = None,
                since: Optional[str] = None, all: bool = False,
                before: Optional[str] = None, limit: Optional[float] = None,
                wait: Optional[float] = None,
                until: Optional[Literal["end"]] = None, complete: bool = False,
                filter: Optional[_Conditions] = None,
                tries: Optional[float] = _TRIES) -> _Call[Page]:
        """Returns one page of stored events, oldest first. Give at most one of
        `after`, `before`, `last`, `seconds`, `since`, `complete` and `all`,
        which is the default. `complete` adds a gap if earlier events have
        expired. `limit` bounds the page. With `wait`, the server waits up to
        that many seconds for an event. With until="end", the page stops at the
        end of a stream. `filter` is as for subscribe(). A page can then be
        empty although it has `more` or `previous`."""
        query = _query(channel=channel, after=after, last=last, seconds=seconds,
                       since=since, before=before, limit=limit, wait=wait,
                       until=until, all=bool(all), complete=bool(complete),
                       filter=_filter(filter))
        return _Call("GET", f"/event?{query}", _page, tries,
                     wait_s=min(wait or 0, _WAIT_MAX_S))

    def erase(self, channel: str, identifiers: Iterable[str] = _WHOLE_CHANNEL,
              *, tries: Optional[float] = _TRIES) -> _Call[dict[str, Any]]:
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

    def recheck(self, *, user: Optional[str] = None,
                channel: Optional[str] = None,
                tries: Optional[float] = _TRIES) -> _Call[dict[str, Any]]:
        """Makes all nodes ask again whether a user, or the subscribers of a
        channel or wildcard, may read. The result's "missing" lists the nodes
        that have not confirmed."""
        given = {"user": user, "channel": channel}
        body = {name: text for name, text in given.items() if text is not None}
        if not body:
            raise ValueError("pass user, channel or both")
        return _Call("POST", "/event/recheck", dict, tries, _dump(body),
                     _ERASE_WAIT_S)


def _wrap(build: Callable[..., object], method: _F) -> _F:
    """Gives a client's method the documentation of a method of _Calls."""
    wrapper: Any = functools.update_wrapper(method, build)
    [result] = get_args(build.__annotations__["return"])
    wrapper.__annotations__ = {**build.__annotations__, "return": result}
    wrapper.__signature__ = inspect.signature(build).replace(
        return_annotation=result)
    return method


def _query(**given: object) -> str:
    for name, most in _INFINITE.items():
        if isinstance(number := given.get(name), float):
            given[name] = most if number == math.inf else math.ceil(number)
    return urllib.parse.urlencode(
        {name: "true" if value is True else value
         for name, value in given.items()
         if value is not None and value is not False}, doseq=True)


def _parse(body: bytes) -> Any:
    try:
        return json.loads(body)
    except ValueError as error:
        raise ConnectionError("the response is not JSON: it was cut off, or "
                              "is not from weir") from error


def _identifiers(channel: str, response: Any) -> list[str]:
    if failed := response["failed"]:
        raise Refused(200, failed[0]["code"], failed[0].get("message"), failed)
    if response.get("end") is False:
        raise Refused(200, "EndDropped", f"the stream {channel!a} is still "
                      "open: the onPublish handler dropped the event that "
                      "would end it")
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


@dataclasses.dataclass
class _Request:
    origin: str
    method: str
    path: str
    body: Optional[bytes]
    headers: dict[str, str] = dataclasses.field(repr=False)
    referred: bool = False  # to another cell, so its connection is not kept
    tolerant: bool = False  # a URL has worked, or another one is still untried

    def probe(self) -> "_Request":
        """Keeps the prefix, by which a proxy may route."""
        prefix = self.path.partition("?")[0].rpartition("/event")[0]
        return _Request(self.origin, "GET", f"{prefix}/livez", None, {})

    def refused(self, status: int, body: bytes, retry_after: str) -> Refused:
        query = urllib.parse.parse_qs(self.path.partition("?")[2], True)
        if self.body:
            first = json.loads(self.body.partition(b"\n")[0])
            query["channel"] = [str(first.get("channel", "*"))]
        refused = Refused.of(status, body, query.get("channel", ()))
        refused.retry_after_s = _retry_after_s(retry_after)
        refused._outage = (refused._foreign and self.tolerant and
                           status // 100 != 3 and status not in _REFUSALS)
        return refused

    def parse(self, body: bytes) -> Any:
        """Returns the JSON of a response with status 200, if weir sent it."""
        if body.lstrip().startswith(b"{"):
            response = _parse(body)
            if (not self.path.partition("?")[0].endswith("/event") or
                    self.method not in _RESULT_LISTS or
                    _RESULT_LISTS[self.method] in response):
                return response
        raise self._not_weir()

    def check_stream_type(self, content_type: Optional[str]) -> None:
        if content_type and not content_type.startswith("text/event-stream"):
            raise self._not_weir()

    def _not_weir(self) -> ConnectionError:
        return (ConnectionError if self.tolerant else _WrongUrl)(
            "HTTP 200, but the response is not from weir")


def _retry_after_s(header: str) -> float:
    """The header has seconds or a date. Anything else asks for no wait."""
    with contextlib.suppress(ValueError, LookupError, OverflowError):
        if header.strip().isdigit():
            return float(header)
        if date := email.utils.parsedate_tz(header):
            return max(email.utils.mktime_tz(date) - time.time(), 0)
    return 0


class _Proxy:
    """A forward proxy. Errors may quote `address`, so it has no credentials."""

    def __init__(self, text: str) -> None:
        self.address, self.headers = "", {"user-agent": _USER_AGENT}
        with contextlib.suppress(ValueError):  # which may quote the password
            url = urllib.parse.urlsplit(text if "://" in text else f"//{text}")
            if url.scheme in ("", "http") and (host := url.hostname):
                host = f"[{host}]" if ":" in host else host
                self.address = f"{host}:{url.port or 80}"
        if not self.address:
            raise ValueError("a proxy's URL must have the form "
                             "http://[USER:PASSWORD@]HOST:PORT")
        if url.username is not None:
            self.headers["proxy-authorization"] = "Basic " + base64.b64encode(
                urllib.parse.unquote_to_bytes(
                    f"{url.username}:{url.password or ''}")).decode()


class _Proxies:
    """Chooses the proxy for each origin, including those of other cells."""
    # Its getproxies() also asks macOS, which crashes a forked process. The
    # functions that only read the environment have no type stubs.
    _urllib: Any = urllib.request

    def __init__(self, proxy: Optional[str], trust_env: bool) -> None:
        self._given = _Proxy(proxy) if proxy else None
        self._variables: dict[str, str] = (
            self._urllib.getproxies_environment() if trust_env else {})

    def choose(self, origin: str) -> Optional[_Proxy]:
        if self._given or not self._variables:
            return self._given
        url = urllib.parse.urlsplit(origin)
        text = self._variables.get(url.scheme) or self._variables.get("all")
        if not text or any(
                self._urllib.proxy_bypass_environment(host, self._variables)
                for host in (url.netloc, url.hostname)):
            return None
        return _Proxy(text)

    def head(self, request: _Request) -> tuple[str, dict[str, str]]:
        """The request's target and headers. With https, the request passes
        through a tunnel, and the node must not get the proxy's credentials."""
        if (request.origin.startswith("http:") and
                (proxy := self.choose(request.origin))):
            return (request.origin + request.path,
                    {**proxy.headers, **request.headers})
        return request.path, {"user-agent": _USER_AGENT, **request.headers}


def _checked(key: object) -> str:
    """The error omits the value, which may contain a secret."""
    if isinstance(key, str) and key.strip() and key.strip().isprintable():
        return key.strip()
    raise ValueError("the key function must return an API key or a token, as "
                     "one line of text")


def _claims(key: str) -> dict[str, Any]:
    """The unverified claims of a JWT. Any other key has none."""
    with contextlib.suppress(ValueError, TypeError):
        head, claims, _ = key.removeprefix("Bearer ").split(".")
        if head.startswith("eyJ"):
            return dict(json.loads(base64.urlsafe_b64decode(claims + "==")))
    return {}


def _user(key: str) -> tuple[object, object]:
    claims = _claims(key)
    return claims.get("iss"), claims.get("sub")


def _expiry(key: str) -> float:
    expiry = _claims(key).get("exp")
    return expiry if isinstance(expiry, (int, float)) else math.inf


class _Health:
    """What a client's calls know about one node, in monotonic time."""
    heard = -math.inf  # its last response
    silent = -math.inf  # the end of the last probe without a response
    probing = -math.inf  # until when a running probe makes others unnecessary
    warned = "", -math.inf


class _Nodes:
    """A client's URLs, and the index of the one that new calls try first."""

    def __init__(self, urls: Union[str, Iterable[str]]) -> None:
        urls = [urls] if isinstance(urls, str) else urls or ()
        self.urls = [urllib.parse.urlsplit(url) for url in urls]
        self.first = 0
        self.health: dict[str, _Health] = collections.defaultdict(_Health)
        self.last_key: Optional[str] = None
        self.worked = False  # a request has succeeded at one of the URLs


class _Watch:
    """Tells a dead node from a slow one while a request waits. HTTP has no
    ping, so a second connection probes the node, for all of a client's calls.
    Linux also reports whether the request's own connection makes progress."""

    def __init__(self, health: _Health, patience_s: float,
                 stale_s: float) -> None:
        self._health, self._patience_s = health, patience_s
        self.dead_s, self._stale_s = patience_s + _PROBE_S, stale_s
        self._moved = time.monotonic()
        self._counters = b""

    def responded(self) -> None:
        self._health.heard = time.monotonic()
        if sys.platform != "linux":  # the progress of the body is unknown
            self._stale_s = math.inf

    def wants_probe(self, sock: socket.socket) -> bool:
        """Raises if the node or the connection is dead."""
        now, info = time.monotonic(), b""
        if sys.platform == "linux":
            with contextlib.suppress(OSError):
                info = sock.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 136)
                if not self._counters:  # for a route that dies during the wait
                    for name, value in ((socket.TCP_KEEPIDLE, self._patience_s),
                                        (socket.TCP_KEEPINTVL, 1),
                                        (socket.TCP_KEEPCNT, _PROBE_S)):
                        sock.setsockopt(socket.SOL_TCP, name, math.ceil(value))
                    sock.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        # tcpi_retransmits; tcpi_bytes_acked and tcpi_bytes_received
        retransmits, counters = any(info[2:3]), info[120:136]
        if counters != self._counters:
            self._moved = now if self._counters else now - _TICK_S
        self._counters = counters
        if retransmits and now - self._moved >= self.dead_s:
            raise TimeoutError("timed out: the connection loses all packets")
        if now - self._moved >= self._stale_s:
            raise TimeoutError("timed out: the connection is silent")
        due = max(self._moved, self._health.heard) + self._patience_s
        if self._health.silent >= due:
            raise TimeoutError("timed out: the node does not respond to probes")
        return now >= max(due, self._health.probing)

    @contextlib.contextmanager
    def probing(self) -> Iterator[None]:
        """A refusal counts as a response: a node that is full or stopping still
        serves the requests that it has."""
        self._health.probing = time.monotonic() + _PROBE_S + _TICK_S
        try:
            yield
            self._health.heard = time.monotonic()
        except _BROKEN as error:
            if _is_silence(error):
                self._health.silent = time.monotonic()
            else:
                self._health.heard = time.monotonic()
        finally:
            self._health.probing = -math.inf


def _is_silence(error: BaseException) -> bool:
    return (isinstance(error, (TimeoutError, socket.timeout)) or
            getattr(error.__cause__ or error, "errno", None) in
            (errno.ETIMEDOUT, errno.EHOSTUNREACH, errno.ENETUNREACH))


def _usable(urls: list[str], secure: bool) -> list[urllib.parse.SplitResult]:
    """A credential that was sent over TLS never goes on in plain text."""
    found: dict[str, list[urllib.parse.SplitResult]] = {"http": [], "https": []}
    for text in random.sample(urls, len(urls)):
        with contextlib.suppress(ValueError, KeyError):
            url = urllib.parse.urlsplit(text)
            if url.hostname and url.port != 0:
                found[url.scheme].append(url)
    return found["https"] if secure else found["http"] or found["https"]


@functools.lru_cache
def _origin_and_prefix(url: Optional[urllib.parse.SplitResult]
                       ) -> tuple[str, str]:
    if not url or not url.hostname:
        raise ValueError("a URL needs a scheme and a host, as in "
                         "https://events.example.org")
    scheme = "https" if url.scheme == "https" else "http"
    return (f"{scheme}://{url.netloc}",
            url.path.rstrip("/").removesuffix("/event"))


class _Tries:
    """Chooses the node and the pause for the tries of one call. Each call has
    its own position, so that concurrent failures make none skip a node. After
    a referral to another cell, it tries those URLs, and then its own again."""

    def __init__(self, nodes: _Nodes, limit: Optional[float],
                 wait_s: float = 0) -> None:
        self._nodes, self._node, self._wait_s = nodes, nodes.first, wait_s
        self._limit = _TRIES if limit is None else limit
        self._failures = self._silences = 0
        self._patient = False  # silence is taken for a slow handler
        self._author: Optional[str] = None  # the key when the call was made
        self._earlier_key = nodes.last_key
        self._key = ""  # of the last request
        self._key_ended: Optional[Refused] = None  # why it needs another
        self._expiries_left: float = _EXPIRIES_MAX
        self._key_error: Optional[Exception] = None
        self._key_limit: float = _KEY_TRIES
        self._known: list[urllib.parse.SplitResult] = []  # the last referral
        self._left: list[urllib.parse.SplitResult] = []  # have not failed
        self._hops = 0
        self._hop_limit: float = _HOPS_MAX
        self._retry_at: dict[str, float] = {}  # from Retry-After, by node

    def _url(self) -> urllib.parse.SplitResult:
        return self._left[0] if self._left else self._nodes.urls[self._node]

    def is_first(self) -> bool:
        return not self._failures and not self._hops

    def watch(self, request: _Request) -> _Watch:
        """If every node seems dead, the link may only be slow, so each round
        of tries waits longer. A connection that has died behind a proxy looks
        like a slow handler, so only a read suspects that: once, and if it has a
        try left. A second call of onPublish could repeat its side effects."""
        rounds = min(self._silences // len(self._nodes.urls), 2)
        suspects = (request.method == "GET" and not self._silences and
                    not self._patient and self._failures + 1 < self._limit)
        return _Watch(self._nodes.health[self._url().netloc],
                      _PROBE_AFTER_S * 4.0 ** rounds,
                      _STALE_S + self._wait_s if suspects else math.inf)

    def got_key(self, key: object) -> str:
        """A call's first key determines its user. If the key function fails
        before that, the client's previous key does."""
        if not isinstance(key, str) or not (key := key.strip()).isprintable():
            raise ValueError("the key must be an API key or a token, as one "
                             "line of text, or a function that returns one")
        self._nodes.last_key, self._author = key, self._author or key
        return key

    def request(self, key: str, method: str, path: str,
                body: Optional[bytes] = None) -> _Request:
        origin, prefix = _origin_and_prefix(
            self._url() if self._nodes.urls else None)
        if self._key_ended and key == self._key:
            raise self._key_ended
        self._key, self._key_ended = key, None
        if (method != "GET" and self._author and key != self._author and
                _user(key) != _user(self._author)):
            raise Refused(401, "UserChanged", "the key now belongs to another "
                          "user than when the call was made")
        is_token = key.startswith(("eyJ", "Bearer "))
        headers = {"authorization" if is_token else "x-api-key": key}
        if body:
            headers["content-type"] = "application/json"
        if self._left:
            headers["connection"] = "close"
        return _Request(origin, method, prefix + path, body, headers,
                        bool(self._left), self._nodes.worked or
                        self._failures + 1 < len(self._nodes.urls))

    def succeeded(self, call: _Call[_T], response: Any) -> _T:
        self._nodes.worked = True
        return call.result(response)

    @contextlib.contextmanager
    def getting_key(self) -> Iterator[None]:
        """Any error of a key function is temporary, except for Refused."""
        try:
            yield
        except Exception as error:
            if not isinstance(error, Refused):
                self._key_error = error
                self._author = self._author or self._earlier_key
                _log.warning("the key function failed with %s",
                             type(error).__name__)
            raise

    @contextlib.contextmanager
    def despite_key_error(self) -> Iterator[None]:
        try:
            yield
        except Exception as error:
            if error is not self._key_error:  # which has been logged
                raise

    def served(self) -> None:
        """Once the client's own cell serves the channel, the last referral is
        outdated, and its URLs must not get the key again."""
        self._failures, self._hops, self._hop_limit = 0, 0, self._limit
        self._silences, self._expiries_left = 0, math.inf
        self._nodes.worked = True
        if not self._left:
            self._known = []

    def failed(self, error: Exception) -> float:
        """Returns the seconds until the next try, or raises a final error."""
        if isinstance(error, Refused) and error.urls is not None:
            return self._follow(error, error.urls)
        if (isinstance(error, Refused) and str(error) == _EXPIRED and
                error is not self._key_ended and self._expiries_left):
            self._key_ended = error
            self._expiries_left -= 1
            self._warn(error)
            return self._pause(error)
        if not _is_temporary(error) and (error is not self._key_error or
                                         self._failures + 1 >= self._key_limit):
            raise error
        if error is not self._key_error:  # whose text may contain a secret
            self._warn(error)
            self._silences += _is_silence(error)
        self._hops, now = 0, time.monotonic()
        self._retry_at[self._url().netloc] = retry_at = now + _asked_s(error)
        if self._left:
            self._left = self._left[1:]
        else:
            node, self._left = self._node, self._known
            self._node = (node + 1) % len(self._nodes.urls)
            if self._nodes.first == node:
                self._nodes.first = self._node
        # A 429 slows the caller down. Other errors concern only their node.
        if not isinstance(error, Refused) or error.status != 429:
            retry_at = self._retry_at.get(self._url().netloc, now)
        return max(retry_at - now, 0) + self._pause(error)

    def _warn(self, error: Exception) -> None:
        node, now = self._url().netloc, time.monotonic()
        text = f"{type(error).__name__}: {error}"
        health = self._nodes.health[node]
        if text != health.warned[0] or now >= health.warned[1] + _WARN_S:
            health.warned = text, now
            _log.warning("a request to %s failed with %s",
                         node.rpartition("@")[2], text)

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
            _log.warning("waiting for a cell: %s", error)
        return self._pause(error)

    def _pause(self, error: Exception) -> float:
        self._failures += 1
        if self._failures >= self._limit:
            raise error
        return 0.05 * 2.0 ** min(self._failures, 8) * random.uniform(0.5, 1)


def _asked_s(error: Exception) -> float:
    return min(error.retry_after_s if isinstance(error, Refused) else 0,
               _RETRY_AFTER_MAX_S)


def _is_temporary(error: Exception) -> bool:
    """The rule of doc/reference/http.md, "Which errors clients retry"."""
    if isinstance(error, Refused):
        return bool(error._outage or error.status in (408, 429) or
                    error.status >= 500)
    return isinstance(error, _BROKEN) and not isinstance(error, _WrongUrl)


class _Group:
    """Publishes that share an NDJSON request, which the first one starts."""

    def __init__(self, done: Any) -> None:
        self.done = done
        self.bodies: list[bytes] = []
        self._lines: list[Any] = []
        self.open, self.began = True, time.monotonic()
        self.task: Any = None  # that sends it, with asyncio
        self.left = 0  # the publishes that no longer wait for that task
        self._error: Optional[Exception] = None

    @contextlib.contextmanager
    def sending(self) -> Iterator[None]:
        try:
            yield
        except Exception as error:  # see response()
            self._error = error
        finally:
            self.open = False
            self.done.set()

    def received(self, body: bytes) -> None:
        self._lines = _parse(b"[%b]" % b",".join(body.splitlines()))

    def response(self, index: int, request: _Request) -> Any:
        """None if the publish must be repeated alone: the request was rejected
        as a whole, or the line has neither a result nor a status."""
        error = self._error
        if isinstance(error, Refused) and _is_temporary(error):
            raise copy.copy(error)
        if isinstance(error, _BROKEN):
            kind = TimeoutError if _is_silence(error) else ConnectionError
            raise kind(str(error)) from error
        line = self._lines[index] if index < len(self._lines) else {}
        if "errors" in line and (status := line["errors"][0].get("errorCode")):
            # A line lacks the Retry-After that a node sends with each 429.
            raise request.refused(status, _dump(line), "1" * (status == 429))
        return line if "successful" in line else None


class _Publishes:
    """The running publishes of a client in one process. `event` is _Latch or
    asyncio.Event.

    A request costs Python far more than an event does, so many concurrent
    publishes share requests. None waits for an earlier request, and namespaces
    stay apart, so that a slow handler delays only its own."""

    def __init__(self, event: Callable[[], Any]) -> None:
        self._event, self._lock = event, threading.RLock()
        self.running: set[object] = set()
        self._accepted: object = None  # the last node and key that worked
        self._groups: dict[str, _Group] = {}  # for those, by namespace
        self._turns: dict[str, list[Any]] = {}  # by channel: running, waiting

    def accepted(self, request: _Request) -> None:
        if (route := (request.origin, request.path,
                      request.headers)) != self._accepted:
            with self._lock:
                self._accepted, self._groups = route, {}

    def join(self, channel: str,
             request: _Request) -> Optional[tuple[_Group, int]]:
        """Returns the group and the index in it, or None to send it alone. An
        authorizer would decide about the lines of a request one at a time."""
        if (len(self.running) <= _ALONE_MAX or not request.body or
                len(request.body) > _SHARED_BYTES_MAX or
                request.headers.get("authorization", "").startswith("Bearer ")):
            return None
        route = request.origin, request.path, request.headers
        namespace = channel.partition("/")[0]
        with self._lock:
            if route != self._accepted:
                return None
            group = self._groups.get(namespace)
            if not group or not group.open or len(group.bodies) >= _SHARED_MAX:
                group = self._groups[namespace] = _Group(self._event())
            group.bodies.append(request.body)
            return group, len(group.bodies) - 1

    def seal(self, group: _Group, request: _Request) -> _Request:
        with self._lock:
            group.open = False
            self._groups = {namespace: other for namespace, other
                            in self._groups.items() if other.open}
        return dataclasses.replace(
            request, body=b"\n".join(group.bodies),
            headers={**request.headers, "content-type": "application/x-ndjson"})

    @contextlib.contextmanager
    def replacing(self, channel: str) -> Iterator[tuple[Any, list[Any]]]:
        """Yields an event to wait for, and the channel's queue. If the event is
        then no longer in the queue, a newer publish has replaced this one."""
        turn = self._event()
        with self._lock:
            queue = self._turns.setdefault(channel, [])
            if len(queue) == 2:
                queue.pop().set()
            queue.append(turn)
            queue[0].set()
        try:
            yield turn, queue
        finally:
            with self._lock:
                if turn in queue:
                    queue.remove(turn)
                    if queue:
                        queue[0].set()
                    else:
                        del self._turns[channel]


class _Reopen(Exception):
    """A subscription needs a new stream, although nothing has failed."""


class _Replace(_Reopen):
    """The stream still works, and stays open until its successor is."""


class _Isolation:
    """Reports each change. The subscriptions of one latest() share it."""

    def __init__(self, listener: Optional[_Listener]) -> None:
        self._listener, self._isolated = listener, False

    def __call__(self, isolated: bool) -> None:
        if isolated == self._isolated:
            return
        self._isolated = isolated
        if self._listener:
            self._listener(isolated)
        else:
            _log.warning("the node is isolated, so events may be delayed"
                         if isolated else "events are no longer delayed")


def _check_names(owner: str, given: Iterable[str],
                 known: Sequence[str]) -> None:
    """A node would ignore most of the names that it does not know."""
    for name in given:
        if name not in known:
            near = difflib.get_close_matches(str(name), known, 1, 0.7)
            raise TypeError(f"{owner} has no option {name!a}; " + (
                f"write {near[0]}" if near
                else f"its options are {', '.join(known)}"))


class _Subscription(_Tries):
    """Parses a subscription's streams. Each resumes where the last ended."""

    def __init__(self, nodes: _Nodes, channels: Sequence[str],
                 begin: dict[str, object], until: Optional[str], live: bool,
                 batch: bool, on_isolated: Optional[_Listener] = None) -> None:
        super().__init__(nodes, float("inf"))
        self._report = (on_isolated if isinstance(on_isolated, _Isolation)
                        else _Isolation(on_isolated))
        self.isolated = False  # the node of this stream
        self._searching = False  # the next stream must be on a better node
        self._searches, self._search_at = 0, math.inf
        self._channels, self._begin = begin.pop("channel", channels), begin
        _check_names("subscribe()", begin, (
            "after", "last", "seconds", "since", "all", "complete", "until",
            "live", "batch", "filter", "interval_ms", "on_isolated",
            "presence"))
        self._until, self._live, self._batch = until, bool(live), bool(batch)
        self._wants_live = self._live
        self._filter = _filter(begin.pop("filter", None))
        self._interval_ms = _interval(begin.pop("interval_ms", None))
        # For latest(): a node refuses even 0 without keep = latest.
        if isinstance(on_isolated, _Isolation):
            self._interval_ms = self._interval_ms or 0
        self._presence = begin.pop("presence", None)
        if isinstance(self._presence, Mapping):
            _check_names("presence", self._presence, ("id", "info"))
            self._presence = _dump({"id": os.urandom(8).hex(), **self._presence,
                                    "watch": False}).decode()
        self.member = (self._presence if isinstance(self._presence, Presence)
                       else None)
        self._info_at = math.inf  # from when new info may replace this stream
        self.renew_at = math.inf  # in monotonic time
        self.next_key: Optional[str] = None
        self.finished = False
        self._unparsed = b""

    def open(self, key: str) -> _Request:
        self._key_limit, self.next_key, self._unparsed = self._limit, None, b""
        if self.member:
            self._presence, self._info_at = self.member._json, math.inf
        begin: dict[str, object] = {"progress": True, "failover": True,
                                    **self._begin}
        if self._searching:
            begin["avoid"] = "isolated"
        self.isolated = False  # an isolated node says so before any cursor
        query = _query(channel=self._channels, until=self._until,
                       live=self._live, batch=self._batch,
                       filter=self._filter, intervalMs=self._interval_ms,
                       presence=self._presence, **begin)
        is_new = key != self._key
        request = self.request(key, "GET", f"/event/stream?{query}")
        if is_new:
            self._plan_renewal()
        return request

    def check_stream(self) -> None:
        """New info needs a new stream, and so does leaving an isolated node.
        That waits for a cursor, and for the rest of a message, which a slow
        link might otherwise never complete."""
        if "after" not in self._begin or self._unparsed:
            return
        now = time.monotonic()
        self._searching = self.isolated and now >= self._search_at
        if self._searching or (self.member and now >= self._info_at and
                               self.member._json != self._presence):
            self.next_key = self._key
            raise _Replace

    def _plan_search(self) -> None:
        rounds = min(self._searches // len(self._known or self._nodes.urls), 8)
        self._searches += 1
        self._search_at = time.monotonic() + random.uniform(0.5, 1) * min(
            0.5 * 2.0 ** rounds, _SEARCH_S)

    def _plan_renewal(self) -> None:
        """A function that caches its token is asked ever more often."""
        left_s = min(_expiry(self._key) - time.time(), 86400)
        self.renew_at = math.inf
        if left_s > 1 and _expiry(self._key) < math.inf:
            self.renew_at = time.monotonic() + max(left_s - _RENEW_S,
                                                   left_s / 2)

    @contextlib.contextmanager
    def renewing(self) -> Iterator[None]:
        """The block sets `next_key`. If that lasts longer, the client opens a
        new stream before it closes this one, so the user stays present.
        The current key is still valid, so only a denial ends the stream."""
        try:
            with self.despite_key_error():
                yield
        except Refused as error:
            if error.status in (401, 403):
                raise
            _log.warning("the key function failed with status %s", error.status)
        if self.next_key and _expiry(self.next_key) > _expiry(self._key):
            raise _Replace
        self.next_key = None
        self._plan_renewal()

    @contextlib.contextmanager
    def replacing(self) -> Iterator[None]:
        """The block opens the successor of a stream that works. If the node
        refuses that for now, as in an outage of onSubscribe, or a gateway has
        lost its route, the old stream continues, and the client tries again
        later. A search tries each URL in turn, also the current one, which may
        be a load balancer."""
        kept = self._key, self._presence, self._unparsed
        place = self._node, self._left, self.isolated
        self._patient = True
        if self._searching and self._left:
            self._left = self._known[self._searches % len(self._known):]
        elif self._searching:
            self._node = (self._node + self._searches) % len(self._nodes.urls)
        try:
            yield
        except (Refused, *_BROKEN) as error:
            if self._searching:
                self._plan_search()
            elif (isinstance(error, Refused) and _is_temporary(error) and
                  _user(self._key) == _user(kept[0])):
                self._warn(error)
            else:
                raise
            self._key, self._presence, self._unparsed = kept
            self._node, self._left, self.isolated = place
            retry_at = time.monotonic() + _asked_s(error)
            self._info_at = max(time.monotonic() + _INFO_RETRY_S, retry_at)
            self._plan_renewal()
            self.renew_at = max(self.renew_at, retry_at)
        finally:
            self._patient = self._searching = False
            if self._nodes.first == place[0]:
                self._nodes.first = self._node

    def failed(self, error: Exception) -> float:
        if not isinstance(error, _Replace):
            self._searching = False  # without a stream, any node will do
        return 0 if isinstance(error, _Reopen) else super().failed(error)

    def feed(self, chunk: bytes) -> Iterator[_Item]:
        """Yields the items that the chunk completes, until it sets `finished`.
        Raises if the server ends the response before that."""
        if not chunk:
            raise ConnectionError("the server has closed the stream")
        if self._info_at == math.inf:
            self._info_at = time.monotonic() + _INFO_S
        *messages, self._unparsed = (self._unparsed + chunk).split(b"\n\n")
        for message in messages:
            fields = dict(line.partition(": ")[::2]
                          for line in message.decode().split("\n"))
            self.served()
            if "id" in fields:
                self._begin = {"after": fields["id"]}
                self._report(self.isolated)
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
        elif kind == "isolation":
            self.isolated, self._searches = data["isolated"], 0
            self._plan_search()
            self._report(self.isolated)
        elif kind == "live":
            self._live = False
            yield Live(data["cursor"])
        elif kind == "end" and "errors" in data:
            ended = Refused.of(401, fields["data"])
            if ended.urls is not None:
                raise ended
            if ended.kind != "ServiceUnavailable":  # the authorizer is down
                self._key_ended = ended
            raise ConnectionError(f"the server has ended the stream: {ended}")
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
        _log.warning("loading the latest values again after %s", error)
        self._snapshot, self._gap = {}, None


# The synchronous client.

def _blocking(build: Callable[Concatenate[Any, _P], _Call[_T]]
              ) -> "Callable[Concatenate[Client, _P], _T]":
    def method(self: "Client", /, *args: _P.args,
               **kwargs: _P.kwargs) -> _T:
        return self._run(build(self, *args, **kwargs))
    return _wrap(build, method)


class Client:
    """`urls` is one URL, or the URLs of several nodes, which the client tries
    in turn. Threads may share a client, and their calls run in parallel.
    After fork(), the child opens its own connections.

    `key` is an API key, a JWT, "Bearer " followed by the token of an
    authorizer, or a function that returns one of these. The function is called
    for every request and reconnect, in the caller's thread, so it should cache
    its token and limit its own waits. The client retries a function that
    fails, unless it raises Refused with a status such as 401.

    `proxy` is the http:// URL of a forward proxy. Without it, the client
    connects directly, unless `trust_env` makes it follow HTTP_PROXY,
    HTTPS_PROXY, ALL_PROXY and NO_PROXY."""

    def __init__(self, urls: Union[str, Iterable[str]],
                 key: Union[str, Callable[[], str]], *,
                 ssl_context: "Optional[ssl.SSLContext]" = None,
                 timeout_s: Optional[float] = _TIMEOUT_S,
                 proxy: Optional[str] = None, trust_env: bool = False) -> None:
        self._nodes, self._proxies = _Nodes(urls), _Proxies(proxy, trust_env)
        self._ssl_context, self._timeout_s = ssl_context, _timeout(timeout_s)
        self._idle = _Idle()
        self._publishes: dict[int, _Publishes] = {}  # by process
        self._tls_locks: dict[int, threading.RLock] = {}  # likewise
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
    recheck = _blocking(_Calls.recheck)

    @overload
    def subscribe(self, *channels: str, until: Optional[Literal["end"]] = None,
                  live: Literal[False] = False, batch: Literal[False] = False,
                  after: Optional[str] = None, last: Optional[float] = None,
                  seconds: Optional[float] = None, since: Optional[str] = None,
                  all: bool = False, complete: bool = False,
                  filter: Optional[_Conditions] = None,
                  interval_ms: Optional[int] = None,
                  on_isolated: Optional[_Listener] = None,
                  presence: Union[Presence, Mapping[str, object], None] = None
                  ) -> Generator[Union[Event, Gap], None, None]: ...

    @overload
    def subscribe(self, *channels: str, until: Optional[Literal["end"]] = None,
                  live: bool = False, batch: bool = False,
                  after: Optional[str] = None, last: Optional[float] = None,
                  seconds: Optional[float] = None, since: Optional[str] = None,
                  all: bool = False, complete: bool = False,
                  filter: Optional[_Conditions] = None,
                  interval_ms: Optional[int] = None,
                  on_isolated: Optional[_Listener] = None,
                  presence: Union[Presence, Mapping[str, object], None] = None
                  ) -> Generator[_Item, None, None]: ...

    def subscribe(self, *channels: str,
                  until: Optional[Literal["end"]] = None,
                  live: bool = False, batch: bool = False,
                  on_isolated: Optional[_Listener] = None, **begin: object
                  ) -> Generator[_Item, None, None]:
        """Yields Event and Gap items indefinitely. Give at most one of
        after=CURSOR, last=N, seconds=N, since=TIME, all=True and complete=True,
        which begins with a Gap if earlier events have expired. Without one, the
        subscription starts when you request the first item.

        With until="end", it stops at the end of the channel's stream, or raises
        Abandoned. A Gap comes first if the stream's beginning has expired.
        `live` adds a Live item when the replay is over, and when the snapshot
        after a reset is. `batch` yields Batch items instead of Event items.
        `presence` has the "id" and "info" that other members see. With a
        Presence, the info can change. `on_isolated` gets True when the node has
        lost its peers, so that events may be delayed, and False when it has
        recovered or the subscription has moved to a better one.

        With a `filter` such as {"region": ["eu"], "sender": {"not": ["ann"]}},
        only matching events arrive, and gaps and the end of a stream. Dots
        reach nested members, and a list matches if one of its elements does.
        `interval_ms` is as for latest()."""
        subscription = _Subscription(self._nodes, channels, begin, until, live,
                                     batch, on_isolated)
        opened: list[tuple[contextlib.ExitStack, http.client.HTTPResponse]] = []

        def connect() -> None:
            request = subscription.open(subscription.next_key or
                                        self._current_key(subscription))
            with contextlib.ExitStack() as stream:
                connection = self._connect(request)
                stream.callback(connection.close)
                response, wire = self._send(connection, request, subscription,
                                            _SILENCE_S)
                stream.callback(_end, response, os.getpid())
                request.check_stream_type(response.getheader("content-type"))
                wire.tick = lambda _: renew()
                opened.append((stream.pop_all(), response))

        def renew() -> None:
            """An interrupted read cannot continue, so this raises _Replace only
            when the next stream is open."""
            try:
                if time.monotonic() >= subscription.renew_at:
                    with subscription.renewing():
                        subscription.next_key = self._current_key(subscription)
                subscription.check_stream()
            except _Replace:
                with subscription.replacing():
                    connect()
                    raise

        while True:
            try:
                if not opened:
                    connect()
                (stream, response), owner = opened.pop(), os.getpid()
                with stream:
                    while not subscription.finished:
                        if os.getpid() != owner:  # the parent's stream
                            raise _Reopen
                        renew()
                        yield from subscription.feed(response.read1(65536))
                return
            except Exception as error:
                pause_s = subscription.failed(error)
            time.sleep(pause_s)

    def latest(self, *channels: str, interval_ms: Optional[int] = None,
               on_isolated: Optional[_Listener] = None
               ) -> Generator[Update, None, None]:
        """Follows the values of a namespace with keep = latest, and raises
        Refused for any other. Yields an Update when the snapshot is complete,
        and then one for each change. The map stays current for as long as you
        iterate. With `interval_ms`, each channel updates at most once in that
        time, and its last value always arrives."""
        values, isolation = _Values(), _Isolation(on_isolated)
        while True:
            items = self.subscribe(*channels, all=True, live=True,
                                   interval_ms=interval_ms,
                                   on_isolated=isolation)
            try:
                with contextlib.closing(items):
                    yield from filter(None, map(values.apply, items))
            except Refused as error:
                values.failed(error)

    def _run(self, call: _Call[_T]) -> _T:
        tries = _Tries(self._nodes, call.tries, call.wait_s)
        if not call.replace:
            return self._try(call, tries)
        with self._own().replacing(call.channel) as (turn, queue):
            try:
                if not turn.is_set():
                    self._current_key(tries)  # determines the user
                turn.wait()
                if turn in queue:
                    return self._try(call, tries)
            except Exception as error:
                return call.dropped(error)
        return call.dropped()

    def _try(self, call: _Call[_T], tries: _Tries) -> _T:
        def fetch(request: _Request) -> bytes:
            with _os_errors(), idle.lend(
                    request, lambda: self._connect(request)) as connection:
                with self._send(connection, request, tries,
                                call.timeout_s(self._timeout_s))[0] as response:
                    return response.read()

        idle = self._idle
        while True:
            try:
                request = tries.request(self._current_key(tries), call.method,
                                        call.path, call.body)
                if call.channel and tries.is_first():
                    response = self._publish(call, request, fetch)
                else:
                    response = request.parse(fetch(request))
                return tries.succeeded(call, response)
            except Exception as error:
                pause_s = tries.failed(error)
            time.sleep(pause_s)

    def _publish(self, call: _Call[_T], request: _Request,
                 fetch: Callable[[_Request], bytes]) -> Any:
        """The main thread joins no group: a signal handler that publishes
        could wait for the call that it has interrupted."""
        publishes = self._own()
        try:
            publishes.running.add(fetch)
            if (threading.get_ident() != threading.main_thread().ident and
                    (joined := publishes.join(call.channel, request))):
                group, index = joined
                if index == 0:
                    with group.sending():
                        time.sleep(_GATHER_S)
                        shared = publishes.seal(group, request)
                        group.received(fetch(shared))
                group.done.wait()
                if response := group.response(index, request):
                    return response
            response = request.parse(fetch(request))
            publishes.accepted(request)
            return response
        finally:
            publishes.running.discard(fetch)

    def _own(self) -> _Publishes:
        return (self._publishes.get(pid := os.getpid()) or
                self._publishes.setdefault(pid, _Publishes(_Latch)))

    def _current_key(self, tries: _Tries) -> str:
        if not callable(self.key):
            return tries.got_key(self.key)
        with tries.getting_key():
            return tries.got_key(_checked(self.key()))

    def _connect(self, request: _Request) -> http.client.HTTPConnection:
        scheme, _, host = request.origin.partition("://")
        proxy = self._proxies.choose(request.origin)
        address = proxy.address if proxy else host
        if scheme == "http":
            return http.client.HTTPConnection(address)
        connection = http.client.HTTPSConnection(address, context=self._tls())
        if proxy:
            connection.set_tunnel(host, headers=proxy.headers)
        return connection

    def _tls(self) -> "ssl.SSLContext":
        """http.client's default context, but only one: each parses and keeps
        all of the system's authorities."""
        import ssl  # Python can be built without it
        with self._tls_locks.setdefault(os.getpid(), threading.RLock()):
            if not self._ssl_context:
                context = ssl._create_default_https_context()  # see PEP 476
                context.set_alpn_protocols(["http/1.1"])
                self._ssl_context = context
            return self._ssl_context

    def _send(self, connection: http.client.HTTPConnection, request: _Request,
              tries: _Tries, timeout_s: Optional[float]
              ) -> "tuple[http.client.HTTPResponse, _Wire]":
        def tick(left_s: float) -> None:
            if watch.wants_probe(sock) and left_s > _PROBE_S:
                with watch.probing(), \
                        contextlib.closing(self._connect(request)) as probe:
                    probe.timeout = _PROBE_S
                    target, headers = self._proxies.head(request.probe())
                    probe.request("GET", target, None, headers)
                    probe.getresponse().close()

        timeout_s = timeout_s or math.inf
        watch = tries.watch(request)
        connection.timeout = min(timeout_s, watch.dead_s)
        if connection.sock:
            connection.sock.settimeout(connection.timeout)
        body = memoryview(request.body or b"")
        length = {"content-length": str(len(body))} if body else {}
        target, headers = self._proxies.head(request)
        connection.request(request.method, target, None, {**headers, **length})
        sock = connection.sock
        wire = _Wire(sock, timeout_s, tick)
        try:
            while body:
                body = body[wire.wait(sock.send, body[:65536]):]
            connection.response_class = cast(Any, wire.response)
            response = connection.getresponse()
            if wire.ended:  # http.client takes that for the end of the headers
                raise ConnectionError("the response was cut off")
            watch.responded()
            if response.status != 200:
                with response:
                    raise request.refused(response.status, response.read(),
                                          response.getheader("retry-after", ""))
        except BaseException:
            connection.close()  # first, because its response uses the wire
            wire.close()
            raise
        finally:  # a cycle would keep a discarded client's sockets open
            connection.response_class = http.client.HTTPResponse
        return response, wire


class _CutResponse(ConnectionError, http.client.IncompleteRead):
    """A response whose body is incomplete."""


class _BadResponse(ConnectionError, http.client.BadStatusLine):
    """A response that is not HTTP."""


@contextlib.contextmanager
def _os_errors() -> Iterator[None]:
    """Lets callers catch a broken response as OSError too."""
    try:
        yield
    except OSError:
        raise
    except (http.client.IncompleteRead, http.client.BadStatusLine) as error:
        cut = isinstance(error, http.client.IncompleteRead)
        kind: type[OSError] = _CutResponse if cut else _BadResponse
        both = kind("the response " + ("was cut off" if cut else "is not HTTP"))
        vars(both).update(vars(error))
        raise both from error


class _Response(http.client.HTTPResponse):
    """Skips all interim responses. http.client skips only 100 Continue."""

    def begin(self) -> None:
        super().begin()
        while 101 < self.status < 200:
            self.headers = cast(Any, None)  # or begin() does nothing
            super().begin()


class _Latch:
    """An event that wakes its threads one after another. threading.Event wakes
    all at once, and their contention costs a third of a busy client's time."""

    def __init__(self) -> None:
        self._lock, self._set = threading.Lock(), False
        self._lock.acquire()

    def is_set(self) -> bool:
        return self._set

    def set(self) -> None:
        if not self._set:
            self._set = True
            self._lock.release()

    def wait(self) -> None:
        with self._lock:
            pass


class _Wire(io.RawIOBase):
    """A socket for one request, which calls `tick` with the remaining seconds
    while it waits. A socket's own file is unusable after a timeout."""
    ended = False

    def __init__(self, sock: socket.socket, timeout_s: float,
                 tick: Callable[[float], None]) -> None:
        self._sock, self._timeout_s, self.tick = sock, timeout_s, tick
        self._file = sock.makefile("rb", 0)  # keeps the socket open
        sock.settimeout(min(timeout_s, _TICK_S))

    def wait(self, operation: Callable[[Any], int], data: Any) -> int:
        deadline = time.monotonic() + self._timeout_s
        while True:
            try:
                return operation(data)
            except socket.timeout as error:
                if error.errno or time.monotonic() >= deadline:
                    raise
            self.tick(deadline - time.monotonic())

    def response(self, _: object, *args: Any,
                 **kwargs: Any) -> http.client.HTTPResponse:
        return _Response(cast(Any, self), *args, **kwargs)

    def makefile(self, _: str) -> io.BufferedReader:
        return io.BufferedReader(self)

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        count = self.wait(self._sock.recv_into, buffer)
        self.ended = not count
        return count

    def fileno(self) -> int:
        return self._sock.fileno()

    def close(self) -> None:
        self._file.close()
        super().close()


def _end(response: http.client.HTTPResponse, owner: int) -> None:
    if os.getpid() == owner and not response.isclosed():
        _hang_up(response.fileno())
    response.close()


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
                with _Selector() as selector:
                    selector.register(connection.sock, selectors.EVENT_READ)
                    if not selector.select(0):  # or the server has closed it
                        return connection
            connection.close()


if TYPE_CHECKING:
    from _weir_asyncio import AsyncClient as AsyncClient
    __all__ += ["AsyncClient"]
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


class _Headers(Protocol):
    def items(self) -> Iterable[tuple[str, str]]: ...


def verify(secret: str, headers: _Headers, body: bytes,
           tolerance_s: Optional[float] = 300) -> bool:
    """Returns whether a handler or webhook request has a valid signature and a
    timestamp within `tolerance_s` seconds. `body` is the raw request body."""
    tolerance_s = 300 if tolerance_s is None else tolerance_s
    fields = {name.lower(): value for name, value in headers.items()}
    stamp = fields.get("webhook-timestamp", "")
    key = (base64.urlsafe_b64decode(secret[6:] + "==")
           if secret.startswith("whsec_") else secret.encode())
    signed = f"{fields.get('webhook-id')}.{stamp}.".encode() + body
    right = b"v1," + base64.b64encode(hmac.digest(key, signed, "sha256"))
    return (any(hmac.compare_digest(given.encode(), right)
                for given in fields.get("webhook-signature", "").split()) and
            abs(time.time() - int(stamp)) <= tolerance_s)
