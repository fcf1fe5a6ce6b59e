# SPDX-License-Identifier: Apache-2.0
"""weir.AsyncClient: the I/O for the protocol of weir.py, on aiohttp."""
from __future__ import annotations

import asyncio
import contextlib
import contextvars
import math
import os
import ssl
import time
import weakref
from collections.abc import (AsyncGenerator, Awaitable, Callable, Coroutine,
                             Iterable, Iterator, Mapping)
from typing import Any, Concatenate, Literal, ParamSpec, TypeVar, overload

try:
    import aiohttp
except ModuleNotFoundError as missing:
    raise ImportError("weir.AsyncClient needs aiohttp: install it, or "
                      "weir-client with the extra [asyncio]") from missing

from weir import (_CONNECTIONS_MAX, _GATHER_S, _PROBE_S, _SILENCE_S, _TICK_S,
                  _TIMEOUT_S, Event, Gap, Presence, Refused, Update, _Call,
                  _Calls, _checked, _Conditions, _Group, _hang_up, _is_silence,
                  _Isolation, _Item, _Listener, _Nodes, _Proxies, _Publishes,
                  _Reopen, _Replace, _Request, _Subscription, _timeout,
                  _Tries, _Values, _Watch, _wrap)

_P = ParamSpec("_P")
_T = TypeVar("_T")
_CLOSED = "the client is closed"

# A child must neither close nor finalize the sessions that it inherits. That
# would end the parent's TLS sessions, and remove the parent's sockets from the
# epoll set that both share. The extra reference outlasts the interpreter.
_sessions: weakref.WeakSet[_Session] = weakref.WeakSet()
_inherited: set[_Session] = set()
with contextlib.suppress(ImportError, AttributeError):  # only CPython has it
    import ctypes
    ctypes.pythonapi.Py_IncRef(ctypes.py_object(_inherited))
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=lambda: _inherited.update(_sessions))


def _awaitable(
        build: Callable[Concatenate[Any, _P], _Call[_T]]
) -> Callable[Concatenate[AsyncClient, _P], Coroutine[Any, Any, _T]]:
    async def method(self: AsyncClient, /, *args: _P.args,
                     **kwargs: _P.kwargs) -> _T:
        return await self._run(build(self, *args, **kwargs))
    return _wrap(build, method)


