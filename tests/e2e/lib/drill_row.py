# SPDX-License-Identifier: Apache-2.0
"""Runs one row of the drill, and judges it.

The promise is about wall time, so this is the one test with upper bounds on it.
Three things keep a loaded machine from failing it: the row's processes run with
a raised priority, each limit grows by the time for which the machine kept this
process waiting, and WEIR_TEST_TIMEOUT_SCALE multiplies the limits."""
import contextlib
import dataclasses
import inspect
import json
import math
import os
import pathlib
import subprocess
import threading
import time

from lib import tap
from lib.drill_users import PUBLISHERS, READERS, USERS
from lib.drill_world import World
from lib.node import PROGRAM
from lib.prometheus import instance
from lib.timeouts import SCALE, SETTLE_S

SERVED_S = 15 * SCALE
NAMED_S = 60 * SCALE  # also the duration of each fault
CLEARED_S = 2 * SETTLE_S
QUIET_S = 30  # for how long a row without a fault watches afterwards
POLL_S = 2
PRIORITY = -10
# These are true of a node in the moment of its return, so one poll may show
# them, but not two in a row.
RETURNING = {"node_behind", "node_unlinked", "link_missing"}
# A node that is down or unready for two minutes raises WeirNotReady. A fault
# lasts that long only on a slow machine.
NOT_READY_S = 120
LEAVING_S = 3 * SCALE  # a move that began during a fault may end after it
IN_FLIGHT_S = 1  # a disturbance also hits the publishes of this time before it


@dataclasses.dataclass
class Row:
    """`problems`, `alerts`, `also` and `needs` are lists of words."""
    name: str
    fault: object
    problems: str = ""  # what `weir status` must show: CODE or CODE:SEVERITY
    alerts: str = ""    # the alerts that must fire
    also: str = ""      # true consequences, which may appear besides
    backend: str = ""   # the name of what is at fault; without it, the victim
    needs: str = ""     # the users whom no node can serve during the fault
    backoff_s: int = 0  # after the repair, they may wait so much longer
    moves: int = 0      # how often a client may be moved
    watch_s: int = 0    # late moves are looked for this long after the repair
    everywhere: bool = False  # the fault hits all nodes, so any may be named


class Delays(threading.Thread):
    """Adds up the time for which this process was due to run, but did not."""
    STEP_S = 0.1

    def __init__(self):
        super().__init__(daemon=True)
        self.delays = []
        self.start()

    def run(self):
        while True:
            begin = time.monotonic()
            time.sleep(self.STEP_S)
            late_s = time.monotonic() - begin - self.STEP_S
            if late_s > self.STEP_S / 10:
                self.delays.append((begin, late_s))

    def within(self, begin, seconds):
        return sum(late_s for at, late_s in self.delays
                   if begin <= at + late_s and at <= begin + seconds)


