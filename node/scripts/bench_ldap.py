#!/usr/bin/env python3
"""Measures the LDAP synchronization of a local three-node cluster against slapd, and prints the results as JSON.

Times the first synchronization while messages are sent at a fixed rate, compares their p99 latency with that of an otherwise idle
cluster, and counts what a second synchronization without changes writes. Run .ci/servers first, which unpacks slapd.
"""

import argparse
import concurrent.futures
import contextlib
import json
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from typing import Any

from bench_counts import REPLICAS, totals
from bench_servers import BenchError, Cluster, cluster, running, wait

SUFFIX = "dc=example,dc=test"
SERVER = pathlib.Path(__file__).resolve().parents[2] / "tests/src/servers/directory.py"
GROUPS_PER_USER = 3


def entries(users: int, groups: int) -> Iterator[str]:
    """Every user is in the first group and in up to three others. Every tenth group also contains the next one."""
    members: list[set[str]] = [set() for _ in range(groups)]
    for user in range(users):
        dn = f"uid=user{user},ou=people,{SUFFIX}"
        names = f"uid: user{user}\ncn: First{user} Last{user}\ngivenName: First{user}\nsn: Last{user}"
        yield f"dn: {dn}\nobjectClass: inetOrgPerson\n{names}\nmail: user{user}@example.test\n"
        for group in (0, *((user * GROUPS_PER_USER + nth) % groups for nth in range(GROUPS_PER_USER))):
            members[group].add(dn)
    for group, dns in enumerate(members):
        if group % 10 == 1 or not dns:
            dns.add(f"cn=team{group + 1},ou=groups,{SUFFIX}")
        values = "".join(f"member: {dn}\n" for dn in sorted(dns))
        yield f"dn: cn=team{group},ou=groups,{SUFFIX}\nobjectClass: groupOfNames\ncn: team{group}\n{values}"


@contextlib.contextmanager
def slapd(directory: pathlib.Path, port: int, users: int, groups: int) -> Iterator[str]:
    """Yields the configuration section for the server."""
    directory.mkdir()
    ldif = directory / "load.ldif"
    ldif.write_text("\n".join(entries(users, groups)))
    settings = json.dumps({"kind": "slapd", "directory": str(directory), "port": port, "ldif": str(ldif)})
    environment = {**os.environ, "SERVER": settings}
    # The server ends when its standard input is closed.
    with subprocess.Popen([sys.executable, SERVER], stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=environment) as server:
        if not (server.stdout and server.stdout.readline()):
            raise BenchError("slapd did not start; run .ci/servers")
        yield f"""
[accounts.ldap]
urls = ["ldaps://127.0.0.1:{port + 1}"]
ca_certificates = "{directory}/ca.pem"
bind_dn = "cn=reader,{SUFFIX}"
bind_password_file = "{directory}/password"
user_base_dn = "ou=people,{SUFFIX}"
group_base_dn = "ou=groups,{SUFFIX}"
sync_interval_seconds = 0
"""


@contextlib.contextmanager
def configured(binary: str, directory: pathlib.Path, port: int, section: str) -> Iterator[Cluster]:
    """`messenger dev` creates the cluster. It rewrites the configuration at every start, so the nodes are then run directly."""
    with cluster(binary, directory, port, REPLICAS):
        pass
    with contextlib.ExitStack() as stack:
        log = stack.enter_context((directory / "nodes.log").open("w"))
        pids = []
        for config in sorted(directory.glob("*/node.toml")):
            config.write_text(config.read_text() + section)
            pids.append(stack.enter_context(running([binary, "serve", "--config", config], stdout=log, stderr=log)).pid)
        yield Cluster(binary, directory, port, pids)


def run_json(nodes: Cluster, *arguments: str) -> Any:
    output = subprocess.run([nodes.binary, *arguments, "--output", "json"], stdout=subprocess.PIPE, text=True, check=True)
    return json.loads(output.stdout)


def operate(nodes: Cluster, *arguments: str) -> Any:
    return run_json(nodes, *arguments, "--admin", f"http://127.0.0.1:{nodes.port + 200}", "--data", str(nodes.directory))


def synchronize(nodes: Cluster) -> dict[str, Any]:
    """Runs a synchronization, and waits for the jobs that it caused."""
    started = time.monotonic()
    report = operate(nodes, "ldap", "sync")
    wait("the remaining jobs", lambda: not any(kind["due"] for kind in operate(nodes, "jobs", "list")["kinds"]), 1800)
    counts = {changes["action"]: changes["count"] for changes in report["changes"]}
    return {"seconds": round(time.monotonic() - started, 1), "members_added": report["members_added"], **counts}


def measure(nodes: Cluster, rate: int, window: int) -> dict[str, Any]:
    def send_p99() -> float:
        load = ["--transport", "rest", "--pairs", "16", "--rate", str(rate), "--seconds", f"{window}s", "--warmup", "1s"]
        report = run_json(nodes, "bench", "deliver", *load, *nodes.target())
        if report["errors"] or report["missing"]:
            raise BenchError(f"messages were lost: {report}")
        return float(report["p99_ms"])

    send_p99()
    usual = [send_p99() for _ in range(3)]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        first = pool.submit(synchronize, nodes)
        during = [send_p99()]
        while not first.done():
            during.append(send_p99())
    before = totals(nodes)
    second = synchronize(nodes)
    after = totals(nodes)
    second |= {name: round((after[name] - before[name]) / REPLICAS) for name in ("entries", "rows_written")}
    return {
        "first": first.result(),
        "usual_p99_ms": usual,
        "p99_ms_during_first": during,
        "median_p99_ratio": round(statistics.median(during) / statistics.median(usual), 2),
        "worst_p99_ratio": round(max(during) / statistics.median(usual), 2),
        "unchanged": second,
    }


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", help="the messenger program; use an optimized build")
    parser.add_argument("--users", type=int, default=50_000)
    parser.add_argument("--groups", type=int, default=2_000)
    parser.add_argument("--rate", type=int, default=200, help="messages per second")
    parser.add_argument("--window", type=int, default=10, help="seconds of each latency measurement")
    parser.add_argument("--changes-per-second", type=int, help="overrides the default pace")
    parser.add_argument("--port", type=int, default=8301, help="the first client port; slapd listens 50 higher")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="messenger-ldap-") as scratch:
        root = pathlib.Path(scratch)
        with slapd(root / "slapd", options.port + 50, options.users, options.groups) as section:
            pace = f"changes_per_second = {options.changes_per_second}\n" if options.changes_per_second else ""
            with configured(options.binary, root / "cluster", options.port, section + pace) as nodes:
                result = measure(nodes, options.rate, options.window)
    print(json.dumps({"users": options.users, "groups": options.groups, **result}, indent=2))


if __name__ == "__main__":
    try:
        main()
    except (BenchError, subprocess.CalledProcessError) as error:
        sys.exit(f"bench_ldap: {error}")
