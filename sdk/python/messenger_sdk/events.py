"""The events that `Messenger.events` yields. Later releases may add more, so ignore those that you do not know.

`Received` and `Unreadable` are durable: they are repeated, also after a restart, until they have been handled.
"""

from __future__ import annotations

import enum
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from .errors import MessengerError
from .models import ConnectionState, Message, QueuedMessage


class Event:
    """The base class of all events."""


@dataclass(frozen=True)
class Received(Event):
    """A new message with text, in thread order. The user's own messages are included."""

    message: Message


@dataclass(frozen=True)
class Unreadable(Event):
    """A new message without text. `Received` follows if it is recovered."""

    message: Message


class Change(enum.Enum):
    """How a message changed. `DELETED` includes expiry. `LOST` means that `Message.is_lost` changed."""

    EDITED = "edited"
    DELETED = "deleted"
    REACTION = "reaction"
    DECRYPTED = "decrypted"
    METADATA = "metadata"
    LOST = "lost"


@dataclass(frozen=True)
class Changed(Event):
    """A stored message changed."""

    message: Message
    change: Change


@dataclass(frozen=True)
class Recovered(Event):
    """Stored messages became readable."""

    messages: tuple[Message, ...]


@dataclass(frozen=True)
class Removed(Event):
    """A message must no longer be shown: the user deleted it for themselves, or it was the placeholder of a control message."""

    thread_id: str
    id: str


@dataclass(frozen=True)
class Ignored(Event):
    """A plain-text message was rejected, because its thread is encrypted or `allow_readable` is not set."""

    thread_id: str
    id: str
    sender_id: str
    was_encrypted: bool


@dataclass(frozen=True)
class Queued(Event):
    """A message was stored in the outbox."""

    message: QueuedMessage


@dataclass(frozen=True)
class Sent(Event):
    """The server committed a message from the outbox."""

    client_seq: int
    message: Message


@dataclass(frozen=True)
class Delayed(Event):
    """A send failed and will be retried."""

    client_seq: int
    thread_id: str
    error: MessengerError


@dataclass(frozen=True)
class Failed(Event):
    """The server rejected a message. It stays in the outbox until `retry` or `discard`."""

    message: QueuedMessage
    error: MessengerError


@dataclass(frozen=True)
class ThreadChanged(Event):
    """A thread was created, or its settings or members changed."""

    thread_id: str
    seq: int
    op: str
    details: Any


@dataclass(frozen=True)
class Delivered(Event):
    """A user has received the messages up to the id `up_to`."""

    thread_id: str
    up_to: str
    user_id: str
    at: datetime


@dataclass(frozen=True)
class Read(Event):
    """A user has read the messages up to the id `up_to`."""

    thread_id: str
    up_to: str
    user_id: str
    at: datetime


@dataclass(frozen=True)
class Typing(Event):
    """A user is typing. `ttl_seconds` is 0 if the user stopped."""

    thread_id: str
    user_id: str
    ttl_seconds: int


@dataclass(frozen=True)
class Presence(Event):
    """A user's online status changed."""

    user_id: str
    status: str
    last_seen: datetime | None


@dataclass(frozen=True)
class Devices(Event):
    """Devices or their keys changed. `name` is the kind of change, such as `new_device` or `new_keys`."""

    name: str
    user_id: str | None
    device_id: str | None
    thread_id: str | None
    unverified: tuple[str, ...]
    """After `checked`, the ids of the user's unapproved devices."""
    is_unsigned: bool
    """After `checked`, whether this device still needs approval."""


@dataclass(frozen=True)
class CaughtUp(Event):
    """Everything that arrived while this device was offline has been delivered."""


@dataclass(frozen=True)
class HistoryChanged(Event):
    """The server's history went back, as after a restore from a backup. Reload any server state that you cache."""

    branched_at: datetime | None
    """Nothing before this time was lost. `None` if the time is unknown."""
    lost: int
    """The number of stored messages that were marked with `Message.is_lost`."""


@dataclass(frozen=True)
class StateChanged(Event):
    """The connection was established, was lost or has ended."""

    state: ConnectionState


@dataclass(frozen=True)
class Other(Event):
    """A realtime frame that has no dedicated event. `frame["t"]` is its type."""

    frame: Any


@dataclass(frozen=True)
class BackgroundError(Event):
    """A background task failed and is not retried."""

    task: str
    error: MessengerError


@dataclass(frozen=True)
class Lagged(Event):
    """Events that are not durable were dropped, because too many were unread."""

    dropped: int
