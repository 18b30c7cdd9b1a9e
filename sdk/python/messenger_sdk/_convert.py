"""Converts between the generated bindings and the public types.

A public dataclass or enum has the field names of its generated counterpart, so its annotations drive the conversion.
"""

from __future__ import annotations

import dataclasses
import enum
import functools
import json
import os
import re
import types
import typing
from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from datetime import datetime, timedelta, timezone
from typing import Any, TypeVar

from . import _native, errors
from .errors import MessengerError
from .models import Audience, FileInfo, Message, Options

T = TypeVar("T")

ERROR_CLASSES: dict[str, type[MessengerError]] = {
    "AUTHENTICATION": errors.AuthenticationError,
    "PERMISSION": errors.PermissionDeniedError,
    "NOT_FOUND": errors.NotFoundError,
    "CONFLICT": errors.ConflictError,
    "INVALID_REQUEST": errors.InvalidRequestError,
    "RATE_LIMITED": errors.RateLimitedError,
    "UNAVAILABLE": errors.UnavailableError,
    "NETWORK": errors.NetworkError,
    "ENCRYPTION": errors.EncryptionError,
    "STORAGE": errors.StorageError,
    "CLOSED": errors.ClosedError,
    "PROTOCOL": errors.ProtocolError,
    "INTERNAL": errors.InternalError,
}
# The generated names of the fields that contain JSON text.
JSON_FIELDS = {"card": "card_json", "details": "details_json", "frame": "json", "metadata": "metadata_json"}
# The generator attaches this class at run time, where a type checker cannot see it.
Failure: Any = getattr(_native.SdkError, "Failure")  # noqa: B009

_EPOCH = datetime.fromtimestamp(0, timezone.utc)
_FRACTION = re.compile(r"\.([0-9]+)")


def lift(target: type[T], value: object) -> T:
    """Convert a generated record to the public type `target`."""
    return typing.cast("T", _converter(typing.cast("Hashable", target))(value))


def lift_optional(target: type[T], value: object) -> T | None:
    return None if value is None else lift(target, value)


def lift_all(target: type[T], values: Iterable[object]) -> list[T]:
    return [lift(target, value) for value in values]


def lift_variant(base: type[T], value: object) -> T:
    """Convert a variant of a generated enum to the subclass of `base` that has its name."""
    target: type[T] = variants(typing.cast("Hashable", base))[type(value)]
    return lift(target, value)


@functools.cache
def variants(base: type[object]) -> dict[type, type[Any]]:
    generated = getattr(_native, base.__name__)
    subclasses = [each for each in base.__subclasses__() if each.__module__ == base.__module__]
    return {getattr(generated, re.sub(r"\B([A-Z])", r"_\1", each.__name__).upper()): each for each in subclasses}


@functools.cache
def _converter(target: Any) -> Callable[[Any], Any]:
    if typing.get_origin(target) is tuple:
        item = _converter(typing.get_args(target)[0])
        return lambda values: tuple(map(item, values))
    if typing.get_origin(target) is Mapping:
        return lambda text: {} if text is None else json.loads(text)
    if typing.get_origin(target) in (types.UnionType, typing.Union):
        present = _converter(typing.get_args(target)[0])
        return lambda value: None if value is None else present(value)
    if isinstance(target, enum.EnumMeta):
        return lambda value: target[value.name]
    if isinstance(target, type) and dataclasses.is_dataclass(target):
        fields = [(name, JSON_FIELDS.get(name, name), _converter(hint)) for name, hint in typing.get_type_hints(target).items()]
        return lambda value: target(**{name: convert(getattr(value, source)) for name, source, convert in fields})
    special: dict[Any, Callable[[Any], Any]] = {datetime: parse_time, MessengerError: _error, Any: json.loads}
    return special.get(target, lambda value: value)


def parse_time(text: str) -> datetime:
    """Parse an RFC 3339 time. A missing or malformed one becomes the Unix epoch, so that it cannot block a message."""
    # Python 3.10 accepts neither "Z" nor a fraction of any length.
    normalized = _FRACTION.sub(lambda found: f".{found[1][:6]:0<6}", text.upper().replace("Z", "+00:00"))
    try:
        parsed = datetime.fromisoformat(normalized)
        return parsed.astimezone(timezone.utc) if parsed.tzinfo else _EPOCH
    except (ValueError, OverflowError):
        return _EPOCH


