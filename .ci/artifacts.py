#!/usr/bin/env python3
"""Runs a command so that Cargo reuses the crates that any clone compiled from the same sources. Usage: artifacts.py COMMAND...

Cargo compares modification times, so it would compile a fresh clone again, and accept a newer clone's artifacts in an older one.
While the command runs, each source has the time at which its content last differed from the previous build's.
A workspace crate that was compiled in any other way has unknown sources, so it is compiled again.
"""

import contextlib
import fcntl
import json
import os
import shutil
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

from leftovers import exit_on_signals
from passes import TARGET, Source, sources

# Set while a parent process holds the lock of this directory and manages the times.
LOCKED = "LOCKED_TARGET_DIR"
IS_NESTED = os.environ.get(LOCKED) == str(TARGET)
# The packages that a Cargo process without the lock has compiled during this run.
overwritten: set[str] = set()


@contextlib.contextmanager
def locked() -> Iterator[None]:
    """Keeps other runs from replacing the binaries that this one tests."""
    (TARGET / "compiled").mkdir(parents=True, exist_ok=True)
    with (TARGET / "sources.lock").open("w") as file:
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            if not IS_NESTED:
                print(f"waiting for another build or test run that uses {TARGET}", file=sys.stderr)
                fcntl.flock(file, fcntl.LOCK_EX)
        os.environ.setdefault("OUTER_RUSTC_WRAPPER", os.environ.get("RUSTC_WRAPPER", ""))
        os.environ.update({LOCKED: str(TARGET), "RUSTC_WRAPPER": os.path.abspath(".ci/rustc")})
        yield


def units() -> dict[str, int]:
    """Returns the fingerprint directories of our crates, and when Cargo last wrote to each."""
    folders = [folder for target in (TARGET, TARGET / "sdk") for folder in target.glob("debug/.fingerprint/messenger-*")]
    return {str(folder): max((path.stat().st_mtime_ns for path in folder.iterdir()), default=0) for folder in folders}


@contextlib.contextmanager
def shared() -> Iterator[None]:
    """Sets the times of the sources, and restores them afterward, because builds in other directories rely on them."""
    if IS_NESTED:
        yield
        return
    # Git ignores the built web client, but the server embeds it.
    files = sources() | {str(path): Source.of(path) for pattern in ("web/dist", "web/dist/**/*") for path in Path().glob(pattern)}
    record = TARGET / "artifacts.json"
    try:
        earlier, known = json.loads(record.read_text())
    except (FileNotFoundError, ValueError):
        earlier, known = {}, {}
    for folder, _ in units().items() - known.items():
        shutil.rmtree(folder)
    before, now, versions = units(), time.time_ns(), {}
    built = max(before.values(), default=0)
    try:
        for name, (digest, modified) in files.items():
            earlier_digest, since = earlier.get(name, ("", 0))
            if digest != earlier_digest:
                since = modified if built < modified < now else now
            versions[name] = Source(digest, since)
            replace_time(name, modified, since)
        yield
    finally:
        # A source that was edited meanwhile is left out, because the artifacts may be of either version.
        kept = {name: version for name, version in versions.items() if replace_time(name, version.modified, files[name].modified)}
        if (after := units()) != before:
            record.write_text(json.dumps([kept, trusted(before, after)]))


def trusted(before: dict[str, int], after: dict[str, int]) -> dict[str, int]:
    """Omits each package that Cargo began to compile later than .ci/rustc last ran for it."""
    packages, foreign = {folder: Path(folder).name.rpartition("-")[0] for folder in after}, set()
    for folder, _ in after.items() - before.items():
        started, ours = Path(folder, "invoked.timestamp"), TARGET / "compiled" / packages[folder]
        if started.exists() and started.stat().st_mtime_ns > (ours.stat().st_mtime_ns if ours.exists() else 0):
            print(f"warning: another Cargo process compiled {packages[folder]}, so no pass is recorded", file=sys.stderr)
            foreign.add(packages[folder])
    overwritten.update(foreign)
    return {folder: written for folder, written in after.items() if packages[folder] not in foreign}


def replace_time(name: str, old: int, new: int) -> bool:
    """Returns whether the file had the old modification time, and replaces the time only then."""
    matches = os.path.lexists(name) and os.lstat(name).st_mtime_ns == old
    if matches and new != old:
        if os.geteuid() not in (0, os.lstat(name).st_uid):
            sys.exit(f"error: {name} belongs to another user; run: sudo chown -R {os.geteuid()} {os.getcwd()}")
        os.utime(name, ns=(new, new), follow_symlinks=False)
    return matches


if __name__ == "__main__":
    exit_on_signals()
    with locked(), shared(), subprocess.Popen(sys.argv[1:] or sys.exit(__doc__)) as child:
        try:
            sys.exit(child.wait())
        finally:
            child.terminate()