class Alarms(threading.Thread):
    """Polls `weir status` on a healthy node, and Prometheus."""

    def __init__(self, world, row):
        super().__init__(daemon=True)
        self.world, self.row = world, row
        self.expected = set(f"{row.problems} {row.alerts}".split())
        self.allowed = {word.split(":")[0]
                        for word in self.expected | set(row.also.split())}
        self.polls = []  # the time, and the names that were shown
        self.wrong = {}  # for each name, the time and the first report
        self.ended = threading.Event()
        self.start()
        tap.AT_END.insert(0, self.end)

    def end(self):
        self.ended.set()
        self.join()

    def problems(self):
        node = next(node for node in self.world.others
                    if node is not self.world.restarting)
        done = subprocess.run(
            [PROGRAM, "status", node.url, "--key", node.key(), "--check",
             "--json"], capture_output=True, text=True, check=False)
        if node is self.world.restarting:  # it has stopped meanwhile
            return self.problems()
        if done.stdout:
            return json.loads(done.stdout)["problems"]
        return [{"code": "no_status", "message": done.stderr}]

    def blames(self, report):
        """Whether a problem or an alert names a part that is healthy."""
        world, backend = self.world, self.row.backend
        if backend:
            return "node" in report or backend not in report.values()
        if self.row.everywhere or not inspect.isgeneratorfunction(
                self.row.fault):
            return False
        if "node" in report:
            named = {report["node"], report.get("peer", report["node"])}
            return named <= world.healthy_ids
        victim = instance(world.victim)
        return report.get("instance", victim) != victim

    def is_true(self, name):
        if name in self.allowed:
            return True
        if name == "WeirNotReady" and self.expected and self.row.moves:
            began = min(self.world.disturbed, default=math.inf)
            return time.monotonic() >= began + NOT_READY_S
        return (name in RETURNING and self.world.has_returned
                and name not in self.polls[-1][1])

    def poll(self):
        names = set()
        for report in self.problems() + self.world.prometheus.firing():
            name = report.get("code") or report["alertname"]
            names |= {name, f"{name}:{report.get('severity')}"}
            if not self.is_true(name) or self.blames(report):
                self.wrong.setdefault(name, (time.monotonic(), report))
        self.polls.append((time.monotonic(), names))

    def run(self):
        while not self.ended.is_set():
            self.poll()
            self.ended.wait(POLL_S)

    def first(self, name):
        return next((at for at, names in self.polls if name in names), math.inf)

    def shown_at(self, moment):
        return [names for at, names in self.polls if at <= moment][-1]

    def await_quiet(self):
        """Returns when the alarms ended, or infinity. Three polls in a row must
        be quiet, so that one that comes and goes does not pass."""
        begin = time.monotonic()
        while time.monotonic() < begin + CLEARED_S:
            tap.true(self.is_alive(), "the status and the alerts are polled")
            last = self.polls[-3:]
            if last[0][0] > begin and not any(names for _, names in last):
                return last[0][0]
            time.sleep(0.5)
        return math.inf


def longest_wait(attempts, disturbed, earliest=-math.inf):
    """The longest time for which a user was not served, and its beginning. An
    attempt that succeeds counts with its duration. One that fails counts from
    the disturbance before it, and as endless if there was none. No wait begins
    before `earliest`."""
    waits = [(0, 0)]
    for attempt in attempts:
        begin = attempt.begin
        if attempt.error:
            begin = max((at for at in disturbed if at < begin + IN_FLIGHT_S),
                        default=-math.inf)
        begin = max(begin, earliest)
        waits.append((attempt.end - begin, begin))
    return max(waits)


def raise_priority():
    """The kernel may also share the cores between sessions."""
    with contextlib.suppress(OSError):
        os.nice(PRIORITY)
        pathlib.Path("/proc/self/autogroup").write_text(str(PRIORITY))