def _error(info: _native.ErrorInfo) -> MessengerError:
    return ERROR_CLASSES[info.kind.name](
        info.detail,
        code=info.code,
        status=info.status,
        retryable=info.retryable,
        retry_after=None if info.retry_after_ms is None else info.retry_after_ms / 1000,
        may_have_had_effects=info.may_have_had_effects,
        trace_id=info.trace_id,
        fields={each.field: each.detail for each in info.fields},
    )


@contextmanager
def public_errors() -> Iterator[None]:
    """Replace the generated exception with a `MessengerError`."""
    try:
        yield
    except Failure as failure:
        raise _error(failure.info) from None


def strings(values: Iterable[str]) -> list[str]:
    # A string is also an iterable of strings, so a type checker accepts this mistake.
    if isinstance(values, str):
        raise TypeError("expected a list of strings, not a string")
    return list(values)


def lower_options(options: Options) -> _native.Options:
    servers = options.servers.split(",") if isinstance(options.servers, str) else options.servers
    return _native.Options(
        servers=[server.strip() for server in servers],
        # The client opens files later, when the working directory may have changed.
        store=os.path.abspath(options.store) if os.fspath(options.store) else "",
        store_key=options.store_key,
        allow_readable=options.allow_readable,
        allow_unencrypted=options.allow_unencrypted,
        hold_for_verified=options.hold_for_verified,
        trusted_certificates=options.trusted_certificates,
        request_timeout_ms=_milliseconds(options.request_timeout),
        heartbeat_ms=_milliseconds(options.heartbeat),
    )


def _milliseconds(seconds: float | None) -> int | None:
    return None if seconds is None else round(seconds * 1000)


def ids_of(message: Message) -> tuple[str, str]:
    """Return a message's thread id and id."""
    if not isinstance(message, Message):
        raise TypeError(f"expected a Message, not {type(message).__name__}; get_message() looks one up by id")
    return message.thread_id, message.id


def lower_file(file: FileInfo) -> _native.FileInfo:
    if not isinstance(file, FileInfo):
        raise TypeError(f"expected a FileInfo from upload() or from a message, not {type(file).__name__}")
    fields = dataclasses.asdict(file)
    thumbnail = fields.pop("thumbnail")
    return _native.FileInfo(**fields, thumbnail=thumbnail and _native.Thumbnail(**thumbnail))


def lower_json(name: str, value: Mapping[str, Any] | None) -> str | None:
    def json_object(member: object) -> dict[Any, Any]:
        if not isinstance(member, Mapping):
            raise TypeError(f"{name} can contain only JSON values, not {type(member).__name__}")
        return dict(member)

    if value is None:
        return None
    if not isinstance(value, Mapping):
        raise TypeError(f"{name} must be a mapping, not {type(value).__name__}")
    try:
        return json.dumps(value, allow_nan=False, default=json_object)
    except ValueError as error:
        raise invalid_argument(f"{name} is not valid JSON: {error}") from None


def without_none(**members: object) -> dict[str, object]:
    return {name: value for name, value in members.items() if value is not None}


def lower_audience(audience: Audience | None) -> _native.Audience | None:
    if audience is None:
        return None
    if not isinstance(audience, Audience):
        raise TypeError(f"expected an Audience, not {type(audience).__name__}")
    return _native.Audience[audience.name]


# This function and the next return `Any` because a variant becomes a subclass of its generated enum only at run time.
def lower_bound(name: str, bound: datetime | str | None) -> Any:
    if bound is None:
        return None
    if isinstance(bound, str):
        return _native.HistoryBound.ID(bound)
    if not isinstance(bound, datetime):
        raise TypeError(f"{name} must be a message id or a datetime, not {type(bound).__name__}")
    return _native.HistoryBound.TIME((aware(name, bound) - _EPOCH) // timedelta(milliseconds=1))


def lower_filter(*, root_id: str | None, replies: bool, media: bool) -> Any:
    if sum((root_id is not None, not replies, media)) > 1:
        raise invalid_argument("root_id, replies=False and media=True cannot be combined")
    filters: Any = _native.HistoryFilter
    if root_id is not None:
        return filters.REPLIES(root_id)
    if media:
        return filters.MEDIA()
    return None if replies else filters.WITHOUT_REPLIES()


def aware(name: str, time: datetime) -> datetime:
    """Reject a naive time, which could be local or UTC."""
    if time.utcoffset() is None:
        raise invalid_argument(f"{name} must have a time zone, as in datetime.now(timezone.utc)")
    return time


def invalid_argument(detail: str) -> errors.InvalidRequestError:
    return errors.InvalidRequestError(detail, code="invalid_argument")
