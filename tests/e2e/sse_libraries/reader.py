# SPDX-License-Identifier: Apache-2.0
"""usage: reader.py LIBRARY URL

Reads a stream in the way that the library's README shows, and prints the data
of each message as a JSON string."""
import asyncio
import importlib
import json
import sys

library, url = sys.argv[1:]


def show(message):
    print(json.dumps(message.data), flush=True)


async def read_with_aiohttp():
    client = importlib.import_module(library.replace("-", "_") + ".client")
    async with client.EventSource(url) as source:
        async for message in source:
            show(message)


async def read_with_launchdarkly():
    from ld_eventsource.async_client import AsyncSSEClient
    from ld_eventsource.config import ErrorStrategy
    async with AsyncSSEClient(
            url, error_strategy=ErrorStrategy.always_continue()) as client:
        async for message in client.events:
            show(message)


if library == "launchdarkly-eventsource-async":
    asyncio.run(read_with_launchdarkly())
elif library.startswith("aiohttp-sse-client"):
    asyncio.run(read_with_aiohttp())
elif library == "httpx-sse":
    import httpx
    from httpx_sse import connect_sse
    with httpx.Client(timeout=None) as http:
        with connect_sse(http, "GET", url) as source:
            for message in source.iter_sse():
                show(message)
elif library == "launchdarkly-eventsource":
    from ld_eventsource import SSEClient
    from ld_eventsource.config import ErrorStrategy
    client = SSEClient(url, error_strategy=ErrorStrategy.always_continue())
    for message in client.events:
        show(message)
elif library == "requests-sse":
    from requests_sse import EventSource
    with EventSource(url) as source:
        for message in source:
            show(message)
elif library == "sseclient-py":
    import requests
    import sseclient
    response = requests.get(url, headers={"Accept": "text/event-stream"},
                            stream=True)
    for message in sseclient.SSEClient(response).events():
        show(message)
else:
    sys.exit(__doc__)
