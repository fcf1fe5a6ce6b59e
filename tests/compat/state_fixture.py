# SPDX-License-Identifier: Apache-2.0
"""The nodes that make_state_fixture writes and old_state.test opens. Each has
a directory of its own, and each source has a PostgreSQL topic of its own."""
import json
import re
import struct
from pathlib import Path
from typing import Any

import fixture
from lib import control, tap
from lib.auth import everywhere
from lib.backend import until
from lib.cluster import Member
from lib.engine_postgres import Postgres
from lib.engine_program import Record
from lib.node import Node, weir
from lib.ports import closed_port

DEFAULT = 'namespace "default" {}\n'
VALUES = DEFAULT + 'namespace "v" { keep = latest }\n'
INBOX = DEFAULT + 'namespace "inbox" {}\n'
RESUMING = 'namespace "default" { resume = 1h }\n'
AGED = "log.age_max = 1s\n"
MEMBER_PORTS = [15272, 15274, 15276]


class Receiver(fixture.Receiver):
    fixed_port = 15270


ISSUER = f"https://127.0.0.1:{Receiver.fixed_port}"  # never called
SINK = DEFAULT + f"""sink "s" {{ channels = ["/default/a"]
    url = "http://127.0.0.1:{Receiver.fixed_port}"
    retry_min = 5ms; retry_max = 50ms }}
"""
PUSH = DEFAULT + f"""sink "s" {{ channels = ["/default/*"]
    url = "http://127.0.0.1:{Receiver.fixed_port}"; unconfirmed_after = 3s }}
"""


def source(topic: str, settings: str = "") -> str:
    return DEFAULT + f"""namespace "feed" {{
        source {{ engine = main; topic = {topic}; {settings} }} }}\n"""


AGING_SOURCE = "log.scrub_after = 0\n" + source("aged").replace(
    "source {", "age_max = 1h\nsource {")
STEPS_PARTITIONS = 240
STEPS_SOURCE = source("steps", f"partitions = {STEPS_PARTITIONS}").replace(
    "source {", "resume = 1h\nsource {")
STEP_BYTES = 4 << 20  # of one append to the file "resume"


def resume_saves(data: Path) -> list[int]:
    """The bytes before each manifest in the file "resume", and then those after
    the last. src/io/cluster/registry_file.h describes the pieces."""
    content, sizes = (data / "resume").read_bytes(), [0]
    at = content.index(b"\n") + 1
    while at + 8 <= len(content):
        size = 16 + struct.unpack_from("<I", content, at + 4)[0]
        sizes[-1] += size
        if content.startswith(b".manifest", at + 28):
            sizes.append(0)
        at += size
    return sizes


def has_unknown_downtime(one: Node) -> bool:
    """Whether the sequence of a node's second origin has all bits set."""
    return bool(re.search(rb"(?s)downtime/[0-9a-f]{16}.{12}\xff{8}",
                          (one.data / "registry").read_bytes()))


def by_user(root: Path) -> str:
    return f"""namespace "default" {{ resume = 1h; resume_by = user }}
        auth {{ {everywhere("API_KEY", "OPENID_CONNECT")}
            oidc "p" {{ issuer = "{ISSUER}"; jwks = "{root}/jwks"
                client_id = ".*"; publish = ["*"]; subscribe = ["*"] }} }}\n"""


def unreachable(pg: Postgres) -> str:
    """An engine section with which a node has only its own data."""
    return pg.section().replace(f":{pg.port}", f":{closed_port()}")


def cell(root: Path, name: str, topic: str) -> str:
    return f"""cell {{ name = {name}; engine = main; topic = {topic}
        catalog = true; secret_file = "{root}/secret" }}\n"""


def node(root: Path, name: str, config: str) -> Node:
    return control.administered(share_keys(Node(config, path=root / name)))


def member(root: Path, name: str, index: int, config: str,
           copies: int = 1) -> Member:
    """One of up to three. With one copy, it takes publishes alone."""
    secret = root / "secret"
    if str(secret) in config:  # a cell cannot share its cluster's secret
        secret = root / "cluster-secret"
        if not secret.exists():
            secret.touch(0o600)
            secret.write_text(weir("key", "secret"))
    one = Member(secret, config=f"copies = {copies}",
                 namespaces=config, path=root / f"{name}{index}")
    one.fixed[2] = [fixture.own(port) for port in MEMBER_PORTS][index]
    return share_keys(one)


def link(one: Member, running: Member) -> Member:
    """Starts `one` as a peer of `running`."""
    one.seeds = [running.peer_address]
    one.start()
    until(lambda: one.identity() in running.linked() and one.linked(), "a link")
    return one


def share_keys(one: Node) -> Node:
    one.path.mkdir(exist_ok=True)
    (one.path / "dev").symlink_to("../dev")
    return one


def write(pg: Postgres, topic: str, *events: str, time_ms: int = 0) -> None:
    pg.write(topic, [Record(json.dumps(event).encode(), time_ms=time_ms,
                            headers=[(b"weir-channel", b"/feed/a")])
                     for event in events])


def lose(pg: Postgres, topic: str, kept: int) -> None:
    """As after a failover, the engine uses the later numbers again."""
    pg.sql(f"DELETE FROM {topic}_log WHERE number > {kept};"
           f"UPDATE {topic}_head SET last = {kept}")


def page(one: Node, channel: str, query: str = "") -> dict[str, Any]:
    response = one.get(f"/event?channel={channel}&{query}")
    tap.equal(response.status, 200, f"history, with {response.body}")
    return response.json()


def items(one: Node, after: str = "",
          channel: str = "/feed/a") -> list[dict[str, Any]]:
    """All pages of history. A gap appears as the event "gap"."""
    found = []
    while True:
        result = page(one, channel, after and f"after={after}")
        if "gap" in result:
            found.append({"event": "gap", "identifier": None})
        found += result["events"]
        if not result.get("more"):
            return found
        after = result["next"]


def events(one: Node, after: str = "", channel: str = "/feed/a") -> list[Any]:
    return [item["event"] for item in items(one, after, channel)]


def await_event(one: Node, event: Any,
                channel: str = "/feed/a") -> dict[str, Any]:
    return until(lambda: [item for item in items(one, "", channel)
                          if item["event"] == event], f"the event {event}")[-1]
