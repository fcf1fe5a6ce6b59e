# SPDX-License-Identifier: Apache-2.0
"""A real PostgreSQL server on loopback, and a client that is not weir's."""
import ctypes
import glob
import json
import os
import pathlib
import pwd
import shutil
import signal
import subprocess
import tempfile

from lib import tap
from lib.engine_program import Record
from lib.node import PROGRAM
from lib.options import need
from lib.ports import free_port
from lib.timeouts import HANG_S, SETTLE_S

WEIR_POSTGRES = pathlib.Path(PROGRAM).with_name("weir-postgres")
PASSWORD = "pg-s3cret-word"
CHANNEL = b"weir-channel"


class SqlError(Exception):
    pass


def _libpq():
    pq = ctypes.CDLL("libpq.so.5")
    handle, text, number = ctypes.c_void_p, ctypes.c_char_p, ctypes.c_int
    for name, result, *arguments in (
            ("PQconnectdb", handle, text), ("PQstatus", number, handle),
            ("PQfinish", None, handle), ("PQexec", handle, handle, text),
            ("PQerrorMessage", text, handle), ("PQclear", None, handle),
            ("PQresultStatus", number, handle), ("PQntuples", number, handle),
            ("PQnfields", number, handle),
            ("PQgetvalue", text, handle, number, number)):
        function = getattr(pq, name)
        function.restype, function.argtypes = result, arguments
    return pq


class Session:
    """One connection, so a transaction stays open between calls of sql()."""

    def __init__(self, port, user, database):
        self.pq = _libpq()
        self.handle = self.pq.PQconnectdb(
            f"host=127.0.0.1 port={port} user={user} dbname={database} "
            f"password={PASSWORD} sslmode=disable gssencmode=disable "
            "options=-cclient_min_messages=error".encode())
        if self.pq.PQstatus(self.handle) != 0:
            error = self._error()
            self.close()
            raise error

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def _error(self):
        return SqlError(self.pq.PQerrorMessage(self.handle).decode())

    def close(self):
        self.pq.PQfinish(self.handle)
        self.handle = None

    def sql(self, text):
        """The rows of the last statement, as tuples of text."""
        pq = self.pq
        result = pq.PQexec(self.handle, text.encode())
        try:
            if pq.PQresultStatus(result) not in (1, 2):
                raise self._error()
            return [tuple(pq.PQgetvalue(result, row, field).decode()
                          for field in range(pq.PQnfields(result)))
                    for row in range(pq.PQntuples(result))]
        finally:
            pq.PQclear(result)


def table(topic, suffix=""):
    """The quoted name of the outbox, or with "_log" or "_head" the others."""
    return ".".join('"' + part.replace('"', '""') + '"'
                    for part in (topic + suffix).split("."))


def _bytea(data):
    data = data.encode() if isinstance(data, str) else data
    return f"'\\x{data.hex()}'::bytea"


def _unhex(text):
    return bytes.fromhex(text[2:])


def _program(name):
    need("postgres")
    found = sorted(glob.glob(f"/usr/lib/postgresql/*/bin/{name}"))
    path = found[-1] if found else shutil.which(name)
    if not path or not WEIR_POSTGRES.exists():
        raise tap.Skip("PostgreSQL or weir-postgres is not installed")
    return path


