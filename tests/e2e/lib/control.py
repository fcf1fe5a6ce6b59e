# SPDX-License-Identifier: Apache-2.0
"""The control plane, as an admin uses it, and the APIs that it makes."""
import json
import types

from lib import tap
from lib.backend import file_of
from lib.http import Http, encode
from lib.node import Node, run
from lib.timeouts import SETTLE_S
from lib.websocket import WebSocket


def administered(node=None):
    """The node, or one for development, with a control plane."""
    node = node or Node()
    node.admin = True
    return node


def connect(node):
    port = int(node.admin_url.rsplit(":", 1)[1])
    return Http(types.SimpleNamespace(host=node.host, port=port),
                timeout_s=SETTLE_S)


def ask(node, method, path, body=None, key=None):
    with connect(node) as http:
        return http.ask(method, path, [("x-api-key", key or node.key())],
                        None if body is None else encode(body))


def do(node, method, path, body=None):
    answer = ask(node, method, path, body)
    tap.equal(answer.status, 200, f"{method} {path}, with {answer.body[:500]}")
    return answer.json()


def refusal(answer):
    return answer.status, answer.field("x-amzn-errortype")


def modes(*names):
    return [{"authType": name} for name in names]


def event_config(*names, providers=()):
    return {"authProviders": modes(*names) + list(providers),
            **dict.fromkeys(
                ("connectionAuthModes", "defaultPublishAuthModes",
                 "defaultSubscribeAuthModes"),
                modes(*names, *(p["authType"] for p in providers)))}


class Api:
    """One with an id and a key, at a node."""

    def __init__(self, node, api_id, key):
        self.node, self.id, self.key = node, api_id, key
        self.path = f"/apis/{api_id}"
        self.namespaces = f"/v2/apis/{api_id}/channelNamespaces"
        self.keys = f"/v1/apis/{api_id}/apikeys"

    @classmethod
    def make(cls, node, config=None, name="test", namespace=None, **more):
        """With the namespace chat, which shows its history."""
        api = cls(node, do(node, "POST", "/v2/apis", {
            "name": name, "eventConfig": config or event_config("API_KEY"),
            **more})["api"]["apiId"], None)
        namespace = {"name": "chat", **(namespace or {})}
        settings = {"history": True, **namespace.get("settings", {})}
        do(node, "POST", api.namespaces, {**namespace, "settings": settings})
        api.key = do(node, "POST", api.keys, {})["apiKey"]["id"]
        return api

    def at(self, node):
        return Api(node, self.id, self.key)

    def ask(self, method, path, body=None, key=None, fields=()):
        with Http(self.node, timeout_s=SETTLE_S) as http:
            return http.ask(method, self.path + path,
                            fields or [("x-api-key", key or self.key)],
                            None if body is None else encode(body))

    def publish(self, channel="/chat/a", event="1", **options):
        """The status."""
        return self.ask("POST", "/event",
                        {"channel": channel, "events": [event]},
                        **options).status

    def history(self, channel="/chat/*"):
        answer = self.ask("GET", f"/event?channel={channel}")
        tap.equal(answer.status, 200)
        return [(e["channel"], e["event"]) for e in answer.json()["events"]]

    def socket(self, **more):
        return WebSocket(self.node, self.key, timeout_s=SETTLE_S,
                         path=f"{self.path}/event/realtime").begin(**more)


def command(node, *words, status=0):
    """What a command of the control plane prints, and what it says."""
    return run(*words, "--url", node.admin_url, "--key", node.key(),
               status=status)


def template_file(template, name="app.json"):
    return file_of(template if isinstance(template, str)
                   else json.dumps(template, indent=1), name)


def apply(node, template, *words, name="app.json"):
    return json.loads(command(node, "apply", template_file(template, name),
                              "--json", *words)[0])


def changes(answer, of="changes"):
    return sorted((item["action"], item["logicalId"]) for item in answer[of])


def export(node, *words):
    return json.loads(command(node, "export", *words)[0])


def stack(*names, **more):
    """A template of an API with a key, and namespaces that are called as their
    logical ids; `more` are properties of each."""
    of_api = {"ApiId": {"Fn::GetAtt": ["Api", "ApiId"]}}
    by_key = [{"AuthType": "API_KEY"}]
    return {
        "Resources": {
            "Api": {"Type": "AWS::AppSync::Api", "Properties": {
                "Name": "app", "EventConfig": dict.fromkeys(
                    ("AuthProviders", "ConnectionAuthModes",
                     "DefaultPublishAuthModes", "DefaultSubscribeAuthModes"),
                    by_key)}},
            "Key": {"Type": "AWS::AppSync::ApiKey", "Properties": {**of_api}},
            **{name: {"Type": "AWS::AppSync::ChannelNamespace",
                      "Properties": {**of_api, "Name": name, **more}}
               for name in names}},
        "Outputs": {"Id": {"Value": of_api["ApiId"]},
                    "Key": {"Value": {"Fn::GetAtt": "Key.ApiKey"}}}}


def api_of(node, answer):
    return Api(node, answer["outputs"]["Id"], answer["outputs"]["Key"])


def namespaces(api):
    """All, by their names."""
    found, query = {}, ""
    while query is not None:
        page = do(api.node, "GET", api.namespaces + query)
        found.update((n["name"], n) for n in page["channelNamespaces"])
        query = page.get("nextToken") and f"?nextToken={page['nextToken']}"
    return found
