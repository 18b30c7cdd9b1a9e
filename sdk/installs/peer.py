"""Registers a user and echoes messages until it is killed. Usage: peer.py SERVER USERNAME"""

import asyncio
import os
import sys

from messenger_sdk import Messenger, Options


async def main(server: str, username: str) -> None:
    options = Options(server, store=f"{username}.store")
    async with Messenger.register(options, username, os.environ["MESSENGER_PASSWORD"]) as client:
        await client.ready()
        print(f"{username} is online", flush=True)
        async for message in client.messages():
            await client.reply(message, f"You said: {message.text}")


asyncio.run(main(*sys.argv[1:]))
