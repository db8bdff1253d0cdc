"""Three services, of which the consumers end at their first error. They need pg.py and nats.py from the example shop.

Without an argument it is the app. The consumer stock handles Placed and announces Reserved, which the consumer shipping handles.
With the argument local or counter, the app runs a handler in place of publishing. The variable BUG names a bug.
With the argument billing, it commits a row before it publishes.
With the argument relaying, a consumer publishes from the outbox of its own database.
"""
import json
import os
import sys
import threading
import time
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import nats
import pg

DATABASE, BROKER = "postgres://saga@localhost:5432/saga", "nats://localhost:4222"
BUG = os.environ.get("BUG")
Event = dict[str, str]


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        ref, db = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["ref"], pg.Connection(DATABASE)
        db.run("BEGIN")
        if self.path == "/orders":
            db.run("INSERT INTO orders (ref) VALUES (%s)", ref)
            add_event(db, "Placed", ref)
        elif db.run("UPDATE orders SET is_gift = true WHERE ref = %s AND is_gift IS NULL RETURNING ref", ref):
            if BUG == "two-transactions":
                db.run("COMMIT")
                db.run("BEGIN")
            add_event(db, "Wrapped", ref)
        db.run("COMMIT")
        db.close()
        if "billing" in sys.argv:
            time.sleep(0.5)  # the relay is quicker than the answer
        self.send_response(200)
        self.end_headers()


def add_event(db: pg.Connection, kind: str, ref: str) -> None:
    db.run("INSERT INTO outbox (type, ref) VALUES (%s, %s)", kind, ref)


def publish(event_id: str, kind: str, ref: str) -> None:
    broker = nats.Client(BROKER)
    broker.publish(os.environ["OUTBOXTEST_TOPIC"], json.dumps({"event_id": event_id, "type": kind, "ref": ref}).encode(), headers={})
    broker.close()


def relay() -> None:
    db = pg.Connection(DATABASE)
    while True:
        for event_id, kind, ref in db.run("SELECT id, type, ref FROM outbox"):
            if "counter" in sys.argv:
                count(db, event_id, kind, ref)
            elif "local" not in sys.argv:
                if "billing" in sys.argv:
                    bill(ref)
                publish(event_id, kind, ref)
                db.run("DELETE FROM outbox WHERE id = %s", event_id)
            elif kind == "Placed" or BUG != "failing-handler":
                db.run("WITH done AS (DELETE FROM outbox WHERE id = %s RETURNING ref) INSERT INTO activity SELECT ref FROM done", event_id)
        time.sleep(0.1)


def bill(ref: str) -> None:
    db = pg.Connection(DATABASE)
    if BUG == "bills-each-attempt" or not db.run("SELECT 1 FROM activity WHERE ref = %s", ref):
        db.run("INSERT INTO activity VALUES (%s)", ref)
    db.close()


def count(db: pg.Connection, event_id: str, kind: str, ref: str) -> None:
    db.run("BEGIN")
    if db.run("SELECT 1 FROM outbox WHERE id = %s FOR UPDATE", event_id):
        if kind == "Placed":
            db.run("UPDATE stock SET quantity = quantity - 1")
        else:
            db.run("INSERT INTO activity VALUES (%s)", ref)
        if BUG == "early-commit-" + kind:
            db.run("COMMIT")
            db.run("BEGIN")
        db.run("UPDATE orders SET status = 'reserved' WHERE ref = %s", ref)
        db.run("DELETE FROM outbox WHERE id = %s", event_id)
    db.run("COMMIT")


def reserve(db: pg.Connection, event: Event) -> None:
    db.run("INSERT INTO journal VALUES (%s)", event["event_id"])
    db.run("BEGIN")
    is_new = db.run("INSERT INTO inbox VALUES (%s) ON CONFLICT DO NOTHING RETURNING event", event["event_id"])
    if is_new:
        db.run("INSERT INTO shelves VALUES ('tea') ON CONFLICT DO NOTHING")
        db.run("UPDATE stock SET quantity = quantity - 1")
        if BUG == "consumer-commits-twice":
            db.run("COMMIT")
            db.run("BEGIN")
        if BUG != "dual-write":
            add_event(db, "Reserved", event["ref"])
    db.run("COMMIT")
    if is_new and BUG == "dual-write":
        publish(str(uuid.uuid4()), "Reserved", event["ref"])


def ship(db: pg.Connection, event: Event) -> None:
    for status in ("packing", "shipped"):
        db.run("UPDATE orders SET status = %s, version = version + 1 WHERE ref = %s", status, event["ref"])


def ask(broker: nats.Client, subject: str, body: dict[str, object]) -> tuple[str, bytes]:
    """Returns the subject for the acknowledgement and the body of the answer, which is empty if nothing has come."""
    text = json.dumps(body)
    broker.socket.sendall(f"PUB $JS.API.CONSUMER.{subject} {broker.inbox} {len(text)}\r\n{text}\r\n".encode())
    while (words := broker.line().split())[0] not in ("MSG", "HMSG"):
        broker.socket.sendall(b"PONG\r\n")
    answer = broker.stream.read(int(words[-1]) + 2)
    return words[3], answer[int(words[-2]) if words[0] == "HMSG" else 0:].strip()


def consume(name: str) -> None:
    kind, handle = {"stock": ("Placed", reserve), "shipping": ("Reserved", ship)}[name]
    db, broker, stream = pg.Connection(DATABASE), nats.Client(BROKER), os.environ["OUTBOXTEST_STREAM"]
    broker.socket.settimeout(None)  # the broker ends a pull by the real clock
    ask(broker, f"CREATE.{stream}.{name}", {"stream_name": stream, "config": {"durable_name": name, "ack_policy": "explicit", "ack_wait": 10**9}})
    while True:
        acknowledgement, body = ask(broker, f"MSG.NEXT.{stream}.{name}", {"batch": 1, "expires": 10**9})
        if body:
            if (event := json.loads(body))["type"] == kind:
                handle(db, event)
            broker.socket.sendall(f"PUB {acknowledgement} 4\r\n+ACK\r\n".encode())


def keep_relaying() -> None:
    while True:
        try:
            relay()
        except OSError:
            time.sleep(0.5)


if "relaying" in sys.argv:
    threading.Thread(target=keep_relaying, daemon=True).start()
if sys.argv[-1] in ("stock", "shipping"):
    consume(sys.argv[-1])
threading.Thread(target=ThreadingHTTPServer(("127.0.0.1", 8080), Handler).serve_forever, daemon=True).start()
keep_relaying()
