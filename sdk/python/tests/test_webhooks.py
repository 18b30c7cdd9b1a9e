"""Webhook verification without a cluster. test_examples.py verifies requests that a cluster signed."""

import base64
import hashlib
import hmac
import json
import pickle
import random
from email.message import Message

import pytest

from messenger_sdk.webhooks import WebhookVerificationError, verify

NOW = 1_800_000_000
SECRET = "whsec_" + base64.b64encode(bytes(range(32))).decode()
OTHER = "whsec_" + base64.b64encode(bytes(range(1, 33))).decode()
EVENT = {"id": "e1", "type": "message.created", "created_at": "2027-01-15T08:00:00.000Z", "sequence": 4, "data": {"text": "café"}, "new": 1}
BODY = json.dumps(EVENT, ensure_ascii=False).encode()


def signed(body=BODY, *, secrets=(SECRET,), timestamp=NOW, webhook_id="w1"):
    content = f"{webhook_id}.{timestamp}.".encode() + body
    digests = [hmac.new(base64.b64decode(secret[6:]), content, hashlib.sha256).digest() for secret in secrets]
    signature = " ".join("v1," + base64.b64encode(digest).decode() for digest in digests)
    return {"Webhook-Id": webhook_id, "Webhook-Timestamp": str(timestamp), "Webhook-Signature": signature}


def rejection(body, headers, secret=SECRET, **options):
    with pytest.raises(WebhookVerificationError) as raised:
        verify(body, headers, secret, now=NOW, **options)
    return raised.value.code


@pytest.mark.parametrize("body", [BODY, BODY.decode(), bytearray(BODY), memoryview(BODY)], ids=lambda body: type(body).__name__)
def test_a_signed_request_returns_its_event(body):
    event = verify(body, signed(), SECRET, now=NOW)
    assert (event.webhook_id, event.id, event.type, event.sequence) == ("w1", "e1", "message.created", 4)
    assert event.data == {"text": "café"}
    assert event.payload == EVENT


def test_the_headers_of_http_server_are_accepted():
    headers = Message()
    for name, value in signed().items():
        headers[name.upper()] = value
    assert verify(BODY, headers, SECRET + "\n", now=NOW).id == "e1"


def test_either_secret_is_accepted_during_a_rotation():
    assert verify(BODY, signed(secrets=[OTHER, SECRET]), SECRET, now=NOW).id == "e1"
    assert verify(BODY, signed(), [OTHER, SECRET], now=NOW).id == "e1"
    assert rejection(BODY, signed(), OTHER) == "invalid_signature"


def test_only_the_first_eight_signatures_are_checked():
    assert verify(BODY, signed(secrets=[OTHER] * 7 + [SECRET]), SECRET, now=NOW).id == "e1"
    assert rejection(BODY, signed(secrets=[OTHER] * 8 + [SECRET])) == "invalid_signature"


def test_the_timestamp_must_be_within_the_tolerance():
    for offset in (-300, 300):
        assert verify(BODY, signed(timestamp=NOW + offset), SECRET, now=NOW).id == "e1"
    for timestamp in (NOW - 301, NOW + 301, f"{NOW}.0", f"+{NOW}", "nan", "9" * 5000, "١٢٣"):
        assert rejection(BODY, signed(timestamp=timestamp)) == "invalid_timestamp"
    assert rejection(BODY, signed(timestamp=NOW - 11), tolerance=10) == "invalid_timestamp"
    assert rejection(BODY, signed(), tolerance=float("nan")) == "invalid_timestamp"


@pytest.mark.parametrize("name", signed())
def test_every_header_is_required(name):
    assert rejection(BODY, {**signed(), name: ""}) == "missing_header"
    assert rejection(BODY, {key: value for key, value in signed().items() if key != name}) == "missing_header"


@pytest.mark.parametrize("body", [b"", b"{", b"\xff", b"[]", b'{"type":"x"}', b"[" * 100_000], ids=range(6))
def test_a_signed_body_must_be_an_event(body):
    assert rejection(body, signed(body)) == "invalid_body"


@pytest.mark.parametrize("secret", ["", "whsec_", "whsec_!!!!", "whsec_é", SECRET[6:], [], [SECRET, "x"]])
def test_a_malformed_secret_is_not_reported_as_a_bad_request(secret):
    with pytest.raises(ValueError, match="secret") as raised:
        verify(BODY, signed(), secret, now=NOW)
    assert SECRET[6:] not in str(raised.value)


def test_a_parsed_body_is_a_type_error():
    with pytest.raises(TypeError, match="raw"):
        verify(EVENT, signed(), SECRET, now=NOW)


def test_the_error_can_be_passed_between_processes():
    error = pickle.loads(pickle.dumps(WebhookVerificationError("invalid_body", "text")))
    assert (error.code, str(error)) == ("invalid_body", "text")


@pytest.mark.parametrize("seed", range(4))
def test_any_change_of_a_request_is_rejected(seed):
    generator = random.Random(seed)
    for _ in range(500):
        body, headers = bytearray(BODY), signed()
        name = generator.choice([None, *headers])
        if name is None:
            body[generator.randrange(len(body))] ^= generator.randrange(1, 256)
        else:
            value = headers[name]
            index = generator.randrange(len(value))
            character = generator.choice([c for c in "09Az+/=,.\0é\ud800" if c != value[index]])
            headers[name] = value[:index] + character + value[index + 1 :]
        rejection(body, headers)
