"""SeaweedFS behind a proxy that injects faults, both on loopback. Exits when its standard input is closed.

Prints JSON lines: its port, the settings for nodes once the bucket exists, and then each fault.
"""

import contextlib
import http.client
import http.server
import importlib
import itertools
import json
import os
import pathlib
import random
import sys
import threading
import time

SETTINGS = json.loads(os.environ["SERVER"])
DIRECTORY = pathlib.Path(SETTINGS["directory"])
RANDOM = random.Random(SETTINGS["seed"])
# The share of requests for segments and timeline records that fail while the server is flaky.
FAULT_RATE = 0.1
FAULTS = {
    "PUT": ["not-stored", "response-lost", "error", "slow"],
    "GET": ["corrupted", "truncated", "error", "slow"],
    "DELETE": ["response-lost", "error"],
}
SEGMENTS, TIMELINES = "/history/", "/timelines/"
CYCLES = {(folder, method): itertools.cycle(faults) for folder in (SEGMENTS, TIMELINES) for method, faults in FAULTS.items()}

sys.path.insert(0, SETTINGS["scripts"])
bench_s3 = importlib.import_module("bench_s3")


def report(**fields: object) -> None:
    os.write(1, f"{json.dumps(fields)}\n".encode())


def free_port() -> int:
    while True:
        port = random.randrange(5_000, 8_000)
        if not any(bench_s3.listens(port + offset + at) for offset in (0, 10_000) for at in range(4)):
            return port


class Proxy(http.server.BaseHTTPRequestHandler):
    """Forwards one request per connection."""

    upstream_port = free_port()

    def choose_fault(self) -> str | None:
        health = (DIRECTORY / "health").read_text()
        for (folder, method), faults in CYCLES.items():
            if health == "Flaky" and folder in self.path and method == self.command and RANDOM.random() < FAULT_RATE:
                return next(faults)
        return "down" if health == "Down" else None

    def respond(self, status: int, headers: list[tuple[str, str]], body: bytes = b"") -> None:
        self.send_response_only(status)
        for name, value in headers:
            if name.lower() not in ("connection", "transfer-encoding"):
                self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def forward(self, body: bytes, fault: str | None) -> None:
        if fault == "slow":
            time.sleep(1)
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.upstream_port, timeout=60)) as upstream:
            upstream.request(self.command, self.path, body, dict(self.headers))
            response = upstream.getresponse()
            content = bytearray(response.read())
        if fault == "corrupted" and content:
            content[RANDOM.randrange(len(content))] ^= 1
        if fault == "truncated":
            del content[len(content) // 2 :]
        if fault != "response-lost":
            self.respond(response.status, response.getheaders(), bytes(content))

    def serve(self) -> None:
        body, fault = self.rfile.read(int(self.headers.get("Content-Length", 0))), self.choose_fault()
        if fault:
            report(fault=f"timeline-{fault}" if TIMELINES in self.path else fault)
        if fault == "error":
            self.respond(503, [])
        elif fault == "not-stored":
            self.respond(200, [("ETag", '"0"')])
        elif fault != "down":
            self.forward(body, fault)

    def handle(self) -> None:
        # Nodes are killed during their requests.
        with contextlib.suppress(ConnectionError):
            super().handle()

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = serve


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 256


# The SeaweedFS shell leaves its history and logs in the temporary directory.
os.environ["TMPDIR"] = str(DIRECTORY)
(DIRECTORY / "health").write_text("Up")
proxy = Server(("127.0.0.1", 0), Proxy)
report(port=proxy.server_port)
try:
    with bench_s3.bucket(DIRECTORY / "s3", Proxy.upstream_port) as bucket:
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        variables = {name: value for name, value in bucket.environment.items() if name.startswith("AWS_")}
        report(place=bucket.place, **variables | {"AWS_ENDPOINT": f"http://127.0.0.1:{proxy.server_port}"})
        sys.stdin.read()
except bench_s3.BenchError as error:
    report(error=str(error))
