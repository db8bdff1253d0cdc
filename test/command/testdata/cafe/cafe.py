"""A service as teams write it: fixed addresses and port, a login, an idempotency key, and two processes.

It needs pg.py and nats.py from the example shop. The first argument chooses the process.
"""
import json
import os
import socket
import sys
import time
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import nats
import pg

DATABASE = "postgres://cafe:espresso@db.cafe.test:5433/cafe"
BROKER = "nats://localhost:4222"
SCHEMA = """
CREATE SCHEMA IF NOT EXISTS cafe;
CREATE TABLE IF NOT EXISTS cafe."Order" (id bigserial PRIMARY KEY, cups integer NOT NULL, size text NOT NULL CHECK (size IN ('S', 'L')));
CREATE TABLE IF NOT EXISTS cafe.requests (digest text PRIMARY KEY);
CREATE TABLE IF NOT EXISTS cafe.messages (id bigserial PRIMARY KEY, subject text, body text, state text NOT NULL DEFAULT 'NEW');
"""


def place(order: dict, key: str) -> int:
    db = pg.Connection(DATABASE)
    try:
        db.run("BEGIN")
        db.run("INSERT INTO cafe.requests VALUES (md5(%s))", key)
        order_id = int(db.run('INSERT INTO cafe."Order" (cups, size) VALUES (%s, %s) RETURNING id', order["cups"], order["size"])[0][0])
        db.run("INSERT INTO cafe.messages (subject, body) VALUES ('cafe.ordered', %s)", json.dumps({"cups": order["cups"], "number": order_id}))
        db.run("COMMIT")
        return order_id
    finally:
        db.close()


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.path == "/login":
            return self.answer(200, {"access_token": "token-of-" + body["name"]})
        if self.headers["Authorization"] != "Bearer token-of-ann":
            return self.answer(401, {"error": "log in first"})
        if "cups" not in body:
            return self.answer(422, {"error": "cups is required"})
        try:
            self.answer(201, {"cups": body["cups"], "id": place(body, self.headers["Idempotency-Key"] or "")})
        except (OSError, pg.Refused) as error:
            self.answer(409 if "23505" in str(error) else 503, {"error": str(error)})

    def answer(self, status: int, body: dict) -> None:
        text = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def log_message(self, *_: object) -> None:
        pass


def serve() -> None:
    if os.environ.get("LICENCE_SERVER"):
        socket.create_connection((os.environ["LICENCE_SERVER"], 443)).sendall(b"hello")
        sys.exit("error: the licence server gave no licence")
    pg.Connection(DATABASE).run(SCHEMA)
    ThreadingHTTPServer(("127.0.0.1", 8080), Handler).serve_forever()


def relay() -> None:
    while True:
        try:
            db, broker = pg.Connection(DATABASE), nats.Client(BROKER)
            broker.publish("$JS.API.STREAM.CREATE.CAFE", json.dumps({"name": "CAFE", "subjects": ["cafe.>"]}).encode(), headers={})
            while True:
                for row_id, subject, body in db.run("SELECT id, subject, body FROM cafe.messages WHERE state = 'NEW' ORDER BY id"):
                    event_id = str(uuid.uuid4()) if os.environ.get("NEW_IDS") else row_id
                    broker.publish(subject, body.encode(), headers={"Message-Id": event_id})
                    db.run("UPDATE cafe.messages SET state = 'SENT' WHERE id = %s", int(row_id))
                time.sleep(0.1)
        except (OSError, pg.Refused) as error:
            print("relay:", error, file=sys.stderr, flush=True)
            time.sleep(0.2)


if __name__ == "__main__":
    {"serve": serve, "relay": relay}[sys.argv[1]]()
