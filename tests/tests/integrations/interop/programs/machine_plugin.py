"""A Slack Machine plugin for scenarios.py. It reads the users and channels that the framework caches from events."""

from machine.plugins.base import MachineBasePlugin
from machine.plugins.decorators import command, listen_to


class Plugin(MachineBasePlugin):
    @listen_to(r"^where$")
    async def where(self, message):
        await message.react("eyes")
        await message.reply(f"in {message.channel.name}", in_thread=True)

    @listen_to(r"^find (?P<name>.+)$")
    async def find(self, message, name):
        if any(name in (user.name, user.profile.display_name) for user in self.users.values()):
            await message.say(f"found {name}")

    @command("/deploy")
    async def deploy(self, invocation):
        await invocation.say(f"deploying {invocation.text}", ephemeral=False)
