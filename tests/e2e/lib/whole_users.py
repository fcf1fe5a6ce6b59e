# SPDX-License-Identifier: Apache-2.0
"""Ordinary users of a deployment, with real clients. They know only its URLs
and credentials, so they can run against any deployment.

Each kind of user reads a flow of events that are numbered from 0. A publisher
repeats an event until it is acknowledged. A reader has therefore missed nothing
as long as the first number that it lacks keeps rising.

    application = Application(an address that the nodes can reach)
    ... deploy weir with application.configure(the text of weir.conf) ...
    users = Users(Access(...), application)
    users.await_served("steady traffic"), and again after each fault
    outcome.record(users, moves_max), for the cases of Outcome.add_cases()"""
import contextlib
import dataclasses
import functools
import http.client
import json
import re
import ssl
import subprocess
import time
import urllib.parse

from lib import tap, toolchains
from lib.auth import hs256, private_file
from lib.backend import E2E, RAW, Backend
from lib.browsers import need_browser
from lib.document import TOP
from lib.node import PROGRAM
from lib.output import Output
from lib.packages import AIOHTTP, npm_environment, of_pip
from lib.timeouts import HANG_S, SETTLE_S

# For each kind of user: its flow, and how many clients it has.
KINDS = {
    "aws-amplify": ("rooms", 6),
    "weir.js": ("feed", 1),
    "the phone": ("feed", 1),
    "the page": ("feed", 1),
    "the SSE library": ("feed", 1),
    "the Python client": ("feed", 1),
    "weir sub": ("feed", 1),
    "the slow readers": ("scores", 300),
    "the Yjs editor": ("document", 2),
    "the backend's pool": ("feed", 1),
    "the streamed answer": ("answers", 1),
    "the webhook": ("feed", 1),
}
FEED = "/default/shared/feed"
# After a failed attempt, aws-amplify waits for a minute.
RETURN_S = 60 + SETTLE_S
PAGE = f"""<!doctype html>
<script type="module" src="/event/stream.js"></script>
<weir-stream src="/event/stream?channel={FEED}&all=true" renew="/renew">
</weir-stream>"""


@dataclasses.dataclass
class Access:
    url: str         # of weir, with https or http
    app_url: str     # the Application's own url, or that of a proxy before it
    ca_file: str     # verifies both; "" without TLS
    key: str         # the backend's API key
    public_key: str  # an API key that can only read, below /default
    jwt_secret: str
    rooms: int = 200  # the channels of each tab of aws-amplify


@dataclasses.dataclass
class Progress:
    """The state of one client."""
    next: int = 0   # the first number that it lacks
    moves: int = 0  # the connections that it had to open after its first
    problems: list = dataclasses.field(default_factory=list)


def progress_of(texts, moves=0, problems=()):
    numbers = {int(number) for text in texts
               for number in re.findall(r"<p>(\d+)", text)}
    return Progress(min(set(range(len(numbers) + 1)) - numbers), moves,
                    list(problems))


