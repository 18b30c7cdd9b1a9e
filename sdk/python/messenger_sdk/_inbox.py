"""Decides when an event counts as handled.

The native client acknowledges an event when the next one is requested. That alone would lose a message if the loop's body raised
and the application started another loop, or if a cancellation arrived between the private thread and the consumer. So the current
event is kept here, and returned again until the iterator that yielded it advances or the application acknowledges it.
"""

from __future__ import annotations

import asyncio
import logging
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Generic, TypeVar

from . import _native, events
from ._convert import lift, lift_variant
from ._runtime import run, within
from .events import Event
from .models import ConnectionState, Message, MessageKind, Status

T = TypeVar("T")

_log = logging.getLogger("messenger_sdk")


class Entry:
    """An event that was taken from the native client. Both flags only change from false to true."""

    def __init__(self, event: Event) -> None:
        self.event = event
        self.is_delivered = False
        self.is_handled = False


class Inbox:
    """Its coroutines run on the private loop."""

    def __init__(self, client: _native.Client) -> None:
        self._client = client
        self._current: Entry | None = None
        # A cancelled wait may still be unwinding when the next one starts.
        self._waiting = asyncio.Lock()
        # Without this lock, an acknowledgement in progress could apply to the next event.
        self._advancing = asyncio.Lock()
        self._is_offline = False
        self.consumer = threading.Lock()

    async def next(self) -> Entry | None:
        """Return the first event that is not handled, or `None` after `close`. Raise the error that ended the connection."""
        async with self._waiting:
            while self._current is None or self._current.is_handled:
                if not await self._client.wait_event():
                    if error := self._state().error:
                        raise error
                    return None
                async with self._advancing:
                    if (taken := self._client.take_event()) is not None:
                        self._current = Entry(lift_variant(Event, taken))
                        self._log_outage(self._current.event)
            return None if self._state().status is Status.CLOSED else self._current

    async def acknowledge(self) -> None:
        if self._current is not None and self._current.is_delivered:
            self._current.is_handled = True
        await self.save()

    async def save(self) -> None:
        """Record in the store that the current event is handled, if it is."""
        async with self._advancing:
            if self._current is not None and self._current.is_handled:
                await self._client.acknowledge()

    def _log_outage(self, event: Event) -> None:
        """Warn once per outage. The client retries indefinitely, so a wrong address would otherwise go unnoticed."""
        match event:
            case events.StateChanged(ConnectionState(status=Status.OFFLINE, reason=reason)) if not self._is_offline:
                self._is_offline = True
                _log.warning("offline, reconnecting: %s", reason)
            case events.StateChanged(ConnectionState(status=Status.ONLINE, server=server)):
                self._is_offline = False
                _log.info("connected to %s", server)

    def _state(self) -> ConnectionState:
        return lift(ConnectionState, self._client.state())


class Cursor(Generic[T]):
    """One loop's position. `select` maps an event to the value to yield, or to `None` to skip it."""

    def __init__(self, inbox: Inbox, select: Callable[[Event], T | None], timeout: float | None) -> None:
        self._inbox = inbox
        self._select = select
        self._timeout = timeout
        self._last: Entry | None = None

    @contextmanager
    def advancing(self) -> Iterator[None]:
        """Enter this on the consumer's thread, around `fetch`."""
        if not self._inbox.consumer.acquire(blocking=False):
            raise RuntimeError("another task or thread is already waiting for this Messenger's events")
        try:
            if self._last is not None:
                self._last.is_handled = True
            yield
        finally:
            self._inbox.consumer.release()

    async def fetch(self) -> tuple[Entry, T] | None:
        return await within(self._timeout, self._find())

    def deliver(self, entry: Entry, value: T) -> T:
        """Call this on the consumer's thread, after the last point at which it can be cancelled."""
        self._last = entry
        entry.is_delivered = True
        if not isinstance(entry.event, events.Received | events.Unreadable):
            entry.is_handled = True
        return value

    async def _find(self) -> tuple[Entry, T] | None:
        while (entry := await self._inbox.next()) is not None:
            if (value := self._select(entry.event)) is not None:
                return entry, value
            entry.is_handled = True
        return None


class AsyncEvents(Generic[T]):
    """Not a generator, so that it remains usable after a timeout or a cancellation."""

    def __init__(self, cursor: Cursor[T]) -> None:
        self._cursor = cursor

    def __aiter__(self) -> AsyncEvents[T]:
        return self

    async def __anext__(self) -> T:
        with self._cursor.advancing():
            found = await run(self._cursor.fetch)
        if found is None:
            raise StopAsyncIteration
        return self._cursor.deliver(*found)


def any_event(event: Event) -> Event:
    return event


def incoming_message(event: Event) -> Message | None:
    """Select other users' messages, and log the problems that the application would otherwise not see."""
    match event:
        case events.Received(message) if not message.is_own:
            return message
        case events.Unreadable(message) if message.kind in (MessageKind.UNREADABLE, MessageKind.ABSENT):
            _log.warning("cannot decrypt message %s in thread %s; it is delivered if it is recovered", message.id, message.thread_id)
        case events.Failed(queued, error):
            _log.warning("message %d to thread %s was rejected: %s", queued.client_seq, queued.thread_id, error)
        case events.Delayed(client_seq, thread_id, error):
            _log.info("message %d to thread %s will be retried: %s", client_seq, thread_id, error)
        case events.BackgroundError(task, error):
            _log.warning("background task %s failed: %s", task, error)
        case events.Ignored(thread_id, message_id):
            _log.warning("ignored the unencrypted message %s in thread %s", message_id, thread_id)
    return None
