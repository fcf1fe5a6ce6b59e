# SPDX-License-Identifier: Apache-2.0
"""librdkafka's mock cluster of three brokers. It keeps about 5 MB of a
partition, finds no offset for a time, stores a producer's retry twice, has no
transactions, and cannot create a topic for weir."""
import pathlib
import subprocess

from lib import kafka_wire as wire
from lib.engine_program import Record
from lib.kafka_client import Client
from lib.kafka_wire import pack
from lib.node import PROGRAM
from lib.ports import free_port
from lib.tap import Skip, equal

MOCK = pathlib.Path(PROGRAM).parent / "tests/lib/kafka_mock"
BROKERS = (1, 2, 3)
MOCK_PARTITION_BYTES = 5 << 20
OWN_ADDRESS = ("127.0.0.2", 0)  # see tests/lib/kafka_mock.c


class Kafka(Client):
    real = False

    def __init__(self):
        self.ports = [free_port() for _ in BROKERS]
        super().__init__([f"127.0.0.1:{port}" for port in self.ports])
        self.leaders = {}  # by topic, a list by partition
        self.down = set()
        self.process = None

    def __enter__(self):
        self._launch()
        self.command("private", "-", 0)
        return self

    def __exit__(self, *_):
        self._end()

    def topic(self, name):
        return name

    def create(self, topic, partitions=1):
        """The brokers that are up lead the partitions in turn."""
        up = [b for b in BROKERS if b not in self.down] or BROKERS
        self.leaders[topic] = [up[p % len(up)] for p in range(partitions)]
        self._declare(topic)

    def delete(self, topic):
        del self.leaders[topic]
        self._rebuild()

    def trim(self, topic, partition, below_number):
        self._rebuild((topic, partition), below_number - 1)

    def transact(self, topic, records, commit):
        raise Skip("WEIR_TEST_KAFKA names no broker")

    def set_leader(self, topic, partition, broker):
        """-1 is no leader."""
        self.command("leader", topic, partition, broker)
        self.leaders[topic][partition] = broker

    def kill_leader(self, topic, partition=0):
        victim = self.leaders[topic][partition]
        self.set_down(victim)
        up = [b for b in BROKERS if b not in self.down]
        for name, leaders in self.leaders.items():
            for p, leader in enumerate(leaders):
                if leader == victim and up:
                    self.set_leader(name, p, up[p % len(up)])

    def set_down(self, broker):
        self.command("down", "-", broker)
        self.down.add(broker)

    def stop(self):
        for broker in BROKERS:
            self.set_down(broker)

    def heal(self):
        for broker in BROKERS:
            self.command("up", "-", broker)
        self.down.clear()

    start = heal

    def command(self, *words):
        """See tests/lib/kafka_mock.c."""
        print(*words, file=self.process.stdin, flush=True)
        equal(self.process.stdout.readline(), "NO_ERROR\n", str(words))

    def _launch(self):
        self.process = subprocess.Popen(
            [MOCK, *map(str, self.ports)], stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, text=True)
        self.command("private", "-", 1)

    def _end(self):
        self.process.kill()
        self.process.communicate()

    def _declare(self, topic):
        self.command("create", topic, len(self.leaders[topic]))
        for partition, leader in enumerate(self.leaders[topic]):
            self.command("leader", topic, partition, leader)

    def _checksum(self, batch):
        return 0  # the mock checks none, and Python is slow

    def _at_leader(self, topic, partition, function):
        port = self.ports[self.leaders[topic][partition] - 1]
        with wire.Broker(("127.0.0.1", port), OWN_ADDRESS) as leader:
            return function(leader)

    def _rebuild(self, trimmed=None, start=0):
        """Copies the topics into a new mock, which ends all connections."""
        down = set(self.down)
        self.command("private", "-", 1)
        self.stop()
        self.heal()
        kept = {(topic, p): self._at_leader(
            topic, p, lambda b, at=(topic, p): b.batches(*at))
            for topic, leaders in self.leaders.items()
            for p in range(len(leaders))}
        self._end()
        self._launch()
        for topic in self.leaders:
            self._declare(topic)
        for place, batches in kept.items():
            self._restore(place, batches, start if place == trimmed else 0)
        for broker in down:
            self.set_down(broker)
        self.command("private", "-", 0)

    def _restore(self, place, batches, start):
        """Filler takes the trimmed offsets, and is so large that the mock
        evicts it. That works with no batch behind it or with two, so before a
        single remaining record the last trimmed offset stays as a marker."""
        if not batches:
            return
        start = max(start, batches[0][0])
        kept = [data for offset, data in batches if offset >= start]
        for offset, data in batches:
            if offset < start:
                kept[:0] = [wire.batch([record]) for number, record
                            in wire.records_of(offset, data) if number > start]
        if start > 0 and len(kept) == 1:
            kept = [wire.batch([record]) for _, record
                    in wire.records_of(0, kept[0])] or kept
        if start > 0 and len(kept) < 2:
            start, kept = start - 1, [marker()] + kept
        if start > 0:
            filler = wire.batch([], wire.GZIP, span=start)
            room = len(kept[0]) + 2 * wire.PREFIX_BYTES if kept[1:] else 0
            kept.insert(0, filler.ljust(MOCK_PARTITION_BYTES - room, b"\0"))
        for data in kept:
            self.write_batch(*place, data)


def marker():
    """The batch that commits a transaction. Only the mock accepts it."""
    return wire.batch([Record(bytes(6), pack("hh", 0, 1))],
                      wire.TRANSACTIONAL | wire.CONTROL, (1, 0, -1))