class Application(Backend):
    """Serves the page and its renewal route, and receives the webhook."""

    def __init__(self, host):
        super().__init__(self.respond, host)
        self.address = f"{host}:{self.port}"
        self.access = self.secret_file = None

    def serve(self, access):
        self.access, self.secret_file = access, private_file(access.jwt_secret)

    def respond(self, request):
        if request.path == "/hook":
            return self.take(request)
        if request.path == "/renew":
            token = hs256(self.secret_file, iss="app", sub="pat")
            secure = "; Secure" * self.access.app_url.startswith("https:")
            return 200, b"", ("set-cookie", f"weir_token={token}{secure}")
        if request.path == "/":
            return 200, PAGE.encode(), ("content-type", "text/html")
        if (request.path.startswith("/event/stream")
                and self.access.app_url == self.url):
            return self.relay(request)
        return 404, b"Not found"

    def relay(self, request):
        """Without a proxy, the application passes the page's stream on."""
        url = urllib.parse.urlsplit(self.access.url)
        if url.scheme == "https":
            weir = http.client.HTTPSConnection(
                url.netloc,
                context=ssl.create_default_context(cafile=self.access.ca_file))
        else:
            weir = http.client.HTTPConnection(url.netloc)
        with contextlib.closing(weir), contextlib.suppress(
                http.client.HTTPException):
            weir.request("GET", request.path, headers={
                name: value for name, value in request.headers.items()
                if name.lower() != "host"})
            response = weir.getresponse()
            request.send_response_only(response.status)
            for name, value in response.getheaders():
                if name.lower() not in ("connection", "transfer-encoding"):
                    request.send_header(name, value)
            request.send_header("connection", "close")
            request.end_headers()
            while part := response.read1():
                request.wfile.write(part)
        return RAW

    def configure(self, text):
        """Adds what the guides say for pages, documents and webhooks to the
        text of a weir.conf from `weir init --jwt app`. No limit is raised."""
        guide = (TOP / "doc/build/documents.md").read_text()
        documents = re.findall(r"(?m)^\+( +(?:keep|presence|user_limit).*\n)",
                               guide)
        text = text.replace("# publish =", "publish =")
        text = text.replace('"/default/shared/*"',
                            '"/default/shared/*", "/docs/*"')
        text = text.replace('issuer = "app"',
                            'issuer = "app"; cookie = "weir_token"')
        return (f'{text}\nnamespace "docs" {{\n{"".join(documents)}}}\n'
                f'sink "hook" {{ channels = ["{FEED}"]\n'
                f'    url = "{self.url}/hook" }}\n')


