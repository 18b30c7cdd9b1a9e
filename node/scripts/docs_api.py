"""Converts the OpenAPI and AsyncAPI documents into the Markdown pages of the API reference, for docs_site.py."""

import json
import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence

from api_compat import METHODS
from api_schemas import Json, resolve

CONSTRAINTS = {
    "format": "format",
    "contentEncoding": "encoding",
    "minimum": "minimum",
    "maximum": "maximum",
    "minLength": "minimum length",
    "maxLength": "maximum length",
    "minItems": "minimum items",
    "maxItems": "maximum items",
    "uniqueItems": "unique items",
    "maxProperties": "maximum fields",
    "pattern": "pattern",
    "default": "default",
}
# The description of an error response is a list of "`code`: Title." entries.
ERROR_CODE = re.compile(r"`(\w+)`: ")


def prose(text: str) -> str:
    """Escapes `<` outside code spans, where it would open an HTML tag."""
    return re.sub(r"(`[^`]*`)|<", lambda found: found[1] or "&lt;", text)


def table(head: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """A Markdown table, or an empty string if there are no rows."""
    body = [[" ".join(cell.split()).replace("|", "\\|") for cell in row] for row in rows]
    return "\n".join(f"| {' | '.join(row)} |" for row in [head, ["---"] * len(head), *body]) if body else ""


def join(blocks: Iterable[str]) -> str:
    return "\n\n".join(filter(None, blocks)) + "\n"


def literal(value: object) -> str:
    return f"`{value if isinstance(value, str) else json.dumps(value)}`"


def type_of(schema: Json) -> str:
    """A schema's type in a few words, with links to named schemas."""
    if "$ref" in schema:
        name = schema["$ref"].rpartition("/")[2]
        return f"[{name}](schemas.md#{name.lower()})"
    if "enum" in schema:
        return " or ".join(map(literal, schema["enum"]))
    if alternatives := schema.get("oneOf") or schema.get("anyOf"):
        return " or ".join(map(type_of, alternatives))
    if "type" not in schema and "if" in schema:
        return f"{type_of(schema['if'] | schema['then'])} or {type_of(schema['else'])}"
    kind = schema.get("type", "any")
    if "items" in schema:
        kind = f"array of {type_of(schema['items'])}"
    elif isinstance(schema.get("additionalProperties"), dict):
        kind = f"map of {type_of(schema['additionalProperties'])}"
    elif isinstance(kind, list):
        kind = " or ".join(kind)
    limits = [f"{label} {literal(schema[key])}" for key, label in CONSTRAINTS.items() if key in schema]
    return f"{kind} ({', '.join(limits)})" if limits else kind


def fields(schema: Json, prefix: str = "") -> Iterator[list[str]]:
    """A row for each field of an object, including the fields of the unnamed objects in it."""
    for name, field in schema.get("properties", {}).items():
        required = "yes" if name in schema.get("required", []) else ""
        # A nullable field has its description and its fields in one of its alternatives.
        forms = [field, *field.get("anyOf", [])]
        yield [f"`{prefix}{name}`", type_of(field), required, prose(" ".join(form.get("description", "") for form in forms))]
        for nested in forms:
            yield from fields(nested, f"{prefix}{name}.")
            yield from fields(nested.get("items", {}), f"{prefix}{name}[].")


def field_table(schema: Json) -> str:
    return table(["Field", "Type", "Required", "Description"], fields(schema))


def authorization(operation: Json) -> str:
    if scopes := [literal(operation[key]) for key in ("x-required-scope", "x-alternative-scope") if key in operation]:
        return f"Requires the scope {' or '.join(scopes)}."
    if operation.get("security") == []:
        return "Requires no bearer token."
    return "A bearer token is optional." if {} in operation.get("security", []) else "Requires a bearer token."


def responses(operation: Json, common_headers: set[str]) -> Iterator[list[str]]:
    for status, response in operation["responses"].items():
        content = response.get("content", {})
        bodies = [type_of(body["schema"]) + ("" if kind.endswith("json") else f" as `{kind}`") for kind, body in content.items()]
        text = prose(" ".join([response["description"], *(body["schema"].get("description", "") for body in content.values())]))
        if ERROR_CODE.match(text):
            text = ", ".join(f"[`{code}`](errors.md#{code})" for code in ERROR_CODE.findall(text))
        headers = [f"[`{name}`](README.md#response-headers)" for name in response.get("headers", {}) if name not in common_headers]
        yield [status, " or ".join(bodies), text, ", ".join(headers)]


def operation_section(api: Json, route: str, operation: Json, common_headers: set[str]) -> Iterator[str]:
    yield f"## {operation['summary']} {{#{operation['operationId']}}}"
    yield f"```text\n{route}\n```"
    yield "**Deprecated.**" if operation.get("deprecated") else ""
    yield prose(operation.get("description", ""))
    yield f"{authorization(operation)} Operation id: `{operation['operationId']}`."
    rows = (
        [f"`{one['name']}`", one["in"], type_of(one["schema"]), "yes" if one.get("required") else "", prose(one.get("description", ""))]
        for one in operation.get("parameters", [])
    )
    yield table(["Parameter", "In", "Type", "Required", "Description"], rows)
    request = operation.get("requestBody", {})
    for kind, body in request.get("content", {}).items():
        yield f"**{'Body' if request.get('required') else 'Optional body'}** (`{kind}`): {type_of(body['schema'])}"
        yield field_table(resolve(api, body["schema"]))
        if "example" in body:
            yield f"```json\n{json.dumps(body['example'], indent=2, ensure_ascii=False)}\n```"
    yield table(["Status", "Body", "Description or error codes", "Headers"], responses(operation, common_headers))


def variant_sections(name: str, variants: Sequence[Json]) -> Iterator[str]:
    """A section for each variant of a `oneOf`, named after its tag: the field that has only one value."""
    for number, variant in enumerate(variants, 1):
        tags = (type_of(field) for field in variant.get("properties", {}).values() if len(field.get("enum", [])) == 1)
        yield f"### {name}: {next(tags, f'variant {number}')}"
        yield prose(variant.get("description", ""))
        yield field_table(variant) or f"Type: {type_of(variant)}"


def schemas_page(schemas: Json) -> Iterator[str]:
    yield "# Schemas"
    for name, schema in sorted(schemas.items()):
        yield f"## {name}"
        yield prose(schema.get("description", ""))
        alternatives = schema.get("oneOf", [])
        if name == "ErrorCode":
            yield "One of the [error codes](errors.md)."
        elif any("properties" in one for one in alternatives):
            yield from variant_sections(name, [resolve({"components": {"schemas": schemas}}, one) for one in alternatives])
        elif any("description" in one for one in alternatives):
            yield table(["Value", "Description"], ([type_of(one), prose(one.get("description", ""))] for one in alternatives))
        else:
            yield field_table(schema) or f"Type: {type_of(schema)}"
        if "properties" in schema and "if" in schema:
            yield "Only some combinations of these fields are valid. [openapi.json](openapi.json) has the exact conditions."


def errors_page(codes: Json) -> Iterator[str]:
    yield "# Error codes"
    yield "An error response is a [Problem](schemas.md#problem). [Errors](../apps/clients/errors.md) explains how to handle each code."
    for code, description in sorted(zip(codes["enum"], codes["x-enum-descriptions"], strict=True)):
        yield f"### `{code}`"
        yield prose(description)


def frames_page(realtime: Json) -> Iterator[str]:
    channel = realtime["channels"]["realtime"]
    yield "# WebSocket frames"
    yield f"```text\nGET {channel['address']}\n```"
    yield prose(realtime["info"]["description"])
    for operation, title in (("fromNode", "Frames from a node"), ("fromClient", "Frames from a client")):
        messages = [resolve(realtime, message) for message in realtime["operations"][operation]["messages"]]
        yield f"## {title}"
        yield table(["`t`", "Schema", "Description"], ([f"`{one['name']}`", type_of(one["payload"]), prose(one["summary"])] for one in messages))


def reference(api: Json, realtime: Json) -> dict[str, str]:
    """The pages of the reference by file name. README.md is their index."""
    operations = {f"{method.upper()} {path}": item[method] for path, item in api["paths"].items() for method in METHODS if method in item}
    all_responses = [response for operation in operations.values() for response in operation["responses"].values()]
    counts = Counter(name for response in all_responses for name in response.get("headers", {}))
    common_headers = {name for name, count in counts.items() if count > len(all_responses) / 2}

    pages: dict[str, str] = {}
    index: list[list[str]] = []
    unlisted = set(operations)
    for tag in api["tags"]:
        title, name = tag["name"].capitalize(), f"{tag['name']}.md"
        tagged = {route: operation for route, operation in operations.items() if tag["name"] in operation["tags"]}
        unlisted -= tagged.keys()
        routes = table(["Route", "Operation"], ([f"`{route}`", f"[{one['summary']}](#{one['operationId']})"] for route, one in tagged.items()))
        sections = (block for route, one in tagged.items() for block in operation_section(api, route, one, common_headers))
        pages[name] = join([f"# {title} API", prose(tag["description"]), routes, *sections])
        index.append([f"[{title}]({name})", prose(tag["description"])])
    if unlisted:
        raise ValueError(f"operations without a known tag: {sorted(unlisted)}")

    schemas = realtime["components"]["schemas"] | api["components"]["schemas"]
    pages["frames.md"] = join(frames_page(realtime))
    pages["errors.md"] = join(errors_page(schemas["ErrorCode"]))
    pages["schemas.md"] = join(schemas_page(schemas))
    index += [
        ["[WebSocket frames](frames.md)", "Frames in both directions, and close codes."],
        ["[Error codes](errors.md)", "The status and meaning of each code."],
        ["[Schemas](schemas.md)", "The fields of every request, response and frame."],
    ]
    headers = (
        [f"`{name}`", "yes" if name in common_headers else "", prose(header["description"])]
        for name, header in api["components"]["headers"].items()
    )
    pages["README.md"] = join([
        "# API reference",
        prose(api["info"]["description"]),
        "These pages are generated from [openapi.json](openapi.json) and [asyncapi.json](asyncapi.json), which every node serves.",
        "For an introduction, see [The API](../apps/api.md).",
        table(["Page", "Contents"], index),
        "## Authentication",
        "Send a [token](../apps/tokens.md) or an [API key](../apps/bots.md#api-keys) as `Authorization: Bearer …`. A token is a JWT.",
        prose(api["components"]["securitySchemes"]["bearer"]["description"]),
        "## Response headers",
        "Nearly every response can have the common headers, so the operations list only the others.",
        table(["Header", "Common", "Description"], headers),
    ])
    return pages
