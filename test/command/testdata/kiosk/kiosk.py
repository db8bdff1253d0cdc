"""A correct service with many operations: a login, a status, child rows, a version, a soft delete and background writes.

It needs pg.py and nats.py from the example shop. These variables choose its traits:
ONE_TYPE: all events have the same type. TOPIC_PER_TYPE: each type has a subject. CHECK_VERSION: a change needs the order's version.
A file named late-label adds a bug: the event of a label has a transaction of its own.
"""
import json
import os
import re
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import nats
import pg

DATABASE, BROKER = os.environ["OUTBOXTEST_POSTGRES_URL"], os.environ["OUTBOXTEST_BROKER_URL"]
SCHEMA = """
CREATE TABLE IF NOT EXISTS users (id bigserial PRIMARY KEY, name text UNIQUE, token uuid DEFAULT gen_random_uuid());
CREATE TABLE IF NOT EXISTS carts (id bigserial PRIMARY KEY);
CREATE TABLE IF NOT EXISTS orders (id bigserial PRIMARY KEY, ref text UNIQUE, title text, status text NOT NULL DEFAULT 'new',
  version integer NOT NULL DEFAULT 0, likes integer NOT NULL DEFAULT 0, updated_at timestamptz, archived_at timestamptz);
CREATE TABLE IF NOT EXISTS items (id bigserial PRIMARY KEY, order_id bigint NOT NULL REFERENCES orders ON DELETE CASCADE, sku text);
CREATE TABLE IF NOT EXISTS payments (id bigserial PRIMARY KEY, order_id bigint NOT NULL, receipt text UNIQUE);
CREATE TABLE IF NOT EXISTS outbox (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), at timestamptz DEFAULT clock_timestamp(), payload jsonb, sent boolean DEFAULT false);
CREATE TABLE IF NOT EXISTS heartbeats (id integer PRIMARY KEY, at timestamptz);
"""
ROUTES = {"/login": ["post"], "/orders": ["get", "post"], "/orders/import": ["post"], "/orders/{id}": ["patch", "delete"],
          "/orders/{id}/pay": ["post"], "/orders/{id}/cancel": ["post"], "/orders/{id}/refund": ["post"], "/orders/{id}/items": ["post"]}


class Refusal(Exception):
    pass


def announce(db, order, kind):
    version, status = db.run("UPDATE orders SET version = version + 1, updated_at = CASE WHEN version > 0 THEN now() END WHERE id = %s RETURNING version, status", order)[0]
    event = {"type": "OrderChanged" if os.environ.get("ONE_TYPE") else kind, "order": order, "version": int(version), "status": status}
    db.run("INSERT INTO outbox (payload) VALUES (%s)", json.dumps(event))
    return {"id": order, "version": int(version)}


def move(db, order, before, after):
    if not db.run("UPDATE orders SET status = %s WHERE id = %s AND status = %s RETURNING id", after, order, before):
        raise Refusal(409)
    return announce(db, order, "Order" + after.title())


def change(db, order, action, body):
    if action == "POST /pay":
        db.run("INSERT INTO payments (order_id, receipt) VALUES (%s, %s)", order, body.get("receipt"))
        return move(db, order, "new", "paid")
    if action in ("POST /cancel", "POST /abandon"):
        return move(db, order, "new", "cancelled")
    if action == "POST /refund":
        return move(db, order, "paid", "refunded")
    if action == "POST /ship":
        if not db.run("SELECT 1 FROM items WHERE order_id = %s", order):
            raise Refusal(409)
        return move(db, order, "paid", "shipped")
    if action == "POST /items":
        item = db.run("INSERT INTO items (order_id, sku) VALUES (%s, %s) RETURNING id", order, body["sku"])[0][0]
        return announce(db, order, "ItemAdded") | {"id": int(item)}
    if action.startswith("DELETE /items/"):
        if not db.run("DELETE FROM items WHERE order_id = %s AND id = %s RETURNING id", order, int(action.split("/")[2])):
            raise Refusal(404)
        return announce(db, order, "ItemRemoved")
    if action == "POST /like":
        db.run("UPDATE orders SET likes = likes + 1 WHERE id = %s", order)
        return {}
    if action == "POST /remind":
        db.run("INSERT INTO outbox (payload) VALUES (%s)", json.dumps({"type": "Reminded", "order": order}))
        return {}
    if action == "POST /label":
        db.run("UPDATE orders SET title = 'fragile' WHERE id = %s", order)
        if os.path.exists("late-label"):
            db.run("COMMIT")
            db.run("BEGIN")
        db.run("INSERT INTO outbox (payload) VALUES (%s)", json.dumps({"type": "Labelled", "text": "fragile"}))
        return {}
    if action == "POST /archive":
        db.run("UPDATE orders SET archived_at = now() WHERE id = %s", order)
        return announce(db, order, "OrderArchived")
    if action == "PATCH ":
        db.run("UPDATE orders SET title = %s WHERE id = %s", body["title"], order)
        return announce(db, order, "OrderRenamed")
    if action == "DELETE ":
        announce(db, order, "OrderClosed")
        answer = announce(db, order, "OrderDeleted")
        db.run("DELETE FROM orders WHERE id = %s", order)
        return answer
    raise Refusal(404)


