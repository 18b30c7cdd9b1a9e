"""Runs Pebble, an ACME certificate authority for tests, with a DNS server that resolves every name to 127.0.0.1."""

import base64
import json
import os
import socket
import ssl
import subprocess
import sys
import threading
import time
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

settings = json.loads(os.environ["SERVER"])
os.chdir(settings["directory"])
acme, management, dns, dns_management = (f"127.0.0.1:{settings['base_port'] + offset}" for offset in range(4))

request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2"
leaf = "-addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE"
for options in (
    "-subj /CN=authority -addext keyUsage=keyCertSign -keyout ca.key -out ca.pem",
    f"-subj /CN=pebble {leaf} -CA ca.pem -CAkey ca.key -keyout key.pem -out cert.pem",
):
    subprocess.run(f"{request} {options}".split(), check=True, capture_output=True)

config = {
    "listenAddress": acme,
    "managementListenAddress": management,
    "certificate": "cert.pem",
    "privateKey": "key.pem",
    "tlsPort": settings["tls_port"],
    "certificateValidityPeriod": settings["validity_seconds"],
}
Path("pebble.json").write_text(json.dumps({"pebble": config}))
# By default, Pebble randomly delays validations, rejects nonces and reuses authorizations.
os.environ.update(PEBBLE_VA_NOSLEEP="1", PEBBLE_WFE_NONCEREJECT="0", PEBBLE_AUTHZREUSE="0")
with Path("log").open("w") as log:
    for command in (
        f"pebble-challtestsrv -dns01={dns} -management={dns_management} -defaultIPv6= -http01= -https01= -tlsalpn01=",
        f"pebble -config pebble.json -dnsserver {dns}",
    ):
        subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *command.split()], stdout=log, stderr=log)

trust = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile="ca.pem"))
client = urllib.request.build_opener(trust, urllib.request.ProxyHandler({}))
deadline = time.monotonic() + 30
while True:
    try:
        socket.create_connection(("127.0.0.1", settings["base_port"] + 2), timeout=5).close()
        directory = json.load(client.open(f"https://{acme}/dir", timeout=5))
        Path("root.pem").write_bytes(client.open(f"https://{management}/roots/0", timeout=5).read())
        break
    except OSError:
        if time.monotonic() > deadline:
            raise
        time.sleep(0.05)


class Extensions(BaseHTTPRequestHandler):
    """Serves Pebble's directory with renewal information and rate limits, which Debian's Pebble lacks."""

    def respond(self, status: int, body: object) -> None:
        data = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Retry-After", "7200")
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def do_GET(self) -> None:
        if self.path == "/dir":
            limited = {"newOrder": f"{extended}/order"} if Path("rate-limited").exists() else {}
            self.respond(200, directory | limited | {"renewalInfo": f"{extended}/renewal"})
        else:
            self.respond(200, {"suggestedWindow": {"start": "2020-01-01T00:00:00Z", "end": "2020-01-02T00:00:00Z"}})

    def do_POST(self) -> None:
        payload = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["payload"]
        print(json.dumps({"order": json.loads(base64.urlsafe_b64decode(payload + "=="))}), flush=True)
        self.respond(429, {"type": "urn:ietf:params:acme:error:rateLimited"})

    def log_request(self, *_: object) -> None:
        print(json.dumps({"path": self.path}), flush=True)


server = ThreadingHTTPServer(("127.0.0.1", 0), Extensions)
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain("cert.pem", "key.pem")
server.socket = context.wrap_socket(server.socket, server_side=True)
extended = f"https://127.0.0.1:{server.server_port}"
threading.Thread(target=server.serve_forever, daemon=True).start()

print(json.dumps({"port": settings["base_port"], "extended": f"{extended}/dir"}), flush=True)
sys.stdin.read()
