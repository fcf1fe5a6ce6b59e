# SPDX-License-Identifier: Apache-2.0
"""A node for users with JWTs, and the limits that `weir init` gives it."""
import hmac
import json
import re
import subprocess
import time

from lib import tap
from lib.auth import Shown, b64, everywhere, private_file
from lib.node import PROGRAM, directory

SECRET = "a secret that only the benchmarks use"


def user(name):
    text = b64('{"alg":"HS256"}') + "." + b64(json.dumps(
        {"iss": "app", "sub": name, "exp": int(time.time()) + 3600}))
    return Shown(text + "." +
                 b64(hmac.digest(SECRET.encode(), text.encode(), "sha256")))


def auth(*modes, more=""):
    """The section that accepts API keys, user() and the further modes."""
    return f"""auth {{ {everywhere("API_KEY", "OPENID_CONNECT", *modes)}
        {more}
        oidc app {{ issuer = app
                   publish = ["*"]; subscribe = ["*"]
                   secret_files = ["{private_file(SECRET)}"] }} }}\n"""


def init_limits():
    """The node's limits and the `user_limit` section, as the program writes
    them. So each release runs with the limits that it knows."""
    def init(*words):
        return subprocess.run([PROGRAM, "init", *words], check=True, text=True,
                              capture_output=True).stdout

    # Only the file for a cluster has an address limit. It is never started.
    path = directory()
    cluster = ["--node", "127.0.0.1"] * ("--node" in init("--help"))
    init("--jwt", "app", *cluster, path)
    text = re.sub(r"#.*", "", (path / "weir.conf").read_text())
    limits = re.findall(r"(?m)^limits(?:\..*|\s*\{[^}]*\})", text)
    section = re.search(r"user_limit\s*\{[^}]*\}", text)
    tap.true(limits and section, f"weir init writes limits in {text}")
    return "\n".join(limits) + "\n", section[0] + "\n"
