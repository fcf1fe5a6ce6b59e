# SPDX-License-Identifier: Apache-2.0
"""A WebSocket client without cursors that a node can resume."""
import json

from lib import tap
from lib.timeouts import SETTLE_S
from lib.websocket import PING, PONG, WebSocket

CHANNEL = "/default/a"


class Client(WebSocket):
    """Subscribes as aws-amplify does, and responds to pings as browsers do."""

    def __init__(self, node, key, name, channel=CHANNEL):
        super().__init__(node, key, timeout_s=SETTLE_S)
        self.begin().subscribe(name, channel)

    def frame(self):
        while (frame := super().frame())[0] == PING:
            self.send_frame(PONG, frame[1])
        return frame

    def until(self, last):
        """The events up to and including `last`."""
        events = []
        while events[-1:] != [last]:
            events.append(json.loads(self.reply()["event"]))
        return events

    def confirm(self):
        """Respond to the next ping, and wait until the node has the pong."""
        opcode, payload = WebSocket.frame(self)
        tap.equal(opcode, PING, "the next frame")
        self.send_frame(PONG, payload)
        self.nothing()
