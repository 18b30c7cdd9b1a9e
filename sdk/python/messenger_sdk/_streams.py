"""Streams a message from an iterator of text.

One task collects the iterator's text, so a slow cluster never delays it. Another appends whatever the server lacks, with one request
in flight. Each append names its offset and the last request carries the whole text, so every request can be repeated on any node.
"""

from __future__ import annotations

import asyncio
import concurrent.futures
import queue
import threading
import time
from collections.abc import AsyncGenerator, AsyncIterable, Awaitable, Callable, Iterable, Mapping
from contextlib import suppress
from typing import Any, TypeVar

from ._convert import without_none
from ._runtime import within
from .errors import InvalidRequestError, MessengerError

T = TypeVar("T")

Chunks = AsyncIterable[str] | Iterable[str]
"""The text of a streamed message, in pieces of any size."""

TEXT_BYTES_MAX = 65_536
# The server closes a stream after this long without an append, so longer retries are useless.
OUTAGE_S = 60.0
# Text that arrives within this time is sent in one append.
_APPEND_INTERVAL_S = 0.05
# While the iterator is silent, an empty append keeps the stream open and reveals that a reader has stopped it.
_KEEPALIVE_S = 1.0
_RETRY_PAUSE_S = 1.0
_CANCELED_FINISH_S = 5.0
_END = object()


async def retried(call: Callable[[], Awaitable[T]]) -> T:
    """Repeat an idempotent call through an outage that outlasts the client's own retries."""
    deadline = time.monotonic() + OUTAGE_S
    while True:
        try:
            return await call()
        except MessengerError as error:
            pause = error.retry_after or _RETRY_PAUSE_S
            if not error.retryable or time.monotonic() + pause > deadline:
                raise
        await asyncio.sleep(pause)


class StreamWriter:
    """Writes one open stream. `post` sends a JSON body to a path below the message's."""

    def __init__(self, post: Callable[[str, Mapping[str, Any]], Awaitable[Any]], idle_timeout: float | None) -> None:
        self._post = post
        self._idle_timeout = idle_timeout
        self._text = bytearray()
        self._chunk_at = time.monotonic()

    async def write(self, chunks: Chunks, card: Mapping[str, Any] | None) -> None:
        """Return when the stream is closed. If anything raises, first try to finish it with the text so far."""
        try:
            collecting = asyncio.ensure_future(self._collect(chunks))
            try:
                if not await self._append_during(collecting):
                    return
                collecting.result()
            finally:
                collecting.cancel()
                await asyncio.gather(collecting, return_exceptions=True)
        except asyncio.CancelledError:
            with suppress(MessengerError, TimeoutError):
                await within(_CANCELED_FINISH_S, self._finish())
            raise
        except Exception:
            with suppress(MessengerError):
                await self._finish()
            raise
        try:
            await self._finish(card)
        except InvalidRequestError:
            if card is not None:
                await self._finish()
            raise

    async def _finish(self, card: Mapping[str, Any] | None = None) -> None:
        body = without_none(content=self._text.decode(), card=card)
        await retried(lambda: self._post("stream/finish", body))

    async def _collect(self, chunks: Chunks) -> None:
        source = aiter(chunks) if isinstance(chunks, AsyncIterable) else _on_thread(chunks)
        try:
            async for chunk in source:
                self._add(chunk)
                # An iterator that never waits would otherwise block the event loop.
                await asyncio.sleep(0)
        finally:
            if (close := getattr(source, "aclose", None)) is not None:
                await close()

    def _add(self, chunk: object) -> None:
        if not isinstance(chunk, str):
            raise TypeError(f"the iterator must yield strings, not {type(chunk).__name__}")
        self._chunk_at = time.monotonic()
        encoded, free = chunk.encode(errors="replace"), TEXT_BYTES_MAX - len(self._text)
        self._text += encoded[:free].decode(errors="ignore").encode()
        if len(encoded) > free:
            raise InvalidRequestError(f"the text was truncated to the limit of {TEXT_BYTES_MAX} bytes", code="too_long")

    async def _append_during(self, collecting: asyncio.Future[None]) -> bool:
        """Return whether the stream is still open."""
        offset, sent_at, pause = 0, time.monotonic(), _APPEND_INTERVAL_S
        while True:
            await asyncio.wait([collecting], timeout=pause)
            if collecting.done():
                return True
            now, pause = time.monotonic(), _APPEND_INTERVAL_S
            if self._idle_timeout is not None and now - self._chunk_at > self._idle_timeout:
                raise TimeoutError(f"the iterator yielded nothing for {self._idle_timeout} seconds")
            if offset == len(self._text) and now - sent_at < _KEEPALIVE_S:
                continue
            try:
                appended = await self._post("stream", {"offset": offset, "text": self._text[offset:].decode()})
            except MessengerError as error:
                if not error.retryable:
                    raise
                pause = min(error.retry_after or _RETRY_PAUSE_S, OUTAGE_S)
                continue
            if appended["state"] != "open":
                return False
            # The offset moves back if a leader died with text that was not stored.
            offset, sent_at = min(appended["offset"], len(self._text)), now


async def _on_thread(chunks: Iterable[str]) -> AsyncGenerator[Any, None]:
    """Iterate on one background thread. It is a daemon, because a blocked iterator cannot be interrupted."""
    requests: queue.SimpleQueue[concurrent.futures.Future[object] | None] = queue.SimpleQueue()
    iterator = iter(chunks)

    def work() -> None:
        while (request := requests.get()) is not None:
            if request.set_running_or_notify_cancel():
                try:
                    request.set_result(next(iterator, _END))
                except Exception as error:  # noqa: BLE001
                    request.set_exception(error)
        if (close := getattr(iterator, "close", None)) is not None:
            close()

    threading.Thread(target=work, name="messenger-sdk-stream", daemon=True).start()
    try:
        while True:
            request: concurrent.futures.Future[object] = concurrent.futures.Future()
            requests.put(request)
            if (chunk := await asyncio.wrap_future(request)) is _END:
                return
            yield chunk
    finally:
        requests.put(None)
