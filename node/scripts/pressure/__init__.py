"""The parts of bench.py that measure a cluster under pressure, with many tenants, or after the loss of its site.

This package starts the clusters and injects the faults. The clients are in sdk/typescript/scripts/pressure.
"""

import argparse
import contextlib
import dataclasses
import json
import os
import pathlib
import subprocess
import tempfile
import time
from collections.abc import Callable
from typing import Any

import bench_cold
from bench_servers import BenchError, Cluster, cluster, processor_seconds, running

from . import partition, standby, throttle

ROOT = pathlib.Path(__file__).resolve().parents[3]
HISTORY_DAYS = 3


def addresses(started: Cluster) -> dict[str, object]:
    """The cluster, as the clients expect it."""
    servers = [f"http://127.0.0.1:{started.port + at}" for at in range(len(started.pids))]
    return {"servers": servers, "admin": f"http://127.0.0.1:{started.port + 200}", "data": str(started.directory)}


@dataclasses.dataclass
class Trial:
    """One measurement on a new cluster."""

    binary: str
    directory: pathlib.Path
    port: int
    settings: dict[str, Any]
    baseline: str | None

    def cluster(self, environment: dict[str, str] | None = None) -> contextlib.AbstractContextManager[Cluster]:
        """The number of shards is the default, but naming it prevents splits during the measurement."""
        nodes = self.settings["nodes"]
        return cluster(self.binary, self.directory / "cluster", self.port, nodes, "--shards", str(2 * nodes), environment=environment)

    def reference(self) -> "Trial":
        """The same trial in another directory and on other ports, for a cluster to compare with."""
        (directory := self.directory / "reference").mkdir()
        return dataclasses.replace(self, directory=directory, port=self.port + 10)

    def set_background_percent(self) -> None:
        """Writes the setting into the nodes' configurations, for their next start."""
        for path in self.directory.glob("cluster/node-*/node.toml"):
            path.write_text(path.read_text().replace("[limits]\n", f"[limits]\nbackground_percent = {self.settings['percent']}\n"))

    def clients(self, scenario: str, started: Cluster, inject: Callable[[], None] = lambda: None, **extra: object) -> Any:
        """Runs the clients, calls `inject` when they are ready for the fault, and returns their result."""
        command = ["node", str(ROOT / "sdk/typescript/scripts/pressure/main.js"), scenario, json.dumps(self.settings | addresses(started) | extra)]
        with running(command, stdout=subprocess.PIPE) as child:
            for line in child.stdout or ():
                if (result := json.loads(line)) != "ready":
                    return result
                inject()
            raise BenchError(f"the clients exited with status {child.wait()}")


def cut_off(trial: Trial) -> Any:
    with partition.links(trial.directory, trial.port + 100, trial.settings["nodes"]) as (environment, cut), trial.cluster(environment) as started:
        return trial.clients("cut-off", started, cut.set)


def overload(trial: Trial) -> Any:
    """A second cluster with the same restriction measures the capacity."""
    with trial.cluster() as started, trial.reference().cluster() as reference, contextlib.ExitStack() as restrictions:
        began = used = 0.0

        def restrict() -> None:
            nonlocal began, used
            for pid in started.pids + reference.pids:
                restrictions.enter_context(throttle.restricted(pid, trial.settings["share"]))
            began, used = time.monotonic(), processor_seconds(started.pids)

        result = trial.clients("overload", started, restrict, reference=addresses(reference))
        return result | {"cores": (processor_seconds(started.pids) - used) / (time.monotonic() - began)}


def tenants(trial: Trial) -> Any:
    """A second cluster has the same users, threads and messages in one tenant."""
    with trial.cluster() as started, trial.reference().cluster() as reference:
        second = addresses(reference) | {"pids": reference.pids}
        return trial.clients("tenants", started, pids=started.pids, reference=second, ticks_per_s=os.sysconf("SC_CLK_TCK"))


def storm(trial: Trial) -> Any:
    with trial.cluster() as started:
        return trial.clients("storm", started)


def webhooks(trial: Trial) -> Any:
    with trial.cluster():
        trial.set_background_percent()
    with trial.cluster() as started:
        return trial.clients("webhooks", started)


def offloading(trial: Trial) -> Any:
    """The history is written under an earlier clock, so that the measured sends are too new to be offloaded."""
    with trial.cluster(os.environ | bench_cold.days_ago(trial.directory, HISTORY_DAYS)) as started:
        trial.clients("fill", started, days_ago=HISTORY_DAYS)
        trial.set_background_percent()
    with trial.cluster() as started:
        return trial.clients("offloading", started)


def lost_site(trial: Trial) -> Any:
    return standby.measure(trial.binary, trial.baseline, trial.directory, trial.port, trial.settings)


OVERLOAD = {"nodes": 1, "share": 0.25, "busy": 10, "quiet": 30, "times": 2.0, "seconds": 15, "transport": "rest"}
BACKGROUND = {"nodes": 3, "users": 128, "load": 0.5, "seconds": 12, "percent": 10}
PARTS: dict[str, tuple[Callable[[Trial], Any], dict[str, Any]]] = {
    "cut-off": (cut_off, {"nodes": 3, "users": 10, "seconds": 30}),
    "overload-rest": (overload, OVERLOAD),
    "overload-socket": (overload, OVERLOAD | {"transport": "socket"}),
    "overload-many": (overload, OVERLOAD | {"busy": 100}),
    "overload-tenant": (overload, OVERLOAD | {"busy": 1000, "busy_tenant": "busy", "quiet_tenant": "quiet"}),
    "tenants": (tenants, {"nodes": 3, "tenants": 2000, "seconds": 3, "rounds": 6}),
    "storm": (storm, {"nodes": 3, "devices": 400, "users": 20, "threads": 100, "seconds": 5}),
    "webhooks": (webhooks, BACKGROUND | {"seconds": 6, "rounds": 4}),
    "offloading": (offloading, BACKGROUND | {"threads": 24, "messages": 512}),
    "standby": (lost_site, {"messages": 5_000_000, "rate": 1000, "seconds": 300}),
}
QUICK = {"busy": 3, "quiet": 3, "users": 3, "devices": 6, "threads": 3, "messages": 128, "seconds": 2, "rounds": 1, "tenants": 4, "rate": 10}


def setting(text: str) -> tuple[str, float]:
    """Parses the argument NAME=NUMBER."""
    kinds = {name: type(value) for _, defaults in PARTS.values() for name, value in defaults.items() if not isinstance(value, str)}
    name, _, value = text.partition("=")
    if name not in kinds:
        raise argparse.ArgumentTypeError(f"{name} is not one of {', '.join(kinds)}")
    if not (number := kinds[name](value)) > 0:
        raise argparse.ArgumentTypeError(f"{name} must be positive")
    return name, number


def measure(name: str, options: argparse.Namespace, directory: pathlib.Path) -> Any:
    scenario, defaults = PARTS[name]
    changes = (QUICK if options.quick else {}) | dict(options.set)
    settings = {key: changes.get(key, value) for key, value in defaults.items()}
    if scenario is not lost_site and not (ROOT / "sdk/typescript/node_modules/ws").exists():
        subprocess.run([ROOT / ".ci/npm", "sdk/typescript"], check=True)
    with tempfile.TemporaryDirectory(dir=directory) as own:
        return scenario(Trial(options.binary, pathlib.Path(own), options.port, settings, options.baseline)) | {"settings": settings}
