import asyncio
import os

from messenger_sdk import Messenger, Options


async def main() -> None:
    options = Options(os.environ["MESSENGER_SERVER"], store=".messenger/echo-bot", allow_readable=True)
    async with Messenger.with_token(options, os.environ["MESSENGER_API_KEY"]) as bot:
        async for message in bot.messages():
            await bot.reply(message, f"You said: {message.text[:4000]}")


asyncio.run(main())
