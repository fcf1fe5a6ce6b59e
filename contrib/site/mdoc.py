#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Prints one of weir's man pages as a page of doc/reference.

    contrib/site/mdoc.py doc/weir.1

It knows only the mdoc macros that those pages use, and fails on any other.
mandoc is not used, because its Markdown has no tables and
depends on its version."""
import re
import sys
from pathlib import Path

# Each man page that has a Markdown page, with that page's file and title.
PAGES = {"weir.1": ("commands.md", "Commands"),
         "weir.conf.5": ("settings.md", "Settings")}
CODE = {"Ar", "Cm", "Dv", "Ev", "Fl", "Ic", "Li", "Nm", "Pa", "Ql"}
ENCLOSURES = {"Op": ("[", "]"), "Pq": ("(", ")"), "Dq": ('"', '"'),
              "Qq": ('"', '"'), "Sq": ("`", "`")}
INLINE = CODE | set(ENCLOSURES) | {"Ns", "Oc", "Oo", "Pf", "Sx", "Sy", "Xr"}
CLOSING = {".", ",", ":", ";", ")", "]"}
TIGHT = "\0"  # removes the spaces beside it


def unescape(text: str) -> str:
    return text.replace("\\(dq", '"').replace("\\&", "").replace("\\e", "\\")


def prose(text: str) -> str:
    """Words with characters that Markdown or HTML would read become code."""
    return re.sub(r"[^\s(]*[*<>\\\[|]\S*?(?=[.,;:)]*(\s|$))", r"`\g<0>`",
                  unescape(text))


def title(words: str) -> str:
    return words.capitalize().replace("Iam", "IAM").replace("Http", "HTTP")


def inline(words: list[str], name: str, plain: bool = False) -> str:
    """A line of macros. With `plain`, it has no markup."""
    def code(text: str) -> str:
        return text if plain else f"`{text}`"

    end = ""
    while words and words[-1] in CLOSING:
        end, words = TIGHT + words[-1] + end, words[:-1]
    if not words:
        return end
    macro, *rest = words if words[0] in INLINE else ["No", *words]
    if macro in ENCLOSURES:
        left, right = ENCLOSURES[macro]
        return left + inline(rest, name, plain or macro == "Sq") + right + end
    count = next((i for i, word in enumerate(rest)
                  if word in INLINE or word in CLOSING), len(rest))
    text = unescape(" ".join(rest[:count]))
    if macro == "Fl":
        text = code("-" + text)
    elif macro in CODE:
        text = code(text or name)
    elif macro == "Xr":
        page = PAGES.get(text.replace(" ", "."))
        text = text.replace(" ", "(") + ")"
        text = f"[{text}]({page[0]})" if page else text
    elif macro == "Sx":
        text = f"[{title(text)}](#{text.lower().replace(' ', '-')})"
    elif macro == "Sy":
        text = f"**{text}**"
    else:
        text = {"Ns": TIGHT + text, "Pf": text + TIGHT, "Oo": "[" + TIGHT,
                "Oc": TIGHT + "]"}.get(macro, text)
    rest = rest[count:]
    while rest and rest[0] in CLOSING:  # the macro continues after a comma
        text, rest = text + rest[0], rest[1:]
        if rest and rest[0] not in INLINE | CLOSING:
            rest = [macro, *rest]
    return f"{text} {inline(rest, name, plain)}".rstrip() + end


def tidy(text: str) -> str:
    """Applies TIGHT, and joins adjacent pieces of code."""
    text = re.sub(f" *{TIGHT} *", "", text)
    return re.sub(r"`( ?)`", r"\1", text)


def wrap(text: str) -> str:
    """Fills to 80 columns, without breaking code or links."""
    indent = "  " if text.startswith("- ") else ""
    lines = [""]
    for word in re.findall(r"(?:`[^`]*`|\[[^]`]*\]\([^)]*\)|\S)+", text):
        # A line that began with such a word would start a list or a heading.
        marker = re.fullmatch(r"[-+#]|\d+[.)]", word)
        if not lines[-1]:
            lines[-1] = word
        elif len(lines[-1]) + 1 + len(word) > 80 and not marker:
            lines.append(indent + word)
        else:
            lines[-1] += " " + word
    return "\n".join(lines)


def settings_table(lines: list[str]) -> str:
    """A list that settings.py has written."""
    rows = ["| Setting | Default | Meaning and values |", "|---|---|---|"]
    for item in "\n".join(lines).split(".It Ic ")[1:]:
        name, facts, *sentences = item.splitlines()
        values, default = facts[1:-1].rsplit("; ", 1)
        default = re.sub(r"^default (.*)", r"`\1`", default)
        # Renderers disagree about a bar in a cell's code, but not in its text.
        text = re.sub(r"[*|\[]", r"\\\g<0>", " ".join(sentences))
        rows.append(f"| `{name}` | {default} | {text} *({values})* |")
    return "\n".join(rows)


def convert(path: Path) -> str:
    name = path.stem
    blocks = [f"# {PAGES[path.name][1]}",
              f"<!-- Written by `make pages` from doc/{path.name}. -->"]
    text: list[str] = []  # the paragraph or item so far
    section = ""

    def flush(*following: str) -> None:
        if text:
            blocks.append(wrap(tidy(" ".join(text))))
        text.clear()
        blocks.extend(following)

    def fenced(lines: list[str]) -> str:
        return "\n".join(["```text", *map(unescape, lines), "```"])

    lines = iter(path.read_text().splitlines())
    for line in lines:
        macro, *words = line[1:].split() if line[:1] == "." else [""]
        if macro == "Sh":
            section = " ".join(words)
            flush()
            if section not in ("NAME", "SYNOPSIS", "DESCRIPTION"):
                flush(f"## {title(section)}")
        elif macro in ("Dd", "Dt", "Os", '\\"') or section == "NAME":
            continue
        elif section == "SYNOPSIS":
            if not blocks[-1].startswith("```"):
                blocks.append(fenced([]))
            usage = tidy(inline([macro, *words], name, True))
            blocks[-1] = (blocks[-1].removesuffix("\n```") +
                          ("\n" if macro == "Nm" else " ") + usage + "\n```")
        elif not macro:
            text.append(prose(line))
        elif macro in INLINE:
            text.append(inline([macro, *words], name))
        elif macro == "Ss":
            flush("### " + " ".join(words))
        elif macro == "Bl" and "-tag" in words and name == "weir.conf":
            flush(settings_table(list(iter(lines.__next__, ".El"))))
        elif macro in ("Pp", "Bl", "El"):
            flush()
        elif macro == "Bd":
            flush(fenced(list(iter(lines.__next__, ".Ed"))))
        elif macro == "Dl":
            flush(fenced([line[4:]]))
        elif macro == "D1":
            flush(fenced([tidy(inline(words, name, True))]))
        elif macro == "It" and "Ta" in words:
            cells = [tidy(inline(cell.split(), name))
                     for cell in " ".join(words).split(" Ta ")]
            row = "| " + " | ".join(cells) + " |"
            if blocks[-1].startswith("|"):
                blocks[-1] += "\n" + row
            else:
                flush(row + "\n" + "|---" * len(cells) + "|")
        elif macro == "It":
            flush()
            text.append(f"- {inline(words, name)}:" if words else "-")
        else:
            sys.exit(f"{path}: {sys.argv[0]} does not know the macro {macro}")
    flush()
    return "\n\n".join(blocks)


if __name__ == "__main__":
    print(convert(Path(sys.argv[1])))
