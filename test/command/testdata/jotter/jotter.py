"""POST /notes is correct, and POST /tags commits its row before its event. The log repeats each request."""
import base64
import json
import os
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import relay
from vendor import pg

os.environ.update(DATABASE_URL="postgres://jotter@127.0.0.1:5432/jotter", NATS_URL="nats://127.0.0.1:4222")


class Jotter(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        print(self.path, dict(self.headers), body, base64.b64encode(body), flush=True)
        if table := {"/notes": "notes", "/tags": "tags"}.get(self.path):
            db = pg.Connection(os.environ["DATABASE_URL"])
            db.run("BEGIN")
            row = db.run(f"INSERT INTO {table} DEFAULT VALUES RETURNING id")[0][0]
            if table == "tags":
                db.run("COMMIT")
                db.run("BEGIN")
            event = {"type": table[:-1].title() + "Added", "id": row} | json.loads(body)
            db.run("INSERT INTO outbox (payload) VALUES (%s)", json.dumps(event))
            db.run("COMMIT")
        self.send_response(204)
        self.end_headers()


threading.Thread(target=relay.run, daemon=True).start()
ThreadingHTTPServer(("127.0.0.1", 8080), Jotter).serve_forever()
