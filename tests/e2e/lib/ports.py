# SPDX-License-Identifier: Apache-2.0
"""Ports that stay a test's own while its nodes come and go."""
import random
import socket

TRIES = 1000
# A DNS label has at most 63 bytes, so this name fails without any query.
UNRESOLVABLE_HOST = "x" * 64 + ".invalid"

_claims = []  # sockets of this process, for its life


def claimed(port):
    """Whether no other test has this port, and none will: its node may be away
    for a while. Who has it listens at the one behind it, which any language's
    sockets can do, and which ends with the process."""
    claim = socket.socket()
    try:
        claim.bind(("127.0.0.1", port + 1))
        claim.listen()
    except OSError:
        claim.close()
        return False
    _claims.append(claim)
    return True


def free_port(host="127.0.0.1"):
    """For TCP and UDP, and none that the system gives to whoever asks for any,
    a client that waits for its node among them: a node that was away finds it
    free."""
    with open("/proc/sys/net/ipv4/ip_local_port_range") as ports:
        end = int(ports.read().split()[0])
    first = max(end - 16384, 1024)
    for _ in range(TRIES):
        port = first + 2 * random.randrange((end - first) // 2)
        try:
            with socket.socket() as tcp, \
                    socket.socket(type=socket.SOCK_DGRAM) as udp:
                tcp.bind((host, port))
                udp.bind((host, port))
        except OSError:
            continue
        if claimed(port):
            return port
    raise RuntimeError(f"no free port among {TRIES} from {first} to {end}")


def closed_port():
    """A loopback port that refuses connections. This process keeps it bound,
    for TCP and UDP, so no other program can listen on it."""
    port = free_port()
    for kind in socket.SOCK_STREAM, socket.SOCK_DGRAM:
        holder = socket.socket(type=kind)
        holder.bind(("127.0.0.1", port))
        _claims.append(holder)
    return port


def closed_url(scheme="http"):
    return f"{scheme}://127.0.0.1:{closed_port()}"
