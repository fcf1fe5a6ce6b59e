# SPDX-License-Identifier: Apache-2.0
"""A TCP proxy on loopback, for asyncio, that behaves like a bad network."""
import asyncio
import contextlib
import math

UP, DOWN = 0, 1
BAD_GATEWAY = (b"HTTP/1.1 502 Bad Gateway\r\ncontent-length: 6\r\n"
               b"connection: close\r\n\r\n<html>")

# A condition applies to all connections until the next fault.
CONDITIONS = (
    "delay",     # holds each chunk for up to 400 ms
    "throttle",  # passes 4 KB a second, in small pieces
    "stall",     # holds all data, and delivers it afterwards
    "refuse",    # closes new connections
    "502",       # responds to new connections like a load balancer
    "ignore")    # freezes new connections
# An incident hits the connections that are open.
INCIDENTS = (
    "cut",       # closes them
    "tear",      # closes them within the node's next bytes
    "deafen",    # drops all that the node sends, also its close
    "freeze")    # does so in both directions


class Link:
    def __init__(self, client):
        self.writers = [client]
        self.dropped = set()  # directions
        self.bytes_left = [math.inf, math.inf]

    def close(self):
        for writer in self.writers:
            writer.close()


class FaultProxy:
    def __init__(self, node, random):
        self.node, self.random = node, random
        self.links = {}  # with their tasks
        self.condition = self.server = self.url = None

    async def __aenter__(self):
        self.server = await asyncio.start_server(self.serve, "127.0.0.1", 0)
        self.url = f"http://127.0.0.1:{self.server.sockets[0].getsockname()[1]}"
        return self

    async def __aexit__(self, *_):
        self.server.close()
        self.inject(None, "cut")
        await asyncio.gather(*self.links.values())

    def inject(self, condition, incident):
        """A frozen connection never recovers, so its client must notice."""
        self.condition = condition
        for link in self.links:
            if incident == "cut":
                link.close()
            elif incident == "tear":
                link.bytes_left[DOWN] = self.random.randrange(600)
            elif incident == "deafen":
                link.dropped |= {DOWN}
            elif incident == "freeze":
                link.dropped |= {UP, DOWN}

    async def serve(self, reader, writer):
        link = Link(writer)
        self.links[link] = asyncio.current_task()
        if self.condition == "ignore":
            link.dropped |= {UP, DOWN}
        with contextlib.closing(link), contextlib.suppress(OSError):
            if self.condition == "502":
                await reader.read(65536)
                writer.write(BAD_GATEWAY)
            elif self.condition != "refuse":
                from_node, to_node = await asyncio.open_connection(
                    self.node.host, self.node.port)
                link.writers.append(to_node)
                await asyncio.gather(self.pump(link, UP, reader, to_node),
                                     self.pump(link, DOWN, from_node, writer))
        del self.links[link]

    async def pump(self, link, direction, reader, writer):
        with contextlib.suppress(OSError):
            while data := await reader.read(
                    200 if self.condition == "throttle" else 65536):
                await self.hold(len(data))
                if direction in link.dropped:
                    continue
                writer.write(data[:min(len(data), link.bytes_left[direction])])
                await writer.drain()
                link.bytes_left[direction] -= len(data)
                if link.bytes_left[direction] <= 0:
                    break
        # The client's close always passes, in place of the node's TCP timeout.
        if direction == UP or DOWN not in link.dropped:
            link.close()

    async def hold(self, size):
        if self.condition == "delay":
            await asyncio.sleep(self.random.uniform(0, 0.4))
        elif self.condition == "throttle":
            await asyncio.sleep(size / 4000)
        while self.condition == "stall":
            await asyncio.sleep(0.1)
