"""An order service: POST /orders, and an outbox that a thread publishes."""
import json
import os
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import relay
from vendor import pg


def place(order):
    db = pg.Connection(os.environ["DATABASE_URL"])
    try:
        db.run("BEGIN")
        rows = db.run("INSERT INTO orders (reference, customer, quantity) VALUES (%s, %s, %s) RETURNING id",
                      order["reference"], order["customer"], int(order["quantity"]))
        payload = {"type": "OrderPlaced", "order": order["reference"], "quantity": order["quantity"]}
        db.run("INSERT INTO outbox (payload) VALUES (%s)", json.dumps(payload))
        db.run("COMMIT")
        return rows[0][0]
    finally:
        db.close()


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.answer(200 if self.path == "/healthz" else 404, {})

    def do_POST(self):
        if self.path != "/orders":
            return self.answer(404, {"error": "no such page"})
        order = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        try:
            self.answer(201, {"id": place(order)})
        except (OSError, pg.Refused) as error:
            self.answer(503, {"error": str(error)})

    def answer(self, status, body):
        text = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def log_message(self, *_):
        pass


if __name__ == "__main__":
    threading.Thread(target=relay.run, daemon=True).start()
    ThreadingHTTPServer(("127.0.0.1", int(os.environ.get("PORT", "8080"))), Handler).serve_forever()
