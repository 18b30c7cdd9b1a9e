"""The public types: they match the generated bindings, and a user's type checker can see them."""

import dataclasses
import enum
import inspect
import random
import re
import subprocess
import sys
from datetime import datetime, timedelta, timezone

import pytest

import messenger_sdk
from messenger_sdk import _convert, _native, blocking, events, linking, models

# Each comment is the error code that mypy must report for its line.
PROGRAM = """
from datetime import datetime

import messenger_sdk
from messenger_sdk import Message, Messenger, Options, blocking, events, webhooks


async def asynchronous(options: Options) -> datetime | None:
    async with Messenger.sign_in(options, "ann", "password") as ann:
        sent: Message = await ann.send("thread", "text", key="key")
        await ann.send("thread", 1)  # arg-type
        ann.flush()  # unused-coroutine
        async for event in ann.events():
            match event:
                case events.Received(message):
                    message.txt  # attr-defined
                    return message.edited_at
                case events.Failed(_, error):
                    return error.code  # return-value
    (await Messenger.resume(options)).connect()  # union-attr
    return sent.created_at


def synchronous(options: Options) -> list[Message]:
    with blocking.Messenger.with_token_provider(options, lambda rejected: "token") as bot:
        for message in bot.messages(timeout=1):
            number: int = bot.reply(message, message.text)
            message.text = str(number)  # misc
        bot.send("thread", "text", keys="key")  # call-arg
        bot.stream("thread", iter([1]))  # arg-type
        next(bot.interactions()).update_message(card="text")  # arg-type
        bot.link().confirm(accepted="yes")  # arg-type
        try:
            return bot.history(bot.open_direct(bot.user_id).id)
        except messenger_sdk.RateLimitedError as error:
            return error.retry_after  # return-value


def receive(body: bytes, headers: dict[str, str]) -> int:
    return webhooks.verify(body, headers, "secret").type  # return-value
"""


def test_mypy_strict_checks_a_users_program_against_the_installed_package(tmp_path):
    (tmp_path / "program.py").write_text(PROGRAM)
    command = [sys.executable, "-I", "-m", "mypy", "--strict", "program.py"]
    output = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, timeout=280).stdout
    reported = {(int(line), code) for line, code in re.findall(r"program.py:(\d+): error: .*\[(.*)\]", output)}
    expected = {(number, line.split("# ")[1]) for number, line in enumerate(PROGRAM.split("\n"), 1) if "# " in line}
    assert reported == expected, output


def public(owner):
    return {name for name in dir(owner) if not name.startswith("_")}


@pytest.mark.parametrize(
    ("asynchronous", "synchronous"),
    [(messenger_sdk.Messenger, blocking.Messenger), (linking.Link, blocking.Link), (messenger_sdk.Interaction, blocking.Interaction)],
)
def test_the_blocking_interface_has_the_same_members(asynchronous, synchronous):
    assert public(synchronous) == public(asynchronous)
    for name in public(synchronous):
        member = getattr(synchronous, name)
        assert not inspect.iscoroutinefunction(member)
        if callable(member):
            assert inspect.signature(member).parameters == inspect.signature(getattr(asynchronous, name)).parameters


def assert_same_fields(ours, generated):
    names = {_convert.JSON_FIELDS.get(field.name, field.name) for field in dataclasses.fields(ours)}
    assert names == set(inspect.signature(generated).parameters), ours


def test_records_and_enums_match_the_bindings():
    modules = (models, events, linking)
    classes = [each for module in modules for each in vars(module).values() if inspect.isclass(each) and each.__module__ == module.__name__]
    for ours in classes:
        if issubclass(ours, enum.Enum):
            assert set(ours.__members__) == set(getattr(_native, ours.__name__).__members__), ours
        elif ours.__module__ == models.__name__ and ours is not models.Options:
            assert_same_fields(ours, getattr(_native, ours.__name__))
    assert set(_convert.ERROR_CLASSES) == set(_native.ErrorKind.__members__)


@pytest.mark.parametrize("base", [events.Event, linking.LinkStep])
def test_every_variant_of_the_bindings_has_a_class(base):
    generated = getattr(_native, base.__name__)
    assert set(_convert.variants(base)) == {getattr(generated, name) for name in dir(generated) if name.isupper()}
    for variant, ours in _convert.variants(base).items():
        assert_same_fields(ours, variant)


def test_every_option_of_the_bindings_can_be_set():
    settings = {"store_key": b"k", "trusted_certificates": "PEM", "request_timeout": 1.5, "heartbeat": 2, "hold_for_verified": True}
    lowered = _convert.lower_options(models.Options("a, b", "/store", allow_readable=True, allow_unencrypted=True, **settings))
    assert all(vars(lowered).values()), vars(lowered)
    assert (lowered.servers, lowered.request_timeout_ms, lowered.heartbeat_ms) == (["a", "b"], 1500, 2000)


def test_options_do_not_show_the_store_key():
    assert "secret" not in repr(models.Options("http://127.0.0.1", "store", store_key=b"secret"))


def test_times_are_parsed_in_every_rfc_3339_form_and_never_raise():
    generator = random.Random(1)
    for _ in range(1000):
        zone = timezone(timedelta(minutes=generator.choice([0, generator.randrange(-720, 720)])))
        time = datetime.fromtimestamp(generator.randrange(2**32), zone)
        fraction = "".join(generator.choices("0123456789", k=generator.randrange(10)))
        plain = time.isoformat()
        text = plain[:19] + (fraction and f".{fraction}") + plain[19:].replace("+00:00", "Z")
        assert _convert.parse_time(text) == time.replace(microsecond=int(fraction[:6].ljust(6, "0")))
        damaged = text[: generator.randrange(len(text))] + generator.choice(["", "9", "Z", "é", "-"])
        assert _convert.parse_time(damaged).utcoffset() == timedelta(0)
