# SPDX-License-Identifier: Apache-2.0
"""What a process prints."""
import os
import select
import threading

PIPE_BYTES_MAX = 1 << 20


class Output(threading.Thread):
    """Drains a pipe, so that its writer never waits, and keeps the text."""

    def __init__(self, pipe):
        super().__init__(daemon=True)
        self.fd = os.dup(pipe.fileno())  # the caller may close the pipe
        self.lock = threading.Lock()
        self.ended = False
        self.lines = ""
        self.rest = b""
        self.start()

    @property
    def text(self):
        """Every line that was written before the call, even if the thread has
        not run since."""
        self.take()
        return self.lines

    def readable(self, timeout_ms):
        poll = select.poll()
        poll.register(self.fd, select.POLLIN)
        return bool(poll.poll(timeout_ms))

    def take(self):
        with self.lock:
            if self.ended or not self.readable(0):
                return
            new = os.read(self.fd, PIPE_BYTES_MAX)
            self.ended = not new
            data = self.rest + new
            end = data.rfind(b"\n") + 1 if new else len(data)
            self.lines += data[:end].decode().replace("\r\n", "\n")
            self.rest = data[end:]

    def run(self):
        while not self.ended:
            self.readable(None)
            self.take()
        os.close(self.fd)
