# SPDX-License-Identifier: Apache-2.0
"""The Python driver of client_chaos.test: chaos.py CONTRIB PLANS

Each plan runs in a process of its own, which can then count its sockets,
threads and tasks. One event loop makes the calls of either client. Those of
weir.Client run in a pool of threads."""
import asyncio
import base64
import concurrent.futures
import contextlib
import contextvars
import gc
import hmac
import http.client
import itertools
import json
import logging
import math
import multiprocessing
import os
import random
import sys
import threading
import time
import traceback
import warnings

sys.path.insert(0, f"{sys.argv[1]}/python")

import weir

CALL = contextvars.ContextVar("the name of the running call")
READERS_MAX = 5
CALLS_MAX = 40
HOUR_S = 3600
TURNS_TO_CLOSE = 100  # of the event loop


class TokenError(Exception):
    pass


def sign(secret, user, life_s):
    def encode(data):
        return base64.urlsafe_b64encode(data).rstrip(b"=")
    now = int(time.time())
    # By the node's clock, such a token can expire within the second of `now`.
    nonce = os.urandom(4).hex() if life_s == 1 else ""
    text = b".".join(encode(json.dumps(part).encode()) for part in (
        {"alg": "HS256"},
        {"iss": "app", "sub": f"{user}", "iat": now, "exp": now + life_s,
         "jti": nonce}))
    signature = hmac.digest(secret.encode(), text, "sha256")
    return (text + b"." + encode(signature)).decode()


def describe(error):
    frames = traceback.extract_tb(error.__traceback__)[::-1]
    return f"{error!r} at " + ", ".join(
        f"{os.path.basename(it.filename)}:{it.lineno}" for it in frames)


def sockets():
    found = set()
    for name in os.listdir("/proc/self/fd"):
        with contextlib.suppress(FileNotFoundError):
            found.add(os.readlink(f"/proc/self/fd/{name}"))
    return {name for name in found if name.startswith("socket:")}


