# SPDX-License-Identifier: Apache-2.0
"""The examples of a Markdown page: its fenced blocks that have a name after
the language. A block named `output` shows what the block before it prints."""
import dataclasses
import pathlib
import re

from lib.tap import equal

TOP = pathlib.Path(__file__).resolve().parents[3]
BLOCK = re.compile(r"^```(\w+) (\S+)\n(.*?)^```$", re.MULTILINE | re.DOTALL)


@dataclasses.dataclass
class Example:
    language: str
    name: str
    text: str
    output: str | None = None


def all_examples(page):
    found = []
    for language, name, text in BLOCK.findall((TOP / page).read_text()):
        if name == "output":
            found[-1].output = text
        else:
            found.append(Example(language, name, text))
    return found


def examples(page, names):
    """Fails unless `names` lists them all, so that none goes untested."""
    found = all_examples(page)
    equal([example.name for example in found], names.split(),
          f"the list of examples in {page}")
    return found


def shows(shown, printed):
    """Whether a page's output matches what was printed. White space does not
    count, and ... stands for any text."""
    parts = "".join(shown.split()).split("...")
    return re.fullmatch(".*".join(map(re.escape, parts)),
                        "".join(printed.split()))
