# SPDX-License-Identifier: Apache-2.0
"""Skips what needs a newer Node.js, Python, Go, Java or Maven than PATH has.

Tests do not check this themselves. A case is skipped when it starts one of
these commands, directly or in a shell script. A file whose first line names the
python3 on PATH is skipped as a whole."""
import functools
import os
import re
import shutil
import subprocess
import sys
from typing import Any, NamedTuple

from lib.tap import Skip


class Toolchain(NamedTuple):
    name: str
    oldest: str
    version_command: tuple[str, ...]


NODE = Toolchain("Node.js", "26", ("node", "--version"))
JAVA = Toolchain("Java", "25", ("java", "-XX:-UsePerfData", "--version"))
COMMANDS = {
    "node": NODE, "npm": NODE, "npx": NODE, "java": JAVA, "javac": JAVA,
    "keytool": JAVA,
    "python3": Toolchain("Python", "3.15", ("python3", "--version")),
    "go": Toolchain("Go", "1.27", ("go", "version")),
    "mvn": Toolchain("Maven", "3.10", ("mvn", "--version")),
}
IN_SCRIPT = re.compile(
    rf"(?m)(?:^|[;&|(]|\bexec ) *(?:\w+=\S* +)*({'|'.join(COMMANDS)}) ")


def numbers(version: str) -> list[int]:
    return [int(part) for part in version.split(".")]


@functools.cache
def installed(toolchain: Toolchain) -> str | None:
    """The version on PATH."""
    command, *options = toolchain.version_command
    if not (path := shutil.which(command)):
        return None
    # Without MAVEN_OPTS, Java would leave a directory in /tmp.
    output = subprocess.run(
        [path, *options], stdin=subprocess.DEVNULL, capture_output=True,
        text=True, check=False,
        env=os.environ | {"MAVEN_OPTS": "-XX:-UsePerfData"}).stdout
    found = re.search(r"\d+(\.\d+)*", output)
    return found[0] if found else None


def require(toolchain: Toolchain, version: str | None) -> None:
    """./check and tests/report recognize the words "or later on PATH"."""
    if not version or numbers(version) < numbers(toolchain.oldest):
        raise Skip(f"needs {toolchain.name} {toolchain.oldest} or later on "
                   f"PATH, which has {version or 'none'}")


def need(*commands: str) -> None:
    for command in commands:
        if toolchain := COMMANDS.get(command):
            require(toolchain, installed(toolchain))


def before_a_process(event: str, details: tuple[Any, ...]) -> None:
    if event == "subprocess.Popen":
        program, *words = map(os.fsdecode, details[1])
        need(program)
        if os.path.basename(program) in ("sh", "bash"):
            need(*IN_SCRIPT.findall("\n".join(words)))


def guard() -> None:
    """Makes this process skip what it cannot run."""
    sys.addaudithook(before_a_process)
    if sys.argv[0].endswith(".test"):
        with open(sys.argv[0], "rb") as test:
            if test.readline().startswith(b"#!/usr/bin/env "):
                require(COMMANDS["python3"], sys.version.split()[0])
