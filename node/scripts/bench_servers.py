"""Starts and stops the servers that bench.py measures: a local Messenger cluster, and ejabberd with PostgreSQL.

Everything listens on loopback and keeps its files in the directory that the caller passes. Only processes that were
started here are signaled.
"""

import contextlib
import dataclasses
import json
import os
import pathlib
import pwd
import re
import signal
import socket
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any

PACKAGES = pathlib.Path.home() / ".cache" / "messenger" / "peers" / "ejabberd"
STOP_WITHIN = 20

EJABBERD_CONFIG = """
hosts: [localhost]
loglevel: warning
acme: {{auto: false}}
listen:
  - {{port: {port}, ip: 127.0.0.1, module: ejabberd_c2s, backlog: 1024, shaper: none}}
auth_method: sql
default_db: sql
sql_type: pgsql
sql_server: 127.0.0.1
sql_port: {sql_port}
sql_database: postgres
sql_username: bench
sql_password: "{password}"
sql_pool_size: {pool}
cache_size: 100000
modules:
  mod_mam: {{default: always, assume_mam_usage: true}}
  mod_stream_mgmt: {{}}
"""


class BenchError(Exception):
    """A measurement cannot continue."""


def wait(what: str, reached: Callable[[], bool], within: float) -> None:
    deadline = time.monotonic() + within
    while not reached():
        if time.monotonic() > deadline:
            raise BenchError(f"{what} took more than {within:.0f} s")
        time.sleep(0.1)


@contextlib.contextmanager
def running(
    command: Sequence[str | pathlib.Path], stop: signal.Signals = signal.SIGKILL, **options: Any
) -> Iterator[subprocess.Popen[str]]:
    """Runs a command in a new process group, and ends that group on exit."""
    child = subprocess.Popen(command, text=True, process_group=0, **{"stdin": subprocess.DEVNULL, **options})
    try:
        yield child
    finally:
        if child.poll() is None and stop != signal.SIGKILL:
            os.killpg(child.pid, stop)
            with contextlib.suppress(subprocess.TimeoutExpired):
                child.wait(STOP_WITHIN)
        if child.poll() is None:
            os.killpg(child.pid, signal.SIGKILL)
        child.wait()


def stat_of(pid: int) -> list[str]:
    """The fields of /proc/PID/stat after the command name."""
    return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()


def processor_seconds(pids: Sequence[int]) -> float:
    return sum(int(of[11]) + int(of[12]) for of in map(stat_of, pids)) / os.sysconf("SC_CLK_TCK")


def resident_bytes(pids: Sequence[int]) -> int:
    pages = (int(pathlib.Path(f"/proc/{pid}/statm").read_text().split()[1]) for pid in pids)
    return sum(pages) * os.sysconf("SC_PAGE_SIZE")


def listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@dataclasses.dataclass
class Cluster:
    """A running `messenger dev`."""

    binary: str
    directory: pathlib.Path
    port: int
    pids: list[int]

    def target(self) -> list[str]:
        """The arguments that direct `messenger bench` to this cluster."""
        servers = ",".join(f"http://127.0.0.1:{self.port + at}" for at in range(len(self.pids)))
        return ["--server", servers, "--data", str(self.directory)]

    def operate(self, *arguments: str) -> str:
        admin = ["--admin", f"http://127.0.0.1:{self.port + 200}", "--data", str(self.directory)]
        command = [self.binary, "cluster", *arguments, *admin]
        return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout

    def shards(self) -> Any:
        return json.loads(self.operate("status", "--output", "json"))["shards"]


@contextlib.contextmanager
def cluster(
    binary: str, directory: pathlib.Path, port: int, nodes: int, *arguments: str, environment: dict[str, str] | None = None
) -> Iterator[Cluster]:
    directory.mkdir(exist_ok=True)
    log = directory / "dev.log"
    command = [binary, "dev", "--nodes", str(nodes), "--data", str(directory), "--base-port", str(port), *arguments]
    pids: list[int] = []
    try:
        with log.open("w") as output, running(command, stdout=output, stderr=output, env=environment) as dev:
            wait("starting the cluster", lambda: dev.poll() is not None or "Ctrl-C" in log.read_text(), 90)
            if dev.poll() is not None:
                raise BenchError(f"the cluster did not start: {log.read_text()[-500:]}")
            pids = [int(pid) for pid in re.findall(r"  process (\d+)", log.read_text())]
            try:
                yield Cluster(binary, directory, port, pids)
            finally:
                # The data is discarded, so the nodes need not drain.
                for pid in pids:
                    with contextlib.suppress(OSError):
                        if int(stat_of(pid)[1]) == dev.pid:
                            os.kill(pid, signal.SIGKILL)
    finally:
        ports = [port + offset + at for offset in (0, 100, 200) for at in range(len(pids))]
        wait("stopping the cluster", lambda: not any(map(listens, ports)), STOP_WITHIN)


def download_ejabberd() -> list[pathlib.Path]:
    """Downloads Debian's packages once. They are never installed, because that would start system services."""
    complete = PACKAGES / "complete"

    def needed(*options: str) -> set[str]:
        wanted = ["ejabberd", "erlang-p1-pgsql", "postgresql"]
        command = ["apt-get", "install", "--simulate", "--no-install-recommends", *options, *wanted]
        plan = subprocess.run(command, capture_output=True, text=True, check=True).stdout
        return set(re.findall(r"^Inst (\S+)", plan, re.MULTILINE))

    if not complete.exists():
        PACKAGES.mkdir(parents=True, exist_ok=True)
        if os.geteuid() == 0:
            subprocess.run(["apt-get", "update", "-qq"], capture_output=True, check=False)
        # The servers are unpacked even if they are installed. Libraries are unpacked only if they are missing.
        everything = needed("-o", "Dir::State::status=/dev/null")
        servers = {name for name in everything if re.match(r"ejabberd|erlang-|postgresql-(client-)?\d", name)}
        libraries = {name for name in needed() if name.startswith("lib")}
        subprocess.run(["apt-get", "download", *servers, *libraries], cwd=PACKAGES, capture_output=True, check=True)
        complete.touch()
    return sorted(PACKAGES.glob("*.deb"))


