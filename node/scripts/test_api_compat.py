"""Tests of api_compat.py, with changes planted in the last release's documents. tests/tests/api/api_compat.rs runs them."""

import json
import unittest
from typing import Any

from api_compat import baseline, problems
from api_schemas import Json

UNCHANGED = baseline()
RELEASED = json.dumps(UNCHANGED)
TODAY = "2030-01-01"
DELETE = object()

SCHEMAS = "openapi components schemas"
LIST = "openapi paths /v1/threads get"
SEND = "openapi paths /v1/threads/{thread_id}/messages post"
FRAMES = "asyncapi components schemas"
CHANNEL = "asyncapi channels realtime"
STRING, NULL = {"type": "string"}, {"type": "null"}
SET = {"not": NULL}


def changed(*edits: tuple[str, Any]) -> dict[str, Json]:
    """The released documents with edits. A path is separated by spaces; `+` appends, and `name=x` selects a list item."""
    documents: dict[str, Json] = json.loads(RELEASED)
    for path, value in edits:
        *parents, last = path.split()
        node: Any = documents
        for part in parents:
            node = node[key_of(node, part)]
        if last == "+":
            node.append(value)
        elif value is DELETE:
            del node[key_of(node, last)]
        else:
            node[key_of(node, last)] = value
    return documents


def key_of(node: Any, part: str) -> Any:
    if isinstance(node, dict):
        return part
    field, _, wanted = part.rpartition("=")
    return next(index for index, item in enumerate(node) if str(item[field] if field else item).endswith(wanted))


BREAKING: list[tuple[str, Any, str]] = [
    (LIST, DELETE, "GET /v1/threads: removed without deprecation"),
    (f"{LIST} operationId", "renamed", "operationId changed"),
    (f"{LIST} x-required-scope", "chat.write", "requires another scope"),
    ("openapi paths /livez get security", DELETE, "GET /livez: requires other credentials"),
    (f"{LIST} parameters name=cursor", DELETE, "query cursor: removed"),
    (f"{LIST} parameters name=cursor required", True, "query cursor: now required"),
    (
        f"{LIST} parameters +",
        {"name": "X", "in": "header", "required": True, "schema": STRING},
        "header x: now required",
    ),
    (f"{LIST} parameters name=page_size schema maximum", 10, "maximum was lowered"),
    (f"{LIST} parameters name=page_size schema minimum", 2, "minimum was raised"),
    (f"{LIST} parameters name=page_size schema default", 7, "default changed"),
    (f"{LIST} parameters name=page_size schema", STRING, "no longer accepts integer"),
    (f"{LIST} parameters name=cursor schema pattern", "^a", "pattern changed"),
    (f"{LIST} parameters name=cursor schema enum", ["a"], "only listed values"),
    (f"{LIST} requestBody", {"required": True, "content": {}}, "body: now required"),
    (f"{SEND} requestBody content application/json", DELETE, "body: application/json was removed"),
    (f"{SEND} responses 202", DELETE, "202: removed"),
    (f"{SEND} responses 202 headers X-Request-Id", DELETE, "header X-Request-Id: removed"),
    ("openapi components headers ETag required", False, "header ETag: no longer always present"),
    (f"{SCHEMAS} NewMessage properties attachment_id", DELETE, "NewMessage.attachment_id: removed"),
    (f"{SCHEMAS} NewMessage required", ["attachments"], "NewMessage.attachments: now required"),
    (f"{SCHEMAS} NewMessage properties attachments anyOf type=null", DELETE, "no longer accepts null"),
    (f"{SCHEMAS} NewMessage properties attachments anyOf type=array maxItems", 1, "maxItems was lowered"),
    (f"{SCHEMAS} NewMessage not", {"required": ["attachments"], "properties": {"attachments": SET}}, "conditions"),
    (f"{SCHEMAS} NewMessage not", {"properties": {"attachments": {"minItems": 2}}}, "conditions"),
    (f"{SCHEMAS} Contacts properties from enum known", DELETE, "value 'known' was removed"),
    (f"{SCHEMAS} Message properties deleted", DELETE, "response schema Message.deleted: removed"),
    (f"{SCHEMAS} Message required deleted", DELETE, "Message.deleted: no longer always present"),
    (f"{SCHEMAS} Message properties deleted", STRING, "Message.deleted: can now be string"),
    (f"{SCHEMAS} Message properties deleted", {"anyOf": [{"type": "boolean"}, NULL]}, "can now be null"),
    (f"{SCHEMAS} MessagePage properties messages items", STRING, "MessagePage.messages[]: can now be string"),
    (f"{SCHEMAS} Time format", "date", "Time: format changed"),
    (f"{SCHEMAS} ErrorCode enum not_a_member", DELETE, "value 'not_a_member' was removed"),
    (f"{CHANNEL} address", "/v2/realtime", "address changed"),
    (f"{CHANNEL} x-close-codes code=4409", DELETE, "close code 4409 was removed"),
    (f"{CHANNEL} bindings ws query properties last_seen_id", DELETE, "query.last_seen_id: removed"),
    ("asyncapi operations fromNode messages $ref=/GapFrame", DELETE, "server frame gap: removed"),
    ("asyncapi operations fromClient messages $ref=/PongFrame", DELETE, "client frame pong: removed"),
    (f"{FRAMES} MsgFrame properties thread_id", DELETE, "response schema MsgFrame.thread_id: removed"),
    (f"{FRAMES} SendFrame required +", "request_id", "request schema SendFrame.request_id: now required"),
]

