# SPDX-License-Identifier: Apache-2.0
"""Kafka for tests: librdkafka's mock cluster of three brokers, or the real
cluster that WEIR_TEST_KAFKA names as HOST:PORT,HOST:PORT, without TLS or SASL.

Name topics with topic(). What needs control of the brokers skips the case on a
real cluster. The mock keeps about 5 MB of a partition, finds no offset for a
time, stores a producer's retry twice, and cannot create a topic for weir."""
import os
import pathlib
import secrets
import subprocess
import time

from lib import kafka_wire as wire
from lib.engine_program import Record
from lib.kafka_wire import one_partition, pack, succeed, text
from lib.node import PROGRAM
from lib.ports import free_port
from lib.tap import Skip, equal
from lib.timeouts import SETTLE_S

REAL = os.environ.get("WEIR_TEST_KAFKA", "")
MOCK = pathlib.Path(PROGRAM).parent / "tests/lib/kafka_mock"
BROKERS = (1, 2, 3)
BATCH_BYTES = 200000
MOCK_PARTITION_BYTES = 5 << 20
OWN_ADDRESS = ("127.0.0.2", 0)  # see tests/lib/kafka_mock.c


def retried(function):
    """A real cluster needs a moment after a creation or an election."""
    end = time.monotonic() + SETTLE_S
    while True:
        try:
            return function()
        except (wire.Refused, KeyError):
            if not REAL or time.monotonic() > end:
                raise
            time.sleep(0.1)


class Kafka:
    kind = "kafka"
    real = bool(REAL)

    def __init__(self):
        self.suffix = f"-{secrets.token_hex(4)}" if REAL else ""
        self.ports = [] if REAL else [free_port() for _ in BROKERS]
        self.servers = REAL.split(",") if REAL else [
            f"127.0.0.1:{port}" for port in self.ports]
        self.leaders = {}  # by topic, a list by partition
        self.down = set()
        self.process = None

    def __enter__(self):
        if not REAL:
            self._launch()
            self.command("private", "-", 0)
        return self

    def __exit__(self, *_):
        if REAL:
            for topic in list(self.leaders):
                self.delete(topic)
        else:
            self._end()

    def topic(self, name):
        return name + self.suffix

    def settings(self):
        return {"kind": self.kind, "servers": self.servers}

    def section(self, name="main"):
        return (f'engine "{name}" {{\n    kind = kafka\n'
                f'    servers = [{", ".join(self.servers)}]\n}}\n')

    def create(self, topic, partitions=1):
        """In the mock, the brokers that are up lead the partitions in turn."""
        up = [b for b in BROKERS if b not in self.down] or BROKERS
        self.leaders[topic] = [up[p % len(up)] for p in range(partitions)]
        if not REAL:
            return self._declare(topic)
        rest = self._administer(topic, wire.CREATE_TOPICS, 4, pack(
            "ihiii?", partitions, -1, 0, 0, 30000, False))
        succeed(rest.take("h"))
        for partition in range(partitions):
            self.read(topic, partition)

    def delete(self, topic):
        del self.leaders[topic]
        if not REAL:
            return self._rebuild()
        succeed(self._administer(topic, wire.DELETE_TOPICS, 1,
                                 pack("i", 30000)).take("h"))

    def write(self, topic, records, partition=0, compressed=False):
        group, size = [], 0
        for record in records:
            more = len(record.value or "") + 100
            if group and size + more > BATCH_BYTES:
                self._append(topic, partition, group, compressed)
                group, size = [], 0
            group.append(record)
            size += more
        if group:
            self._append(topic, partition, group, compressed)

    def write_batch(self, topic, partition, batch, transaction=None):
        """The mock checks no checksum, which is slow in Python."""
        crc = wire.crc32c(batch) if REAL else 0
        self._at_leader(topic, partition, lambda broker: broker.produce(
            topic, partition, batch, crc, transaction))

    def read(self, topic, partition=0):
        """Includes the records of aborted transactions."""
        start, batches = self._at_leader(topic, partition, lambda broker: (
            broker.bounds(topic, partition)[0],
            broker.batches(topic, partition)))
        return [(number, record) for batch in batches
                for number, record in wire.records_of(*batch)
                if number > start]

    def trim(self, topic, partition, below_number):
        if not REAL:
            return self._rebuild((topic, partition), below_number - 1)

        def delete_records(broker):
            rest = broker.call(wire.DELETE_RECORDS, 0, one_partition(
                topic, partition) + pack("qi", below_number - 1, 30000))
            rest.take("ii")
            rest.text()
            succeed(rest.take("iiqh")[3])
        self._at_leader(topic, partition, delete_records)

    def transact(self, topic, records, commit):
        """Writes to partition 0 in a transaction, which adds a marker."""
        if not REAL:
            raise Skip("WEIR_TEST_KAFKA names no broker")
        name = self.topic("weir-test")

        def call(key, body):
            with self._any() as broker:
                rest = broker.call(wire.FIND_COORDINATOR, 1,
                                   text(name) + b"\1")
            succeed(rest.take("ih")[1])
            rest.text()
            rest.take("i")
            with wire.Broker((rest.text(), rest.take("i"))) as broker:
                rest = broker.call(key, 1, text(name) + body)
            rest.take("i")
            if key == wire.ADD_PARTITIONS:
                return rest.first_partition()
            succeed(rest.take("h"))
            return rest
        producer = retried(
            lambda: call(wire.INIT_PRODUCER, pack("i", 60000))).take("qh")
        head = pack("qh", *producer)
        retried(lambda: call(wire.ADD_PARTITIONS,
                             head + one_partition(topic, 0)))
        self.write_batch(topic, 0, wire.batch(
            records, wire.TRANSACTIONAL, (*producer, 0)), name)
        retried(lambda: call(wire.END_TRANSACTION, head + pack("?", commit)))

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
        if REAL:
            raise Skip("the case needs control of the brokers")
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

    def _append(self, topic, partition, records, compressed):
        self.write_batch(topic, partition,
                         wire.batch(records, wire.GZIP if compressed else 0))

    def _any(self):
        host, _, port = self.servers[0].rpartition(":")
        return wire.Broker((host.strip("[]"), int(port)))

    def _at_leader(self, topic, partition, function):
        def attempt():
            if REAL:
                with self._any() as broker:
                    brokers, _, leaders = broker.metadata(topic)
                leader = wire.Broker(brokers[leaders[partition]])
            else:
                port = self.ports[self.leaders[topic][partition] - 1]
                leader = wire.Broker(("127.0.0.1", port), OWN_ADDRESS)
            with leader:
                return function(leader)
        return retried(attempt)

    def _administer(self, topic, key, version, body):
        """The response, at the topic's error code."""
        with self._any() as broker:
            brokers, controller, _ = broker.metadata(topic)
        with wire.Broker(brokers[controller]) as broker:
            rest = broker.call(key, version, pack("i", 1) + text(topic) + body)
        rest.take("ii")
        rest.text()
        return rest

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
