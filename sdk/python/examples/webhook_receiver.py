"""Receives webhooks, verifies them and stores each event once in SQLite.

MESSENGER_WEBHOOK_SECRET=whsec_... python webhook_receiver.py [PORT]
"""

import json
import os
import sqlite3
import sys
from contextlib import closing, suppress
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from messenger_sdk import webhooks

SECRET = os.environ["MESSENGER_WEBHOOK_SECRET"]
BODY_BYTES_MAX = 1 << 20


def store(event: webhooks.WebhookEvent) -> bool:
    """Commit the event. Return False if it was already stored, because delivery is at least once."""
    with closing(sqlite3.connect("events.sqlite3")) as database, database:
        database.execute("CREATE TABLE IF NOT EXISTS events (webhook_id TEXT PRIMARY KEY, type TEXT, payload TEXT)")
        row = (event.webhook_id, event.type, json.dumps(event.payload))
        return database.execute("INSERT OR IGNORE INTO events VALUES (?, ?, ?)", row).rowcount == 1


class Receiver(BaseHTTPRequestHandler):
    timeout = 10

    def do_POST(self) -> None:
        self.send_response(self.receive())
        self.end_headers()

    def receive(self) -> HTTPStatus:
        try:
            length = int(self.headers.get("Content-Length", ""))
        except ValueError:
            return HTTPStatus.LENGTH_REQUIRED
        if not 0 <= length <= BODY_BYTES_MAX:
            return HTTPStatus.REQUEST_ENTITY_TOO_LARGE
        try:
            event = webhooks.verify(self.rfile.read(length), self.headers, SECRET)
        except webhooks.WebhookVerificationError:
            return HTTPStatus.UNAUTHORIZED
        # Respond only after the commit: if this process dies first, the cluster sends the event again.
        if store(event):
            print(event.type, json.dumps(event.data), flush=True)
        return HTTPStatus.NO_CONTENT


port = int(sys.argv[1]) if len(sys.argv) > 1 else 3000
with ThreadingHTTPServer(("127.0.0.1", port), Receiver) as server, suppress(KeyboardInterrupt):
    print(f"Listening on http://127.0.0.1:{server.server_port}", flush=True)
    server.serve_forever()