class Drill:
    def __init__(self, row):
        raise_priority()
        self.row, self.complaints, self.figures = row, [], []
        self.world = World(getattr(row.fault, "prepare", None))
        self.delays = Delays()
        self.alarms = Alarms(self.world, row)
        tap.until(lambda: self.alarms.polls, "the first poll")
        self.began = self.repaired = time.monotonic()
        self.ended = math.inf  # when the repair was complete

    @contextlib.contextmanager
    def going_on(self):
        """A failed assertion fails the row after its figures are printed."""
        try:
            yield
        except AssertionError as error:
            self.complaints.append(str(error))

    def inject(self):
        if not inspect.isgeneratorfunction(self.row.fault):
            self.row.fault(self.world)
            time.sleep(QUIET_S)
            return
        self.world.disturbed.append(self.began)
        steps = self.row.fault(self.world)
        next(steps)
        self.began = time.monotonic()
        time.sleep(NAMED_S)
        time.sleep(self.delays.within(self.began, NAMED_S))
        self.repaired = time.monotonic()
        self.world.disturbed.append(self.repaired)
        self.world.has_returned = not self.row.backend
        with self.going_on():
            next(steps, None)
        self.ended = time.monotonic()
        time.sleep(self.row.watch_s)

    def check_alarms(self, cleared):
        for kind, names in (("status", self.row.problems.split()),
                            ("alert", self.row.alerts.split())):
            if names:
                took_s = max(map(self.alarms.first, names)) - self.began
                self.figures.append(f"{kind} {took_s:.0f} s")
        shown = self.alarms.shown_at(self.repaired)
        if lacking := self.alarms.expected - shown:
            self.complaints.append(
                f"after {NAMED_S:.0f} s, {sorted(lacking)} is not among "
                f"{sorted(shown)}")
        if self.alarms.expected:
            self.figures.append(f"cleared {cleared - self.repaired:.0f} s")
        if cleared == math.inf:
            self.complaints.append(
                f"{sorted(self.alarms.polls[-1][1])} does not clear")
        self.complaints += [
            f"a wrong cause at {at - self.began:.0f} s: {report}"
            for at, report in self.alarms.wrong.values()]

    def check_served(self):
        waits = {}
        for user in USERS:
            attempts = self.world.users.attempts(user)
            excused = user in self.row.needs.split()
            waits[user], begin = longest_wait(
                attempts, self.world.disturbed,
                self.repaired if excused else -math.inf)
            limit_s = SERVED_S + excused * self.row.backoff_s
            if waits[user] > limit_s + self.delays.within(begin, limit_s):
                errors = [one.error for one in attempts if one.error]
                self.complaints.append(
                    f"{user} waited {waits[user]:.1f} s from "
                    f"{begin - self.began:.0f} s on; {len(errors)} failures "
                    f"{errors[-1:]}")
        needs = self.row.needs.split()
        if kept := set(USERS) - set(needs):
            self.figures.append(f"served {max(map(waits.get, kept)):.1f} s")
        if needs:
            self.figures.append(
                f"{' and '.join(needs) if kept else 'all'} served "
                f"{max(map(waits.get, needs)):.1f} s after the repair")
        tap.say(", ".join(f"{user} {wait_s:.1f}"
                          for user, wait_s in waits.items()))

    def measure_readers(self):
        """The figures by which releases are compared. They excuse no wait."""
        users = self.world.users.update()
        moves = max(map(len, users.moves.values()), default=0)
        wait_s = max(attempt.end - attempt.begin for reader in READERS
                     for attempt in users.attempts(reader))
        self.figures += [f"moves {moves}", f"event {wait_s:.1f} s"]

    def check_moves(self):
        """A client may move only while another node is better."""
        for user, times in self.world.users.moves.items():
            when = ", ".join(f"{at - self.began:.0f} s" for at in times)
            about = f"{user} was moved at {when}"
            last = self.ended + LEAVING_S
            last += self.delays.within(self.ended, LEAVING_S)
            if len(times) > self.row.moves:
                self.complaints.append(
                    f"{about}, but the limit is {self.row.moves} moves")
            elif times[0] < self.world.all_alike_until:
                self.complaints.append(f"{about}, when no node was better")
            elif times[-1] > last:
                self.complaints.append(
                    f"{about}, but the fault ended at "
                    f"{self.ended - self.began:.0f} s")

    def check_nothing_lost(self):
        users = self.world.users
        users.stop_publishing()
        with contextlib.suppress(AssertionError):
            tap.until(lambda: not users.outstanding(), "every event")
        self.complaints += users.broken + [
            f"{user} still waits for {len(events)} events, such as {events[:3]}"
            for user, events in users.outstanding().items()]
        for node in self.world.cluster:
            for namespace in set(PUBLISHERS.values()):
                def lacking():
                    return (users.acknowledged_in(namespace)
                            - set(node.history(f"/{namespace}/*")))
                tap.until_equal(lacking, set(), f"what {node.host} lacks")

    def run(self):
        self.inject()
        cleared = self.alarms.await_quiet()
        with self.going_on():
            self.world.users.await_served()
        with self.going_on():
            self.check_nothing_lost()
        self.alarms.end()
        self.measure_readers()
        self.check_moves()
        self.check_served()
        self.check_alarms(cleared)
        tap.say(f"{self.row.name}: {', '.join(self.figures)}")
        if self.complaints:
            tap.say(f"the victim is {self.world.victim.host}")
            tap.say((self.world.proxy.path / "said").read_text()[-3000:])
            for node in self.world.cluster:
                tap.say(f"{node.host}:\n{node.said[-3000:]}")
        tap.true(not self.complaints, "\n".join(self.complaints))
