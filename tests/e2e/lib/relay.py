# SPDX-License-Identifier: Apache-2.0
"""A TCP relay that can record and delay traffic, or behave like a bad network.

It runs in threads, so a test may change its attributes at any time."""
import collections
import contextlib
import math
import select
import socket
import threading
import time

UP, DOWN = 0, 1  # to the target, and from it
CHUNK_BYTES = 65536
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
    "tear",      # closes them within the target's next bytes
    "deafen",    # drops all that the target sends, also its close
    "freeze")    # does so in both directions

Address = collections.namedtuple("Address", "host port")


def _start(function, *arguments):
    thread = threading.Thread(target=function, args=arguments, daemon=True)
    thread.start()
    return thread


class Link:
    """A client's connection, and later the one to the target."""

    def __init__(self, client):
        self.client, self.server = client, None
        self.dropped = set()  # directions
        self.bytes_left = [math.inf, math.inf]
        self.lock = threading.Lock()

    def cut(self):
        """Unlike a close, this wakes the threads that use the sockets."""
        with self.lock:
            for end in filter(None, (self.client, self.server)):
                with contextlib.suppress(OSError):
                    end.shutdown(socket.SHUT_RDWR)

    def close(self):
        with self.lock:
            for end in filter(None, (self.client, self.server)):
                end.close()


class Relay:
    """`target` has a host and a port, like a Node. With `records`, `passed`
    collects the bytes of each direction. `delay_s` is the constant latency of
    each direction. The faults "delay" and "tear" need `random`."""

    def __init__(self, target, random=None, records=False,
                 address=("127.0.0.1", 0)):
        self.target, self.random, self.records = target, random, records
        self.condition = None
        self.delay_s, self.passed = [0, 0], [b"", b""]
        self.links, self.lock = set(), threading.Lock()
        self.listener = socket.create_server(address)
        self.host, self.port = self.listener.getsockname()
        self.url = f"http://{self.host}:{self.port}"
        self.acceptor = _start(self._accept)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.acceptor.join()
        self.inject(None, "cut")

    def inject(self, condition, incident):
        """A frozen connection never recovers, so its client must notice."""
        with self.lock:
            self.condition = condition
            for link in self.links:
                if incident == "cut":
                    link.cut()
                elif incident == "tear":
                    link.bytes_left[DOWN] = self.random.randrange(600)
                elif incident == "deafen":
                    link.dropped |= {DOWN}
                elif incident == "freeze":
                    link.dropped |= {UP, DOWN}

    # A subclass may replace these two.

    def connect(self, _link):
        """Returns a socket to the target, and may block until it has one. Its
        receive buffer is fixed, so that a stall makes the reader fall behind.
        The kernel may enlarge an ordinary one to many megabytes."""
        server = socket.create_connection((self.target.host, self.target.port))
        server.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 3 * CHUNK_BYTES)
        return server

    def read_size(self, _direction):
        """Is called before each read, and may block."""
        return 200 if self.condition == "throttle" else CHUNK_BYTES

    def _accept(self):
        with self.listener, contextlib.suppress(OSError):
            while True:
                link = Link(self.listener.accept()[0])
                with self.lock:
                    self.links.add(link)
                    _start(self._serve, link, self.condition)

    def _serve(self, link, condition):
        if condition == "ignore":
            link.dropped |= {UP, DOWN}
        with contextlib.closing(link), contextlib.suppress(OSError):
            if condition == "502":
                link.client.recv(CHUNK_BYTES)
                link.client.sendall(BAD_GATEWAY)
            elif condition != "refuse":
                link.server = self.connect(link)
                down = _start(self._pump, link, DOWN, link.server, link.client)
                self._pump(link, UP, link.client, link.server)
                down.join()
        with self.lock:
            self.links.remove(link)

    def _pump(self, link, direction, source, sink):
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            for data in self._chunks(direction, source):
                self._hold(len(data))
                if direction in link.dropped:
                    continue
                data = data[:min(len(data), link.bytes_left[direction])]
                link.bytes_left[direction] -= len(data)
                sink.sendall(data)
                if self.records:
                    with self.lock:
                        self.passed[direction] += data
                if link.bytes_left[direction] == 0:
                    break
        # The client's close always passes, in place of the target's timeout.
        if direction == UP or DOWN not in link.dropped:
            link.cut()

    def _chunks(self, direction, source):
        """Reads on while chunks wait, so that their delays overlap."""
        waiting = collections.deque()
        readable = select.poll()
        readable.register(source, select.POLLIN)
        while True:
            left_s = waiting[0][0] - time.monotonic() if waiting else None
            if waiting and left_s <= 0:
                if not (data := waiting.popleft()[1]):
                    return
                yield data
            elif not waiting or readable.poll(left_s * 1000):
                data = source.recv(self.read_size(direction))
                waiting.append(
                    (time.monotonic() + self.delay_s[direction], data))
                if not data:
                    readable.unregister(source)

    def _hold(self, size):
        if self.condition == "delay":
            time.sleep(self.random.uniform(0, 0.4))
        elif self.condition == "throttle":
            time.sleep(size / 4000)
        while self.condition == "stall":
            time.sleep(0.1)
