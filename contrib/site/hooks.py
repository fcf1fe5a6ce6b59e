# SPDX-License-Identifier: Apache-2.0
"""MkDocs hooks that build the site from pages that are written for a git host.

The site has README.md and every file that links lead to from there, in the
layout of the source tree, so relative links need no change. doc/README.md is
the navigation, and moved.txt lists the old addresses of merged pages."""
import atexit
import html
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

TOP = Path(__file__).resolve().parents[2]
CODE_OR_LINK = re.compile(r"^```(\w*) ?(\S*)\n(.*?)^```$|`[^`\n]*`|"
                          r"\]\((?![a-z]+:|#)([^)#\s]+)", re.M | re.S)
IMAGES = (".png", ".svg")
# The pages whose tables of three columns describe one name in each row.
LISTS = ("settings", "metrics", "log-events")
ROW = re.compile(r"<tr>\n(<td><code>[\w.]+</code></td>\n(?:<td>.*\n){2})</tr>")
REDIRECT = """<!doctype html>
<meta charset="utf-8">
<meta http-equiv="refresh" content="0; url={url}">
<title>Moved</title>
<a href="{url}">This page has moved.</a>
"""
ROWS: dict[str, dict[str, str]] = {}  # the search entries of this build, by URL


def copy(source: Path, stage: Path) -> Path:
    """Stages a file or folder and what it links to. Returns its new path."""
    name = source.relative_to(TOP)
    if (source / "README.md").exists():
        return copy(source / "README.md", stage)
    if source.is_dir():
        name /= "index.md"
    elif source.suffix not in (".md", *IMAGES):
        name = name.with_name(name.name + ".txt")  # shown, not downloaded
    target = stage / name
    if target.exists() or not source.exists():  # MkDocs reports a broken link
        return target
    target.parent.mkdir(parents=True, exist_ok=True)
    if target.suffix != ".md":
        return Path(shutil.copyfile(source, target))
    target.touch()  # ends a cycle of links
    text = listing(source) if source.is_dir() else source.read_text()
    target.write_text(CODE_OR_LINK.sub(
        lambda match: rewrite(match, name.parent, stage), text))
    return target


def listing(folder: Path) -> str:
    return f"# {folder.relative_to(TOP)}\n\n" + "".join(
        f"- [{path.name}]({path.name})\n" for path in sorted(folder.iterdir())
        if path.is_file() and not path.name.startswith("."))


def rewrite(match: re.Match[str], folder: Path, stage: Path) -> str:
    language, name, code, link = match.groups()
    if link:
        target = copy((TOP / folder / link).resolve(), stage)
        return "](" + os.path.relpath(target, stage / folder)
    if not name:
        return match[0]
    # Python-Markdown allows nothing after the language. A file's name becomes
    # a caption; other names exist only for the tests.
    caption = "Output" if name == "output" else name if "." in name else ""
    return ((f'<p class="block-name">{caption}</p>\n\n' if caption else "") +
            f"```{language}\n{code}```")


def navigation() -> list[dict[str, Any]]:
    """A part for each heading of doc/README.md, with the links below it."""
    parts: list[dict[str, Any]] = [{"Overview": "README.md"},
                                   {"Contents": "doc/README.md"}]
    for part in (TOP / "doc/README.md").read_text().split("\n## ")[1:]:
        parts.append({part.partition("\n")[0]: [
            {title: os.path.normpath(f"doc/{page}")} for title, page in
            re.findall(r"\[([^]]+)\]\(([^)#]+)\)", part)]})
    return parts


def anchor(heading: str, separator: str) -> str:
    """The anchor that git hosts give a heading."""
    return re.sub(r"[^\w -]", "", heading.lower()).replace(" ", separator)


def on_config(config: dict[str, Any]) -> None:
    stage = Path(tempfile.mkdtemp(prefix="weir-site-"))
    atexit.register(shutil.rmtree, stage)
    copy(TOP / "README.md", stage)
    copy(TOP / "doc/README.md", stage)
    shutil.copy(TOP / "contrib/site/site.css", stage)
    (stage / "code.css").write_bytes(subprocess.check_output(
        [sys.executable, "-m", "pygments", "-S", "default", "-f", "html",
         "-a", ".codehilite"]))
    config["docs_dir"] = str(stage)
    config["nav"] = navigation()
    config["mdx_configs"]["toc"]["slugify"] = anchor


def on_page_content(content: str, page: Any, **_: Any) -> str:
    """Gives each setting, metric and log event an anchor and a search entry."""
    def mark(row: re.Match[str]) -> str:
        name, *_, meaning = (html.unescape(re.sub(r"<.*?>", "", cell))
                             for cell in row[1].splitlines())
        # The last word lets a search for "copies" find cluster.copies.
        ROWS[f"{page.url}#row-{name}"] = {
            "title": name, "text": f"{meaning} ({name.split('.')[-1]})"}
        return f'<tr id="row-{name}">\n{row[1]}</tr>'

    return ROW.sub(mark, content) if Path(page.url).stem in LISTS else content


def improve_search(file: Path) -> None:
    """Drops repeats and the notes of tests from the index, and adds ROWS."""
    index = json.loads(file.read_text())
    # An entry without an anchor repeats all sections of its page.
    index["docs"] = [entry for entry in index["docs"]
                     if "#" in entry["location"] and
                     not entry["location"].startswith("tests/")]
    index["docs"] += [{"location": url, **row} for url, row in ROWS.items()]
    ROWS.clear()
    file.write_text(json.dumps(index))


def write_redirects(site: Path) -> None:
    for line in (TOP / "contrib/site/moved.txt").read_text().splitlines():
        if line and not line.startswith("#"):
            old, new = line.replace(".md", ".html").split()
            url = os.path.relpath(new, os.path.dirname(old))
            (site / old).parent.mkdir(parents=True, exist_ok=True)
            with open(site / old, "x") as file:  # never replaces a page
                file.write(REDIRECT.format(url=url))


def on_post_build(config: dict[str, Any]) -> None:
    site = Path(config["site_dir"])
    write_redirects(site)
    improve_search(site / "search/search_index.json")
    # MkDocs has no option that ranks a match in a heading above one in a text.
    worker = site / "search/worker.js"
    worker.write_text(worker.read_text().replace(
        "field('title')", "field('title', {boost: 10})"))
    # Debian 12's package lacks two scripts that its theme loads.
    scripts = site / "js"
    (scripts / "theme_extra.js").touch()  # site.css does its work
    if not (jquery := scripts / "jquery-3.6.0.min.js").exists():
        shutil.copyfile(next(scripts.glob("jquery*.js")), jquery)
