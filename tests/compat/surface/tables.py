# SPDX-License-Identifier: Apache-2.0
"""Finds error types and log events, which no short run can all provoke.

The rows of their tables are recognized by their form, in whichever C file
they are. A name counts only if the built program contains it too."""
import os
import pathlib
import re

from lib.node import PROGRAM

TOP = pathlib.Path(os.environ.get("top_srcdir") or
                   pathlib.Path(__file__).resolve().parents[3])
GAP = r",[\s\\]*"
STATUS = r"\b[45]\d\d"
TYPE = r'"((?:[A-Z][a-z]+)+)"'
ROWS = {
    # A status and its type, a second type for WebSockets, a type and status.
    "error": [STATUS + GAP + TYPE + GAP,
              STATUS + GAP + r'"\w+"' + GAP + TYPE + GAP,
              TYPE + GAP + STATUS + r"\)"],
    # A level and the event's name.
    "log": [r"(?:\b|_)(?:DEBUG|INFO|WARN|ERROR)" + GAP +
            r'"([a-z_]+(?:\.[a-z_]+)+)"'],
}


def sources():
    """The product's C files: those in folders that have a local.mk."""
    for makefile in TOP.glob("*/local.mk"):
        if makefile.parent.name != "tests":
            yield from makefile.parent.rglob("*.[ch]")


def observe(_listed):
    text = "\n".join(file.read_text() for file in sources())
    program = pathlib.Path(PROGRAM).read_bytes()
    entries = set()
    for kind, patterns in ROWS.items():
        names = {name for row in patterns for name in re.findall(row, text)}
        entries |= {f"{kind} {name}" for name in names
                    if name.encode() + b"\0" in program}
    return entries
