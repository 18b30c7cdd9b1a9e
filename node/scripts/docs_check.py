"""Checks the HTML of a built documentation site, for docs_site.py."""

import posixpath
from html.parser import HTMLParser
from pathlib import Path
from urllib.parse import unquote, urlsplit


class Page(HTMLParser):
    """The ids of an HTML page, its links, and the resources that it loads."""

    def __init__(self, text: str) -> None:
        super().__init__()
        self.ids: set[str] = set()
        self.links: set[str] = set()
        self.resources: set[str] = set()
        self.feed(text)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        values = {name: value for name, value in attrs if value}
        if "id" in values:
            self.ids.add(values["id"])
        if url := values.get("href") or values.get("src"):
            (self.links if tag == "a" else self.resources).add(url)


def problems(site: Path) -> list[str]:
    """Every broken link or anchor, and every resource that would not load offline."""
    files = {file.relative_to(site).as_posix() for file in site.rglob("*") if file.is_file()}
    pages = {name: Page((site / name).read_text()) for name in files if name.endswith(".html")}
    found = []
    for name, page in pages.items():
        for url in page.links | page.resources:
            parts = urlsplit(url)
            if parts.scheme or parts.netloc:
                if url in page.resources and parts.scheme != "data":
                    found.append(f"{name}: {url} is loaded from the network")
                continue
            target = posixpath.normpath(posixpath.join(posixpath.dirname(name), unquote(parts.path))) if parts.path else name
            if target not in files:
                found.append(f"{name}: {url} does not exist")
            elif parts.fragment and target in pages and unquote(parts.fragment) not in pages[target].ids:
                found.append(f"{name}: {url} has no such anchor")
    return sorted(found)
