# SPDX-License-Identifier: Apache-2.0
"""Runs a case with the synchronous and with the asyncio Python client."""
import asyncio
import contextlib
import functools
import logging.handlers
import threading

import weir
from lib import tap
from lib.auth import ISSUER, everywhere, jwks_file
from lib.node import ONE_SHARD, Node
from lib.packages import need_aiohttp
from lib.timeouts import SETTLE_S

CONFIG = ONE_SHARD + f"""
    auth {{ {everywhere("API_KEY", "OPENID_CONNECT")}
            oidc "main" {{ issuer = "{ISSUER}"; jwks = "{jwks_file()}"
                client_id = ".*"; publish = ["*"]; subscribe = ["*"] }} }}
    namespace "default" {{}}
    namespace "room" {{ presence = true }}
    namespace "silent" {{ abandon_after = 1s }}
    namespace "short" {{ events_max = 2 }}"""
LOOP = asyncio.new_event_loop()
threading.Thread(target=LOOP.run_forever, daemon=True).start()
LOG = logging.handlers.BufferingHandler(1000)
logging.getLogger("weir").addHandler(LOG)


def wait(awaitable):
    async def result():
        return await awaitable

    return asyncio.run_coroutine_threadsafe(result(), LOOP).result()


class Awaited:
    """An AsyncClient with the interface of a Client, also for threads."""

    def __init__(self, *arguments, **options):
        self.client = weir.AsyncClient(*arguments, **options)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        wait(self.client.aclose())

    def __getattr__(self, name):
        return lambda *arguments, **options: wait(
            getattr(self.client, name)(*arguments, **options))

    def subscribe(self, *channels, **begin):
        return self.iterate(self.client.subscribe(*channels, **begin))

    def latest(self, *channels, **options):
        return self.iterate(self.client.latest(*channels, **options))

    @staticmethod
    def iterate(items):
        while item := wait(anext(items, None)):
            yield item


class Clients(contextlib.ExitStack):
    """Makes clients of one kind, by default for that kind's own node."""

    def __init__(self, kind):
        super().__init__()
        self.kind, self.node = kind, Node(CONFIG, tls=True).start()

    def __call__(self, key=None, urls=None, **options):
        return self.enter_context(self.kind(
            f"http://{self.node.listen}" if urls is None else urls,
            key or self.node.key(), **{"timeout_s": SETTLE_S, **options}))


clients = functools.cache(Clients)


def both(function):
    """Registers a case for each client."""
    def run(kind):
        if kind is Awaited:
            need_aiohttp()
        with clients(kind) as client:
            function(client)

    for name, kind in ("sync", weir.Client), ("asyncio", Awaited):
        one = tap.case(functools.partial(run, kind))
        one.__name__ = f"{name}:_{function.__name__}"


def raised(call, kind):
    try:
        call()
    except kind as error:
        return error
    raise AssertionError(f"it raised no {kind.__name__}")
