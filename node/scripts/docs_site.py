#!/usr/bin/env python3
"""Builds the documentation site with mdBook, and checks it. `make docs` runs this script.

The site has the same paths as the repository. docs/internals/development.md describes what becomes a page.
"""

import argparse
import json
import os
import posixpath
import random
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

import docs_api
import docs_check
from api_compat import DOCUMENTS, fetch
from api_schemas import Json
from bench_servers import BenchError, cluster, listens
from links import ROOT

REFERENCE = "docs/reference"
# The reference follows this section in the table of contents.
BEFORE_REFERENCE = "docs/apps/README.md"
SOURCES = "sources.md"
# Warnings fail the build, except the one about the size of the search index.
LOG = "warn,mdbook_html::html_handlebars::search=error"
PICTURES = (".png", ".svg", ".jpg")
# Code blocks and code spans match first, so that the links in them stay unchanged.
LINK = re.compile(r"^```(?s:.*?)^```|`[^`\n]*`|\[(?P<text>[^\[\]]*)\]\((?P<url>[^)\s]+)\)", re.MULTILINE)
INDEX_ROW = re.compile(r"^\| \[([^\]]+)\]\(([^)#]+\.md)\) \|", re.MULTILINE)


class SiteError(Exception):
    """The site cannot be built, or is broken."""


@dataclass
class Chapter:
    """An entry in the table of contents. The path is relative to the repository."""

    title: str
    path: str
    children: list["Chapter"] = field(default_factory=list)


def locate(page: str, url: str) -> str:
    """The path in the repository of a link on a page."""
    return posixpath.normpath(posixpath.join(posixpath.dirname(page), url))


def relative(page: str, path: str) -> str:
    """The link from a page to a path in the repository."""
    return posixpath.relpath(path, posixpath.dirname(page) or ".")


class Book:
    """The pages of the site, collected from a repository."""

    def __init__(self, root: Path, generated: dict[str, str]) -> None:
        self.root = root
        self.generated = generated
        self.pages: dict[str, str] = {}
        self.pictures: set[str] = set()
        self.sources: set[str] = set()

    def add(self, title: str, path: str) -> Chapter:
        """Adds a page, and for an index also the pages that it lists."""
        text = self.generated.get(path) or (self.root / path).read_text()
        self.pages[path] = text if path in self.generated else LINK.sub(lambda link: self.convert(path, link), text)
        if not (path.startswith("docs/") and path.endswith("/README.md")):
            return Chapter(title, path)
        listed = [(name, locate(path, url)) for name, url in INDEX_ROW.findall(text)]
        new = [(name, target) for name, target in listed if target not in self.pages]
        # Claimed first, so that a nested index can list the same pages without moving them.
        self.pages |= {target: "" for _, target in new}
        return Chapter(title, path, [self.add(name, target) for name, target in new])

    def convert(self, page: str, link: re.Match[str]) -> str:
        """The form of a link on the site. Records the files that it needs."""
        url = link["url"]
        if not url or re.match(r"[a-z]+:|#|[^#]*\.md(#|$)", url):
            return link[0]
        path = locate(page, url.partition("#")[0])
        if path.endswith(PICTURES):
            self.pictures.add(path)
            return link[0]
        if (self.root / path).is_dir():
            return link["text"] if path in link["text"] else f"{link['text']} (`{path}`)"
        self.sources.add(path)
        return f"[{link['text']}]({relative(page, path)}.md)"

    def add_sources(self) -> Chapter:
        """Adds a page for each source file that the other pages link to."""
        children = [Chapter(path, f"{path}.md") for path in sorted(self.sources)]
        for child in children:
            text = (self.root / child.title).read_text()
            fence = "`" * max([3, *(len(run) + 1 for run in re.findall("`+", text))])
            self.pages[child.path] = f"# {child.title}\n\n{fence}{Path(child.title).suffix[1:] or 'text'}\n{text.rstrip()}\n{fence}\n"
        items = "".join(f"- [`{child.title}`]({relative(SOURCES, child.path)})\n" for child in children)
        self.pages[SOURCES] = f"# Source files\n\nThe manual links to these files of the repository.\n\n{items}"
        return Chapter("Source files", SOURCES, children)

    def redirects(self) -> dict[str, str]:
        """The target of each redirect. Fails if a page under docs/ is not in the table of contents."""
        found = {}
        for file in sorted((self.root / "docs").rglob("*.md")):
            path = file.relative_to(self.root).as_posix()
            if path not in self.pages:
                raise SiteError(f"{path} is not in the table of contents: list it in the README.md of its folder")
            # Programs print paths that end in .md, which a web server resolves to a directory's index.
            index = f"{path}/index.html"
            found[f"/{index}"] = relative(index, path.removesuffix(".md") + ".html")
        return found


