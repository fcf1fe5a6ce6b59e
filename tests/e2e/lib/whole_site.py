# SPDX-License-Identifier: Apache-2.0
"""The deployment of doc/operate/deployment.md: three machines on which its
steps have run, a proxy and Prometheus. It knows nothing of the users."""
import collections
import contextlib
import re
import shutil
import signal
import ssl
import urllib.request

from lib import network, tap
from lib.document import TOP, examples, shows
from lib.node import PROGRAM, directory
from lib.prometheus import RULES, Prometheus
from lib.timeouts import SETTLE_S
from lib.whole_hosts import Host
from lib.whole_proxies import APP, EVENTS, replaced

PAGE = "doc/operate/deployment.md"
CONFIG = "/etc/weir/weir.conf"
RESTART = "systemctl restart weir\n"
REFUSALS = re.compile(
    r"(?m)^(weir_(?:limited_\w+|(?:connections|resumes|unfinished)_refused)"
    r"_total) ([1-9]\d*)$")


class NodeHost(Host):
    def install(self):
        """Does what the Debian package does."""
        shutil.copy(PROGRAM, self.file("/run/bin/weir"))
        self.write(CONFIG, (TOP / "contrib/debian/weir.conf").read_text())
        self.shell("""chmod 755 /etc/weir /run/bin/weir
            id weir || useradd --system --user-group --no-log-init weir
            install -d -o weir -g weir -m 700 /var/lib/weir
            weir key issuer /etc/weir/issuer""")
        self.start()

    def start(self):
        """Runs the command of weir.service as its user."""
        unit = (TOP / "contrib/debian/weir.service").read_text()
        self.spawn("setpriv", "--reuid=weir", "--regid=weir", "--init-groups",
                   *re.search(r"ExecStart=/usr/bin/(.*)", unit)[1].split())
        tap.until(lambda: self.check_alive() or self.output.text,
                  f"the ready line of {self.name}")

    def stop(self):
        self.service.terminate()
        tap.equal(self.service.wait(SETTLE_S), 0, "the status after SIGTERM")

    def run_step(self, text):
        """No machine runs systemd, so the test restarts the service."""
        commands, restart, rest = text.partition(RESTART)
        tap.equal(rest, "", "what follows the restart")
        printed = self.shell(commands)
        if restart:
            self.stop()
            self.start()
        return printed

    def read(self, name):
        return self.file(f"/etc/weir/{name}").read_text()


class SampleOfPrometheus(Prometheus):
    """contrib/prometheus, with Prometheus's default interval of a minute."""

    def __init__(self, node):
        path = directory()
        (path / "weir-key").write_text(node.read("monitor-key"))
        (path / "weir-ca.pem").write_text(node.read("ca.pem"))
        text = RULES.with_name("prometheus.yml").read_text()
        for old, new in ((r"global:\n( .*\n)+", ""),
                         (r"10\.0\.0\.", "192.0.2."),
                         ("/etc/prometheus", str(path)),
                         (f"- {RULES.name}", f"- {RULES}")):
            text = replaced(text, old, new)
        self.start(text)


class Site:
    url, app_url = f"https://{EVENTS}", f"https://{APP}"

    def __init__(self, proxy_class):
        self.proxy = proxy_class()
        self.nodes = [NodeHost(f"weir{n}", f"192.0.2.{n}") for n in (1, 2, 3)]
        self.refusals = collections.Counter()
        self.prometheus = self.tls = None
        hosts = [self.proxy, *self.nodes]
        for host in hosts:
            host.meet(hosts)
        for node in self.nodes:
            node.install()
        with network.own_hosts().open("a") as names:
            names.write(f"{self.proxy.host} {EVENTS} {APP}\n")

    def follow_page(self, by_name):
        """With `by_name`, --node gets host names, as the page allows."""
        secrets, set_up, check = examples(PAGE, "step step step")
        flags = re.search(r"`(--proxy [^`]*)`", (TOP / PAGE).read_text())[1]
        set_up.text = replaced(set_up.text, r"weir init \.", rf"\g<0> {flags}")
        if by_name:
            secrets.text = replaced(secrets.text, r"IP:192\.0\.2\.(\d)",
                                    r"\g<0>,DNS:weir\1")
            set_up.text = replaced(set_up.text, r"--node 192\.0\.2\.",
                                   "--node weir")
        self.do(secrets)
        self.do(set_up)
        self.tls = ssl.create_default_context(
            cadata=self.nodes[0].read("ca.pem"))
        self.await_cluster()
        self.do(check)

    def do(self, step):
        """Runs it on each machine that its first line names."""
        numbers = re.findall(r"192\.0\.2\.(\d)", step.text.split("\n")[0])
        tap.true(numbers, f"the step names its machines: {step.text}")
        for number in numbers:
            printed = self.nodes[int(number) - 1].run_step(step.text)
            tap.true(not step.output or shows(step.output, printed), printed)

    def add_application(self, configure, app_address):
        """`configure` turns the text of weir.conf into the application's."""
        for node in self.nodes:
            node.file(CONFIG).write_text(configure(node.read("weir.conf")))
            node.shell(f"weir serve --config {CONFIG} --check")
            node.service.send_signal(signal.SIGHUP)
            tap.until(lambda: "config.reloaded" in node.errors.text,
                      "the reload")
        self.proxy.set_up(self.nodes[0].read("ca.pem"), app_address)
        self.prometheus = SampleOfPrometheus(self.nodes[0])

    def issue_key(self, options):
        return self.nodes[0].shell(
            f"weir key issue --issuer /etc/weir/issuer {options}").strip()

    def get(self, node, path):
        """The body, or "" after an error. The key is the first node's."""
        request = urllib.request.Request(
            f"https://{node.host}:8443{path}",
            headers={"x-api-key": self.nodes[0].read("monitor-key").strip()})
        opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}),
            urllib.request.HTTPSHandler(context=self.tls))
        try:
            with opener.open(request, timeout=SETTLE_S) as response:
                return response.read().decode()
        except OSError:
            return ""

    def await_cluster(self):
        for node in self.nodes:
            tap.until(lambda: "\nweir_cluster_links_open 2\n" in self.get(
                node, "/metrics") and self.get(node, "/readyz/publish"),
                f"{node.name} has both links and takes publishes")

    def alerts(self):
        """The names of all that have fired so far."""
        return {series["metric"]["alertname"] for series
                in self.prometheus.query('ALERTS{alertstate="firing"}[1h]')}

    def count_refusals(self, node):
        """Call this before a node ends, since its counters then start anew."""
        metrics = tap.until(lambda: self.get(node, "/metrics"), "the metrics")
        tap.true("\nweir_limited_" in metrics, "the node counts its refusals")
        for name, count in REFUSALS.findall(metrics):
            self.refusals[name] += int(count)

    @contextlib.contextmanager
    def only_to(self, node):
        """Meanwhile, the proxy has no route to the other nodes."""
        others = [peer.host for peer in self.nodes if peer is not node]
        for address in others:
            self.proxy.shell(f"ip route add unreachable {address}")
        yield
        for address in others:
            self.proxy.shell(f"ip route del unreachable {address}")

    def restart(self, node):
        self.count_refusals(node)
        node.stop()
        self.revive(node)

    def kill(self, node):
        self.count_refusals(node)
        node.kill()

    def revive(self, node):
        node.start()
        self.await_cluster()

    def cut_off(self, node):
        """The node loses its peers, but the proxy still reaches it."""
        network.part([node], [peer for peer in self.nodes if peer is not node])

    def heal(self):
        network.heal()
        self.await_cluster()
