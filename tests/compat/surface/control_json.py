# SPDX-License-Identifier: Apache-2.0
"""Probes for the routes and the JSON of the control plane."""
import json
import urllib.parse

from lib import tap
from lib.control import (api_of, apply, ask, command, do, event_config, modes,
                         stack, template_file)


def call(r, method, route, body=None, query="", **values):
    """`route` has a {placeholder} for each of the values."""
    answer = ask(r.node, method, route.format(**values) + query, body)
    tap.true(answer.status < 300, f"{method} {route}: {answer.body[:200]}")
    r.entries.add(f"route {method} {route}")
    return r.members(f"{method} {route}", json.loads(answer.body or "{}"))


def resource(r, route, body, name, **values):
    """Create, update and list a resource; the member route and its values."""
    created, = call(r, "POST", route, body, **values).values()
    values["name"] = created[name]
    call(r, "POST", route + "/{name}", {
        key: value for key, value in body.items()
        if key != "tags" and (key != "name" or name != "name")}, **values)
    call(r, "GET", route, **values)
    return route + "/{name}", values


def resources(r):
    api = {"name": "a", "eventConfig": event_config("API_KEY"),
           "ownerContact": "b"}
    made = call(r, "POST", "/v2/apis", {**api, "tags": {"a": "b"}})["api"]
    ids = {"api": made["apiId"]}
    call(r, "POST", "/v2/apis/{api}", api, **ids)
    call(r, "GET", "/v2/apis/{api}", **ids)
    call(r, "GET", "/v2/apis")
    call(r, "GET", "/v2/apis", query="?maxResults=1")
    arn = urllib.parse.quote(made["apiArn"], safe="")
    call(r, "POST", "/v1/tags/{arn}", {"tags": {"c": "d"}}, arn=arn)
    call(r, "GET", "/v1/tags/{arn}", arn=arn)
    call(r, "DELETE", "/v1/tags/{arn}", query="?tagKeys=c", arn=arn)
    key = resource(r, "/v1/apis/{api}/apikeys", {"description": "a"}, "id",
                   **ids)
    source = resource(r, "/v1/apis/{api}/datasources", {
        "name": "web", "type": "HTTP", "description": "a",
        "httpConfig": {"endpoint": r.backend.url}}, "name", **ids)
    namespace = resource(r, "/v2/apis/{api}/channelNamespaces", {
        "name": "chat", "tags": {"a": "b"},
        "publishAuthModes": modes("API_KEY"),
        "subscribeAuthModes": modes("API_KEY")}, "name", **ids)
    for route, values in namespace, source:
        call(r, "GET", route, **values)
    for route, values in namespace, source, key:
        call(r, "DELETE", route, **values)
    call(r, "DELETE", "/v2/apis/{api}", **ids)
    r.members("control plane error",
              ask(r.node, "GET", "/v2/apis/none").json())


def stacks(r):
    template = stack("chat", "gone",
                     Tags=[{"Key": "weir:history", "Value": "true"}])
    template["Resources"]["Ignored"] = {"Type": "AWS::SQS::Queue"}
    api = api_of(r.node, r.members("weir apply --json",
                                   apply(r.node, template)))
    do(r.node, "POST", f"{api.namespaces}/chat",
       {"publishAuthModes": modes("API_KEY")})
    changed = template_file(stack("chat", Tags=[{"Key": "a", "Value": "b"}]))
    r.members("weir diff --json",
              json.loads(command(r.node, "diff", changed, "--json")[0]))
    call(r, "POST", "/control/apply",
         {"stack": "other", "template": stack("chat"), "plan": True})
    call(r, "GET", "/control/export")
    r.members("weir export", json.loads(command(r.node, "export")[0]))
    for method, route, query, body in (
            ("POST", "/event", "", {"channel": "/chat/a", "events": ["1"]}),
            ("GET", "/event", "?channel=/chat/a", None),
            ("POST", "/event/token", "", {"seconds": 60})):
        tap.equal(api.ask(method, route + query, body).status, 200, route)
        r.entries.add(f"route {method} /apis/{{api}}{route}")
    api.socket().close()
    r.entries.add("route GET /apis/{api}/event/realtime")


def reload(r):
    call(r, "POST", "/control/reload", {})


PROBES = [resources, stacks, reload]