COMPATIBLE: list[tuple[str, Any]] = [
    ("openapi paths /v1/new", {"get": {"responses": {}}}),
    (f"{LIST} description", "Reworded."),
    (f"{LIST} x-alternative-scope", "chat.write"),
    (f"{LIST} parameters +", {"name": "filter", "in": "query", "required": False, "schema": STRING}),
    (f"{LIST} parameters name=page_size schema maximum", 1_000_000),
    (f"{LIST} responses 429", DELETE),
    (f"{SCHEMAS} NewMessage properties extra", STRING),
    (f"{SCHEMAS} NewApiKey required scopes", DELETE),
    (f"{SCHEMAS} NewMessage not", {"required": ["extra", "attachments"]}),
    (f"{SCHEMAS} Message properties extra", STRING),
    (f"{SCHEMAS} Message properties edited_at anyOf", [{"$ref": "#/components/schemas/Time"}]),
    (f"{SCHEMAS} ErrorCode enum +", "new_code"),
    ("asyncapi operations fromNode messages +", {"name": "new", "payload": {"type": "object"}}),
    (f"{CHANNEL} x-close-codes +", {"code": 4000}),
]


class PlantedChanges(unittest.TestCase):
    def test_each_breaking_change_is_reported(self) -> None:
        for path, value, expected in BREAKING:
            with self.subTest(path):
                self.assertIn(expected, "\n".join(problems(UNCHANGED, changed((path, value)), {}, TODAY)))

    def test_additions_and_relaxations_pass(self) -> None:
        self.assertEqual(problems(UNCHANGED, changed(*COMPATIBLE), {}, TODAY), [])

    def test_a_variant_of_a_union_is_compared_with_its_counterpart(self) -> None:
        union = (f"{SCHEMAS} MessagePage properties messages items", {"$ref": "#/components/schemas/ServerFrame"})
        without_gap = (f"{SCHEMAS} ServerFrame oneOf $ref=/GapFrame", DELETE)
        self.assertEqual(problems(changed(union, without_gap), changed(union), {}, TODAY), [])
        self.assertIn("object gap was removed", problems(changed(union), changed(union, without_gap), {}, TODAY)[0])
        found = problems(changed(union), changed(union, (f"{SCHEMAS} GapFrame properties after_id", DELETE)), {}, TODAY)
        self.assertEqual(found, ["response schema ServerFrame (object gap).after_id: removed"])

    def test_an_operation_can_be_removed_only_after_a_released_sunset(self) -> None:
        deprecated = [(f"{LIST} deprecated", True), (f"{LIST} x-sunset", "2030-07-01")]
        released, removed = changed(*deprecated), changed((LIST, DELETE))
        self.assertEqual(problems(UNCHANGED, released, {}, TODAY), [])
        self.assertIn("before its sunset", problems(released, removed, {}, "2030-06-30")[0])
        self.assertEqual(problems(released, removed, {}, "2030-07-01"), [])
        earlier = changed(*deprecated, (f"{LIST} x-sunset", "2030-06-01"))
        self.assertEqual(problems(released, earlier, {}, TODAY), ["GET /v1/threads: sunset moved earlier"])

    def test_an_accepted_change_needs_a_reason_and_must_exist(self) -> None:
        renamed, change = changed((f"{LIST} operationId", "renamed")), "GET /v1/threads: operationId changed"
        self.assertEqual(problems(UNCHANGED, renamed, {change: "A reason."}, TODAY), [])
        self.assertEqual(problems(UNCHANGED, renamed, {change: ""}, TODAY), [change])
        self.assertIn("does not exist", problems(UNCHANGED, changed(), {change: "A reason."}, TODAY)[0])


if __name__ == "__main__":
    unittest.main()
