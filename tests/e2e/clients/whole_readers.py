# SPDX-License-Identifier: Apache-2.0
"""The Python users of lib/whole_users.py: whole_readers.py KIND COUNT. It
prints reports like those of whole_users.js."""
import http.client
import json
import os
import pathlib
import re
import socket
import ssl
import sys
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] /
                       "contrib" / "python"))

import weir  # noqa: E402

KIND, COUNT = sys.argv[1], int(sys.argv[2])
ACCESS = json.loads(os.environ["ACCESS"])
SCORES = "/default/scores"
CHUNK_BYTES, PAUSE_S = 16384, 0.4
TLS = ssl.create_default_context()


def read_and_count(response, read_head=http.client.HTTPResponse.begin):
    """Shows each response to the reader whose thread receives it."""
    read_head(response)
    reader = threading.current_thread()
    if response.status == 429:
        reader.problems.append(f"429: {response.getheader('weir-hint')}")
    if response.getheader("content-type", "").startswith("text/event-stream"):
        reader.streams += 1


class Reader(threading.Thread):
    def __init__(self):
        super().__init__(daemon=True)
        self.numbers, self.next, self.streams, self.problems = set(), 0, 0, []

    def take(self, event):
        self.numbers.add(int(re.match(r"<p>(\d+)", event)[1]))
        while self.next in self.numbers:
            self.next += 1

    def follow(self, key, channel, pause_s, **begin):
        client = weir.Client(ACCESS["url"], key,
                             ssl_context=TLS if COUNT > 1 else None)
        for item in client.subscribe(channel, **begin):
            if isinstance(item, weir.Gap):
                self.problems.append(repr(item))
            else:
                self.take(item.event)
                time.sleep(pause_s)

    def load_slowly(self, query):
        """A page of history, over a connection with a small window."""
        scheme, address = ACCESS["url"].split("://")
        client = (http.client.HTTPSConnection(address, context=TLS)
                  if scheme == "https" else http.client.HTTPConnection(address))
        plain = socket.socket()
        plain.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, CHUNK_BYTES)
        plain.connect((client.host, client.port))
        client.sock = (TLS.wrap_socket(plain, server_hostname=client.host)
                       if scheme == "https" else plain)
        client.request("GET", f"/event?channel={SCORES}&{query}",
                       headers={"x-api-key": ACCESS["public_key"]})
        response, body = client.getresponse(), b""
        while chunk := response.read(CHUNK_BYTES):
            body += chunk
            time.sleep(PAUSE_S)
        client.close()
        if response.status != 200 or not json.loads(body)["events"]:
            raise ValueError(f"a page without events: {response.status} {body}")
        return json.loads(body)

    def run(self):
        try:
            if KIND == "the slow readers":
                page = self.load_slowly("all=true&limit=100")
                for item in page["events"]:
                    self.take(item["event"])
                self.follow(ACCESS["public_key"], SCORES, PAUSE_S / 4,
                            after=page["next"])
            else:
                self.follow(ACCESS["key"], "/default/shared/feed", 0, all=True)
        except Exception as error:
            self.problems.append(repr(error)[:120])


# Each thread that waits for the interpreter wakes once in this time. At the
# default of 5 ms, hundreds of them take the CPU from the servers.
sys.setswitchinterval(1)
http.client.HTTPResponse.begin = read_and_count
readers = [Reader() for _ in range(COUNT)]
for reader in readers:
    reader.start()
while True:
    print(json.dumps({"clients": {KIND: [
        {"next": it.next, "moves": max(0, it.streams - 1),
         "problems": it.problems[:3]} for it in readers]}}), flush=True)
    time.sleep(0.5 if COUNT == 1 else 1)
