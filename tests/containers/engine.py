# SPDX-License-Identifier: Apache-2.0
"""Runs a TAP test beside a private Docker engine or Kubernetes cluster.

    import engine  # first, because it makes tests/e2e/lib importable
    from lib import tap

    engine.enter("docker")  # or "kubernetes"; it has the image weir:new
    engine.add_old_image()  # weir:old
    engine.sh("docker run weir:old --version")

The test runs in a build directory, like those in tests/e2e. WEIR_TEST_OLD names
a directory with the source and the built program of an earlier release. By
default that is b/COMMIT, where .ci/run builds the latest release. For Docker,
WEIR_TEST_IMAGE may name an archive of `make image` to use as weir:new."""
import functools
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "e2e"))

from lib import tap  # noqa: E402
from lib.document import TOP  # noqa: E402
from lib.node import PROGRAM, directory  # noqa: E402
from lib.timeouts import HANG_S  # noqa: E402

INSIDE = "WEIR_TEST_ENGINE"
LACKS = 77  # the status of with-docker and with-kubernetes
LOAD = {"docker": ["docker", "load", "--input"],
        "kubernetes": ["ctr", "-n", "k8s.io", "images", "import"]}


def run(*words, check=True, **options):
    """The finished process. The options are those of subprocess.run()."""
    done = subprocess.run(list(map(str, words)), text=True, capture_output=True,
                          timeout=HANG_S, check=False, **options)
    tap.true(done.returncode == 0 or not check,
             f"{' '.join(done.args)}\nended with status {done.returncode}:\n"
             f"{done.stdout[-2000:]}{done.stderr[-2000:]}")
    return done


def sh(text, **options):
    """The standard output of shell commands that must succeed."""
    return run("bash", "-euo", "pipefail", "-c", text, **options).stdout


def enter(kind, archive=None):
    """Starts the test again beside the engine, and returns only there. The
    engine has the images of `archive`, or else this build as weir:new."""
    if os.environ.get(INSIDE):
        if kind == "docker":
            loaded = run(*LOAD[kind], os.environ["WEIR_TEST_IMAGE"]).stdout
            run("docker", "tag", loaded.split()[-1], "weir:new")
        return
    if os.geteuid() != 0:
        raise tap.Skip("only root can start a container engine")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    archive = archive or os.environ.get("WEIR_TEST_IMAGE")
    with tempfile.TemporaryDirectory(prefix="weir-image-") as scratch:
        if not archive:
            archive = f"{scratch}/image.tar"
            run(HERE / "image", archive, "new", PROGRAM)
        sys.exit(_run_inside(kind, os.path.abspath(archive),
                             pathlib.Path(scratch)))


def _run_inside(kind, archive, scratch):
    words = [HERE / f"with-{kind}", *[archive] * (kind == "kubernetes"),
             sys.executable, *sys.orig_argv[1:]]
    errors = scratch / "errors"
    with errors.open("w") as file, subprocess.Popen(
            words, stderr=file, env=os.environ | {
                INSIDE: kind, "WEIR_TEST_IMAGE": archive}) as process:
        try:
            status = process.wait()
        finally:
            process.terminate()
    if status == LACKS:
        raise tap.Skip(errors.read_text().splitlines()[-1])
    sys.stderr.write(errors.read_text())
    return status


def old_release():
    """The directory with the earlier release's source and program."""
    if "WEIR_TEST_OLD" in os.environ:
        return pathlib.Path(os.environ["WEIR_TEST_OLD"]).resolve()
    sections = TOP / ".ci/sections"
    if sections.exists():
        commit = re.search(r"latest_release=(\w+)", sections.read_text())[1]
        if (TOP / "b" / commit / "weir").exists():
            return TOP / "b" / commit
    raise tap.Skip("no earlier release is built: set WEIR_TEST_OLD")


@functools.cache
def add_old_image():
    """Gives the engine the image weir:old, of old_release()."""
    source, archive = old_release(), directory() / "image.tar"
    run(HERE / "image", archive, "old", source / "weir", source)
    run(*LOAD[os.environ[INSIDE]], archive)
    archive.unlink()
