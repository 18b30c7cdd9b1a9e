import asyncio
import logging
import os
from collections.abc import AsyncIterator
from typing import Any

from openai import AsyncOpenAI, OpenAIError

from messenger_sdk import Message, Messenger, Options, ThreadKind

MODEL = os.environ["OPENAI_MODEL"]
llm = AsyncOpenAI(base_url=os.environ["OPENAI_BASE_URL"], api_key=os.environ.get("OPENAI_API_KEY", "none"))


async def generate(history: list[Message]) -> AsyncIterator[str]:
    turns: list[Any] = [{"role": "assistant" if each.is_own else "user", "content": each.text} for each in history if each.text]
    try:
        async with await llm.chat.completions.create(model=MODEL, messages=turns, stream=True) as completion:
            async for chunk in completion:
                yield "".join(choice.delta.content or "" for choice in chunk.choices)
    except OpenAIError as error:
        logging.getLogger("agent").warning("the model failed: %s", error)
        yield "\n\n_The model did not complete this answer._"


async def answer(bot: Messenger, message: Message) -> None:
    thread = await bot.thread(message.thread_id)
    if message.stream_state or not (thread.kind is ThreadKind.DIRECT or bot.user_id in message.mentions):
        return
    if thread.is_encrypted:
        await bot.reply(message, "I can answer only in conversations that are not end-to-end encrypted.")
        return
    earlier = await bot.history(thread.id, limit=20, before=message.id, root_id=message.root_id, replies=bool(message.root_id))
    await bot.stream_reply(message, generate([*earlier, message]))


async def main() -> None:
    options = Options(os.environ["MESSENGER_SERVER"], store=".messenger/agent", allow_readable=True)
    async with Messenger.with_token(options, os.environ["MESSENGER_API_KEY"]) as bot:
        running: set[asyncio.Task[None]] = set()
        async for message in bot.messages():
            running.add(task := asyncio.create_task(answer(bot, message)))
            task.add_done_callback(running.discard)  # asyncio logs the exception of a task that failed
            if len(running) >= 20:
                await asyncio.wait(running, return_when=asyncio.FIRST_COMPLETED)


asyncio.run(main())
