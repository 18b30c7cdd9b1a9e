"""Runs Pebble, an ACME certificate authority for tests, with a DNS server that resolves every name to 127.0.0.1."""

import json
import os
import socket
import ssl
import subprocess
import sys
import time
import urllib.request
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
        client.open(f"https://{acme}/dir", timeout=5).close()
        Path("root.pem").write_bytes(client.open(f"https://{management}/roots/0", timeout=5).read())
        break
    except OSError:
        if time.monotonic() > deadline:
            raise
        time.sleep(0.05)

print(json.dumps({"port": settings["base_port"]}), flush=True)
sys.stdin.read()
