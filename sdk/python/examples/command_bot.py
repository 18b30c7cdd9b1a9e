"""Responds to the slash commands /roll and /members, with the blocking interface.

MESSENGER_SERVER=http://127.0.0.1:7401 MESSENGER_API_KEY=mk_... python command_bot.py
"""

import logging
import os
import random
import time
from contextlib import suppress

from messenger_sdk import Command, Message, MessengerError, Options, SlashCommand
from messenger_sdk.blocking import Messenger

COMMANDS = [
    SlashCommand("roll", "Roll a die", usage="[sides]"),
    SlashCommand("members", "Count the members of this thread"),
]


def roll(sides: str) -> str:
    if not (sides.isdecimal() and len(sides) <= 6 and int(sides) >= 2):
        return "Usage: /roll [sides], with 2 to 999999 sides"
    return f"You rolled {random.randint(1, int(sides))} of {sides}."


def respond(bot: Messenger, message: Message) -> None:
    match bot.command(message):
        case Command(name="roll", arguments=sides):
            text = roll(sides or "6")
        case Command(name="members"):
            text = f"This thread has {bot.members(message.thread_id).member_count} members."
        case _:
            return
    # After a crash, the same message can produce a different text. The key still allows only one response.
    bot.queue(message.thread_id, text, reply_to=message.id, key=message.id)


def main() -> None:
    options = Options(os.environ["MESSENGER_SERVER"], store=".messenger/command-bot", allow_readable=True)
    with Messenger.with_token(options, os.environ["MESSENGER_API_KEY"]) as bot:
        bot.set_commands(COMMANDS)
        print("Ready", flush=True)
        while True:
            try:
                for message in bot.messages():
                    respond(bot, message)
            except MessengerError as error:
                if bot.state.error:
                    raise
                logging.getLogger("command-bot").warning("cannot respond: %s", error)
                # The next loop starts with the same message, unless it is acknowledged.
                if error.retryable:
                    time.sleep(error.retry_after or 1)
                else:
                    bot.acknowledge()


with suppress(KeyboardInterrupt):
    main()
