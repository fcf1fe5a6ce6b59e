# SPDX-License-Identifier: Apache-2.0
"""A machine that runs one sample of contrib/proxies, installed as its comments
say. Only addresses and names differ from the sample."""
import re
import subprocess

from lib import network, proxies, tap
from lib.pki import Authority
from lib.timeouts import RESPONSE_S
from lib.whole_hosts import Host

EVENTS, APP = "events.example.org", "app.example.org"


def replaced(text, pattern, replacement):
    text, count = re.subn(pattern, replacement, text)
    tap.true(count, f"the text has {pattern}")
    return text


class ProxyHost(Host):
    """A subclass has `sample`, `install(text)`, which returns the command, and
    `no_route`, the edit after which the proxy responds 404 instead of weir."""

    def __init__(self):
        self.program = proxies.find(type(self).__name__.lower())
        if not self.program:
            raise tap.Skip(f"{type(self).__name__} is not installed")
        super().__init__("proxy", "192.0.2.10")
        self.authority = Authority()
        self.text = ""

    def set_up(self, node_ca, app_address):
        self.write("/etc/ssl/weir-ca.pem", node_ca)
        self.write("/run/public-ca.pem", self.authority.file.read_text())
        for name in EVENTS, APP:
            certificate, key = (file.read_text()
                                for file in self.authority.issue(name, name))
            self.write(f"/etc/ssl/{name}.pem", certificate)
            self.write(f"/etc/ssl/private/{name}.key", key)
            self.write(f"/etc/ssl/private/{name}.pem", certificate + key)
        self.text = (proxies.EXAMPLES / self.sample).read_text()
        for old, new in (("10.0.0.", "192.0.2."),
                         ("example.com", "example.org"),
                         ("127.0.0.1:8000", app_address)):
            self.text = replaced(self.text, re.escape(old), new)
        self.restart(routes=True)

    def restart(self, routes):
        """Ends all connections. Users cannot connect while the proxy starts,
        because some proxies listen before they have their certificates."""
        rule = f"to {self.host} ipproto tcp dport 443 unreachable".split()
        text = self.text if routes else replaced(self.text, *self.no_route)
        network.run("ip", "rule", "add", *rule)
        self.say_changes()
        self.kill()
        self.spawn(self.program, *self.install(text))
        for name, path in (EVENTS, "/readyz"), (APP, "/event/stream.js"):
            tap.until_equal(lambda: self.status(name, path),
                            "200" if routes else "404", f"{name}'s status")
        network.run("ip", "rule", "del", *rule)

    def say_changes(self):
        """Prints the times when HAProxy gave a node up, with its reasons."""
        for line in re.findall(r"Server weir/.* is DOWN.*? \d+ sessions active",
                               self.errors.text if self.errors else ""):
            tap.say(line)

    def status(self, name, path):
        self.check_alive()
        return subprocess.run(self.inside(
            "curl", "--silent", "--output", "/dev/null", "--write-out",
            "%{http_code}", "--max-time", str(RESPONSE_S), "--cacert",
            "/run/public-ca.pem", "--resolve", f"{name}:443:{self.host}",
            f"https://{name}{path}"), text=True, capture_output=True,
            check=False).stdout


class Nginx(ProxyHost):
    sample = "nginx.conf"
    no_route = r"proxy_pass https://weir\w*;", "return 404;"

    def install(self, text):
        self.write("/etc/nginx/conf.d/weir.conf", text)
        self.shell("""mkdir -p /var/lib/nginx /var/log/nginx
            sed -i 's/worker_connections .*/worker_connections 4096;/' \\
                /etc/nginx/nginx.conf""")
        return ["-g", "daemon off;"]


class HAProxy(ProxyHost):
    sample = "haproxy.cfg"
    no_route = (r"(?=use_backend app )",
                "http-request return status 404 if !app_host || stream\n")

    def install(self, text):
        file = "/etc/haproxy/haproxy.cfg"
        debian = re.match(r"(?s).*?\n(?=defaults|# SPDX)",
                          self.file(file).read_text())[0]
        self.write(file, debian + replaced(
            text, r"crt \S+", rf"\g<0> crt /etc/ssl/private/{APP}.pem"))
        self.shell("mkdir -p /run/haproxy /var/lib/haproxy")
        return ["-db", "-f", file]


class Caddy(ProxyHost):
    sample = "Caddyfile"
    no_route = r"import weir\n", "respond @weir 404\n"

    def install(self, text):
        """Its certificates come from the test's CA instead of a public one."""
        self.write("/etc/caddy/Caddyfile", f"""{{
            local_certs
            skip_install_trust
            pki {{
                ca local {{
                    root {{
                        cert {self.authority.file}
                        key {self.authority.key}
                    }}
                }}
            }}\n}}\n{text}""")
        return ["run", "--config", "/etc/caddy/Caddyfile"]


class Traefik(ProxyHost):
    sample = "traefik.yml"
    no_route = r"(?m)^    weir(-streams)?:\n +entryPoints.*\n(      .*\n)+", ""

    def install(self, text):
        self.write("/etc/traefik/weir.yml", text)
        return proxies.traefik_options(self.file("/etc/traefik/weir.yml"))
