# SPDX-License-Identifier: Apache-2.0
"""The faults of the drill. Each is a generator that takes the World, begins the
fault, yields, and repairs it as an operator would. A fault that needs nodes
with a preloaded library has the attribute `prepare`."""
import concurrent.futures
import contextlib
import resource
import shutil
import signal
import threading
import time

from lib import drill_wires, gate, network, tap
from lib.clock import Clock
from lib.drill_world import LOGIN, SWITCH, VOLUME_MB
from lib.node import directory, weir
from lib.relay import DOWN, Address, Relay
from lib.timeouts import SCALE

DAY_S = 86400
RESTART_S = 5
SLOW_SYNC_S = 0.7
SLOW_ENGINE_S = 3
PAUSE_S = 2.5  # well below the time after which a node sends its clients away
PARTITION_S = 15  # well above it
HEAD_START_S = 8
NARROW_BYTES_PER_S = 50_000
LARGE_BYTES = 200_000
BACKLOG_S = 240 * SCALE  # of the narrow link: four times a fault's duration


def prepared_by(prepare):
    def decorate(fault):
        fault.prepare = prepare
        return fault
    return decorate


def own_clocks(world):
    for node in world.cluster:
        node.clock = Clock(cached=True)
        node.run_with(node.clock.before)


def faulty_volumes(world):
    for node in world.cluster:
        node.faults = gate.faulty_volume(node, SLOW_SYNC_S)
        node.run_with(node.before)


def relayed_engine(world):
    port = world.engine.ports[0]
    world.relay = Relay(Address("127.0.0.1", port), address=(SWITCH, 0))
    for node in world.cluster:
        node.namespaces = node.namespaces.replace(
            f"{SWITCH}:{port}", f"{SWITCH}:{world.relay.port}")


@contextlib.contextmanager
def repeating(action, rest_s):
    """Calls `action` in a thread, with a rest before each call. An exception in
    that thread fails the row."""
    over = threading.Event()

    def repeat():
        while not over.wait(rest_s):
            action()

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        future = pool.submit(repeat)
        try:
            yield
        finally:
            over.set()
        future.result()


def publish_large(world):
    """Each healthy node gets an event, so both links to the victim fill."""
    for node in world.others:
        node.post("/bulk/large", "x" * LARGE_BYTES)


def restart_exited(node):
    tap.true(not node.alive(), "the node has exited")
    tap.true(node.logged("log.failed", str(node.data)), "its log has the cause")
    node.kill()
    node.start()


# A node

def killed(world):
    world.victim.kill()
    yield
    world.victim.start()


def frozen(world):
    world.victim.signal(signal.SIGSTOP)
    yield
    world.victim.signal(signal.SIGCONT)


def cut_off(world):
    network.part([world.victim], world.others)
    yield
    network.heal()


def cut_off_one_way(world):
    network.cut(world.victim, *world.others)
    yield
    network.heal()


