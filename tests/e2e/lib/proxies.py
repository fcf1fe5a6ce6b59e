# SPDX-License-Identifier: Apache-2.0
"""Runs the samples of contrib/proxies in front of a cluster. Its nodes serve
plain HTTP, so each sample is changed as its comment says for such nodes."""
import functools
import os
import re
import shutil
import ssl
import subprocess

from lib import tap
from lib.client import Client
from lib.document import TOP
from lib.http import Http
from lib.node import directory
from lib.ports import free_port
from lib.stream import Closed
from lib.tap import equal, true, until_equal
from lib.timeouts import RESPONSE_S

EXAMPLES = TOP / "contrib/proxies"
SEARCH = f"{TOP}/b/tools:{os.environ.get('PATH', '')}:/usr/sbin:/sbin"
NODE_TLS = re.compile(
    r" ssl verify .*|^\s*(proxy_ssl_|tls_trusted_ca_certs|rootCAs).*\n"
    r"|(?<=http)s(?=://(weir|10\.))", re.MULTILINE)
# These keep Traefik from calling its makers.
TRAEFIK_OFFLINE = ["--global.checkNewVersion=false",
                   "--global.sendAnonymousUsage=false"]


@functools.cache
def app_port():
    """Where the samples expect the application of the host app.localhost."""
    return free_port()


def example(name, cluster, at, addresses):
    """The file's text, with other addresses: each is there."""
    text = NODE_TLS.sub("", (EXAMPLES / name).read_text())
    addresses = {"127.0.0.1:8000": f"127.0.0.1:{app_port()}", **addresses,
                 "app.example.com": "app.localhost"}
    for number, member in enumerate(cluster, 1):
        addresses[f"10.0.0.{number}:8443"] = f"{member.host}:{member.port}"
    for old, new in addresses.items():
        true(old in text, f"{name} has {old}")
        text = text.replace(old, new)
    equal(re.findall(r"10\.0\.0\.\d|/etc/\S+", re.sub("#.*", "", text)), [],
          f"other addresses in {name}")
    (at / name).write_text(text)
    return at / name


def certificate(cluster, at):
    """Of the node for development, with its key behind it."""
    dev = cluster[0].path / "dev"
    file = at / "server.pem"
    file.write_text((dev / "server.pem").read_text() +
                    (dev / "server-key.pem").read_text())
    return file


def nginx(cluster, at, port):
    return nginx_options(at, example("nginx.conf", cluster, at, {
        "listen 443": f"listen 127.0.0.1:{port}",
        "/etc/ssl/app.example.com.pem": str(certificate(cluster, at)),
        "/etc/ssl/private/app.example.com.key": str(certificate(cluster, at)),
        "/etc/ssl/events.example.com.pem": str(certificate(cluster, at)),
        "/etc/ssl/private/events.example.com.key":
            str(certificate(cluster, at))}))


def nginx_options(at, file):
    """Around the file is what Debian's nginx.conf cannot do without."""
    kinds = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
    paths = "".join(f"{kind}_temp_path {at}/{kind};" for kind in kinds)
    user = "user root;" if os.getuid() == 0 else ""
    main = at / "main.conf"
    main.write_text(f"{user} worker_processes 1; daemon off; pid {at}/pid; "
                    f"error_log {at}/log; events {{ }} "
                    f"http {{ {paths} include {file}; }}\n")
    return ["-c", main, "-p", at, "-e", at / "log"]


def haproxy(cluster, at, port):
    file = example("haproxy.cfg", cluster, at, {
        "bind :443": f"bind 127.0.0.1:{port}",
        "/etc/ssl/private/events.example.com.pem":
            str(certificate(cluster, at))})
    return ["-db", "-f", file]


def caddy(cluster, at, port):
    """Caddy gets a certificate, because it waits a minute if it fails to issue
    its own. whole_caddy.test covers the certificates that it issues."""
    pem = certificate(cluster, at)
    site = f":{port} {{\nbind 127.0.0.1\ntls {pem} {pem}"
    file = example("Caddyfile", cluster, at, {
        "\n(weir_nodes) {": "\n{\nadmin off\nauto_https off\n"
                            f"storage file_system {at}\n}}\n(weir_nodes) {{",
        "\nevents.example.com {": f"\nhttps://localhost{site}",
        "\napp.example.com {": f"\nhttps://app.example.com{site}"})
    return ["run", "--adapter", "caddyfile", "--config", file]


def traefik_options(file):
    """The options that the comment in Traefik's sample lists."""
    return [*TRAEFIK_OFFLINE, *re.findall(r"(?m)^# +(--.*)", file.read_text())]


def traefik(cluster, at, port):
    pem = str(certificate(cluster, at))
    return traefik_options(example("traefik.yml", cluster, at, {
        "/etc/traefik/weir.yml": str(at / "traefik.yml"),
        "address=:443": f"address=127.0.0.1:{port}",
        "/etc/ssl/app.example.com.pem": pem,
        "/etc/ssl/private/app.example.com.key": pem,
        "/etc/ssl/events.example.com.pem": pem,
        "/etc/ssl/private/events.example.com.key": pem,
        "Host(`events.example.com`)": "PathPrefix(`/`)"}))


SAMPLES = nginx, haproxy, caddy, traefik


def find(name):
    """The path of a proxy's program, or None."""
    return shutil.which(name, path=SEARCH)


class Proxy(Client):
    """Stands where a node does for those who connect."""

    host = "127.0.0.1"
    port = 0  # there is TLS only

    def __init__(self, program, write, cluster):
        self.node = cluster[0]
        self.tls_port = free_port()
        self.path = directory()
        with open(self.path / "said", "wb") as said:
            self.process = subprocess.Popen(
                [program, *map(str, write(cluster, self.path, self.tls_port))],
                env=os.environ | {"HOME": str(self.path)},
                stdout=said, stderr=said)
        tap.AT_END.insert(0, self.stop)
        until_equal(self.readiness, 200, f"/readyz through {program}")

    def readiness(self):
        """200, or what went wrong together with the end of the proxy's log."""
        log = (self.path / "said").read_text()[-2000:]
        equal(self.process.poll(), None, f"its status, having said {log}")
        try:
            with Http(self) as http:
                outcome = http.ask("GET", "/readyz").status
        except (OSError, Closed) as error:
            outcome = error
        return outcome if outcome == 200 else f"{outcome!r}; its log: {log}"

    def serves(self):
        return self.readiness() == 200

    def stop(self):
        self.process.terminate()
        self.process.wait(2 * RESPONSE_S)
        return ""

    def key(self):
        return self.node.key()

    def ca_file(self):
        return self.node.path / "dev/ca.pem"

    def tls_context(self):
        return ssl.create_default_context(cafile=self.ca_file())
