# SPDX-License-Identifier: Apache-2.0
"""Erasures by a key that has only the admin permission, and their effect."""
import functools
import json
import secrets

from lib import tap

PADDING = [f"{8 * n:016x}" for n in range(1, 1501)]
PER_MB = 87


@functools.cache
def admin_key(node):
    return node.issue("--admin", "--valid", "1h")


def ask(node, method, path, body=None):
    return node.request(method, path, body, admin_key(node))


def delete(node, channel, *identifiers, key=None):
    """The response to a request to erase these events, or the whole channel."""
    query = "".join(f"&identifier={one}" for one in identifiers)
    return node.request("DELETE", f"/event?channel={channel}{query}",
                        key=key or admin_key(node))


def erase(node, channel, *identifiers):
    """Like delete(), but it must succeed. Returns the erasure."""
    response = delete(node, channel, *identifiers)
    tap.equal(response.status, 200, str(response.body))
    return response.json()


def progress(node, erasure):
    return ask(node, "GET", f"/event/erasure?channel={erasure['channel']}"
               f"&id={erasure['id']}").json()


def await_complete(node, erasure):
    tap.until(lambda: progress(node, erasure)["complete"],
              "the erasure is complete")


def listed(node):
    page = ask(node, "GET", "/erasures").json()
    found = page["erasures"]
    while "next" in page:
        page = ask(node, "GET", f"/erasures?next={page['next']}").json()
        found += page["erasures"]
    return found


def fill(node, megabytes):
    """Apply large erasures of another channel, and return their IDs."""
    model = {**ask(node, "GET", "/erasures").json()["erasures"][0],
             "channel": "/default/padding", "identifiers": [], "nodes": PADDING}
    ids = [secrets.token_hex(8) for _ in range(megabytes * PER_MB)]
    for one in ids:
        tap.equal(ask(node, "POST", "/erasures",
                      json.dumps({**model, "id": one}).encode()).status, 200)
    return ids


def await_archive(node):
    tap.until(lambda: node.metric("registry_bytes") < 1100000,
              "the erasures have left the registry")
    tap.true((node.data / "erasures.mdb").exists(), "there is an archive")


def marker():
    """A text that no file contains by chance."""
    return secrets.token_hex(12)


def files_with(path, text):
    while True:
        try:
            return [file.name for file in path.rglob("*")
                    if file.is_file() and text.encode() in file.read_bytes()]
        except FileNotFoundError:  # a file was renamed during the search
            continue
