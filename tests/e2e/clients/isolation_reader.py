# SPDX-License-Identifier: Apache-2.0
"""A reader for isolation.test, which prints like `weir sub --raw --all`:
isolation_reader.py sync|asyncio|latest URL,... CHANNEL"""
import asyncio
import os
import pathlib
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] /
                       "contrib" / "python"))

import weir

form, urls, channel = sys.argv[1:]
arguments = urls.split(","), os.environ["WEIR_API_KEY"]


def report(isolated):
    print("may be delayed" if isolated else "no longer delayed",
          file=sys.stderr, flush=True)


async def main():
    async for item in weir.AsyncClient(*arguments).subscribe(
            channel, all=True, on_isolated=report):
        print(item.event, flush=True)


if form == "asyncio":
    asyncio.run(main())
elif form == "latest":
    for update in weir.Client(*arguments).latest(channel, on_isolated=report):
        print(sum(update.values.values()), flush=True)
else:
    for item in weir.Client(*arguments).subscribe(channel, all=True):
        print(item.event, flush=True)