def handle(db, method, path, body, token):
    if path == "/register":
        return {"id": int(db.run("INSERT INTO users (name) VALUES (%s) RETURNING id", body["name"])[0][0])}
    if path == "/login":
        db.run("INSERT INTO users (name) VALUES (%s) ON CONFLICT DO NOTHING", body["name"])
        return {"token": db.run("SELECT token FROM users WHERE name = %s", body["name"])[0][0]}
    if not db.run("SELECT 1 FROM users WHERE 'Bearer ' || token = %s", token):
        raise Refusal(401)
    if path == "/guests":
        guest = int(db.run("INSERT INTO users (name) VALUES (%s) RETURNING id", body["name"])[0][0])
        db.run("INSERT INTO outbox (payload) VALUES (%s)", json.dumps({"type": "GuestAdded", "guest": guest}))
        return {}
    if path == "/carts":
        return {"id": int(db.run("INSERT INTO carts DEFAULT VALUES RETURNING id")[0][0])}
    if path in ("/orders", "/orders/import"):
        if "cart" in body and not db.run("DELETE FROM carts WHERE id = %s RETURNING id", body["cart"]):
            raise Refusal(409)
        order = int(db.run("INSERT INTO orders (ref, title) VALUES (%s, %s) RETURNING id", body.get("ref"), body.get("title"))[0][0])
        return announce(db, order, "OrderPlaced" if path == "/orders" else "OrderImported")
    name, action = re.fullmatch(r"(?:/orders/([^/]+))?(.*)", path).groups()
    rows = db.run("SELECT id, version FROM orders WHERE %s IN (id::text, ref) FOR UPDATE", name)
    if not rows:
        raise Refusal(404)
    if os.environ.get("CHECK_VERSION") and body.get("version") != int(rows[0][1]):
        raise Refusal(412)
    return change(db, int(rows[0][0]), method + " " + action, body)


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path != "/openapi.json":
            return self.answer(404, {})
        self.answer(200, {"openapi": "3.1.0", "paths": {path: {method: {} for method in methods} for path, methods in ROUTES.items()}})

    def do_POST(self):
        body, db = json.loads(self.rfile.read(int(self.headers["Content-Length"] or 0)) or "{}"), None
        try:
            db = pg.Connection(DATABASE)
            db.run("BEGIN")
            answer = handle(db, self.command, self.path, body, self.headers["Authorization"])
            db.run("COMMIT")
            self.answer(200, answer)
        except Refusal as refusal:
            self.answer(refusal.args[0], {"error": "not now"})
        except (OSError, pg.Refused) as error:
            self.answer(409 if "23505" in str(error) else 503, {"error": str(error)})
        finally:
            if db:
                db.close()

    do_PATCH = do_DELETE = do_POST

    def answer(self, status, body):
        text = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def log_message(self, *_):
        pass


def relay():
    while True:
        try:
            db, broker, beat = pg.Connection(DATABASE), nats.Client(BROKER), 0
            while True:
                for event_id, payload in db.run("SELECT id, payload FROM outbox WHERE NOT sent ORDER BY at"):
                    subject = "kiosk." + json.loads(payload)["type"] if os.environ.get("TOPIC_PER_TYPE") else os.environ["OUTBOXTEST_TOPIC"]
                    broker.publish(subject, payload.encode(), headers={"Event-Id": event_id})
                    db.run("UPDATE outbox SET sent = true WHERE id = %s", event_id)
                if time.monotonic() > beat:
                    db.run("INSERT INTO heartbeats VALUES (1, now()) ON CONFLICT (id) DO UPDATE SET at = now()")
                    beat = time.monotonic() + 1.5
                time.sleep(0.1)
        except (OSError, pg.Refused):
            time.sleep(0.2)


if __name__ == "__main__":
    pg.Connection(DATABASE).run(SCHEMA)
    threading.Thread(target=relay, daemon=True).start()
    ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
