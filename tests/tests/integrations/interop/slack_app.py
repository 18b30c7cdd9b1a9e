"""An ordinary Bolt app for the tests in slack.rs. Only its base URL and credentials are specific to the cluster.

It prints its HTTP port, or 0 in Socket Mode, and exits when its standard input closes.
"""

import os
import sys
import threading
from wsgiref.simple_server import make_server

from slack_bolt import App
from slack_bolt.adapter.socket_mode import SocketModeHandler
from slack_bolt.adapter.wsgi import SlackRequestHandler
from slack_sdk import WebClient

env = os.environ
app = App(
    client=WebClient(token=env["SLACK_BOT_TOKEN"], base_url=env["SLACK_API_URL"]),
    signing_secret=env["SLACK_SIGNING_SECRET"],
)


def plain(text):
    return {"type": "plain_text", "text": text}


@app.event("app_mention")
def mentioned(event, say, client):
    word = event["text"].split(" ")[-1]
    if "stream" in event["text"]:
        stream = client.chat_stream(channel=event["channel"], thread_ts=event["ts"], buffer_size=4)
        for text in ["**Streamed** ", "reply ", "to "]:
            stream.append(markdown_text=text)
        stream.stop(markdown_text=word)
        return
    button = {"type": "button", "action_id": "approve", "text": plain("Approve"), "value": word}
    blocks = [
        {"type": "section", "text": {"type": "mrkdwn", "text": f"*Deploy* {word}?"}},
        {"type": "actions", "block_id": "choice", "elements": [button]},
    ]
    say(thread_ts=event["ts"], text=f"Hello <@{event['user']}>, {word}", blocks=blocks)


@app.command("/deploy")
def deploy(command, ack, respond):
    ack(f"Starting {command['text']}")
    respond(response_type="in_channel", text=f"Deployed {command['text']}")


@app.action("approve")
def approve(ack, action, body, client):
    ack()
    element = {"type": "plain_text_input", "action_id": "text"}
    view = {
        "type": "modal",
        "callback_id": "notes",
        "private_metadata": body["channel"]["id"],
        "title": plain("Release notes"),
        "submit": plain("Upload"),
        "blocks": [{"type": "input", "block_id": "notes", "label": plain("Notes"), "element": element}],
    }
    client.views_open(trigger_id=body["trigger_id"], view=view)
    text = f"Approved {action['value']} by <@{body['user']['id']}>"
    client.chat_update(channel=body["channel"]["id"], ts=body["message"]["ts"], text=text)


@app.view("notes")
def submitted(ack, view, client):
    notes = view["state"]["values"]["notes"]["text"]["value"]
    if notes == "short":
        ack(response_action="errors", errors={"notes": "Write more."})
        return
    ack()
    client.files_upload_v2(channel=view["private_metadata"], filename="notes.txt", content=notes, initial_comment=notes)


if env["TRANSPORT"] == "socket":
    # This client notices a closed connection only by its pings, which takes about 30 seconds at the default interval.
    SocketModeHandler(app, env["SLACK_APP_TOKEN"], ping_interval=2).connect()
    print(0, flush=True)
else:
    # `app.start()` would listen on every interface.
    server = make_server("127.0.0.1", 0, SlackRequestHandler(app))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    print(server.server_port, flush=True)
sys.stdin.read()
os._exit(0)
