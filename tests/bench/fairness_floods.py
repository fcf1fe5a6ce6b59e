# SPDX-License-Identifier: Apache-2.0
"""The floods of tests/bench/fairness. A flood takes a Target and returns a
coroutine for each of its connections."""
import asyncio
import contextlib
import itertools
import json
import multiprocessing
import socket
import time
import urllib.parse

from lib import tap
from lib.http import request
from lib.websocket import PROTOCOL, credentials, frame
from public_node import user

EVE = user("eve")
LARGE = [json.dumps("x" * 200000)] * 5
# Any other response, except that of a quota, means that the flood's request is
# wrong and tests nothing.
STATUSES = (b"101", b"200", b"429", b"502", b"503", b"504")


class Target:
    """`node` is for preparations. The flood connects to `front`, which is that
    node or its proxy, and counts its requests or writes in `attempts`."""

    def __init__(self, node, front):
        self.node, self.front = node, front
        self.tls = None if front.port else front.tls_context()
        self.attempts = multiprocessing.RawValue("q")

    @contextlib.asynccontextmanager
    async def connection(self, window=None):
        """A reader and a writer. A connection that fails ends the block."""
        raw = socket.socket()
        raw.setblocking(False)
        if window:
            raw.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, window)
        await asyncio.get_running_loop().sock_connect(
            raw, (self.front.host, self.front.port or self.front.tls_port))
        reader, writer = await asyncio.open_connection(
            sock=raw, ssl=self.tls, server_hostname=self.tls and "localhost")
        try:
            yield reader, writer
        except (OSError, EOFError):
            pass
        finally:
            writer.transport.abort()

    def send(self, writer, data):
        self.attempts.value += 1
        writer.write(data)


async def read_http(reader):
    """The body of a request or response."""
    head = (await reader.readuntil(b"\r\n\r\n")).lower()
    if head.startswith(b"http/"):
        tap.true(head.split()[1] in STATUSES or b"quotaexceeded" in head,
                 f"the flood gets {head}")
    length = head.partition(b"content-length:")[2].split()
    return await reader.readexactly(int(length[0]) if length else 0)


async def discard(reader):
    with contextlib.suppress(OSError):
        while await reader.read(1 << 20):
            pass


# WebSockets

def message(kind, n, channel, who=EVE, **more):
    return frame(1, json.dumps({
        "type": kind, "id": f"{n}", "channel": channel,
        "authorization": who.pairs(), **more}).encode(), mask=bytes(4))


def sockets(count, writes, who=EVE):
    """Each socket sends `writes(its number)`, and discards what it gets."""
    upgrade = request("GET", "/event/realtime", [
        ("Upgrade", "websocket"), ("Connection", "Upgrade"),
        ("Sec-WebSocket-Version", 13), ("Sec-WebSocket-Key", "A" * 22 + "=="),
        ("Sec-WebSocket-Protocol", f"{PROTOCOL}, {credentials(who.pairs())}")])
    init = frame(1, b'{"type":"connection_init","pace":true,"window":true}')

    async def one(target, number):
        async with target.connection() as (reader, writer):
            writer.write(upgrade)
            await read_http(reader)
            writer.write(init)
            await reader.readuntil(b"connection_ack")
            reading = asyncio.create_task(discard(reader))
            for data in writes(number):
                target.send(writer, data)
                await writer.drain()
                await asyncio.sleep(0)
            await reading

    return lambda target: [one(target, n) for n in range(count)]


def publishes(count, events, batch):
    data = message("publish", 0, "/n/eve", events=events) * batch
    return sockets(count, lambda _: itertools.repeat(data))


def subscribes(count, who=EVE, **more):
    return sockets(count, lambda s: (b"".join(
        message("subscribe", n, f"/n/{s}/{n}", who, **more)
        for n in range(first, first + 20)) for first in range(0, 200, 20)), who)


def unfinished(target):
    data = frame(1, bytes(1 << 20), mask=bytes(4))[:-1]
    return sockets(150, lambda _: [data])(target)


def subscribe_loop(target):
    data = b"".join(
        message("subscribe", n, "/n/room") +
        frame(1, b'{"type":"unsubscribe","id":"%d"}' % n) for n in range(100))
    return sockets(1, lambda _: itertools.repeat(data))(target)


def presence_entries(target):
    """More entries in one room than its list of members holds."""
    return sockets(1, lambda _: (
        message("subscribe", n, "/n/room",
                presence={"id": f"tab-{n}", "watch": False})
        for n in range(150)))(target)


# HTTP

def http(method, path, body=None, fields=()):
    return request(method, path, [*EVE.pairs().items(), *fields], body)


def connections(count, use, window=None):
    """Each of them runs `use`, and is replaced when that returns. They open one
    after another, because a connection has no user before its first request,
    and a few hundred of those would fill the benchmark's small node."""
    opening = asyncio.Lock()

    async def one(target):
        while True:
            async with opening:
                await asyncio.sleep(0.002)
            async with target.connection(window) as (reader, writer):
                await use(target, reader, writer)

    return lambda target: [one(target) for _ in range(count)]


