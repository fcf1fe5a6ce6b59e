# SPDX-License-Identifier: Apache-2.0
"""Finds commands and flags.

The help texts name the candidates. A listed flag that the help no longer
shows still counts if the option parser accepts it."""
import functools
import re
import subprocess

from lib import tap
from lib.node import PROGRAM
from lib.timeouts import SETTLE_S

SUBCOMMAND = re.compile(r"^ +([a-z][a-z-]*)  +[A-Z]", re.MULTILINE)
FLAG = re.compile(r"^ {1,6}(?:-\w, )?(--[a-z][a-z0-9-]*)", re.MULTILINE)


@functools.cache
def help_of(*words):
    """The help text, or None if weir rejects the words before --help."""
    done = subprocess.run([PROGRAM, *words, "--help"], text=True, check=False,
                          capture_output=True, timeout=SETTLE_S)
    return done.stdout if done.returncode == 0 else None


def modes_of(command):
    """Fixed words in the usage line, such as those of `weir bench`."""
    usage = help_of(*command).partition("\n\n")[0]
    lines = re.findall(rf"^.*?\bweir {' '.join(command)} (.*\[.*)$", usage,
                       re.MULTILINE)
    return re.findall(r"(?<![\w-])[a-z][a-z-]*", " ".join(lines))


def accepts(command, flag):
    tap.true(help_of(*command, "--no-such-flag") is None,
             "the parser must reject an unknown flag that precedes --help")
    return any(help_of(*command, flag, *value) for value in ([], ["1"]))


def listed_words(listed, kind, command):
    """The last word of each listed entry directly below the command."""
    return {words[-1] for words in map(str.split, listed)
            if words[:-1] == [kind, "weir", *command]}


def walk(command, listed):
    text = help_of(*command)
    name = " ".join(["weir", *command])
    yield f"command {name}"
    flags = set(FLAG.findall(text))
    flags |= {flag for flag in listed_words(listed, "flag", command) - flags
              if accepts(command, flag)}
    yield from (f"flag {name} {flag}" for flag in flags)
    yield from (f"command {name} {mode}" for mode in modes_of(command))
    for word in (set(SUBCOMMAND.findall(text)) |
                 listed_words(listed, "command", command)):
        if help_of(*command, word) not in (None, text):
            yield from walk((*command, word), listed)


def observe(listed):
    return set(walk((), listed))
