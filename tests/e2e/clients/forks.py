# SPDX-License-Identifier: Apache-2.0
"""Forks with a Python client in use, for weir_py.test. It is a program of its
own so that each child can exit normally, which runs finalizers.

    forks.py Client|AsyncClient URL KEY CA-FILE CHANNEL TIMEOUT"""
import asyncio
import gc
import inspect
import os
import ssl
import sys
from typing import Any

import weir

KIND, URL, KEY, AUTHORITY, CHANNEL, TIMEOUT = sys.argv[1:]
connects: list[int] = []


def audit(event: str, _: object) -> None:
    if event == "socket.connect":
        connects.append(os.getpid())


def result(value: Any) -> Any:
    if inspect.isawaitable(value):
        return loop.run_until_complete(value)
    return value


def next_event() -> object:
    return result(next(items) if KIND == "Client" else anext(items)).event


def close(what: Any) -> None:
    result(what.close() if KIND == "Client" else what.aclose())


sys.addaudithook(audit)
loop = asyncio.new_event_loop()
client = getattr(weir, KIND)(
    URL, KEY, timeout_s=float(TIMEOUT),
    ssl_context=ssl.create_default_context(cafile=AUTHORITY))
items = client.subscribe(CHANNEL, all=True, live=True)
result(next(items) if KIND == "Client" else anext(items))
result(client.presence(CHANNEL))

for action in "use", "close", "drop", "exit":
    if os.fork() == 0:
        loop = asyncio.new_event_loop()
        if action == "use":
            result(client.publish(CHANNEL, "child", tries=1))
            assert os.getpid() in connects, "a connection is shared"
            assert next_event() == "child"
        if action in ("use", "close"):
            close(items)
            close(client)
        if action == "drop":
            client = items = None
            gc.collect()
        sys.exit()
    assert os.wait()[1] == 0, f"the child failed to {action}"
    # This event is lost if the child has used its idempotency key.
    result(client.publish(CHANNEL, action, tries=1))
    assert action != "use" or next_event() == "child"
    assert next_event() == action
    assert len(connects) == 2, f"the parent reconnected after '{action}'"

# The subscription ends although a child still has its socket.
if os.fork() == 0:
    sys.stdin.read()
    sys.exit()
close(items)
close(client)
print("closed", flush=True)
os.wait()
