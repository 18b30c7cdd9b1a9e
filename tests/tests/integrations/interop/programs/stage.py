"""A Slack app, a channel and a running program on a cluster of three nodes.

The user calls the first node, the program calls the second, and replies are read through the third.
"""

import contextlib
import json
import os
import secrets
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request
from pathlib import Path

HERE = Path(__file__).resolve().parent
REDIRECTS = HERE.parents[4] / "deploy/slack"
INSTALLED = Path.home() / ".cache/messenger/interop/slack-programs"
PATIENCE_SECONDS = 120
SCOPES = """channels:read chat:write chat:write.customize files:write groups:read im:read im:write mpim:read
    reactions:write team:read users:read"""
EVENTS = """message.channels message.groups message.im member_joined_channel team_join user_change channel_created
    channel_rename group_rename"""


class Stage(contextlib.ExitStack):
    def __init__(self, program, nodes):
        super().__init__()
        self.nodes, self.packages, self.process, self.sent = nodes, INSTALLED / program, None, 0
        assert (self.packages / "interpreter").exists(), f"{program} is missing: run .ci/interop/slack-programs"
        self.directory = Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.name = f"bot{secrets.token_hex(4)}"
        self.user = self.call("GET", "/v1/users/me")
        self.manifest = {
            "display_information": {"name": self.name},
            "features": {"slash_commands": [{"command": "/deploy"}]},
            "oauth_config": {"scopes": {"bot": SCOPES.split()}},
            "settings": {"socket_mode_enabled": True, "event_subscriptions": {"bot_events": EVENTS.split()}},
        }
        # With a username, a retry uses the bot that a failed attempt has created.
        new = {"manifest": json.dumps(self.manifest), "username": self.name}
        created = self.call("POST", "/v1/admin/slack-apps", new)
        self.app = f"/v1/admin/slack-apps/{created['app']['id']}"
        self.bot = created["app"]["bot_user_id"]
        self.bot_token, self.app_token = created["credentials"]["bot_token"], created["credentials"]["app_token"]
        self.channel = self.new_channel(f"ops-{self.name}")
        pair = {"type": "1_TO_1", "encryption": "server", "participants": [self.bot]}
        self.direct = self.call("POST", "/v1/threads", pair)["id"]

    def call(self, method, path, body=None, node=0, token=None):
        headers = {
            "Authorization": f"Bearer {token or os.environ['ADMIN_TOKEN']}",
            "Content-Type": "application/json",
            "Idempotency-Key": secrets.token_hex(8),
        }
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.nodes[node] + path, data, headers, method=method)
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

        def attempt():
            try:
                with opener.open(request, timeout=PATIENCE_SECONDS) as response:
                    is_json = response.headers.get_content_type() == "application/json"
                    return [json.load(response) if is_json else response.read()]
            except urllib.error.HTTPError as error:
                assert error.code in (429, 503), f"{method} {path}: {error.read()}"
                return None

        return self.until(path, attempt)[0]

    def until(self, what, find):
        deadline = time.monotonic() + PATIENCE_SECONDS
        while not (found := find()):
            assert self.process is None or not self.process.poll(), f"the program failed before: {what}"
            assert time.monotonic() < deadline, f"timed out: {what}"
            time.sleep(0.5)
        return found

    def send_events_to(self, url):
        """Switches the app to HTTP, and waits until the program has answered the challenge."""
        settings = {"event_subscriptions": {"bot_events": EVENTS.split(), "request_url": url}}
        self.call("PUT", self.app, {"manifest": json.dumps({**self.manifest, "features": {}, "settings": settings})})
        self.until("the URL is verified", lambda: not self.call("POST", f"{self.app}/verification", {})["warnings"])

    def new_channel(self, title, visibility="private"):
        body = {"type": "CHANNEL", "title": title, "visibility": visibility, "participants": [self.bot]}
        return self.call("POST", "/v1/threads", body)["id"]

    def new_user(self):
        """Registers a user, and returns the username."""
        username = f"new{secrets.token_hex(4)}"
        self.call("POST", "/v1/auth/register", {"username": username, "password": secrets.token_hex(12)})
        return username

    def say(self, text, thread=None, **more):
        self.sent += 1
        body = {"client_seq": self.sent, "content": text, **more}
        return self.call("POST", f"/v1/threads/{thread or self.channel}/messages", body)

    def mention(self, text, thread=None, **more):
        return self.say(f"@[{self.name}]({self.bot}) {text}", thread, mentions=[self.bot], **more)

    def command(self, text):
        self.call("POST", f"/v1/threads/{self.channel}/commands", {"content": text})

    def replies(self, part, thread=None):
        """The bot's messages whose JSON contains `part`."""
        page = self.call("GET", f"/v1/threads/{thread or self.channel}/messages?page_size=100", node=2)
        return [it for it in page["messages"] if it["sender_id"] == self.bot and part in json.dumps(it)]

    def reply(self, part, thread=None):
        return self.until(f"a reply with {part!r}", lambda: self.replies(part, thread))[0]

    def reaction(self, message):
        self.until("a reaction", lambda: self.call("GET", f"/v1/messages/{message['id']}", node=2)["reactions"])

    def write(self, name, text):
        path = self.directory / name
        path.write_text(text)
        return path

    def python(self, script, *arguments):
        interpreter = (self.packages / "interpreter").read_text().strip()
        return self.start(interpreter, HERE / "loopback_only.py", self.packages / "bin" / script, *arguments)

    def node(self, script, *arguments, **variables):
        script = self.packages / "node_modules" / script
        return self.start("node", "--require", HERE / "loopback_only.cjs", script, *arguments, **variables)

    def start(self, *command, **variables):
        """Starts the program, redirected as the manual describes. It inherits no proxy settings or credentials."""
        environment = {
            "PATH": os.environ["PATH"],
            "HOME": str(self.directory),
            "SLACK_API_URL": f"{self.nodes[1]}/slack/api/",
            "PYTHONPATH": f"{REDIRECTS}:{self.packages}",
            "PYTHONPYCACHEPREFIX": str(INSTALLED / "bytecode"),
            "PYTHONUNBUFFERED": "1",
            "NODE_OPTIONS": f'--require "{REDIRECTS}/redirect.cjs"',
            **variables,
        }
        process = subprocess.Popen(
            command, cwd=self.directory, env=environment, stdin=subprocess.DEVNULL, stdout=sys.stderr
        )
        self.process = process
        self.callback(process.wait)
        self.callback(process.kill)
        return process
