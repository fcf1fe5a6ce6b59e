# SPDX-License-Identifier: Apache-2.0
"""Credentials of every mode, and every way to use one."""
import base64
import functools
import hashlib
import hmac
import json
import os
import subprocess
import time
import urllib.parse

from lib import tap
from lib.backend import E2E, file_of
from lib.http import Http
from lib.node import weir
from lib.packages import npm_environment
from lib.ports import closed_url
from lib.sse import EventStream
from lib.timeouts import SETTLE_S
from lib.websocket import PROTOCOL, WebSocket, credentials

ISSUER = closed_url("https")
MODES = ("API_KEY", "OPENID_CONNECT", "AMAZON_COGNITO_USER_POOLS",
         "AWS_LAMBDA", "AWS_IAM")


def everywhere(*modes):
    """Lines of the section auth."""
    return "".join(f"{name} = [{', '.join(modes)}]\n"
                   for name in ("connect", "publish", "subscribe"))


def compact(value):
    return json.dumps(value, separators=(",", ":"), ensure_ascii=False)


def b64(data):
    data = data.encode() if isinstance(data, str) else data
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


@functools.cache
def _signer():
    return subprocess.Popen(  # ends with its input
        ["node", E2E / "clients" / "signer.js"], text=True,
        env=npm_environment(), stdin=subprocess.PIPE, stdout=subprocess.PIPE)


def signer(kid="one", alg="ES256", **wish):
    print(json.dumps({"kid": kid, "alg": alg, **wish}), file=_signer().stdin,
          flush=True)
    return json.loads(_signer().stdout.readline())


def jwks_file(*keys):
    return file_of(json.dumps({"keys": keys or [signer()]}))


def claims_of(**claims):
    """None leaves one out."""
    usual = {"iss": ISSUER, "sub": "ann", "aud": "web",
             "exp": int(time.time()) + 3600, "jti": os.urandom(8).hex()}
    return {k: v for k, v in {**usual, **claims}.items() if v is not None}


def jwt(kid="one", alg="ES256", header=None, **claims):
    return signer(kid, alg, claims=claims_of(**claims),
                  header={"alg": alg, "kid": kid, **(header or {})})


def hs256(secret_file, **claims):
    text = b64('{"alg":"HS256"}') + "." + b64(compact(claims_of(**claims)))
    secret = secret_file.read_bytes().strip()
    return f"{text}.{b64(hmac.digest(secret, text.encode(), 'sha256'))}"


def longest_jwt(**claims):
    """Of 16 KB, or a byte less: base64url does not have every length."""
    size = (16384 - len(jwt(filler="", **claims))) * 3 // 4
    tokens = (jwt(filler="a" * (size + more), **claims) for more in (1, 0, -1))
    token = next(token for token in tokens if len(token) <= 16384)
    tap.true(len(token) >= 16383, f"a token of {len(token)} bytes is longest")
    return token


class Shown:
    """A credential that is the same for every request, and other fields."""

    def __init__(self, text, *more):
        self.text = text
        self.more = dict(more)

    def pairs(self, *_):
        if self.text is None:
            return self.more
        key = self.text.startswith("weir1_")
        return {"x-api-key" if key else "Authorization": self.text, **self.more}