def summary(chapters: list[Chapter], depth: int = 0) -> Iterator[str]:
    """The lines of mdBook's SUMMARY.md."""
    for chapter in chapters:
        yield f"{'  ' * depth}- [{chapter.title}]({chapter.path})\n"
        yield from summary(chapter.children, depth + 1)


def api_documents(messenger: str, directory: Path) -> dict[str, Json]:
    """Starts a temporary node and downloads its API documents."""
    # Below the ports of the test clusters and above those of `make run`.
    candidates = random.sample(range(8000, 8700), 50)
    port = next(base for base in candidates if not any(listens(base + offset) for offset in (0, 100, 200)))
    with cluster(messenger, directory, port, 1, "--shards", "1"):
        return {name: fetch(f"http://127.0.0.1:{port}/v1/{name}.json") for name in DOCUMENTS}


def stage(directory: Path, documents: dict[str, Json]) -> int:
    """Writes mdBook's input, and returns the number of pages."""
    reference = docs_api.reference(documents["openapi"], documents["asyncapi"])
    book = Book(ROOT, {f"{REFERENCE}/{name}": text for name, text in reference.items()})
    home, index = book.add("Messenger", "README.md"), book.add("Documentation", "docs/README.md")
    sections, index.children = index.children, []
    position = [section.path for section in sections].index(BEFORE_REFERENCE) + 1
    sections.insert(position, book.add("API reference", f"{REFERENCE}/README.md"))
    contents = "".join(summary([home, index, *sections, book.add_sources()]))

    shutil.copytree(ROOT / "docs/site", directory)
    with (directory / "book.toml").open("a") as settings:
        settings.write("\n[output.html.redirect]\n")
        settings.writelines(f"{json.dumps(old)} = {json.dumps(new)}\n" for old, new in book.redirects().items())
    texts = book.pages | {"SUMMARY.md": contents} | {f"{REFERENCE}/{name}.json": json.dumps(one) for name, one in documents.items()}
    files = {path: text.encode() for path, text in texts.items()} | {path: (ROOT / path).read_bytes() for path in book.pictures}
    for path, content in files.items():
        file = directory / "src" / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(content)
    return len(book.pages)


def build(mdbook: str, messenger: str, site: Path) -> int:
    """Builds and checks the site, and returns the number of pages."""
    if site.is_dir() and any(site.iterdir()) and not (site / ".nojekyll").exists():
        raise SiteError(f"{site} is not empty and is not a site that mdBook built")
    with tempfile.TemporaryDirectory() as temporary:
        work = Path(temporary)
        count = stage(work / "book", api_documents(messenger, work / "cluster"))
        command = [mdbook, "build", "--dest-dir", str(site), str(work / "book")]
        built = subprocess.run(command, env=os.environ | {"MDBOOK_LOG": LOG}, capture_output=True, text=True, check=False)
    # A warning usually means that text was mistaken for HTML and is missing from the page.
    if built.returncode or built.stderr:
        raise SiteError(built.stderr)
    if found := docs_check.problems(site):
        raise SiteError("\n".join(found))
    return count


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--mdbook", required=True, help="the mdbook program")
    parser.add_argument("--messenger", required=True, help="the binary whose API is documented")
    parser.add_argument("site", type=Path, help="the output directory; an earlier site in it is replaced")
    arguments = parser.parse_args()
    site = arguments.site.resolve()
    try:
        count = build(arguments.mdbook, arguments.messenger, site)
    except (SiteError, BenchError, OSError) as error:
        print(f"Cannot build the documentation:\n{error}", file=sys.stderr)
        return 1
    print(f"Built {count} pages. Open {(site / 'index.html').as_uri()}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
