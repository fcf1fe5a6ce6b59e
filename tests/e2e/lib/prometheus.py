# SPDX-License-Identifier: Apache-2.0
"""A Prometheus that scrapes a cluster every second, and evaluates the rules of
contrib/prometheus as often."""
import json
import os
import shutil
import subprocess
import urllib.parse

from lib import tap
from lib.document import TOP
from lib.http import Http
from lib.node import directory
from lib.ports import free_port
from lib.timeouts import SETTLE_S

RULES = TOP / "contrib/prometheus/weir.rules.yml"


def instance(node):
    """The value of the node's label `instance`."""
    return f"{node.host}:{node.port}"


def need_prometheus():
    if shutil.which("prometheus") is None:
        raise tap.Skip("prometheus is not installed")


class Prometheus:
    host = "127.0.0.1"

    def __init__(self, cluster):
        self.start(json.dumps({
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
            "rule_files": [str(RULES)],
            "scrape_configs": [{
                "job_name": "weir",
                "authorization": {"credentials": cluster[0].issue("--monitor")},
                "static_configs": [{"targets": [*map(instance, cluster)]}]}]}))

    def start(self, config):
        need_prometheus()
        self.port = free_port()
        path = directory()
        (path / "config.yml").write_text(config)
        self.process = subprocess.Popen(
            ["prometheus", f"--config.file={path}/config.yml",
             "--log.level=error", f"--storage.tsdb.path={path}/data",
             f"--web.listen-address={self.host}:{self.port}"],
            env=os.environ | {"GOMAXPROCS": "1"})
        tap.AT_END.insert(0, self.stop)
        tap.until(self.is_ready, "Prometheus is ready")

    def stop(self):
        self.process.kill()
        self.process.wait()
        return ""

    def get(self, target):
        # HTTP/1.0 keeps a long response from coming in chunks.
        with Http(self, timeout_s=SETTLE_S) as http:
            http.send(f"GET {target} HTTP/1.0\r\n\r\n".encode())
            while http.fill():
                pass
            head, _, body = http.held.partition(b"\r\n\r\n")
        return head.split()[1:2] == [b"200"], body

    def is_ready(self):
        try:
            return self.get("/-/ready")[0]
        except OSError:
            return False

    def query(self, expr):
        succeeded, body = self.get(
            "/api/v1/query?query=" + urllib.parse.quote(expr))
        tap.true(succeeded, f"{expr}: {body}")
        return json.loads(body)["data"]["result"]

    def firing(self):
        """The labels of each alert that fires."""
        alerts = json.loads(self.get("/api/v1/alerts")[1])["data"]["alerts"]
        return [alert["labels"] for alert in alerts
                if alert["state"] == "firing"]
