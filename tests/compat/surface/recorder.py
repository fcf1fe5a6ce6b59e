# SPDX-License-Identifier: Apache-2.0
"""Collects entries from the responses and the output of a live node."""
import json

from lib import tap
from lib.http import Http, encode
from lib.node import weir
from lib.timeouts import SETTLE_S

# Members whose content is chosen by users, not by weir.
OPAQUE = {"event", "content", "payload", "data", "tags", "outputs", "headers",
          "requestHeaders", "Resources", "Parameters", "Outputs"}


def paths(value, prefix=""):
    """The path of every member, such as `events[].cursor`."""
    if isinstance(value, list):
        for item in value:
            yield from paths(item, prefix + "[]")
    elif isinstance(value, dict):
        for name, member in value.items():
            path = f"{prefix}.{name}" if prefix else name
            yield path
            if name not in OPAQUE:
                yield from paths(member, path)


def url_of(node):
    return f"http://{node.host}:{node.port}"


class Recorder:
    def __init__(self, node, backend, cluster, listed):
        self.node = node  # a single node with a configuration file
        self.backend = backend  # its handlers, authorizer and sinks
        self.cluster = cluster  # two development nodes
        self.listed = listed
        self.entries = set()

    def members(self, context, value):
        self.entries.update(f"json {context}: {path}" for path in paths(value))
        return value

    def request(self, method, target, body=None, node=None):
        node = node or self.node
        with Http(node, timeout_s=SETTLE_S) as http:
            return http.ask(method, target, [("x-api-key", node.key())],
                            None if body is None else encode(body))

    def http(self, method, target, body=None, status=200, node=None):
        answer = self.request(method, target, body, node)
        context = f"{method} {target.partition('?')[0]}"
        tap.equal(answer.status, status, f"{context} ({answer.body[:200]})")
        return self.members(context if status == 200 else "HTTP error",
                            answer.json())

    def command(self, name, *arguments):
        """Run a command that prints one JSON value a line."""
        return [self.members(f"weir {name}", json.loads(line))
                for line in weir(*name.split(), *arguments).splitlines()]

    def client(self, name, *arguments, node=None):
        node = node or self.node
        return self.command(name, url_of(node), *arguments,
                            "--key", node.key())

    def publish(self, channel, *events):
        return self.http("POST", "/event",
                         {"channel": channel, "events": list(events)})
