# SPDX-License-Identifier: Apache-2.0
"""A TCP relay that delays a server's responses by a constant time."""
import contextlib
import queue
import socket
import threading
import time


def _start(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


class SlowRelay:
    """A test may change `delay_s` at any time."""

    def __init__(self, host, server):
        self.server, self.delay_s = server, 0
        self.listener = socket.create_server((host, 0))
        self.port = self.listener.getsockname()[1]
        _start(self.accept)

    def accept(self):
        while True:
            client = self.listener.accept()[0]
            server = socket.create_connection(self.server)
            for source, target in (client, server), (server, client):
                target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                chunks = queue.SimpleQueue()
                _start(self.read, source, chunks, source is server)
                _start(self.write, target, chunks)

    def read(self, source, chunks, delayed):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                chunks.put((time.monotonic() + self.delay_s * delayed, data))
        chunks.put(None)

    @staticmethod
    def write(target, chunks):
        with contextlib.suppress(OSError):
            for due, data in iter(chunks.get, None):
                time.sleep(max(0, due - time.monotonic()))
                target.sendall(data)
            target.shutdown(socket.SHUT_RDWR)