class AsyncClient:
    """weir.Client for asyncio, with the same arguments, results and errors.
    `key` may also be an async function, which has `timeout_s` to return.

    The tasks of one event loop may share a client. It runs 100 calls at once,
    not counting subscriptions and history(wait=N). A further call waits for
    `timeout_s`, and then raises TimeoutError without having sent anything.
    Publishes with `replace` have another 100 turns, so they delay no others.
    After fork(), the child opens its own connections, in its own event loop."""

    def __init__(self, urls: str | Iterable[str],
                 key: str | Callable[[], str | Awaitable[str]], *,
                 ssl_context: ssl.SSLContext | None = None,
                 timeout_s: float | None = _TIMEOUT_S,
                 proxy: str | None = None, trust_env: bool = False) -> None:
        self._nodes, self._proxies = _Nodes(urls), _Proxies(proxy, trust_env)
        self._ssl_context, self._timeout_s = ssl_context, _timeout(timeout_s)
        self._session: _Session | None = None
        self._closed = False
        self.key = key

    async def __aenter__(self) -> AsyncClient:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()

    async def aclose(self) -> None:
        """Closes every connection. Running and later calls and subscriptions
        raise RuntimeError."""
        self._closed = True
        if self._session and self._session.is_own():
            await self._session.close()

    publish = _awaitable(_Calls.publish)
    presence = _awaitable(_Calls.presence)
    history = _awaitable(_Calls.history)
    erase = _awaitable(_Calls.erase)
    recheck = _awaitable(_Calls.recheck)

    @overload
    def subscribe(self, *channels: str, until: Literal["end"] | None = None,
                  live: Literal[False] = False, batch: Literal[False] = False,
                  after: str | None = None, last: float | None = None,
                  seconds: float | None = None, since: str | None = None,
                  all: bool = False, complete: bool = False,
                  filter: _Conditions | None = None,
                  interval_ms: int | None = None,
                  on_isolated: _Listener | None = None,
                  presence: Presence | Mapping[str, object] | None = None
                  ) -> AsyncGenerator[Event | Gap, None]: ...

    @overload
    def subscribe(self, *channels: str, until: Literal["end"] | None = None,
                  live: bool = False, batch: bool = False,
                  after: str | None = None, last: float | None = None,
                  seconds: float | None = None, since: str | None = None,
                  all: bool = False, complete: bool = False,
                  filter: _Conditions | None = None,
                  interval_ms: int | None = None,
                  on_isolated: _Listener | None = None,
                  presence: Presence | Mapping[str, object] | None = None
                  ) -> AsyncGenerator[_Item, None]: ...

    async def subscribe(self, *channels: str,
                        until: Literal["end"] | None = None,
                        live: bool = False, batch: bool = False,
                        on_isolated: _Listener | None = None, **begin: object
                        ) -> AsyncGenerator[_Item, None]:
        """Yields Event and Gap items indefinitely. Give at most one of
        after=CURSOR, last=N, seconds=N, since=TIME, all=True and complete=True,
        which begins with a Gap if earlier events have expired. Without one, the
        subscription starts when you request the first item. Cancelling the wait
        for an item ends the subscription.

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

        async def connect() -> aiohttp.ClientResponse:
            request = subscription.open(subscription.next_key or
                                        await self._current_key(subscription))
            response = await session.stream(request, subscription)
            stream.close()  # the previous one
            stream.enter_context(session.reading(response))
            return response

        with contextlib.ExitStack() as stream:
            response = None
            while True:
                session = self._open()
                try:
                    if response is None:
                        response = await connect()
                    else:
                        with subscription.replacing():
                            response = await connect()
                    while not subscription.finished:
                        was = subscription.isolated  # a change restarts _renew
                        with _task(self._renew(subscription)) as renewal:
                            while (not subscription.finished and
                                   subscription.isolated == was):
                                if not session.is_own():
                                    raise _Reopen
                                with _standard_errors():
                                    chunk = await _read(response, renewal)
                                for item in subscription.feed(chunk):
                                    session.check_open()
                                    yield item
                    return
                except Exception as error:
                    session.check_open()
                    pause_s = subscription.failed(error)
                    if not isinstance(error, _Replace):
                        stream.close()
                        response = None
                await self._open().sleep(pause_s)

    async def _renew(self, subscription: _Subscription) -> None:
        """Runs beside a stream, until it raises _Replace. It polls a member's
        info, which another thread may set, and the time for a search."""
        polls = subscription.member or subscription.isolated
        tick_s = _TICK_S if polls else math.inf
        while (pause_s := min(subscription.renew_at - time.monotonic(),
                              tick_s)) < math.inf:
            await self._open().sleep(pause_s)
            if time.monotonic() >= subscription.renew_at:
                with subscription.renewing():
                    subscription.next_key = await self._current_key(
                        subscription)
            subscription.check_stream()

    async def latest(self, *channels: str, interval_ms: int | None = None,
                     on_isolated: _Listener | None = None
                     ) -> AsyncGenerator[Update, None]:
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
                async for item in items:
                    if update := values.apply(item):
                        yield update
            except Refused as error:
                values.failed(error)
            finally:
                await items.aclose()

    async def _run(self, call: _Call[_T]) -> _T:
        session = self._open()
        tries = _Tries(self._nodes, call.tries, call.wait_s)
        if call.method == "GET" and call.wait_s:  # long polls block no others
            return await self._try(session, call, tries)
        if not call.replace:
            await self._take_turn(session, tries)
            try:
                return await self._try(session, call, tries)
            finally:
                session.turns.release()
        with session.publishes.replacing(call.channel) as (turn, queue):
            try:
                if not turn.is_set() or session.replace_turns.locked():
                    await self._current_key(tries)  # determines the user
                await turn.wait()
                if turn in queue:
                    async with session.replace_turns:
                        if turn is queue[-1]:
                            return await self._try(session, call, tries)
            except Exception as error:
                return call.dropped(error)
        return call.dropped()

    async def _take_turn(self, session: _Session, tries: _Tries) -> None:
        if not session.turns.locked():
            await session.turns.acquire()
            return
        task = asyncio.ensure_future(session.turns.acquire())
        try:
            with tries.despite_key_error():
                await self._current_key(tries)  # determines the user
            await session.finish(task, self._timeout_s, "one of "
                                 f"{_CONNECTIONS_MAX} running calls to finish")
        except BaseException:
            if not task.cancel():  # it has its turn
                session.turns.release()
            raise

    async def _try(self, session: _Session, call: _Call[_T],
                   tries: _Tries) -> _T:
        def fetch(request: _Request) -> Awaitable[bytes]:
            return session.fetch(request, tries,
                                 call.timeout_s(self._timeout_s))

        while True:
            try:
                request = tries.request(await self._current_key(tries),
                                        call.method, call.path, call.body)
                if call.channel and tries.is_first():
                    response = await session.publish(call.channel, request,
                                                     fetch)
                else:
                    response = request.parse(await fetch(request))
                return tries.succeeded(call, response)
            except Exception as error:
                session.check_open()
                pause_s = tries.failed(error)
            await session.sleep(pause_s)

    def _open(self) -> _Session:
        """The session starts with the first call, which has an event loop."""
        if self._closed:
            raise RuntimeError(_CLOSED)
        if not self._session or not self._session.is_own():
            self._session = _Session(self._ssl_context, self._proxies)
        if self._session.loop is not asyncio.get_running_loop():
            raise RuntimeError("the client belongs to another event loop")
        return self._session

    async def _current_key(self, tries: _Tries) -> str:
        self._open()
        if not callable(self.key):
            return tries.got_key(self.key)
        with tries.getting_key():
            try:
                key = await self._await_key(self.key())
                return tries.got_key(_checked(key))
            except RuntimeError:
                if not self._closed:
                    raise
        raise RuntimeError(_CLOSED)  # which is no failure of the function

    async def _await_key(self, key: str | Awaitable[str]) -> str:
        if not isinstance(key, Awaitable):
            return key
        with _task(key) as task:
            await self._open().finish(task, self._timeout_s,
                                      "the key function's result")
            with _standard_errors():
                return task.result()


async def _read(response: aiohttp.ClientResponse,
                renewal: asyncio.Future[None]) -> bytes:
    """Returns the next chunk, or raises what the renewal raises."""
    if renewal.done():
        renewal.result()
        return await response.content.readany()
    with _task(response.content.readany()) as chunk:
        both: list[asyncio.Future[Any]] = [chunk, renewal]
        await asyncio.wait(both, return_when=asyncio.FIRST_COMPLETED)
        if not chunk.done():
            renewal.result()
        return await chunk


@contextlib.contextmanager
def _task(awaitable: Awaitable[_T]) -> Iterator[asyncio.Future[_T]]:
    """A task that ends with the block."""
    task = asyncio.ensure_future(awaitable)
    # Or asyncio would log an error that the block no longer needs.
    task.add_done_callback(lambda _: task.cancelled() or task.exception())
    try:
        yield task
    finally:
        task.cancel()


@contextlib.contextmanager
def _standard_errors() -> Iterator[None]:
    """Callers catch OSError, as with weir.Client, and need not know aiohttp."""
    try:
        yield
    except asyncio.TimeoutError as error:
        raise TimeoutError(str(error) or "timed out") from error
    except aiohttp.InvalidURL:  # a ValueError, which no retry would cure
        raise
    except aiohttp.ServerDisconnectedError as error:  # may quote the headers
        raise ConnectionError("Server disconnected") from error
    except aiohttp.ClientError as error:
        raise ConnectionError(str(error)) from error


def _abandon(response: aiohttp.ClientResponse) -> None:
    """Ends the connection of an unfinished response, even if a child has its
    socket. With TLS, closing the response sends an alert that does so."""
    transport = response.connection and response.connection.transport
    if transport and response.url.scheme == "http":
        if sock := transport.get_extra_info("socket"):
            _hang_up(sock.fileno())


class _Guard:
    """Aborts the connection of its block's request if the watch finds it dead.
    Most requests finish before the first tick, and never need the task."""
    current: contextvars.ContextVar[_Guard | None] = contextvars.ContextVar(
        "weir", default=None)

    def __init__(self, session: _Session, request: _Request,
                 tries: _Tries) -> None:
        self._session, self._request = session, request
        self.watch = tries.watch(request)
        self.silences = session.silences
        self.transport: asyncio.Transport | None = None
        self.error: Exception | None = None

    def __enter__(self) -> _Watch:
        self._pending: asyncio.Handle | asyncio.Task[None] = (
            asyncio.get_running_loop().call_later(_TICK_S, self._start))
        self.current.set(self)
        return self.watch

    def __exit__(self, _: object, error: object, __: object) -> None:
        self.current.set(None)
        self._pending.cancel()
        if self.error or isinstance(error, OSError) and _is_silence(error):
            self._session.silences += 1
        if self.error and not isinstance(error, asyncio.CancelledError):
            raise self.error from None

    def _start(self) -> None:
        self._pending = asyncio.create_task(self._run())

    async def _run(self) -> None:
        while True:
            if self.transport and not self.transport.is_closing():
                sock = self.transport.get_extra_info("socket")
                try:
                    if sock and self.watch.wants_probe(sock):
                        with self.watch.probing(), _standard_errors():
                            await self._session.probe(self._request)
                except TimeoutError as error:
                    self.error = error
                    self.transport.abort()
                    return
            await asyncio.sleep(_TICK_S)


class _Connector(aiohttp.TCPConnector):
    """Shows a guard its request's connection before there is a response.
    After a request has timed out, idle connections may be dead too, so each has
    its session's count of such requests at its last use."""
    _used: weakref.WeakKeyDictionary[Any, int] = weakref.WeakKeyDictionary()

    async def connect(self, *args: Any, **kwargs: Any) -> Any:
        guard = _Guard.current.get()
        if guard and guard.error:  # aiohttp repeats some aborted requests
            raise guard.error
        connection = await super().connect(*args, **kwargs)
        if guard:
            silences = guard.silences
            while self._used.get(connection.protocol, math.inf) < silences:
                connection.close()
                connection = await super().connect(*args, **kwargs)
            guard.transport = connection.transport
            self._used[connection.protocol] = silences
        return connection


