# SPDX-License-Identifier: Apache-2.0
"""A reader for cell_routing.test, which prints like `weir sub`:
cell_reader.py sync|asyncio subscribe|history URL CHANNEL..."""
import asyncio
import json
import os
import pathlib
import ssl
import sys
import threading

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] /
                       "contrib" / "python"))

import weir

form, action, url, *channels = sys.argv[1:]
arguments = url, os.environ["WEIR_API_KEY"]
context = ssl.create_default_context(cafile=os.environ["WEIR_CA"])


def show(item):
    os.write(1, json.dumps({"channel": item.channel, "event": item.event}
                           ).encode() + b"\n")


def fail(failure):
    print(failure.exc_value, file=sys.stderr, flush=True)
    os._exit(1)


def read(client, channel):
    for item in (client.history(channel).events if action == "history" else
                 client.subscribe(channel, all=True, until="end")):
        show(item)


async def read_async(client, channel):
    if action == "history":
        for item in (await client.history(channel)).events:
            show(item)
    else:
        async for item in client.subscribe(channel, all=True, until="end"):
            show(item)


async def main():
    async with weir.AsyncClient(*arguments, ssl_context=context) as client:
        await asyncio.gather(*(read_async(client, one) for one in channels))


if form == "asyncio":
    asyncio.run(main())
else:
    threading.excepthook = fail
    shared = weir.Client(*arguments, ssl_context=context)
    for name in channels:
        threading.Thread(target=read, args=(shared, name)).start()
