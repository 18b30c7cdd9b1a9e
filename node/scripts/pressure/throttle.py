"""Restricts a process to a share of one core without privileges, by pausing it whenever it has used more.

The pauses come from a helper process, which resumes its target and exits when its standard input closes. The target is
therefore resumed even if the benchmark is killed. Signals go through a pidfd, so they cannot reach a process that reuses the id.
"""

import contextlib
import os
import select
import signal
import subprocess
import sys
import time
from collections.abc import Iterator

CHECK_EVERY_SECONDS = 0.002
# An idle process saves its share for up to this long.
BURST_SECONDS = 0.02


@contextlib.contextmanager
def restricted(pid: int, share: float) -> Iterator[None]:
    """The caller must have started the process."""
    pidfd = os.pidfd_open(pid)
    try:
        command = [sys.executable, __file__, str(pid), str(pidfd), str(share)]
        with subprocess.Popen(command, stdin=subprocess.PIPE, pass_fds=[pidfd], start_new_session=True) as helper:
            yield
            if helper.poll() is not None:
                raise ChildProcessError(f"the restriction of process {pid} ended early")
    finally:
        with contextlib.suppress(ProcessLookupError):
            signal.pidfd_send_signal(pidfd, signal.SIGCONT)
        os.close(pidfd)


def enforce(pid: int, pidfd: int, share: float) -> None:
    def ends_within(seconds: float) -> bool:
        return bool(select.select([sys.stdin.fileno(), pidfd], [], [], seconds)[0])

    # The result of clock_getcpuclockid(3), which Python does not provide. The times in /proc advance in steps of 10 ms.
    clock = (~pid << 3) | 2
    paid_until, used = time.monotonic(), time.clock_gettime(clock)
    while not ends_within(CHECK_EVERY_SECONDS):
        now, total = time.monotonic(), time.clock_gettime(clock)
        paid_until, used = max(paid_until + (total - used) / share, now - BURST_SECONDS), total
        if paid_until > now:
            try:
                signal.pidfd_send_signal(pidfd, signal.SIGSTOP)
                ends_within(paid_until - now)
            finally:
                signal.pidfd_send_signal(pidfd, signal.SIGCONT)


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    enforce(int(sys.argv[1]), int(sys.argv[2]), float(sys.argv[3]))
