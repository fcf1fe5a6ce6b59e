# SPDX-License-Identifier: Apache-2.0
"""An application with a login, whose pages have /event/stream.js. It passes
/event/stream to a node, as its proxy would."""
import collections
import contextlib
import html
import http.server
import queue
import re
import select
import socket
import threading
import time
import urllib.parse

from lib.auth import hs256
from lib.http import Http

LIBRARIES = {
    "htmx1": "htmx-1/dist/htmx.js",
    "htmx2": "htmx-2/dist/htmx.js",
    "htmx4": "htmx.org/dist/htmx.js",
    "htmx2-module": "htmx-2/dist/htmx.esm.js",
    "turbo": "@hotwired/turbo/dist/turbo.es2017-umd.js",
}

PAUSE = "<!-- pause -->"  # a response stops here for a second

HEAD = """<!doctype html><html><head><title>Live</title>{library}
<script type="module" src="/event/stream.js"></script>{extra}</head><body>"""

BODY = """<weir-stream src="{url}" renew="/renew?user={user}" target="#items"
    {attributes}><ul id="items">{items}</ul></weir-stream><input>"""

# Lets a test reach a browser that no driver controls.
REMOTE = """<script>
addEventListener('pageshow', async ({persisted}) => {
    for (Object.assign(window, {persisted, pause: false}); !pause;) {
        const script = await (await fetch('/script')).text();

        await (script
            ? fetch('/result?value=' + encodeURIComponent(eval(script)))
            : new Promise((resolve) => setTimeout(resolve, 50)));
    }
});
</script>"""


class App(http.server.ThreadingHTTPServer):
    def __init__(self, node, secret, packages, channel, library=None):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.node, self.secret, self.packages = node, secret, packages
        self.channel, self.library = channel, library
        self.user = "ann"  # who has logged in
        self.token_s = 600
        self.connect_s = 0  # how long a stream takes to reach the node
        self.flowing = threading.Event()  # the first stream's network
        self.flowing.set()
        self.message_s = 0  # how long each of its messages takes
        self.body, self.attributes, self.query, self.extra = BODY, "", "", ""
        self.after = None  # a cursor in place of the right one
        self.answers = collections.defaultdict(list)  # the next ones, by path
        self.requests = collections.defaultdict(list)  # their times, by path
        self.streams = set()
        self.dead = set()  # the streams whose bytes the network loses
        self.route = lambda: self.node  # the proxy's choice
        self.scripts, self.results = queue.Queue(), queue.Queue()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.flowing.set()
        self.cut()
        self.server_close()

    def count(self, path):
        return len(self.requests[path])

    def cut(self):
        for stream in list(self.streams):
            with contextlib.suppress(OSError):
                stream.shutdown(socket.SHUT_RDWR)

    def head(self):
        return HEAD.format(extra=self.extra, library=(
            f'<script src="/{self.library}"></script>' * bool(self.library)))

    def history(self):
        with Http(self.node) as http:
            return http.ask("GET", f"/event?channel={self.channel}&last=50",
                            [("x-api-key", self.node.key())]).json()

    def page(self):
        page = self.history()
        after = page["next"] if self.after is None else self.after
        url = (f"/event/stream?channel={self.channel}&raw=true{self.query}" +
               f"&after={after}" * bool(after))
        items = "".join(it["event"] for it in page["events"])
        for tag in ("turbo-stream", "template"):
            items = items.replace(tag, "span")
        return self.head() + self.body.format(
            url=html.escape(url), user=self.user, items=items,
            attributes=self.attributes)

    def cookie(self):
        token = hs256(self.secret, sub=self.user,
                      exp=int(time.time()) + self.token_s)
        return {"set-cookie": f"weir_token={token}; Path=/; HttpOnly"}


class Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def answer(self, status, text="", fields=None):
        self.send_response(status)
        for pair in ({"content-type": "text/html; charset=utf-8"} |
                     (fields or {})).items():
            self.send_header(*pair)
        self.end_headers()
        for index, part in enumerate(text.split(PAUSE)):
            time.sleep(index > 0)
            self.wfile.write(part.encode())

    def handle(self):
        with contextlib.suppress(ConnectionError):  # the page has left
            super().handle()

    def forward(self):
        app = self.server
        first = app.count("/event/stream") == 1
        time.sleep(app.connect_s)
        chosen = app.route()
        with socket.create_connection((chosen.host, chosen.port)) as node:
            node.sendall(f"GET {self.path} HTTP/1.1\r\n".encode() + "".join(
                f"{name}: {value}\r\n" for name, value in self.headers.items()
                if name.lower() != "connection").encode() +
                b"connection: close\r\n\r\n")
            app.streams.add(self.connection)
            try:
                while (select.select([node, self.connection], [], [])[0] ==
                       [node] and (data := node.recv(65536))):
                    for message in re.split(b"(?<=\n\n)", data):
                        if first and message:
                            app.flowing.wait()
                            time.sleep(app.message_s)
                        if self.connection not in app.dead:
                            self.wfile.write(message)
            finally:
                app.streams.remove(self.connection)

    def do_POST(self):
        """A form gets the page, and the page of 0.19.0 its cookie."""
        app = self.server
        app.requests["POST"].append(time.monotonic())
        self.answer(200, app.page(), app.cookie())

    def do_GET(self):
        app = self.server
        path, _, query = self.path.partition("?")
        query = dict(urllib.parse.parse_qsl(query, keep_blank_values=True))
        # Before a reload, the script asks whether the page is available.
        kind = "probe" if self.headers["accept"] == "text/html" else path
        app.requests[kind].append(time.monotonic())
        if app.answers[path]:
            self.answer(*app.answers[path].pop(0))
        elif path.startswith("/event/"):
            self.forward()
        elif path[1:] in LIBRARIES:
            self.answer(200, (app.packages / LIBRARIES[path[1:]]).read_text(),
                        {"content-type": "text/javascript"})
        elif path == "/script":
            self.answer(200, "" if app.scripts.empty() else app.scripts.get())
        elif path == "/result":
            app.results.put(query["value"])
            self.answer(204)
        elif path == "/other":
            self.answer(200, app.head() + "Other")
        elif path == "/logout":
            app.user = None
            self.answer(200, app.head() + "Goodbye",
                        {"set-cookie": "weir_token=; Path=/; Max-Age=0"})
        elif app.user is None or query.get("user", app.user) != app.user:
            self.answer(401, app.head() + "Log in")
        elif path == "/renew":
            self.answer(204, fields=app.cookie())
        elif path == "/page":
            self.answer(200, app.page())
        else:
            self.answer(404)
