"""The client of an application's backend, which manages tenants with an API key that has the `backend` scope.

It has no device and no store, so it can be shared between threads and survives a fork. Its calls block; in asyncio, use
`asyncio.to_thread`. Requests and results are the JSON objects of the REST API.
"""

from __future__ import annotations

import copy
import http.client
import json
import os
import random
import re
import shutil
import ssl
import time
import urllib.error
import urllib.request
import uuid
from collections.abc import Iterable, Iterator, Mapping
from typing import Any, BinaryIO, Literal
from urllib.parse import quote, urlencode

from . import errors

__all__ = ["Backend", "Json"]

Json = dict[str, Any]

_ATTEMPT_SECONDS = 5.0
_RETRYABLE = {"rate_limited", "overloaded", "unavailable", "outcome_unknown", "internal"}
_WITHOUT_EFFECT = {"overloaded", "unavailable"}
_ERRORS: dict[int, type[errors.MessengerError]] = {
    401: errors.AuthenticationError,
    403: errors.PermissionDeniedError,
    404: errors.NotFoundError,
    409: errors.ConflictError,
    410: errors.NotFoundError,
    412: errors.ConflictError,
    429: errors.RateLimitedError,
}


def _id(value: str) -> str:
    # A request without the id would have a different authority or route.
    if not isinstance(value, str) or not re.fullmatch(r"[!-~]+", value):
        raise ValueError(f"expected an id, not {value!r}")
    return value


def _path(template: str, *ids: str) -> str:
    return template.format(*(quote(_id(each), safe="") for each in ids))


def _ids(values: Iterable[str]) -> list[str]:
    if isinstance(values, str):
        raise TypeError("expected a list of strings, not a string")
    return list(values)


def _error(status: int, body: bytes, retry_after: str) -> errors.MessengerError:
    try:
        problem = json.loads(body)
        code = problem["code"]
    except (ValueError, TypeError, KeyError):
        problem, code = {}, f"http_{status}"
    default = errors.UnavailableError if status >= 500 else errors.InvalidRequestError if status >= 400 else errors.ProtocolError
    return _ERRORS.get(status, default)(
        problem.get("detail") or problem.get("title") or f"The server returned HTTP {status}",
        code=code,
        status=status,
        retryable=code in _RETRYABLE if problem else status in (429, 502, 503, 504),
        retry_after=float(retry_after) if retry_after.isdecimal() else None,
        may_have_had_effects=status >= 500 and code not in _WITHOUT_EFFECT,
        trace_id=problem.get("trace_id"),
        fields={each["field"]: each["message"] for each in problem.get("errors", ())},
    )


