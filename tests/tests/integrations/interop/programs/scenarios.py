"""The usual job of each third-party Slack program, which runs unmodified.

Usage, with a cluster such as that of `messenger dev`: ADMIN_TOKEN=... scenarios.py PROGRAM URL URL URL
"""

import json
import socket
import sys

from stage import HERE, PATIENCE_SECONDS, Stage


def apprise(stage):
    listed = stage.call("POST", "/slack/api/users.conversations", {"types": "private_channel"}, token=stage.bot_token)

    def notify(target, *arguments):
        # The default icon is on another site.
        url = f"slack://{stage.bot_token}/{target}&image=no&rto={PATIENCE_SECONDS}"
        assert stage.python("apprise", "-v", *arguments, url).wait(PATIENCE_SECONDS) == 0

    report = stage.write("report.txt", "42 files")
    notify(f"#ops-{stage.name}?blocks=no", "-t", "Backup", "-b", "It finished", "--attach", report)
    assert "Backup" in json.dumps(stage.reply("It finished")["card"])
    assert stage.call("GET", f"/v1/assets/{stage.reply('report.txt')['attachments'][0]['id']}") == b"42 files"
    notify(f"+{listed['channels'][0]['id']}/@{stage.user['username']}?blocks=yes", "-t", "Disk", "-b", "Almost full")
    stage.reply("Almost full")
    stage.reply("Almost full", stage.direct)


def errbot(stage):
    settings = {
        "BACKEND": "SlackV3",
        "BOT_IDENTITY": {"token": stage.bot_token, "app_token": stage.app_token},
        "BOT_ADMINS": (f"@{stage.user['username']}",),
        "BOT_ALT_PREFIXES": (f"@{stage.name}",),
        "BOT_DATA_DIR": str(stage.directory),
        "BOT_EXTRA_BACKEND_DIR": str(stage.packages / "slackv3"),
        "BOT_EXTRA_PLUGIN_DIR": None,
        "BOT_LOG_FILE": None,
        "BOT_LOG_LEVEL": 30,
        "AUTOINSTALL_DEPS": False,
        # VersionChecker is omitted, because it calls errbot's website.
        "CORE_PLUGINS": ("ACLs", "Health", "Help", "Utils"),
    }
    stage.python("errbot", "-c", stage.write("config.py", assignments(settings)))
    # Errbot activates its plugins after it connects, and ignores commands until then.
    stage.until(
        "errbot is ready", lambda: stage.say("!echo ready", stage.direct) and stage.replies("ready", stage.direct)
    )
    stage.mention("echo mentioned")
    stage.reply("mentioned")
    stage.say("!help")
    stage.reply("All commands")
    stage.say("!whoami")
    stage.reply(stage.user["username"])


def hubot(stage):
    tokens = {"HUBOT_SLACK_BOT_TOKEN": stage.bot_token, "HUBOT_SLACK_APP_TOKEN": stage.app_token}
    arguments = ["--adapter", "@hubot-friends/hubot-slack", "--name", stage.name, "--require", HERE / "hubot"]
    stage.node("hubot/bin/Hubot.mjs", *arguments, HUBOT_HTTPD="false", ROOM=f"#ops-{stage.name}", **tokens)
    ready = stage.reply("ready")
    stage.mention("ping", root_id=ready["id"])
    reply = stage.reply(f"pong for {stage.user['username']}")
    assert (reply["root_id"], reply["mentions"]) == (ready["id"], [stage.user["user_id"]]), reply
    stage.say("ping", stage.direct)
    stage.reply("pong", stage.direct)
    for number in range(8):
        stage.say(f"step {number}")
    assert stage.reply("steps")["content"] == "steps 01234567"


def opsdroid(stage):
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    # This version cannot use Socket Mode: it creates the client in an event loop that it then closes.
    connector = {"bot-token": stage.bot_token, "socket-mode": False, "default-room": f"#ops-{stage.name}"}
    settings = {
        "welcome-message": False,
        "logging": {"level": "warning", "console": True},
        "web": {"host": "127.0.0.1", "port": port},
        "connectors": {"slack": connector},
        "skills": {"greeter": {"path": str(HERE / "opsdroid_skill.py"), "no-dep": True}},
    }
    stage.python("opsdroid", "start", "-f", stage.write("configuration.yaml", json.dumps(settings)))
    stage.send_events_to(f"http://127.0.0.1:{port}/connector/slack")
    stage.say("hello")
    stage.reply(f"hello {stage.user['username']}")
    stage.reaction(stage.say("bye"))
    stage.reply(f"welcome {stage.new_user()}")
    stage.new_channel(f"news-{stage.name}", "public")
    stage.reply(f"new channel news-{stage.name}")
    assert len(stage.replies("hello")) == 1, "the bot replied to itself"


def slack_machine(stage):
    plugins = ["machine.plugins.builtin.general.HelloPlugin", "machine_plugin.Plugin"]
    settings = {"SLACK_BOT_TOKEN": stage.bot_token, "SLACK_APP_TOKEN": stage.app_token, "PLUGINS": plugins}
    stage.write("local_settings.py", assignments(settings))
    stage.python("slack-machine")
    stage.mention("hello")
    assert stage.reply("Hello")["mentions"] == [stage.user["user_id"]]
    question = stage.say("where")
    assert stage.reply(f"in ops-{stage.name}")["root_id"] == question["id"]
    stage.reaction(question)
    stage.command("/deploy web")
    stage.reply("deploying web")

    def ask(text, part, thread=None):
        # The framework updates its cache after it has acknowledged an event.
        stage.until(part, lambda: stage.say(text, thread) and stage.replies(part, thread))

    stage.call("PATCH", "/v1/users/me", {"display_name": f"Owner of {stage.name}"})
    for name in (stage.new_user(), f"Owner of {stage.name}"):
        ask(f"find {name}", f"found {name}")
    later = stage.new_channel("later")
    ask("where", "in later", later)
    stage.call("PATCH", f"/v1/threads/{later}", {"title": "renamed"})
    ask("where", "in renamed", later)


def assignments(settings):
    return "".join(f"{name} = {value!r}\n" for name, value in settings.items())


SCENARIOS = {"apprise": apprise, "errbot": errbot, "hubot": hubot, "opsdroid": opsdroid, "slack-machine": slack_machine}

if __name__ == "__main__":
    program, *nodes = sys.argv[1:]
    with Stage(program, nodes) as opened:
        SCENARIOS[program](opened)
