# SPDX-License-Identifier: Apache-2.0
"""What tests do to a Kafka cluster: write, read and administer."""
import contextlib
import hashlib
import itertools
import secrets
import time

from lib import kafka_wire as wire, tap
from lib.kafka_wire import array, compact, one_partition, pack, succeed, text
from lib.timeouts import SETTLE_S

BATCH_BYTES = 200000
WAIT_MS = 30000  # of a broker for its controller
TOPIC_RESOURCE, CLUSTER_RESOURCE, LITERAL, DENY, ALLOW = 2, 4, 3, 2, 3
OPERATIONS = {"All": 2, "Read": 3, "Write": 4, "Create": 5, "Describe": 8,
              "DescribeConfigs": 10}


def retried(function):
    """A cluster needs a moment after a creation or an election."""
    end = time.monotonic() + SETTLE_S
    while True:
        try:
            return function()
        except (wire.Refused, KeyError, ConnectionRefusedError):
            if time.monotonic() > end:
                raise
            time.sleep(0.05)


def connect(server):
    host, _, port = server.rpartition(":")
    return wire.Broker((host, int(port)))


class Client:
    kind = "kafka"

    def __init__(self, servers):
        self.servers = servers
        self.serials = itertools.count(1)

    def reachable(self):
        return self.servers

    def topic(self, name):
        """A name that no other case has."""
        return f"{name}-{next(self.serials)}"

    def settings(self):
        return {"kind": self.kind, "servers": self.servers}

    def section(self, name="main"):
        return (f'engine "{name}" {{\n    kind = kafka\n'
                f'    servers = [{", ".join(self.servers)}]\n}}\n')

    def members(self, server):
        """The live brokers, as far as that server knows."""
        with contextlib.suppress(OSError), connect(server) as broker:
            return set(broker.metadata("-")[0])
        return set()

    def describe(self, topic):
        """{partition: wire.Partition}, which is empty without such a topic."""
        with self._any() as broker:
            return broker.metadata(topic)[1]

    def create(self, topic, partitions=1, replicas=None, config=None):
        """`replicas` are the brokers of every partition, the leader first.
        By default a partition has one, which Kafka chooses."""
        placed = [pack("i", p) + array([pack("i", b) for b in replicas])
                  for p in range(partitions if replicas else 0)]
        body = array([b"".join((
            text(topic), pack("ih", -1 if replicas else partitions, -1),
            array(placed), array([text(name) + text(str(value)) for name, value
                                  in (config or {}).items()])))])
        retried(lambda: self._administer(
            wire.CREATE_TOPICS, 4, body + pack("i?", WAIT_MS, False)))
        self._everywhere(lambda b: len(b.metadata(topic)[1]) == partitions)
        for partition in range(partitions):
            self.bounds(topic, partition)

    def delete(self, topic):
        self._administer(wire.DELETE_TOPICS, 1,
                         array([text(topic)]) + pack("i", WAIT_MS))
        self._everywhere(lambda broker: not broker.metadata(topic)[1])

    def configure(self, topic, config):
        changes = array([text(name) + b"\0" + text(str(value))
                         for name, value in config.items()])
        succeed(self._call(wire.ALTER_CONFIGS, 0, array([
            pack("b", TOPIC_RESOURCE) + text(topic) + changes]) + b"\0").take(
                "iih")[2])
        tap.wait_until(lambda: all(
            self.config(topic)[name] == str(value)
            for name, value in config.items()), "the topic changes", SETTLE_S)

    def config(self, topic):
        rest = self._call(wire.DESCRIBE_CONFIGS, 1, array([
            pack("b", TOPIC_RESOURCE) + text(topic) + pack("i", -1)]) + b"\0")
        succeed(rest.take("iih")[2])
        rest.text(), rest.take("b"), rest.text()
        found = {}
        for _ in range(rest.take("i")):
            name = rest.text()
            found[name] = rest.text()
            rest.take("?b?i")
        return found

    def elect_unclean(self, topic, partition=0):
        """Gives a partition without a leader to a replica that is behind."""
        def elect():
            rest = self._call(wire.ELECT_LEADERS, 1, b"\1" + one_partition(
                topic, partition) + pack("i", WAIT_MS))
            succeed(rest.take("ih")[1])
            rest.first_partition()
        retried(elect)

    def deny(self, user, operation, topic):
        """Forbids one of OPERATIONS."""
        rules = [rule(topic, "*", "All", ALLOW),
                 rule(topic, user, operation, DENY)]
        if operation == "Create":  # which the cluster's rules can also allow
            rules += [rule(None, "*", "All", ALLOW),
                      rule(None, user, operation, DENY)]
        succeed(self._call(wire.CREATE_ACLS, 1, array(rules)).take("iih")[2])
        for each in rules:
            self._await_rule(each, True)

    def allow(self, user, operation, topic):
        """Undoes deny()."""
        denial = rule(topic, user, operation, DENY)
        succeed(self._call(wire.DELETE_ACLS, 1, array([denial])).take("iih")[2])
        self._await_rule(denial, False)

    def set_scram_password(self, user, password):
        sha512, rounds, salt = 2, 4096, secrets.token_bytes(16)
        salted = hashlib.pbkdf2_hmac("sha512", password.encode(), salt, rounds)
        # This request has only the compact encoding, with lengths plus one.
        rest = self._call(wire.ALTER_SCRAM, 0, b"".join((
            b"\0\1\2", compact(user.encode()), pack("bi", sha512, rounds),
            compact(salt), compact(salted), b"\0\0")))
        rest.read(rest.take("bibb")[3] - 1)
        succeed(rest.take("h"))

    def write(self, topic, records, partition=0, compressed=False):
        groups, size = [], BATCH_BYTES
        for record in records:
            more = len(record.value or "") + 100
            if size + more > BATCH_BYTES:
                groups.append([])
                size = 0
            groups[-1].append(record)
            size += more
        for group in groups:
            self.write_batch(topic, partition,
                             wire.batch(group, wire.GZIP if compressed else 0))

    def write_batch(self, topic, partition, batch, transaction=None):
        self._at_leader(topic, partition, lambda broker: broker.produce(
            topic, partition, batch, transaction))

    def bounds(self, topic, partition=0):
        return self._at_leader(topic, partition,
                               lambda broker: broker.bounds(topic, partition))

    def read(self, topic, partition=0):
        """Includes the records of aborted transactions."""
        start, batches = self._at_leader(topic, partition, lambda broker: (
            broker.bounds(topic, partition)[0],
            broker.batches(topic, partition)))
        return [(number, record) for batch in batches
                for number, record in wire.records_of(*batch)
                if number > start]

    def trim(self, topic, partition, below_number):
        def delete_records(broker):
            rest = broker.call(wire.DELETE_RECORDS, 0, one_partition(
                topic, partition) + pack("qi", below_number - 1, WAIT_MS))
            rest.take("ii")
            rest.text()
            succeed(rest.take("iiqh")[3])
        self._at_leader(topic, partition, delete_records)

    def begin(self, topic, records, partition=0):
        """Writes in a transaction. Returns end(commit), which adds a marker."""
        name = self.topic("transaction")

        def call(key, body):
            rest = self._call(wire.FIND_COORDINATOR, 1, text(name) + b"\1")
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

        def end(commit):
            before = self.bounds(topic, partition)[1]
            retried(lambda: call(wire.END_TRANSACTION,
                                 head + pack("?", commit)))
            tap.wait_until(lambda: self.bounds(topic, partition)[1] > before,
                           "the marker is written", SETTLE_S)
        producer = retried(
            lambda: call(wire.INIT_PRODUCER, pack("i", 900000))).take("qh")
        head = pack("qh", *producer)
        retried(lambda: call(wire.ADD_PARTITIONS,
                             head + one_partition(topic, partition)))
        self.write_batch(topic, partition, wire.batch(
            records, wire.TRANSACTIONAL, (*producer, 0)), name)
        return end

    def transact(self, topic, records, commit):
        self.begin(topic, records)(commit)

    def _any(self):
        return connect(self.reachable()[0])

    def _call(self, key, version, body):
        with self._any() as broker:
            return broker.call(key, version, body)

    def _administer(self, key, version, body):
        rest = self._call(key, version, body)
        rest.take("ii")
        rest.text()
        succeed(rest.take("h"))

    def _await_rule(self, wanted, present):
        def applied(broker):
            rest = broker.call(wire.DESCRIBE_ACLS, 1, wanted)
            succeed(rest.take("ih")[1])
            rest.text()
            return bool(rest.take("i")) == present
        self._everywhere(applied)

    def _everywhere(self, condition):
        for server in self.reachable():
            with connect(server) as broker:
                tap.wait_until(lambda b=broker: condition(b),
                               f"{server} applies the change", SETTLE_S)

    def _at_leader(self, topic, partition, function):
        def attempt():
            with self._any() as broker:
                brokers, partitions = broker.metadata(topic)
            with wire.Broker(brokers[partitions[partition].leader]) as leader:
                return function(leader)
        return retried(attempt)


def rule(topic, user, operation, permission):
    """Without a topic, it is about the cluster."""
    return b"".join((
        pack("b", TOPIC_RESOURCE if topic else CLUSTER_RESOURCE),
        text(topic or "kafka-cluster"), pack("b", LITERAL),
        text(f"User:{user}"), text("*"),
        pack("bb", OPERATIONS[operation], permission)))
