# SPDX-License-Identifier: Apache-2.0
"""A backend that streams a language model's answer into answer.html.
doc/build/answers.md says how to run it."""
import base64
import hmac
import json
import os
import threading
import time
import uuid
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import weir

ADDRESS = "127.0.0.1:8000"
QUESTION_BYTES_MAX = 4096
USER = "guest"  # a real backend takes the user from its login session
FILES = {"/": ("answer.html", "text/html"),
         "/weir.js": ("weir.js", "text/javascript")}


def model(question: str) -> Iterator[str]:
    """A stand-in for a language model: yields the answer piece by piece."""
    yield f"You asked: {question}"
    for number in range(1, 101):
        time.sleep(0.1)
        yield f" {number}"


def stream_answer(channel: str, question: str) -> None:
    # The client retries with idempotency keys, so a node that restarts neither
    # loses nor repeats a piece.
    with weir.Client(os.environ["WEIR_URL"],
                     os.environ["WEIR_API_KEY"]) as client:
        for piece in model(question):
            client.publish(channel, piece, tries=20)
        # Not in a `finally`: half an answer must not look finished.
        client.publish(channel, end=True, tries=20)


def token_for(user: str) -> str:
    """A JWT with which the page can read this user's answers."""
    def encode(data: bytes) -> str:
        return base64.urlsafe_b64encode(data).decode().rstrip("=")

    claims = {"iss": "app", "sub": user, "exp": int(time.time()) + 600}
    signed = ".".join(encode(json.dumps(part).encode())
                      for part in ({"alg": "HS256"}, claims))
    secret = Path("jwt.secret").read_bytes().strip()
    return f"{signed}.{encode(hmac.digest(secret, signed.encode(), 'sha256'))}"


class Handler(BaseHTTPRequestHandler):
    def respond(self, body: str, content_type: str = "text/plain") -> None:
        self.send_response(200)
        self.send_header("Content-Type", f"{content_type}; charset=utf-8")
        self.end_headers()
        self.wfile.write(body.encode())

    def do_GET(self) -> None:
        if self.path == "/token":
            self.respond(token_for(USER))
        elif self.path in FILES:
            name, content_type = FILES[self.path]
            self.respond(Path(name).read_text("utf-8"), content_type)
        else:
            self.send_error(404)

    def do_POST(self) -> None:
        """Starts an answer, and responds with its channel."""
        length = self.headers.get("Content-Length", "")
        if self.path != "/ask":
            self.send_error(404)
        elif not length.isdecimal() or int(length) > QUESTION_BYTES_MAX:
            self.send_error(400, f"Send up to {QUESTION_BYTES_MAX} bytes")
        else:
            question = self.rfile.read(int(length)).decode(errors="replace")
            channel = f"/answers/{weir.channel_segment(USER)}/{uuid.uuid4()}"
            # The answer continues when the page reloads or closes.
            threading.Thread(target=stream_answer, args=(channel, question),
                             daemon=True).start()
            self.respond(channel)


def main() -> None:
    host, port = ADDRESS.split(":")
    with ThreadingHTTPServer((host, int(port)), Handler) as server:
        print(f"Open http://{ADDRESS}/", flush=True)
        server.serve_forever()


if __name__ == "__main__":
    main()
