#!/usr/bin/env python3
"""Measures a cluster that grows and shrinks under load: 3 -> 4 -> 5 -> 3 nodes, with many messages stored.

Everything runs on this machine, load included. Prints Markdown: how long messages take to reach an online device, by
REST and at half the rate that saturates the cluster, while nothing moves and while shards move, as nodes are configured
by default; how long a node that is started again takes until it is ready; and how fast replicas move when nothing holds
them back.

  node/scripts/grow.py [path of the messenger binary]

MESSAGES=1000000  SHARDS=16  CLIENTS=64  RATE=  BASE_PORT=17401  GROW_DIR=.bench/grow
"""

import functools
import json
import os
import pathlib
import shutil
import subprocess
import sys
import time
import tomllib
import urllib.error
import urllib.request
from collections.abc import Callable, Iterable
from typing import Any

import missing

MESSENGER = str(pathlib.Path(sys.argv[1] if len(sys.argv) > 1 else shutil.which("messenger") or "messenger").absolute())
MESSAGES = int(os.environ.get("MESSAGES", "1000000"))
SHARDS = os.environ.get("SHARDS", "16")
CLIENTS = os.environ.get("CLIENTS", "64")
# Many at once store the most.
FILLERS = "256"
BASE = int(os.environ.get("BASE_PORT", "17401"))
DIR = pathlib.Path(os.environ.get("GROW_DIR", ".bench/grow")).absolute()
# Then replicas move as fast as disks and processors let them.
UNTHROTTLED = "moves_per_node = 4\nmove_bytes_per_second = 1073741824\n"
# Each step of growing or shrinking ends in this time, or is given up.
SETTLED_WITHIN = 1800

children: list[subprocess.Popen[bytes]] = []


def say(what: str) -> None:
    print(f"grow: {what}", file=sys.stderr, flush=True)


def url(node: int, offset: int = 0) -> str:
    return f"http://127.0.0.1:{BASE + offset + node - 1}"


SERVERS = ",".join(url(node) for node in (1, 2, 3))


def run(*arguments: str) -> str:
    done = subprocess.run([MESSENGER, *arguments, "--data", DIR], stdout=subprocess.PIPE, text=True, check=True)
    return done.stdout


def start(*arguments: str, log: str) -> subprocess.Popen[bytes]:
    with open(DIR / log, "w") as file:
        child = subprocess.Popen([MESSENGER, *arguments], stdout=file, stderr=file)
    children.append(child)
    return child


def config_of(node: int) -> pathlib.Path:
    return DIR / f"node-{node}" / "node.toml"


def admin_offset() -> tuple[int, int]:
    first = tomllib.loads(config_of(1).read_text())["cluster"]["nodes"][0]
    return int(first["admin_addr"].rsplit(":")[-1]) - BASE, int(first["peer_addr"].rsplit(":")[-1]) - BASE


def ready(node: int, admin: int) -> bool:
    try:
        with urllib.request.urlopen(f"{url(node, admin)}/readyz", timeout=2) as answer:
            return bool(answer.status == 200)
    except (urllib.error.URLError, OSError):
        return False


def wait(what: str, reached: Callable[[], bool], within: float = SETTLED_WITHIN, every: float = 0.05) -> float:
    begun = time.monotonic()
    while not reached():
        if time.monotonic() - begun > within:
            sys.exit(f"grow: {what} took more than {within} s")
        time.sleep(every)
    return time.monotonic() - begun


def status(admin: int) -> Any:
    return json.loads(run("cluster", "status", "--output", "json", "--admin", url(1, admin)))


