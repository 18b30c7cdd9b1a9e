#!/usr/bin/env python3
"""Compares the OpenAPI and AsyncAPI documents of a running node with those of the last release.

api_compat.py check URL    prints each breaking change, and exits with 1 if there is one
api_compat.py record URL   after a successful check, stores the node's documents as those of the last release

The baseline is in tests/released/api. docs/apps/api-lifecycle.md defines what is breaking.
"""

import argparse
import gzip
import json
import sys
import urllib.request
from collections.abc import Iterator
from datetime import datetime, timezone
from pathlib import Path

from api_schemas import Comparison, Json, resolve

BASELINE = Path(__file__).resolve().parents[2] / "tests/released/api"
DOCUMENTS = ("openapi", "asyncapi")
METHODS = ("get", "put", "post", "patch", "delete")
# Reported changes that break no client or that the compatibility policy permits, each with its reason. `record` empties it.
ACCEPTED = BASELINE / "accepted.json"


def openapi_changes(old: Json, new: Json, today: str) -> Iterator[str]:
    """Yields the breaking changes between two OpenAPI documents. `today` is YYYY-MM-DD."""
    schemas = Comparison(old, new)
    for path, item in old["paths"].items():
        for method in (method for method in METHODS if method in item):
            at, before, after = f"{method.upper()} {path}", item[method], new["paths"].get(path, {}).get(method)
            sunset = before.get("x-sunset") if before.get("deprecated") else None
            if after is None:
                if sunset is None or today < sunset:
                    yield f"{at}: removed " + (f"before its sunset on {sunset}" if sunset else "without deprecation")
                continue
            if sunset and after.get("x-sunset", sunset) < sunset:
                yield f"{at}: sunset moved earlier"
            if before.get("operationId") != after.get("operationId"):
                yield f"{at}: operationId changed"
            yield from access_changes(at, {**old, **before}, {**new, **after})
            yield from request_changes(at, schemas, before, after)
            yield from response_changes(at, schemas, before["responses"], after["responses"])


def access_changes(at: str, before: Json, after: Json) -> Iterator[str]:
    # An empty list and an empty requirement both mean that no credential is needed.
    was, now = before.get("security") or [{}], after.get("security") or [{}]
    if {} not in now and any(requirement not in now for requirement in was):
        yield f"{at}: requires other credentials"
    scopes = [
        {item[key] for key in ("x-required-scope", "x-alternative-scope") if key in item} for item in (before, after)
    ]
    if scopes[1] and not (scopes[0] and scopes[0] <= scopes[1]):
        yield f"{at}: requires another scope"


def request_changes(at: str, schemas: Comparison, before: Json, after: Json) -> Iterator[str]:
    was, now = parameters(schemas.old, before), parameters(schemas.new, after)
    for name, parameter in was.items():
        if name in now:
            yield from schemas.changes(f"{at} {name}", parameter["schema"], now[name]["schema"], is_request=True)
        else:
            yield f"{at} {name}: removed"
    for name, parameter in now.items():
        if parameter.get("required") and not was.get(name, {}).get("required"):
            yield f"{at} {name}: now required"
    body, new_body = (
        resolve(schemas.old, before.get("requestBody", {})),
        resolve(schemas.new, after.get("requestBody", {})),
    )
    if new_body.get("required") and not body.get("required"):
        yield f"{at} body: now required"
    yield from content_changes(f"{at} body", schemas, body, new_body, is_request=True)


def parameters(document: Json, operation: Json) -> dict[str, Json]:
    listed = (resolve(document, parameter) for parameter in operation.get("parameters", []))
    return {f"{it['in']} {it['name'].lower() if it['in'] == 'header' else it['name']}": it for it in listed}


def response_changes(operation: str, schemas: Comparison, before: Json, after: Json) -> Iterator[str]:
    for status, response in before.items():
        at = f"{operation} {status}"
        if status not in after:
            # An operation may stop returning an error.
            if status < "400":
                yield f"{at}: removed"
            continue
        response, new_response = resolve(schemas.old, response), resolve(schemas.new, after[status])
        yield from content_changes(at, schemas, response, new_response, is_request=False)
        headers = {name.lower(): resolve(schemas.new, it) for name, it in new_response.get("headers", {}).items()}
        for name, header in response.get("headers", {}).items():
            header, new_header, place = resolve(schemas.old, header), headers.get(name.lower()), f"{at} header {name}"
            if new_header is None:
                yield f"{place}: removed"
            elif header.get("required") and not new_header.get("required"):
                yield f"{place}: no longer always present"
            else:
                yield from schemas.changes(place, header["schema"], new_header["schema"], is_request=False)


