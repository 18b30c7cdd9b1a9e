"""Measures how the cost of a message changes while a saturated cluster's data outgrows its caches."""

import collections
import contextlib
import json
import math
import os
import signal
import subprocess
import time
from collections.abc import Iterator

import bench_counts
from bench_servers import (
    BenchError,
    Cluster,
    processor_seconds,
    resident_bytes,
    running,
)

STORE_BYTES = 256 << 20
# The block, row and memo caches; see node/src/boot/sizing.rs.
CACHE_BYTES = STORE_BYTES * 3 // 8
# Each process needs a file descriptor for each of its receivers.
GENERATORS = 4


def database_bytes(cluster: Cluster) -> int:
    total = 0
    for path in (cluster.directory / "node-1").rglob("*.sst"):
        # A compaction can delete a file at any time.
        with contextlib.suppress(FileNotFoundError):
            total += path.stat().st_size
    return total


def windows(cluster: Cluster, pairs: int, count: int, seconds: int) -> Iterator[dict[str, float]]:
    """Yields the figures of consecutive windows, starting when all receivers are online. The generators' rounds are not aligned, so the
    nodes count the messages."""
    each = pairs // GENERATORS
    load = ["--groups", "0", "--no-read", "--pairs", str(each), "--senders", str(min(64, each)), "--warmup", "0s"]
    rounds = ["--seconds", f"{math.ceil(seconds / 4)}s", "--rounds", "1000", "--output", "json"]
    command = [cluster.binary, "bench", "chat", *cluster.target(), *load, *rounds]
    outputs = [cluster.directory / f"load-{number}.jsonl" for number in range(GENERATORS)]
    with contextlib.ExitStack() as stack:
        generators = [stack.enter_context(running(command, stdout=stack.enter_context(path.open("w")))) for path in outputs]

        def sample() -> dict[str, float]:
            require_running(generators)
            reports = [json.loads(line) for path in outputs for line in path.read_text().split("\n")[:-1]]
            if any(report["missing"] or "receiver_lost" in report["errors"] for report in reports):
                raise BenchError("a receiver lost its connection, or an accepted message was not delivered")
            errors: collections.Counter[str] = collections.Counter()
            for report in reports:
                errors.update(report["errors"])
            totals = bench_counts.totals(cluster)
            return {
                **{name: totals[name] for name in (bench_counts.MESSAGES, "seconds", "file_reads")},
                "elapsed": time.monotonic(),
                "load_seconds": processor_seconds([generator.pid for generator in generators]),
                "failed": errors.total(),
                **{f"failed with {code}": count for code, count in errors.items()},
            }

        # The part's time limit bounds these waits.
        start_together(generators, each)
        while not all(path.stat().st_size for path in outputs):
            require_running(generators)
            time.sleep(1)
        before = {name: value for name, value in sample().items() if not name.startswith("failed")}
        for _ in range(count):
            time.sleep(seconds)
            after = sample()
            sizes = {"bytes": database_bytes(cluster), "resident_bytes": resident_bytes(cluster.pids[:1])}
            yield {**{name: after[name] - before.get(name, 0) for name in after}, **sizes}
            before = after


def start_together(generators: list[subprocess.Popen[str]], receivers: int) -> None:
    """Pauses each generator when it has opened its receivers' sockets, until all have. Connections yield to sends, so the load of the
    first generator would otherwise make the others time out."""
    connecting = generators
    while connecting:
        require_running(generators)
        connected = [generator for generator in connecting if len(os.listdir(f"/proc/{generator.pid}/fd")) >= receivers]
        for generator in connected:
            generator.send_signal(signal.SIGSTOP)
        connecting = [generator for generator in connecting if generator not in connected]
        time.sleep(0.2)
    for generator in generators:
        generator.send_signal(signal.SIGCONT)


def require_running(generators: list[subprocess.Popen[str]]) -> None:
    for generator in generators:
        if generator.poll() is not None:
            raise BenchError(f"a load generator exited with status {generator.returncode}")
