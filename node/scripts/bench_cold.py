"""Creates old history in a local cluster, and measures what it costs in file storage."""

import base64
import contextlib
import http.client
import json
import os
import pathlib
import signal
import subprocess
import time
import uuid
from typing import Any

import bench_counts
from bench_servers import BenchError, Cluster, wait

PAGE = 100
# Each message has an idempotency record for a day, so history that was written just now is larger than old history.
EARLIER_CLOCK = """
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
int clock_gettime(clockid_t clock, struct timespec *time) {
    int status = syscall(SYS_clock_gettime, clock, time);
    if (status == 0 && clock == CLOCK_REALTIME)
        time->tv_sec -= DAYS * 86400;
    return status;
}
"""


def days_ago(directory: pathlib.Path, days: int) -> dict[str, str]:
    """The variables that set a process's clock back."""
    library = directory / f"clock-{days}.so"
    subprocess.run(["cc", "-shared", "-fPIC", f"-DDAYS={days}", "-o", library, "-xc", "-"], input=EARLIER_CLOCK, text=True, check=True)
    return {"LD_PRELOAD": str(library)}


class Conversation:
    """A 1:1 thread whose recipient marks each message as read."""

    def __init__(self, cluster: Cluster, number: int, environment: dict[str, str]) -> None:
        def token(user: str) -> str:
            command = [cluster.binary, "token", user, "--ttl", "60d", "--data", str(cluster.directory)]
            return subprocess.run(command, env=environment, stdout=subprocess.PIPE, text=True, check=True).stdout.strip()

        sender, recipient = f"bench-sender-{number}", f"bench-recipient-{number}"
        self.sender, self.recipient = token(sender), token(recipient)
        self.connection = http.client.HTTPConnection("127.0.0.1", cluster.port, timeout=60)
        self.path = "/v1/threads/" + self.request(self.sender, "/v1/threads", {"type": "1_TO_1", "participants": [recipient]})["id"]
        self.connection.close()
        self.messages: list[str] = []

    def request(self, token: str, path: str, body: Any = None) -> Any:
        headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json", "Idempotency-Key": str(uuid.uuid4())}
        for _ in range(10):
            self.connection.request("POST" if body else "GET", path, body and json.dumps(body).encode(), headers)
            response = self.connection.getresponse()
            content = response.read()
            if response.status < 300:
                return json.loads(content or "null")
            if response.status != 503:
                break
            time.sleep(1)
        raise BenchError(f"{path} returned {content!r}")

    def extend(self, count: int) -> None:
        with contextlib.closing(self.connection):
            for _ in range(count):
                message = {"client_seq": len(self.messages) + 1, "ciphertext": base64.b64encode(os.urandom(256)).decode()}
                self.messages.append(self.request(self.sender, f"{self.path}/messages", message)["id"])
                self.request(self.recipient, f"{self.path}/read", {"up_to_msg_id": self.messages[-1]})

    def requests_for_page(self, cluster: Cluster, end: int) -> float:
        """Reads the page that precedes a message, and returns the number of requests to file storage."""
        before = bench_counts.totals(cluster)["cold_reads"]
        with contextlib.closing(self.connection):
            page = self.request(self.sender, f"{self.path}/messages?page_size={PAGE}&before={self.messages[end]}")
        if sorted(message["id"] for message in page["messages"]) != self.messages[end - PAGE : end]:
            raise BenchError("a page of old history has the wrong messages")
        return bench_counts.totals(cluster)["cold_reads"] - before


def status(cluster: Cluster) -> Any:
    return json.loads(cluster.operate("cold-history", "status", "--output", "json"))


def offload(cluster: Cluster, age: str, messages: int) -> None:
    def is_done() -> bool:
        time.sleep(1)
        return bool(status(cluster)["messages"] >= messages)

    cluster.operate("cold-history", "on", "--after", age)
    wait("offloading", is_done, 600)


def postpone_erasures(cluster: Cluster) -> None:
    """Returns to the default interval between erasures, and waits until the current one has ended."""
    for path in cluster.directory.glob("node-*/node.toml"):
        path.write_text(path.read_text().replace("erase_every_seconds = 1\n", ""))
    for pid in cluster.pids:
        # A node that was replaced may have exited.
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGHUP)
    time.sleep(3)


def replace_node(cluster: Cluster) -> float:
    """Replaces a node that has a replica of the only shard, and returns the bytes of snapshots that this copied."""
    before = bench_counts.totals(cluster)["snapshot_bytes"]
    cluster.operate("replace", str(max(replica["node"] for replica in cluster.shards()[0]["replicas"])), "--wait")
    if (copied := bench_counts.totals(cluster)["snapshot_bytes"] - before) == 0:
        raise BenchError("the new replica was built from the log instead of a snapshot")
    return copied
