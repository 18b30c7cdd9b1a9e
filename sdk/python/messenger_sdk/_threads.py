"""The calls of `Messenger` for threads, channels, users and slash commands."""

from __future__ import annotations

from collections.abc import Iterable

from . import _native
from ._convert import ids_of, lift, lift_all, lift_optional, lower_audience, strings
from ._runtime import native_call
from .models import (
    Audience,
    Capabilities,
    ChannelPage,
    Command,
    GroupStatus,
    MemberPage,
    Message,
    Privacy,
    SlashCommand,
    ThreadCommand,
    ThreadInfo,
    ThreadPage,
    Unread,
    User,
    UserPage,
)


class ThreadCalls:
    _client: _native.Client

    @native_call
    async def threads(self, *, cursor: str | None = None, limit: int | None = None, requests: bool = False) -> ThreadPage:
        """Return a page of the user's threads, or of the message requests."""
        return lift(ThreadPage, await self._client.threads(cursor, limit, requests))

    @native_call
    async def thread(self, thread_id: str) -> ThreadInfo:
        """Return one thread."""
        return lift(ThreadInfo, await self._client.thread(thread_id))

    @native_call
    async def open_direct(self, user_id: str, *, readable: bool = False) -> ThreadInfo:
        """Return the direct thread with a user, and create it if necessary. It is end-to-end encrypted unless `readable`."""
        return lift(ThreadInfo, await self._client.open_direct(user_id, readable))

    @native_call
    async def create_group(self, title: str, user_ids: Iterable[str], *, readable: bool = False) -> ThreadInfo:
        """Create a group. It is end-to-end encrypted unless `readable`."""
        return lift(ThreadInfo, await self._client.create_group(title, strings(user_ids), readable))

    @native_call
    async def members(self, thread_id: str, *, cursor: str | None = None) -> MemberPage:
        """Return a page of a thread's members."""
        return lift(MemberPage, await self._client.members(thread_id, cursor))

    @native_call
    async def add_members(self, thread_id: str, user_ids: Iterable[str]) -> None:
        """Add users to a group or channel."""
        await self._client.add_members(thread_id, strings(user_ids))

    @native_call
    async def create_signed_group(self, title: str, user_ids: Iterable[str]) -> ThreadInfo:
        """Create an encrypted group with signed membership, if the cluster and this device support it."""
        return lift(ThreadInfo, await self._client.create_signed_group(title, strings(user_ids)))

    @native_call
    async def unverified_members(self, thread_id: str) -> list[str] | None:
        """Return the members of a signed group who receive no keys, or `None` for any other thread."""
        users = await self._client.unverified_members(thread_id)
        return None if users is None else list(users)

    @native_call
    async def approve_members(self, thread_id: str, user_ids: Iterable[str]) -> None:
        """Let unverified members read later messages. Ask the user first: the server may have added them."""
        await self._client.approve_members(thread_id, strings(user_ids))

    @native_call
    async def group_status(self, thread_id: str) -> GroupStatus | None:
        """Return the status of a signed group, or `None` for any other thread."""
        return lift_optional(GroupStatus, await self._client.group_status(thread_id))

    @native_call
    async def continue_group(self, thread_id: str) -> ThreadInfo:
        """Create a signed group with the title and the verified, active members of another, and with this user as its admin."""
        return lift(ThreadInfo, await self._client.continue_group(thread_id))

    @native_call
    async def find_continuation(self, thread_id: str) -> str | None:
        """Return the id of the group in which an admin has continued a signed group, if there is one."""
        return await self._client.find_continuation(thread_id)

    @native_call
    async def remove_member(self, thread_id: str, user_id: str) -> None:
        """Remove a user from a group or channel."""
        await self._client.remove_member(thread_id, user_id)

    @native_call
    async def leave(self, thread_id: str) -> None:
        """Leave a group or channel."""
        await self._client.leave(thread_id)

    @native_call
    async def unread(self) -> Unread:
        """Return the unread counts."""
        return lift(Unread, await self._client.unread())

    @native_call
    async def mark_unread(self, thread_id: str, *, marked: bool = True) -> None:
        """Set or clear a thread's unread marker on all of the user's devices. Reading does not clear it."""
        await self._client.mark_unread(thread_id, marked)

    @native_call
    async def capabilities(self) -> Capabilities:
        """Return the kinds of thread that can be created on the cluster."""
        return lift(Capabilities, await self._client.capabilities())

    @native_call
    async def channels(self, words: str | None = None, *, archived: bool = False, cursor: str | None = None) -> ChannelPage:
        """List or search the channel directory."""
        return lift(ChannelPage, await self._client.channels(words, archived, cursor))

    @native_call
    async def create_channel(self, title: str, *, public: bool = True, description: str | None = None, user_ids: Iterable[str] = ()) -> ThreadInfo:
        """Create a channel. Channels require `allow_readable`."""
        return lift(ThreadInfo, await self._client.create_channel(title, public, description, strings(user_ids)))

    @native_call
    async def join_channel(self, name_or_id: str) -> ThreadInfo:
        """Join a public channel."""
        return lift(ThreadInfo, await self._client.join_channel(name_or_id))

    @native_call
    async def me(self) -> User:
        """Return the signed-in user."""
        return lift(User, await self._client.me())

    @native_call
    async def users(self, user_ids: Iterable[str]) -> list[User]:
        """Return the profiles of several users."""
        return lift_all(User, await self._client.users(strings(user_ids)))

    @native_call
    async def find_user(self, username_or_id: str) -> User | None:
        """Return the user with exactly this username or id."""
        return lift_optional(User, await self._client.find_user(username_or_id))

    @native_call
    async def search_users(self, words: str, *, cursor: str | None = None) -> UserPage:
        """Search users by name."""
        return lift(UserPage, await self._client.search_users(words, cursor))

    @native_call
    async def block(self, user_id: str) -> None:
        """Block a user."""
        await self._client.set_blocked(user_id, is_blocked=True)

    @native_call
    async def unblock(self, user_id: str) -> None:
        """Remove a block."""
        await self._client.set_blocked(user_id, is_blocked=False)

    @native_call
    async def privacy(self) -> Privacy:
        """Return the user's privacy settings."""
        return lift(Privacy, await self._client.privacy())

    @native_call
    async def set_privacy(
        self,
        *,
        last_seen: Audience | None = None,
        online_status: Audience | None = None,
        read_receipts: Audience | None = None,
        search: Audience | None = None,
    ) -> Privacy:
        """Change the given privacy settings, and return all of them."""
        return lift(Privacy, await self._client.set_privacy(*map(lower_audience, (last_seen, online_status, read_receipts, search))))

    @native_call
    async def set_commands(self, commands: Iterable[SlashCommand]) -> None:
        """Replace the slash commands that this user offers."""
        await self._client.set_commands([_native.SlashCommand(name=it.name, description=it.description, usage=it.usage) for it in commands])

    @native_call
    async def thread_commands(self, thread_id: str) -> list[ThreadCommand]:
        """Return the slash commands of the other participants."""
        return lift_all(ThreadCommand, await self._client.thread_commands(thread_id))

    @native_call
    async def command(self, message: Message) -> Command | None:
        """Return the message's slash command if this user has registered it, and it does not address another bot."""
        if message.command is None:
            return None
        return lift_optional(Command, await self._client.registered_command(*ids_of(message)))
