"""Executes the conformance runner's commands with the asyncio interface. sdk/conformance/README.md describes the protocol."""

import asyncio
import json
import sys
import time
from pathlib import Path
from typing import Any

from messenger_sdk import AuthenticationError, Messenger, MessengerError, Options, events

Json = dict[str, Any]


def write(line: Json) -> None:
    print(json.dumps(line), flush=True)


async def open_messenger(command: Json) -> Messenger:
    options = Options(command["servers"], command["store"], allow_readable=True)
    if command["op"] == "register":
        return await Messenger.register(options, command["username"], command["password"])
    if command["op"] == "with_token_provider":
        return await Messenger.with_token_provider(options, lambda _: Path(command["token_file"]).read_text(encoding="utf-8").strip())
    messenger = await Messenger.resume(options)
    if messenger is None:
        raise AuthenticationError("the store has no session", code="signed_out")
    return messenger


async def report_events(messenger: Messenger) -> None:
    try:
        async for event in messenger.events():
            match event:
                case events.Received(message):
                    write({"event": "message", "thread": message.thread_id, "id": message.id, "text": message.text, "own": message.is_own})
                case events.Sent(client_seq):
                    write({"event": "sent", "client_seq": client_seq})
                case events.Failed(queued, error):
                    write({"event": "failed", "client_seq": queued.client_seq, "code": error.code})
                case events.BackgroundError(_, error):
                    write({"event": "error", "message": str(error)})
    except MessengerError as error:
        write({"event": "error", "message": str(error)})


class Driver:
    def __init__(self) -> None:
        self.messenger: Messenger | None = None
        self.reporter: asyncio.Task[None] | None = None

    async def execute(self, command: Json) -> Json:
        if self.messenger is None:
            self.messenger = await open_messenger(command)
            return {"user_id": self.messenger.user_id, "now_ms": time.time_ns() // 1_000_000}
        messenger = self.messenger
        match command["op"]:
            case "connect":
                self.reporter = self.reporter or asyncio.create_task(report_events(messenger))
            case "open_direct":
                return {"thread": (await messenger.open_direct(command["user"], readable=command["readable"])).id}
            case "queue":
                return {"client_seq": await messenger.queue(command["thread"], command["text"])}
            case "waiting":
                return {"texts": [queued.text for queued in await messenger.waiting()]}
            case "retry":
                await messenger.retry(command["client_seq"])
            case "history":
                return {"texts": [message.text for message in await messenger.history(command["thread"], limit=command["limit"])]}
            case unknown:
                raise ValueError(f"unknown command {unknown}")
        return {}

    async def run(self) -> None:
        while line := await asyncio.to_thread(sys.stdin.buffer.readline):
            try:
                write({"ok": await self.execute(json.loads(line))})
            except MessengerError as error:
                write({"error": {"code": error.code, "message": str(error)}})
        if self.messenger:
            await self.messenger.close()
        if self.reporter:
            await self.reporter


asyncio.run(Driver().run())
