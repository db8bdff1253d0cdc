"""A service whose orders can be stopped only until they are packed, and its worker. It needs depot.py beside it.

These arguments change it. work: it is the worker. web, relay: it is only that part. newest-first, deletes-first: bugs of the relay.
splits: a change commits before its outbox row. relay-packs: the relay packs the order when its event is out.
slow: the worker acknowledges first, and a refund takes three seconds.
"""
import json
import os
import sys
import threading
import time
from http.server import ThreadingHTTPServer

import depot
import nats
import pg

PACK = "UPDATE orders SET status = 'packed' WHERE ref = %s AND status = 'new' RETURNING ref"


class Handler(depot.Handler):
    def do_POST(self):
        ref, db = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["ref"], pg.Connection(depot.DATABASE)
        db.run("BEGIN")
        if self.path == "/orders":
            rows = db.run("INSERT INTO orders (ref) VALUES (%s) ON CONFLICT DO NOTHING RETURNING 'Ordered'", ref)
        else:
            rows = db.run("UPDATE orders SET status = 'stopped' WHERE ref = %s AND status = 'new' RETURNING 'Stopped'", ref)
            if "splits" in sys.argv:
                db.run("COMMIT")
                db.run("BEGIN")
        for kind, in rows:
            db.run("INSERT INTO outbox (ref, type) VALUES (%s, %s)", ref, kind)
        db.run("COMMIT")
        db.close()
        self.send_response(200 if rows else 409)
        self.end_headers()


def relay():
    db, broker = pg.Connection(depot.DATABASE), nats.Client(depot.BROKER)
    while True:
        for event, ref, kind in db.run("SELECT id, ref, type FROM outbox ORDER BY n" + " DESC" * ("newest-first" in sys.argv)):
            if "deletes-first" in sys.argv:
                db.run("DELETE FROM outbox WHERE id = %s", event)
            broker.publish(os.environ["OUTBOXTEST_TOPIC"], json.dumps({"event": event, "ref": ref, "type": kind}).encode(), headers={})
            if "relay-packs" in sys.argv:
                db.run(PACK, ref)
            db.run("DELETE FROM outbox WHERE id = %s", event)
        time.sleep(0.1)


def handle(event):
    db = pg.Connection(depot.DATABASE)
    if event["type"] == "Ordered":
        db.run(f"WITH packed AS ({PACK}) INSERT INTO parcels (ref, event) SELECT ref, %s FROM packed", event["ref"], event["event"])
    else:
        time.sleep(3 if "slow" in sys.argv else 0)
        db.run("INSERT INTO refunds VALUES (%s, %s) ON CONFLICT DO NOTHING", event["ref"], event["event"])
    db.close()


def work():
    broker, stream = nats.Client(depot.BROKER), os.environ["OUTBOXTEST_STREAM"]
    depot.ask(broker, f"CREATE.{stream}.packer", {"stream_name": stream, "config": {"durable_name": "packer", "ack_policy": "explicit"}})
    while True:
        acknowledgement, body = depot.ask(broker, f"MSG.NEXT.{stream}.packer", {"batch": 1, "expires": 10**9})
        if not body:
            continue
        if "slow" in sys.argv:
            threading.Thread(target=handle, args=[json.loads(body)]).start()
        else:
            handle(json.loads(body))
        broker.socket.sendall(f"PUB {acknowledgement} 4\r\n+ACK\r\n".encode())


if "work" in sys.argv:
    work()
if "relay" in sys.argv:
    relay()
threading.excepthook = lambda _: os._exit(1)
if "web" not in sys.argv:
    threading.Thread(target=relay, daemon=True).start()
ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
