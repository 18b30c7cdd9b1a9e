"""When a message counts as handled: exceptions, cancellation, Ctrl-C and crashes."""

import asyncio
import random
import signal
from contextlib import asynccontextmanager, suppress
from itertools import islice

import pytest
from harness import PASSWORD, PATIENCE, eventually, free_port

from messenger_sdk import Messenger, Status, events


@pytest.fixture
def conversation(options, unique):
    """Return a context manager that yields Ben, to whom Ann has sent the given texts."""

    @asynccontextmanager
    async def start(*texts):
        async with (
            Messenger.register(options("ann"), unique("ann"), PASSWORD) as ann,
            Messenger.register(options("ben"), unique("ben"), PASSWORD) as ben,
        ):
            await ben.ready()
            thread = await ann.open_direct(ben.user_id)
            for text in texts:
                await ann.queue(thread.id, text)
            yield ben
            await ann.flush()

    return start


async def first_after_restart(options):
    async with await Messenger.resume(options("ben")) as ben:
        return (await anext(ben.messages())).text


async def test_an_exception_in_the_loop_leaves_the_message_pending(conversation, options):
    async with conversation("one", "two", "three") as ben:
        seen = []
        for _ in range(2):
            with pytest.raises(ZeroDivisionError):
                async for message in ben.messages():
                    seen.append(message.text)
                    if message.text == "two":
                        raise ZeroDivisionError
        assert seen == ["one", "two", "two"]
    assert await first_after_restart(options) == "two"


async def test_acknowledge_before_break_ends_the_repetition(conversation, options):
    async with conversation("one", "two", "three") as ben:
        for expected in ("one", "two"):
            async for message in ben.messages():
                assert message.text == expected
                await ben.acknowledge()
                await ben.acknowledge()
                break
    assert await first_after_restart(options) == "three"


async def test_an_event_that_is_not_durable_is_not_repeated(conversation):
    async with conversation("one") as ben:
        first = await anext(ben.events())
        assert not isinstance(first, events.Received)
        assert await anext(ben.events()) is not first


async def test_cancelling_the_loop_body_leaves_the_message_pending(conversation, options):
    async with conversation("one", "two") as ben:
        entered = asyncio.Event()

        async def consume():
            async with ben:
                async for _ in ben.messages():
                    entered.set()
                    await asyncio.Future()

        task = asyncio.create_task(consume())
        await entered.wait()
        task.cancel()
        with pytest.raises(asyncio.CancelledError):
            await task
        assert ben.state.status is Status.CLOSED
    assert await first_after_restart(options) == "one"


async def test_a_wait_that_is_cancelled_as_it_completes_loses_nothing(conversation):
    async with conversation("one", "two") as ben:
        messages = ben.messages()
        task = asyncio.ensure_future(anext(messages))
        await asyncio.sleep(0)
        # Block this loop until the private thread has taken the message, so that the cancellation always comes second.
        eventually(lambda: (entry := ben._inbox._current) and isinstance(entry.event, events.Received))
        task.cancel()
        with pytest.raises(asyncio.CancelledError):
            await task
        await ben.acknowledge()
        assert [(await anext(messages)).text for _ in range(2)] == ["one", "two"]


async def test_waits_that_are_cancelled_at_random_lose_and_repeat_nothing(conversation):
    expected = [str(number) for number in range(20)]
    delays = random.Random(1)
    async with conversation(*expected) as ben:
        messages, seen = ben.messages(), []
        while expected[-1] not in seen:
            task = asyncio.ensure_future(anext(messages))
            await asyncio.wait([task], timeout=delays.choice([0, 0.0002, 0.001, 0.005, 0.05]))
            task.cancel()
            with suppress(asyncio.CancelledError):
                seen.append((await task).text)
        assert seen == expected


async def test_a_second_consumer_is_rejected_and_close_ends_the_loop(conversation):
    async with conversation() as ben:
        waiting = asyncio.ensure_future(anext(ben.messages(), "ended"))
        await asyncio.sleep(0)
        with pytest.raises(RuntimeError, match="already waiting"):
            await anext(ben.messages())
        await ben.close()
        assert await waiting == "ended"


def test_a_blocking_loop_continues_after_a_timeout_and_repeats_after_an_exception(person):
    ann, ben = person("ann"), person("ben")
    messages = ben.messages(timeout=0.05)
    with pytest.raises(TimeoutError):
        next(messages)
    thread = ann.open_direct(ben.user_id)
    ann.queue(thread.id, "one")
    ann.queue(thread.id, "two")

    def poll():
        with suppress(TimeoutError):
            return next(messages)

    assert eventually(poll).text == "one"
    assert [message.text for message in islice(ben.messages(timeout=PATIENCE), 2)] == ["one", "two"]


