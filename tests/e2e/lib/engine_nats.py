# SPDX-License-Identifier: Apache-2.0
"""Real NATS JetStream servers on loopback, and a client that shares no code
with weir-nats."""
import base64
import calendar
import itertools
import json
import os
import pathlib
import shutil
import signal
import socket
import ssl
import subprocess
import tempfile
import time
import urllib.parse
import uuid

from lib import tap
from lib.engine_program import Record
from lib.ports import free_port
from lib.timeouts import RESPONSE_S, SETTLE_S

KEY, UNIQUE = b"weir-key", b"Nats-Msg-Id"
ATTEMPT_S = 2  # a server that has no leader may never respond
WINDOW = 256  # publishes without an acknowledgement
# JetStream's error codes.
NO_MESSAGE, NO_STREAM = 10037, 10059


def binary(text):
    return text.encode() if isinstance(text, str) else text


class Client:
    """One connection. Failures and silence raise OSError."""

    def __init__(self, port, login=(), tls=None):
        self.socket = socket.create_connection(("127.0.0.1", port), RESPONSE_S)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input = self.socket.makefile("rb")
        self.input.readline()
        if tls:
            self.socket = tls.wrap_socket(self.socket,
                                          server_hostname="127.0.0.1")
            self.input = self.socket.makefile("rb")
        self.inbox = b"_INBOX." + uuid.uuid4().hex.encode()
        hello = json.dumps({"verbose": False, "headers": True, "protocol": 1,
                            "no_responders": True, **dict(login)})
        self.socket.sendall(b"CONNECT %s\r\nSUB %s.* 1\r\n" % (
            hello.encode(), self.inbox))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.input.close()
        self.socket.close()

    def send(self, subject, body, headers=(), token=0):
        head = b"".join(b"%s: %s\r\n" % (binary(name), binary(value))
                        for name, value in headers)
        head = head and b"NATS/1.0\r\n" + head + b"\r\n"
        start = b"%s %s.%d" % (binary(subject), self.inbox, token)
        body = head + binary(body)
        self.socket.sendall(
            (b"HPUB %s %d" % (start, len(head)) if head else b"PUB " + start)
            + b" %d\r\n%s\r\n" % (len(body), body))

    def receive(self, wait_s=ATTEMPT_S):
        """The token and the JSON of the next response."""
        self.socket.settimeout(wait_s)
        while True:
            words = self.input.readline().split()
            if not words or words[0] == b"-ERR":
                raise ConnectionError(b" ".join(words).decode())
            if words[0] == b"PING":
                self.socket.sendall(b"PONG\r\n")
            elif words[0] == b"HMSG":
                raise ConnectionError("no responders")
            elif words[0] == b"MSG":
                self.socket.settimeout(RESPONSE_S)
                return (int(words[1].rsplit(b".", 1)[1]),
                        json.loads(self.input.read(int(words[-1]) + 2)))


def record_from(message):
    lines = base64.b64decode(message.get("hdrs", "")).split(b"\r\n")[1:-2]
    headers = [tuple(part.strip() for part in line.split(b":", 1))
               for line in lines]
    whole, _, fraction = message["time"].rstrip("Z").partition(".")
    seconds = calendar.timegm(time.strptime(whole, "%Y-%m-%dT%H:%M:%S"))
    return Record(
        base64.b64decode(message.get("data", "")),
        urllib.parse.unquote_to_bytes(dict(headers).get(KEY, b"")),
        tuple(h for h in headers
              if h[0] != KEY and not h[0].startswith(b"Nats-")),
        dict(headers).get(UNIQUE, b""), message["subject"].encode(),
        seconds * 1000 + int((fraction + "000")[:3]))


