# SPDX-License-Identifier: Apache-2.0
"""The operator of aging.test: three nodes on one shifted clock, with backups,
restarts, replacements and key rotation as the manual describes them."""
import json
import shutil
import subprocess
import time
import urllib.parse

from lib import tap
from lib.clock import Clock
from lib.cluster import Cluster, Member
from lib.node import PROGRAM, directory, weir
from lib.timeouts import HANG_S

DAY_S = 86400


class AgingMember(Member):
    """It trusts the cluster's issuer, and has no development keys."""
    cluster = None

    def key(self):
        return self.cluster.admin_key

    def write_config(self):
        file = self.path / "weir.conf"
        file.write_text(
            f'data_dir = "{self.data}"\nlisten = {self.listen}\n'
            f'keys {{ issuer_files = ["{self.cluster.issuer}.pub"] }}\n'
            + self.settings())
        return file

    def ask(self, method, path, body=None, **query):
        """The JSON response to an admin's request, which must succeed."""
        target = path + "?" * bool(query) + urllib.parse.urlencode(query)
        return self.call(method, target, body)

    def read(self, channel, after=None):
        """The events up to the end, the gaps' reasons, and the next cursor."""
        pages = list(self.pages(channel, f"after={after}" if after else ""))
        return ([item for page in pages for item in page["events"]],
                {page["gap"]["reason"] for page in pages if "gap" in page},
                pages[-1]["next"])


class AgingCluster(Cluster):
    def __init__(self, settings):
        self.clock, self.day = Clock(cached=True, suspends=True), 0
        self.path = directory()
        self.issuer = self.path / "issuer"
        weir("key", "issuer", self.issuer)
        self.admin_key = self.issue("--admin", "--expires", "never")
        # Days can pass faster than the nodes compare their clocks.
        super().__init__(make=AgingMember, config="clock_difference_max = 7d",
                         namespaces=settings)
        for node in self:
            node.cluster, node.before = self, self.clock.before

    def now(self):
        return int(time.time()) + self.day * DAY_S

    def spawn(self, *words, **options):
        return subprocess.Popen(
            [*self.clock.before, PROGRAM, *map(str, words)], **options)

    def command(self, *words, **options):
        process = self.spawn(*words, stdout=subprocess.PIPE,
                             stderr=subprocess.PIPE, text=True, **options)
        out, errors = process.communicate(timeout=HANG_S)
        tap.equal(process.returncode, 0, f"the status of {words}: {errors}")
        return out

    def issue(self, *words):
        return self.command("key", "issue", "--issuer", self.issuer,
                            "--publish", "*", "--subscribe", "*",
                            *words).strip()

    def next_day(self):
        def has_new_time(node):
            identifier, = node.publish("/default/probe", 1)
            accepted_s = int(identifier.replace("-", "")[:12], 16) / 1000
            return accepted_s > self.now() - DAY_S / 2

        self.day += 1
        self.clock.set(self.day * DAY_S)
        for node in self:
            tap.until(lambda: has_new_time(node), "the new day")

    def await_replication(self):
        """Each node shows an origin's events in order."""
        markers = {node.publish("/default/marker", 1)[0] for node in self}
        for node in self:
            tap.until(lambda: markers <= {event["identifier"] for event
                                          in node.read("/default/marker")[0]},
                      "the other nodes' events")

    def begin_backup(self, node):
        with open(self.path / "backup.new", "wb") as file:
            return self.spawn("log", "backup", node.data, "-", stdout=file,
                              stderr=subprocess.PIPE)

    def finish_backup(self, process, prefix):
        """Restore it, and return the identifiers that it has for a prefix."""
        errors = process.communicate(timeout=HANG_S)[1]
        tap.equal(process.returncode, 0, f"the backup's status: {errors}")
        (self.path / "backup.new").rename(self.path / "backup")
        self.restore("backup", self.path / "restored")
        text = self.command("log", self.path / "restored", "--events")
        shutil.rmtree(self.path / "restored")
        return {json.loads(line)["id"] for line in text.splitlines()
                if f'"channel":"{prefix}' in line}

    def keep_backup(self):
        (self.path / "backup").rename(self.path / "kept")

    def restore(self, name, target):
        with open(self.path / name, "rb") as file:
            self.command("log", "restore", "-", target, stdin=file)

    def restart_each(self):
        for node in self:
            node.stop()
            node.start()
            self.await_links()

    def replace(self, node, restored):
        """Its disk is lost. Returns as soon as the new node is ready."""
        identity = node.identity()
        node.kill()
        shutil.rmtree(node.data)
        if restored:
            self.restore("kept", node.data)
        node.start()
        return identity

    def state(self, identity):
        members = self[0].ask("GET", "/cluster")["members"]
        return {m["node"]: m["state"] for m in members}.get(identity)

    def forget(self, identity):
        self.await_links()
        tap.until(lambda: self.state(identity) == "dead",
                  "the replaced member's failure")
        self[0].ask("POST", "/cluster/forget", {"node": identity})

    def usage(self):
        """Of the node that is never replaced. The others are young, and their
        catch-up leaves a varying peak."""
        def size(file):
            try:
                return file.stat().st_blocks * 512
            except FileNotFoundError:
                return 0  # a temporary file

        return {"files": sum(map(size, self[0].data.iterdir())),
                "memory": self[0].memory(),
                "descriptors": self[0].descriptors()}
