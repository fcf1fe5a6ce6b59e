# SPDX-License-Identifier: Apache-2.0
"""The few requests of Kafka's protocol that tests need, independent of
librdkafka. A test decides what each batch holds."""
import collections
import functools
import gzip
import io
import socket
import struct
import time

from lib.engine_program import Record
from lib.timeouts import SETTLE_S

PRODUCE, FETCH, LIST_OFFSETS, METADATA = range(4)
CREATE_TOPICS, DELETE_TOPICS, DELETE_RECORDS, INIT_PRODUCER = range(19, 23)
ADD_PARTITIONS, END_TRANSACTION, FIND_COORDINATOR = 24, 26, 10
DESCRIBE_ACLS, CREATE_ACLS, DELETE_ACLS, DESCRIBE_CONFIGS = range(29, 33)
ELECT_LEADERS, ALTER_CONFIGS, ALTER_SCRAM = 43, 44, 51
GZIP, TRANSACTIONAL, CONTROL = 1, 16, 32
BATCH_HEAD = struct.Struct(">hiqqqhii")
NO_PRODUCER = (-1, -1, -1)  # ID, epoch and sequence

Partition = collections.namedtuple("Partition", "leader replicas in_sync")


class Refused(Exception):
    """A response with an error code."""


def succeed(code):
    if code != 0:
        raise Refused(code)


def _crc_entry(value):
    for _ in range(8):
        value = value >> 1 ^ (0x82f63b78 if value & 1 else 0)
    return value


CRC_TABLE = [_crc_entry(n) for n in range(256)]


@functools.lru_cache(1)
def crc32c(data):
    value = 0xffffffff
    for byte in data:
        value = CRC_TABLE[(value ^ byte) & 255] ^ value >> 8
    return value ^ 0xffffffff


def pack(form, *values):
    return struct.pack(">" + form, *values)


def text(value):
    return pack("h", -1) if value is None else (
        pack("h", len(value)) + value.encode())


def compact(data):
    return pack("b", len(data) + 1) + data


def array(items):
    return pack("i", len(items)) + b"".join(items)


def one_partition(topic, partition):
    return pack("i", 1) + text(topic) + pack("ii", 1, partition)


def varint(number):
    number, out = number << 1 ^ number >> 63, bytearray()
    while number > 127:
        out.append(number & 127 | 128)
        number >>= 7
    return bytes(out) + bytes([number])


def field(data):
    data = data.encode() if isinstance(data, str) else data
    return varint(-1) if data is None else varint(len(data)) + data


class Input(io.BytesIO):
    def take(self, form):
        values = struct.unpack(">" + form,
                               self.read(struct.calcsize(">" + form)))
        return values if len(values) > 1 else values[0]

    def text(self):
        return self.read(max(self.take("h"), 0)).decode()

    def varint(self):
        number = shift = 0
        while (byte := self.read(1)[0]) > 127:
            number, shift = number | (byte & 127) << shift, shift + 7
        number |= byte << shift
        return number >> 1 ^ -(number & 1)

    def field(self, null=b""):
        length = self.varint()
        return null if length < 0 else self.read(length)

    def first_partition(self):
        """Skips to the error code of a response's only partition."""
        self.take("i")
        self.text()
        self.take("ii")
        succeed(self.take("h"))
        return self


def batch(records, attributes=0, producer=NO_PRODUCER):
    """A batch, from its attributes on. A value of None is a tombstone."""
    now_ms = int(time.time() * 1000)
    times = [r.time_ms or now_ms for r in records]
    body = b"".join(field(b"".join((
        b"\0", varint(times[i] - times[0]), varint(i), field(r.key or None),
        field(r.value), varint(len(r.headers)),
        *(field(name) + field(value) for name, value in r.headers))))
        for i, r in enumerate(records))
    count = len(records)
    return BATCH_HEAD.pack(attributes, count - 1, times[0], max(times),
                           *producer, count) + (
        gzip.compress(body, 1) if attributes & GZIP else body)


def records_of(offset, data):
    """[(number, Record)] of a batch; a marker has none."""
    attributes, _, first_ms, *_, count = BATCH_HEAD.unpack_from(data)
    body = data[BATCH_HEAD.size:]
    rest = Input(gzip.decompress(body) if attributes & 7 else body)
    found = []
    for _ in range(0 if attributes & CONTROL else count):
        record = Input(rest.field()[1:])
        time_ms, number = first_ms + record.varint(), record.varint()
        key, value = record.field(), record.field(null=None)
        headers = tuple((record.field(), record.field())
                        for _ in range(record.varint()))
        found.append((offset + number + 1,
                      Record(value, key, headers, time_ms=time_ms)))
    return found


class Broker:
    """One connection."""

    def __init__(self, address):
        self.socket = socket.create_connection(address, SETTLE_S)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close()

    def call(self, key, version, body):
        request = pack("hhi", key, version, 0) + text("weir-test") + body
        self.socket.sendall(pack("i", len(request)) + request)
        with self.socket.makefile("rb") as stream:
            size = stream.read(4)
            if not size:
                raise ConnectionResetError
            return Input(stream.read(struct.unpack(">i", size)[0])[4:])

    def metadata(self, topic):
        """{broker: address} and {number: Partition}."""
        rest = self.call(METADATA, 4, pack("i", 1) + text(topic) + b"\0")
        brokers, partitions = {}, {}
        for _ in range(rest.take("ii")[1]):
            broker = rest.take("i")
            brokers[broker] = rest.text(), rest.take("i")
            rest.text()
        rest.text()
        rest.take("iih")
        rest.text()
        for _ in range(rest.take("?i")[1]):
            _, number, leader = rest.take("hii")
            partitions[number] = Partition(leader, *(
                [rest.take("i") for _ in range(rest.take("i"))]
                for _ in ("replicas", "in sync")))
        return brokers, partitions

    def produce(self, topic, partition, data, transaction=None):
        data = pack("qiibI", 0, len(data) + 9, -1, 2, crc32c(data)) + data
        self.call(PRODUCE, 3, b"".join((
            text(transaction), pack("hi", -1, 30000),
            one_partition(topic, partition), pack("i", len(data)),
            data))).first_partition()

    def bounds(self, topic, partition):
        """The first offset, and the one behind the last."""
        return [self.call(LIST_OFFSETS, 1, pack("i", -1) + one_partition(
            topic, partition) + pack("q", which)).first_partition().take(
                "qq")[1] for which in (-2, -1)]

    def batches(self, topic, partition):
        """[(offset, batch)] from the first that is not trimmed."""
        offset, end = self.bounds(topic, partition)
        found = []
        while offset < end:
            rest = self.call(FETCH, 4, b"".join((
                pack("iiiib", -1, 0, 0, 1 << 24, 0),
                one_partition(topic, partition), pack("qi", offset, 1))))
            rest.take("i")
            rest.read(16 * max(rest.first_partition().take("qqi")[2], 0))
            offset, size = rest.take("iqi")[1:]
            found.append((offset, rest.read(size)[9:]))
            offset += BATCH_HEAD.unpack_from(found[-1][1])[1] + 1
        return found
