"""Runs the examples and the README's quick start as a user would, against a cluster."""

import re
import signal
import sqlite3
from contextlib import closing
from itertools import islice

from harness import EXAMPLES, NODES, PATIENCE, eventually, free_port, status_of

from messenger_sdk.blocking import Messenger

README = (EXAMPLES.parent / "README.md").read_text()


def texts(messages, count):
    return [message.text for message in islice(messages, count)]


def test_the_readme_shows_the_echo_bot_which_has_at_most_15_lines():
    source = (EXAMPLES / "echo_bot.py").read_text()
    assert len(source.splitlines()) <= 15
    assert f"```python\n{source}```" in README


def test_the_quick_start_runs_twice(cluster, python):
    program = re.search(r"```python\n(.*?)```", README, re.DOTALL)[1].replace("http://127.0.0.1:7401", cluster.servers[0])
    for _ in range(2):
        process = python("-c", program)
        assert process.wait() == 0
        assert process.output == ["Hello, Ben"]


def test_the_echo_bot_replies_in_both_kinds_of_thread(bot, person, python):
    python(EXAMPLES / "echo_bot.py", **bot.environment)
    ann = person("ann")
    replies = ann.messages(timeout=PATIENCE)
    for readable in (False, True):
        thread = ann.open_direct(bot.user_id, readable=readable)
        sent = ann.send(thread.id, "café ☕", timeout=PATIENCE)
        reply = next(replies)
        assert (reply.thread_id, reply.reply_to, reply.text) == (thread.id, sent.id, "You said: café ☕")
    ann.send(thread.id, "x" * 65_536, timeout=PATIENCE)
    assert next(replies).text == "You said: " + "x" * 4000


def test_the_command_bot_responds_only_to_its_commands(bot, person, python):
    process = python(EXAMPLES / "command_bot.py", **bot.environment)
    process.expect("Ready")
    ann = person("ann")
    thread = ann.open_direct(bot.user_id, readable=True)
    assert sorted(each.command.name for each in ann.thread_commands(thread.id)) == ["members", "roll"]
    for text in ("hello", "/unknown", "/ROLL 2", "/roll many", "/members"):
        ann.queue(thread.id, text)
    rolled, usage, members = texts(ann.messages(timeout=PATIENCE), 3)
    assert rolled in ("You rolled 1 of 2.", "You rolled 2 of 2.")
    assert usage.startswith("Usage: /roll")
    assert members == "This thread has 2 members."
    assert process.stop(signal.SIGINT) == 0


def test_the_webhook_receiver_stores_each_signed_event_once(bot, options, person, python, tmp_path):
    port = free_port()
    url = f"http://127.0.0.1:{port}/"
    with Messenger.with_token(options("bot"), bot.environment["MESSENGER_API_KEY"]) as owner:
        webhook = owner.request("POST", "/v1/webhooks", {"url": url, "events": ["message.created"], "payload": "fat"})
        receiver = python(EXAMPLES / "webhook_receiver.py", str(port), MESSENGER_WEBHOOK_SECRET=webhook["secret"])
        receiver.expect("Listening")
        assert status_of(url, b'{"type":"message.created"}') == 401

        ann = person("ann")
        sent = ann.send(ann.open_direct(bot.user_id, readable=True).id, "signed", timeout=PATIENCE)
        receiver.expect(f'^message.created .*{sent.id}.*"signed"')

        path = f"/v1/webhooks/{webhook['id']}/deliveries"
        (delivery,) = eventually(lambda: owner.request("GET", f"{path}?state=delivered")["deliveries"])
        owner.request("POST", f"{path}/{delivery['id']}/resend")
        eventually(lambda: sum('" 204 ' in line for line in receiver.output) >= 2)
    assert receiver.stop(signal.SIGINT) == 0
    assert sum(line.startswith("message.created") for line in receiver.output) == 1
    with closing(sqlite3.connect(tmp_path / "events.sqlite3")) as database:
        assert database.execute("SELECT type FROM events").fetchall() == [("message.created",)]


def test_the_echo_bot_survives_a_rolling_restart_and_being_killed(bot, cluster, person, python):
    process = python(EXAMPLES / "echo_bot.py", **bot.environment)
    ann = person("ann")
    thread = ann.open_direct(bot.user_id)
    incoming = ann.messages(timeout=PATIENCE)
    expected, replies = [], []

    def write(count):
        for _ in range(count):
            ann.queue(thread.id, f"message {len(expected)}")
            expected.append(f"You said: message {len(expected)}")

    def read_until(count):
        replies.extend(texts(incoming, count - len(replies)))
        assert replies == expected[:count]

    write(1)
    read_until(1)
    for node in range(NODES):
        wait_for_exit = cluster.drain(node)
        write(5)
        wait_for_exit()
        # The bot is killed in the middle of a burst, while a node is down.
        write(10)
        read_until(len(expected) - 9)
        assert process.stop(signal.SIGKILL) == -signal.SIGKILL
        write(3)
        process = python(EXAMPLES / "echo_bot.py", **bot.environment)
        cluster.start(node)
    # Replies keep their order, so a duplicate would arrive before the last one.
    write(1)
    read_until(len(expected))
    assert process.popen.poll() is None
