"""Tells Schemathesis what a JSON schema can't say: which good-looking data the API refuses, and with which words.

conformance.sh names it in SCHEMATHESIS_HOOKS. A refusal of data that fit the description is a failure, unless all that it complains
about is listed here.
"""

import json
import re
from typing import Protocol

import schemathesis  # type: ignore[import-not-found]

# "Schema-valid request rejected".
GOOD_DATA_REFUSED = "ST202"
# "Schema-violating request accepted".
BAD_DATA_ACCEPTED = "ST201"

BEYOND_SCHEMAS = {
    # Which values are the caller's own, or belong to each other.
    "must include exactly one other user for a 1_TO_1",
    "must not be your own user id",
    "is given more than once",
    "must name each user only once",
    "must not be given together with before or since",
    "must not be given together with before or changed_since",
    "is required if no other setting is given",
    "is required unless listener is true",
    "is required unless release_email is true",
    "must not be given for a listener",
    "must have at most 100 elements unless async is true",
    "is accepted only if async is true",
    "is used by an earlier command",
    "must have distinct ids",
    "must not contain an id that is also in accept",
    "must name a user unless thread_ids names a thread",
    "must be later than from",
    "must have at most 2000 threads in total",
    "is required unless blocks or attachments contain text",
    "must have at most 250 users, including the admins",
    "must be the id of the request's tenant",
    "must be true, because a backend is not a member of any thread",
    # A backend cannot use an uploaded file as a user's picture.
    "must be an https or http URL",
    # Which proof of identity an account needs.
    "exactly one of code and passkey must be given",
    "is required because the account has a password",
    # Which kind of thread it is.
    "is accepted only for a CHANNEL",
    "is not accepted for a 1_TO_1",
    "must have exactly two users for a 1_TO_1",
    "must be server for a CHANNEL",
    "must be 1 to 100 user ids, separated by commas",
    "must not be empty for a channel",
    "is required unless the type is CHANNEL",
    "must include a user other than the creator",
    "is not accepted in a server-readable thread; send the text as content",
    "is not accepted in an end-to-end encrypted thread; send ciphertext or envelopes",
    "must not be empty unless the message has attachments",
    "must be omitted in an encrypted thread",
    "must be 0 or null, because only channels have slow mode",
    # Which time it is.
    "must be in the future, and at most 366 days from now",
    # The filters of a thread's history exclude each other.
    "must not be given together with root_id",
    "must not be given together with root_id or replies",
    "must not be given together with root_id, replies or media",
    # The keys and the filter of metadata.
    "must have keys of 1-64 characters from A-Z a-z 0-9 _ . -",
    "must be an object with valid strings and finite numbers",
    "must be given if and only if metadata_key is given",
    # Which messages there are.
    "must be omitted in a control message",
    "must not be a reply or a control message",
    "must be a reply under this root",
    "must be the id of a message in this thread",
    "must be a message in the thread that is visible to the sender",
    # Which texts are email addresses, and which days there are.
    "must be an email address, such as ann@example.com",
    'must be 1-64 bytes without control characters, and not "." or ".."',
    "must be a message id or an RFC 3339 timestamp",
    "must be a timestamp, such as 2030-01-01T00:00:00Z",
    # The words of a search query.
    "must contain a letter, a digit or an emoji",
    "is required unless a filter is set",
    "must have at most 64 words; in scripts without spaces, each character counts as a word",
    # A letter of any script, and ids but `.`, `..` and `me`.
    "must contain a letter or a digit",
    "must be user ids, separated by commas",
    # Query parameters of GraphQL that contain JSON.
    "must be a JSON object",
    "must be an origin such as https://chat.example.org",
    # The description declares a provider id as any string.
    "must be 1-32 characters from a-z 0-9 - _",
    "must be scim, ldap, or the id of a provider under [accounts.providers]",
    "must have 1 to 512 bytes, and no control characters",
}
# What has to come with a provider's code or ID token.
GOES_ALONG = {"nonce", "session", "state"}
# Which URLs use HTTPS and have a public address.
URL_FIELDS = {"callback_url", "url"}
CARD_FIELD = re.compile(r"(^|\.)(card|form)($|\.)|^blocks\[")
# Schemas count characters.
TOO_MANY_BYTES = re.compile(r"must be (at most|1 to) [\d,]+ bytes(, or an integer)?")
# Which ids are the usernames of accounts.
IS_USERNAME = re.compile(r"needs a user id, but \S+ is a username; .*")


class Failure(Protocol):
    """What a check found."""

    code: str


class Case(Protocol):
    """The generated request."""

    method: str
    path: str


class Response(Protocol):
    """What the node answered."""

    status_code: int
    content: bytes


def is_unknown_token(case: Case, response: Response) -> bool:
    """Whether a 410 response is the documented rejection of a token that the server did not issue."""
    operation = f"{case.method.upper()} {case.path}"
    if operation == "POST /v1/interactions":
        try:
            return bool(json.loads(response.content)["code"] == "interaction_expired")
        except (ValueError, KeyError):
            return False
    # These return an HTML page, which has no error code.
    return operation in ("GET /v1/notifications/unsubscribe", "POST /v1/notifications/unsubscribe")


def filter_failure(_context: object, failure: Failure, case: Case, response: Response) -> bool:
    """Whether a failure counts."""
    if failure.code == BAD_DATA_ACCEPTED and response.status_code == 207:
        # A batch rejects an invalid item in that item's result.
        return not any(item["status"] in (400, 413) for item in json.loads(response.content)["items"])
    if failure.code == GOOD_DATA_REFUSED and response.status_code == 410:
        return not is_unknown_token(case, response)
    if failure.code != GOOD_DATA_REFUSED or response.status_code != 400:
        return True
    try:
        problem = json.loads(response.content)
        errors = [error for error in problem["errors"] if error["field"] not in GOES_ALONG | URL_FIELDS]
        # Which blocks and elements of a card or form belong together.
        errors = [error for error in errors if not CARD_FIELD.search(error["field"])]
        if problem["instance"] == "/v1/graphql":
            # `query` is optional in the description, because a WebSocket upgrade has none.
            errors = [error for error in errors if (error["field"], error["message"]) != ("query", "is required")]
        if problem["errors"] and not errors:
            return False
        complaints = [error["message"] for error in errors]
    except (ValueError, KeyError):
        # A page or an error of OAuth: which apps there are is known to the node alone.
        return False
    if not complaints:
        # Which cursors a list gave is known to the node alone.
        return bool(problem["code"] != "invalid_cursor")
    # Which bots share a command is known only to the node.
    complaints = [text for text in complaints if not text.startswith("starts with a command that several bots have")]
    return not all(text in BEYOND_SCHEMAS or TOO_MANY_BYTES.fullmatch(text) or IS_USERNAME.fullmatch(text) for text in complaints)


schemathesis.hook(filter_failure)
# Resumable uploads send raw bytes under the media type of the tus protocol.
schemathesis.serializer.alias("application/offset+octet-stream", "application/octet-stream")
