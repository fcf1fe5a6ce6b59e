# SPDX-License-Identifier: Apache-2.0
"""TLS and SASL PLAIN in front of each broker of the mock, which has neither."""
import contextlib
import socket
import struct
import threading

from lib.kafka_wire import METADATA, Input, pack, text

SASL_HANDSHAKE, API_VERSIONS, SASL_AUTHENTICATE = 17, 18, 36
AUTHENTICATION_FAILED = 58


def receive(stream):
    size, = struct.unpack(">i", stream.read(4))
    return stream.read(size)


def address(port):
    return text("127.0.0.1") + pack("i", port)


class Secured:
    """`context` is a server's TLS context, or None for SASL alone."""

    def __init__(self, kafka, context, user, password):
        kafka.command("private", "-", 0)  # skips the case on real brokers
        self.context = context
        self.token = f"\0{user}\0{password}".encode()
        self.listeners = {port: socket.create_server(("127.0.0.1", 0))
                          for port in kafka.ports}
        self.ports = {port: listener.getsockname()[1]
                      for port, listener in self.listeners.items()}
        self.servers = [f"127.0.0.1:{port}" for port in self.ports.values()]

    def __enter__(self):
        for port in self.listeners:
            threading.Thread(target=self._accept, args=(port,),
                             daemon=True).start()
        return self

    def __exit__(self, *_):
        for listener in self.listeners.values():
            listener.shutdown(socket.SHUT_RDWR)
            listener.close()

    def _accept(self, port):
        with contextlib.suppress(OSError):
            while True:
                client = self.listeners[port].accept()[0]
                threading.Thread(target=self._serve, args=(client, port),
                                 daemon=True).start()

    def _serve(self, client, port):
        with contextlib.suppress(OSError, struct.error):
            if self.context:
                client = self.context.wrap_socket(client, server_side=True)
            with client, socket.create_connection(("127.0.0.1", port)) as mock:
                self._relay(client.makefile("rwb"), mock.makefile("rwb"))

    def _relay(self, client, mock):
        trusted = False
        while True:
            request = receive(client)
            key, version = Input(request).take("hh")
            if key == SASL_HANDSHAKE:
                body = pack("hi", 0, 1) + text("PLAIN")
            elif key == SASL_AUTHENTICATE:
                trusted = request.endswith(self.token)
                body = (pack("h", 0 if trusted else AUTHENTICATION_FAILED)
                        + text("Invalid user or password") + pack("i", 0))
            elif trusted or key == API_VERSIONS:
                mock.write(pack("i", len(request)) + request)
                mock.flush()
                body = self._adapt(key, version, receive(mock)[4:])
            else:
                return
            client.write(pack("i", 4 + len(body)) + request[4:8] + body)
            client.flush()

    def _adapt(self, key, version, body):
        if key == API_VERSIONS and version == 0:
            return (pack("hi", 0, Input(body).take("hi")[1] + 2) + body[6:]
                    + pack("6h", SASL_HANDSHAKE, 0, 1, SASL_AUTHENTICATE, 0, 0))
        if key == METADATA:
            for port, own in self.ports.items():
                body = body.replace(address(port), address(own))
        return body
