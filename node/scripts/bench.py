#!/usr/bin/env python3
"""Takes the measurements of BENCHMARKS.md and docs/operating/capacity.md on this machine, and prints them as Markdown tables.

The parts run one after another. If one fails or exceeds its time, the others still run, and the exit status is 1.
"""

import argparse
import contextlib
import dataclasses
import datetime
import functools
import itertools
import json
import math
import os
import pathlib
import re
import resource
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import bench_cold
import bench_counts
import bench_endurance
import bench_s3
import bench_tables
import pressure
from bench_servers import (
    BenchError,
    Cluster,
    cluster,
    ejabberd,
    processor_seconds,
    resident_bytes,
    running,
    wait,
)

SCRIPTS = pathlib.Path(__file__).resolve().parent
PAIRS_ONLY = ["--groups", "0", "--no-read"]
# Beyond half of the default range of local ports, Linux takes much longer to find a free one for the same address.
SOCKETS_PER_NODE = 14_000
# The default range has 28,232 ports.
THREADED_SOCKETS_MAX = 25_000
# A user's first request to each node verifies the token and reads the device's status. This is long enough for most of those requests.
WARMUP_SECONDS = 8


def say(text: str) -> None:
    print(f"bench: {text}", file=sys.stderr, flush=True)


class Run:
    """The settings and results of one run."""

    def __init__(self, options: argparse.Namespace, directory: pathlib.Path) -> None:
        self.options, self.directory = options, directory
        self.results: dict[str, Any] = {}
        self.failed: list[str] = []

    def size(self, full: int, quick: int) -> int:
        return quick if self.options.quick else full

    def seconds(self, full: int) -> str:
        return f"{self.size(full, 1)}s"

    @contextlib.contextmanager
    def cluster(self, nodes: int, *arguments: str, environment: dict[str, str] | None = None) -> Iterator[Cluster]:
        directory = self.directory / "cluster"
        try:
            with cluster(self.options.binary, directory, self.options.port, nodes, *arguments, environment=environment) as started:
                yield started
        finally:
            shutil.rmtree(directory, ignore_errors=True)
            # Otherwise the next measurement would wait for this one's writes.
            os.sync()

    def generator(self, *arguments: object) -> contextlib.AbstractContextManager[subprocess.Popen[str]]:
        """Runs `messenger bench`, which prints one report per line."""
        return running([self.options.binary, "bench", *map(str, arguments), "--output", "json"], stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def reports(self, *arguments: object) -> Iterator[Any]:
        """Runs `messenger bench`, and yields each report when it is printed. With `--lockstep`, it waits until the next is requested."""
        with self.generator(*arguments) as child:
            for line in child.stdout or ():
                yield json.loads(line)
                if "--lockstep" in arguments and child.stdin:
                    with contextlib.suppress(BrokenPipeError):
                        os.write(child.stdin.fileno(), b"\n")
            if child.wait() != 0:
                raise BenchError(f"`bench {arguments[0]}` exited with status {child.returncode}")

    def report(self, *arguments: object) -> Any:
        return list(self.reports(*arguments))[-1]

    def attempt(self, name: str, measure: Callable[["Run"], None], within: float) -> None:
        began = time.monotonic()
        say(f"{name}...")
        try:
            signal.alarm(math.ceil(within))
            try:
                measure(self)
            finally:
                signal.alarm(0)
        except Exception as error:  # noqa: BLE001 (no failure of one part may lose the others)
            self.failed.append(name)
            say(f"{name} FAILED: {error!r}")
        say(f"{name} took {time.monotonic() - began:.0f} s")


def pids(of: list[int]) -> list[str]:
    return ["--pids", ",".join(map(str, of))]


def chat(run: Run, key: str, name: str, *workload: object) -> None:
    """The closed loop, and then the search for the highest rate within the latency limits."""
    size = ["--pairs", run.size(2000, 20), "--senders", run.size(256, 4), "--connections", run.size(1024, 8)]
    window = ["--warmup", run.seconds(WARMUP_SECONDS), "--seconds", run.seconds(15)]
    search = ["--mode", "open", "--steps", run.size(5, 2), "--step-seconds", run.seconds(4)]
    with run.cluster(3) as started:
        for report in run.reports("chat", *started.target(), *pids(started.pids), *workload, *size, *window, *search):
            run.results.setdefault(key, {"name": name, "closed": report, "steps": []})["steps"].append(report)


def pairs(run: Run) -> None:
    chat(run, "pairs", "Messenger", *PAIRS_ONLY)


def over_socket(run: Run) -> None:
    chat(run, "over-socket", "Messenger with senders on sockets", *PAIRS_ONLY, "--transport", "socket")


def mixed(run: Run) -> None:
    chat(run, "mixed", "Messenger with groups and read markers", "--groups", run.size(100, 2))


def in_turns(run: Run, commands: dict[str, list[object]], turns: int) -> dict[str, list[Any]]:
    """Gives each system the machine for one round at a time, by pausing the other load generators."""

    def pause_after(child: subprocess.Popen[str], rounds: int) -> Any:
        lines = list(itertools.islice(child.stdout or (), rounds))
        if len(lines) < rounds:
            raise BenchError(f"a load generator exited with status {child.wait()}")
        child.send_signal(signal.SIGSTOP)
        return json.loads(lines[-1])

    with contextlib.ExitStack() as stack:
        children = {}
        for name, arguments in commands.items():
            children[name] = stack.enter_context(run.generator(*arguments, "--rounds", 2 * turns + 2))
            pause_after(children[name], 1)
        reports: dict[str, list[Any]] = {name: [] for name in commands}
        for _, (name, child) in itertools.product(range(turns), children.items()):
            child.send_signal(signal.SIGCONT)
            # The first of the two rounds includes the pause.
            reports[name].append(pause_after(child, 2))
        return reports


def xmpp(run: Run) -> None:
    port, count = run.options.port + 300, run.size(2000, 20)
    load = ["--pairs", count, "--senders", run.size(256, 4), "--warmup", run.seconds(WARMUP_SECONDS), "--seconds", run.seconds(5)]
    with ejabberd(run.directory / "ejabberd", port, count, run.options.sql_pool) as server, run.cluster(3) as started:
        commands: dict[str, list[object]] = {
            server.description: ["xmpp", "--server", f"127.0.0.1:{port}", *pids(server.pids), *load],
            "Messenger": ["chat", *started.target(), *pids(started.pids), *PAIRS_ONLY, *load],
        }
        reports = in_turns(run, commands, run.size(8, 2))
        # ejabberd archives a copy for each of the two users.
        delivered = sum(report["delivered_per_s"] * report["seconds"] for report in reports[server.description])
        if int(server.sql("SELECT count(*) FROM archive")) < 2 * delivered:
            raise BenchError("ejabberd did not archive the messages")
        run.results["ejabberd"] = {"name": server.description, "turns": reports[server.description], "ours": reports["Messenger"]}


@dataclasses.dataclass
class Side:
    """A cluster, and the benchmark to run on it."""

    binary: str
    command: Sequence[object]
    nodes: int = 3
    shards: int | None = None


def together(run: Run, sides: dict[str, Side]) -> dict[str, list[Any]]:
    """Runs benchmarks on new clusters at the same time, so that a change in the machine's speed affects all of them."""
    in_step = threading.Barrier(len(sides))

    def measure(arguments: list[object]) -> list[Any]:
        reports = []
        try:
            for report in run.reports(*arguments):
                if "phase" not in report:
                    reports.append(report)
                    continue
                # If another side has failed, its error is the one to report.
                with contextlib.suppress(threading.BrokenBarrierError):
                    if in_step.wait() == 0:
                        say(f"  {report['phase']}")
        finally:
            in_step.abort()
        return reports

    # The servers stop before the pool is joined, which ends the load generators after a timeout.
    with ThreadPoolExecutor() as pool, contextlib.ExitStack() as servers:
        commands = {}
        for at, (name, side) in enumerate(sides.items()):
            directory, shards = run.directory / name, ["--shards", str(side.shards)] if side.shards else []
            servers.callback(shutil.rmtree, directory, ignore_errors=True)
            started = servers.enter_context(cluster(side.binary, directory, run.options.port + 10 * at, side.nodes, *shards))
            commands[name] = [*side.command, *started.target(), *pids(started.pids)]
        return dict(zip(commands, pool.map(measure, commands.values()), strict=True))


def side_by_side(run: Run, *command: object, nodes: int = 3, shards: int | None = None) -> dict[str, list[Any]]:
    """Runs a benchmark on a cluster of each build."""
    sides = {"current": Side(run.options.binary, command, nodes, shards)}
    if run.options.baseline:
        sides["baseline"] = Side(run.options.baseline, command, nodes, shards or run.options.baseline_shards)
    return together(run, sides)


def last(reports: dict[str, list[Any]]) -> dict[str, Any]:
    return {name: of[-1] for name, of in reports.items()}


def ratio(run: Run) -> None:
    if not run.options.baseline:
        return

    def measure(*load: object) -> dict[str, list[float]]:
        window = ["--warmup", run.seconds(2 * WARMUP_SECONDS), "--seconds", run.seconds(6), "--rounds", run.size(10, 3)]
        reports = side_by_side(run, "chat", "--pairs", run.size(2000, 20), *window, *load)
        # One cluster can run alone for part of the first and the last round.
        return {build: [report["server_cpu_us"] for report in rounds[1:-1]] for build, rounds in reports.items()}

    many = ["--senders", run.size(256, 4)]
    run.results["ratio"] = {
        "1:1, 256 senders": measure(*PAIRS_ONLY, *many),
        "With groups and read markers, 256 senders": measure("--groups", run.size(100, 2), *many),
        "1:1, one sender": measure(*PAIRS_ONLY, "--senders", 1),
    }


def day_command(run: Run, shards: int, *load: object) -> list[object]:
    return ["day", "--lockstep", "--shards", shards, *(["--quick"] if run.options.quick else []), *load]


def day(run: Run) -> None:
    command = day_command(run, bench_tables.DAY_SHARDS, "--users", run.size(600, 12), "--rounds", 1, "--unbatched")
    run.results["day"] = last(side_by_side(run, *command))


def large_day(run: Run) -> None:
    shards = run.size(bench_tables.LARGE_SHARDS, 6)
    command = day_command(run, shards, "--users", run.size(600, 12), "--rounds", 1, "--unbatched")
    run.results["large-day"] = last(side_by_side(run, *command, nodes=run.size(9, 3), shards=shards))


def waking(run: Run) -> None:
    """Measures users who have missed nothing, on a small and a large cluster, and with few and many threads."""

    def side(users: int, threads: int, nodes: int = 3, shards: int = bench_tables.DAY_SHARDS) -> Side:
        command = day_command(run, shards, "--users", run.size(users, 12), "--threads", threads, "--groups-only", "--rounds", 0)
        return Side(run.options.binary, command, nodes, shards)

    usual = run.size(100, 20)
    sizes = {"small": side(120, usual), "large": side(120, usual, run.size(9, 3), run.size(bench_tables.LARGE_SHARDS, 6))}
    threads = {"few": side(40, 10), "many": side(40, run.size(1000, 20))}
    run.results["waking"] = last(together(run, sizes)) | last(together(run, threads))


def endurance(run: Run) -> None:
    binary, directory, port = run.options.binary, run.directory / "endurance", run.options.port
    with contextlib.ExitStack() as servers:
        servers.callback(shutil.rmtree, directory, ignore_errors=True)
        with cluster(binary, directory, port, 3, "--shards", "6") as started:
            started.operate("auto-split", "off")
            for path in directory.glob("node-*/node.toml"):
                path.write_text(re.sub(r"store_bytes = \d+", f"store_bytes = {bench_endurance.STORE_BYTES}", path.read_text()))
        started = servers.enter_context(cluster(binary, directory, port, 3))
        windows: list[dict[str, float]] = []
        for window in bench_endurance.windows(started, run.size(50_000, 20), run.size(20, 2), run.size(60, 2)):
            windows.append(window)
            say(f"endurance: window {len(windows)} had {window['messages']:,.0f} messages")
        run.results["endurance"] = {"cache_bytes": bench_endurance.CACHE_BYTES, "windows": windows}


def backup(run: Run) -> None:
    """Saturates a cluster with a continuous backup and one without at the same time, because consecutive runs differ by more than its cost."""
    binary, key = run.options.binary, run.directory / "backup.key"
    subprocess.run([binary, "backup", "keygen", key], capture_output=True, check=True)
    # The servers stop before the pool is joined, which ends the load generators after a timeout.
    with ThreadPoolExecutor() as pool, contextlib.ExitStack() as servers:
        bucket = servers.enter_context(bench_s3.bucket(run.directory / "s3", run.options.port + 300))

        def start(name: str, port: int, settings: str) -> Cluster:
            directory = run.directory / name
            servers.callback(shutil.rmtree, directory, ignore_errors=True)
            with cluster(binary, directory, port, 3, "--shards", "6"):
                for path in directory.glob("node-*/node.toml"):
                    path.write_text(path.read_text() + settings)
            return servers.enter_context(cluster(binary, directory, port, 3, environment=bucket.environment))

        def wait_until_restorable() -> None:
            now = datetime.datetime.now(datetime.UTC)
            command = [binary, "backup", "list", bucket.place, "--key-file", key, "--output", "json"]

            def is_restorable() -> bool:
                listed = subprocess.run(command, env=bucket.environment, capture_output=True, check=False)
                windows = json.loads(listed.stdout)["windows"] if listed.returncode == 0 else []
                return any(datetime.datetime.fromisoformat(window["to"]) >= now for window in windows)

            wait("shipping the log", is_restorable, 90)

        def measure(started: Cluster) -> list[Any]:
            load = [*PAIRS_ONLY, "--pairs", run.size(250, 20), "--senders", run.size(64, 4)]
            window = ["--warmup", run.seconds(3), "--seconds", run.seconds(10), "--rounds", run.size(10, 3)]
            # One cluster can run alone for part of the first and the last round.
            return list(run.reports("chat", *started.target(), *pids(started.pids), *load, *window))[1:-1]

        settings = f'\n[backup]\nplace = "{bucket.place}"\ncontinuous = true\nkey_file = "{key}"\noperator = "../keys/operator"\n'
        clusters = [start("backed-up", run.options.port, settings), start("plain", run.options.port + 10, "")]
        wait_until_restorable()
        groups = [[bucket.pid], clusters[0].pids]
        before = [processor_seconds(group) for group in groups]
        on, off = pool.map(measure, clusters)
        s3, nodes = (processor_seconds(group) - used for group, used in zip(groups, before, strict=True))
        wait_until_restorable()
        run.results["backup"] = {"on": on, "off": off, "s3_share": s3 / nodes}


def cores(started: Cluster, seconds: int) -> float:
    before = processor_seconds(started.pids)
    time.sleep(seconds)
    return (processor_seconds(started.pids) - before) / seconds


def cost(run: Run) -> None:
    def measure(started: Cluster, seconds: int, *load: object) -> Any:
        """The first round is timed, and the second is counted."""
        window = ["--warmup", run.seconds(WARMUP_SECONDS), "--seconds", run.seconds(seconds), "--rounds", 2]
        reports = run.reports("chat", *started.target(), *pids(started.pids), *PAIRS_ONLY, *load, *window)
        timed = next(reports)
        with bench_counts.per_message(started) as counts:
            next(reports)
        return {**timed, "counts": counts}

    with run.cluster(3) as started:
        # Groups become quiescent.
        time.sleep(run.size(7, 0))
        run.results["cost"] = {
            "idle_cores": cores(started, run.size(3, 1)),
            "light": measure(started, 8, "--pairs", run.size(600, 6), "--rate", run.size(300, 6), "--connections", run.size(96, 6)),
            "saturated": measure(started, 4, "--pairs", run.size(2000, 20), "--senders", run.size(256, 4)),
        }


def under_pressure(name: str, run: Run) -> None:
    run.results[name] = pressure.measure(name, run.options, run.directory)


def channel(run: Run) -> None:
    with run.cluster(3) as started:
        size = ["--members", run.size(10_000, 20), "--online", run.size(2000, 5)]
        operations = ["--messages", run.size(100, 1), "--joins", run.size(40, 1)]
        run.results["channel"] = run.report("channel", *started.target(), *pids(started.pids), *size, *operations)


def joins(run: Run) -> None:
    def side(online: int) -> Side:
        size = ["--members", run.size(10_000, 20), "--online", online, "--messages", 1]
        return Side(run.options.binary, ["channel", *size, "--joins", run.size(400, 1), "--rate", 20])

    run.results["joins"] = last(together(run, {"few": side(run.size(100, 2)), "many": side(run.size(9_600, 5))}))


def inbox(run: Run) -> None:
    with run.cluster(3) as started:
        run.results["inbox"] = run.report("inbox", *started.target(), "--threads", run.size(1000, 20), "--reads", run.size(1000, 5))


def streams(run: Run) -> None:
    with run.cluster(3) as started:
        run.results["streams"] = run.report("streams", *started.target(), "--replies", run.size(200, 4), "--seconds", run.seconds(20))


def fill(run: Run, started: Cluster, messages: int) -> int:
    """Stores about that many messages, or as many as two minutes allow, and returns their number."""
    stored, seconds, deadline = 0, run.size(10, 1), time.monotonic() + 120
    while stored < messages and time.monotonic() < deadline:
        load = ["--transport", "socket", "--clients", run.size(64, 2), "--in-flight", 32, "--warmup", "0s"]
        report = run.report("send", *started.target(), *load, "--seconds", f"{seconds}s")
        stored += report["acked"]
        seconds = max(1, min(20, math.ceil((messages - stored) / max(1, report["acked_per_s"]))))
    return stored


def compacted_bytes(started: Cluster) -> int:
    """Splits every shard, which rewrites all rows into compressed files as the compaction of a large database does."""
    for shard in started.shards():
        started.operate("split", str(shard["id"]))
    # A node measures its shards every five seconds.
    time.sleep(7)
    return sum(of["bytes"] for of in started.shards())


def storage(run: Run) -> None:
    with run.cluster(3, "--shards", "1") as started:
        started.operate("auto-split", "off")
        stored = fill(run, started, run.size(100_000, 100))
        loaded = sum(path.stat().st_size for path in (started.directory / "node-1").rglob("*.sst") if path.exists())
        run.results["stored"] = {"messages": stored, "bytes": loaded, "compacted": compacted_bytes(started) / stored}


def split(run: Run) -> None:
    with run.cluster(3, "--shards", "1") as started:
        started.operate("auto-split", "off")
        stored = fill(run, started, run.size(1_000_000, 100))
        rate, at_rest = run.size(1000, 10), run.size(4, 1)
        rest: list[Any] = []
        during: list[Any] = []
        result = {"messages": stored, "rate": rate}

        def operate(shard: int) -> None:
            began = time.monotonic()
            started.operate("split", str(shard))
            result["milliseconds"] = round(1000 * (time.monotonic() - began))

        splitting = threading.Thread(target=operate, args=[started.shards()[0]["id"]], daemon=True)
        load = ["--pairs", run.size(500, 10), *PAIRS_ONLY, "--rate", rate, "--connections", run.size(512, 8)]
        window = ["--warmup", run.seconds(5), "--seconds", run.seconds(5), "--rounds", 1000]
        is_last = False
        for report in run.reports("chat", *started.target(), *load, *window):
            if len(rest) < at_rest:
                rest.append(report)
                if len(rest) == at_rest:
                    splitting.start()
                continue
            during.append(report)
            if is_last:
                break
            # One more window covers the deletion of the undivided rows.
            is_last = not splitting.is_alive()
        if len(started.shards()) != 2:
            raise BenchError("the shard did not split")
        run.results["split"] = {**result, "rest": rest, "during": during}


def cold(run: Run) -> None:
    """Uses one shard on five nodes, so that two nodes can be replaced."""
    count, length = run.size(400, 32), 500
    old, directory = length * 9 // 10, run.directory / "cold"
    with ThreadPoolExecutor(32) as pool, contextlib.ExitStack() as servers:
        servers.callback(shutil.rmtree, directory, ignore_errors=True)
        bucket = servers.enter_context(bench_s3.bucket(run.directory / "cold-s3", run.options.port + 300))

        def start(environment: dict[str, str]) -> contextlib.AbstractContextManager[Cluster]:
            return cluster(run.options.binary, directory, run.options.port, 5, "--shards", "1", "--media", bucket.place, environment=environment)

        def send(each: int) -> None:
            list(pool.map(lambda thread: thread.extend(each), threads))

        last_month = bucket.environment | bench_cold.days_ago(run.directory, 30)
        with start(last_month) as started:
            threads = [bench_cold.Conversation(started, number, last_month) for number in range(count)]
            send(old)
        # The first erasure after a restart discards the log, so that new replicas need a snapshot.
        for path in directory.glob("node-*/node.toml"):
            path.write_text(path.read_text().replace("[limits]\n", "[limits]\nerase_every_seconds = 1\n"))
        # Later commands delete the expired idempotency records.
        with start(bucket.environment | bench_cold.days_ago(run.directory, 3)):
            send(length * 9 // 100)
        started = servers.enter_context(start(bucket.environment))
        send(length // 100)

        result: dict[str, Any] = {"threads": count, "messages": count * length, "copied_before": bench_cold.replace_node(started)}
        bench_cold.offload(started, "10d", count * old)
        result["requests"] = [thread.requests_for_page(started, end) for thread, end in zip(threads, range(bench_cold.PAGE, old, 43), strict=False)]
        result["copied_after"] = bench_cold.replace_node(started)
        bench_cold.offload(started, "1s", count * (length - 1))
        # An erasure follows the split, and rewrites its files without compression, because a small database has only that level.
        result |= {"offloaded": bench_cold.status(started), "uncompressed_bytes": compacted_bytes(started)}
        bench_cold.postpone_erasures(started)
        result["local_bytes"] = compacted_bytes(started)
        run.results["cold"] = result


def scale(run: Run) -> None:
    for nodes in (3, 6, 9):
        with run.cluster(nodes) as started:
            load = ["--pairs", nodes * run.size(200, 2), *PAIRS_ONLY, "--rate", nodes * run.size(100, 2)]
            window = ["--connections", nodes * run.size(32, 2), "--warmup", run.seconds(3), "--seconds", run.seconds(10)]
            report = run.report("chat", *started.target(), *pids(started.pids), *load, *window)
            run.results.setdefault("scale", []).append({**report, "nodes": nodes, "shards": len(started.shards())})


def planner(run: Run) -> None:
    for report in run.reports("planner", "--nodes", "10" if run.options.quick else "10,100,300,1000"):
        run.results.setdefault("planner", []).append(report)


def sockets(run: Run) -> None:
    """One client process for each node, so that no process needs more open files than the hard limit allows."""
    wanted = run.size(100_000, 60)
    per_node = min(SOCKETS_PER_NODE, resource.getrlimit(resource.RLIMIT_NOFILE)[1] - 2_000)
    nodes = min(9, max(3, math.ceil(wanted / per_node)))
    each = min(per_node, math.ceil(wanted / nodes))
    with run.cluster(nodes) as started, contextlib.ExitStack() as clients:

        def open_files() -> int:
            return sum(len(os.listdir(f"/proc/{pid}/fd")) for pid in started.pids)

        def connected() -> int:
            """Counts file descriptors, because listing this many sockets in /proc/net/tcp is slow."""
            return max(0, open_files() - files_before)

        # Groups become quiescent.
        time.sleep(run.size(10, 0))
        result = {"nodes": nodes, "cores_before": cores(started, run.size(4, 1)), "bytes_before": resident_bytes(started.pids)}
        began, files_before = time.monotonic(), open_files()
        for at in range(nodes):
            target = ["--server", f"http://127.0.0.1:{started.port + at}", "--data", str(started.directory)]
            load = ["bench", "idle-sockets", "--new-users", "--count", str(each), "--seconds", "1h"]
            clients.enter_context(running([run.options.binary, *load, *target], stdout=subprocess.DEVNULL))

        def all_connected() -> bool:
            time.sleep(2)
            return connected() >= each * nodes - nodes

        # If some cannot connect in time, the figures are for those that did.
        with contextlib.suppress(BenchError):
            wait("connecting", all_connected, 270)
        result["connected_in_s"] = time.monotonic() - began
        # The work of connecting ends first, and the window covers exactly one ping per socket.
        time.sleep(run.size(45, 1))
        result |= {"cores": cores(started, run.size(30, 1)), "bytes": resident_bytes(started.pids), "sockets": min(connected(), each * nodes)}
        run.results["sockets"] = result


def threaded_sockets(run: Run) -> None:
    """Holds sockets on one node: some with many threads, and as many as its open files allow with few."""
    most = min(THREADED_SOCKETS_MAX, resource.getrlimit(resource.RLIMIT_NOFILE)[1] - 2_000)
    reports = run.results["threaded-sockets"] = []
    # Otherwise so few sockets would fit into the free memory that the allocator has kept since the threads were created.
    purging = os.environ | {"MIMALLOC_PURGE_DELAY": "0"}
    shared = ["--count", run.size(1_500, 4), "--threads", 100, "--sharing", 4]
    for load, threads, activity, environment in [
        ([*shared, "--watched"], 100, "watched", purging),
        (shared, 100, "all", purging),
        (["--count", run.size(most, 60), "--threads", 10], 10, "all", None),
    ]:
        with run.cluster(1, "--shards", "2", environment=environment) as started:
            # The cores are measured in the second half, which covers one ping per socket.
            report = run.report("idle-sockets", *started.target(), *pids(started.pids), *load, "--seconds", run.seconds(60))
            reports.append(report | {"threads": threads, "activity": activity})


def logs(run: Run) -> None:
    clients = str(run.size(256, 4))
    settings = {"CLIENTS": clients, "SOCKETS": clients, "ROUNDS": str(run.size(5, 1)), "SECONDS_EACH": run.seconds(2), "WARMUP": "1"}
    settings |= {"BENCH_DIR": str(run.directory / "logs"), "BASE_PORT": str(run.options.port)}
    command = [SCRIPTS / "bench.sh", run.options.binary]
    with running(command, signal.SIGTERM, env=os.environ | settings, stdout=subprocess.DEVNULL) as script:
        status = script.wait()
    lines = (run.directory / "logs" / "runs.jsonl").read_text().splitlines()
    run.results["logs"] = [json.loads(line) for line in lines]
    if status != 0:
        raise BenchError(f"bench.sh exited with status {status}")


def features(run: Run) -> None:
    window = ["--warmup", "1s", "--seconds", run.seconds(4)]
    members = ["--members", run.size(250, 9)]
    with run.cluster(3) as started:
        commands: dict[str, list[object]] = {
            "deliver": ["--rate", run.size(1000, 10), "--pairs", run.size(64, 2), *window],
            "encrypted-group": [*members, "--devices", 1],
            "fan-out": [*members, *pids(started.pids), *window],
            "read": ["--messages", run.size(20_000, 100), "--threads", run.size(1000, 5), "--reads", run.size(200, 3)],
            "search": ["--messages", run.size(100_000, 500), "--queries", run.size(200, 3), "--rounds", 0],
        }
        for name, arguments in commands.items():
            run.results[name] = run.report(name, "--data", started.directory, *arguments)


# Each part with its time limit in seconds.
PARTS: dict[str, tuple[Callable[[Run], None], int]] = {
    "pairs": (pairs, 180),
    "ejabberd": (xmpp, 420),
    "over-socket": (over_socket, 180),
    "mixed": (mixed, 180),
    "ratio": (ratio, 1500),
    "day": (day, 2400),
    "large-day": (large_day, 2400),
    "waking": (waking, 1500),
    "endurance": (endurance, 2700),
    "backup": (backup, 900),
    "cost": (cost, 300),
    **{name: (functools.partial(under_pressure, name), 7200 if name == "standby" else 480) for name in pressure.PARTS},
    "channel": (channel, 300),
    "joins": (joins, 600),
    "inbox": (inbox, 180),
    "streams": (streams, 90),
    "storage": (storage, 180),
    "split": (split, 600),
    "cold": (cold, 900),
    "scale": (scale, 150),
    "planner": (planner, 90),
    "sockets": (sockets, 410),
    "threaded-sockets": (threaded_sockets, 1500),
    "logs": (logs, 420),
    "features": (features, 150),
}


def parse() -> argparse.Namespace:
    def program(text: str) -> str:
        if not (found := shutil.which(text)):
            raise argparse.ArgumentTypeError(f"{text} is not an executable file")
        return os.path.abspath(found)

    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=program, help="the messenger binary")
    parser.add_argument("--parts", nargs="+", choices=PARTS, default=list(PARTS), help="default: all")
    parser.add_argument("--baseline", type=program, help="an earlier binary to compare with")
    parser.add_argument("--baseline-shards", type=int, help="its number of shards (default: its own default)")
    parser.add_argument("--sql-pool", type=int, default=32, help="ejabberd's database connections (32)")
    parser.add_argument("--port", type=int, default=17401, help="the first of about 300 local ports (17401)")
    parser.add_argument("--directory", default="/var/tmp", help="where to keep data during the run (/var/tmp)")
    parser.add_argument("--results", type=pathlib.Path, default=pathlib.Path(".bench/results.json"), help="raw results")
    parser.add_argument("--resume", action="store_true", help="keep the raw results of parts that are not run again")
    parser.add_argument("--update", action="store_true", help="write the tables into the documents")
    parser.add_argument("--quick", action="store_true", help="use tiny sizes, to test this script")
    parser.add_argument("--set", nargs="+", type=pressure.setting, default=[], metavar="NAME=NUMBER", help="sizes of some parts")
    return parser.parse_args()


def main() -> int:
    def interrupt(number: int, _: object) -> None:
        if number == signal.SIGALRM:
            raise TimeoutError("the time limit was exceeded")
        raise KeyboardInterrupt

    options = parse()
    for number in (signal.SIGALRM, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, interrupt)
    # ejabberd inherits this limit, and needs a file for each user.
    files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
    options.results.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="messenger-bench-", dir=options.directory) as directory:
        # ejabberd and PostgreSQL may run as another user.
        os.chmod(directory, 0o711)
        run = Run(options, pathlib.Path(directory))
        if options.resume:
            run.results = {key: of for key, of in json.loads(options.results.read_text()).items() if key not in options.parts}
        with contextlib.suppress(KeyboardInterrupt):
            for name in options.parts:
                run.attempt(name, *PARTS[name])
                options.results.write_text(json.dumps(run.results))
    tables = bench_tables.render(run.results)
    for name, table in tables.items():
        print(f"## {name.capitalize()}\n\n{table}\n")
    if options.update:
        bench_tables.update(SCRIPTS.parent.parent, tables)
    if run.failed:
        say(f"these parts failed: {', '.join(run.failed)}")
    return 1 if run.failed else 0


if __name__ == "__main__":
    sys.exit(main())