class Backend:
    """Calls the REST API as the backend of one tenant.

    `servers` are the URLs of nodes of one cluster, as a list or separated by commas. A request is retried on each in turn for up to
    `request_timeout` seconds. Without `tenant()`, the client acts in the tenant of the key, if it has one.
    """

    def __init__(self, servers: str | Iterable[str], key: str, *, request_timeout: float = 15, ssl_context: ssl.SSLContext | None = None) -> None:
        self._servers = [server.strip().rstrip("/") for server in (servers.split(",") if isinstance(servers, str) else servers)]
        if not self._servers or not all(server.startswith(("http://", "https://")) for server in self._servers):
            raise ValueError("servers must be http or https URLs")
        self._headers = {"Authorization": f"Bearer {key.strip()}"}
        self._request_timeout = request_timeout
        # Derived clients share the server that responded last.
        self._preferred = [0]
        # This opener follows no redirects, which would send the key to another host.
        self._opener = urllib.request.OpenerDirector()
        self._opener.add_handler(urllib.request.HTTPHandler())
        self._opener.add_handler(urllib.request.HTTPSHandler(context=ssl_context))

    def tenant(self, tenant: str) -> Backend:
        """Return a client for a tenant. It makes no request."""
        return self._with("Messenger-Tenant", tenant)

    def acting_for(self, user_id: str) -> Backend:
        """Return a client whose requests are made as a user of this tenant, with that user's permissions."""
        return self._with("Messenger-User", user_id)

    def _with(self, header: str, value: str) -> Backend:
        derived = copy.copy(self)
        derived._headers = {**self._headers, header: _id(value)}
        return derived

    def request(self, method: str, path: str, body: object = None, *, query: Mapping[str, object] | None = None, key: str | None = None) -> Any:
        """Call any route with a JSON body, and return the parsed response. `key` is the idempotency key, which a POST gets by default."""
        given = {name: str(value).lower() if isinstance(value, bool) else value for name, value in (query or {}).items() if value is not None}
        response = self._exchange(method.upper(), f"{path}?{urlencode(given)}" if given else path, body, key)
        try:
            return json.loads(response) if response else None
        except ValueError as error:
            raise errors.ProtocolError("The response is not JSON", code="protocol") from error

    def _exchange(self, method: str, path: str, body: object, key: str | None, sink: BinaryIO | None = None) -> bytes:
        if not path.startswith("/"):
            raise ValueError("the path must start with a slash")
        headers, data = dict(self._headers), None
        if body is not None:
            headers["Content-Type"], data = "application/json", json.dumps(body, allow_nan=False).encode()
        if key is not None or method == "POST":
            headers["Idempotency-Key"] = key or uuid.uuid4().hex
        deadline, pause, is_uncertain = time.monotonic() + self._request_timeout, 0.05, False
        while True:
            index = self._preferred[0]
            request = urllib.request.Request(self._servers[index] + path, data, headers, method=method)  # noqa: S310 (the scheme is checked)
            try:
                return self._attempt(request, max(0.1, min(_ATTEMPT_SECONDS, deadline - time.monotonic())), sink)
            except errors.MessengerError as error:
                is_uncertain |= error.may_have_had_effects and method != "GET"
                error.may_have_had_effects = is_uncertain
                # Another node may be available at once, but a rate limit applies on all of them.
                required = error.retry_after if error.status == 429 or len(self._servers) == 1 else None
                wait = max(required or 0, random.uniform(pause / 2, pause))  # noqa: S311 (jitter)
                if not error.retryable or time.monotonic() + wait >= deadline:
                    raise
            self._preferred[0] = (index + 1) % len(self._servers)
            time.sleep(wait)
            pause = min(2 * pause, 2)

    def _attempt(self, request: urllib.request.Request, timeout: float, sink: BinaryIO | None) -> bytes:
        try:
            with self._opener.open(request, timeout=timeout) as response:
                if sink is not None and response.status < 300:
                    sink.seek(0)
                    sink.truncate()
                    shutil.copyfileobj(response, sink)
                body: bytes = response.read()
        except (OSError, http.client.HTTPException) as error:
            reason = error.reason if isinstance(error, urllib.error.URLError) else error
            raise errors.NetworkError(
                f"Cannot reach {request.host}: {reason}",
                code="timed_out" if isinstance(reason, TimeoutError) else "unreachable",
                retryable=True,
                may_have_had_effects=not isinstance(reason, ConnectionRefusedError),
            ) from error
        if response.status >= 300:
            raise _error(response.status, body, response.headers.get("Retry-After", ""))
        return body

    def _object(self, method: str, path: str, body: object = None, *, key: str | None = None) -> Json:
        result: Json = self.request(method, path, body, key=key)
        return result

    def _items(self, path: str, name: str, query: Mapping[str, object]) -> Iterator[Json]:
        cursor = None
        while True:
            page = self.request("GET", path, query={**query, "cursor": cursor})
            yield from page[name]
            if (cursor := page["next_cursor"]) is None:
                return

    def user(self, user_id: str) -> Json:
        """Return a user with `role`, `locked_fields` and `banned`."""
        return self._object("GET", _path("/v1/backend/users/{}", user_id))

    def upsert_user(self, user_id: str, **fields: object) -> Json:
        """Create or change a user, with fields such as `display_name`, `role` and `locked_fields`. `None` removes a value."""
        return self._object("PATCH", _path("/v1/backend/users/{}", user_id), fields)

    def delete_user(self, user_id: str, *, messages: Literal["keep", "erase"] = "keep") -> None:
        """Delete a user permanently. The id can never be used again in the tenant."""
        self.request("DELETE", _path("/v1/backend/users/{}", user_id), query={"messages": messages})

    def ban_user(self, user_id: str) -> None:
        """Reject the user's tokens and close the user's connections. Memberships and messages are kept."""
        self.request("PUT", _path("/v1/backend/users/{}/ban", user_id))

    def unban_user(self, user_id: str) -> None:
        """Accept the user's tokens again."""
        self.request("DELETE", _path("/v1/backend/users/{}/ban", user_id))

    def create_thread(
        self, external_id: str, participants: Iterable[str] = (), *, kind: Literal["1_TO_1", "GROUP", "CHANNEL"] = "GROUP", **fields: object
    ) -> Json:
        """Create a thread under your own id, with fields such as `title`, `admins` and `metadata`. An existing one is returned unchanged."""
        return self._object("PUT", _path("/v1/backend/threads/{}", external_id), {"type": kind, "participants": _ids(participants), **fields})

    def thread_by_external_id(self, external_id: str) -> Json:
        """Return the thread that has your own id. The other calls need its `id`."""
        return self._object("GET", _path("/v1/backend/threads/{}", external_id))

    def thread(self, thread_id: str) -> Json:
        """Return a thread."""
        return self._object("GET", _path("/v1/threads/{}", thread_id))

    def threads(self, **filters: object) -> Iterator[Json]:
        """Iterate over the threads that match all filters, such as `member`, `type`, `metadata_key` and `active_since`."""
        return self._items("/v1/backend/threads", "threads", filters)

    def update_thread(self, thread_id: str, **fields: object) -> Json:
        """Change the `title`, `description`, `picture` or `metadata`."""
        return self._object("PATCH", _path("/v1/threads/{}", thread_id), fields)

    def delete_thread(self, thread_id: str) -> None:
        """Hide a thread at once. It can be restored for a day, and is then erased unless a legal hold applies."""
        self.request("DELETE", _path("/v1/threads/{}", thread_id))

    def restore_thread(self, thread_id: str) -> None:
        """Restore a deleted thread with its members, their roles and its history."""
        self.request("POST", _path("/v1/threads/{}/restore", thread_id))

    def restore_thread_by_external_id(self, external_id: str) -> None:
        """Restore a deleted thread by your own id."""
        self.request("POST", _path("/v1/backend/threads/{}/restore", external_id))

    def deleted_threads(self) -> Iterator[Json]:
        """Iterate over the threads that can be restored."""
        return self._items("/v1/deleted-threads", "threads", {})

    def members(self, thread_id: str) -> Iterator[Json]:
        """Iterate over a thread's participants."""
        return self._items(_path("/v1/threads/{}/participants", thread_id), "participants", {})

    def add_members(self, thread_id: str, user_ids: Iterable[str], *, history: bool = False) -> Json:
        """Add participants. With `history`, they can read the earlier messages of a readable group."""
        return self._object("POST", _path("/v1/threads/{}/participants", thread_id), {"user_ids": _ids(user_ids), "history": history})

    def remove_member(self, thread_id: str, user_id: str) -> None:
        """Remove a participant."""
        self.request("DELETE", _path("/v1/threads/{}/participants/{}", thread_id, user_id))

    def set_role(self, thread_id: str, user_id: str, role: Literal["admin", "member"]) -> None:
        """Change a participant's role in a thread."""
        self.request("PATCH", _path("/v1/threads/{}/participants/{}", thread_id, user_id), {"role": role})

    def messages(self, thread_id: str, **filters: object) -> Iterator[Json]:
        """Iterate over the messages of a readable thread, newest first."""
        return self._items(_path("/v1/threads/{}/messages", thread_id), "messages", filters)

    def send(self, thread_id: str, content: str, *, key: str | None = None, **fields: object) -> Json:
        """Send a message as the user of `acting_for`. A repeated call with the same `key` within 24 hours sends nothing."""
        return self._object("POST", _path("/v1/threads/{}/messages", thread_id), {"content": content, **fields}, key=key)

    def send_system_message(self, thread_id: str, content: str, *, key: str | None = None, **fields: object) -> Json:
        """Post a system message into a readable thread."""
        return self.send(thread_id, content, key=key, content_type="system", **fields)

    def tenants(self) -> Iterator[Json]:
        """Iterate over the tenants. It requires a key for all tenants."""
        return self._items("/v1/backend/tenants", "tenants", {})

    def usage(self) -> Json:
        """Return the tenant's numbers of `users`, `threads`, `events` and `file_bytes`."""
        return self._object("GET", "/v1/backend/usage")

    def limits(self) -> Json:
        """Return the tenant's limits."""
        return self._object("GET", "/v1/backend/limits")

    def update_limits(self, **limits: int | None) -> Json:
        """Change limits such as `storage_bytes`. `None` removes one. It requires a key for all tenants."""
        return self._object("PATCH", "/v1/backend/limits", limits)

    def export_tenant(self, *, callback_url: str | None = None) -> Json:
        """Start a task that exports the tenant. Pass it to `download_task` when it has ended."""
        task: Json = self.request("POST", "/v1/backend/exports", query={"callback_url": callback_url})
        return task

    def erase_tenant(self, tenant: str, *, callback_url: str | None = None) -> Json:
        """Start a task that permanently erases the tenant. `tenant` must repeat this client's tenant, as a confirmation."""
        return self._object("POST", "/v1/backend/erasures", {"tenant": tenant, "callback_url": callback_url})

    def task(self, task_id: str) -> Json:
        """Return a background task. It has ended when its `state` is no longer `running`."""
        return self._object("GET", _path("/v1/tasks/{}", task_id))

    def download_task(self, task_id: str, destination: str | os.PathLike[str]) -> None:
        """Write the output of a task that has ended to a file. If the call fails, the file is incomplete."""
        url = self.task(task_id)["url"]
        if url is None:
            raise errors.NotFoundError("The task has no output", code="not_found")
        with open(destination, "wb") as sink:
            self._exchange("GET", url, None, None, sink)
