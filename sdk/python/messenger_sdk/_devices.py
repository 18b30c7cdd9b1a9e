"""The calls of `Messenger` for devices, safety numbers and the encrypted backup."""

from __future__ import annotations

from collections.abc import Iterable

from . import _native
from ._convert import lift, lift_all, strings
from ._runtime import native_call
from .linking import Link
from .models import BackupState, DeviceInfo, KeyWarning


class DeviceCalls:
    _client: _native.Client

    @native_call
    async def safety_number(self, user_id: str) -> str | None:
        """Return the number that both users compare to verify their keys, or `None` if the other user has no keys."""
        return await self._client.safety_number(user_id)

    @native_call
    async def key_warnings(self) -> list[KeyWarning]:
        """Return the warnings about other users' devices that have not been accepted."""
        return lift_all(KeyWarning, await self._client.key_warnings())

    @native_call
    async def accept_keys(self, user_id: str, warning_ids: Iterable[str]) -> None:
        """Dismiss warnings that the user has seen, trust their keys, and send the messages that they held."""
        await self._client.accept_keys(user_id, strings(warning_ids))

    @native_call
    async def set_verified(self, user_id: str, number: str | None) -> None:
        """Mark a contact as verified with the safety number that was compared, or clear the mark with `None`."""
        await self._client.set_verified(user_id, number)

    @native_call
    async def verified_number(self, user_id: str) -> str | None:
        """Return the number from `set_verified`. It differs from the current one if keys have changed since."""
        number: str | None = await self._client.verified_number(user_id)
        return number

    @native_call
    async def devices(self, user_id: str | None = None) -> list[DeviceInfo]:
        """Return a user's devices. The default is the signed-in user."""
        return lift_all(DeviceInfo, await self._client.devices(self._client.user_id() if user_id is None else user_id))

    @native_call
    async def approve_device(self, device_id: str) -> None:
        """Trust another device of this user, so that it can request past messages from this one."""
        await self._client.approve_device(device_id)

    @native_call
    async def remove_device(self, device_id: str) -> None:
        """Delete another device of this user."""
        await self._client.remove_device(device_id)

    @native_call
    async def reset_account_key(self) -> None:
        """Replace the account key, for example after losing every device that had it. Safety numbers change."""
        await self._client.reset_account_key()

    @native_call
    async def resend_to(self, user_ids: Iterable[str]) -> int:
        """Approve these users' held requests to resend messages, and return the number of their devices that had any."""
        return await self._client.resend_to(strings(user_ids))

    @native_call
    async def backup_state(self) -> BackupState:
        """Return the state of the encrypted backup."""
        return lift(BackupState, await self._client.backup_state())

    @native_call
    async def enable_backup(self) -> str:
        """Create the backup and return its recovery key."""
        return await self._client.enable_backup()

    @native_call
    async def back_up(self) -> None:
        """Upload what the backup lacks now, if this device maintains one. Queued messages are not backed up."""
        await self._client.back_up()

    @native_call
    async def delete_backup(self) -> None:
        """Delete the backup on the server."""
        await self._client.delete_backup()

    @native_call
    async def restore_backup(self, recovery_key: str) -> int:
        """Restore the backup and return the number of messages. After an error, a repeated call continues."""
        return await self._client.restore_backup(recovery_key)

    @native_call
    async def link(self) -> Link:
        """Start linking. Call it on both devices; the one with more messages provides them."""
        return Link(await self._client.link())