class Run:
    def __init__(self, plan):
        self.plan, self.has = plan, plan["has"]
        self.threads = plan["client"] == "threads"
        self.random = random.Random(plan["seed"])
        self.numbers = itertools.count(1)
        self.calls, self.readers = {}, {}  # tasks by name
        self.starting = set()  # readers that are not yet live
        self.owned = set()  # calls whose user is settled
        self.informed = set()  # publishes after the client's first success
        self.life_s = 3 if self.has["expiry"] else HOUR_S
        self.user, self.mood = 1, "good"
        self.healed = self.closed = False
        self.sockets = sockets()
        self.client = self.new_client()

    def note(self, type, **members):
        record = {"seed": self.plan["seed"], "type": type, **members}
        os.write(1, f"{json.dumps(record)}\n".encode())  # atomic on a pipe

    def check(self, condition, text):
        if not condition:
            self.note("wrong", text=text[:2000])

    async def until(self, condition, what):
        end = time.monotonic() + self.plan["limitS"]
        while not condition():
            assert time.monotonic() < end, f"it waits forever for {what()}"
            await asyncio.sleep(0.1)

    # The client and its tokens

    def new_client(self):
        self.has_published = False
        if self.threads:
            return weir.Client(self.plan["urls"], self.blocking_key)
        return weir.AsyncClient(self.plan["urls"], self.async_key)

    def blocking_key(self):
        token = self.token()
        while self.mood == "hangs":
            time.sleep(0.1)
        return token

    async def async_key(self):
        self.check(not self.closed, "the key function ran after aclose()")
        token = self.token()
        await asyncio.sleep(math.inf if self.mood == "hangs" else 0)
        return token

    def token(self):
        """A call belongs to the user at its first try. If that gets no token,
        only a client that has had one before can know."""
        mood, user, name = self.mood, self.user, CALL.get(None)
        self.note("token", kind=mood, user=user, call=name)
        if name not in self.owned:
            self.note("owner", id=name, users=[user])
        if (mood == "good" or mood == "hangs" and self.threads or
                name in self.informed):
            self.owned.add(name)
        if mood == "throws":
            raise TokenError()
        if mood == "empty":
            return None
        return sign(self.plan["secret"], user, self.life_s)

    async def ask(self, method, *arguments, **options):
        if self.threads:
            return await asyncio.to_thread(method, *arguments, **options)
        return await method(*arguments, **options)

    async def items(self, source):
        try:
            while True:
                item = await self.ask(next if self.threads else anext, source,
                                      None)
                self.check(not self.closed, "an item arrived after aclose()")
                if item is None:
                    raise AssertionError("the subscription has ended")
                yield item
        finally:
            await self.ask(source.close if self.threads else source.aclose)

    def permits(self, error, name):
        """Whether this run has given the call or reader a reason to fail."""
        if isinstance(error, weir.Refused):
            if error.kind == "UserChanged":
                return self.has["users"]
            if error.status == 401:  # which never ends a reader that has begun
                return self.has["expiry"] and (
                    name in self.calls or name in self.starting)
            return error.status >= 500 and name in self.calls
        if isinstance(error, RuntimeError):
            return self.closed
        if isinstance(error, TokenError) or "key function" in str(error):
            return self.has["tokenFaults"] and (
                name in self.calls or name not in self.owned)
        return name in self.calls and isinstance(
            error, (OSError, http.client.HTTPException))

    def spawn(self, tasks, letter, action, *arguments):
        name = f"{letter}{next(self.numbers)}"

        async def guarded():
            CALL.set(name)
            try:
                return await action(name, *arguments)
            except Exception as error:
                self.note("error", call=name, text=str(error)[:200],
                          kind=getattr(error, "kind", type(error).__name__))
                self.check(self.permits(error, name),
                           f"{name} failed: {describe(error)}")

        tasks[name] = asyncio.create_task(guarded())
        tasks[name].add_done_callback(lambda _: tasks.pop(name))
        if tasks is self.readers:
            self.starting.add(name)
        return tasks[name]

    # Calls

    async def publish(self, name, channel, size=0, replace=False):
        event = {"id": name, "last": self.healed, "pad": "\u00e9" * size}
        self.note("publish", id=name, channel=channel, replace=replace)
        if self.has_published:
            self.informed.add(name)
        identifiers = await self.ask(self.client.publish, channel, event,
                                     replace=replace)
        self.check(identifiers or replace, f"{name} has no identifier")
        self.note("acked" if identifiers else "dropped", id=name,
                  identifiers=identifiers)
        self.has_published |= bool(identifiers)
        return identifiers

    async def set_value(self, name, key, removes=False):
        return await self.ask(self.client.publish,
                              f"{self.plan['values']}/{key}",
                              None if removes else name)

    async def presence(self, _):
        await self.ask(self.client.presence, self.plan["channels"][0])

    def got(self, name, channel, event, identifier):
        self.note("event", reader=name, channel=channel, id=event["id"],
                  identifier=identifier)

    async def history(self, name, channel):
        self.note("subscribe", reader=name, channels=[channel], all=True)
        after = None
        for _ in range(3):
            page = await self.ask(self.client.history, channel, after=after,
                                  limit=5)
            after = page.next
            for item in page.events:
                self.got(name, channel, item.event, item.identifier)

    async def read(self, name, channels, replays, batch, count, pause_s):
        self.note("subscribe", reader=name, channels=channels, all=replays)
        awaited = set(channels)
        async with contextlib.aclosing(self.items(self.client.subscribe(
                *channels, all=replays, live=True, batch=batch))) as items:
            async for item in items:
                if isinstance(item, weir.Live):
                    self.starting.remove(name)
                    self.note("ready", reader=name)
                    continue
                self.check(not isinstance(item, weir.Gap), f"{name}: {item}")
                for event in item.events if batch else [item.event]:
                    self.got(name, item.channel, event,
                             None if batch else item.identifier)
                    count -= 1
                    if event["last"]:
                        awaited.discard(item.channel)
                if count <= 0 or not awaited:
                    return
                await asyncio.sleep(0 if self.healed else pause_s)

    async def latest(self, name):
        """The value `last` asks it to compare its map with the node's."""
        prefix = self.plan["values"]
        last = f"{prefix}/last"
        async with contextlib.aclosing(self.items(
                self.client.latest(f"{prefix}/*"))) as updates:
            async for update in updates:
                self.starting.discard(name)
                if last in update.changed:
                    stored = await asyncio.to_thread(self.values)
                    if {**update.values, last: 0} == {**stored, last: 0}:
                        return

    def values(self):
        key = sign(self.plan["secret"], 0, HOUR_S)
        with weir.Client(self.plan["direct"], key) as client:
            page = client.history(f"{self.plan['values']}/*")
        return {item.channel: item.event for item in page.events
                if item.event is not None}

    async def close(self):
        self.note("close")
        if self.threads:
            self.client.close()  # which interrupts nothing
            return
        self.closed = True
        await self.client.aclose()
        for _ in range(TURNS_TO_CLOSE):
            await asyncio.sleep(0)
        self.check(not self.calls, f"{[*self.calls]} outlived aclose()")
        await self.until(lambda: not self.readers and not self.calls,
                         lambda: f"{[*self.readers]} after aclose()")
        await self.check_idle()
        self.client, self.closed = self.new_client(), False

    async def check_idle(self):
        await self.until(
            lambda: len(asyncio.all_tasks()) == 1 and sockets() <= self.sockets,
            lambda: f"the end of {sockets() - self.sockets} and "
                    f"{asyncio.all_tasks() - {asyncio.current_task()}}")

    # The run

    async def step(self, draw):
        """Each step has its own generator, so timing changes no later one."""
        choice, channels = draw.choice, self.plan["channels"]
        weights = {"publish": 40, "value": 10, "history": 3, "presence": 2,
                   "read": 8, "latest": 2, "fault": 12,
                   "cancel": 4 * (not self.threads),
                   "mood": 6 * self.has["tokenFaults"],
                   "life": 4 * self.has["expiry"],
                   "user": 2 * self.has["users"],
                   "close": self.has["closes"]}
        [what] = draw.choices([*weights], weights.values())
        calls = {
            "publish": ("e", self.publish, choice(channels), choice([0, 300]),
                        draw.random() < 0.2),
            "value": ("c", self.set_value, choice("abc"), draw.random() < 0.3),
            "history": ("r", self.history, choice(channels)),
            "presence": ("c", self.presence)}
        readers = {
            "latest": ("r", self.latest),
            "read": ("r", self.read, draw.sample(channels, choice([1, 3])),
                     choice([True, False]),
                     self.has["oneNode"] and choice([True, False]),
                     choice([5, math.inf]), choice([0, 0, 0.3]))}
        if what in calls and len(self.calls) < CALLS_MAX:
            # The publishes of a burst share requests.
            for _ in range(14 if draw.random() < 0.07 else 1):
                self.spawn(self.calls, *calls[what])
        elif what in readers and len(self.readers) < READERS_MAX:
            self.spawn(self.readers, *readers[what])
        elif what == "cancel" and (tasks := self.calls | self.readers):
            self.note("cancel", call=(name := choice([*tasks])))
            tasks[name].cancel()
        elif what == "fault":
            self.note("fault")
        elif what == "mood":
            self.mood = choice(["good"] * 4 + ["throws", "empty", "hangs"])
        elif what == "life":
            self.life_s = choice([1, 2, 3, 6])
        elif what == "user":
            self.user += 1
            self.note("user", user=self.user)
        elif what == "close":
            await self.close()

    async def insist(self, *call):
        for _ in range(5):
            task = self.spawn(self.calls, *call)
            await self.until(task.done, lambda: [*self.calls])
            if task.result():
                return
        raise AssertionError("it cannot publish on a good network")

    async def run(self):
        for _ in range(self.plan["steps"]):
            await self.step(random.Random(self.random.random()))
            await asyncio.sleep(self.random.choice([0, 0.002, 0.1, 0.3]))
        self.note("heal")
        self.mood, self.healed, self.life_s = "good", True, HOUR_S
        self.spawn(self.readers, "r", self.read, self.plan["channels"], True,
                   False, math.inf, 0)

        def pending():
            return [*self.calls, *self.starting & {*self.readers}]
        await self.until(lambda: not pending(), pending)
        for channel in self.plan["channels"]:
            await self.insist("e", self.publish, channel)
        end = time.monotonic() + self.plan["limitS"]
        while self.readers:
            assert time.monotonic() < end, f"{[*self.readers]} never caught up"
            await self.insist("c", self.set_value, "last")
            await asyncio.sleep(1)
        await self.close()
        await self.check_idle()
        await asyncio.get_running_loop().shutdown_default_executor()
        await self.until(lambda: threading.active_count() == 1,
                         lambda: f"the end of {threading.enumerate()}")
        gc.collect()
        self.note("done")


async def main(plan):
    run, loop = Run(plan), asyncio.get_running_loop()
    loop.set_default_executor(
        concurrent.futures.ThreadPoolExecutor(2 * CALLS_MAX))
    loop.set_exception_handler(lambda _, it: run.check(False, f"asyncio: {it}"))
    # The garbage collector would otherwise hide a socket that was left open.
    warnings.simplefilter("always", ResourceWarning)
    warnings.showwarning = lambda it, *_: run.check(False, f"warning: {it}")
    logging.getLogger("weir").addFilter(
        lambda record: run.note("log", text=record.getMessage()))
    try:
        await run.run()
    except Exception as error:
        run.check(False, describe(error))
    os._exit(0)  # without a wait for threads that hang


def run_all(plans):
    if plans[0]["client"] == "asyncio":
        weir.AsyncClient  # imports aiohttp once for all processes
    fork = multiprocessing.get_context("fork")
    for plan in plans:
        fork.Process(target=lambda: asyncio.run(main(plan))).start()


run_all(json.loads(sys.argv[2]))
