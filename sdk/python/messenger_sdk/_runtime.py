"""The private event loop on which every asynchronous call of the bindings runs.

The bindings complete a call through a ctypes callback, and ctypes discards an exception that is raised in a callback. On the main
thread, a `KeyboardInterrupt` could therefore be lost together with the call. The private thread receives no signals. It also lets
the asyncio and blocking interfaces share one implementation, which works from any thread and any event loop.
"""

from __future__ import annotations

import asyncio
import atexit
import concurrent.futures
import functools
import json
import os
import sys
import threading
import time
import traceback
import weakref
from collections.abc import Awaitable, Callable, Coroutine, Mapping
from contextvars import ContextVar
from typing import Any, ParamSpec, TypeVar

from . import _native
from ._convert import lower_json, public_errors
from ._native import messenger_ffi

P = ParamSpec("P")
T = TypeVar("T")

_EXIT_TIMEOUT_S = 10
_EXIT_POLL_S = 0.005
# A wait without a timeout cannot be interrupted on Windows, or if another thread receives the signal.
_SIGNAL_CHECK_S = 0.2

caller_loop: ContextVar[asyncio.AbstractEventLoop | None] = ContextVar("caller_loop", default=None)
"""The application's event loop, on which its callbacks run. `None` in a call of the blocking interface."""


class _Runtime:
    def __init__(self) -> None:
        self.lock = threading.Lock()
        self.loop: asyncio.AbstractEventLoop | None = None
        self.clients: weakref.WeakSet[_native.Client] = weakref.WeakSet()
        self.is_exiting = False
        # Calls that were in progress in the parent process never complete after a fork.
        self.inherited_continuations = len(messenger_ffi._UniffiContinuationHandleMap)


# Keyed by process id, because threads do not survive a fork.
_runtimes: dict[int, _Runtime] = {}


def _runtime() -> _Runtime:
    return _runtimes.get(os.getpid()) or _runtimes.setdefault(os.getpid(), _Runtime())


def _replace_locks() -> None:
    """Give a forked process new locks for the bindings, because the threads that held the old ones no longer exist."""
    for value in vars(messenger_ffi).values():
        handles = getattr(value, "_handle_map", value)
        if isinstance(handles, messenger_ffi._UniffiHandleMap):
            handles._lock = threading.Lock()


if sys.platform != "win32":
    os.register_at_fork(after_in_child=_replace_locks)


def private_loop() -> asyncio.AbstractEventLoop:
    runtime = _runtime()
    with runtime.lock:
        if runtime.loop is None:
            loop = asyncio.new_event_loop()
            threading.Thread(target=loop.run_forever, name="messenger-sdk", daemon=True).start()
            runtime.loop = loop
        return runtime.loop


def _is_private_thread() -> bool:
    try:
        return asyncio.get_running_loop() is private_loop()
    except RuntimeError:
        return False


def close_at_exit(client: _native.Client) -> None:
    _runtime().clients.add(client)


def submit(start: Callable[[], Awaitable[T]], caller: asyncio.AbstractEventLoop | None) -> concurrent.futures.Future[T]:
    async def call() -> T:
        caller_loop.set(caller)
        with public_errors():
            return await start()

    return asyncio.run_coroutine_threadsafe(call(), private_loop())


async def run(start: Callable[[], Awaitable[T]]) -> T:
    """Run a call on the private loop. Cancelling the caller cancels the call."""
    if _is_private_thread():
        with public_errors():
            return await start()
    return await asyncio.wrap_future(submit(start, asyncio.get_running_loop()))


def run_blocking(start: Callable[[], Awaitable[T]]) -> T:
    """Run a call on the private loop and block until it ends. Ctrl-C cancels the call."""
    if _is_private_thread():
        raise RuntimeError("a progress callback or an asynchronous token provider cannot call the blocking interface")
    future = submit(start, None)
    try:
        while not future.done():
            concurrent.futures.wait([future], _SIGNAL_CHECK_S)
        if future.cancelled() and _runtime().is_exiting:
            # The caller is a daemon thread. This ends it without a traceback.
            raise SystemExit
        return future.result()
    finally:
        future.cancel()


def native_call(method: Callable[P, Coroutine[Any, Any, T]]) -> Callable[P, Coroutine[Any, Any, T]]:
    """Make a method run on the private loop and raise the public exceptions."""

    @functools.wraps(method)
    async def wrapper(*args: P.args, **kwargs: P.kwargs) -> T:
        return await run(lambda: method(*args, **kwargs))

    return wrapper


async def post(client: _native.Client, path: str, body: Mapping[str, Any] | None) -> Any:
    """Send a POST request from any event loop, and return the parsed response."""
    text = lower_json("the request", body)
    return json.loads(await run(lambda: client.request("POST", path, text)))


async def within(timeout: float | None, call: Awaitable[T]) -> T:
    """Raise the built-in `TimeoutError` after `timeout` seconds. Python 3.10's asyncio has a different class."""
    try:
        return await asyncio.wait_for(call, timeout)
    except asyncio.TimeoutError:
        raise TimeoutError(f"timed out after {timeout} seconds") from None


@atexit.register
def _close_clients() -> None:
    """Stop the native threads' work, because a callback into an interpreter that is shutting down can abort the process."""

    async def close() -> None:
        await asyncio.gather(*(client.shutdown() for client in list(_runtime().clients)), return_exceptions=True)
        calls = asyncio.all_tasks() - {asyncio.current_task()}
        for call in calls:
            call.cancel()
        await asyncio.gather(*calls, return_exceptions=True)

    if _runtime().loop is None:
        return
    _runtime().is_exiting = True
    deadline = time.monotonic() + _EXIT_TIMEOUT_S
    concurrent.futures.wait([submit(close, None)], _EXIT_TIMEOUT_S)
    # A call can end before the native thread that completed it has returned from its callback. Sleeping gives it the GIL.
    time.sleep(_EXIT_POLL_S)
    while _has_callback_in_progress() and time.monotonic() < deadline:
        time.sleep(_EXIT_POLL_S)


def _has_callback_in_progress() -> bool:
    # A native thread that waits for the GIL has no frame yet, but its continuation is still registered.
    if len(messenger_ffi._UniffiContinuationHandleMap) > _runtime().inherited_continuations:
        return True
    outermost = (list(traceback.walk_stack(frame))[-1][0] for frame in sys._current_frames().values())
    return any(frame.f_globals is vars(messenger_ffi) for frame in outermost)
