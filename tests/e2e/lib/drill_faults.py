# SPDX-License-Identifier: Apache-2.0
"""The faults of the drill. Each is a generator that takes the World, begins the
fault, yields, and repairs it as an operator would. A fault that needs nodes
with a preloaded library has the attribute `prepare`."""
import contextlib
import resource
import shutil
import signal
import threading
import time

from lib import gate, network, tap
from lib.clock import Clock
from lib.drill_world import LOGIN, SWITCH, VOLUME_MB
from lib.node import directory, weir
from lib.slow_relay import SlowRelay

DAY_S = 86400
RESTART_S = 5
SLOW_SYNC_S = 0.7
SLOW_ENGINE_S = 3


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
    world.relay = SlowRelay(SWITCH, ("127.0.0.1", port))
    for node in world.cluster:
        node.namespaces = node.namespaces.replace(
            f"{SWITCH}:{port}", f"{SWITCH}:{world.relay.port}")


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


def full_disk(world):
    """The volume shrinks first, so that the filler needs little memory. Large
    events then use up the room that the node's files still have."""
    volume = world.victim.volume
    used_mb = shutil.disk_usage(volume).used >> 20
    network.run("mount", "-o", f"remount,size={used_mb + 2}m", str(volume))
    with contextlib.suppress(OSError):
        (volume / "filler").write_bytes(bytes(4 << 20))
    tap.equal(shutil.disk_usage(volume).free, 0, "the free space")
    over = threading.Event()

    def publish():
        while not over.wait(1):
            world.others[0].post("/burst/large", "x" * 200_000)

    threading.Thread(target=publish, daemon=True).start()
    yield
    over.set()
    network.run("mount", "-o", f"remount,size={VOLUME_MB}m", str(volume))


def removed_directory(world):
    identity = world.victim.identity()
    shutil.rmtree(world.victim.data.rename(world.victim.volume / "removed"))
    yield
    restart_exited(world.victim)
    world.others[0].command("cluster forget", identity)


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
    world.relay.delay_s = SLOW_ENGINE_S
    yield
    world.relay.delay_s = 0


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
