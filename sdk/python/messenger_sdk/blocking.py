"""The interface of `messenger_sdk.Messenger` for programs without asyncio.

Every method has the same name and arguments, and blocks until it is done. Ctrl-C cancels the call. A `Messenger` can be shared
between threads.
"""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable, Iterator
from typing import Any, Generic, TypeVar

from . import _messenger, linking
from . import interactions as _interactions
from ._bots import InteractionCursor
from ._inbox import Cursor, any_event, incoming_message
from ._runtime import run_blocking
from .events import Event
from .models import Message

__all__ = ["Interaction", "Link", "Messenger"]

_T = TypeVar("_T")


def _mirrors(source: type) -> Callable[[type[_T]], type[_T]]:
    """Add a blocking version of each public member of `source` that the class lacks. blocking.pyi has their signatures."""

    def decorate(target: type[_T]) -> type[_T]:
        for name in dir(source):
            if not name.startswith("_") and not hasattr(target, name):
                setattr(target, name, _mirror(name, inspect.getattr_static(source, name)))
        return target

    return decorate


def _mirror(name: str, member: Any) -> object:
    if isinstance(member, property):
        return property(lambda self: getattr(self._inner, name), doc=member.__doc__)
    if isinstance(member, staticmethod):
        return staticmethod(functools.wraps(member.__func__)(lambda *args, **kwargs: _wait(member.__func__, *args, **kwargs)))
    if inspect.iscoroutinefunction(member):
        return functools.wraps(member)(lambda self, *args, **kwargs: _wait(member, self._inner, *args, **kwargs))
    return functools.wraps(member)(lambda self, *args, **kwargs: member(self._inner, *args, **kwargs))


def _wait(function: Callable[..., Any], /, *args: object, **kwargs: object) -> object:
    result = run_blocking(lambda: function(*args, **kwargs))
    if isinstance(result, _messenger.Messenger):
        return Messenger(result)
    if isinstance(result, _interactions.Interaction):
        return Interaction(result)
    return Link(result) if isinstance(result, linking.Link) else result


class _Events(Generic[_T]):
    def __init__(self, cursor: Cursor[_T]) -> None:
        self._cursor = cursor

    def __iter__(self) -> _Events[_T]:
        return self

    def __next__(self) -> _T:
        with self._cursor.advancing():
            found = run_blocking(self._cursor.fetch)
        if found is None:
            raise StopIteration
        return self._cursor.deliver(*found)


class _Interactions:
    def __init__(self, cursor: InteractionCursor) -> None:
        self._cursor = cursor

    def __iter__(self) -> _Interactions:
        return self

    def __next__(self) -> Interaction:
        if (interaction := run_blocking(self._cursor.fetch)) is None:
            raise StopIteration
        return Interaction(interaction)


@_mirrors(_messenger.Messenger)
class Messenger:
    """One signed-in device. Create it with one of the static methods. `with` connects it, and closes it at the end."""

    def __init__(self, inner: _messenger.Messenger) -> None:
        self._inner = inner

    def events(self, *, timeout: float | None = None) -> Iterator[Event]:
        """Connect, and iterate over all events. See `messenger_sdk.Messenger.events`."""
        self._inner.connect()
        return _Events(Cursor(self._inner._inbox, any_event, timeout))

    def messages(self, *, timeout: float | None = None) -> Iterator[Message]:
        """Connect, and iterate over new messages from other users. See `messenger_sdk.Messenger.messages`."""
        self._inner.connect()
        return _Events(Cursor(self._inner._inbox, incoming_message, timeout))

    def interactions(self, *, timeout: float | None = None) -> Iterator[Interaction]:
        """Connect, and iterate over clicks and forms, on a separate thread. See `messenger_sdk.Messenger.interactions`."""
        self._inner.connect()
        return _Interactions(InteractionCursor(self._inner._client, timeout))

    def __enter__(self) -> Messenger:
        self._inner.connect()
        return self

    def __exit__(self, *exception: object) -> None:
        run_blocking(self._inner.close)

    def __repr__(self) -> str:
        return repr(self._inner)


@_mirrors(linking.Link)
class Link:
    """One side of a device link in progress. `messenger_sdk.linking` has the steps."""

    def __init__(self, inner: linking.Link) -> None:
        self._inner = inner


@_mirrors(_interactions.Interaction)
class Interaction:
    """A click, a submitted or canceled form, or a slash command. A bot can respond to it for 30 minutes."""

    def __init__(self, inner: _interactions.Interaction) -> None:
        self._inner = inner

    def __repr__(self) -> str:
        return repr(self._inner)
