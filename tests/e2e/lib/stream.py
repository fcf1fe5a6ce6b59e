# SPDX-License-Identifier: Apache-2.0
"""A TCP or TLS connection that sends any bytes and reads as many as asked."""
import contextlib
import ctypes
import socket
import ssl
import struct
import weakref

from lib import tap
from lib.timeouts import RESPONSE_S

SO_ATTACH_FILTER = 26  # which the socket module does not name
RECEIVE_BYTES = 65536  # from 128 KiB on, malloc maps new memory for each recv()

_streams = weakref.WeakSet()


class Closed(Exception):
    """The other side ended the connection."""


def drop_packets(connection):
    """The socket no longer receives or acknowledges anything."""
    drop = ctypes.create_string_buffer(struct.pack("HBBI", 6, 0, 0, 0))
    connection.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER,
                          struct.pack("HP", 1, ctypes.addressof(drop)))


class Stream:
    def __init__(self, node, tls=None, timeout_s=RESPONSE_S, window=None):
        tls = node.port == 0 if tls is None else tls
        port = node.tls_port if tls else node.port
        raw = socket.socket()
        if window is not None:  # before connecting, or it does not hold
            raw.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, window)
        raw.settimeout(timeout_s)
        raw.connect((node.host, port))
        raw.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if tls:
            raw = node.tls_context().wrap_socket(
                raw, server_hostname="localhost")
        self.socket = raw
        self.timeout_s = timeout_s
        self.held = b""
        self.unsent = b""
        self.received = 0  # bytes in all
        _streams.add(self)

    def send(self, data):
        self.socket.sendall(data)

    def send_while_reading(self, data):
        """Send more than the buffers hold: each read first sends what fits.

        Do not send from a second thread instead. OpenSSL does not allow that
        on one connection, and a read then sometimes reports a false end."""
        self.unsent += data

    def send_what_fits(self):
        timeout_s = self.socket.gettimeout()
        self.socket.setblocking(False)
        with contextlib.suppress(BlockingIOError, ssl.SSLWantWriteError):
            while self.unsent:
                self.unsent = self.unsent[self.socket.send(self.unsent):]
        self.socket.settimeout(timeout_s)

    def fill(self):
        """Receive some more; False at the end of the stream."""
        if self.unsent:
            self.send_what_fits()
        try:
            data = self.socket.recv(RECEIVE_BYTES)
        except ConnectionResetError:
            data = b""
        self.held += data
        self.received += len(data)
        return len(data) > 0

    def take(self, count):
        if len(self.held) < count:
            parts, have = [self.held], len(self.held)
            while have < count:
                self.held = b""
                if not self.fill():
                    raise Closed(b"".join(parts)[:200])
                parts.append(self.held)
                have += len(self.held)
            self.held = b"".join(parts)
        data, self.held = self.held[:count], self.held[count:]
        return data

    def take_until(self, mark):
        while mark not in self.held:
            if not self.fill():
                raise Closed(self.held[:200])
        data, _, self.held = self.held.partition(mark)
        return data + mark

    def at_end(self, timeout_s=None):
        """Whether the other side ends without another byte."""
        self.socket.settimeout(timeout_s or self.timeout_s)
        try:
            return not self.held and not self.fill()
        finally:
            self.socket.settimeout(self.timeout_s)

    def silent(self, seconds):
        """Whether nothing comes, not even an end, for so long."""
        if self.held:
            return False
        self.socket.settimeout(seconds)
        try:
            self.fill()
            return False
        except TimeoutError:
            return True
        finally:
            self.socket.settimeout(self.timeout_s)

    def end_sending(self):
        self.socket.shutdown(socket.SHUT_WR)

    def close(self):
        self.socket.close()

    def reset(self):
        """Vanish with a TCP reset rather than an orderly end."""
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER,
                               struct.pack("ii", 1, 0))
        self.socket.close()

    def vanish(self):
        drop_packets(self.socket)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()


def _close_all():
    """A node waits for clients that do not answer its goodbye."""
    for stream in list(_streams):
        stream.close()
    return ""


tap.AT_END.insert(0, _close_all)