ASYNC_PROGRAM = """
import asyncio, os
from messenger_sdk import Messenger, Options

async def main():
    async with Messenger.with_token(Options(os.environ["MESSENGER_SERVER"], "bot"), os.environ["MESSENGER_API_KEY"]) as bot:
        async for message in bot.messages():
            await bot.reply(message, message.text)
            print("got", message.text)
            if message.text == os.environ.get("STALL"):
                await asyncio.sleep(1000)

asyncio.run(main())
"""
BLOCKING_PROGRAM = """
import os, time
from messenger_sdk import Options
from messenger_sdk.blocking import Messenger

with Messenger.with_token(Options(os.environ["MESSENGER_SERVER"], "bot"), os.environ["MESSENGER_API_KEY"]) as bot:
    for message in bot.messages():
        bot.reply(message, message.text)
        print("got", message.text)
        while message.text == os.environ.get("STALL"):
            time.sleep(0.1)
"""


@pytest.mark.parametrize("program", [ASYNC_PROGRAM, BLOCKING_PROGRAM], ids=["asyncio", "blocking"])
def test_a_message_in_progress_is_repeated_after_ctrl_c_or_a_crash_and_answered_once(program, bot, person, python):
    ann = person("ann")
    thread = ann.open_direct(bot.user_id)
    ann.queue(thread.id, "one")
    ann.queue(thread.id, "two")
    for how, printed in ((signal.SIGINT, ["got one", "got two"]), (signal.SIGKILL, ["got two"])):
        process = python("-c", program, STALL="two", **bot.environment)
        process.expect("got two")
        assert process.stop(how) == -how
        assert [line for line in process.output if line.startswith("got")] == printed

    process = python("-c", program, **bot.environment)
    ann.queue(thread.id, "three")
    assert [message.text for message in islice(ann.messages(timeout=PATIENCE), 3)] == ["one", "two", "three"]
    process.expect("got three")
    # This Ctrl-C interrupts the wait for a message.
    assert process.stop(signal.SIGINT) == -signal.SIGINT
    assert process.output[:2] == ["got two", "got three"]
    assert process.output[-1] == "KeyboardInterrupt"


def test_a_program_that_never_closes_its_messenger_exits_cleanly(cluster, python, unique):
    program = """
import os, threading
from messenger_sdk import Options
from messenger_sdk.blocking import Messenger

messenger = Messenger.with_token_provider(Options(os.environ["SERVER"], "store"), lambda _: os.environ["TOKEN"])
messenger.ready()
threading.Thread(target=lambda: list(messenger.events()), daemon=True).start()
"""
    process = python("-c", program, SERVER=cluster.servers[0], TOKEN=cluster.run("token", unique("user")))
    assert process.wait() == 0
    assert process.output == []


def test_a_daemon_thread_that_is_in_a_call_at_exit_prints_nothing(python):
    program = """
import asyncio, atexit, threading

# Registered first, so that it runs after the SDK's handler.
atexit.register(lambda: thread.join())
from messenger_sdk import _runtime

async def endless():
    started.set()
    await never

async def create_future():
    return asyncio.Future()

started, never = threading.Event(), _runtime.run_blocking(create_future)
thread = threading.Thread(target=_runtime.run_blocking, args=[endless], daemon=True)
thread.start()
started.wait()
"""
    process = python("-c", program)
    assert process.wait() == 0
    assert process.output == []


def test_the_interpreter_waits_for_native_callbacks_before_it_exits(python):
    program = """
import os, threading, time
from contextlib import suppress
from messenger_sdk import NetworkError, Options, _runtime
from messenger_sdk.blocking import Messenger

loop = _runtime.private_loop()
schedule = loop.call_soon_threadsafe

def schedule_slowly(*args, **kwargs):
    schedule(*args, **kwargs)
    if isinstance(threading.current_thread(), threading._DummyThread):
        time.sleep(0.5)
        print("returned")

loop.call_soon_threadsafe = schedule_slowly
# The provider keeps the call pending, so that a native thread completes it.
with suppress(NetworkError):
    Messenger.with_token_provider(Options(os.environ["SERVER"], "store"), lambda _: time.sleep(0.2))
"""
    process = python("-c", program, SERVER=f"http://127.0.0.1:{free_port()}")
    assert process.wait() == 0
    assert process.output[-1] == "returned"
