# SPDX-License-Identifier: Apache-2.0
"""Finds the exports of both client libraries by importing them."""
import dataclasses
import importlib
import inspect
import pathlib
import re
import subprocess
import sys

from lib.packages import need_aiohttp
from lib.timeouts import SETTLE_S
from surface.tables import TOP

EXPORTS = pathlib.Path(__file__).resolve().parent / "exports.mjs"
PROTOCOLS = {"__init__", "__enter__", "__exit__", "__iter__", "__aenter__",
             "__aexit__"}


def observe_javascript(_listed):
    library = TOP / "contrib/js/weir.js"
    names = subprocess.check_output(["node", EXPORTS, library.as_uri()],
                                    text=True, timeout=SETTLE_S).splitlines()
    errors = re.findall(r"new WeirError\(\s*'(\w+)'", library.read_text())
    entries = {f"js {entry} {name}" for entry in ("ai", "react", "yjs")
               for name in re.findall(
                   r"(?m)^export (?:function|class) (\w+)",
                   (TOP / f"contrib/js/{entry}.d.ts").read_text())}
    return ({f"js {name}" for name in names} | entries |
            {f"js errorType {name}" for name in errors})


def python_names(name, value):
    """The name, its public members, and the parameters of its functions."""
    yield name
    if inspect.isfunction(value):
        yield from (f"{name}({p.name})"
                    for p in inspect.signature(value).parameters.values()
                    if p.name != "self" and
                    p.kind in (p.POSITIONAL_OR_KEYWORD, p.KEYWORD_ONLY))
    elif dataclasses.is_dataclass(value):
        yield from (f"{name}.{field.name}"
                    for field in dataclasses.fields(value))
    elif inspect.isclass(value):
        for member in vars(value):
            if not member.startswith("_") or member in PROTOCOLS:
                yield from python_names(f"{name}.{member}",
                                        getattr(value, member))


def observe_python(_listed):
    need_aiohttp()
    sys.path.insert(0, str(TOP / "contrib/python"))
    module = importlib.import_module("weir")
    return {f"python {name}" for export in (*module.__all__, "AsyncClient")
            for name in python_names(export, getattr(module, export))}
