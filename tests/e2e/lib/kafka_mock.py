# SPDX-License-Identifier: Apache-2.0
"""librdkafka's mock cluster of three brokers, only for what real brokers do
not do on command: a chosen error code, or a leader that moves or is missing at
a chosen moment. It stores a producer's retry twice."""
import pathlib
import subprocess

from lib.kafka_client import Client, connect
from lib.node import PROGRAM
from lib.tap import equal

MOCK = pathlib.Path(PROGRAM).parent / "tests/lib/kafka_mock"
BROKERS = (1, 2, 3)


class Mock(Client):
    def __init__(self):
        self.process = subprocess.Popen(
            [MOCK], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        super().__init__(self.process.stdout.readline().strip().split(","))
        self.leaders = {}  # by topic and partition

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.communicate()

    def create(self, topic, partitions=1):
        """The brokers lead the partitions in turn."""
        self.command("create", topic, partitions)
        for partition in range(partitions):
            self.set_leader(topic, partition, BROKERS[partition % len(BROKERS)])

    def set_leader(self, topic, partition, broker):
        """-1 is no leader."""
        self.command("leader", topic, partition, broker)
        self.leaders[topic, partition] = broker

    def set_down(self, broker):
        self.command("down", "-", broker)

    def set_up(self, broker):
        self.command("up", "-", broker)

    def command(self, *words):
        """See tests/lib/kafka_mock.c."""
        print(*words, file=self.process.stdin, flush=True)
        equal(self.process.stdout.readline(), "NO_ERROR\n", str(words))

    def _at_leader(self, topic, partition, function):
        server = self.servers[self.leaders[topic, partition] - 1]
        with connect(server) as leader:
            return function(leader)
