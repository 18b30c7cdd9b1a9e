"""An opsdroid skill for scenarios.py."""

from opsdroid.events import JoinGroup, Message, NewRoom, Reaction
from opsdroid.matchers import match_event, match_regex
from opsdroid.skill import Skill


class Greeter(Skill):
    @match_regex(r"hello")
    async def hello(self, message):
        # The reply matches this pattern too, so the bot must recognize its own message.
        await message.respond(f"hello {message.user}")

    @match_regex(r"bye")
    async def bye(self, message):
        await message.respond(Reaction("\N{EYES}"))

    @match_event(JoinGroup)
    async def joined(self, event):
        await self.opsdroid.send(Message(f"welcome {event.user}"))

    @match_event(NewRoom)
    async def created(self, event):
        await self.opsdroid.send(Message(f"new channel {event.name}"))
