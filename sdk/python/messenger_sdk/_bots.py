"""The calls of `Messenger` for streamed messages, interactions and private messages."""

from __future__ import annotations

import json
from collections.abc import AsyncIterator, Mapping
from contextlib import suppress
from typing import Any

from . import _native
from ._convert import ids_of, lift, lift_optional, lower_json, public_errors, without_none
from ._runtime import native_call, post, run, within
from ._streams import OUTAGE_S, Chunks, StreamWriter, retried
from .errors import MessengerError, NotFoundError
from .interactions import Interaction, acknowledge_or_log, form_members
from .models import ConnectionState, Message, Status


class BotCalls:
    _client: _native.Client

    async def stream(
        self,
        thread_id: str,
        chunks: Chunks,
        *,
        reply_to: str | None = None,
        root_id: str | None = None,
        metadata: Mapping[str, Any] | None = None,
        card: Mapping[str, Any] | None = None,
        idle_timeout: float | None = 300,
    ) -> Message:
        """Send a message to a readable thread, append the text of an iterator as it arrives, and return the complete message.

        If a reader stops the stream, the iterator is closed, and the result's `stream_state` is `stopped`. If the iterator raises
        or yields nothing for `idle_timeout` seconds, or if the call is canceled, the message is finished with the text so far and
        the exception propagates. An iterator that is not asynchronous runs on a background thread.

        `card` is shown below the text if the iterator ends normally.
        """
        if isinstance(chunks, str | bytes):
            raise TypeError("expected an iterator of strings; send() sends a complete text")
        lower_json("card", card)
        options = _native.SendOptions(reply_to=reply_to, root_id=root_id, metadata_json=lower_json("metadata", metadata), streaming=True)
        started = await self._start_stream(thread_id, options)
        path = _path_of(started)
        await StreamWriter(lambda route, body: post(self._client, f"{path}/{route}", body), idle_timeout).write(chunks, card)
        return await retried(lambda: self._current(started))

    async def stream_reply(
        self, message: Message, chunks: Chunks, *, card: Mapping[str, Any] | None = None, idle_timeout: float | None = 300
    ) -> Message:
        """Call `stream` with a reply that quotes a message, or that continues its reply thread."""
        thread_id, message_id = ids_of(message)
        reply_to = None if message.root_id else message_id
        return await self.stream(thread_id, chunks, reply_to=reply_to, root_id=message.root_id, card=card, idle_timeout=idle_timeout)

    async def stop_stream(self, message: Message) -> Message:
        """Stop a message that any user is streaming, and return it with the text so far."""
        await post(self._client, f"{_path_of(message)}/stream/stop", None)
        return await self._current(message)

    def interactions(self, *, timeout: float | None = None) -> AsyncIterator[Interaction]:
        """Connect, and iterate over clicks on this user's cards and over submitted and canceled forms.

        Run the loop in a separate task from `messages` or `events`. A click is acknowledged before it is yielded. A submitted
        form is closed when the loop continues, unless you have responded otherwise. The user sees an error if either takes more
        than 3 seconds. The loop ends and raises like `events`.
        """
        self._client.connect()
        return _AsyncInteractions(InteractionCursor(self._client, timeout))

    @native_call
    async def interaction_of(self, source: Message | Mapping[str, Any]) -> Interaction:
        """Return the interaction in the `data` of an `interaction.created` webhook, or for a message that invokes a command of this bot."""
        await self._client.require_readable(source.thread_id if isinstance(source, Message) else source["thread_id"])
        if not isinstance(source, Message):
            return Interaction(self._client, source)
        granted = await post(self._client, f"{_path_of(source)}/interaction-token", None)
        origin = {"type": "command", "user_id": source.sender_id, "thread_id": source.thread_id, "message_id": source.id}
        return Interaction(self._client, origin | granted)

    @native_call
    async def send_private(
        self, thread_id: str, user_id: str, text: str = "", *, card: Mapping[str, Any] | None = None, root_id: str | None = None
    ) -> None:
        """Show a message to one member of a readable thread, if they are connected. It is not stored, and requires an API key."""
        await self._client.require_readable(thread_id)
        body = without_none(user_id=user_id, content=text or None, card=card, root_id=root_id)
        await post(self._client, f"/v1/threads/{thread_id}/private-messages", body)

    async def update_form(
        self, form_id: str, form: Mapping[str, Any], *, callback_id: str = "", metadata: str = "", notify_on_cancel: bool = False
    ) -> None:
        """Replace an open form, including its `callback_id` and `metadata`."""
        await post(self._client, "/v1/interactions/form-updates", {"form_id": form_id, **form_members(form, callback_id, metadata, notify_on_cancel)})

    @native_call
    async def _start_stream(self, thread_id: str, options: _native.SendOptions) -> Message:
        client_seq = await self._client.queue(thread_id, "", options)
        try:
            return lift(Message, await within(OUTAGE_S, self._client.sent(thread_id, client_seq)))
        except BaseException:
            # A later run would otherwise send a message that never gets any text.
            with suppress(MessengerError), public_errors():
                await self._client.discard(client_seq)
            raise

    @native_call
    async def _current(self, message: Message) -> Message:
        if (current := lift_optional(Message, await self._client.get_message(*ids_of(message)))) is None:
            raise NotFoundError("the message no longer exists", code="not_found")
        return current


def _path_of(message: Message) -> str:
    return "/v1/threads/{}/messages/{}".format(*ids_of(message))


class InteractionCursor:
    """One loop's position. `fetch` runs on the private loop."""

    def __init__(self, client: _native.Client, timeout: float | None) -> None:
        self._client = client
        self._timeout = timeout
        self._last: Interaction | None = None

    async def fetch(self) -> Interaction | None:
        """Return the next interaction, or `None` after `close`."""
        last, self._last = self._last, None
        if last is not None:
            await acknowledge_or_log(last)
        try:
            with public_errors():
                frame = await within(self._timeout, self._client.next_interaction())
        except MessengerError:
            if lift(ConnectionState, self._client.state()).status is Status.CLOSED:
                return None
            raise
        interaction = Interaction(self._client, json.loads(frame))
        if interaction.type == "submit":
            self._last = interaction
        else:
            await acknowledge_or_log(interaction)
        return interaction


class _AsyncInteractions:
    """Not a generator, so that it remains usable after a timeout or a cancellation."""

    def __init__(self, cursor: InteractionCursor) -> None:
        self._cursor = cursor

    def __aiter__(self) -> _AsyncInteractions:
        return self

    async def __anext__(self) -> Interaction:
        if (interaction := await run(self._cursor.fetch)) is None:
            raise StopAsyncIteration
        return interaction
