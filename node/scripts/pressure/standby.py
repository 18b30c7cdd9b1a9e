"""Measures what follows the loss of a site or of a thread: a full restore, a standby, a switchover and `restore-threads`.

The primary is a `messenger dev` cluster. The others are prepared by `messenger init --restore`, as in the manual, and use TLS.
"""

import contextlib
import dataclasses
import datetime
import http.client
import json
import math
import os
import pathlib
import re
import shutil
import ssl
import subprocess
import sys
import time
import urllib.parse
import uuid
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import bench_s3
from bench_servers import BenchError, Cluster, cluster, listens, running, wait

NODES, SHARDS, COPIES_AT_ONCE = 3, 6, 16
# Enough threads to write to every shard during the switchover.
THREADS = 32
RESTORED_MESSAGES = 100
CONTENT = "aGVsbG8="


class RejectedError(BenchError):
    """A node responded with an error."""


@dataclasses.dataclass
class Site:
    """A cluster, as its operator and its users reach it."""

    binary: str
    port: int
    environment: dict[str, str]
    tls: ssl.SSLContext | None = None

    def run(self, *arguments: object) -> str:
        done = subprocess.run([self.binary, *map(str, arguments)], env=self.environment, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise BenchError(f"`{' '.join(map(str, arguments))}` exited with status {done.returncode}: {done.stderr[-500:]}")
        return done.stdout

    def seconds(self, *arguments: object) -> float:
        began = time.monotonic()
        self.run(*arguments)
        return time.monotonic() - began

    def request(self, token: str, method: str, path: str, body: Any = None, key: str | None = None) -> Any:
        address = ("127.0.0.1", self.port)
        opened = http.client.HTTPSConnection(*address, timeout=30, context=self.tls) if self.tls else http.client.HTTPConnection(*address, timeout=30)
        headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json", "Idempotency-Key": key or str(uuid.uuid4())}
        with contextlib.closing(opened) as connection:
            connection.request(method, path, body and json.dumps(body), headers)
            response = connection.getresponse()
            content = response.read()
        if response.status >= 300:
            raise RejectedError(f"{method} {path} returned {content!r}")
        return json.loads(content or "null")

    def group(self, token: str) -> str:
        return str(self.request(token, "POST", "/v1/threads", {"type": "GROUP", "title": "bench", "participants": ["bench-member"]})["id"])

    def send(self, token: str, thread: str, number: int) -> str | None:
        """Returns the id of the message if it is accepted. It is safe to repeat."""
        message = {"client_seq": number, "ciphertext": CONTENT}
        with contextlib.suppress(RejectedError, OSError, http.client.HTTPException):
            return str(self.request(token, "POST", f"/v1/threads/{thread}/messages", message, f"{thread}-{number}")["id"])
        return None

    def messages(self, token: str, thread: str) -> set[str]:
        """The ids of the messages that have their content."""
        found: set[str] = set()
        cursor = ""
        while True:
            page = self.request(token, "GET", f"/v1/threads/{thread}/messages?page_size=100{cursor}")
            found |= {message["id"] for message in page["messages"] if message.get("ciphertext") == CONTENT}
            if not page["next_cursor"]:
                return found
            cursor = f"&cursor={page['next_cursor']}"

    def lag(self) -> float:
        standby = json.loads(self.run("cluster", "status", "--output", "json"))["standby"]
        return float(standby["lag_ms"]) / 1000 if standby["state"] == "following" else math.inf


@dataclasses.dataclass
class Scenario:
    """The primary and its backup location."""

    directory: pathlib.Path
    bucket: bench_s3.Bucket
    primary: Site
    settings: dict[str, Any]

    def start(self) -> contextlib.AbstractContextManager[Cluster]:
        site = self.primary
        return cluster(site.binary, self.directory / "primary", site.port, NODES, "--shards", str(SHARDS), environment=self.bucket.environment)

    def token(self, user: str) -> str:
        return self.primary.run("token", user, "--ttl", "1d").strip()

    def load(self, started: Cluster, seconds: int) -> list[str]:
        rate = self.settings["rate"]
        load = f"--groups 0 --no-read --pairs {min(rate, 500)} --connections {min(rate, 512)} --rate {rate} --warmup 0s --seconds {seconds}s"
        return ["bench", "chat", *started.target(), *load.split(), "--output", "json"]

    def fill(self, started: Cluster) -> int:
        stored, seconds, wanted = 0, 1, self.settings["messages"]
        while stored < wanted:
            load = f"--transport socket --clients {min(64, math.ceil(wanted / 1000))} --in-flight 32 --warmup 0s --seconds {seconds}s --output json"
            report = json.loads(self.primary.run("bench", "send", *started.target(), *load.split()))
            stored += report["acked"]
            seconds = max(1, min(60, math.ceil((wanted - stored) / max(1, report["acked_per_s"]))))
        return stored

    def wait_until_restorable(self) -> str:
        """Returns the time of the call, once the backup location has everything before it."""
        now = datetime.datetime.now(datetime.UTC)

        def is_restorable() -> bool:
            time.sleep(1)
            windows = json.loads(self.primary.run("backup", "list", self.bucket.place, "--output", "json"))["windows"]
            return any(datetime.datetime.fromisoformat(window["to"]) >= now for window in windows)

        wait("shipping the log", is_restorable, 1800)
        return now.isoformat(timespec="milliseconds")

    @contextlib.contextmanager
    def prepared(self, binary: str, *options: object) -> Iterator[Site]:
        """Runs a new cluster that waits for a restore."""
        directory, port, environment = self.directory / "new", self.primary.port + 10, self.bucket.environment
        hosts = [f"127.0.0.1:{port + at}" for at in range(NODES)]
        places = ["--dir", directory / "etc", "--data-dir", directory / "data", "--media", directory / "media"]
        self.primary.run("init", *hosts, *places, "--restore", self.bucket.place, "--old-keys", self.directory / "primary/keys/dev.json", *options)
        with contextlib.ExitStack() as nodes:
            nodes.callback(shutil.rmtree, directory, ignore_errors=True)
            for config in directory.glob("etc/node-*/node.toml"):
                # As in `messenger dev`, because the nodes share the machine's memory.
                config.write_text(f"{config.read_text()}\n[limits]\nstore_bytes = {512 << 20}\n")
                log = nodes.enter_context(config.with_name("log").open("w"))
                nodes.enter_context(running([binary, "serve", "--config", config], env=environment, stderr=log))
            wait("starting the cluster", lambda: all(listens(port + 200 + at) for at in range(NODES)), 90)
            variables = dict(re.findall(r"export (\w+)='(.*)'", (directory / "etc/operator.env").read_text()))
            yield Site(binary, port, environment | variables, ssl.create_default_context(cafile=variables["MESSENGER_CA"]))

    def copy(self) -> dict[str, float]:
        """Downloads every object of the location to the local disk."""
        variables, (name, prefix) = self.bucket.environment, self.bucket.place.removeprefix("s3://").split("/")
        url, target = f"{variables['AWS_ENDPOINT']}/{name}", self.directory / "copy"

        def curl(config: str, *options: str) -> str:
            config += f'user = "{variables["AWS_ACCESS_KEY_ID"]}:{variables["AWS_SECRET_ACCESS_KEY"]}"\n'
            signed = ["--aws-sigv4", f"aws:amz:{variables['AWS_REGION']}:s3", "--header", "x-amz-content-sha256: UNSIGNED-PAYLOAD"]
            command = ["curl", "--no-progress-meter", "--fail", "--fail-early", "--noproxy", "*", *signed, *options, "--config", "-"]
            return subprocess.run(command, input=config, stdout=subprocess.PIPE, text=True, check=True).stdout

        os.sync()
        began, keys, after = time.monotonic(), [], ""
        while page := re.findall("<Key>(.*?)</Key>", curl(f'url = "{url}?list-type=2&prefix={prefix}%2F{after}"\n')):
            keys += page
            after = f"&start-after={urllib.parse.quote(page[-1], safe='')}"
        downloads = "".join(f'url = "{url}/{key}"\noutput = "{target}/{at}"\n' for at, key in enumerate(keys))
        curl(downloads, "--create-dirs", "--parallel", "--parallel-immediate", "--parallel-max", str(COPIES_AT_ONCE))
        os.sync()
        seconds, sizes = time.monotonic() - began, {key: (target / str(at)).stat().st_size for at, key in enumerate(keys)}
        shutil.rmtree(target)
        # A restore reads neither the audit log nor the log that precedes the backup.
        return {"copy_s": seconds, "bytes": sum(sizes.values()), "restored_bytes": sum(size for key, size in sizes.items() if "/chunks/" in key)}

    def restore(self, binary: str) -> float:
        # With another location for its own backups, the restored cluster does not take over that of the primary.
        with self.prepared(binary, "--backups", self.directory / "new/backups") as site:
            os.sync()
            return site.seconds("restore", self.bucket.place)

    def restore_thread(self) -> float:
        """Restores the messages that the admin of a group has deleted."""
        site, admin, member = self.primary, self.token("bench-admin"), self.token("bench-member")
        thread = site.group(admin)
        sent = {site.send(member, thread, number + 1) for number in range(RESTORED_MESSAGES)}
        before = self.wait_until_restorable()
        for message in sent:
            site.request(admin, "DELETE", f"/v1/messages/{message}")
        seconds = site.seconds("restore-threads", self.bucket.place, "--at", before, "--thread", thread)
        if site.messages(admin, thread) != sent:
            raise BenchError("the restored thread lacks messages")
        return seconds

    def follow(self, started: Cluster, standby: Site) -> dict[str, Any]:
        standby.run("restore", self.bucket.place, "--standby")
        wait("catching up", lambda: standby.lag() <= 120, 1800)
        # An idle primary reports its progress only once a minute, so the lag is high when the load starts.
        lags: list[float] = []
        warmup = min(30, self.settings["seconds"])
        with running([self.primary.binary, *self.load(started, warmup + self.settings["seconds"])], stdout=subprocess.PIPE) as load:
            time.sleep(warmup)
            while not lags or load.poll() is None:
                time.sleep(1)
                lags.append(standby.lag())
            return {"lags": lags, "load": json.loads(load.communicate()[0])}

    def switch_over(self, started: Cluster, standby: Site) -> dict[str, float]:
        admin, member = self.token("bench-admin"), self.token("bench-member")
        accepted: dict[str, set[str]] = {self.primary.group(admin): set() for _ in range(THREADS)}

        def send_to(thread: str) -> None:
            accepted[thread].update(filter(None, [self.primary.send(admin, thread, len(accepted[thread]) + 1)]))

        def send_to_all() -> None:
            # The sends are concurrent, so that the demotion finds some in flight on every shard.
            with ThreadPoolExecutor(THREADS) as senders:
                list(senders.map(send_to, accepted))

        with ThreadPoolExecutor() as pool, running([self.primary.binary, *self.load(started, 3600)], stdout=subprocess.DEVNULL):
            until = time.monotonic() + min(20, self.settings["seconds"])
            while time.monotonic() < until:
                send_to_all()
            demotion = pool.submit(self.primary.seconds, "cluster", "demote")
            while not demotion.done():
                send_to_all()
            # A message that the primary accepted now would be lost too.
            send_to_all()
            result = {"demote_s": demotion.result()}
            began, promotion, thread = time.monotonic(), pool.submit(standby.run, "cluster", "promote"), next(iter(accepted))
            wait("the first send", lambda: bool(standby.send(member, thread, 1) or (promotion.done() and promotion.exception())), 120)
            result["promote_s"] = time.monotonic() - began
            promotion.result()
        lost = [messages - standby.messages(admin, thread) for thread, messages in accepted.items()]
        return result | {"accepted": sum(map(len, accepted.values())), "lost": sum(map(len, lost))}


def measure(binary: str, baseline: str | None, directory: pathlib.Path, port: int, settings: dict[str, Any]) -> dict[str, Any]:
    result: dict[str, Any] = {}

    def record(figures: dict[str, Any]) -> None:
        """Prints the figures at once, because the run is long and a later step can fail."""
        result.update(figures)
        print(f"bench:   {json.dumps(figures)}", file=sys.stderr, flush=True)

    with bench_s3.bucket(directory / "s3", port + 300) as bucket:
        operator = {"MESSENGER_HOME": str(directory / "primary"), "MESSENGER_ADMIN": f"http://127.0.0.1:{port + 200}"}
        scenario = Scenario(directory, bucket, Site(binary, port, bucket.environment | operator), settings)
        with scenario.start() as started:
            record({"messages": scenario.fill(started)})
        for path in directory.glob("primary/node-*/node.toml"):
            path.write_text(f'{path.read_text()}\n[backup]\nplace = "{bucket.place}"\ncontinuous = true\noperator = "../keys/operator"\n')
        with scenario.start() as started:
            scenario.wait_until_restorable()
            # A restore usually has some log to replay.
            scenario.primary.run(*scenario.load(started, min(10, settings["seconds"])))
            scenario.wait_until_restorable()
        record(scenario.copy())
        record({"restore_s": scenario.restore(binary)})
        if baseline:
            try:
                record({"baseline_s": scenario.restore(baseline)})
            except BenchError as error:
                # An earlier release cannot read a later data version.
                record({"baseline_error": str(error)})
        with scenario.start() as started:
            record({"thread_s": scenario.restore_thread()})
            with scenario.prepared(binary, "--standby") as standby:
                record(scenario.follow(started, standby))
                record(scenario.switch_over(started, standby))
    return result
