# SPDX-License-Identifier: Apache-2.0
"""The raw results of tests/bench/compare, and the ratios that they give."""
import dataclasses
import json
import statistics
from dataclasses import dataclass, field
from pathlib import Path

from comparison.loads import LOADS, UNITS

SUBJECT = "weir"  # the contestant in the numerator of every ratio


@dataclass
class Contestant:
    name: str
    title: str
    description: str  # its version, and what an acknowledgement promises
    caption: str = ""


@dataclass
class Run:
    round: int
    nodes: int
    load: str
    server: str
    figures: dict[str, float] = field(default_factory=dict)
    error: str = ""


@dataclass
class Ratio:
    median: float
    low: float
    high: float


@dataclass
class Row:
    """One cost of one load."""
    nodes: int
    load: str
    cost: str
    value: str  # weir's
    ratios: dict[str, Ratio]

    @property
    def title(self) -> str:
        load = LOADS[self.load]
        return f"{load.title}: {load.cost_title(self.cost)}"


def rounded(value: float) -> str:
    """Two significant digits; runs differ by more than the third."""
    value = float(f"{value:.2g}")
    return f"{value:,.0f}" if abs(value) >= 10 else f"{value:#.2g}"


def ratio_text(value: float) -> str:
    return f"{value:.2f}" if 0.095 <= value < 9.995 else rounded(value)


@dataclass
class Results:
    conditions: str
    contestants: list[Contestant]
    reduced: bool = False  # the loads had fewer subscribers than they say
    runs: list[Run] = field(default_factory=list)

    def save(self, path: Path) -> None:
        path.write_text(json.dumps(dataclasses.asdict(self), indent=1) + "\n")

    @classmethod
    def read(cls, path: Path) -> "Results":
        saved = json.loads(path.read_text())
        return cls(saved["conditions"],
                   [Contestant(**each) for each in saved["contestants"]],
                   saved["reduced"], [Run(**each) for each in saved["runs"]])

    def cases(self) -> list[tuple[int, str]]:
        """The numbers of nodes and the loads for which weir has figures."""
        found = {(run.nodes, run.load) for run in self.runs
                 if run.server == SUBJECT and not run.error}
        return sorted(found, key=lambda case: (case[0],
                                               list(LOADS).index(case[1])))

    def values(self, nodes: int, load: str, server: str,
               figure: str) -> dict[int, float]:
        """The figure of each round."""
        return {run.round: run.figures[figure] for run in self.runs
                if (run.nodes, run.load, run.server) == (nodes, load, server)
                and not run.error}

    def median(self, nodes: int, load: str, figure: str) -> str:
        """weir's, rounded."""
        return rounded(statistics.median(
            self.values(nodes, load, SUBJECT, figure).values()))

    def generator_limited(self, nodes: int, load: str) -> bool:
        """Whether the generator's core was nearly full in weir's runs."""
        costs = self.values(nodes, load, SUBJECT, "generator_cpu_us")
        rates = self.values(nodes, load, SUBJECT, "rate")
        return statistics.median(costs[number] * rates[number] / 1e6
                                 for number in rates) > 0.9

    def row(self, nodes: int, load: str, cost: str) -> Row:
        """A ratio divides two runs of the same round, which cancels slow
        changes in the machine's speed."""
        ours = self.values(nodes, load, SUBJECT, cost)
        ratios = {}
        for other in self.contestants:
            theirs = self.values(nodes, load, other.name, cost)
            pairs = [ours[number] / theirs[number] for number in ours
                     if ours[number] > 0 and theirs.get(number, 0) > 0]
            if pairs and other.name != SUBJECT:
                ratios[other.name] = Ratio(statistics.median(pairs),
                                           min(pairs), max(pairs))
        return Row(nodes, load, cost,
                   f"{self.median(nodes, load, cost)} {UNITS[cost]}", ratios)

    def sections(self) -> dict[str, list[Row]]:
        sections: dict[str, list[Row]] = {}
        for nodes, load in self.cases():
            sections.setdefault(section_title(nodes, load), []).extend(
                self.row(nodes, load, cost) for cost in LOADS[load].costs)
        return sections

    def compared(self, rows: list[Row]) -> list[Contestant]:
        return [each for each in self.contestants
                if any(each.name in row.ratios for row in rows)]


def nodes_title(nodes: int) -> str:
    return "One node" if nodes == 1 else "Three nodes"


def section_title(nodes: int, load: str) -> str:
    kind = "as deployed" if LOADS[load].deployed else "without TLS"
    return f"{nodes_title(nodes)}, {kind}"
