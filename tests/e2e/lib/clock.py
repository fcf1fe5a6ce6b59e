# SPDX-License-Identifier: Apache-2.0
"""Clocks of their own for nodes, which lie as told."""
import subprocess

from lib.node import SANITIZED, directory
from lib.tap import Skip


class Clock:
    """Wall time as one program sees it; what measures how long something takes
    is right. `before` goes before the words of the program's command line."""

    def __init__(self, ahead_s=0):
        if SANITIZED:
            raise Skip("sanitizers and faketime do not go together")
        try:
            # Without -m, threads that ask at once may be told the real time.
            text = subprocess.run(["faketime", "-m", "-f", "+0", "env"],
                                  check=True, capture_output=True,
                                  text=True).stdout
        except FileNotFoundError as why:
            raise Skip("faketime is not installed") from why
        self.file = directory() / "clock"
        self.set(ahead_s)
        self.before = [
            "env", "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_NO_CACHE=1",
            f"FAKETIME_TIMESTAMP_FILE={self.file}"] + [
                line for line in text.splitlines()
                if line.startswith("LD_PRELOAD=")]

    def set(self, ahead_s):
        """By how much it is ahead from now on; below 0: behind."""
        new = self.file.with_suffix(".new")
        new.write_text(f"{ahead_s:+d}\n", "ascii")
        new.rename(self.file)
