"""A request, an outbox, a queue, a worker and a webhook. It needs depot.py beside it, and ends at every error.

The arguments api, relay and worker choose what the process does. All its hops share one pool of connections.
One more argument plants a bug in a hop: apart, marks, acks or drops. With thin, an event names only its outbox row.
"""
import contextlib
import json
import os
import queue
import sys
import threading
import time
import urllib.request
from http.server import ThreadingHTTPServer

sys.path.insert(0, "vendor")  # a report shows no lines of that folder
import depot
import nats
import pg

POOL = queue.SimpleQueue()


@contextlib.contextmanager
def transaction():
    try:
        db = POOL.get_nowait()
    except queue.Empty:
        db = pg.Connection(depot.DATABASE)
    db.run("BEGIN")
    yield db
    db.run("COMMIT")
    POOL.put(db)


class Handler(depot.Handler):
    def do_POST(self):
        ref = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["ref"]
        with transaction() as db:
            db.run("INSERT INTO orders (ref) VALUES (%s)", ref)
            if "apart" in sys.argv:
                db.run("COMMIT")  # too early
                db.run("BEGIN")
            db.run("INSERT INTO outbox (ref) VALUES (%s)", "any" if "thin" in sys.argv else ref)
        self.do_GET()


def api():
    server = ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler)
    server.handle_error = lambda *_: os._exit(1)
    server.serve_forever()


def relay():
    broker = nats.Client(depot.BROKER)
    while True:
        with transaction() as db:
            rows = db.run("SELECT id, ref FROM outbox LIMIT 1 FOR UPDATE SKIP LOCKED")
            for event, ref in rows:
                db.run("DELETE FROM outbox WHERE id = %s", event)
                if "marks" in sys.argv:
                    db.run("COMMIT")  # before the publish
                    db.run("BEGIN")
                broker.publish(os.environ["OUTBOXTEST_TOPIC"], json.dumps({"event": event, "ref": ref}).encode(), headers={})
        time.sleep(0 if rows else 0.5)


def apply(event, ref):
    with transaction() as db:
        db.run("INSERT INTO invoices VALUES (%s) ON CONFLICT DO NOTHING", event)
    while True:
        try:
            return urllib.request.urlopen(urllib.request.Request(f"http://localhost:9000/parcels/{ref}", b"{}", {"Idempotency-Key": event}), timeout=5).close()
        except OSError:
            if "drops" in sys.argv:
                return
            time.sleep(1)


def worker():
    broker, stream = nats.Client(depot.BROKER), os.environ["OUTBOXTEST_STREAM"]
    broker.socket.settimeout(None)  # the broker ends a pull by the real clock
    depot.ask(broker, f"CREATE.{stream}.mill", {"stream_name": stream, "config": {"durable_name": "mill", "ack_policy": "explicit", "ack_wait": 2 * 10**9}})
    while True:
        subject, body = depot.ask(broker, f"MSG.NEXT.{stream}.mill", {"batch": 1, "expires": 10**9})
        if body and "acks" in sys.argv:
            broker.socket.sendall(f"PUB {subject} 4\r\n+ACK\r\n".encode())
            apply(**json.loads(body))
        elif body:
            apply(**json.loads(body))
            broker.socket.sendall(f"PUB {subject} 4\r\n+ACK\r\n".encode())


threading.excepthook = lambda _: os._exit(1)
for hop in (api, relay, worker):
    if hop.__name__ in sys.argv:
        threading.Thread(target=hop, daemon=True).start()
threading.Event().wait()
