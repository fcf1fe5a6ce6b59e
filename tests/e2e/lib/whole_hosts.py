# SPDX-License-Identifier: Apache-2.0
"""Debian machines in namespaces. Each has its own address, host name, /etc,
/run, /var/lib and /var/log. They need network.enter(), whose namespace is the
router between them, and the place of the users."""
import os
import pathlib
import signal
import subprocess

from lib import network, tap
from lib.output import Output
from lib.timeouts import HANG_S

OUTSIDE = "198.51.100.1"  # the address of the test's own process
PATH = "/run/bin:/usr/sbin:/usr/bin:/sbin:/bin"
# The shell stays until its input closes, and so keeps the namespaces alive.
BOOT = """
hostname "$1"
for place in /run /var/lib /var/log; do
    mount -t tmpfs -o size=4g,mode=755 host "$place"
done
mkdir /run/bin /run/etc /run/work
mount -t overlay -o lowerdir=/etc,upperdir=/run/etc,workdir=/run/work etc /etc
rm -rf /etc/hosts /etc/resolv.conf /etc/weir
echo booted
read -r never
"""
# Stands in for scp FILE... HOST:DIRECTORY, because no machine runs sshd.
SCP = """#!/bin/bash
target=${!#}
exec cp "${@:1:$#-1}" "/run/hosts/${target%%:*}${target#*:}"
"""
# A real service shares no core with its users or with other tests. A kernel
# that divides the CPU by session reads the priority from `autogroup`.
PRIORITY = """
[ ! -e /proc/self/autogroup ] || echo -15 >/proc/self/autogroup
exec nice -n -15 "$@"
"""


class Host:
    def __init__(self, name, address):
        network.need()
        self.name, self.host = name, address
        self.service = self.output = self.errors = None
        self.init = subprocess.Popen(
            ["unshare", "--net", "--mount", "--uts", "sh", "-ec", BOOT, "boot",
             name], text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            preexec_fn=lambda: os.umask(0o022))
        if self.init.stdout.readline() != "booted\n":
            raise tap.Skip("the kernel cannot mount an overlay on /etc")
        tap.AT_END.insert(0, self.end)
        self.root = pathlib.Path(f"/proc/{self.init.pid}/root")
        network.run("ip", "link", "add", name, "type", "veth", "peer", "name",
                    "eth0", "netns", str(self.init.pid))
        network.run("ip", "addr", "add", OUTSIDE, "peer", address, "dev", name)
        network.run("ip", "link", "set", name, "up")
        self.shell(f"""ip addr add {address} peer {OUTSIDE} dev eth0
                       ip link set lo up
                       ip link set eth0 up
                       ip route add default via {OUTSIDE}""")

    def file(self, path):
        return self.root / path.lstrip("/")

    def write(self, path, text, mode=0o644):
        self.file(path).parent.mkdir(parents=True, exist_ok=True)
        self.file(path).write_text(text)
        self.file(path).chmod(mode)

    def meet(self, hosts):
        """Debian's installer maps the machine's own name to 127.0.1.1. The
        other lines stand in for DNS."""
        self.write("/etc/resolv.conf", "nameserver 127.0.0.1\n")
        self.write("/etc/hosts", "127.0.0.1\tlocalhost\n" + "".join(
            f"{'127.0.1.1' if host is self else host.host}\t{host.name}\n"
            for host in hosts))
        self.write("/run/bin/scp", SCP, 0o755)
        self.file("/run/hosts").mkdir()
        for host in hosts:
            self.file(f"/run/hosts/{host.host}").symlink_to(host.root)

    def inside(self, *words):
        return ["nsenter", "--target", str(self.init.pid), "--net", "--mount",
                "--uts", "env", "-i", f"PATH={PATH}", "HOME=/run", *words]

    def shell(self, text):
        """Runs commands as root, and returns their standard output."""
        done = subprocess.run(
            self.inside("sh", "-euc", "umask 022\n" + text), text=True,
            capture_output=True, timeout=HANG_S, check=False)
        tap.equal(done.returncode, 0, f"on {self.name}, the status of\n{text}\n"
                                      f"which printed\n{done.stderr}\nand")
        return done.stdout

    def spawn(self, *words):
        """Starts the machine's one service."""
        self.service = subprocess.Popen(
            self.inside("sh", "-c", PRIORITY, "service", *words),
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
            stderr=subprocess.PIPE, start_new_session=True)
        self.output = Output(self.service.stdout)
        self.errors = Output(self.service.stderr)

    def check_alive(self):
        tap.equal(self.service.poll(), None, f"the status of {self.name}'s "
                  f"service, which printed\n{self.errors.text[-1500:]}\nand")

    def kill(self):
        if self.service and self.service.poll() is None:
            os.killpg(self.service.pid, signal.SIGKILL)
            self.service.wait()
        self.service = None

    def end(self):
        self.kill()
        self.init.stdin.close()
        self.init.wait()
        return ""
