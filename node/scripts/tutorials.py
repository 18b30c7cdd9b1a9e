"""Runs tutorials as a reader would, and compares their output with what the pages show.

Usage: tutorials.py MESSENGER PAGE...

The pages run concurrently, each in an empty directory and on free ports. The info string of a code block selects its meaning:

    sh                        Commands for the main terminal. They must finish, and succeed.
    sh terminal=NAME          A program that keeps running in another terminal.
    text input terminal=NAME  Lines that the reader types into that program.
    js file=NAME              A file that the reader saves. Its language can also be jsx or html.
    text [terminal=NAME]      The expected output, by default of the terminal that was used last.

In the main terminal, the expected output is everything that the last block printed. In other terminals, it is the next lines.
`…` matches any text within a line, and a line with only `…` matches any number of lines.
"""

import asyncio
import os
import random
import re
import select
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BLOCK = re.compile(r"^```([^\n]*)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
KIND = re.compile(r"sh( terminal=\w+)?|text( terminal=\w+)?|text input terminal=\w+|(js|jsx|html) file=[\w.-]+")
# Bash reports a killed background job at an unpredictable time.
JOB_NOTICE = re.compile(r"^bash: line \d+: +\d+ Killed .*\n", re.MULTILINE)
REPOSITORY_URL = "git+https://YOUR-GIT-HOST/messenger.git"
# npm builds a package from a git URL again for every installation. This script builds it once for all pages, and prints its path.
PACK_SDK = """#!/bin/sh -e
cd "$(dirname "$0")/.."
exec 9>sdk.lock
flock 9
[ -s sdk.name ] || npm pack --loglevel error "git+file://$PWD/repository" >sdk.name
echo "$PWD/$(tail -n 1 sdk.name)"
"""
# The ports that pages may use, and their distances from the base port.
PORTS = {7401 + offset: offset for offset in (0, 1, 2, 100, 101, 102, 200, 201, 202)} | {8080: 50, 8081: 51, 5173: 52}
MAIN = "main"
FINISHED = "[the block has finished]\n"
STEP_SECONDS = 180


class TutorialError(Exception):
    """A page does not work as it is written."""


@dataclass(frozen=True)
class Block:
    """A fenced code block."""

    line: int
    info: str
    text: str

    def option(self, name: str) -> str | None:
        """Returns the value of `name=` in the info string."""
        found = re.search(rf" {name}=(\S+)", self.info)
        return found[1] if found else None


def blocks_of(page: str) -> Iterator[Block]:
    """Returns the code blocks of a page, in order."""
    for found in BLOCK.finditer(page):
        yield Block(page.count("\n", 0, found.start()) + 1, found[1], found[2])


def pattern_of(expected: str) -> re.Pattern[str]:
    """Compiles expected output."""
    lines = (r"(?:.*\n)*?" if line == "…" else ".*".join(map(re.escape, line.split("…"))) + r"\n" for line in expected.splitlines())
    return re.compile("".join(lines))


def is_free(port: int) -> bool:
    """Returns whether a loopback port can be bound."""
    with socket.socket() as probe, suppress(OSError):
        probe.bind(("127.0.0.1", port))
        return True
    return False


def free_bases(count: int) -> list[int]:
    """Returns base ports with disjoint, free ranges, below the ports that the kernel assigns to outgoing connections."""
    candidates = list(range(20_000 + random.randrange(300), 32_000, 300))
    random.shuffle(candidates)
    bases = [base for base in candidates if all(is_free(base + offset) for offset in PORTS.values())]
    if len(bases) < count:
        sys.exit("tutorials: not enough free ports")
    return bases[:count]


def localize(page: str, base: int) -> str:
    """Replaces a page's ports and the SDK's URL. Nothing else differs from what a reader runs."""
    page = re.sub(rf"\b({'|'.join(map(str, PORTS))})\b", lambda port: str(base + PORTS[int(port[0])]), page)
    page = re.sub(r"\bmessenger dev\b", f"messenger dev --base-port {base}", page)
    return page.replace(REPOSITORY_URL, '"$(pack-sdk)"')


def snapshot(repository: Path) -> None:
    """Commits the SDK's part of the working tree to a new repository, so that uncommitted changes are tested."""
    subprocess.run(["git", "init", "--quiet", "--bare", repository], check=True, timeout=STEP_SECONDS)
    git = ["git", f"--git-dir={repository}", "--work-tree=.", "-c", "user.name=test", "-c", "user.email=test@localhost"]
    for arguments in ("add .gitignore package.json sdk/typescript sdk/react", "commit --quiet --no-verify --no-gpg-sign --message SDK"):
        subprocess.run([*git, *arguments.split()], cwd=ROOT, check=True, timeout=STEP_SECONDS)


def session_members(session: int) -> Iterator[int]:
    """Returns the running processes of a session."""
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with suppress(OSError):
            state, _, _, member_of = stat.read_bytes().rpartition(b")")[2].split()[:4]
            if int(member_of) == session and state != b"Z":
                yield int(stat.parent.name)


def kill_session(session: int) -> None:
    """Kills a session and waits for its end. A process group is not enough, because `messenger dev` creates one per node."""
    while members := list(session_members(session)):
        for pid in members:
            with suppress(ProcessLookupError), open(os.pidfd_open(pid), "rb") as process:
                signal.pidfd_send_signal(process.fileno(), signal.SIGKILL)
                select.select([process], [], [], STEP_SECONDS)


class Terminal:
    """A shell in a separate session. It exits when a command fails."""

    def __init__(self, shell: asyncio.subprocess.Process) -> None:
        self.shell = shell
        self.unread = ""

    def type(self, text: str) -> None:
        """Sends text to the shell, or to the program that it is running."""
        assert self.shell.stdin
        self.shell.stdin.write(text.encode())

    async def read(self, pattern: re.Pattern[str]) -> str:
        """Waits until the unread output starts with a match, and consumes it."""
        assert self.shell.stdout
        deadline = time.monotonic() + STEP_SECONDS
        while not (found := pattern.match(self.unread)):
            try:
                line = await asyncio.wait_for(self.shell.stdout.readline(), deadline - time.monotonic())
            except TimeoutError:
                raise TutorialError(f"timed out after {STEP_SECONDS} s") from None
            if not line:
                raise TutorialError(f"the terminal exited with status {await self.shell.wait()}")
            self.unread += JOB_NOTICE.sub("", line.decode(errors="replace"))
        self.unread = self.unread[found.end() :]
        return found[0]

    async def run(self, commands: str) -> str:
        """Runs commands to their end, and returns their output."""
        self.type(f"{{\n{commands}}} </dev/null\nprintf %s '{FINISHED}'\n")
        output = await self.read(re.compile(f".*?{re.escape(FINISHED)}", re.DOTALL))
        return output.removesuffix(FINISHED)


class Reader:
    """Follows one page."""

    def __init__(self, directory: Path, environment: dict[str, str]) -> None:
        self.directory = directory
        self.environment = environment
        self.terminals: dict[str, Terminal] = {}
        self.current = MAIN
        self.output = ""

    async def terminal(self) -> Terminal:
        """Returns the current terminal, and opens it if necessary."""
        if self.current not in self.terminals:
            shell = await asyncio.create_subprocess_exec(
                *("bash", "-e", "-o", "pipefail"),
                cwd=self.directory,
                env=self.environment,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                start_new_session=True,
            )
            self.terminals[self.current] = Terminal(shell)
        return self.terminals[self.current]

    async def follow(self, block: Block) -> None:
        """Executes or checks one block."""
        if not KIND.fullmatch(block.info):
            raise TutorialError(f"unknown kind of block: {block.info!r}")
        if name := block.option("file"):
            (self.directory / name).write_text(block.text, encoding="utf-8")
            return
        self.current = block.option("terminal") or (MAIN if block.info == "sh" else self.current)
        terminal = await self.terminal()
        if block.info == "sh":
            self.output = await terminal.run(block.text)
        elif block.info.startswith(("sh ", "text input ")):
            terminal.type(block.text)
        elif self.current != MAIN:
            await terminal.read(pattern_of(block.text))
        elif not pattern_of(block.text).fullmatch(self.output):
            raise TutorialError(f"the output differs:\n{self.output}")

    def diagnostics(self) -> str:
        """Returns the output that no block has matched, and the end of each node's log."""
        parts = [f"--- terminal {name}\n{terminal.unread}" for name, terminal in self.terminals.items() if terminal.unread]
        for log in sorted([*self.directory.glob("node-*.log"), *self.directory.glob(".messenger/node-*/log")]):
            last = log.read_text(errors="replace").splitlines(keepends=True)[-5:]
            parts.append(f"--- {log.relative_to(self.directory)}\n{''.join(last)}")
        return "".join(parts)

    async def close(self) -> None:
        """Ends every process that the page started."""
        for terminal in self.terminals.values():
            kill_session(terminal.shell.pid)
        for terminal in self.terminals.values():
            terminal.unread += (await terminal.shell.communicate())[0].decode(errors="replace")


def environment_for(work: Path, base: int) -> dict[str, str]:
    """Returns a reader's environment, without settings that could direct a command to another cluster."""
    return {name: value for name, value in os.environ.items() if not name.startswith("MESSENGER_")} | {
        "PATH": f"{work / 'bin'}{os.pathsep}{os.environ['PATH']}",
        "TMPDIR": str(work),
        # Without these, a command that finds no cluster in its directory would use the default ports.
        "MESSENGER_SERVER": ",".join(f"http://127.0.0.1:{base + node}" for node in range(3)),
        "MESSENGER_ADMIN": ",".join(f"http://127.0.0.1:{base + 200 + node}" for node in range(3)),
        "NO_COLOR": "1",
        "no_proxy": f"127.0.0.1,{os.environ.get('no_proxy', '')}",
        "npm_config_prefer_offline": "true",
        "npm_config_audit": "false",
        "npm_config_update_notifier": "false",
    }


async def check(page: Path, work: Path, base: int) -> bool:
    """Runs one page, and reports the result."""
    started = time.monotonic()
    blocks = list(blocks_of(localize(page.read_text(encoding="utf-8"), base)))
    if not any(block.info == "text" for block in blocks):
        print(f"FAILED {page}: it shows no output to compare", file=sys.stderr)
        return False
    directory = work / f"{page.stem}-{base}"
    directory.mkdir()
    reader = Reader(directory, environment_for(work, base))
    failure = None
    try:
        for block in blocks:
            await reader.follow(block)
    except TutorialError as error:
        failure = f"FAILED {page}:{block.line}: {error}\n--- the block\n{block.text}"
    finally:
        await reader.close()
    if failure:
        print(failure + reader.diagnostics(), file=sys.stderr)
        return False
    print(f"ok {page}: {len(blocks)} blocks in {time.monotonic() - started:.0f} s", flush=True)
    return True


async def check_all(pages: list[Path], work: Path) -> bool:
    """Runs all pages. A signal cancels them, so that they clean up."""
    checks = asyncio.gather(*(check(page, work, base) for page, base in zip(pages, free_bases(len(pages)))), return_exceptions=True)
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        asyncio.get_running_loop().add_signal_handler(number, checks.cancel)
    results = await checks
    for result in results:
        if isinstance(result, BaseException):
            raise result
    return all(results)


def main() -> int:
    """Returns 0 if every page works."""
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    with tempfile.TemporaryDirectory(prefix="messenger-tutorials-") as name:
        work = Path(name)
        (work / "bin").mkdir()
        (work / "bin/messenger").symlink_to(Path(sys.argv[1]).resolve(strict=True))
        (work / "bin/pack-sdk").write_text(PACK_SDK)
        (work / "bin/pack-sdk").chmod(0o755)
        snapshot(work / "repository")
        try:
            return 0 if asyncio.run(check_all([Path(page) for page in sys.argv[2:]], work)) else 1
        except asyncio.CancelledError:
            sys.exit("tutorials: interrupted")


if __name__ == "__main__":
    sys.exit(main())
