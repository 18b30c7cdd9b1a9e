"""Runs SeaweedFS, from conda-forge, as the S3 server of benchmarks and fault tests. It listens on loopback."""

import contextlib
import dataclasses
import http.client
import json
import os
import pathlib
import secrets
import subprocess
from collections.abc import Iterator

from bench_servers import BenchError, listens, running, wait

VERSION = "4.18"
BUCKET = "backups"


@dataclasses.dataclass
class Bucket:
    """An empty bucket on a running server."""

    place: str
    environment: dict[str, str]
    pid: int


def install() -> str:
    script = f"source .ci/lib && conda_tool seaweedfs {VERSION} weed && command -v weed"
    root = pathlib.Path(__file__).resolve().parents[2]
    found = subprocess.run(["bash", "-c", script], cwd=root, stdout=subprocess.PIPE, text=True, check=False)
    if found.returncode != 0:
        raise BenchError("cannot install SeaweedFS; it requires micromamba, mamba or conda")
    return found.stdout.strip()


@contextlib.contextmanager
def bucket(directory: pathlib.Path, port: int) -> Iterator[Bucket]:
    """Uses four ports from `port`, and the same four plus 10,000."""
    weed, secret = install(), secrets.token_hex(16)
    directory.mkdir()
    identity = {"name": "bench", "credentials": [{"accessKey": "bench", "secretKey": secret}], "actions": ["Admin"]}
    (directory / "s3.json").write_text(json.dumps({"identities": [identity]}))
    command = [weed, f"-logdir={directory}", "server", f"-dir={directory}", "-ip=127.0.0.1", "-ip.bind=127.0.0.1"]
    command += ["-master.telemetry=false", "-master.volumeSizeLimitMB=256", "-volume.max=32"]
    command += ["-s3", "-s3.config=s3.json", "-s3.port.iceberg=0", "-s3.localSocket=s3.sock", "-filer.localSocket=filer.sock"]
    command += [f"-{service}.port={port + at}" for at, service in enumerate(["s3", "master", "volume", "filer"])]
    with running(command, cwd=directory, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as server:
        wait("starting SeaweedFS", lambda: listens(port), 90)
        shell = [weed, "shell", f"-master=127.0.0.1:{port + 1}"]
        subprocess.run(shell, input=f"s3.bucket.create -name {BUCKET}\n", capture_output=True, text=True, check=True, timeout=60)
        # The first write allocates volumes, which can take longer than a starting node waits.
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port + 3, timeout=60)) as filer:
            filer.request("PUT", f"/buckets/{BUCKET}/first-write", b"x")
            if (status := filer.getresponse().status) != 201:
                raise BenchError(f"SeaweedFS rejected a write with status {status}")
        environment = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
        environment |= {"AWS_ACCESS_KEY_ID": "bench", "AWS_SECRET_ACCESS_KEY": secret, "AWS_REGION": "us-east-1"}
        environment |= {"AWS_ENDPOINT": f"http://127.0.0.1:{port}", "AWS_ALLOW_HTTP": "true"}
        yield Bucket(f"s3://{BUCKET}/messenger", environment, server.pid)
