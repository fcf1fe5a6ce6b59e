# SPDX-License-Identifier: Apache-2.0
"""The directory in which a reader follows a page of the manual: files are
saved and edited as the page says, and its programs run until the case ends."""
import collections
import contextlib
import json
import re
import urllib.error
import urllib.request

from lib import tap
from lib.browsers import engine
from lib.document import Example
from lib.packages import CLIENTS
from lib.place import Place
from lib.tap import equal, wait_until
from lib.timeouts import HANG_S

SITE = "http://127.0.0.1:8000/"

# Stands in for npm, with the packages that the tests have pinned. A program
# finds only those that its page has installed. `pack --silent` just names the
# directory, which `install` copies.
NPM = """#!/bin/sh -eu
test "$1" != pack || exec echo "$3"
test "$1" = install
shift
mkdir -p node_modules
for word; do
    case $word in
    /*) cp -R "$word" node_modules/weir-client ;;
    *)
        link=node_modules/${word%@*}
        mkdir -p "${link%/*}"
        ln -s "$(realpath -e "$clients/$link")" "${link%/*}"
        ;;
    esac
done
"""

# Stands in for a bundler. It writes NAME.js for each NAME.jsx or NAME.tsx, and
# the result needs the global React.
COMPILE_JSX = """
const fs = require('fs');
const {transformSync} = require(`${process.env.clients}/node_modules/esbuild`);

for (const name of fs.readdirSync('.').filter((it) => /[.][jt]sx$/.test(it))) {
    const source = fs.readFileSync(name, 'utf8').replaceAll(".jsx'", ".js'");

    fs.writeFileSync(`%s/${name.slice(0, -3)}js`,
        transformSync(source, {loader: name.slice(-3)}).code);
}
"""

# Breaks the connection of client.js, which then gets no token before
# goOnline(). wake() makes the client send on its socket, which reveals it.
GO_OFFLINE = """(async () => {
    const {weir} = await import('./client.js');
    const online = new Promise((resolve) => window.goOnline = resolve);
    const {fetch} = window;
    const {send} = WebSocket.prototype;

    window.fetch = (...request) => online.then(() => fetch(...request));
    WebSocket.prototype.send = function () { this.close(); };
    await new Promise((resolve) => { weir.watchState(resolve); weir.wake(); });
    WebSocket.prototype.send = send;
})()"""

_browsers = contextlib.ExitStack()
_idle_pages = collections.defaultdict(list)  # by engine
tap.AT_END.insert(0, lambda: _browsers.close() or "")


@contextlib.contextmanager
def borrowed_page(url):
    """A browser is slow to start, so a case that succeeds passes it on."""
    idle = _idle_pages[engine()]
    if idle:
        page = idle.pop()
    else:
        page = _browsers.enter_context(Project().browsing("about:blank"))
        page.see("")  # it reads commands now
    page.visit(url)
    yield page
    page.visit("about:blank")
    idle.append(page)


def bundle_react(place, directory="."):
    """Writes react_globals.js, which gives a page React's globals."""
    place.run(Example("sh", "bundle", (
        f'"{place.find_packages()}/.bin/esbuild" --bundle --log-level=error '
        f'"{CLIENTS}/react_globals.js" --outdir={directory}')))


class Project(Place, contextlib.ExitStack):
    def __init__(self, node=None):
        Place.__init__(self, node)
        contextlib.ExitStack.__init__(self)
        self.packages = self.find_packages()
        self.write("npm", NPM).chmod(0o755)

    def sh(self, text):
        return self.run(Example("sh", "sh", text))

    def export(self, example):
        """Keeps the variables that the example sets for later commands."""
        lines = self.sh(example.text + "env | grep ^WEIR_").splitlines()
        self.environment |= dict(line.split("=", 1) for line in lines)

    def append(self, example):
        with open(self.path / example.name, "a") as file:
            file.write(self.local(example.text))

    def patch(self, example):
        """Applies a diff whose old lines occur once in the file."""
        lines = self.local(example.text).splitlines(keepends=True)
        old, new = ("".join(line[1:] for line in lines if line[0] != other)
                    for other in "+-")
        file = self.path / example.name
        text = file.read_text()
        equal(text.count(old), 1, f"the count of {old!r} in {example.name}")
        file.write_text(text.replace(old, new))

    def follow(self, *examples):
        """Installs packages, saves files and applies diffs. A second weir.conf
        that is no diff is added to the first."""
        for example in examples:
            if example.name == "prepare":
                self.run(example)
            elif example.language == "diff":
                self.patch(example)
            elif example.name == "weir.conf":
                self.append(example)
            elif "." in example.name:
                self.save(example)

    @contextlib.contextmanager
    def backend(self, example):
        """Its output, once it serves the site."""
        with self.running(example) as printed:
            self.await_server(SITE)
            yield printed

    def open(self, path):
        return self.enter_context(borrowed_page(self.local(SITE + path)))

    def compile_jsx(self, directory="."):
        self.run(Example("js", "compile.cjs", COMPILE_JSX % directory))

    def react_scripts(self, directory="."):
        """The HTML that lets a page in `directory` import React and weir-client
        without a bundler."""
        folder = self.path / directory
        (folder / "modules").symlink_to(self.path / "node_modules")
        bundle_react(self, directory)
        names = re.findall(r"exports\.([a-zA-Z]+) =", (
            self.packages / "react/cjs/react.development.js").read_text())
        module = "data:text/javascript,export const {%s} = %s"
        imports = {"react": module % (",".join(sorted(set(names))), "React"),
                   "react-dom/client": module % ("createRoot", "ReactDOM"),
                   "weir-client": "./modules/weir-client/weir.js",
                   "weir-client/react": "./modules/weir-client/react.js"}
        return "".join([
            "<script src=react_globals.js></script>",
            "<script type=importmap>", json.dumps({"imports": imports}),
            "</script>"])

    def get(self, path):
        """The node's response to a request with the exported variables."""
        request = urllib.request.Request(
            self.environment["WEIR_URL"] + path,
            headers={"x-api-key": self.environment["WEIR_API_KEY"]})
        try:
            response = urllib.request.urlopen(request, timeout=HANG_S)
        except urllib.error.HTTPError as error:
            response = error
        with response:
            return response.read().decode()

    def await_members(self, channel, count):
        path = f"/event/presence?channel={channel}"
        wait_until(lambda: json.loads(self.get(path)).get("count") == count,
                   f"{count} members of {channel}", HANG_S)

    def await_subscriptions(self, count):
        line = f"\nweir_subscriptions_open {count}\n"
        wait_until(lambda: line in self.get("/metrics"), line.strip(), HANG_S)


@contextlib.contextmanager
def offline(page):
    page.evaluate(GO_OFFLINE)
    yield
    page.evaluate("goOnline()")
