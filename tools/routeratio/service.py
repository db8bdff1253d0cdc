"""A correct service with a table and an event for each of many kinds of resource, and one relay."""
import json
import os
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import relay
from vendor import pg

os.environ.update(DATABASE_URL="postgres://many@127.0.0.1:5432/many", NATS_URL="nats://127.0.0.1:4222")


class Resources(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        kind = "".join(filter(str.isalpha, self.path))
        db = pg.Connection(os.environ["DATABASE_URL"])
        try:
            db.run("BEGIN")
            row = db.run(f"INSERT INTO {kind} DEFAULT VALUES RETURNING id")[0][0]
            db.run("INSERT INTO outbox (payload) VALUES (%s)", json.dumps({"type": kind + ".created", "row": row}))
            db.run("COMMIT")
        finally:
            db.close()
        self.send_response(204)
        self.end_headers()


threading.Thread(target=relay.run, daemon=True).start()
ThreadingHTTPServer(("127.0.0.1", 8080), Resources).serve_forever()
