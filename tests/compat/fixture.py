# SPDX-License-Identifier: Apache-2.0
"""What make_fixture and the tests that open its fixtures have in common.

A fixture is fixtures/NAME.tar.xz, with the directories that one release
wrote, and fixtures/NAME.json, with the responses that this release gave. The
keys and secrets in them were made for the fixture and protect nothing."""
import contextlib
import functools
import io
import json
import pathlib
import shutil
import subprocess
import sys
import tarfile
import time
import urllib.parse

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

from lib import tap
from lib.backend import Backend
from lib.clock import Clock
from lib.cluster import Cluster, Member
from lib.engines import engine_of
from lib.http import Http
from lib.node import Node, directory, weir
from lib.ports import claimed
from lib.timeouts import HANG_S, SETTLE_S

FIXTURES = pathlib.Path(__file__).resolve().parent / "fixtures"
NAMESPACES = ('namespace "default" {}\n'
              'namespace "orders" { durability = disk }\n'
              'namespace "ticks" { durability = memory }\n')
PATTERNS = ["/default/*", "/orders/*", "/ticks/*"]

# The members file and the sinks store addresses, so these are fixed. They are
# below the ports that other tests choose from.
RECEIVER_PORT = 15240
MEMBER_PORTS = [15242, 15244, 15246]
FILE_SINK = f"""sink "from-file" {{ channels = ["/orders/*"]
    url = "http://127.0.0.1:{RECEIVER_PORT}/from-file"
    tries_max = 1; retry_min = 5ms; retry_max = 50ms }}
"""


def names(pattern):
    return sorted(path.stem for path in FIXTURES.glob(f"{pattern}.json"))


def for_each(fixtures, opener=contextlib.nullcontext):
    """Registers a case for each name. Its argument is the value of the context
    manager `opener(name)`."""
    def register(function):
        for name in fixtures:
            def run(name=name):
                with opener(name) as opened:
                    function(opened)
            run.__name__ = f"{name}: {function.__name__}"
            tap.case(run)
    return register


def source_config(engine):
    """For the directories "source" and "postgres", given an engine section."""
    return (engine + 'namespace "default" {}\n'
            'namespace "feed" { source { engine = main; topic = feed\n'
            "partitions = 2 } }\n")


def window(events_max, scrub_after):
    """For the directory "erased"."""
    return (f"log.scrub_after = {scrub_after}\n"
            f'namespace "default" {{ events_max = {events_max} }}\n')


def latest(age_max):
    """For the directory "latest"."""
    return (f"log.age_max = {age_max}\n"
            'namespace "default" {}\nnamespace "v" { keep = latest }\n')


_owned = set()


def own(port):
    """Waits until no other run of these tests uses the fixed port."""
    if port not in _owned:
        tap.wait_until(lambda: claimed(port), f"port {port}", HANG_S)
        _owned.add(port)
    return port


class Receiver(Backend):
    """The backend of the fixtures' sinks."""

    fixed_port = RECEIVER_PORT

    def up(self):
        self.port = own(self.fixed_port)
        self.url = f"http://{self.host}:{self.port}"
        super().up()


def make_cluster(paths):
    """Three nodes in these directories, at the fixed cluster addresses."""
    places = iter(zip(paths, MEMBER_PORTS))

    def member(secret):
        path, port = next(places)
        node = Member(secret, config="", path=path, namespaces=NAMESPACES)
        node.fixed[2] = own(port)
        return node

    return Cluster(len(MEMBER_PORTS), make=member)


def publish(node, channel, event, key, end=False):
    """Returns the event's identifier."""
    with Http(node, timeout_s=SETTLE_S) as http:
        response = http.post(node.key(), {
            "channel": channel, "events": [json.dumps(event)],
            "idempotencyKeys": [key], **({"end": True} if end else {})})
    tap.equal(response.status, 200, f"a publish, with {response.body}")
    return response.json()["successful"][0]["identifier"]