def requests(count, make, pause_s=0):
    """Each connection repeats `make(a new number)`, also after a 429."""
    numbers = itertools.count()

    async def use(target, reader, writer):
        while True:
            target.send(writer, make(next(numbers)))
            await read_http(reader)
            await asyncio.sleep(pause_s)

    return connections(count, use)


def retries(target):
    data = http("POST", "/event", json.dumps(
        {"channel": "/n/eve", "events": LARGE}).encode())
    return requests(200, lambda _: data)(target)


def replays(target):
    target.node.publish("/n/eve", *["x" * 1000] * 300)
    return requests(200, lambda n: http(
        "GET", f"/event?channel=/n/eve&all=true&limit={100 + n % 900}"))(target)


def poll(node):
    after = node.page("/n/eve")["next"]
    return http("GET", f"/event?channel=/n/eve&after={after}&wait=45")


def abandoned_polls(target):
    data = poll(target.node)

    async def use(target, _, writer):
        target.send(writer, data)
        await asyncio.sleep(0.005)

    return connections(4, use)(target)


def left_open(data):
    """400 requests stay open. One that ends is repeated after a second."""
    async def use(target, reader, writer):
        target.send(writer, data)
        with contextlib.suppress(OSError, EOFError):
            await read_http(reader)
        await discard(reader)
        await asyncio.sleep(1)

    return connections(400, use)


def open_polls(target):
    return left_open(poll(target.node))(target)


def open_ndjson(target):
    return left_open(http("POST", "/event?channel=/n/eve", fields=[
        ("Content-Type", "application/x-ndjson"),
        ("Transfer-Encoding", "chunked")]) + b"1\r\n\n\r\n")(target)


def large_page(node):
    node.publish("/n/eve", *["x" * 200000] * 5)
    return http("GET", "/event?channel=/n/eve")


def unread_pages(target):
    data = large_page(target.node)

    async def use(target, _, writer):
        writer.transport.pause_reading()
        target.send(writer, data)
        await asyncio.sleep(30)

    return connections(250, use, window=4096)(target)


def large_pages(target):
    data = large_page(target.node)
    return requests(200, lambda _: data)(target)


def refused_raw(target):
    query = "".join(f"&channel=/n/eve/{n}" for n in range(1000))
    data = http("POST", f"/event?raw=true{query}", b"1")
    return requests(200, lambda _: data)(target)


def new_channels(namespace):
    """Each event has 10 KB and a channel of its own."""
    event = json.dumps("x" * 10000).encode()
    return requests(4, lambda n: http(
        "POST", f"/event?raw=true&channel=/{namespace}/eve/{n}", event), 0.004)


# Filters

# As many as one user can hold with the limits that `weir init` writes.
FILTER_SOCKETS, FILTERS_PER_SOCKET = 20, 200
BUSY_EVENTS_PER_S = 1000
MEMBERS = {name: 0 for name in "abcdefgh"}


def costliest(number):
    """A filter of 8 members and 100 values, which differs for each number. An
    event with MEMBERS is compared with every value, and fails only the last
    condition."""
    values = range(100 * number + 1, 100 * number + 101)
    *first, last = MEMBERS
    return {name: {"not": list(values[n::8])}
            for n, name in enumerate(first)} | {last: list(values[7::8])}


async def busy_channel(target):
    """The backend's publishes, which no limit of a user applies to."""
    events = [json.dumps(MEMBERS)] * 5
    body = json.dumps({"channel": "/n/busy", "events": events}).encode()
    data = request("POST", "/event", [("x-api-key", target.node.key())], body)
    async with target.connection() as (reader, writer):
        reading = asyncio.create_task(discard(reader))
        for moment in itertools.count(time.monotonic(),
                                      len(events) / BUSY_EVENTS_PER_S):
            await asyncio.sleep(moment - time.monotonic())
            tap.true(not reading.done(), "the backend's connection is open")
            target.send(writer, data)
            await writer.drain()


def filters(target):
    return [busy_channel(target), *sockets(FILTER_SOCKETS, lambda s: (
        message("subscribe", n, "/n/busy",
                filter=costliest(s * FILTERS_PER_SOCKET + n))
        for n in range(FILTERS_PER_SOCKET)))(target)]


def haystack(node):
    """More than one search reads, in events that are slow to parse."""
    event = {f"{n:x}": 0.5 for n in range(256, 15000)} | MEMBERS
    node.publish("/n/eve", *[event] * 100, per_request=1)


def page_searches(target):
    """Forward and backward, on the channel and on a wildcard."""
    def make(n):
        text = urllib.parse.quote(json.dumps(costliest(n)))
        return http("GET", f"/event?channel={('/n/eve', '/n/*')[n // 2 % 2]}"
                    f"&{('all=true', 'last=100')[n % 2]}&filter={text}")

    haystack(target.node)
    return requests(200, make)(target)


def last_searches(target):
    haystack(target.node)
    return sockets(FILTER_SOCKETS, lambda s: (
        message("subscribe", n, ("/n/eve", "/n/*")[n % 2], replay={"last": 100},
                filter=costliest(s * FILTERS_PER_SOCKET + n))
        for n in range(FILTERS_PER_SOCKET)))(target)