@dataclasses.dataclass
class Ejabberd:
    """A running ejabberd and its database."""

    description: str
    pids: list[int]
    sql: Callable[[str], str]


@contextlib.contextmanager
def postgresql(root: pathlib.Path, port: int, password: str, options: Any) -> Iterator[tuple[int, Callable[[str], str]]]:
    """Yields the server's process id and a function that runs SQL. Every commit is synced, as by default."""
    programs, home = next(root.glob("usr/lib/postgresql/*/bin")), options["cwd"]
    (home / "password").write_text(password)
    create = [f"{programs}/initdb", "-D", "sql", "-U", "bench", "-A", "md5", "--pwfile=password", "-E", "UTF8", "--no-sync"]
    subprocess.run(create, check=True, **options)
    settings = ["listen_addresses=127.0.0.1", f"port={port}", "unix_socket_directories="]
    settings += ["shared_buffers=512MB", "max_wal_size=4GB"]

    def sql(text: str) -> str:
        command = [f"{programs}/psql", "-XAtq", "-v", "ON_ERROR_STOP=1", "-h", "127.0.0.1", "-p", str(port), "-U", "bench"]
        env = {**options["env"], "PGPASSWORD": password, "PGDATABASE": "postgres"}
        return subprocess.run(command, input=text, env=env, capture_output=True, text=True, check=True).stdout.strip()

    def is_ready() -> bool:
        with contextlib.suppress(subprocess.CalledProcessError):
            return sql("SELECT 1") == "1"
        return False

    serve = [f"{programs}/postgres", "-D", "sql", *(f"--{setting}" for setting in settings)]
    with running(serve, signal.SIGQUIT, **options) as server:
        wait("starting PostgreSQL", is_ready, 60)
        yield server.pid, sql


@contextlib.contextmanager
def ejabberd(directory: pathlib.Path, port: int, pairs: int, pool: int) -> Iterator[Ejabberd]:
    """Runs ejabberd with the accounts that `messenger bench xmpp` expects. PostgreSQL listens on the next port."""
    root, home, password = directory / "root", directory / "home", os.urandom(16).hex()
    home.mkdir(parents=True)
    for package in download_ejabberd():
        subprocess.run(["dpkg-deb", "-x", package, root], check=True)
    application = next(root.glob("usr/lib/*/ejabberd-*/ebin")).parent
    erts = next(root.glob("usr/lib/erlang/erts-*/bin"))
    (home / "ejabberd.yml").write_text(EJABBERD_CONFIG.format(port=port, sql_port=port + 1, password=password, pool=pool))
    env = {"HOME": str(home), "PATH": "/usr/bin:/bin", "LC_ALL": "C.UTF-8", "LD_LIBRARY_PATH": str(application.parent)}
    env |= {"ROOTDIR": str(erts.parent.parent), "BINDIR": str(erts), "EMU": "beam", "PROGNAME": "erl"}
    env |= {"ERL_LIBS": str(application.parent), "EJABBERD_CONFIG_PATH": "ejabberd.yml"}
    env |= {"EJABBERD_LOG_PATH": str(home / "ejabberd.log")}
    with (directory / "servers.log").open("w") as log:
        options: dict[str, Any] = {"cwd": home, "env": env, "stdout": log, "stderr": log}
        if os.geteuid() == 0:
            # PostgreSQL refuses to run as root.
            user = pwd.getpwnam("nobody")
            os.chown(home, user.pw_uid, user.pw_gid)
            options |= {"user": user.pw_uid, "group": user.pw_gid, "extra_groups": []}
        with postgresql(root, port + 1, password, options) as (database, sql):
            sql((root / "usr/share/ejabberd/sql/pg.sql").read_text())
            sql(
                "INSERT INTO users (username, password) SELECT role || n, 'bench' "
                f"FROM unnest(ARRAY['s', 'r']) role, generate_series(0, {pairs - 1}) n; ANALYZE users"
            )
            # Without a node name, Erlang opens no distribution port and starts no epmd. Busy waiting is turned off,
            # because it would count as processor time and take the cores from the database.
            flags = ["+sbwt", "none", "+sbwtdcpu", "none", "+sbwtdio", "none", "-noinput", "-mnesia", "dir", '"mnesia"']
            # The pool is started now, so that its database processes exist when their ids are read.
            start = ["-s", "ejabberd", "-eval", 'ejabberd_sql_sup:start(<<"localhost">>)']
            with running([erts / "erlexec", *flags, *start], **options) as server:
                connected = f"SELECT count(*) > {pool} FROM pg_stat_activity WHERE backend_type = 'client backend'"
                wait("starting ejabberd", lambda: server.poll() is not None or (listens(port) and sql(connected) == "t"), 45)
                if server.poll() is not None:
                    raise BenchError(f"ejabberd did not start: {(directory / 'servers.log').read_text()[-500:]}")
                version = application.name.split("-")[1]
                description = f"ejabberd {version}, PostgreSQL {sql('SHOW server_version').split()[0]}"
                # Autovacuum workers are temporary, so their processor time is not counted.
                query = "SELECT pid FROM pg_stat_activity WHERE pid <> pg_backend_pid() AND backend_type <> 'autovacuum worker'"
                yield Ejabberd(description, [server.pid, database, *map(int, sql(query).split())], sql)