class Program:
    def __init__(self, words, environment):
        self.process = subprocess.Popen(
            words, env=environment, bufsize=0, stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.output = Output(self.process.stdout)
        self.errors = Output(self.process.stderr)
        tap.AT_END.insert(0, self.stop)

    def stop(self):
        self.process.terminate()
        self.process.wait()
        return ""

    def report(self):
        """Its latest line of JSON, which replaces all earlier ones."""
        lines = self.output.text.rsplit("\n", 2)
        return json.loads(lines[-2]) if len(lines) > 1 else {}

    def problems(self):
        if self.process.poll() is None:
            return []
        return [f"it ended with status {self.process.returncode}: "
                f"{self.errors.text[-800:]}"]


class Users:
    """Starts all users, and returns when their traffic has begun."""

    def __init__(self, access, application):
        self.application, self.rooms = application, access.rooms
        application.serve(access)
        toolchains.need("python3")
        self.environment = npm_environment() | {
            "PYTHONPATH": str(of_pip(AIOHTTP).find()),
            "WEIR_API_KEY": access.key, "no_proxy": "*",
            "ACCESS": json.dumps(dataclasses.asdict(access))}
        if access.ca_file:
            self.environment |= dict.fromkeys(
                ("NODE_EXTRA_CA_CERTS", "WEIR_CA", "SSL_CERT_FILE"),
                access.ca_file)
        self.absences = {}  # for each kind that stayed away: when, and how far
        self.skipped = {}
        self.backend = self.javascript("backend")
        self.programs = {kind: [self.backend] for kind in (
            "the backend's pool", "the streamed answer")}
        self.await_ready([self.backend])
        self.start_readers(access)
        self.await_ready(self.programs["aws-amplify"])
        self.start_python("the slow readers")  # after the others' busy start
        self.backend.process.stdin.write(b"start\n")

    def javascript(self, role):
        return Program(["node", "--no-warnings", E2E / "clients/whole_users.js",
                        role], self.environment)

    def start_python(self, kind):
        self.programs[kind] = [Program(
            ["python3", "-B", E2E / "clients/whole_readers.py", kind,
             str(KINDS[kind][1])], self.environment)]

    def start_readers(self, access):
        others = self.javascript("readers")
        self.programs |= {kind: [others] for kind in (
            "weir.js", "the phone", "the SSE library", "the Yjs editor")}
        self.programs["aws-amplify"] = [
            self.javascript("tab") for _ in range(KINDS["aws-amplify"][1])]
        self.start_python("the Python client")
        self.command = Program(
            [PROGRAM, "sub", "--raw", "--all", access.url, FEED],
            self.environment)
        try:
            need_browser()
            self.programs["the page"] = [self.javascript("page")]
        except tap.Skip as why:
            self.skipped["the page"] = why

    @staticmethod
    def await_ready(programs):
        """A program with problems fails the case of its users later."""
        tap.wait_until(lambda: all(it.report().get("ready") or it.problems()
                                   for it in programs),
                       "the programs are ready", HANG_S)

    def clients(self, kind):
        """The Progress of each client of this kind."""
        if kind == "the webhook":
            return [progress_of(self.application.events())]
        if kind == "weir sub":
            return [progress_of(
                [self.command.output.text],
                self.command.errors.text.count("subscribed to") - 1,
                self.command.problems())]
        found = []
        for program in self.programs[kind]:
            found += [Progress(**client) for client
                      in program.report().get("clients", {}).get(kind, [])]
            found += [Progress(problems=[it]) for it in program.problems()]
        return found + [Progress()] * (KINDS[kind][1] - len(found))

    def sent(self):
        """For each flow, how many events its publisher has begun to send."""
        return {flow: count
                for program in (self.backend, *self.programs["the Yjs editor"])
                for flow, count in program.report().get("sent", {}).items()}

    def await_expiry(self):
        """Waits until the first token of every tab has expired."""
        tap.until(lambda: all(tab.report().get("expired") or tab.problems()
                              for tab in self.programs["aws-amplify"]),
                  "the expiry of the tabs' token")

    def await_served(self, phase):
        """Waits until every client has all events so far and later ones, in
        every room. A kind that stays away is recorded and then ignored."""
        time.sleep(0.5)  # for a report from after the call
        sent = self.sent()
        self.backend.process.stdin.write(b"rooms\n")
        goals = {flow: sent.get(flow, 0) + {"rooms": self.rooms}.get(flow, 1)
                 for flow, _ in KINDS.values()}
        waiting = set(KINDS) - set(self.absences) - set(self.skipped)
        begin, last = time.monotonic(), set()
        while waiting and time.monotonic() < begin + RETURN_S:
            time.sleep(0.25)
            last, waiting = waiting, {
                kind for kind in waiting
                if any(client.next < goals[KINDS[kind][0]]
                       for client in self.clients(kind))
                and not any(client.problems for client in self.clients(kind))}
        for kind in waiting:
            goal = goals[KINDS[kind][0]]
            behind = [it.next for it in self.clients(kind) if it.next < goal]
            self.absences[kind] = (
                f"{RETURN_S} s after {phase}, {len(behind)} clients lack "
                f"events below {goal}, beginning with {sorted(set(behind))}")
        tap.say(f"{phase}: {time.monotonic() - begin:.0f} s, the last to be "
                f"served: {', '.join(sorted(last))}")

    def stop(self):
        """Ends the traffic before the test does, for the cases that follow."""
        for program in {self.command}.union(*self.programs.values()):
            program.stop()

    def verdicts(self, moves_max):
        """For each kind that ran, the list of what went wrong."""
        found = {}
        for kind in (kind for kind in KINDS if kind not in self.skipped):
            clients = self.clients(kind)
            moves = max(client.moves for client in clients)
            tap.say(f"{kind}: {min(it.next for it in clients)} events, "
                    f"at most {moves} moves")
            found[kind] = sorted({problem for client in clients
                                  for problem in client.problems})[:5]
            if kind in self.absences:
                found[kind].append(self.absences[kind])
            if moves > moves_max:
                found[kind].append(f"{moves} moves, of {moves_max} at most")
        return found


class Outcome:
    """One case runs the scenario, and a later one reports each kind of user."""

    def __init__(self):
        self.skipped = self.verdicts = None

    def record(self, users, moves_max):
        self.skipped, self.verdicts = users.skipped, users.verdicts(moves_max)

    def need(self):
        tap.true(self.verdicts, "the scenario has run")

    def check(self, kind):
        self.need()
        if kind in self.skipped:
            raise self.skipped[kind]
        tap.true(not self.verdicts[kind], "\n".join(self.verdicts[kind]))

    def add_cases(self, where):
        for kind in KINDS:
            add_case(f"{where}, every event reaches {kind}",
                     functools.partial(self.check, kind))


def add_case(sentence, function):
    def case():
        function()

    case.__name__ = sentence.replace(" ", "_")
    tap.case(case)