def out_of_descriptors(world):
    """The limit falls so far that a closed connection frees nothing."""
    pid = world.victim.process.pid
    limits = resource.prlimit(pid, resource.RLIMIT_NOFILE)
    resource.prlimit(pid, resource.RLIMIT_NOFILE,
                     (world.victim.descriptors() // 2, limits[1]))
    yield
    resource.prlimit(pid, resource.RLIMIT_NOFILE, limits)


@prepared_by(own_clocks)
def wrong_clock(world):
    world.victim.clock.set(1800)
    yield
    world.victim.clock.set(0)


def cpu_quota(world):
    """The node runs for an eighth of the time. Signals stand in for a cgroup,
    which a killed test would leave behind."""
    def throttle():
        world.victim.signal(signal.SIGSTOP)
        time.sleep(0.7)
        world.victim.signal(signal.SIGCONT)

    with repeating(throttle, 0.1):
        yield


def expired_certificate(world):
    """The node loads a certificate of one day in its last seconds."""
    left_s = 3
    world.install_certificate(world.victim, days=1,
                              before=Clock(left_s - DAY_S).before)
    world.victim.reload()
    time.sleep(left_s)
    yield
    world.install_certificate(world.victim)
    world.victim.reload()


# Its links

def congested_link(world):
    """The cluster's traffic is eight times what the victim can receive."""
    with (drill_wires.narrowed(world.victim, world.others, NARROW_BYTES_PER_S),
          repeating(lambda: publish_large(world), 1)):
        publish_large(world)
        yield


def mtu_black_hole(world):
    """A new link works until it has to carry a large event."""
    with (drill_wires.without_large_packets(world.victim, world.others),
          repeating(lambda: publish_large(world), 2)):
        publish_large(world)
        yield


def long_catch_up(world):
    """The victim returns from a partition over a narrow link. It has missed
    more than that link carries until the repair."""
    network.part([world.victim], world.others)
    end = time.monotonic() + PARTITION_S
    for _ in range(round(BACKLOG_S * NARROW_BYTES_PER_S / LARGE_BYTES / 2)):
        publish_large(world)
    time.sleep(max(0, end - time.monotonic()))
    with drill_wires.narrowed(world.victim, world.others, NARROW_BYTES_PER_S):
        network.heal()
        yield


# Its disk

def syncs_are(state):
    @prepared_by(faulty_volumes)
    def fault(world):
        (world.victim.faults / state).touch()
        yield
        (world.victim.faults / state).unlink()
        if state == "failing":
            restart_exited(world.victim)
    return fault


def pausing(node, rest_s):
    def pause():
        (node.faults / "hung").touch()
        time.sleep(PAUSE_S)
        (node.faults / "hung").unlink()
    return repeating(pause, rest_s)


@prepared_by(faulty_volumes)
def pausing_disk(world):
    with pausing(world.victim, 5):
        yield


def full_disk(world):
    """The volume shrinks first, so that the filler needs little memory. Large
    events then use up the room that the node's files still have."""
    volume = world.victim.volume
    used_mb = shutil.disk_usage(volume).used >> 20
    network.run("mount", "-o", f"remount,size={used_mb + 2}m", str(volume))
    with contextlib.suppress(OSError):
        (volume / "filler").write_bytes(bytes(4 << 20))
    tap.equal(shutil.disk_usage(volume).free, 0, "the free space")
    with repeating(
            lambda: world.others[0].post("/burst/large", "x" * LARGE_BYTES), 1):
        yield
    network.run("mount", "-o", f"remount,size={VOLUME_MB}m", str(volume))


def removed_directory(world):
    identity = world.victim.identity()
    shutil.rmtree(world.victim.data.rename(world.victim.volume / "removed"))
    yield
    restart_exited(world.victim)
    world.others[0].command("cluster forget", identity)


# All nodes

@prepared_by(faulty_volumes)
def pausing_disks(world):
    """The periods differ, so the pauses overlap in changing ways."""
    with (pausing(world.victim, 5), pausing(world.others[0], 8),
          pausing(world.others[1], 21)):
        yield


@prepared_by(faulty_volumes)
def shared_slowdown(world):
    """One disk recovers before the others."""
    for node in world.cluster:
        (node.faults / "slow").touch()
    yield
    world.all_alike_until = time.monotonic()
    (world.others[0].faults / "slow").unlink()
    time.sleep(HEAD_START_S)
    for node in world.victim, world.others[1]:
        (node.faults / "slow").unlink()


@prepared_by(own_clocks)
def clock_step(world):
    """A time server is ahead by twice the retention, and is then corrected."""
    for node in world.cluster:
        node.clock.set(2 * DAY_S)
    yield
    for node in world.cluster:
        node.clock.set(0)


# Backends

def down(name):
    def fault(world):
        world.backends[name].down()
        yield
        world.backends[name].up()
    return fault


def _responding(name, change):
    def fault(world):
        backend = world.backends[name]
        usual = backend.answer
        backend.answer = lambda request: change(usual, request)
        yield
        backend.answer = usual
    return fault


def slow(name, seconds):
    def respond(usual, request):
        time.sleep(seconds)
        return usual(request)
    return _responding(name, respond)


def failing(name):
    return _responding(name, lambda *_: (503, b""))


# The engine

def engine_down(world):
    world.engine.kill(0)
    yield
    world.engine.start()


@prepared_by(relayed_engine)
def engine_slow(world):
    world.relay.delay_s[DOWN] = SLOW_ENGINE_S
    yield
    world.relay.delay_s[DOWN] = 0


def engine_failing(world):
    """The server rejects the nodes' password."""
    def require(login):
        world.engine.login = login
        world.engine.reload()

    require(LOGIN | {"pass": "changed"})
    yield
    require(LOGIN)


# Nothing. These are plain functions, which end when the work is done.

def rolling_restart(world):
    for node in world.victim, *world.others:
        world.disturbed.append(time.monotonic())
        world.restarting = node
        node.stop()
        time.sleep(RESTART_S)
        world.has_returned = True
        node.start()
        world.cluster.await_links()
        world.users.await_served()


def reload(world):
    for node in world.cluster:
        node.namespaces += 'namespace "added" { }\n'
        node.reload()


def backup(world):
    weir("log", "backup", world.victim.data, directory() / "backup")


def rewritten_secrets(world):
    """A configuration tool writes each file again with the same content, and
    corrects the permissions of the data."""
    files = [world.cluster.secret]
    for node in world.cluster:
        files += [node.path / name
                  for name in ("dev/issuer.pub", "cert.pem", "key.pem")]
        network.run("chmod", "-R", "go-rwx", str(node.data))
    for file in files:
        copy = file.with_name("copy")
        shutil.copy(file, copy)
        copy.chmod(0o400)
        copy.rename(file)


def burst_of_load(world):
    world.victim.command("bench publish", "--channel", "/burst/c",
                         "--publishers", 100, "--subscribed", "--warmup", 0,
                         "--seconds", 5)
