# SPDX-License-Identifier: Apache-2.0
"""For tests of one sink with unconfirmed_after."""
import functools

from lib import tap
from lib.tap import until
from lib.websocket import PING, PONG, TEXT


class Late(AssertionError):
    """A result that is correct if the machine was too slow for the delay."""


def in_time(condition, about):
    if not condition:
        raise Late(about)


def patient(scenario):
    """Repeats scenario(delay_s) with a longer delay while it is Late."""
    @functools.wraps(scenario)
    def run():
        for delay_s in 3, 8, 20:
            try:
                return scenario(delay_s)
            except Late as late:
                tap.say(f"not within {delay_s} s: {late}")
        return scenario(40)
    return run


def send(node, *channels, **members):
    """Publishes each channel's name on it. Returns the identifiers by name."""
    return {name: node.post(name, name,
                            **members).json()["successful"][0]["identifier"]
            for name in channels}


def confirm(client):
    """Reads one event, and responds to every ping that came with it. Returns
    whether the event was compressed."""
    def read_to(wanted, text):
        while (frame := client.frame())[0] != wanted or text not in frame[1]:
            if frame[0] == PING:
                client.send_frame(PONG, frame[1])

    read_to(TEXT, b'"data"')
    deflated = client.deflated
    for _ in range(2):  # the second shows that the node has the responses
        client.send_frame(PING, b"test")
        read_to(PONG, b"test")
    return deflated


def state(node, identifier):
    sinks = node.get(f"/explain?identifier={identifier}").json()["sinks"]
    return sinks[0]["state"] if sinks else None


def check(node, backend, received, missed):
    """Exactly `missed` is posted, and explain agrees."""
    until(lambda: set(missed) <= set(backend.events()), f"posts of {missed}")
    for name in missed.values():
        until(lambda: state(node, name) == "delivered", "explain has the post")
    for channel, name in received.items():
        until(lambda: state(node, name) not in ("waiting", "pending"), channel)
        in_time(state(node, name) == "confirmed", f"{channel} is confirmed")
    in_time(sorted(backend.events()) == sorted(missed), backend.events())
