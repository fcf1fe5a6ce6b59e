# SPDX-License-Identifier: Apache-2.0
"""Cases that run once for each kind of engine, on servers that they share."""
import contextlib
import itertools
import json
import uuid

from lib import tap
from lib.engine_nats import Nats
from lib.engine_postgres import Postgres
from lib.kafka_broker import Brokers
from lib.sse import EventStream
from lib.timeouts import SETTLE_S

MAKERS = {"nats": lambda: Nats(servers=1), "kafka": Brokers,
          "postgres": Postgres}
_started = {}
_stack = contextlib.ExitStack()


def engine_of(kind):
    if kind not in _started:
        _started[kind] = _stack.enter_context(MAKERS[kind]())
    return _started[kind]


def case_on(*kinds):
    """Registers function(engine) as a case for each of the kinds, or all."""
    def register(function):
        for kind in kinds or MAKERS:
            def run(kind=kind):
                function(engine_of(kind))
            run.__name__ = f"{kind}:_{function.__name__}"
            tap.case(run)
        return function
    return register


def new_topic(engine, partitions=1):
    """Creates it only in Kafka, whose test client needs it to exist."""
    topic = f"t{uuid.uuid4().hex[:12]}"
    if engine.kind == "kafka":
        engine.create(topic, partitions)
    return topic


def section(engine, timeout="10s"):
    return engine.section().rstrip().removesuffix("}") + (
        f"\ntimeout = {timeout} }}\n")


def header(record, name):
    value = dict(record.headers).get(name.encode())
    return value and value.decode()


def values(engine, topic, partition=0):
    return [json.loads(r.value) for _, r in engine.read(topic, partition)]


class Subscriber(EventStream):
    def __init__(self, node, begin="all=true", channel="/orders/*"):
        super().__init__(node, f"/event/stream?channel={channel}&{begin}",
                         [("x-api-key", node.key())], timeout_s=SETTLE_S)
        tap.equal(self.opening.status, 200, "the status of the stream")
        self.cursor = None

    def take_events(self, count):
        """The next numbers, with "gap" for a gap."""
        found = []
        while len(found) < count:
            message = self.event()
            self.cursor = message.field("id") or self.cursor
            if message.field("event") == "gap":
                found.append("gap")
            elif message.field("data") and not message.field("event"):
                found.append(json.loads(message.field("data"))["event"])
        return found

    def expect(self, *runs):
        wanted = list(itertools.chain(*runs))
        tap.equal(self.take_events(len(wanted)), wanted, "what arrives")


tap.AT_END.append(_stack.close)
