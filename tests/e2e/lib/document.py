# SPDX-License-Identifier: Apache-2.0
"""What a document has that can be run: each block stands behind a paragraph that
begins with what it is and ends in a colon."""
import pathlib
import re

TOP = pathlib.Path(__file__).resolve().parents[3]
BLOCK = re.compile(
    r"(?<=\n\n)((?:curl|Shell|Python|Node|Go|\w+\.(?:py|js|html|conf|yaml))\b"
    r"(?:[^\n]|\n(?!\n))*):\n\n((?:    .*\n|\n(?=    ))+)")


def steps(name):
    """(the paragraph, the text) of each in the document."""
    return [(match[1], re.sub("^    ", "", match[2], flags=re.MULTILINE))
            for match in BLOCK.finditer((TOP / name).read_text())]


def blocks(name):
    """(what it is, text) of each."""
    return [(re.match(r"[\w.]*\w", about)[0], text)
            for about, text in steps(name)]
