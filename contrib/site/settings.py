#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Prints weir.conf(5) with the settings of a sample configuration.

    contrib/site/settings.py doc/weir.conf.5 contrib/weir.conf.sample

It replaces the lines between the page's comments `BEGIN SECTION...` and `END`
with the settings of those sections; `node` stands for those outside any
section. A setting goes to the longest section that its name begins with. It
fails if a setting has no place, or if the page recommends an unknown one."""
import re
import sys
from pathlib import Path
from typing import NamedTuple

# The settings of a function are exactly those that all HTTP backends have.
BACKEND = "BACKEND"
# Each section that repeats settings of another. The page lists only those that
# differ, and refers to the other section for the rest.
MODELS = {"auth.lambda": BACKEND,
          "namespace.on_publish": BACKEND,
          "namespace.on_subscribe": "namespace.on_publish",
          "sink": BACKEND,
          "function": BACKEND,
          "auth.iam.provider": "auth.oidc",
          "auth.certificate": "auth.oidc"}
REGION = re.compile(r'^(\.\\" BEGIN ([^:\n]+):.*\n)(?s:.*?)^(?=\.\\" END)',
                    re.M)


class Setting(NamedTuple):
    values: str
    default: str
    text: str


Settings = dict[str, Setting]


def read_sample(sample: str) -> Settings:
    """The settings by their full names."""
    # An optional section is commented out as a whole.
    sample = re.sub(r"^#(?= {4}|\S.*\{$|\}$)", "", sample, flags=re.M)
    settings: Settings = {}
    sections: list[str] = []
    comment = ""
    for line in map(str.strip, sample.splitlines()):
        if line.startswith("# "):
            comment += line[1:]
            continue
        if line.endswith(" {"):
            sections.append(line.split()[0])
        elif line == "}":
            sections.pop()
        elif line:
            name, value = line.replace('"', "").split(" =", 1)
            text, values = comment.strip().removesuffix(")").rsplit(" (", 1)
            unset = name.startswith("#") or value.strip() in ("", "[]")
            settings[".".join([*sections, name.lstrip("#")])] = Setting(
                values, "not set" if unset else f"default{value}", text)
        comment = ""
    return settings


def within(settings: Settings, section: str) -> Settings:
    """The settings of a section, by their names in it."""
    return {name.removeprefix(section + "."): setting
            for name, setting in settings.items()
            if name.startswith(section + ".")}


def section_of(name: str, sections: list[str]) -> str:
    found = [section for section in sections if name.startswith(section + ".")]
    if "." in name and not found:
        sys.exit(f"{sys.argv[1]} has no BEGIN comment for the setting {name}")
    return max(found, key=len, default="node")


def repeated(settings: Settings, section: str) -> list[str]:
    """The names in a section that have the same description in its model."""
    model = within(settings, MODELS[section]) if section in MODELS else {}
    return [name for name, setting in within(settings, section).items()
            if model.get(name) == setting]


def refer_to_model(settings: Settings, section: str) -> list[str]:
    model = MODELS[section]
    link = ".Sx HTTP BACKENDS" if model == BACKEND else f".Ic {model}"
    if within(settings, model).keys() <= within(settings, section).keys():
        return [".Pp", f".Ic {section}", "has all settings of", link + " ."]
    return [".Pp", f".Ic {section}", "shares these settings with", link + " :",
            ".Ic " + " , ".join(repeated(settings, section)) + " ."]


def region(settings: Settings, wanted: list[str], sections: list[str]) -> str:
    lines = [line for section in wanted if section in MODELS
             for line in refer_to_model(settings, section)]
    omitted = {f"{section}.{name}" for section in wanted
               for name in repeated(settings, section)}
    items = [f".It Ic {name}\n({setting.values}; {setting.default})\n" +
             setting.text.replace(". ", ".\n")  # mdoc: a sentence on each line
             for name, setting in settings.items()
             if section_of(name, sections) in wanted and name not in omitted]
    if items:
        lines += [".Bl -tag -width Ds", *items, ".El"]
    return "".join(line + "\n" for line in lines)


def fill(page: str, settings: Settings) -> str:
    for name in re.findall(r"^\.It Ic (\S+) Ta ", page, re.M):
        if name not in settings:
            sys.exit(f"{sys.argv[1]} recommends the unknown setting {name}")
    settings = settings | {f"{BACKEND}.{name}": setting for name, setting in
                           within(settings, "function").items()}
    sections = [section for match in REGION.finditer(page)
                for section in match[2].split()]
    return REGION.sub(
        lambda match: match[1] + region(settings, match[2].split(), sections),
        page)


if __name__ == "__main__":
    print(fill(Path(sys.argv[1]).read_text(),
               read_sample(Path(sys.argv[2]).read_text())), end="")
