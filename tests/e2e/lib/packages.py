# SPDX-License-Identifier: Apache-2.0
"""Finds the pinned packages of npm and pip that clients/install has installed.
A case that asks for missing or outdated packages is skipped."""
import dataclasses
import os
import sys
from pathlib import Path

from lib.document import TOP
from lib.tap import Skip
from lib.toolchains import COMMANDS, installed, need

CLIENTS = TOP / "tests/e2e/clients"
AIOHTTP = CLIENTS / "aiohttp.txt"
PACKAGING = CLIENTS / "packaging.txt"
# All build directories share one copy, unless the sources are read-only.
MODULES = CLIENTS / "node_modules"
if not MODULES.exists() and not os.access(CLIENTS, os.W_OK):
    MODULES = (Path(os.environ.get("top_builddir", TOP)).resolve()
               / MODULES.relative_to(TOP))


@dataclasses.dataclass
class Packages:
    pins: Path
    directory: Path
    stamp: Path  # a copy of `pins`, written when the installation is complete

    def are_current(self):
        return (self.stamp.exists()
                and self.stamp.read_bytes() == self.pins.read_bytes())

    def find(self):
        if not self.are_current():
            raise Skip(f"the packages of {self.pins.name} are missing or "
                       "outdated: run contrib/setup --tests")
        return self.directory


NPM = Packages(CLIENTS / "package-lock.json", MODULES, MODULES / ".installed")


def of_pip(requirements):
    """They are for the python3 on PATH, and in node_modules, which git, lints
    and `make dist` leave out."""
    name = f".python-{installed(COMMANDS['python3'])}-{requirements.stem}"
    return Packages(requirements, MODULES / name, MODULES / f"{name}.installed")


def node_modules():
    need("node")
    return NPM.find()


def npm_environment():
    """The environment in which a program of clients/ finds its packages."""
    return {**os.environ, "clients": str(node_modules().parent)}


def python_packages(requirements):
    """Their directory, which this adds to sys.path."""
    need("python3")
    directory = of_pip(requirements).find()
    if str(directory) not in sys.path:
        sys.path.insert(0, str(directory))
    return directory


def need_aiohttp():
    """For this process, and for the programs that it starts afterwards."""
    os.environ["PYTHONPATH"] = str(python_packages(AIOHTTP))


if __name__ == "__main__":  # for clients/run
    try:
        print(node_modules().parent)
    except Skip as why:
        print(f"1..0 # SKIP {why}")
