# SPDX-License-Identifier: Apache-2.0
"""A weir of one's own: in a directory below $TMPDIR, on a port that stays the
same when it is started again, ended and removed with the test."""
import json
import os
import pathlib
import re
import resource
import shutil
import signal
import ssl
import subprocess
import sys
import tempfile
import time

from lib import tap
from lib.client import Client
from lib.options import SHARDS
from lib.output import Output
from lib.ports import free_port
from lib.timeouts import RESPONSE_S, SETTLE_S

BUILD = pathlib.Path(os.environ.get("top_builddir", "."))
PROGRAM = os.environ.get("WEIR") or str((BUILD / "weir").resolve())
SANITIZED = bool(os.environ.get("sanitizers"))

# For tests that expect an exact gap right after a publish. Another shard may
# lag behind the log, and then still delivers the removed events live.
ONE_SHARD = "shards = 1\n"

if not os.access(PROGRAM, os.X_OK):
    sys.exit(f"Bail out! there is no {PROGRAM}: run this in the folder of a "
             "build, or say in WEIR where it is")

_nodes = []
_directories = []
BEFORE_REMOVAL = []  # called when the nodes have ended


def directory():
    """A new directory that goes when the test ends."""
    path = pathlib.Path(tempfile.mkdtemp(prefix="weir-e2e-"))
    path.chmod(0o755)
    _directories.append(path)
    return path


def run(*arguments, status=0, env=None):
    """Run a command of weir to its end; what it printed and what it said."""
    done = subprocess.run([PROGRAM, *map(str, arguments)], text=True,
                          capture_output=True, timeout=SETTLE_S, env=env,
                          check=False)
    tap.equal(done.returncode, status,
              f"the status of weir {arguments[0]} ({done.stderr.strip()})")
    return done.stdout, done.stderr


def weir(*arguments, status=0, env=None):
    """Run a command of weir to its end; what it printed."""
    return run(*arguments, status=status, env=env)[0]


def sets_shards(text):
    return re.search(r"\bshards *=", str(text))


def await_next_second():
    """A sink of a file starts with the second in which it was added."""
    time.sleep(1.1)


def await_next_millisecond():
    """Nodes date actions in milliseconds, so two actions in the same one have
    no order. After a response, this gives the next action a later time."""
    now_ms = time.time_ns() // 1_000_000
    while time.time_ns() // 1_000_000 <= now_ms:
        time.sleep(0.001)


