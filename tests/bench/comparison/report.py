# SPDX-License-Identifier: Apache-2.0
"""The results of tests/bench/compare as Markdown, and in the documents."""
import re
import textwrap
from pathlib import Path

from comparison import chart
from comparison.loads import LOADS
from comparison.results import Ratio, Results, Row, nodes_title, ratio_text
from comparison.servers import Failure

BEGIN = "<!-- Written by tests/bench/compare --write. -->"
END = "<!-- End of what tests/bench/compare writes. -->"
# The README's figures: the words after each, its load and its name.
HEADLINES = (("publishes/s", "https", "rate"),
             ("deliveries/s of 128", "browser-fan", "rate"),
             ("deliveries/s of 2 KB", "browser-fan-2k", "rate"),
             ("bytes each", "browser-idle", "bytes"))


def paragraph(text: str, indent: str = "") -> str:
    return textwrap.fill(text, 80, subsequent_indent=indent,
                         break_on_hyphens=False)


def table(lines: list[list[str]], aligned: bool) -> str:
    widths = [max(map(len, column)) if aligned else 0 for column in zip(*lines)]
    text = ["| " + " | ".join(map(str.ljust, line, widths)) + " |"
            for line in lines]
    rule = "|" + "|".join("-" * max(width + 2, 3) for width in widths) + "|"
    return "\n".join([text[0], rule, *text[1:]])


def cell(ratio: Ratio | None) -> str:
    if ratio is None:
        return ""
    return (f"{ratio_text(ratio.median)} "
            f"({ratio_text(ratio.low)}–{ratio_text(ratio.high)})")


def ratio_lines(results: Results, title: str,
                rows: list[Row]) -> list[list[str]]:
    others = results.compared(rows)
    return [[title, "weir", *(f"weir / {each.title}" for each in others)],
            *([row.title, row.value,
               *(cell(row.ratios.get(each.name)) for each in others)]
              for row in rows)]


def rate_lines(results: Results) -> list[list[str]]:
    cases = results.cases()
    counts = sorted({nodes for nodes, _ in cases})

    def result(nodes: int, load: str, template: str) -> str:
        if (nodes, load) not in cases:
            return ""
        text = re.sub(r"{(\w+)}",
                      lambda found: results.median(nodes, load, found[1]),
                      template)
        if results.generator_limited(nodes, load):
            return f"{text}, limited by the load generator"
        return text

    lines = [[load.title, *(result(nodes, name, template) for nodes in counts)]
             for name, load in LOADS.items()
             for template in load.result.splitlines()]
    return [["Load", *map(nodes_title, counts)],
            *(line for line in lines if any(line[1:]))]


def markdown(results: Results, aligned: bool) -> str:
    parts = [paragraph(
        f"{results.conditions} A ratio is the median of the rounds' ratios, "
        "with the lowest and the highest; below 1, weir needs less. Times are "
        "medians, and CPU time is the sum over all nodes.")]
    parts += [table(ratio_lines(results, title, rows), aligned)
              for title, rows in results.sections().items()]
    parts.append("\n".join(paragraph(f"- {each.description}", "  ")
                           for each in results.contestants))
    if len(rates := rate_lines(results)) > 1:
        parts.insert(0, table(rates, aligned))
    return "\n\n".join(parts)


def replace(text: str, pattern: str, new: str, complaint: str) -> str:
    text, count = re.subn(pattern, lambda _: new, text, flags=re.DOTALL)
    if count != 1:
        raise Failure(complaint)
    return text


def write(results: Results, top: Path) -> None:
    """Changes no file unless it can change all three."""
    if results.reduced or any(run.error for run in results.runs):
        raise Failure("--write needs full loads without a failed run")
    page, readme = top / "doc/internals/performance.md", top / "README.md"
    texts = {page.with_suffix(".svg"): chart.svg(results),
             readme: readme.read_text()}
    texts[page] = replace(
        page.read_text(), f"{re.escape(BEGIN)}.*{re.escape(END)}",
        f"{BEGIN}\n\n{markdown(results, False)}\n\n{END}",
        f"{page} needs the lines {BEGIN} and {END}")
    for words, load, figure in HEADLINES:
        if (1, load) not in results.cases():
            raise Failure(f"--write needs the load {load} on one node")
        texts[readme] = replace(
            texts[readme], rf"\d[\d,.]* {words}",
            f"{results.median(1, load, figure)} {words}",
            f"{readme} needs exactly one figure before '{words}'")
    for path, text in texts.items():
        path.write_text(text)
