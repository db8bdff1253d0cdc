"""A service and its consumers, which have their addresses in the code and handle no error. It needs pg.py and nats.py from the example shop.

Without an argument it is the app. With one it is a consumer of that name, which these variables change:
DATABASE_URL, TABLE: where its effects go. CREATES: it creates that table. ORDERS_URL: it asks the app before each effect.
SLOW: it subscribes after that many seconds, and gets no earlier event. TASK: each event takes that many seconds.
"""
import json
import os
import sys
import threading
import time
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import nats
import pg

DATABASE = os.environ.get("DATABASE_URL", "postgres://depot@localhost:5432/depot")
BROKER = os.environ.get("NATS_URL", "nats://localhost:4222")


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()

    def do_POST(self):
        ref, db = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["ref"], pg.Connection(DATABASE)
        db.run("BEGIN; INSERT INTO orders (ref) VALUES (%s); INSERT INTO outbox (ref) VALUES (%s); COMMIT", ref, ref)
        db.close()
        self.do_GET()


def relay():
    db, broker = pg.Connection(DATABASE), nats.Client(BROKER)
    while True:
        for event, ref in db.run("SELECT id, ref FROM outbox"):
            broker.publish(os.environ["OUTBOXTEST_TOPIC"], json.dumps({"event": event, "ref": ref}).encode(), headers={})
            db.run("DELETE FROM outbox WHERE id = %s", event)
        time.sleep(0.1)


def ask(broker, subject, body):
    """Returns the subject for the acknowledgement and the body of the answer, which is empty if nothing has come."""
    text = json.dumps(body)
    broker.socket.settimeout(float(os.environ["PULL_TIMEOUT"]) if "PULL_TIMEOUT" in os.environ else None)
    broker.socket.sendall(f"PUB $JS.API.CONSUMER.{subject} {broker.inbox} {len(text)}\r\n{text}\r\n".encode())
    while (words := broker.line().split())[0] not in ("MSG", "HMSG"):
        broker.socket.sendall(b"PONG\r\n")
    answer = broker.stream.read(int(words[-1]) + 2)
    return words[3], answer[int(words[-2]) if words[0] == "HMSG" else 0:].strip()


def consume(name):
    db, table, stream = pg.Connection(DATABASE), os.environ["TABLE"], os.environ["OUTBOXTEST_STREAM"]
    if os.environ.get("CREATES"):
        db.run(f"CREATE TABLE IF NOT EXISTS {table} (event text PRIMARY KEY)")
    time.sleep(float(os.environ.get("SLOW", 0)))
    broker = nats.Client(BROKER)
    ask(broker, f"CREATE.{stream}.{name}", {"stream_name": stream, "config": {"durable_name": name, "ack_policy": "explicit", "deliver_policy": "new", "ack_wait": 10**9}})
    while True:
        acknowledgement, body = ask(broker, f"MSG.NEXT.{stream}.{name}", {"batch": 1, "expires": 10**9})
        if body:
            time.sleep(float(os.environ.get("TASK", 0)))
            if os.environ.get("ORDERS_URL"):
                urllib.request.urlopen(os.environ["ORDERS_URL"]).close()
            db.run(f"INSERT INTO {table} (event) VALUES (%s) ON CONFLICT DO NOTHING", json.loads(body)["event"])
            broker.socket.sendall(f"PUB {acknowledgement} 4\r\n+ACK\r\n".encode())


if __name__ == "__main__":
    if sys.argv[1:]:
        consume(sys.argv[1])
    threading.excepthook = lambda _: os._exit(1)
    threading.Thread(target=relay, daemon=True).start()
    ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