class Signed:
    """An access key; `more` are fields that it signs besides."""

    def __init__(self, key_id, secret=None, more=None, **options):
        self.text, self.secret = key_id, secret or f"secret/{key_id}"
        self.more = more or {}
        self.options = {"ahead_s": 0, "service": "appsync",
                        "host": "localhost", "without": "", **options}

    def profile(self, *lines):
        """Unless `lines` give a permission, the key has all channels."""
        if not any(line.startswith(f"weir_{name} ") for line in lines
                   for name in ("publish", "subscribe", "history", "presence",
                                "erase", "recheck", "admin", "monitor")):
            lines += "weir_publish = *", "weir_subscribe = *"
        return "\n".join([f"[{self.text.lower()}]",
                          f"aws_access_key_id = {self.text}",
                          f"aws_secret_access_key = {self.secret}", *lines, ""])

    def pairs(self, body, method="POST", target="/event"):
        o = self.options
        now = time.strftime("%Y%m%dT%H%M%SZ",
                            time.gmtime(time.time() + o["ahead_s"]))
        fields = {"host": o["host"], "x-amz-date": now, **self.more}
        names = sorted(set(fields) - {o["without"]})
        path, _, query = target.partition("?")
        query = "&".join("=".join(pair) for pair in sorted(
            [urllib.parse.quote(word, safe="") for word in pair]
            for pair in urllib.parse.parse_qsl(query, True)))
        digest = lambda text: hashlib.sha256(text.encode()).hexdigest()
        request = "\n".join([
            method, path, query, *(f"{n}:{fields[n]}" for n in names), "",
            ";".join(names), fields.get("x-amz-content-sha256", digest(body))])
        scope = f"{now[:8]}/us-east-1/{o['service']}/aws4_request"
        key = f"AWS4{self.secret}".encode()
        for part in [*scope.split("/"),
                     f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{digest(request)}"]:
            key = hmac.digest(key, part.encode(), "sha256")
        return {**fields, "Authorization":
                f"AWS4-HMAC-SHA256 Credential={self.text}/{scope}, "
                f"SignedHeaders={';'.join(names)}, Signature={key.hex()}"}


def private_file(*texts):
    file = file_of("".join(texts))
    file.chmod(0o600)
    return file


def fields_of(who, body, method="POST", target="/event"):
    """But for Host, which every request has."""
    return [(name, value) for name, value
            in who.pairs(body, method, target).items() if name != "host"]


def ask(node, who, method, target, body=""):
    with Http(node, timeout_s=SETTLE_S) as http:
        return http.ask(method, target, fields_of(who, body, method, target),
                        body.encode() if method == "POST" else None)


def publish(node, who, channel="/default/a", *events):
    return ask(node, who, "POST", "/event",
               compact({"channel": channel, "events": events or ["1"]}))


def why_not(node, token, operation, channel):
    """The node's reason for refusing that, or None if it allows it."""
    query = urllib.parse.urlencode({"operation": operation, "channel": channel})
    answer = ask(node, Shown(token), "GET", f"/event/can?{query}").json()
    return None if answer["allowed"] else answer["reason"]


def stream(node, who, query):
    target = f"/event/stream?{query}"
    return EventStream(node, target, fields_of(who, "", "GET", target),
                       timeout_s=SETTLE_S)


class Socket(WebSocket):
    """`greeting` is the answer to its connection_init."""

    def __init__(self, node, who, native=False, fields=(), **more):
        super().__init__(
            node, timeout_s=SETTLE_S,
            fields=fields_of(who, "{}") if native else fields,
            protocols=PROTOCOL if native
            else f"{PROTOCOL}, {credentials(who.pairs('{}'))}")
        self.greeting = self.ask(type="connection_init", **more)

    def do(self, who, kind, channel, name="s", events=("1",), **more):
        body = {"channel": channel}
        if kind == "publish":
            body["events"] = events
        return self.ask(type=kind, id=name, **body, **more,
                        authorization=who.pairs(compact(body)))

    def listen(self, who, channel, name="s"):
        tap.equal(self.do(who, "subscribe", channel, name),
                  {"type": "subscribe_success", "id": name})
        return self


def outcome(answer):
    """"yes", or the errorType, of a message or an answer over HTTP."""
    if isinstance(answer, dict):
        return answer["errors"][0]["errorType"] if "errors" in answer else "yes"
    return "yes" if answer.status == 200 else answer.error()[1]


def revoke(node, *words, status=0):
    return weir("key", "revoke", "--url", f"http://{node.host}:{node.port}",
                "--key", node.key(), *words, status=status)
