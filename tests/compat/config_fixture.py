# SPDX-License-Identifier: Apache-2.0
"""What make_config_fixture and old_config.test have in common: the node's
file, its backend, its clients, and the questions that both ask the node."""
import hmac
import json
import struct
import uuid

import fixture
from lib import control, tap
from lib.auth import Shown, Signed, b64, compact, everywhere, fields_of
from lib.backend import until
from lib.http import Http
from lib.timeouts import SETTLE_S
from lib.websocket import PROTOCOL, WebSocket, credentials

PORT = 15248
URL = f"http://127.0.0.1:{PORT}"
SECRET = "0123456789abcdef" * 2
# The files of the oldest fixtures signed requests with SECRET too, which a node
# now refuses. As in an upgrade, that secret is replaced.
HOOK_SECRET = SECRET[::-1]
ACCESS_KEY = "AKIDFIXTURE"
ADDED_SINKS = ("added", "loosest")

PLAIN_CODE = """export function onPublish(ctx) {
    return ctx.events.map(({ id }) => ({ id, payload: 'by code' }));
}"""
FILES = {
    "plain.js": PLAIN_CODE,
    "secret": SECRET,
    "hook": HOOK_SECRET,
    "credentials": Signed(ACCESS_KEY).profile("weir_apis = *"),
}
CONFIG = f"""
admin {{ dns = "*.events.localhost" }}
limits {{ publish_events_max = 6 }}
cors {{ allowed_origins = ["https://app.localhost"] }}
auth {{
    {everywhere("API_KEY", "OPENID_CONNECT", "AMAZON_COGNITO_USER_POOLS",
                "AWS_LAMBDA", "AWS_IAM")}
    iam {{ credentials_file = credentials }}
    lambda {{ url = "{URL}/file-authorizer"; token = "opaque.*"; ttl = 0 }}
    oidc "roles" {{
        issuer = "{URL}/roles"; secret_files = [secret]
        audience = [web]; leeway = 10s; subscribe = ["*"]
        role "editor" {{ publish = ["/default/*", "/coded/*"] }}
        role "staff" {{ claim = scope; values = [a, b]; history = ["*"] }}
    }}
    oidc "tenants" {{
        issuer = "{URL}/t/{{tenant}}"; tenants = [acme]; secrets = [{SECRET}]
        publish = ["*"]; subscribe = ["*"]
    }}
    user_pool "pool" {{
        issuer = "{URL}/pool"; secrets = [{SECRET}]; client_id = "web|app"
        publish = ["*"]; subscribe = ["*"]
    }}
}}
function "Shared" {{ url = "{URL}/shared"; headers = ["X-Mark: shared"] }}
namespace "default" {{ resume = 24h }}
namespace "coded" {{
    code = plain.js; publish_auth = [OPENID_CONNECT, API_KEY]
}}
namespace "hooked" {{
    events_max = 2; age_max = 1h; durability = disk; presence = true
    on_publish {{ url = "{URL}/hook"; secret_files = [hook]; timeout = 20s }}
}}
namespace "changed" {{ wildcard = deny }}
sink "from-file" {{
    channels = ["/hooked/*"]; url = "{URL}/from-file"; format = cloudevents
    headers = ["X-Mark: file"]; secret_files = [hook]; batch_wait = 0
}}
"""


class Receiver(fixture.Receiver):
    """Every authorizer, handler, data source and sink of the fixture."""

    fixed_port = PORT

    def __init__(self):
        super().__init__(self.respond)

    @staticmethod
    def respond(request):
        if request.path.endswith("authorizer"):
            return {"isAuthorized": True, "handlerContext": {"user": "ann"}}
        body = request.json if request.body else {}
        return {"events": body.get("events")}

    def seen(self):
        return [[r.path, r.headers["x-mark"], "webhook-signature" in r.headers]
                for r in self.requests]


def prepare(node):
    node.path.mkdir(exist_ok=True)
    for name, text in FILES.items():
        (node.path / name).write_text(text)
        (node.path / name).chmod(0o600)
    node.config = CONFIG
    return control.administered(node)


def replace_hook_secret(recorded):
    """Applies that replacement to a manifest. Returns whether it was needed."""
    if isinstance(recorded, list):
        return any([replace_hook_secret(item) for item in recorded])
    if not isinstance(recorded, dict):
        return False
    if recorded.get("name") == "hooked":
        recorded.pop("lastModified", None)
    found = [replace_hook_secret(item) for item in recorded.values()]
    for prefix, path in ("on_publish.", "hook"), ("", "from-file"):
        if (recorded.get(f"{prefix}url") == f"{URL}/{path}" and
                recorded.get(f"{prefix}secrets") == [SECRET]):
            recorded[f"{prefix}secrets"] = [HOOK_SECRET]
            found.append(True)
    return any(found)