def history(node, pattern, after=None):
    """One page, which holds every event of a fixture and has no gap."""
    query = {"channel": pattern, "limit": 1000}
    if after is not None:
        query["after"] = after
    response = node.get("/event?" + urllib.parse.urlencode(query, safe="/*"))
    tap.equal(response.status, 200, f"history, with {response.body[:300]}")
    page = response.json()
    tap.equal(page.get("gap"), None, f"the gap in {pattern}")
    return page


def erase(node, *words):
    """Releases before 0.22.0 have no --all, and fixtures are made with them."""
    if words[1:] in ((), ("--wait",)) and words[0].startswith("/"):
        words += ("--all",) * ("--all" in weir("erase", "--help"))
    return weir("erase", f"http://{node.host}:{node.port}", "--key", node.key(),
                *words)


def only_in_journal(data):
    """The identifiers of the events that data.mdb alone does not have."""
    def identifiers(path):
        return {json.loads(line)["id"]
                for line in weir("log", path, "--events").splitlines()}

    alone = directory()
    shutil.copy(data / "data.mdb", alone)
    return identifiers(data) - identifiers(alone)


def restore(node, backup):
    shutil.rmtree(node.data)
    weir("log", "restore", backup, node.data)


def save(name, root, manifest):
    """Writes a new fixture from the files below `root`."""
    manifest["written"] = int(time.time())
    with tarfile.open(FIXTURES / f"{name}.tar.xz", "x:xz") as archive:
        for path in sorted(root.rglob("*")):
            if path.is_file() and path.name not in ("weir.conf", "lock",
                                                    "lock.mdb"):
                content = path.read_bytes()
                tap.true(bytes(root) not in content, f"no local path in {path}")
                member = tarfile.TarInfo(str(path.relative_to(root)))
                member.size = path.stat().st_size
                member.mode = path.stat().st_mode & 0o777
                archive.addfile(member, io.BytesIO(content))
    (FIXTURES / f"{name}.json").write_text(
        json.dumps(manifest, indent=1) + "\n")


@functools.cache
def _files(name):
    """Each file with its non-zero blocks by offset. Most blocks are zero, so
    this makes a copy cheap."""
    files, zero = {}, bytes(16384)
    with tarfile.open(FIXTURES / f"{name}.tar.xz") as archive:
        for member in archive:
            content = archive.extractfile(member).read()
            files[member] = {at: content[at:at + len(zero)]
                             for at in range(0, member.size, len(zero))
                             if not content.startswith(zero, at)}
    return files


def database(sql):
    """The shared PostgreSQL server, with only the tables of this dump."""
    pg = engine_of("postgres")
    pg.sql("DROP SCHEMA public CASCADE; CREATE SCHEMA public;" + sql)
    return pg


class Fixture:
    """A fresh copy, with a clock that shows a minute after it was written:
    its events and keys would otherwise expire."""

    def __init__(self, name, path=None):
        self.manifest = json.loads((FIXTURES / f"{name}.json").read_text())
        self.path = path or directory()
        for member, blocks in _files(name).items():
            path = self.path / member.name
            path.parent.mkdir(parents=True, exist_ok=True)
            with path.open("wb") as file:
                file.truncate(member.size)
                for at, block in blocks.items():
                    file.seek(at)
                    file.write(block)
            path.chmod(member.mode)

    @functools.cached_property
    def clock(self):
        return Clock(self.manifest["written"] + 60 - int(time.time()))

    def adopt(self, node):
        node.before = self.clock.before
        return node

    def back_up(self, node):
        """By the real clock, the events have expired and would be left out."""
        backup = directory() / "backup"
        subprocess.run([*self.clock.before, node.program, "log", "backup",
                        node.data, backup], check=True, timeout=SETTLE_S,
                       stdout=subprocess.DEVNULL)
        return backup

    def single(self, config=NAMESPACES):
        """With `config` None, it runs with --dev."""
        return self.adopt(Node(config, path=self.path / "single"))

    def cluster(self):
        cluster = make_cluster([self.path / f"member{n}" for n in range(3)])
        for node in cluster:
            self.adopt(node)
        return cluster
