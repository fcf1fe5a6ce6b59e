# SPDX-License-Identifier: Apache-2.0
"""Finds the routes that have a fixed path.

Candidates are the listed routes and every string of the program that looks
like a path. A candidate is a route unless the node answers 404 or 405."""
import pathlib
import re

from lib.control import connect
from lib.http import Http, request
from lib.node import PROGRAM
from lib.timeouts import SETTLE_S

PATH = re.compile(rb"(?:/[a-z][a-z0-9._-]{2,})+(?=\0)")
# The console's own files may change freely; pages import the client library.
CONSOLE_FILE = re.compile(r"/console/(?!weir\.js$).*")


def candidates(listed):
    strings = PATH.findall(pathlib.Path(PROGRAM).read_bytes())
    # The linker stores a string that ends another only once.
    found = {text[at:].decode() for text in set(strings)
             for at, byte in enumerate(text) if byte == ord("/")}
    found |= {entry.split()[2] for entry in listed
              if entry.startswith("route ") and "{" not in entry}
    return [path for path in found if not CONSOLE_FILE.fullmatch(path)]


def exists(connection, key, method, path):
    with connection as http:
        http.send(request(method, path, [("x-api-key", key)],
                          b"{}" if method == "POST" else None))
        return http.head().status not in (404, 405)


def public(r):
    node = r.cluster[0]
    r.entries.update(
        f"route {method} {path}" for path in candidates(r.listed)
        for method in ("GET", "POST", "DELETE")
        if exists(Http(node, timeout_s=SETTLE_S), node.key(), method, path))


def admin(r):
    r.entries.update(
        f"route {method} {path}" for path in candidates(r.listed)
        for method in ("GET", "POST")
        if exists(connect(r.node), r.node.key(), method, path))


PROBES = [public, admin]