class Nats:
    """A cluster, or one server. `login` is a dict with "user" and "pass", or
    with "auth_token". `tls` has the paths of a CA, a certificate and its key;
    with `verify`, clients need a certificate too. `config` adds to each
    server's configuration."""
    kind = "nats"

    def __init__(self, servers=3, login=None, tls=None, verify=False,
                 config=None):
        self.login, self.tls, self.verify = login or {}, tls, verify
        self.config = config or {}
        self.ports = [free_port() for _ in range(servers)]
        self.routes = [free_port() for _ in range(servers)]
        self.processes = [None] * servers
        self.directory = None
        self.names = {}

    def __enter__(self):
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="weir-nats-"))
        try:
            self.start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        for index in range(len(self.ports)):
            self.kill(index)
        shutil.rmtree(self.directory)

    def settings(self):
        settings = {"kind": self.kind,
                    "servers": [f"127.0.0.1:{port}" for port in self.ports]}
        if "user" in self.login:
            settings.update(user=self.login["user"],
                            password=self.login["pass"])
        if self.tls:
            settings.update(tls=True, ca_file=str(self.tls[0]))
        return settings

    def section(self, name="main"):
        return f'engine "{name}" {{\n' + "".join(
            f"    {setting} = {json.dumps(value)}\n"
            for setting, value in self.settings().items()) + "}\n"

    def configuration(self, index):
        config = {"server_name": f"n{index}", "server_tags": [f"n{index}"],
                  "listen": f"127.0.0.1:{self.ports[index]}",
                  "jetstream": {"store_dir": str(self.directory / str(index))}}
        if len(self.ports) > 1:
            config["cluster"] = {
                "name": "test", "listen": f"127.0.0.1:{self.routes[index]}",
                "routes": [f"nats://127.0.0.1:{p}" for p in self.routes]}
        if self.login:
            config["authorization"] = {name.replace("auth_", ""): value
                                       for name, value in self.login.items()}
        if self.tls:
            config["tls"] = dict(zip(("ca_file", "cert_file", "key_file"),
                                     map(str, self.tls)),
                                 verify=self.verify, timeout=RESPONSE_S)
        config["jetstream"] |= self.config.get("jetstream", {})
        return json.dumps(config | self.config
                          | {"jetstream": config["jetstream"]}, indent=1)

    def start(self):
        """Starts the servers that do not run, and waits for JetStream."""
        program = shutil.which(
            "nats-server", path=os.environ.get("PATH", "") + ":/usr/sbin")
        if not program:
            raise tap.Skip("nats-server is not installed")
        for index, process in enumerate(self.processes):
            if process is None:
                path = self.directory / f"{index}.conf"
                path.write_text(self.configuration(index))
                with open(path.with_suffix(".log"), "ab") as log:
                    self.processes[index] = subprocess.Popen(
                        [program, "-c", path], stdin=subprocess.DEVNULL,
                        stdout=log, stderr=log)
        for index in range(len(self.ports)):
            self.api("INFO", index=index)
        for stream in set(self.names.values()):
            self.api(f"STREAM.INFO.{stream}", accept=[NO_STREAM])

    heal = start

    def reload(self):
        """The running servers apply a changed `login` or `config`."""
        for index, process in enumerate(self.processes):
            if process:
                path = self.directory / f"{index}.conf"
                path.write_text(self.configuration(index))
                process.send_signal(signal.SIGHUP)

    def stop(self):
        for process in filter(None, self.processes):
            process.terminate()
        for index, process in enumerate(self.processes):
            if process:
                process.wait(SETTLE_S)
                self.processes[index] = None

    def kill(self, index):
        if self.processes[index]:
            self.processes[index].kill()
            self.processes[index].wait()
            self.processes[index] = None

    def leader(self, topic, partition=0):
        """The index of the server that leads the partition."""
        def name():
            info = self.info(topic, partition)
            return info.get("cluster", {"leader": "n0"}).get("leader")
        return int(tap.wait_until(name, "a leader", SETTLE_S)[1:])

    def kill_leader(self, topic, partition=0):
        index = self.leader(topic, partition)
        self.kill(index)
        if len(self.ports) == 1:
            self.start()
        else:
            tap.wait_until(lambda: self.leader(topic, partition) != index,
                           "another leader", SETTLE_S)

    def client(self, index=None):
        if index is None:
            index = next(i for i, p in enumerate(self.processes) if p)
        context = None
        if self.tls:
            context = ssl.create_default_context(cafile=self.tls[0])
            context.load_cert_chain(*self.tls[1:])
        return Client(self.ports[index], self.login, context)

    def retry(self, action, about, index=None):
        """Calls action(client) until it raises no OSError."""
        end = time.monotonic() + SETTLE_S
        while True:
            try:
                with self.client(index) as client:
                    return action(client)
            except OSError as error:
                if time.monotonic() > end:
                    raise AssertionError(f"{about}: {error}") from error
                time.sleep(0.05)

    @staticmethod
    def checked(response, accept=()):
        """Raises OSError for an error that an election explains."""
        error = response.get("error")
        if error and error.get("err_code") not in accept:
            passing = error["code"] >= 500 or error.get("err_code") == 10005
            raise (ConnectionError if passing else AssertionError)(error)
        return response

    def api(self, call, body=None, accept=(), index=None):
        """The response to $JS.API.call, or an error with a code in `accept`."""
        def action(client):
            client.send(f"$JS.API.{call}", json.dumps(body) if body else "")
            return self.checked(client.receive()[1], accept)
        return self.retry(action, call, index)

    def stream(self, topic, partition=0):
        if (topic, partition) not in self.names:
            name = topic if partition == 0 and "error" not in self.api(
                f"STREAM.INFO.{topic}", accept=[NO_STREAM]) else None
            return name or f"{topic}-{partition}"
        return self.names[topic, partition]

    def info(self, topic, partition=0):
        return self.api(f"STREAM.INFO.{self.stream(topic, partition)}")

    def create(self, topic, partitions=1, **config):
        """Each stream has the subjects NAME and NAME.>, unless `config` has
        others."""
        for partition in range(partitions):
            name = topic if partitions == 1 else f"{topic}-{partition}"
            self.api(f"STREAM.CREATE.{name}", {
                "name": name, "subjects": [name, f"{name}.>"],
                "num_replicas": min(len(self.ports), 3), **config})
            self.names[topic, partition] = name

    def delete(self, topic):
        for partition in itertools.count():
            name = self.stream(topic, partition)
            self.names.pop((topic, partition), None)
            if "error" in self.api(f"STREAM.DELETE.{name}",
                                   accept=[NO_STREAM]) or name == topic:
                return

    def write(self, topic, records, partition=0):
        """A record without a subject gets the stream's first."""
        subject = self.info(topic, partition)["config"]["subjects"][0]
        records, batch, done = list(records), uuid.uuid4().hex, 0

        def send(client, i):
            r = records[i]
            headers = [*r.headers, (UNIQUE, r.unique or f"{batch}-{i}")]
            if r.key:
                headers.append((KEY, urllib.parse.quote(r.key)))
            client.send(r.subject or subject, r.value, headers, i)

        def action(client):
            nonlocal done
            # The first goes alone, so that none overtakes it in an election.
            sent, start = done, done
            while done < len(records):
                room = 1 if done == start else WINDOW
                while sent < min(len(records), done + room):
                    send(client, sent)
                    sent += 1
                token, response = client.receive()
                self.checked(response)
                if token != done:
                    raise ConnectionError(f"no response for record {done}")
                done += 1
        self.retry(action, f"writing to {topic}")

    def read(self, topic, partition=0):
        info = self.info(topic, partition)
        subject = f"$JS.API.STREAM.MSG.GET.{info['config']['name']}"
        numbers = range(max(info["state"]["first_seq"], 1),
                        info["state"]["last_seq"] + 1)
        found = {}

        def action(client):
            missing = [n for n in numbers if n not in found]
            for at in range(0, len(missing), WINDOW // 8):
                part = missing[at:at + WINDOW // 8]
                for number in part:
                    client.send(subject, '{"seq":%d}' % number, token=number)
                for _ in part:
                    number, response = client.receive()
                    found[number] = self.checked(
                        response, [NO_MESSAGE]).get("message")
        self.retry(action, f"reading {topic}")
        return [(n, record_from(found[n])) for n in numbers if found[n]]

    def trim(self, topic, partition, below_number):
        if below_number > 1:
            self.api(f"STREAM.PURGE.{self.stream(topic, partition)}",
                     {"seq": below_number})
