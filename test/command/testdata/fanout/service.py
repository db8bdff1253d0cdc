"""An order service. A new order goes to NATS, a webhook and a mailbox, and a payment to the first two. It needs the tutorial's folder vendor."""
import json
import os
import threading
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import relay
from vendor import pg

OPERATIONS = {
    "/orders": ("INSERT INTO orders (reference) VALUES (%s) RETURNING id", "OrderPlaced", ["stream", "hook", "mail"]),
    "/pay": ("UPDATE orders SET status = 'paid' WHERE reference = %s AND status = 'placed' RETURNING id", "OrderPaid", ["stream", "hook"]),
}


def change(path: str, reference: str) -> bool:
    statement, event_type, destinations = OPERATIONS[path]
    with closing(pg.Connection(relay.DATABASE_URL)) as db:
        db.run("BEGIN")
        if not db.run(statement, reference):
            return False
        for row in [" ".join(destinations)] if relay.HAS_ONE_ROW else destinations:
            db.run("INSERT INTO outbox (destinations, payload) VALUES (%s, %s)", row, json.dumps({"type": event_type, "order": reference}))
        db.run("COMMIT")
        return True


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        order = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        try:
            self.send_response(200 if change(self.path, order["reference"]) else 409)
        except (OSError, pg.Refused):
            self.send_response(503)
        self.send_header("Content-Length", "0")
        self.end_headers()


if __name__ == "__main__":
    threading.Thread(target=relay.run, daemon=True).start()
    ThreadingHTTPServer(("127.0.0.1", int(os.environ.get("PORT", "8080"))), Handler).serve_forever()
