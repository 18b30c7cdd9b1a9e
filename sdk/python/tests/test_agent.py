"""Runs the example agent against a cluster and a local OpenAI-compatible endpoint."""

import json
import queue
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from harness import EXAMPLES, PATIENCE, eventually

from messenger_sdk import mention


class Completions(BaseHTTPRequestHandler):
    """Passes each request to the test, which writes the response."""

    def do_POST(self):
        self.body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.done = threading.Event()
        self.server.requests.put(self)
        self.done.wait(PATIENCE)

    def start(self, status=200):
        self.send_response(status)
        self.send_header("Content-Type", "text/event-stream")
        self.end_headers()

    def send_deltas(self, *deltas):
        for delta in deltas:
            chunk = {"id": "1", "object": "chat.completion.chunk", "created": 0, "model": "small", "choices": [{"index": 0, "delta": delta}]}
            self.wfile.write(f"data: {json.dumps(chunk)}\n\n".encode())

    def end(self):
        self.wfile.write(b"data: [DONE]\n\n")
        self.done.set()


@pytest.fixture
def model():
    with ThreadingHTTPServer(("127.0.0.1", 0), Completions) as server:
        server.requests = queue.Queue()
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield server
        server.shutdown()


def test_the_guide_shows_the_agent():
    source = (EXAMPLES / "agent.py").read_text()
    assert len([line for line in source.splitlines() if line]) <= 40
    assert f"```python\n{source}```" in (EXAMPLES / "../../../docs/apps/agents/example-agent.md").read_text()


def test_the_agent_streams_answers_from_a_model(bot, model, person, python):
    endpoint = {"OPENAI_BASE_URL": f"http://127.0.0.1:{model.server_port}/v1", "OPENAI_MODEL": "small", "OPENAI_API_KEY": "local"}
    agent = python(EXAMPLES / "agent.py", **bot.environment, **endpoint, NO_PROXY="127.0.0.1", no_proxy="127.0.0.1")
    ann = person("ann")
    replies = ann.messages(timeout=PATIENCE)

    def ask(thread, text, **options):
        question = ann.send(thread.id, text, timeout=PATIENCE, **options)
        reply = next(replies)
        assert (reply.reply_to or reply.root_id) == (question.root_id or question.id)
        return model.requests.get(timeout=PATIENCE), reply

    def wait_for(reply, state, content):
        path = f"/v1/threads/{reply.thread_id}/messages/{reply.id}/stream"
        eventually(lambda: {"state": state, "content": content}.items() <= ann.request("GET", path).items())

    direct = ann.open_direct(bot.user_id, readable=True)
    request, reply = ask(direct, "Coffee?")
    assert (request.path, request.headers["Authorization"]) == ("/v1/chat/completions", "Bearer local")
    assert request.body == {"model": "small", "stream": True, "messages": [{"role": "user", "content": "Coffee?"}]}
    request.start()
    request.send_deltas({"role": "assistant"}, {"content": "Café "})
    wait_for(reply, "open", "Café ")
    request.send_deltas({"content": "au lait"}, {})
    request.end()
    wait_for(reply, "finished", "Café au lait")

    endless, unfinished = ask(direct, "Go on")
    assert [(turn["role"], turn["content"]) for turn in endless.body["messages"]] == [
        ("user", "Coffee?"),
        ("assistant", "Café au lait"),
        ("user", "Go on"),
    ]
    endless.start()
    endless.send_deltas({"content": "Well"})
    wait_for(unfinished, "open", "Well")

    # While that answer is open, the agent serves a group, where it responds only to a mention.
    group = ann.create_group("Team", [bot.user_id], readable=True)
    root = ann.send(group.id, "Lunch?", timeout=PATIENCE)
    request, reply = ask(group, mention(bot.user_id, "Agent"), parse_mentions=True, root_id=root.id)
    request.start(400)
    request.done.set()
    wait_for(reply, "finished", "\n\n_The model did not complete this answer._")

    ann.stop_stream(unfinished)
    endless.connection.settimeout(PATIENCE)
    assert endless.connection.recv(1) == b"", "the agent closes its connection to the model"
    endless.done.set()

    ann.send(ann.open_direct(bot.user_id).id, "Secret", timeout=PATIENCE)
    assert "not end-to-end encrypted" in next(replies).text
    assert model.requests.empty()
    assert not any("Traceback" in line for line in agent.output)
