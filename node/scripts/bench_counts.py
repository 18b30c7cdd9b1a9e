"""Counts what the nodes of a local cluster do per message. Unlike times, the counts change little on a noisy machine."""

import collections
import contextlib
import http.client
import os
import pathlib
import re
import shutil
import signal
import subprocess
from collections.abc import Iterator

from bench_servers import Cluster, processor_seconds, running

MESSAGES = "messages"
REPLICAS = 3
# Each count is the sum of the samples whose lines match. Earlier releases lack some of the metrics.
METRICS = {
    MESSAGES: r'messenger_send_phase_seconds_count\{.*phase="commit"',
    "entries": r"messenger_store_apply_entries_sum\b",
    "syncs": r"messenger_store_sync_seconds_count\b",
    "rows_written": r"messenger_store_rows_written_total\b",
    "row_reads": r"messenger_store_row_reads_total\b",
    "file_reads": r"messenger_store_file_reads_total\b",
    "cold_reads": r"messenger_cold_reads_total\b",
    "snapshot_bytes": r"messenger_snapshot_sent_bytes_total\b",
    "peer_calls": r'messenger_peer_calls_total\{.*direction="outbound"',
}


def totals(cluster: Cluster) -> dict[str, float]:
    found: dict[str, float] = collections.defaultdict(float)
    key = (cluster.directory / "keys" / "operator").read_text().strip()
    for at, pid in enumerate(cluster.pids):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", cluster.port + 200 + at, timeout=10)) as admin:
            admin.request("GET", "/metrics", headers={"Authorization": f"Bearer {key}"})
            text = admin.getresponse().read().decode()
        for name, pattern in METRICS.items():
            for value in re.findall(rf"^{pattern}.* (\S+)$", text, re.MULTILINE):
                found[name] += float(value)
        for status in pathlib.Path(f"/proc/{pid}/task").glob("*/status"):
            # A thread can end at any time.
            with contextlib.suppress(OSError):
                found[f"thread {status.parent.name}"] = int(status.read_text().split("\nvoluntary_ctxt_switches:")[1].split()[0])
                name, fields = status.with_name("stat").read_text().rsplit(") ", 1)
                if name.endswith("(log-writer"):
                    found["serial_seconds"] += sum(map(int, fields.split()[11:13])) / os.sysconf("SC_CLK_TCK")
    found["seconds"] = processor_seconds(cluster.pids)
    return found


@contextlib.contextmanager
def system_calls(cluster: Cluster, counts: dict[str, float]) -> Iterator[None]:
    """Counts them only if perf is installed and may read tracepoints."""
    if not shutil.which("perf"):
        yield
        return
    output = cluster.directory / "perf.csv"
    output.write_text("")
    command = ["perf", "stat", "-x,", "-e", "raw_syscalls:sys_enter", "-o", str(output), "-p", ",".join(map(str, cluster.pids))]
    with running(command, signal.SIGINT, stderr=subprocess.DEVNULL):
        yield
    if found := re.search(r"^(\d+),", output.read_text(), re.MULTILINE):
        counts["system_calls"] = int(found[1])


@contextlib.contextmanager
def per_message(cluster: Cluster) -> Iterator[dict[str, float]]:
    """Yields a dictionary that is filled on exit. Counting slows the nodes, so measure no times meanwhile."""
    result: dict[str, float] = {}
    counts: dict[str, float] = collections.defaultdict(float)
    before = totals(cluster)
    with system_calls(cluster, counts):
        yield result
    for name, total in totals(cluster).items():
        counts["wake_ups" if name.startswith("thread") else name] += total - before[name]
    counts["entries"] /= REPLICAS
    result["serial_share"] = counts.pop("serial_seconds") / counts.pop("seconds")
    messages = counts.pop(MESSAGES)
    result.update({name: count / messages for name, count in counts.items()})