def settled(nodes: int, admin: int) -> bool:
    """Whether nothing moves, and no node has more than its part of the replicas and of the leaders."""
    state = status(admin)
    if state["moves"]["in_flight"] or state["moves"]["to_move"]:
        return False
    replicas: dict[int, int] = {}
    leaders: dict[int, int] = {}
    for shard in state["shards"]:
        leaders[shard["leader"]] = leaders.get(shard["leader"], 0) + 1
        for replica in shard["replicas"]:
            replicas[replica["node"]] = replicas.get(replica["node"], 0) + 1

    def most(total: int) -> int:
        return -(-total // nodes)

    return (
        len(replicas) == nodes
        and max(replicas.values()) <= most(3 * int(SHARDS))
        and max(leaders.values()) <= most(int(SHARDS))
    )


def sent(admin: int, nodes: Iterable[int]) -> tuple[float, float]:
    """Bytes of replicas that were sent so far, and the seconds it took each of them, in all."""
    key = (DIR / "keys" / "operator").read_text().strip()
    total, seconds = "messenger_snapshot_sent_bytes_total", "messenger_snapshot_send_seconds_sum"
    found = {total: 0.0, seconds: 0.0}
    for node in nodes:
        asked = urllib.request.Request(f"{url(node, admin)}/metrics", headers={"Authorization": f"Bearer {key}"})
        with urllib.request.urlopen(asked, timeout=10) as answer:
            for line in answer.read().decode().splitlines():
                name, _, value = line.partition(" ")
                if name in found:
                    found[name] += float(value)
    return found[total], found[seconds]


def configure(node: int, admin: int, peer: int, limits: str = "") -> None:
    """The configuration of a node that joins."""
    first = tomllib.loads(config_of(1).read_text())
    config_of(node).parent.mkdir()

    def address(offset: int) -> str:
        return f'"127.0.0.1:{BASE + offset + node - 1}"'

    config_of(node).write_text(
        f'[node]\ndata_dir = "data"\nzone = "zone-{node}"\nclient_addr = {address(0)}\npeer_addr = {address(peer)}\n'
        f'admin_addr = {address(admin)}\n[cluster]\nid = "{first["cluster"]["id"]}"\n'
        f'[auth]\nkeys = "{first["auth"]["keys"]}"\noperators = "{first["auth"]["operators"]}"\n'
        f"[limits]\n{limits}"
    )


def main() -> None:
    shutil.rmtree(DIR, ignore_errors=True)
    DIR.mkdir(parents=True)
    dev = ["dev", "--nodes", "3", "--shards", SHARDS, "--data", str(DIR), "--base-port", str(BASE)]
    # Made once, for its configurations: nodes are started again one by one later on.
    cluster = start(*dev, log="dev")
    wait("starting the cluster", lambda: config_of(3).exists() and "ready:" in (DIR / "dev").read_text(), 60)
    cluster.terminate()
    cluster.wait()

    def serve(node: int) -> subprocess.Popen[bytes]:
        return start("serve", "--config", str(config_of(node)), log=f"node-{node}.log")

    founders = [serve(node) for node in (1, 2, 3)]
    admin, peer = admin_offset()
    wait("starting the cluster", lambda: all(ready(node, admin) for node in (1, 2, 3)), 60)

    stored = 0
    while stored < MESSAGES:
        window = ["--seconds", "30s", "--warmup", "1s", "--output", "json"]
        report = json.loads(run("bench", "send", "--server", SERVERS, "--transport", "rest", "--clients", FILLERS, *window))
        stored += int(report["acked_per_s"] * 31)
        say(f"{stored} messages stored")

    def deliver(rate: int) -> Any:
        window = ["--rate", str(rate), "--pairs", CLIENTS, "--seconds", "15s", "--output", "json"]
        return json.loads(run("bench", "deliver", "--server", SERVERS, "--transport", "rest", *window))

    # What the same load comes to when it asks for more than there is.
    report = deliver(1_000_000)
    most = report["sent"] / report["seconds"]
    half = int(os.environ.get("RATE") or most / 2)
    lost = {"failed": 0, "missing": 0}

    def delivered() -> float:
        """One window of load."""
        report = deliver(half)
        lost["failed"] += sum(report["errors"].values())
        lost["missing"] += report["missing"]
        return float(report["p99_ms"])

    rows: list[tuple[str, float, list[float], tuple[float, float]]] = []
    rows.append(("no moves, right after loading", 0, [delivered() for _ in range(4)], (0, 0)))

    def step(what: str, act: Callable[[], None], nodes: int) -> None:
        """Measures window after window, from a change until every node has its part."""
        before, begun = sent(admin, range(1, 4)), time.monotonic()
        act()
        windows = [delivered()]
        while not settled(nodes, admin):
            windows.append(delivered())
            if time.monotonic() - begun > SETTLED_WITHIN:
                sys.exit(f"grow: {what}: not settled after {SETTLED_WITHIN} s")
        now = sent(admin, range(1, 4))
        moved = (now[0] - before[0], now[1] - before[1])
        rows.append((what, time.monotonic() - begun, windows, moved))
        say(f"{what}: {rows[-1]}")
        # More nodes have more to do at the same load, on the same processors.
        rows.append((f"no moves, {nodes} nodes", 0, [delivered() for _ in range(3)], (0, 0)))

    def join(node: int, limits: str = "") -> None:
        configure(node, admin, peer, limits)
        credential = ["--credential-file", str(DIR / "keys" / "operator")]
        log = f"node-{node}.log"
        start("serve", "--config", str(config_of(node)), "--join", url(1, admin), *credential, log=log)
        wait(f"starting node {node}", lambda: ready(node, admin), 60)

    def drain(node: int) -> None:
        run("cluster", "drain", str(node), "--admin", url(1, admin))

    step("a fourth node joins", lambda: join(4), 4)
    step("a fifth node joins", lambda: join(5), 5)
    step("the fifth node is drained", lambda: drain(5), 4)
    run("cluster", "remove", "5", "--admin", url(1, admin))
    step("the fourth node is drained", lambda: drain(4), 3)
    run("cluster", "remove", "4", "--admin", url(1, admin))

    again = []
    for node in (1, 2, 3):
        config = config_of(node)
        config.write_text(config.read_text().replace("[limits]\n", f"[limits]\n{UNTHROTTLED}"))
        founders[node - 1].terminate()
        founders[node - 1].wait()
        serve(node)
        again.append(wait(f"starting node {node}", functools.partial(ready, node, admin), 60))
    wait("starting the cluster", lambda: settled(3, admin))
    before = sent(admin, range(1, 4))
    begun = time.monotonic()
    join(6, UNTHROTTLED)
    wait("moving replicas to the new node", lambda: settled(4, admin))
    alone = time.monotonic() - begun
    now = sent(admin, range(1, 4))
    bytes_alone, seconds_alone = now[0] - before[0], now[1] - before[1]

    print(f"{stored} messages in {SHARDS} shards; {half} messages/s, half the peak rate of three nodes ({most:.0f}).")
    print(f"A restarted node is ready within {max(again):.1f} s.")
    speed = f", each transfer at {bytes_alone / seconds_alone / 1e6:.0f} MB/s" if seconds_alone else ""
    print(
        f"Without load and unthrottled, a new node receives {bytes_alone / 1e6:.0f} MB of replicas in {alone:.1f} s: "
        f"{bytes_alone / alone / 1e6:.0f} MB/s{speed}."
    )
    print(f"Permanently failed sends: {lost['failed']}; acknowledged but not delivered: {lost['missing']}.")
    count, gone, torn = missing.check(MESSENGER, str(DIR), url(1))
    print(f"Of {count} acknowledged messages, {len(gone)} are missing; {len(torn)} threads have gaps.\n")
    print("| | duration | delivery p99 per 15 s window: median | worst | replica data sent | rate per transfer |")
    print("|---|--:|--:|--:|--:|--:|")
    for what, took, windows, (sent_bytes, seconds) in rows:
        windows.sort()
        speed = f"{sent_bytes / seconds / 1e6:.0f} MB/s" if seconds else ""
        middle, worst = windows[len(windows) // 2], windows[-1]
        print(f"| {what} | {took:.0f} s | {middle:.0f} ms | {worst:.0f} ms | {sent_bytes / 1e6:.0f} MB | {speed} |")
    if gone or torn:
        sys.exit(f"grow: acknowledged messages are missing: {(gone + torn)[:10]}")


if __name__ == "__main__":
    try:
        main()
    finally:
        for child in children:
            if child.poll() is None:
                child.terminate()
        for child in children:
            child.wait()