def _pool(ssl_context: ssl.SSLContext | None) -> aiohttp.ClientSession:
    connector = _Connector(limit=0, ssl=ssl_context or True)
    return aiohttp.ClientSession(
        connector=connector, cookie_jar=aiohttp.DummyCookieJar(),
        headers={"accept-encoding": "identity"},
        skip_auto_headers=["content-type"])


class _Session:
    """The part of a client that belongs to an event loop."""

    def __init__(self, ssl_context: ssl.SSLContext | None,
                 proxies: _Proxies) -> None:
        self.loop, self._proxies = asyncio.get_running_loop(), proxies
        self._ssl_context, self._http = ssl_context, _pool(ssl_context)
        self.turns = asyncio.Semaphore(_CONNECTIONS_MAX)
        self.replace_turns = asyncio.Semaphore(_CONNECTIONS_MAX)
        self.silences = 0
        self.publishes = _Publishes(asyncio.Event)
        self._awaited: set[asyncio.Future[Any]] = set()
        self._responses: set[aiohttp.ClientResponse] = set()
        self._closed: asyncio.Future[None] = self.loop.create_future()
        self._owner = os.getpid()
        _sessions.add(self)

    def is_own(self) -> bool:
        if self._owner == os.getpid():
            return True
        _inherited.add(self)  # a fork in C may have skipped the hook
        return False

    async def close(self) -> None:
        for future in self._closed, *self._awaited:
            future.cancel()
        for response in self._responses:  # aiohttp would not wake its reader
            _abandon(response)
            response.close()
        await self._http.close()

    def check_open(self) -> None:
        if self._closed.done():
            raise RuntimeError(_CLOSED)

    async def sleep(self, seconds: float) -> None:
        await asyncio.wait([self._closed], timeout=seconds)

    async def finish(self, task: asyncio.Future[Any], timeout_s: float | None,
                     what: str) -> None:
        """Waits for the task. Closing the client cancels it."""
        self._awaited.add(task)
        try:
            await asyncio.wait([task], timeout=timeout_s)
        finally:
            self._awaited.discard(task)
        self.check_open()
        if not task.done():
            raise TimeoutError(f"timed out waiting for {what}")

    async def publish(self, channel: str, request: _Request,
                      fetch: Callable[[_Request], Awaitable[bytes]]) -> Any:
        try:
            self.publishes.running.add(fetch)
            if joined := self.publishes.join(channel, request):
                group, index = joined
                if index == 0:
                    group.task = self.loop.create_task(
                        self._share(group, request, fetch))
                try:
                    await group.done.wait()
                finally:
                    group.left += 1
                    if group.left == len(group.bodies):
                        group.open = False
                        group.task.cancel()
                if response := group.response(index, request):
                    return response
            response = request.parse(await fetch(request))
            self.publishes.accepted(request)
            return response
        finally:
            self.publishes.running.discard(fetch)

    async def _share(self, group: _Group, request: _Request,
                     fetch: Callable[[_Request], Awaitable[bytes]]) -> None:
        """A task of its own, so that cancelling one publish spares the rest."""
        with group.sending():
            await self.sleep(group.began + _GATHER_S - time.monotonic())
            group.received(await fetch(self.publishes.seal(group, request)))

    async def fetch(self, request: _Request, tries: _Tries,
                    timeout_s: float | None) -> bytes:
        with _Guard(self, request, tries) as watch:
            response = await self._send(request, aiohttp.ClientTimeout(
                total=timeout_s, sock_connect=watch.dead_s))
            watch.responded()
            with self.reading(response):
                return await response.read()

    async def stream(self, request: _Request,
                     tries: _Tries) -> aiohttp.ClientResponse:
        with _Guard(self, request, tries) as watch:
            response = await self._send(request, aiohttp.ClientTimeout(
                connect=_SILENCE_S, sock_connect=watch.dead_s,
                sock_read=_SILENCE_S))
        try:
            request.check_stream_type(response.headers.get("content-type"))
        except ConnectionError:
            response.close()
            raise
        return response

    async def probe(self, request: _Request) -> None:
        """With a pool of its own, because an idle connection may be dead."""
        timeout = aiohttp.ClientTimeout(sock_connect=_PROBE_S,
                                        sock_read=_PROBE_S)
        async with _pool(self._ssl_context) as http:
            (await self._request(http, request.probe(), timeout)).close()

    async def _request(self, http: aiohttp.ClientSession, request: _Request,
                       timeout: aiohttp.ClientTimeout
                       ) -> aiohttp.ClientResponse:
        """It follows no redirect, because that would disclose the key.
        aiohttp's own trust_env would add credentials from .netrc."""
        proxy = self._proxies.choose(request.origin)
        return await http.request(
            request.method, request.origin + request.path, data=request.body,
            headers=self._proxies.head(request)[1], timeout=timeout,
            proxy=f"http://{proxy.address}" if proxy else None,
            proxy_headers=proxy.headers if proxy else None,
            allow_redirects=False)

    async def _send(self, request: _Request,
                    timeout: aiohttp.ClientTimeout) -> aiohttp.ClientResponse:
        with _standard_errors():
            response = await self._request(self._http, request, timeout)
        if response.status != 200:
            with self.reading(response):
                raise request.refused(response.status, await response.read(),
                                      response.headers.get("retry-after", ""))
        return response

    @contextlib.contextmanager
    def reading(self, response: aiohttp.ClientResponse) -> Iterator[None]:
        """Not an async generator: an event loop that shuts down would finalize
        it before the subscription that uses it."""
        self._responses.add(response)
        try:
            self.check_open()
            with _standard_errors():
                yield
        finally:
            if self.is_own():
                self._responses.remove(response)
                _abandon(response)
                response.release()  # keeps the connection if all was read
