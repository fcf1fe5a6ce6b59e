# SPDX-License-Identifier: Apache-2.0
"""weir.AsyncClient: the I/O for the protocol of weir.py, on aiohttp."""
from __future__ import annotations

import asyncio
import contextlib
import json
import os
import ssl
import weakref
from typing import (TYPE_CHECKING, Any, AsyncGenerator, AsyncIterator,
                    Awaitable, Callable, Coroutine, Iterable, Iterator, Literal,
                    TypeVar, overload)

try:
    import aiohttp
except ModuleNotFoundError as missing:
    raise ImportError("weir.AsyncClient needs aiohttp: install it, or "
                      "weir-client with the extra [asyncio]") from missing

from weir import (_CONNECTIONS_MAX, _SILENCE_S, Event, Gap, Refused, Update,
                  _Call, _Calls, _checked, _hang_up, _Item, _Nodes, _Reopen,
                  _Request, _Subscription, _Tries, _Values, _wrap)

if TYPE_CHECKING:
    from typing_extensions import Concatenate, ParamSpec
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
    After fork(), the child opens its own connections, in its own event loop."""

    def __init__(self, urls: str | Iterable[str],
                 key: str | Callable[[], str | Awaitable[str]], *,
                 ssl_context: ssl.SSLContext | None = None,
                 timeout_s: float | None = 15) -> None:
        self._nodes = _Nodes(urls)
        self._ssl_context, self._timeout_s = ssl_context, timeout_s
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

    @overload
    def subscribe(self, *channels: str, until: Literal["end"] | None = None,
                  live: Literal[False] = False, batch: Literal[False] = False,
                  **begin: object
                  ) -> AsyncGenerator[Event | Gap, None]: ...

    @overload
    def subscribe(self, *channels: str, until: Literal["end"] | None = None,
                  live: bool = False, batch: bool = False, **begin: object
                  ) -> AsyncGenerator[_Item, None]: ...

    async def subscribe(self, *channels: str,
                        until: Literal["end"] | None = None,
                        live: bool = False, batch: bool = False, **begin: object
                        ) -> AsyncGenerator[_Item, None]:
        """Yields Event and Gap items indefinitely. Give at most one of
        after=CURSOR, last=N, seconds=N, since=TIME, all=True and complete=True,
        which begins with a Gap if earlier events have expired. Without one, the
        subscription starts when you request the first item. Cancelling the wait
        for an item ends the subscription.

        With until="end", it stops at the end of the channel's stream, or raises
        Abandoned. A Gap comes first if the stream's beginning has expired.
        `live` adds a Live item when the replay is over, and when the snapshot
        after a reset is. `batch` yields Batch items instead of Event items."""
        subscription = _Subscription(self._nodes, channels, begin, until, live,
                                     batch)
        timeout = aiohttp.ClientTimeout(connect=_SILENCE_S,
                                        sock_read=_SILENCE_S)
        while True:
            session = self._open()
            try:
                request = subscription.open(
                    await self._current_key(subscription))
                response = await session.send(request, timeout)
                with session.reading(response):
                    while not subscription.finished:
                        if not session.is_own():
                            raise _Reopen
                        chunk = await response.content.readany()
                        for item in subscription.feed(chunk):
                            yield item
                return
            except Exception as error:
                session.check_open()
                pause_s = subscription.failed(error)
            await self._open().sleep(pause_s)

    async def latest(self, *channels: str) -> AsyncGenerator[Update, None]:
        """Follows the values of a namespace with keep = latest. Yields an
        Update when the snapshot is complete, and then one for each change. The
        map stays current for as long as you iterate."""
        values = _Values()
        while True:
            items = self.subscribe(*channels, all=True, live=True)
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
        if call.method == "GET" and call.wait_s:  # long polls block no others
            return await self._try(session, call)
        async with session.turn(self._timeout_s):
            return await self._try(session, call)

    async def _try(self, session: _Session, call: _Call[_T]) -> _T:
        tries = _Tries(self._nodes, call.tries)
        timeout = aiohttp.ClientTimeout(total=call.timeout_s(self._timeout_s))
        while True:
            try:
                request = tries.request(await self._current_key(tries),
                                        call.method, call.path, call.body)
                response = await session.send(request, timeout)
                with session.reading(response):
                    body = await response.read()
                return call.result(json.loads(body))
            except Exception as error:
                session.check_open()
                pause_s = tries.failed(error)
            await session.sleep(pause_s)

    def _open(self) -> _Session:
        """The session starts with the first call, which has an event loop."""
        if self._closed:
            raise RuntimeError(_CLOSED)
        if not self._session or not self._session.is_own():
            self._session = _Session(self._ssl_context)
        if self._session.loop is not asyncio.get_running_loop():
            raise RuntimeError("the client belongs to another event loop")
        return self._session

    async def _current_key(self, tries: _Tries) -> str:
        self._open()
        if not callable(self.key):
            return self.key
        with tries.getting_key():
            return _checked(await self._await_key(self.key()))

    async def _await_key(self, key: str | Awaitable[str]) -> str:
        if not isinstance(key, Awaitable):
            return key
        task = asyncio.ensure_future(key)
        try:
            await _finish(task, self._timeout_s, "the key function's result")
            with _standard_errors():
                return task.result()
        finally:
            task.cancel()


async def _finish(task: asyncio.Future[Any], timeout_s: float | None,
                  what: str) -> None:
    """asyncio.wait_for() may swallow a cancellation before Python 3.12."""
    await asyncio.wait([task], timeout=timeout_s)
    if not task.done():
        raise TimeoutError(f"timed out waiting for {what}")


@contextlib.contextmanager
def _standard_errors() -> Iterator[None]:
    """Callers catch OSError, as with weir.Client, and need not know aiohttp."""
    try:
        yield
    except asyncio.TimeoutError as error:
        raise TimeoutError("timed out") from error
    except aiohttp.InvalidURL:  # a ValueError, which no retry would cure
        raise
    except aiohttp.ClientError as error:
        raise ConnectionError(str(error)) from error


def _abandon(response: aiohttp.ClientResponse) -> None:
    """Ends the connection of an unfinished response, even if a child has its
    socket. With TLS, closing the response sends an alert that does so."""
    transport = response.connection and response.connection.transport
    if transport and response.url.scheme == "http":
        if sock := transport.get_extra_info("socket"):
            _hang_up(sock.fileno())


class _Session:
    """The part of a client that belongs to an event loop."""

    def __init__(self, ssl_context: ssl.SSLContext | None) -> None:
        self.loop = asyncio.get_running_loop()
        # ssl=True, the later default, turns verification off in aiohttp 3.8.
        connector = (aiohttp.TCPConnector(limit=0, ssl=ssl_context)
                     if ssl_context else aiohttp.TCPConnector(limit=0))
        self._http = aiohttp.ClientSession(
            connector=connector, cookie_jar=aiohttp.DummyCookieJar(),
            headers={"accept-encoding": "identity"},
            skip_auto_headers=["content-type"])
        self._turns = asyncio.Semaphore(_CONNECTIONS_MAX)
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
        self._closed.cancel()
        for response in self._responses:  # aiohttp would not wake its reader
            _abandon(response)
            response.close()
        await self._http.close()

    def check_open(self) -> None:
        if self._closed.done():
            raise RuntimeError(_CLOSED)

    async def sleep(self, seconds: float) -> None:
        await asyncio.wait([self._closed], timeout=seconds)

    @contextlib.asynccontextmanager
    async def turn(self, timeout_s: float | None) -> AsyncIterator[None]:
        task = asyncio.ensure_future(self._turns.acquire())
        try:
            await _finish(task, timeout_s,
                          f"one of {_CONNECTIONS_MAX} running calls to finish")
            yield
        finally:
            if not task.cancel():  # it has its turn
                self._turns.release()

    async def send(self, request: _Request,
                   timeout: aiohttp.ClientTimeout) -> aiohttp.ClientResponse:
        """A redirect is an error, because it would disclose the key."""
        with _standard_errors():
            response = await self._http.request(
                request.method, request.origin + request.path,
                data=request.body, headers=request.headers, timeout=timeout,
                allow_redirects=False)
        if response.status != 200:
            with self.reading(response):
                raise request.refused(response.status, await response.read())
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