def jwt(issuer, issued_s, **claims):
    signed = b64('{"alg":"HS256"}') + "." + b64(compact({
        "iss": f"{URL}/{issuer}", "sub": "ann", "aud": "web", "iat": issued_s,
        "exp": issued_s + 86400, **claims}))
    mac = hmac.digest(SECRET.encode(), signed.encode(), "sha256")
    return f"{signed}.{b64(mac)}"


class Client:
    """A credential at an API. `entry` is a row of the manifest's clients."""

    def __init__(self, node, entry, ahead_s=0):
        self.node, self.name = node, entry["name"]
        self.prefix, self.channel = entry["prefix"], entry["channel"]
        self.who = (Signed(ACCESS_KEY, ahead_s=ahead_s)
                    if entry["credential"] == ACCESS_KEY
                    else Shown(entry["credential"]))

    def post(self, path, value):
        body = compact(value)
        fields = fields_of(self.who, body, target=self.prefix + path)
        with Http(self.node, timeout_s=SETTLE_S) as http:
            return http.ask("POST", self.prefix + path, fields, body.encode())

    def publish(self, channel, *events):
        return self.post("/event", {"channel": channel, "events": events})

    def subscribe(self):
        """With the same id each time, as a client that resumes."""
        name = str(uuid.uuid5(uuid.NAMESPACE_URL, self.name))

        def pairs(body):
            return self.who.pairs(body, "POST", f"{self.prefix}/event")

        socket = WebSocket(
            self.node, timeout_s=SETTLE_S, path=f"{self.prefix}/event/realtime",
            protocols=f"{PROTOCOL}, {credentials(pairs('{}'))}").begin()
        tap.equal(socket.ask(
            type="subscribe", id=name, channel=self.channel,
            authorization=pairs(compact({"channel": self.channel}))),
            {"type": "subscribe_success", "id": name}, self.name)
        return socket


def read_resources(node):
    """The responses of every Get and List operation, by path."""
    found = {}

    def read(path):
        found[path] = control.do(node, "GET", path)
        return found[path]

    for api in read("/v2/apis")["apis"]:
        v1, v2 = (f"/{v}/apis/{api['apiId']}" for v in ("v1", "v2"))
        read(v2)
        read(f"{v1}/apikeys")
        read("/v1/tags/" + api["apiArn"].replace("/", "%2F"))
        for source in read(f"{v1}/datasources")["dataSources"]:
            read(f"{v1}/datasources/{source['name']}")
        for n in read(f"{v2}/channelNamespaces")["channelNamespaces"]:
            read(f"{v2}/channelNamespaces/{n['name']}")
    return found


def read_exports(node):
    """Without the sinks added at run time, which 0.4.0 does not export."""
    added = tuple(f"Sink{name.title()}" for name in ADDED_SINKS)
    exports = [control.export(node), control.export(node, "--secrets")]
    for export in exports:
        for section in "Resources", "Parameters":
            export[section] = {name: value for name, value
                               in export[section].items()
                               if not name.startswith(added)}
    return exports


def read_sinks(node):
    """Their definitions and states, once each one runs or is paused."""
    def settled():
        sinks = node.get("/sinks").json()["sinks"]
        return all(s["state"] in ("running", "paused") for s in sinks) and sinks

    def describe(status):
        shown = control.do(node, "POST", "/sinks",
                           {"action": "show", "name": status["name"]})
        return {"definition": shown["sinks"][0]["definition"],
                **{name: value for name, value in status.items()
                   if name not in ("lag_ms", "delivered")}}

    return {s["name"]: describe(s) for s in until(settled, "the sinks' start")}


def read_admissions(clients, receiver):
    """For each client and namespace, the status of a publish and the requests
    that it causes at authorizers and handlers."""
    found = {}
    for client in clients:
        api = client.prefix.removeprefix("/apis/") or "default"
        for name in control.namespaces(control.Api(client.node, api, None)):
            receiver.requests.clear()
            status = client.publish(f"/{name}/probe", '{"n":1}').status
            calls = [call for call in receiver.seen()
                     if not call[0].startswith(("/from-", "/added"))]
            found[f"{client.name} /{name}"] = json.dumps([status, *calls])
    return found


def stored_catalog(node):
    """The registry's entries for the catalog and for the file's members, each
    with its stamp: {key: (stamp, value)}."""
    data, found = (node.data / "registry").read_bytes(), {}
    at = data.index(b"\n") + 1

    def take(count):
        nonlocal at
        at += count
        return data[at - count:at]

    def blob():
        return take(struct.unpack("<I", take(4))[0])

    while at < len(data):
        end = struct.unpack("<4xI", take(8))[0] + at
        while at < end:
            stamp, key, value = take(16), blob(), blob()
            if key.startswith((b"=", b".file")):
                found[key] = stamp, value
        take(8)  # the checksum
    return found
