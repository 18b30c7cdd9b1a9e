"""Adapts the application's functions to the callback interfaces, which native threads call."""

from __future__ import annotations

import asyncio
import inspect
import logging
from collections.abc import Awaitable, Callable
from contextlib import suppress

from . import _native
from ._convert import Failure
from ._runtime import caller_loop, private_loop

TokenProvider = Callable[[str | None], str | Awaitable[str]]
"""Returns an access token. The argument is a token that must be replaced, or `None`."""
Progress = Callable[[int, int], object]
"""Receives the bytes transferred and the total."""

_TOKEN_TIMEOUT_S = 30
_log = logging.getLogger("messenger_sdk")


class TokenCallback(_native.TokenProvider):
    def __init__(self, provider: TokenProvider) -> None:
        self._provider = provider
        self._loop = caller_loop.get() or private_loop()

    def token(self, rejected: str | None) -> str:
        try:
            return self._provide(rejected)
        except Exception as error:  # noqa: BLE001
            # The exception's text could contain a credential.
            detail = f"the token provider raised {type(error).__name__}"
        _log.warning("%s", detail)
        info = _native.ErrorInfo(
            kind=_native.ErrorKind.AUTHENTICATION,
            code="token",
            detail=detail,
            status=None,
            retryable=True,
            retry_after_ms=None,
            may_have_had_effects=False,
            trace_id=None,
            fields=[],
        )
        raise Failure(info)

    def _provide(self, rejected: str | None) -> str:
        token = self._provider(rejected)
        if inspect.isawaitable(token):
            future = asyncio.run_coroutine_threadsafe(_awaited(token), self._loop)
            try:
                token = future.result(_TOKEN_TIMEOUT_S)
            finally:
                future.cancel()
        if not isinstance(token, str):
            raise TypeError("a token must be a string")
        return token


async def _awaited(token: Awaitable[str]) -> str:
    return await token


class ProgressCallback(_native.Progress):
    def __init__(self, progress: Progress) -> None:
        self._progress = progress
        self._loop = caller_loop.get() or private_loop()

    def update(self, done: int, total: int) -> None:
        # The application's loop may have been closed during the transfer.
        with suppress(RuntimeError):
            self._loop.call_soon_threadsafe(self._progress, done, total)
