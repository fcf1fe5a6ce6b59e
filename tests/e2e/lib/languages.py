# SPDX-License-Identifier: Apache-2.0
"""A scratch directory for programs in Go, Java, PHP and Ruby. It uses the
tools on PATH, holds their caches except Go's, and downloads nothing."""
import contextlib
import json
import os
import shutil
import subprocess

from lib import tap, toolchains
from lib.document import TOP, Example, examples
from lib.options import need
from lib.output import Output
from lib.place import Place
from lib.tap import Skip, equal
from lib.timeouts import HANG_S

EXAMPLES = {example.name: example for example in examples(
    "doc/reference/languages.md",
    "curl weir.go Weir.java weir.php weir.rb generate main.go")}
JAVA = ("java -XX:-UsePerfData -XX:+UseSerialGC -XX:TieredStopAtLevel=1 "
        '-Djava.io.tmpdir="$TMPDIR"')
# contrib/setup compiles the standard library there, which takes half a minute.
GO_CACHE = TOP / "b/tools/go-cache"
GSON = "/usr/share/java/gson.jar"
# The manual's file, its driver, their tools, and the command that runs them.
LANGUAGES = {
    "go": ("weir.go", "driver.go", ["go"],
           "mkdir weir; mv weir.go weir; go mod init example 2>/dev/null; "
           "go build; exec ./example"),
    "java": ("Weir.java", "Driver.java", ["javac", GSON],
             f"{JAVA} -m jdk.compiler/com.sun.tools.javac.Main -cp {GSON} "
             f"*.java; exec {JAVA} -cp {GSON}:. Driver"),
    "php": ("weir.php", "driver.php", ["php"], "exec php driver.php"),
    "ruby": ("weir.rb", "driver.rb", ["ruby"], "exec ruby driver.rb"),
}


class Workspace(Place):
    """`program` is a file of tests/e2e/languages. The case is skipped unless
    all `tools` exist, which are commands or absolute paths."""

    def __init__(self, node, program, tools):
        need("languages")
        toolchains.need(*tools)
        for tool in tools:
            if not (shutil.which(tool) or os.path.exists(tool)):
                raise Skip(f"{tool} is missing: run contrib/setup --languages")
        super().__init__(node)
        (self.path / "weir").unlink()  # a Go package takes this name
        home = self.path / "home"
        home.mkdir()
        self.environment = {
            **{name: value for name, value in self.environment.items()
               if name == "PATH" or name.startswith("WEIR_")},
            "HOME": str(home), "TMPDIR": str(home), "GOPROXY": "off",
            "GOFLAGS": "-buildvcs=false", "GOCACHE": str(GO_CACHE)}
        shutil.copy(TOP / "tests/e2e/languages" / program, self.path)

    def shell(self, command):
        return self.run(Example("sh", command, command))


class Driver:
    """A program that responds to each line of JSON with another. It runs until
    the test ends."""

    def __init__(self, place, command):
        stack = contextlib.ExitStack()
        tap.AT_END.insert(0, stack.close)  # before its directory is removed
        self.process = stack.enter_context(place.start(
            "sh", "-ec", command, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            encoding="utf-8"))
        self.out = Output(self.process.stdout)

    def __call__(self, call, **arguments):
        before = len(self.out.text)
        print(json.dumps({"call": call, **arguments}), file=self.process.stdin,
              flush=True)
        tap.wait_until(lambda: self.out.text[before:].endswith("\n")
                       or self.process.poll() is not None, call, HANG_S)
        equal(self.process.poll(), None, "the driver's exit status")
        return json.loads(self.out.text[before:])


def start_driver(language, node, **environment):
    """The driver of one of the manual's files."""
    example, program, tools, command = LANGUAGES[language]
    place = Workspace(node, program, tools)
    place.environment |= environment
    place.save(EXAMPLES[example])
    return Driver(place, command)
