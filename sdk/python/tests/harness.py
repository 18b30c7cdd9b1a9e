"""A cluster and child processes for the tests. Every wait has a deadline."""

import os
import queue
import random
import re
import select
import signal
import socket
import subprocess
import sys
import threading
import time
import urllib.error
import urllib.request
from pathlib import Path

from messenger_sdk import events

PATIENCE = 90
PASSWORD = "correct horse battery"
EXAMPLES = Path(__file__).parent.parent / "examples"
NODES = 3


def eventually(condition):
    deadline = time.monotonic() + PATIENCE
    while not (result := condition()):
        assert time.monotonic() < deadline, "the condition did not become true"
        time.sleep(0.05)
    return result


def next_change(messenger, accepts):
    return next(event.message for event in messenger.events(timeout=PATIENCE) if isinstance(event, events.Changed) and accepts(event.message))


def wait_for_text(reader, thread_id, text):
    """Return the thread's last message once its stream has this text."""
    (message,) = reader.history(thread_id, limit=1)
    eventually(lambda: reader.request("GET", f"/v1/threads/{thread_id}/messages/{message.id}/stream")["content"] == text)
    return message


def status_of(url, body=None, headers=None):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(urllib.request.Request(url, body, headers or {}), timeout=10) as response:
            return response.status
    except urllib.error.HTTPError as error:
        error.close()
        return error.code
    except OSError:
        return None


def is_free(port):
    with socket.socket() as probe:
        try:
            probe.bind(("127.0.0.1", port))
        except OSError:
            return False
    return True


def free_port(offsets=(0,)):
    """Choose below the range from which the system assigns the ports of outgoing connections."""
    while True:
        base = random.SystemRandom().randrange(20_000, 30_000)
        if all(is_free(base + offset) for offset in offsets):
            return base


class Process:
    def __init__(self, arguments, directory, **environment):
        self.popen = subprocess.Popen(
            arguments,
            cwd=directory,
            env={**os.environ, **environment},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        self.output = []
        self._lines = queue.Queue()
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    def _read(self):
        with self.popen.stdout as lines:
            for line in lines:
                self.output.append(line.rstrip("\n"))
                self._lines.put(line)
                print(f"[{self.popen.pid}] {line}", end="", file=sys.stderr)
        self._lines.put(None)

    def expect(self, pattern):
        while (line := self._lines.get(timeout=PATIENCE)) is not None:
            if found := re.search(pattern, line):
                return found
        raise AssertionError(f"the process ended without printing {pattern!r}: {self.output}")

    def wait(self):
        status = self.popen.wait(PATIENCE)
        self._reader.join(PATIENCE)
        return status

    def stop(self, how=signal.SIGKILL):
        self.popen.send_signal(how)
        return self.wait()


class Cluster:
    def __init__(self, directory):
        self.binary = os.environ["MESSENGER_BIN"]
        self.directory = directory
        base = free_port([offset + node for offset in (0, 100, 200) for node in range(NODES)])
        self.servers = [f"http://127.0.0.1:{base + node}" for node in range(NODES)]
        self._dev = Process([self.binary, "dev", "--data", directory, "--base-port", str(base), "--shards", "3"], directory.parent)
        self._pids = []
        self._restarted = []

    def wait_until_ready(self):
        self._pids = [int(self._dev.expect(r"process (\d+)")[1]) for _ in range(NODES)]
        for server in self.servers:
            eventually(lambda server=server: status_of(f"{server}/readyz") == 200)

    def run(self, *arguments):
        done = subprocess.run([self.binary, *arguments, "--data", self.directory], capture_output=True, text=True, timeout=PATIENCE)
        assert done.returncode == 0, done.stderr
        return done.stdout.strip()

    def drain(self, node, how=signal.SIGTERM):
        """Send a signal, and return a function that waits for the node to exit."""
        handle = os.pidfd_open(self._pids[node])
        signal.pidfd_send_signal(handle, how)

        def wait():
            assert select.select([handle], [], [], PATIENCE)[0], "the node did not exit"
            os.close(handle)

        return wait

    def start(self, node):
        home = self.directory / f"node-{node + 1}"
        with (home / "log").open("a") as log:
            process = subprocess.Popen([self.binary, "serve", "--config", home / "node.toml"], stdout=log, stderr=log)
        self._restarted.append(process)
        self._pids[node] = process.pid
        eventually(lambda: status_of(f"{self.servers[node]}/readyz") == 200)

    def stop(self):
        for process in self._restarted:
            process.kill()
            process.wait(PATIENCE)
        # Without a quorum, a drain runs until its deadline. The second signal skips it.
        self._dev.popen.send_signal(signal.SIGINT)
        self._dev.stop(signal.SIGTERM)
