# SPDX-License-Identifier: Apache-2.0
"""An HTTP backend for handlers and sinks, as good or as bad as a case wants."""
import contextlib
import http.server
import json
import pathlib
import socket
import socketserver
import subprocess
import sys
import threading

from lib import tap
from lib.http import Http
from lib.node import directory
from lib.packages import npm_environment
from lib.ports import free_port
from lib.tap import until
from lib.timeouts import SETTLE_S

E2E = pathlib.Path(__file__).resolve().parent.parent
RAW = object()  # an answer that was written by hand; the connection ends
sys.path.append(str(E2E.parent.parent / "contrib" / "python"))


class Request(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def serve(self):
        backend = self.server
        length = int(self.headers["content-length"] or 0)
        self.body = self.rfile.read(length)
        if len(self.body) < length:
            raise OSError("its sender has died")
        backend.requests.append(Seen(self))
        answer = backend.answer(self)
        if answer is RAW:
            self.close_connection = True
            return
        status, body, *fields = (answer if isinstance(answer, tuple)
                                 else (200, answer))
        body = body if isinstance(body, bytes) else json.dumps(body).encode()
        self.send_response(status)
        for name, value in [*fields, ("content-length", len(body))]:
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    do_CONNECT = do_GET = do_POST = do_PUT = serve

    @property
    def json(self):
        return json.loads(self.body)

    def handle(self):
        self.server.connections.append(self.connection)
        with contextlib.suppress(OSError):
            super().handle()

    def log_message(self, *_):
        pass


class Seen:
    json = Request.json

    def __init__(self, request):
        self.method, self.path = request.command, request.path
        self.headers, self.body = request.headers, request.body


class Backend(socketserver.ThreadingTCPServer):
    """`answer(request)` returns what becomes JSON, bytes, RAW, or (status, one
    of the first two, fields...)."""
    allow_reuse_address = daemon_threads = True
    request_queue_size = 512

    def __init__(self, answer=None, host="127.0.0.1", tls=None):
        self.host, self.port, self.tls = host, free_port(host), tls
        self.url = f"http{'s' if tls else ''}://{host}:{self.port}"
        self.answer = answer or self.take
        self.requests, self.connections, self.taken = [], [], []
        self.target, self.target_lock = None, threading.Lock()
        self.up()

    def up(self):
        super().__init__((self.host, self.port), Request)
        threading.Thread(target=self.serve_forever, args=(0.05,),
                         daemon=True).start()

    def get_request(self):
        connection, address = super().get_request()
        if self.tls:
            connection = self.tls.wrap_socket(connection, server_side=True,
                                              do_handshake_on_connect=False)
        return connection, address

    def down(self):
        self.shutdown()
        self.socket.close()
        for connection in self.connections:
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)

    def redirect_target(self):
        """A second listener, which the backend's redirects point to."""
        with self.target_lock:
            self.target = self.target or Backend(host=self.host)
            return self.target

    def check_redirect_ignored(self):
        tap.true(self.target, "the backend has sent a redirect")
        tap.equal(self.target.connections, [],
                  "the list of connections to the redirect's target")

    def take(self, request):
        """As the backend of a sink that is well."""
        self.taken.extend(request.json["events"])

    def events(self, channel=None):
        return [item["event"] for item in self.taken
                if channel in (None, item["channel"])]

    def await_events(self, count):
        until(lambda: len({i["identifier"] for i in self.taken}) >= count,
              f"{count} events at the backend")

    def await_requests(self, count):
        until(lambda: len(self.requests) >= count, f"{count} requests")


def hangs(request):
    request.rfile.read(1)
    return RAW


def endless(head, piece):
    def answer(request):
        request.wfile.write(b"HTTP/1.1 200 OK\r\n" + head)
        for _ in range(10000):
            request.wfile.write(piece * 8000)
        return RAW
    return answer


def says(text):
    return lambda request: (request.wfile.write(text), RAW)[1]


def relay(node):
    """Forwards each request to the node, as a proxy does."""
    def answer(request):
        with Http(node, timeout_s=SETTLE_S) as connection:
            response = connection.ask(
                request.command, request.path,
                [("x-api-key", request.headers["x-api-key"])], request.body)
        return response.status, response.body
    return answer


def redirects(request):
    return 302, b"", ("location", request.server.redirect_target().url)


# What is no answer, for a handler or a sink.
MISCHIEF = {
    "hangs": hangs,
    "closes": says(b""),
    "talks nonsense": says(b"SSH-2.0\r\n\r\n"),
    "half a head": says(b"HTTP/1.1 200 OK\r\ncontent-le"),
    "an endless head": endless(b"", b"a: b\r\n"),
    "redirects to itself": lambda r: (307, b"", ("location", r.path)),
    "redirects to another server": redirects,
    "is unavailable": lambda _: (503, b""),
}

# A 200 with an unusable body: a delivery for a sink, a failure for the others.
BAD_BODIES = {
    "half a body": says(b"HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\n{}"),
    "an endless body": endless(b"\r\n", b"        "),
    "bad chunks": says(b"HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n"
                       b"no\r\n"),
    "false gzip": lambda _: (200, b"no gzip at all", ("content-encoding", "gzip")),
}


def file_of(text, name="file"):
    path = directory() / name
    path.write_text(text)
    return path


def stored(node, channel):
    return [json.loads(e["content"]) if isinstance(e["content"], str)
            else e["content"] for e in node.events(channel)]


def sink(node, action, *words, status=0):
    return node.command(f"sink {action}", *words, status=status)[0]


def status_of(node, name="s"):
    return next((s for s in node.get("/sinks").json()["sinks"]
                 if s["name"] == name), {})


def await_status(node, **wanted):
    """Waits until the status of the sink "s" has these members."""
    tap.until_equal(lambda: {name: value for name, value
                             in status_of(node).items() if name in wanted},
                    wanted, "the sink's status")


@contextlib.contextmanager
def with_npm(script, *words):
    """A program in clients/, with the packages that it needs; its output."""
    with subprocess.Popen(
            ["node", E2E / "clients" / script, *map(str, words)], text=True,
            env=npm_environment(),
            stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        try:
            yield process.stdout
        finally:
            process.kill()
