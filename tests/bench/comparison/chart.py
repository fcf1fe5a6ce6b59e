# SPDX-License-Identifier: Apache-2.0
"""Draws the ratios of tests/bench/compare: a panel for each other server, a
row for each cost, and a logarithmic axis. The chart has its own background, as
an image cannot know the colour of the page around it."""
import math
from html import escape

from comparison.results import Ratio, Results, ratio_text

LABELS = 388  # widths and heights, in pixels
PANEL = 180
AXIS = 128
ROW = 20
MARGIN = 14
LIMIT = 8  # the axis runs from 1 / LIMIT to LIMIT
TICKS = {0.25: "¼", 0.5: "½", 1.0: "1", 2.0: "2", 4.0: "4"}
STYLE = """
svg { --page: #fff; --band: #f3f5f7; --text: #1f2328; --grid: #d5dae0;
  --less: #0b62c4; --more: #b84a00; --level: #636c76 }
@media (prefers-color-scheme: dark) {
  svg { --page: #0d1117; --band: #171d26; --text: #e6edf3; --grid: #353c45;
    --less: #62aeff; --more: #ffa057; --level: #9ba5b0 } }
text { font: 12px Helvetica, Arial, sans-serif; fill: var(--text, #000) }
.head { font-weight: bold; font-size: 13px }
.page { fill: var(--page, #fff) } .band { fill: var(--band, #eee) }
.grid { stroke: var(--grid, #ccc) } .one { stroke: var(--text, #000) }
.less { color: var(--less, blue) } .more { color: var(--more, brown) }
.level { color: var(--level, gray) }
g line { stroke: currentColor; stroke-width: 2 }
g circle, g path { fill: currentColor }
"""


def text(x: float, y: float, words: str, anchor: str = "start",
         head: bool = False) -> str:
    style = ' class="head"' if head else ""
    return (f'<text x="{x:g}" y="{y + 4:g}" text-anchor="{anchor}"{style}>'
            f"{escape(words)}</text>")


def position(panel: int, ratio: float) -> float:
    share = max(-1.0, min(1.0, math.log(ratio, LIMIT)))
    return round(LABELS + panel * PANEL + AXIS * (1 + share) / 2, 1)


def mark(panel: int, y: float, ratio: Ratio) -> str:
    """An arrowhead replaces the dot of a median that is off the axis."""
    kind = "less" if ratio.high < 1 else "more" if ratio.low > 1 else "level"
    x = position(panel, ratio.median)
    dot = f'<circle cx="{x}" cy="{y}" r="3.5"/>'
    if not 1 / LIMIT <= ratio.median <= LIMIT:
        step = 7 if ratio.median < 1 else -7
        dot = f'<path d="M{x} {y}l{step} -4.5v9z"/>'
    return (f'<g class="{kind}"><line x1="{position(panel, ratio.low)}" '
            f'x2="{position(panel, ratio.high)}" y1="{y}" y2="{y}"/>{dot}</g>'
            + text(position(panel, LIMIT) + 36, y, ratio_text(ratio.median),
                   "end"))


def axis(panel: int, top: float, bottom: float) -> list[str]:
    return [f'<line class="{"one" if tick == 1 else "grid"}" '
            f'x1="{position(panel, tick)}" x2="{position(panel, tick)}" '
            f'y1="{top}" y2="{bottom}"/>'
            + text(position(panel, tick), bottom + 10, label, "middle")
            for tick, label in TICKS.items()]


def legend(y: float) -> list[str]:
    return [f'<g class="{kind}"><circle cx="{x + 4}" cy="{y}" r="3.5"/></g>'
            + text(x + 13, y, words) for x, kind, words in (
                (MARGIN, "less", "weir needs less in every round"),
                (MARGIN + 205, "level", "the rounds disagree"),
                (MARGIN + 350, "more", "weir needs more in every round"))]


def svg(results: Results) -> str:
    sections = {title: [row for row in rows if row.ratios]
                for title, rows in results.sections().items()}
    panels = [len(results.compared(rows)) for rows in sections.values()]
    width = LABELS + max([2, *panels]) * PANEL
    title = "weir's cost divided by that of each other server"
    parts = [text(MARGIN, 20, f"{title}: median, lowest and highest round",
                  head=True), *legend(42)]
    y = 74
    for name, rows in sections.items():
        top = y + ROW + 8
        parts += [text(MARGIN, y, name, head=True),
                  text(MARGIN, y + 16, "weir syncs every event to disk")]
        for number, row in enumerate(rows):
            if number % 2 == 0:
                parts.append(f'<rect class="band" x="6" width="{width - 12}" '
                             f'y="{top + number * ROW}" height="{ROW}"/>')
            parts.append(text(MARGIN, top + (number + 0.5) * ROW,
                              row.title.replace("`", "")))
        for panel, other in enumerate(results.compared(rows)):
            parts.append(text(position(panel, 1), y, f"weir / {other.title}",
                              "middle", True))
            parts.append(text(position(panel, 1), y + 16, other.caption,
                              "middle"))
            parts += axis(panel, top, top + len(rows) * ROW)
            parts += [mark(panel, top + (number + 0.5) * ROW,
                           row.ratios[other.name])
                      for number, row in enumerate(rows)
                      if other.name in row.ratios]
        y += (len(rows) + 4) * ROW
    height = y - ROW - 4
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" role="img" width="{width}" '
        f'height="{height}" viewBox="0 0 {width} {height}">',
        f"<title>{escape(title)}</title>", f"<style>{STYLE}</style>",
        f'<rect class="page" width="{width}" height="{height}" rx="6"/>',
        *parts, "</svg>\n"])
