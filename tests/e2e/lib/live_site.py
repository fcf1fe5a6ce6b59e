# SPDX-License-Identifier: Apache-2.0
"""A node, an application and a page of it, for tests of /event/stream.js."""
import contextlib
import functools
import itertools
import os

from lib.auth import ISSUER, everywhere, private_file
from lib.live_app import App
from lib.node import Node
from lib.project import Project, borrowed_page
from lib.tap import until

STREAM = "/event/stream"
STATE = "document.querySelector('weir-stream')?.getAttribute('state')"
NUMBERS = itertools.count()


@functools.cache
def secret():
    return private_file(os.urandom(32).hex())


def config():
    return f"""
        auth {{ {everywhere("API_KEY", "OPENID_CONNECT")}
            oidc "app" {{ issuer = "{ISSUER}"; secret_files = ["{secret()}"]
                cookie = "weir_token"
                subscribe = ["/feed/*", "/busy/*", "/values/*"] }} }}
        cors.allowed_origins = ["*"]
        namespace "feed" {{ }}
        namespace "closed" {{ }}
        namespace "busy" {{ history = false }}
        namespace "values" {{ keep = latest }}"""


@functools.cache
def node():
    return Node(config()).start()


class Site(contextlib.ExitStack):
    def __init__(self, library=None, namespace="feed", at=None, **settings):
        super().__init__()
        self.items = []
        self.app = self.enter_context(App(
            at or node(), secret(), Project().packages,
            f"/{namespace}/{next(NUMBERS)}", library))
        vars(self.app).update(settings)

    def open(self):
        self.page = self.enter_context(borrowed_page(self.app.url + "/other"))
        self.page.evaluate("sessionStorage.clear()")
        self.page.send("!void setTimeout(() => location.assign('/page'))")
        until(lambda: self.app.count("/page"), "a request for the page")

    def live(self):
        self.open()
        self.page.see(" ".join(self.items))
        self.await_state("open")

    def await_state(self, state):
        until(lambda: self.page.evaluate(STATE) == state, f"state={state}")

    def add(self, *texts):
        texts = texts or [f"é{len(self.items)}"]
        form = "<li>%s\r\n</li>"
        if self.app.library == "turbo":
            form = ('<turbo-stream action="append" target="items">'
                    f"<template>{form}</template></turbo-stream>")
        self.items += texts
        return self.app.node.publish(self.app.channel,
                                     *(form % text for text in texts))

    def see_all(self):
        """The page has every fragment once, also a new one."""
        self.add()
        self.page.see(" ".join(self.items))

    def lose_event(self):
        """Without history, the page gets a gap."""
        self.app.answers[STREAM] += [(502,)] * 100
        self.app.cut()
        until(lambda: not self.app.streams, "the stream closes")
        node().publish(self.app.channel, "lost")
        self.app.answers[STREAM].clear()

    def await_load(self, count):
        until(lambda: self.app.count("/page") == count, f"load {count}")
        self.page.see("")
        self.await_state("open")

    def check_login(self):
        """As when the user returns to the tab."""
        self.page.send("!document.dispatchEvent(new Event('visibilitychange'))")
