"""Clicks on a bot's cards, submissions of its forms, and the bot's responses.

Cards and forms are mappings in the JSON format of the API.
"""

from __future__ import annotations

import logging
from collections.abc import Mapping
from typing import Any

from . import _native
from ._convert import without_none
from ._runtime import post
from .errors import MessengerError

__all__ = ["Interaction"]

_log = logging.getLogger("messenger_sdk")

# The responses that decide what happens to a submitted form.
_CLOSING = frozenset({"acknowledge", "form_errors", "replace_form", "push_form", "close_forms"})


class Interaction:
    """A click, a submitted or canceled form, or a slash command. A bot can respond to it for 30 minutes."""

    def __init__(self, client: _native.Client, data: Mapping[str, Any]) -> None:
        self._client = client
        self._data = data
        self._is_settled = data["type"] == "command"

    @property
    def type(self) -> str:
        """`click`, `submit`, `cancel` or `command`."""
        return str(self._data["type"])

    @property
    def user_id(self) -> str:
        """The user who clicked, as the server authenticated them."""
        return str(self._data["user_id"])

    @property
    def thread_id(self) -> str:
        """The thread in which it happened."""
        return str(self._data["thread_id"])

    @property
    def message_id(self) -> str | None:
        """The stored message from which it originates, if there is one."""
        return self._data.get("message_id")

    @property
    def block_id(self) -> str | None:
        """The block of the element that was clicked."""
        return self._part("action").get("block_id")

    @property
    def element_id(self) -> str | None:
        """The button or menu that was clicked."""
        return self._part("action").get("element_id")

    @property
    def values(self) -> list[str]:
        """The value of the button, or the values of the chosen options."""
        return list(self._part("action").get("values", ()))

    @property
    def inputs(self) -> dict[str, list[str]]:
        """The values of a form's inputs, by block id. An input that is not set has an empty list."""
        return dict(self._part("inputs"))

    @property
    def form_id(self) -> str | None:
        """Identifies the form for `Messenger.update_form`."""
        return self._part("form").get("id")

    @property
    def callback_id(self) -> str | None:
        """The `callback_id` with which the form was opened."""
        return self._part("form").get("callback_id")

    @property
    def metadata(self) -> str | None:
        """The `metadata` with which the form was opened."""
        return self._part("form").get("metadata")

    @property
    def data(self) -> Mapping[str, Any]:
        """The interaction as the server sent it, including the clicked `message` or `private_message`."""
        return self._data

    async def acknowledge(self) -> None:
        """Report success to the user, which closes a submitted form. It does nothing if the user already has a response."""
        if not self._is_settled:
            await self._respond("acknowledge")

    async def update_message(self, text: str = "", *, card: Mapping[str, Any] | None = None) -> None:
        """Replace the text and the card of the clicked message. Without `card`, the card is removed."""
        await self._respond("update_message", content=text or None, card=card)

    async def delete_message(self) -> None:
        """Delete the clicked message."""
        await self._respond("delete_message")

    async def reply_privately(self, text: str = "", *, card: Mapping[str, Any] | None = None) -> None:
        """Show a message only to this user. It is not stored."""
        await self._respond("private_message", content=text or None, card=card)

    async def open_form(self, form: Mapping[str, Any], *, callback_id: str = "", metadata: str = "", notify_on_cancel: bool = False) -> str:
        """Open a form on the user's device, within 60 seconds of the interaction, and return its id. The user cannot read `metadata`."""
        return str((await self._respond("open_form", **form_members(form, callback_id, metadata, notify_on_cancel)))["id"])

    async def show_errors(self, errors: Mapping[str, str]) -> None:
        """Keep a submitted form open, and show a text under each of the given block ids."""
        await self._respond("form_errors", errors=errors)

    async def replace_form(self, form: Mapping[str, Any], *, callback_id: str = "", metadata: str = "", notify_on_cancel: bool = False) -> None:
        """Replace a submitted form with another."""
        await self._respond("replace_form", **form_members(form, callback_id, metadata, notify_on_cancel))

    async def push_form(self, form: Mapping[str, Any], *, callback_id: str = "", metadata: str = "", notify_on_cancel: bool = False) -> None:
        """Open another form above a submitted one."""
        await self._respond("push_form", **form_members(form, callback_id, metadata, notify_on_cancel))

    async def close_forms(self) -> None:
        """Close a submitted form and all forms below it."""
        await self._respond("close_forms")

    async def _respond(self, action: str, **members: object) -> Any:
        response = await post(self._client, "/v1/interactions/responses", without_none(token=self._data["token"], action=action, **members))
        self._is_settled |= action in _CLOSING or self.type != "submit"
        return response

    def _part(self, name: str) -> Mapping[str, Any]:
        return self._data.get(name) or {}

    def __repr__(self) -> str:
        # The token is a credential.
        return f"<Interaction {self.type} by {self.user_id} in {self.thread_id}>"


def form_members(form: Mapping[str, Any], callback_id: str, metadata: str, notify_on_cancel: bool) -> dict[str, object]:
    return without_none(form=form, callback_id=callback_id or None, metadata=metadata or None, notify_on_cancel=notify_on_cancel)


async def acknowledge_or_log(interaction: Interaction) -> None:
    """A failure must not end the application's loop, and the server has already reported it to the user."""
    try:
        await interaction.acknowledge()
    except MessengerError as error:
        _log.warning("cannot acknowledge %r: %s", interaction, error)
