"""Transfers message history between two devices of a user. Call `Messenger.link` on both, and follow the steps."""

from __future__ import annotations

import enum
from dataclasses import dataclass, field

from . import _native
from ._convert import lift, lift_variant
from ._runtime import native_call


class LinkStep:
    """The base class of the steps."""


@dataclass(frozen=True)
class ShowCode(LinkStep):
    """Show this code, which the user enters on the other device. Then request the next step."""

    code: str


@dataclass(frozen=True)
class EnterCode(LinkStep):
    """Prompt for the code that the other device shows, and call `enter_code`."""


@dataclass(frozen=True)
class Confirm(LinkStep):
    """Prompt the user to confirm that the other device accepted the code, and call `confirm`."""


@dataclass(frozen=True)
class Received(LinkStep):
    """Pass the key to `Messenger.restore_backup`."""

    recovery_key: str = field(repr=False)


@dataclass(frozen=True)
class Refused(LinkStep):
    """A different code was entered on the other device."""


@dataclass(frozen=True)
class TimedOut(LinkStep):
    """The link did not complete within 10 minutes."""


class Confirmation(enum.Enum):
    """The result of `Link.confirm`."""

    ACCEPTED = "accepted"
    CANCELED = "canceled"
    EXPIRED = "expired"


class Link:
    """One side of a device link in progress."""

    def __init__(self, link: _native.Link) -> None:
        self._link = link

    @native_call
    async def next_step(self) -> LinkStep:
        """Wait for the next step."""
        return lift_variant(LinkStep, await self._link.next_step())

    @native_call
    async def enter_code(self, code: str) -> bool:
        """Return whether the code matches. The link ends on this device in both cases."""
        return await self._link.enter_code(code)

    @native_call
    async def confirm(self, *, accepted: bool) -> Confirmation:
        """Report the user's decision. After `ACCEPTED`, the next step is `Received`."""
        return lift(Confirmation, await self._link.confirm(accepted))