class Node(Client):
    """One `weir serve`. Its requests are in lib.client.Client.

    config   text to append to the settings that the harness needs; without
             it, the node runs with --dev
    tls      adds a TLS listener to `config`
    admin    adds the control plane, for lib.control
    flags    more words for the command line

    Each is also an attribute, which a test may change before start()."""

    program = PROGRAM
    host = "127.0.0.1"  # where its clients connect to
    before = ()         # words of the command line before its own
    replay = ("--replay", "0")  # of --dev: a subscriber's first event is one
                                # that is published then; (): as for people
    limits = ("--set", "limits.connection_publishes_per_second=0")  # (): AWS's
    admin_url = None    # of its control plane, where it has one

    def __init__(self, config=None, path=None, listen=None, tls=False,
                 admin=False, flags=()):
        self.path = pathlib.Path(path) if path else directory()
        self.config = config
        self.listen = listen or f"127.0.0.1:{free_port()}"
        self.url = f"http://{self.listen}"
        self.tls = tls
        self.admin = admin
        self.flags = flags
        self.process = None
        self.errors = None
        self.port = self.tls_port = 0
        self.expected_status = 0
        _nodes.append(self)

    # Files

    @property
    def data(self):
        return self.path / "data"

    def key(self):
        return (self.path / "dev" / "api-key").read_text().strip()

    def issue(self, *arguments, issuer=None):
        """Another API key of the node's issuer, or of another."""
        issuer = issuer or self.path / "dev" / "issuer"
        return weir("key", "issue", "--issuer", issuer, *arguments).strip()

    def copy_keys(self, other):
        """Takes the issuer, API key and certificates of another node."""
        shutil.copytree(other.path / "dev", self.path / "dev")
        return self

    def settings(self):
        """What its file says besides."""
        return self.config

    def write_config(self):
        """The development node's keys and certificate serve here too."""
        if not (self.path / "dev" / "api-key").exists():
            maker = Node(path=self.path)
            maker.start()
            maker.stop()
            _nodes.remove(maker)
        dev, settings = self.path / "dev", self.settings()
        shards = "" if sets_shards(settings) else f"shards = {SHARDS}; "
        text = (f'data_dir = "{self.data}"\n'
                f"listen = {self.listen}\n"
                f'{shards}keys {{ issuer_files = ["{dev}/issuer.pub"] }}\n')
        if self.tls:
            text += ("tls { listen = 127.0.0.1:0\n"
                     f'certificate = "{dev}/server.pem"\n'
                     f'key = "{dev}/server-key.pem" }}\n')
        file = self.path / "weir.conf"
        file.write_text(text + settings)
        return file

    # Life

    def arguments(self):
        if self.config is not None:
            return ["--config", str(self.write_config())]
        return ["--dev", str(self.path), "--listen", self.listen,
                "--tls-listen", "127.0.0.1:0", *self.replay]

    def spawn(self, preexec=None):
        admin = ["--admin-listen", f"{self.host}:0"] if self.admin else []
        words = [*self.arguments(), *self.limits, *admin, *self.flags]
        if ("--dev" in words and "--config" not in words and
                not any(map(sets_shards, words))):
            words += ["--set", f"shards={SHARDS}"]
        self.process = subprocess.Popen(
            [*self.before, self.program, "serve", *words], text=True,
            bufsize=1, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
            preexec_fn=preexec)
        self.errors = Output(self.process.stderr)

    def start(self, preexec=None):
        self.spawn(preexec)
        return self.await_ready()

    def await_ready(self):
        line = self.process.stdout.readline()
        words = line.split()
        if words[:2] != ["weir", "ready"]:
            status = self.process.wait(2 * RESPONSE_S)
            self.errors.join(2 * RESPONSE_S)
            raise AssertionError(f"no ready line but {line!r}, status "
                                 f"{status}, saying {self.errors.text!r}")
        tap.true(words[2].startswith("http://"), f"the ready line: {line}")
        self.port = int(words[2].rsplit(":", 1)[1])
        self.url = f"http://{self.host}:{self.port}"
        if words[-1].startswith("admin="):
            self.admin_url = words.pop().removeprefix("admin=")
        if len(words) > 3:
            tap.true(words[3].startswith("https://"), f"ready line: {line}")
            self.tls_port = int(words[3].rsplit(":", 1)[1])
        return self

    def alive(self):
        return self.process is not None and self.process.poll() is None

    def reload(self, config=None, says="config.reloaded", times=2):
        """Waits for the log to say this, and returns the new lines. The node
        logs before it hands a configuration to its threads, so only the line
        of a second reload proves that it has done so."""
        if config is not None:
            self.config = config
        self.write_config()
        before = len(self.errors.text)
        for done in range(times):
            self.signal(signal.SIGHUP)
            tap.until(lambda: self.errors.text.count(says, before) > done, says)
        return self.errors.text[before:]

    def programs(self):
        """The process IDs of its children."""
        tasks = pathlib.Path(f"/proc/{self.process.pid}/task")
        return {int(pid) for path in tasks.glob("*/children")
                for pid in path.read_text().split()}

    def signal(self, number):
        """When it returns, one that was stopped does nothing more: its threads
        run on until the one that has the signal gets a core."""
        self.process.send_signal(number)
        if number == signal.SIGSTOP:
            os.waitid(os.P_PID, self.process.pid,
                      os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def wait(self, timeout_s=2 * RESPONSE_S):
        """The status, once it ends by itself."""
        status = self.process.wait(timeout_s)
        self.errors.join(timeout_s)
        self.process.stdout.close()
        return status

    def stop(self):
        if self.process is None:
            return None
        self.signal(signal.SIGTERM)
        status = self.wait()
        tap.equal(status, self.expected_status, "the status after SIGTERM")
        self.process = None
        return status

    def kill(self):
        if self.process is not None:
            self.process.kill()
            self.wait()
            self.process = None

    def refused(self, status=1, preexec=None):
        """Start what must not start; what it says last on standard error."""
        self.spawn(preexec)
        out = self.process.stdout.read()
        got = self.wait()
        self.process = None
        tap.equal((got, out), (status, ""), "status and output")
        lines = self.errors.text.strip().split("\n")
        return lines[-1]

    # Looking at it

    def command(self, name, *words, key=None, status=0):
        """Runs a command such as "sink add" with the node's URL and API key.
        Returns its standard output and standard error."""
        return run(*name.split(), self.url, *words, "--key", key or self.key(),
                   status=status)

    def logged(self, event, words=""):
        """The lines of a log event, such as "sink.begun", with these words."""
        return [line for line in self.errors.text.splitlines()
                if f" {event} " in line and words in line]

    def await_logged(self, event, words=""):
        return tap.until(lambda: self.logged(event, words),
                         f"{event} with {words!r} in the log")

    def memory(self):
        """Bytes that the process holds, without what it maps from files."""
        with open(f"/proc/{self.process.pid}/status") as status:
            for line in status:
                if line.startswith("RssAnon:"):
                    return int(line.split()[1]) * 1024
        raise AssertionError("no RssAnon")

    def descriptors(self):
        return len(os.listdir(f"/proc/{self.process.pid}/fd"))

    def sockets(self):
        """The number of its descriptors that are sockets."""
        return sum(entry.is_socket() for entry in
                   pathlib.Path(f"/proc/{self.process.pid}/fd").iterdir())

    def events(self, channel=None):
        """What `weir log` finds on disk, a dict each, without a gap."""
        def whole():
            text, said = run("log", self.data, *([channel] if channel else []),
                             "--events", "--content")
            return None if said else [text]

        text = tap.wait_until(whole, "a reading that no trim ran into",
                              SETTLE_S)[0]
        return [json.loads(line) for line in text.splitlines()]

    def tls_context(self):
        context = ssl.create_default_context(
            cafile=str(self.path / "dev" / "ca.pem"))
        return context


def memory_bound(bytes_max):
    """A bound on memory; sanitizers hold on to what was freed."""
    return bytes_max * 8 + (512 << 20) if SANITIZED else bytes_max


def pause(seconds):
    time.sleep(seconds)


def raise_descriptors():
    """Tests open more sockets than the usual soft limit allows."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, min(hard, 65536)),
                                                hard))


def _end_all():
    wrong = ""
    for node in _nodes:
        if node.process is None:
            continue
        try:
            node.stop()
        except Exception as why:
            wrong += f"{why}\n{node.errors.text[-2000:]}\n"
            node.kill()
        if "ERROR: " in node.errors.text:  # as sanitizers say it
            wrong += node.errors.text[-4000:]
    for call in BEFORE_REMOVAL:
        call()
    for path in _directories:
        shutil.rmtree(path, ignore_errors=True)
    return wrong


tap.AT_END.append(_end_all)
