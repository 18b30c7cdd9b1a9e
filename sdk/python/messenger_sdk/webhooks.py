"""Verification of the signed requests that a cluster sends: webhooks, task callbacks and send hook calls.

A body is parsed only after its signature is verified, and signatures are compared in constant time. This module works with any
HTTP framework and needs no `Messenger`.
"""

from __future__ import annotations

import base64
import hmac
import json
import re
import time
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any, Literal, Protocol

__all__ = ["Headers", "WebhookEvent", "WebhookVerificationError", "verify"]

_SECRET_PREFIX = "whsec_"  # noqa: S105
_TIMESTAMP = re.compile(r"[0-9]{1,12}")
# The cluster sends one signature, or two while a secret is rotated.
_SIGNATURES_MAX = 8

_Code = Literal["missing_header", "invalid_timestamp", "invalid_signature", "invalid_body"]


class Headers(Protocol):
    """The headers of a request: a `dict`, or the header object of `http.server`, Flask, Django, Starlette or aiohttp."""

    def items(self) -> Iterable[tuple[str, Any]]:
        """Return the names and values."""


class WebhookVerificationError(Exception):
    """The request does not come from the cluster, was changed, or is too old. Respond with 401."""

    def __init__(self, code: _Code, message: str) -> None:
        super().__init__(code, message)
        self.code: _Code = code
        self.message = message

    def __str__(self) -> str:
        return self.message


@dataclass(frozen=True, kw_only=True)
class WebhookEvent:
    """A verified event. Later releases may add event types and members of `data`."""

    webhook_id: str
    """The `webhook-id` header. It is the same in every attempt, so use it to drop duplicates."""
    id: str
    """The event's id. An event that is delivered in two payload versions has one `id` and two values of `webhook_id`."""
    type: str
    """For example `message.created`."""
    created_at: str
    """An RFC 3339 timestamp."""
    data: dict[str, Any]
    sequence: int | None
    """Increases within a thread or a user. `None` in task callbacks and send hook calls."""
    api_version: str | None
    payload: dict[str, Any] = field(repr=False)
    """The whole body."""


def verify(
    body: bytes | bytearray | memoryview | str,
    headers: Headers,
    secret: str | Iterable[str],
    *,
    tolerance: float = 300,
    now: float | None = None,
) -> WebhookEvent:
    """Verify a request with a `whsec_` secret, or with any of several, and return its event.

    `body` is the body exactly as it arrived. `tolerance` is how far the request's timestamp may be from `now`, in seconds. `now`
    is a Unix time and defaults to the system clock.

    Raises `WebhookVerificationError` for a request that must be rejected. A malformed secret raises `ValueError` and a parsed body
    raises `TypeError`, because those are errors of the receiver: a 401 would turn a valid delivery into a dead letter.
    """
    keys = [_key(each) for each in ([secret] if isinstance(secret, str) else secret)]
    if not keys:
        raise ValueError("at least one secret is required")
    content = _bytes(body)
    webhook_id = _header(headers, "webhook-id")
    timestamp = _header(headers, "webhook-timestamp")
    signatures = _header(headers, "webhook-signature").split(" ", _SIGNATURES_MAX)[:_SIGNATURES_MAX]

    current = time.time() if now is None else now
    if not (_TIMESTAMP.fullmatch(timestamp) and abs(current - int(timestamp)) <= tolerance):
        raise WebhookVerificationError("invalid_timestamp", f"webhook-timestamp is not within {tolerance:g} seconds of the current time")

    signed = _bytes(f"{webhook_id}.{timestamp}.") + content
    expected = [b"v1," + base64.b64encode(hmac.digest(key, signed, "sha256")) for key in keys]
    if not any(hmac.compare_digest(_bytes(given), valid) for given in signatures for valid in expected):
        raise WebhookVerificationError("invalid_signature", "no signature matches the secret and the body")
    return _event(webhook_id, content)


def _key(secret: object) -> bytes:
    key = b""
    if isinstance(secret, str) and secret.startswith(_SECRET_PREFIX):
        # A secret that was read from a file ends with a line break.
        encoded = secret.removeprefix(_SECRET_PREFIX).rstrip().rstrip("=")
        try:
            key = base64.b64decode(encoded + "=" * (-len(encoded) % 4), validate=True)
        except ValueError:
            key = b""
    if not key:
        raise ValueError("a webhook secret is whsec_ followed by Base64")
    return key


def _bytes(value: object) -> bytes:
    """Return an immutable copy, so that the bytes cannot change between their verification and their use."""
    if isinstance(value, str):
        return value.encode(errors="surrogatepass")
    if isinstance(value, bytes | bytearray | memoryview):
        return bytes(value)
    raise TypeError("body must be the raw bytes or text of the request, not parsed JSON")


def _header(headers: Headers, name: str) -> str:
    value = " ".join(str(value).strip() for key, value in headers.items() if key.lower() == name and value)
    if not value:
        raise WebhookVerificationError("missing_header", f"the {name} header is missing")
    return value


def _event(webhook_id: str, content: bytes) -> WebhookEvent:
    try:
        payload = json.loads(content)
    except (ValueError, RecursionError):
        raise WebhookVerificationError("invalid_body", "the body is not JSON") from None
    match payload:
        case {"id": str(event_id), "type": str(event_type), "created_at": str(created_at), "data": dict(data)}:
            return WebhookEvent(
                webhook_id=webhook_id,
                id=event_id,
                type=event_type,
                created_at=created_at,
                data=data,
                sequence=payload.get("sequence"),
                api_version=payload.get("api_version"),
                payload=payload,
            )
        case _:
            raise WebhookVerificationError("invalid_body", "the body is not an event with id, type, created_at and data")
