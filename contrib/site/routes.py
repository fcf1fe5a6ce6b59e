#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
# mypy: disable-error-code="import"
"""Prints the OpenAPI description as the page doc/reference/routes.md.

    contrib/site/routes.py doc/openapi.yaml

Each tag is a section. Errors and objects are described once, at the end."""
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml
from mdoc import wrap

Object = dict[str, Any]

TITLES = {"events": "Events", "node": "Health and descriptions",
          "monitor": "Monitoring", "admin": "Administration",
          "control": "Control plane", "appsync": "AppSync operations"}
# The routes of these tags get a row each, because they have little to describe.
BRIEF = {"node", "appsync"}
ERROR_STATUSES = {"4XX", "5XX", "default"}


def resolve(api: Object, item: Object) -> Object:
    if "$ref" not in item:
        return item
    *_, kind, name = item["$ref"].split("/")
    return dict(api["components"][kind][name])


def description(item: Object) -> str:
    """A text of several lines is Markdown already."""
    text: str = item.get("description", "").strip()
    return text if "\n" in text else wrap(text)


def table(heads: list[str], rows: list[list[str]]) -> str:
    """Leaves out the columns that are empty, and all of an empty table."""
    used = [n for n in range(len(heads)) if any(row[n] for row in rows)]
    head, *body = ("| " + " | ".join(
        " ".join(row[n].split()).replace("|", "\\|") for n in used) + " |"
        for row in [heads, *rows])
    return "\n".join([head, "|---" * len(used) + "|", *body]) if rows else ""


def type_of(schema: Object) -> str:
    if "$ref" in schema:
        name = schema["$ref"].split("/")[-1]
        return f"[{name}](#{name.lower()})"
    if "allOf" in schema:
        return " and ".join(map(type_of, schema["allOf"]))
    if "anyOf" in schema:
        return " or ".join(map(type_of, schema["anyOf"]))
    if "const" in schema:
        return "`true`" if schema["const"] is True else f"`{schema['const']}`"
    kind = schema.get("type", "any")
    text: str = " or ".join(kind) if isinstance(kind, list) else kind
    if "enum" in schema:
        text = ", ".join(f"`{value}`" for value in schema["enum"])
    elif kind == "array":
        text = f"array of {type_of(schema['items'])}"
    elif isinstance(schema.get("additionalProperties"), dict):
        text = f"map of {type_of(schema['additionalProperties'])}"
    elif kind == "string":
        text = schema.get("format", text)
    for key, words in (("minimum", " from"), ("maximum", " to"),
                       ("maxItems", ", at most"), ("default", "; default")):
        if key in schema:
            text += f"{words} {schema[key]}"
    return text


def label(name: str, required: bool) -> str:
    return f"**`{name}`**" if required else f"`{name}`"


def field_rows(schema: Object, prefix: str = "") -> Iterator[list[str]]:
    """Includes the fields of nested objects that have no name of their own."""
    for part in schema.get("allOf", []):
        yield from field_rows(part, prefix)
    for name, field in schema.get("properties", {}).items():
        yield [label(prefix + name, name in schema.get("required", [])),
               type_of(field), description(field)]
        yield from field_rows(field, f"{prefix}{name}.")
        yield from field_rows(field.get("items", {}), f"{prefix}{name}[].")


def fields(schema: Object) -> str:
    return table(["Field", "Type", "Meaning"], list(field_rows(schema)))


def message(title: str, item: Object) -> Iterator[str]:
    """A request's body or a response, in each of its content types."""
    schemas = {kind: media.get("schema", {})
               for kind, media in item.get("content", {}).items()}
    forms = [(type_of(schema) if kind == "application/json" else
              f"{type_of(schema)} as `{kind}`" if schema else f"`{kind}`") +
             f". {description(schema)}" for kind, schema in schemas.items()]
    text, _, rest = description(item).partition("\n\n")
    if len(forms) > 1:
        yield wrap(f"**{title}:** {text}")
        yield "\n".join(wrap(f"- {form}") for form in forms)
    else:
        yield wrap(f"**{title}:** {''.join(forms)} {text}")
    yield rest
    yield from map(fields, schemas.values())
    yield table(["Header", "Type", "Meaning"], [
        [label(name, header.get("required", False)), type_of(header["schema"]),
         description(header)]
        for name, header in item.get("headers", {}).items()])


def route(api: Object, name: str, operation: Object) -> Iterator[str]:
    yield f"### {name}"
    yield wrap(f"{operation['summary']}. {description(operation)}")
    if "security" in operation:
        yield "**Credential:** " + ", ".join(
            f"`{min(scheme)}`" if scheme else "or none"
            for scheme in operation["security"]) + "."
    parameters = [resolve(api, it) for it in operation.get("parameters", [])]
    yield table(["Parameter", "Type", "Meaning"], [
        [label(it["name"], it.get("required", False)) +
         ("" if it["in"] == "query" else f" ({it['in']})"),
         type_of(it["schema"]), description(it)] for it in parameters])
    if "requestBody" in operation:
        yield from message("Body", resolve(api, operation["requestBody"]))
    for status, response in operation["responses"].items():
        if status not in ERROR_STATUSES:
            yield from message(f"Status {status}", resolve(api, response))


def section(api: Object, tag: Object) -> Iterator[str]:
    operations = {f"{method.upper()} {path}": operation
                  for path, methods in api["paths"].items()
                  for method, operation in methods.items()
                  if method != "parameters"
                  if tag["name"] in operation["tags"]}
    yield f"## {TITLES[tag['name']]}"
    yield description(tag)
    if tag["name"] in BRIEF:
        yield table(["Route", "Purpose"], [
            [f"`{name}`", it["summary"]] for name, it in operations.items()])
    else:
        for name, operation in operations.items():
            yield from route(api, name, operation)


def named_type(name: str, schema: Object) -> Iterator[str]:
    yield f"### {name}"
    yield description(schema)
    if bases := [type_of(it) for it in schema.get("allOf", []) if "$ref" in it]:
        yield f"It includes the fields of {' and '.join(bases)}."
    yield fields(schema)
    if not fields(schema) and not description(schema):
        yield f"A {type_of(schema)}" + (
            f" that matches `{schema['pattern']}`." if "pattern" in schema
            else ".")


def page(api: Object) -> Iterator[str]:
    components = api["components"]
    yield "# HTTP routes"
    yield "<!-- Written by `make pages` from doc/openapi.yaml. -->"
    yield wrap("This page lists the routes of [openapi.yaml](../openapi.yaml), "
               "and [HTTP API](http.md) has examples. Names in bold are "
               "required, and parameters are in the query unless noted.")
    yield description(api["info"])
    yield table(["Base path", "Serves"], [
        [f"`{it['url']}`", description(it)] for it in api["servers"]])
    yield table(["Credential", "Sent in", "Meaning"], [
        [f"`{name}`", f"`{it['name']}` ({it['in']})" if "in" in it else
         f"`Authorization: {it['scheme'].title()}`", description(it)]
        for name, it in components["securitySchemes"].items()])
    for tag in api["tags"]:
        yield from section(api, tag)
    yield "## Error responses"
    error = components["responses"]["Error"]
    yield description(error)
    yield from message("Body", error | {"description": ""})
    yield from message("Body in the control plane",
                       components["responses"]["ControlError"])
    yield "## Types"
    for name, schema in components["schemas"].items():
        yield from named_type(name, schema)


if __name__ == "__main__":
    print(*filter(None, page(yaml.safe_load(Path(sys.argv[1]).read_text()))),
          sep="\n\n")
