# SPDX-License-Identifier: Apache-2.0
"""Real Kafka brokers on loopback, from the jars that contrib/setup puts into
b/tools/kafka, or from those in the directory WEIR_TEST_KAFKA_LIBS.

A broker costs about four seconds of CPU time to start, so cases share them."""
import base64
import functools
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile

from lib import tap, toolchains
from lib.document import TOP
from lib.kafka_client import Client
from lib.options import need
from lib.ports import free_port
from lib.timeouts import HANG_S

LIBS = pathlib.Path(os.environ.get("WEIR_TEST_KAFKA_LIBS")
                    or TOP / "b/tools/kafka").resolve()
JAVA = ("java", "-Xms128m", "-Xmx512m", "-XX:+UseSerialGC", "-XX:-UsePerfData",
        "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn")
# These favor a quick start over throughput.
QUICK_START = ("-XX:TieredStopAtLevel=1", "-XX:+UnlockDiagnosticVMOptions",
               "-XX:-BytecodeVerificationRemote")
CLUSTER_ID = base64.urlsafe_b64encode(b"weir-test-broker").decode()[:22]
PROPERTIES = {
    "controller.listener.names": "CONTROLLER",
    "inter.broker.listener.name": "PLAINTEXT",
    "listener.security.protocol.map": (
        "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,"
        "SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL"),
    "background.threads": 2,
    "num.io.threads": 2,
    "num.network.threads": 1,
    "log.cleaner.backoff.ms": 500,
    "log.cleaner.dedupe.buffer.size": 2 << 20,
    "log.index.size.max.bytes": 1 << 16,
    "auto.leader.rebalance.enable": "false",
    "broker.heartbeat.interval.ms": 500,
    "broker.session.timeout.ms": 6000,
    "controller.quorum.election.timeout.ms": 100,
    **{f"{topic}.{name}": 1
       for topic in ("offsets.topic", "transaction.state.log")
       for name in ("num.partitions", "replication.factor")},
    "transaction.state.log.min.isr": 1,
}
JAAS = "org.apache.kafka.common.security"


class Brokers(Client):
    """Brokers with the numbers 1 to `count`. Broker 1 is also the only
    controller, so elections need it.

    `servers` are open to everyone. With `users`, a dict of passwords, there
    are also `sasl_servers` (PLAIN and SCRAM-SHA-512), and with an `authority`
    too, `tls_servers` (the same inside TLS). Users may do all but what deny()
    forbids. `properties` add to each broker's configuration."""

    def __init__(self, count=1, users=None, authority=None, properties=None,
                 java_options=QUICK_START):
        need("kafka")
        if count > 1:
            need("kafka-cluster")
        toolchains.need("java")
        if not any(LIBS.glob("kafka_*.jar")):
            raise tap.Skip("Kafka is missing: run contrib/setup --tests")
        self.numbers = range(1, count + 1)
        self.users = users or {}
        self.authority = authority
        self.properties = properties or {}
        self.java_options = java_options
        protocols = ["PLAINTEXT"] + (["SASL_PLAINTEXT"] if users else []) + (
            ["SASL_SSL"] if users and authority else [])
        self.listeners = {protocol: [f"127.0.0.1:{free_port()}"
                                     for _ in self.numbers]
                          for protocol in protocols}
        self.controller = f"127.0.0.1:{free_port()}"
        self.sasl_servers = self.listeners.get("SASL_PLAINTEXT")
        self.tls_servers = self.listeners.get("SASL_SSL")
        self.processes = {}
        self.frozen = set()
        self.path = None
        super().__init__(self.listeners["PLAINTEXT"])

    def __enter__(self):
        self.path = pathlib.Path(tempfile.mkdtemp(prefix="weir-kafka-"))
        try:
            for number in self.numbers:
                self._format(number)
            self.start()
            for user, password in self.users.items():
                self.set_scram_password(user, password)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self.kill()
        shutil.rmtree(self.path)

    def reachable(self):
        return [self.servers[number - 1] for number in sorted(self.processes)
                if number not in self.frozen]

    def start(self, *numbers):
        """Starts or thaws these brokers, or all, and waits until they serve."""
        numbers = numbers or self.numbers
        for number in numbers:
            if number in self.processes:
                self.processes[number].send_signal(signal.SIGCONT)
                self.frozen.discard(number)
            else:
                self._spawn(number)
        for number in numbers:
            tap.wait_until(functools.partial(self._serves, number),
                           f"broker {number} serves", HANG_S)

    heal = start

    def stop(self, *numbers):
        """Shuts these brokers down, or all. They hand over what they lead."""
        self._end(numbers, signal.SIGTERM)

    def kill(self, *numbers):
        self._end(numbers, signal.SIGKILL)

    def freeze(self, number):
        self.processes[number].send_signal(signal.SIGSTOP)
        self.frozen.add(number)

    def log(self, number=1):
        return (self.path / f"{number}.log").read_text(errors="replace")

    def _end(self, numbers, how):
        for number in sorted(numbers or self.processes, reverse=True):
            process = self.processes.pop(number)
            process.send_signal(how)
            process.send_signal(signal.SIGCONT)
            process.wait(HANG_S)
            self.frozen.discard(number)

    def _serves(self, number):
        tap.true(self.processes[number].poll() is None,
                 f"broker {number} has ended:\n{self.log(number)[-3000:]}")
        return number in self.members(self.servers[number - 1])

    def _spawn(self, number):
        with open(self.path / f"{number}.log", "ab") as log:
            self.processes[number] = subprocess.Popen(
                [*JAVA, *self.java_options, f"-Djava.io.tmpdir={self.path}",
                 "-cp", f"{LIBS}/*", "kafka.Kafka", f"{number}.properties"],
                cwd=self.path, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def _format(self, number):
        """Kafka's own tool for this would cost another JVM."""
        data = self.path / str(number)
        data.mkdir()
        write_properties(data / "meta.properties", {
            "version": 1, "cluster.id": CLUSTER_ID, "node.id": number})
        listeners = [f"{protocol}://{servers[number - 1]}"
                     for protocol, servers in self.listeners.items()]
        if number == 1:
            listeners.append(f"CONTROLLER://{self.controller}")
        write_properties(self.path / f"{number}.properties", {
            **PROPERTIES, "node.id": number, "log.dirs": data,
            "process.roles": "broker,controller" if number == 1 else "broker",
            "controller.quorum.voters": f"1@{self.controller}",
            "listeners": ",".join(listeners),
            **self._security(), **self.properties})

    def _security(self):
        if not self.users:
            return {}
        passwords = " ".join(f'user_{user}="{password}"'
                             for user, password in self.users.items())
        found = {
            "authorizer.class.name":
                "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users": "User:ANONYMOUS",
            "allow.everyone.if.no.acl.found": "true",
            "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-512"}
        for protocol in self.listeners.keys() - {"PLAINTEXT"}:
            prefix = f"listener.name.{protocol.lower()}"
            found[f"{prefix}.plain.sasl.jaas.config"] = (
                f"{JAAS}.plain.PlainLoginModule required {passwords};")
            found[f"{prefix}.scram-sha-512.sasl.jaas.config"] = (
                f"{JAAS}.scram.ScramLoginModule required;")
        if self.tls_servers:
            store = self.path / "server.pem"
            store.write_text("".join(
                file.read_text() for file in self.authority.issue("server")))
            found |= {"ssl.keystore.type": "PEM",
                      "ssl.keystore.location": store}
        return found


def write_properties(path, properties):
    path.write_text("".join(f"{name}={value}\n"
                            for name, value in properties.items()))