def content_changes(at: str, schemas: Comparison, before: Json, after: Json, is_request: bool) -> Iterator[str]:
    for media_type, content in before.get("content", {}).items():
        new_content = after.get("content", {}).get(media_type)
        if new_content is None:
            yield f"{at}: {media_type} was removed"
        else:
            yield from schemas.changes(at, content.get("schema", True), new_content.get("schema", True), is_request)


def asyncapi_changes(old: Json, new: Json) -> Iterator[str]:
    """Yields the breaking changes between two AsyncAPI documents."""
    schemas = Comparison(old, new)
    for name, channel in old["channels"].items():
        at, after = f"channel {name}", new["channels"].get(name)
        if after is None:
            yield f"{at}: removed"
            continue
        if channel.get("address") != after.get("address"):
            yield f"{at}: address changed"
        query, new_query = (
            it.get("bindings", {}).get("ws", {}).get("query", {"type": "object"}) for it in (channel, after)
        )
        yield from schemas.changes(f"{at} query", query, new_query, is_request=True)
        codes, new_codes = ({close["code"] for close in it.get("x-close-codes", [])} for it in (channel, after))
        yield from (f"{at}: close code {code} was removed" for code in sorted(codes - new_codes))
    was, now = frames(old), frames(new)
    for (action, name), payload in was.items():
        # The document describes the node, so what it receives is a request.
        is_request = action == "receive"
        at = f"{'client' if is_request else 'server'} frame {name}"
        if (action, name) in now:
            yield from schemas.changes(at, payload, now[action, name], is_request)
        else:
            yield f"{at}: removed"


def frames(document: Json) -> dict[tuple[str, str], Json]:
    found = {}
    for operation in document["operations"].values():
        for message in (resolve(document, reference) for reference in operation["messages"]):
            found[operation["action"], message["name"]] = message["payload"]
    return found


def baseline() -> dict[str, Json]:
    return {name: json.loads(gzip.decompress((BASELINE / f"{name}.json.gz").read_bytes())) for name in DOCUMENTS}


def problems(old: dict[str, Json], new: dict[str, Json], accepted: dict[str, str], today: str) -> list[str]:
    """The breaking changes that are not accepted, and the accepted ones that do not exist or have no reason."""
    found = {
        *openapi_changes(old["openapi"], new["openapi"], today),
        *asyncapi_changes(old["asyncapi"], new["asyncapi"]),
    }
    unused = (f"{ACCEPTED.name} lists a change that does not exist: {change}" for change in accepted.keys() - found)
    return sorted([*(change for change in found if not accepted.get(change)), *unused])


def fetch(url: str) -> Json:
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=60) as response:
        document: Json = json.load(response)
    return document


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("command", choices=("check", "record"))
    parser.add_argument("url", help="the client address of a node, such as http://127.0.0.1:7401")
    arguments = parser.parse_args()
    try:
        served = {name: fetch(f"{arguments.url.rstrip('/')}/v1/{name}.json") for name in DOCUMENTS}
    except (OSError, ValueError) as error:
        print(f"Cannot read the API documents of {arguments.url}: {error}", file=sys.stderr)
        return 2
    today = datetime.now(timezone.utc).date().isoformat()  # noqa: UP017 (Python 3.10 lacks datetime.UTC)
    found = problems(baseline(), served, json.loads(ACCEPTED.read_text()), today)
    if found:
        print("Breaking changes since the last release (see docs/apps/api-lifecycle.md):", *found, sep="\n  ")
        return 1
    if arguments.command == "record":
        for name, document in served.items():
            text = json.dumps(document, sort_keys=True, separators=(",", ":"))
            (BASELINE / f"{name}.json.gz").write_bytes(gzip.compress(text.encode(), mtime=0))
        ACCEPTED.write_text("{}\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())
