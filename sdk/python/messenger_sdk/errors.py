"""The exceptions of the SDK. The class gives the category of an error, and `code` identifies it exactly."""

from __future__ import annotations

from collections.abc import Mapping


class MessengerError(Exception):
    """The base class of all errors of a `Messenger`."""

    def __init__(
        self,
        detail: str,
        *,
        code: str = "",
        status: int | None = None,
        retryable: bool = False,
        retry_after: float | None = None,
        may_have_had_effects: bool = False,
        trace_id: str | None = None,
        fields: Mapping[str, str] | None = None,
    ) -> None:
        super().__init__(detail)
        self.detail = detail
        """A description for people. It can change between releases."""
        self.code = code
        """A stable identifier, such as `two_factor_required`."""
        self.status = status
        """The HTTP status, if the server returned the error."""
        self.retryable = retryable
        """Whether the same call can succeed later."""
        self.retry_after = retry_after
        """The seconds to wait before a retry, if the server specified them."""
        self.may_have_had_effects = may_have_had_effects
        """Whether the server may have applied the request."""
        self.trace_id = trace_id
        """Identifies the request in the server's logs."""
        self.fields = dict(fields or {})
        """A description for each invalid field of the request."""

    def __str__(self) -> str:
        return self.detail if self.code in self.detail else f"{self.detail} ({self.code})"


class AuthenticationError(MessengerError):
    """The password, code, token or API key was rejected, or the session has ended."""


class PermissionDeniedError(MessengerError):
    """The user or the credential is not allowed to do this."""


class NotFoundError(MessengerError):
    """The resource does not exist, or the user cannot see it."""


class ConflictError(MessengerError):
    """The request conflicts with the current state, such as a username that is taken."""


class InvalidRequestError(MessengerError):
    """An argument is invalid or exceeds a limit."""


class RateLimitedError(MessengerError):
    """A rate limit was exceeded. Wait for `retry_after` seconds."""


class UnavailableError(MessengerError):
    """The cluster cannot process the request now."""


class NetworkError(MessengerError):
    """No server responded in time."""


class EncryptionError(MessengerError):
    """Keys are missing or wrong, or the call would use a readable thread without `allow_readable`."""


class StorageError(MessengerError):
    """The store or a file cannot be used. `store_in_use` means that another `Messenger` has the directory open."""


class ClosedError(MessengerError):
    """The `Messenger` is closed, or another connection of the same device replaced it."""


class ProtocolError(MessengerError):
    """The server's response is not valid."""


class InternalError(MessengerError):
    """A defect in the SDK."""