class Postgres:
    """The role `weir` owns the database `weir`; `postgres` is the superuser.
    `certificate` is the pair of files that pki.Authority.issue() returns. A
    standby copies and follows the server `standby_of`."""

    kind = "postgres"

    def __init__(self, certificate=None, standby_of=None):
        self.certificate = certificate
        self.standby_of = standby_of
        self.port = free_port()
        self.path = self.data = self.process = None
        self.owner = {}
        if os.geteuid() == 0:  # the server refuses to run as root
            user = pwd.getpwnam("nobody")
            self.owner = {"user": user.pw_uid, "group": user.pw_gid,
                          "extra_groups": ()}

    def __enter__(self):
        _program("postgres")
        self.path = pathlib.Path(tempfile.mkdtemp(prefix="weir-postgres-"))
        self.data = self.path / "data"
        try:
            self._own(self.path)
            self._initialize()
            self.start()
            if not self.standby_of:
                with self.session("postgres", "postgres") as s:
                    s.sql(f"CREATE ROLE weir LOGIN PASSWORD '{PASSWORD}'")
                    s.sql("CREATE DATABASE weir OWNER weir")
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self._end(signal.SIGQUIT)
        shutil.rmtree(self.path, ignore_errors=True)

    def _own(self, path):
        if self.owner:
            os.chown(path, self.owner["user"], self.owner["group"])

    def _put(self, name, text):
        path = self.path / name
        path.write_text(text)
        path.chmod(0o600)
        self._own(path)
        return path

    def _run(self, name, *arguments):
        done = subprocess.run(
            [_program(name), "--no-sync", "-D", self.data, *arguments],
            cwd=self.path, env={"PGPASSWORD": PASSWORD}, capture_output=True,
            text=True, timeout=HANG_S, check=False, **self.owner)
        tap.equal(done.returncode, 0, f"{name} ({done.stderr})")

    def _initialize(self):
        if self.standby_of:
            self._run("pg_basebackup", "-h", "127.0.0.1", "-U", "postgres",
                      "-p", str(self.standby_of.port), "-R", "-c", "fast")
            return
        self._run("initdb", "-U", "postgres", "-A", "scram-sha-256", "-E",
                  "UTF8", "--no-locale", "--pwfile",
                  self._put("password", PASSWORD))
        lines = ["shared_buffers = 32MB", "dynamic_shared_memory_type = mmap"]
        if self.certificate:
            lines.append("ssl = on")
            for name, file in zip(("cert", "key"), self.certificate):
                copy = self._put(name, file.read_text())
                lines.append(f"ssl_{name}_file = '{copy}'")
        with open(self.data / "postgresql.conf", "a") as conf:
            conf.write("\n".join(lines) + "\n")

    # Life

    def _accepts(self):
        tap.true(self.process.poll() is None,
                 f"PostgreSQL has ended: {self.log()[-2000:]}")
        try:
            self.session("postgres", "postgres").close()
        except SqlError:
            return False
        return True

    def start(self):
        if self.process:
            return
        with open(self.path / "log", "a") as log:
            self.process = subprocess.Popen(
                [_program("postgres"), "-D", self.data, "-h", "127.0.0.1",
                 "-p", str(self.port), "-k", ""], cwd=self.path, env={},
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, **self.owner)
        tap.wait_until(self._accepts, "PostgreSQL starts", HANG_S)

    def _signal_all(self, number):
        pid = self.process.pid
        os.kill(pid, number)
        for path in glob.glob("/proc/[0-9]*/stat"):
            try:
                text = pathlib.Path(path).read_text()
                if int(text.rpartition(")")[2].split()[1]) == pid:
                    os.kill(int(text.split()[0]), number)
            except (OSError, IndexError):
                continue  # it has ended

    def freeze(self):
        """The server hangs, with its connections open, until heal()."""
        self._signal_all(signal.SIGSTOP)

    def _end(self, number):
        if self.process and self.process.poll() is None:
            self._signal_all(signal.SIGCONT)
            self.process.send_signal(number)
            self.process.wait(SETTLE_S)
        self.process = None

    def stop(self):
        self._end(signal.SIGINT)

    def kill_leader(self, topic=None, partition=0):
        """An unclean stop, and a start with crash recovery."""
        self._end(signal.SIGQUIT)
        self.start()

    def heal(self):
        self.start()
        self._signal_all(signal.SIGCONT)

    def log(self):
        return (self.path / "log").read_text(errors="replace")

    # For weir

    def settings(self):
        return {"kind": self.kind, "servers": [f"127.0.0.1:{self.port}"],
                "user": "weir", "password": PASSWORD, "database": "weir"}

    def section(self, name="main"):
        lines = "".join(f"    {key} = {json.dumps(value)}\n"
                        for key, value in self.settings().items())
        return f'engine "{name}" {{\n{lines}}}\n'

    # As another client

    def session(self, user="weir", database="weir"):
        return Session(self.port, user, database)

    def sql(self, text, user="weir"):
        with self.session(user) as session:
            return session.sql(text)

    def create(self, topic, partitions=1):
        """Does nothing if the tables exist: a reader may be faster."""
        script = subprocess.run(
            [WEIR_POSTGRES, "--sql", topic, str(partitions)], text=True,
            capture_output=True, check=True).stdout
        try:
            self.sql(script)
        except SqlError as error:
            if "already exists" not in str(error):
                raise

    def dump(self, *options):
        """All tables and rows, as statements that sql() takes."""
        text = subprocess.run(
            [_program("pg_dump"), "--inserts", "--no-owner", "-h", "127.0.0.1",
             "-p", str(self.port), "-U", "weir", *options, "weir"], text=True,
            check=True, env={"PGPASSWORD": PASSWORD},
            capture_output=True).stdout
        return "\n".join(line for line in text.splitlines()
                         if line and not line.startswith(("--", "\\")))

    def delete(self, topic):
        self.sql("DROP TABLE " + ", ".join(
            table(topic, suffix) for suffix in ("", "_head", "_log")))

    def write(self, topic, records, partition=0):
        """Appends to the log table, as any writer may under the head lock."""
        records = list(records)
        rows = ",".join(
            f"({i}, {_bytea(r.key)}, ARRAY["
            + ",".join(_bytea(part) for pair in r.headers for part in pair)
            + f"]::bytea[], {_bytea(r.value)}, {r.time_ms})"
            for i, r in enumerate(records, 1 - len(records)))
        if records:
            self.sql(f"""
                WITH head AS (UPDATE {table(topic, "_head")}
                    SET last = last + {len(records)}
                    WHERE partition = {partition} RETURNING last)
                INSERT INTO {table(topic, "_log")}
                    (partition, number, key, headers, payload, time)
                SELECT {partition}, (SELECT last FROM head) + place, key,
                    headers, payload, CASE ms WHEN 0 THEN clock_timestamp()
                    ELSE to_timestamp(ms / 1000.0) END
                FROM (VALUES {rows}) r(place, key, headers, payload, ms)""")

    def read(self, topic, partition=0):
        found = []
        for number, value, key, channel, parts, unique, ms in self.sql(f"""
                SELECT number, payload, key, channel,
                    array_to_string(headers, ' '), unique_key,
                    floor(extract(epoch FROM time) * 1000)
                FROM {table(topic, "_log")} WHERE partition = {partition}
                ORDER BY number"""):
            parts = [_unhex(part) for part in parts.split()]
            headers = tuple(zip(parts[::2], parts[1::2]))
            if channel and (CHANNEL, channel.encode()) not in headers:
                headers += ((CHANNEL, channel.encode()),)
            found.append((int(number), Record(
                _unhex(value), _unhex(key), headers, unique.encode(),
                time_ms=int(ms))))
        return found

    def trim(self, topic, partition, below_number):
        self.sql(f"DELETE FROM {table(topic, '_log')} WHERE "
                 f"partition = {partition} AND number < {below_number}")
