# SPDX-License-Identifier: Apache-2.0
"""Mounts in a namespace that ends with the command."""
import os
import shutil

from lib.network import can
from lib.node import directory
from lib.tap import Skip

AS_PROCESS_1 = ("unshare", "--pid", "--fork", "--kill-child", "--mount-proc")


def need_namespaces():
    if os.geteuid() != 0 or not can(*AS_PROCESS_1, "true"):
        raise Skip("only root can make namespaces")


def after_mounts(script):
    """Words that run a command after `script`, in a mount namespace."""
    need_namespaces()
    return ("unshare", "--mount", "sh", "-ec", f'{script}; exec "$@"', "-")


def copy_of_etc():
    """The few files that a node needs, for a mount over /etc."""
    etc = directory()
    for name in "passwd", "group", "ld.so.cache":
        shutil.copy(f"/etc/{name}", etc)
    (etc / "nsswitch.conf").write_text("hosts: files\n")
    return etc
