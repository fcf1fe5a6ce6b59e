# SPDX-License-Identifier: Apache-2.0
"""Compares a benchmark's counts and ratios with those of an earlier run.

A JSON file beside the benchmark describes the build of that run, and has its
figures in named groups. For every figure, lower is better. The benchmark's
option --write renews the figures that it has measured, and keeps the others."""
import json
import os
import shlex
import subprocess
import sys
from pathlib import Path


def describe_build() -> dict[str, str]:
    """The C library and weir choose vector code by the processor's features."""
    compiler = subprocess.check_output(
        [*shlex.split(os.environ.get("CC", "cc")), "--version"], text=True)
    features = Path("/proc/cpuinfo").read_text().split()
    return {
        "compiler": compiler.splitlines()[0],
        "flags": " ".join(os.environ.get("BUDGET_FLAGS", "unknown").split()),
        "architecture": os.uname().machine + " with AVX2" * ("avx2" in features)
    }


class Recorded:
    def __init__(self, file: Path, write: bool) -> None:
        self.file, self.write = file, write
        self.saved = json.loads(file.read_text())
        self.regressions: list[str] = []

    def get(self, group: str, name: str) -> float:
        """Returns 0 for a figure that has not been recorded."""
        return float(self.saved.get(group, {}).get(name, 0))

    def judge(self, group: str, name: str, now: float, limit: float) -> bool:
        """Returns whether the figure is a regression. The benchmark derives
        `limit` from the recorded figure and from the spread of its runs."""
        if self.write:
            self.saved.setdefault(group, {})[name] = now
        elif now > limit:
            self.regressions.append(
                f"{group}, {name}: {now:,g} is above {limit:,.6g}, and "
                f"{self.get(group, name):,g} is recorded")
            return True
        return False

    def finish(self, renewal: str) -> None:
        """Writes the file, or exits with status 1 after a regression."""
        build = describe_build()
        if self.write:
            self.file.write_text(
                json.dumps(self.saved | {"build": build}, indent=2) + "\n")
            return
        for name, value in build.items():
            if self.saved["build"].get(name) != value:
                print(f"This build differs, so its figures may too. Those in "
                      f"{self.file.name} hold for the {name}\n"
                      f"  {self.saved['build'].get(name)}\n"
                      f"and this build has\n  {value}", flush=True)
        if self.regressions:
            sys.exit("\n  ".join(["Regressions:", *self.regressions])
                     + f"\nIf they are intended, run `{renewal}`")
