#!/usr/bin/env python3
"""Checks that docs/apps/clients/errors.md lists exactly the error codes of the server and the SDKs.

For the server's codes, it also compares the status and whether a retry may help. Prints each difference, and exits with 1 if there
is one. The codes are read from the sources with patterns, and a pattern that no longer matches is an error.
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PAGE = "docs/apps/clients/errors.md"
CODE = r'"([a-z_]+)"'

# For each section of the page, the files that define its codes and a pattern that captures them.
SDK_SOURCES = {
    "Rust, Python and Kotlin": [
        ("client/src/error.rs", rf"Self::\w+[^=\n]*=> {CODE}"),
        ("client/src/messenger/**/*.rs", rf"ErrorKind::\w+,\s*{CODE}"),
        ("client/src/messenger/error.rs", rf"(?:E2e|Store)Error::[^=\n]*=> \(?{CODE}"),
        ("client/src/messenger/error.rs", rf"_ => \({CODE}"),
        ("client/src/messenger/devices/link.rs", r'"(link_[a-z]+)"'),
        ("client/src/e2e/trust.rs", rf"const \w+: &str = {CODE}"),
        ("client/src/e2e/**/*.rs", rf"(?:Problem::local|rejected)\(\s*\d+,\s*{CODE}"),
        ("sdk/ffi/src/error.rs", rf"code: {CODE}"),
    ],
    "TypeScript": [("sdk/typescript/src/errors.ts", rf"(?m)^  \| {CODE}")],
    "Webhook verification": [("sdk/python/messenger_sdk/webhooks.py", rf"WebhookVerificationError\(\s*{CODE}")],
}


def match_arms(source: str, function: str) -> dict[str, str]:
    """Returns the value of each variant in a function that consists of one match."""
    body = source.split(f"pub fn {function}(", 1)[1].split("\n    }\n", 1)[0]
    arms = re.findall(r"((?:Self::\w+[\s|]*)+)=> (\w+)", body)
    return {variant: value for variants, value in arms for variant in re.findall(r"Self::(\w+)", variants)}


def server_codes() -> dict[str, list[str]]:
    """Returns the expected Status and Retry cells for each of the server's codes."""
    source = (ROOT / "proto/src/error.rs").read_text()
    statuses, retryable = match_arms(source, "status"), match_arms(source, "retryable")
    codes = re.findall(rf"\d+ (?:\[\w+\] )?=> (\w+) = {CODE}", source)
    return {code: [statuses[variant], "Yes" if retryable[variant] == "true" else "No"] for variant, code in codes}


def find_codes(files: str, pattern: str) -> set[str]:
    """Returns the codes that a pattern captures outside of tests."""
    paths = [path for path in ROOT.glob(files) if not any(part.startswith("test") for part in path.relative_to(ROOT).parts)]
    sources = [re.split(r"#\[cfg\(test\)\]\s*mod \w+ \{", path.read_text())[0] for path in paths]
    codes = {code for source in sources for code in re.findall(pattern, source)}
    if not codes:
        sys.exit(f"{files}: no error code matches {pattern}; update {Path(__file__).name}")
    return codes


def documented(heading: str) -> dict[str, list[str]]:
    """Returns the codes in the tables under a heading, each with the remaining cells of its row."""
    section = re.search(rf"(?ms)^(#+) {re.escape(heading)}\n(.*?)(?=^\1 |^## |\Z)", (ROOT / PAGE).read_text())
    if not section:
        sys.exit(f"{PAGE}: the section {heading!r} is missing")
    rows = [line.strip("| ").split(" | ") for line in section[2].splitlines() if line.startswith("| `")]
    return {code: row[1:] for row in rows for code in re.findall(r"`([a-z_]+)`", row[0])}


def differences() -> Iterator[str]:
    """Yields each difference between the page and the sources."""
    server, rows = server_codes(), documented("Server errors")
    for code, cells in server.items():
        if rows.get(code, [])[:2] != cells:
            yield f"Server errors: expected a row that starts with | `{code}` | {' | '.join(cells)} |"
    yield from (f"Server errors: {code} does not exist" for code in sorted(rows.keys() - server.keys()))
    for heading, sources in SDK_SOURCES.items():
        codes = {code for files, pattern in sources for code in find_codes(files, pattern)}
        listed = set(documented(heading))
        # An SDK may report one of the server's codes without sending a request.
        yield from (f"{heading}: {code} is missing" for code in sorted(codes - listed - server.keys()))
        yield from (f"{heading}: {code} does not exist" for code in sorted(listed - codes))


def main() -> int:
    """Prints the differences."""
    found = list(differences())
    for difference in found:
        print(f"{PAGE}: {difference}", file=sys.stderr)
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
