# SPDX-License-Identifier: Apache-2.0
"""Runs the manual's examples in a scratch directory, as they are written
except for their ports and /tmp/weir, and opens their pages in a browser."""
import contextlib
import json
import os
import re
import signal
import subprocess
import urllib.request

from lib.browsers import engine, need_browser
from lib.document import TOP, Example, shows
from lib.node import PROGRAM, directory
from lib.output import Output
from lib.packages import CLIENTS, node_modules
from lib.ports import free_port
from lib.tap import equal, true, wait_until
from lib.timeouts import HANG_S, RESPONSE_S

RUNNERS = {"sh": ("sh", "-eu"), "python": ("python3",), "js": ("node",)}
PORT = re.compile(r"(127\.0\.0\.1:|\.listen\()(\d+)")


class Place:
    """Where programs find weir, weir.js and the packages of npm; `node` is the
    one that they talk to, unless they start their own."""

    def __init__(self, node=None):
        self.path = directory()
        self.processes = {}  # of running(), by the name of the example
        self.data = node.path if node else self.path / "data"
        self.ports = {"0": 0}
        self.environment = {
            **os.environ, "TMPDIR": str(self.path), "WEIR_DOC": str(TOP),
            "npm_config_update_notifier": "false", "npm_config_offline": "true",
            "PATH": f"{self.path}:{os.environ['PATH']}"}
        (self.path / "weir").symlink_to(PROGRAM)
        if node:
            self.ports |= {"8080": node.port, "8443": node.tls_port}
            self.environment |= {
                "WEIR_URL": f"http://127.0.0.1:{node.port}",
                "WEIR_ADMIN_URL": node.admin_url or "",
                "WEIR_API_KEY": node.key(),
                "NODE_EXTRA_CA_CERTS": str(node.path / "dev/ca.pem")}

    def find_packages(self):
        """The directory that holds them."""
        self.environment["clients"] = str(node_modules().parent)
        return node_modules()

    def add_packages(self):
        (self.path / "node_modules").symlink_to(self.find_packages())

    def port(self, written):
        if written not in self.ports:
            self.ports[written] = free_port()
        return self.ports[written]

    def local(self, text):
        text = PORT.sub(lambda m: m[1] + str(self.port(m[2])), text)
        return text.replace("/tmp/weir", str(self.data))

    def write(self, name, text):
        file = self.path / name
        file.write_text(self.local(text))
        return file

    def save(self, example):
        return self.write(example.name, example.text)

    @contextlib.contextmanager
    def start(self, *words, **options):
        """A process, which ends with all that it started."""
        process = subprocess.Popen(words, cwd=self.path, text=True,
                                   env=self.environment, start_new_session=True,
                                   **options)
        try:
            yield process
        finally:
            process.terminate()
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(2 * RESPONSE_S)
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()

    def command(self, example):
        if example.language == "sh":
            return *RUNNERS["sh"], "-c", self.local(example.text)
        return *RUNNERS[example.language], self.save(example)

    def run(self, example):
        """Its standard output, once it has succeeded."""
        with self.start(*self.command(example), stdout=subprocess.PIPE,
                        stderr=subprocess.PIPE) as process:
            out, errors = process.communicate(timeout=HANG_S)
        about = f"{example.name} prints\n{out}{errors}"
        equal(process.returncode, 0, about + "and its status")
        if example.output is not None:
            true(shows(self.local(example.output), out),
                 f"{about}but the manual shows\n{example.output}")
        return out

    @contextlib.contextmanager
    def running(self, example, *more):
        """The output of a command that does not end by itself."""
        line = self.local(" ".join(["exec", example.text.strip(), *more]))
        with self.start("sh", "-c", line, stdout=subprocess.PIPE) as process:
            self.processes[example.name] = process
            out = Output(process.stdout)
            if example.output is not None:
                self.await_output(out, example.output)
            yield out

    def await_output(self, out, shown):
        wait_until(lambda: shows(self.local(shown), out.text),
                   f"the output {shown}", HANG_S)

    def serving(self, example):
        """A development node. Its default ports may be in use here."""
        return self.running(
            Example("sh", example.name, example.text,
                    example.output or "weir ready ..."),
            "--listen 127.0.0.1:8080 --tls-listen 127.0.0.1:8443 2>/dev/null")

    @contextlib.contextmanager
    def browsing(self, url):
        need_browser()
        with self.start("node", CLIENTS / "look.js", self.local(url), engine(),
                        stdin=subprocess.PIPE,
                        stdout=subprocess.PIPE) as process:
            yield Page(process)

    def await_server(self, url):
        def responds():
            with contextlib.suppress(OSError):
                return urllib.request.urlopen(self.local(url)).status == 200

        wait_until(responds, url, HANG_S)


class Page:
    """A page in a browser."""

    def __init__(self, process):
        self.process = process
        self.out = Output(process.stdout)

    def printed(self, kind):
        values = map(json.loads, self.out.text.splitlines())
        return [value for value in values if isinstance(value, kind)]

    def texts(self):
        """Each text that it has shown, as words."""
        return [text.split() for text in self.printed(str)]

    def see(self, text):
        self.wait(lambda: self.texts()[-1:] == [text.split()],
                  f"a page that shows {text!r}")

    def wait(self, condition, about):
        def holds():
            equal(self.process.poll(), None, "the status of look.js")
            return condition()

        try:
            return wait_until(holds, about, HANG_S)
        except AssertionError as error:
            error.add_note(f"Its last texts: {self.printed(str)[-3:]}")
            raise

    def send(self, text):
        print(text, file=self.process.stdin, flush=True)

    def evaluate(self, script):
        count = len(self.printed(list))
        self.send("!" + " ".join(script.split()))
        return self.wait(lambda: self.printed(list)[count:], script)[0][0]

    def reload(self):
        self.leave("location.reload()")

    def visit(self, url):
        self.leave(f"location.assign({json.dumps(url)})")

    def leave(self, script):
        """Returns when the next document has loaded. The text of this one is
        frozen first, so any later text belongs to the next."""
        self.evaluate("""void Object.defineProperty(document.body, 'innerText',
            {value: '(leaving)'})""")
        self.see("(leaving)")
        self.send(f"!setTimeout(() => {script}, 0)")
        self.wait(lambda: self.texts()[-1] != ["(leaving)"], script)
        self.evaluate("""document.readyState === 'complete' || new Promise(
            (resolve) => addEventListener('load', () => resolve(true)))""")
