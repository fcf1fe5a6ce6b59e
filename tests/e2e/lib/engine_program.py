# SPDX-License-Identifier: Apache-2.0
"""Plays a node's part towards weir-nats, weir-kafka or weir-postgres, with the
frames of proto/engine/engine_frame.h."""
import collections
import concurrent.futures
import pathlib
import select
import socket
import struct
import subprocess

from lib.node import PROGRAM
from lib.timeouts import SETTLE_S

KINDS = ("kafka", "nats", "postgres")
OUTCOMES = ("stored", "repeated", "too large", "refused", "unknown")
NO_PARTITION = 0xffffffff
HEAD = struct.Struct("<cIIQQI")

Frame = collections.namedtuple("Frame",
                               "kind partition serial number last body")
Record = collections.namedtuple(
    "Record", "value key headers unique subject time_ms too_large",
    defaults=(b"", (), b"", b"", 0, False))


def blob(data):
    data = data.encode() if isinstance(data, str) else data or b""
    return struct.pack("<I", len(data)) + data


def blobs(data):
    while data:
        end = 4 + struct.unpack_from("<I", data)[0]
        yield data[4:end]
        data = data[end:]


def texts(items):
    return struct.pack("<I", len(items)) + b"".join(map(blob, items))


def record_of(frame):
    time_ms, too_large = struct.unpack_from("<Q?", frame.body)
    key, subject, unique, headers, value = blobs(frame.body[9:])
    fields = list(blobs(headers))
    return Record(value, key, tuple(zip(fields[::2], fields[1::2])), unique,
                  subject, time_ms, too_large)


def record_bytes(r):
    headers = b"".join(blob(name) + blob(value) for name, value in r.headers)
    return struct.pack("<Q?", 0, False) + b"".join(
        map(blob, (r.key, "", r.unique, headers, r.value)))


def outbox_bytes(namespace="orders", channel=None, segments=0, latest=False,
                 columns=()):
    was_read = b"\0"
    return (was_read + blob(namespace) + blob(channel)
            + bytes([segments, latest]) + texts(columns))


class Program:
    """A reader of `topic`, or a writer. `settings` has the names of an engine
    section, as the settings() of a test's engine returns them. Without
    "outbox", a dict of what engine_outbox has, OPEN is that of 0.15.0."""

    def __init__(self, settings, topic=None, partitions=0, create=False):
        get = settings.get
        self.socket, theirs = socket.socketpair()
        self.socket.settimeout(SETTLE_S)
        self.input = self.socket.makefile("rb")
        self.sender = concurrent.futures.ThreadPoolExecutor(1)
        self.queued = None
        path = pathlib.Path(PROGRAM).with_name(f"weir-{get('kind')}")
        with theirs:
            self.process = subprocess.Popen([path], stdin=theirs,
                                            stdout=theirs, env={})
        self.send("O", body=b"".join((
            b"\1", blob("test"), bytes([KINDS.index(get("kind"))]),
            texts(get("servers")), bytes([get("tls", False)]),
            *(blob(get(name))
              for name in ("ca_file", "user", "password", "database")),
            texts(get("options", ())),
            struct.pack("<Q", get("timeout_ms", 5000)), blob(topic),
            struct.pack("<I?Q", partitions, create, 3600000),
            outbox_bytes(**get("outbox")) if get("outbox") else b"")))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        self.sender.shutdown(cancel_futures=True)
        self.input.close()
        self.socket.close()

    def send(self, kind, partition=0, serial=0, number=0, body=b""):
        """Like a node, it queues what does not fit, because the program may
        be waiting for its own frames to be read."""
        data = HEAD.pack(kind.encode(), partition, serial, number, 0,
                         len(body)) + body
        room = select.poll()
        room.register(self.socket, select.POLLOUT)
        if (self.queued is None or self.queued.done()) and room.poll(0):
            data = data[self.socket.send(data):]
        if data:
            self.queued = self.sender.submit(self.socket.sendall, data)

    def receive(self, kinds=None):
        """The next frame, or the next of these kinds. Remarks for the log
        come only on request."""
        while True:
            kind, *fields, length = HEAD.unpack(self.input.read(HEAD.size))
            frame = Frame(kind.decode(), *fields, self.input.read(length))
            if frame.kind in kinds if kinds else frame.kind not in "cn":
                return frame

    def send_write(self, topic, records, partitions=0, create=False,
                   timeout_ms=SETTLE_S * 500, serial=0):
        self.send("W", serial=serial, body=blob(topic) + struct.pack(
            "<I?QQI", partitions, create, 3600000, int(timeout_ms),
            len(records)) + b"".join(map(record_bytes, records)))

    def written(self):
        """The next WRITTEN as serial, [(outcome, number)] and reason."""
        frame = self.receive("w")
        reason = next(blobs(frame.body))
        results = struct.iter_unpack("<BQ", frame.body[4 + len(reason):])
        return (frame.serial, [(OUTCOMES[o], n) for o, n in results],
                reason.decode())

    def write(self, topic, records, **options):
        """[(outcome, number)] and the reason."""
        self.send_write(topic, records, **options)
        return self.written()[1:]
