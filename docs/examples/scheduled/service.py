"""An order service that publishes only when a scheduler asks for GET /cron."""
import json
import os
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pg
import send


def place(reference: str) -> None:
    with closing(pg.Connection(os.environ["DATABASE_URL"])) as db:
        db.run("BEGIN")
        db.run("INSERT INTO orders (reference) VALUES (%s)", reference)
        db.run("INSERT INTO outbox (payload) VALUES (%s)", json.dumps({"order": reference}))
        db.run("COMMIT")


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        if self.path != "/cron":
            self.answer(404)
        elif self.headers["Authorization"] != "Bearer " + os.environ["CRON_SECRET"]:
            self.answer(401)
        else:
            self.answer(200 if send.send_batch() else 503)

    def do_POST(self) -> None:
        place(json.loads(self.rfile.read(int(self.headers["Content-Length"])))["reference"])
        self.answer(201)

    def answer(self, status: int) -> None:
        self.send_response(status)
        self.send_header("Content-Length", "0")
        self.end_headers()


if __name__ == "__main__":
    ThreadingHTTPServer(("127.0.0.1", int(os.environ.get("PORT", "8080"))), Handler).serve_forever()
