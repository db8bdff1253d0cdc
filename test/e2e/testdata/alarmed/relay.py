"""A relay that claims its rows, and serves a health check and metrics. A row gets the status ON_FAILURE after a failed publish."""
import http.server
import os
import socketserver
import threading
import time

import nats
import pg

ON_FAILURE = os.environ.get("ON_FAILURE", "failed")
loop = {"age": 0, "failures": 0, "success": time.time()}


def read_backlog(db: pg.Connection) -> tuple[int, float]:
    [(count, age)] = db.run("SELECT count(*), coalesce(extract(epoch FROM now() - min(created_at)), 0) FROM outbox WHERE status <> 'sent'")
    return int(count), float(age)


class Monitoring(http.server.BaseHTTPRequestHandler):
    db = pg.Connection(os.environ["OUTBOXTEST_POSTGRES_URL"])

    def do_GET(self) -> None:
        count, age = read_backlog(self.db)
        self.send_response({"/health": 503 if age > 20 else 200, "/alive": 200, "/metrics": 200}.get(self.path, 404))
        self.end_headers()
        self.wfile.write(f"""# TYPE outbox_age_seconds gauge
outbox_age_seconds{{by="scrape"}} {age}
outbox_age_seconds{{by="loop"}} {loop["age"]}
outbox_pending {count}
outbox_failures_total {loop["failures"]}
outbox_last_success_seconds {loop["success"]}
""".encode())

    def log_message(self, *_: object) -> None:
        pass


def publish(event_id: str, payload: str) -> bool:
    try:
        broker = nats.Client(os.environ["OUTBOXTEST_BROKER_URL"])
        broker.publish(os.environ["OUTBOXTEST_TOPIC"], payload.encode(), {"Event-Id": event_id})
        broker.close()
    except OSError:
        return False
    return True


def poll(db: pg.Connection) -> None:
    for event_id, payload in db.run("UPDATE outbox SET status = 'claimed', updated_at = now() WHERE status NOT IN ('sent', 'dead') RETURNING id, payload"):
        is_sent = publish(event_id, payload)
        db.run("UPDATE outbox SET status = %s, updated_at = now() WHERE id = %s", "sent" if is_sent else ON_FAILURE, event_id)
        if not is_sent:
            loop["failures"] += 1
            return
    loop["age"], loop["success"] = read_backlog(db)[1], time.time()


def run() -> None:
    socketserver.TCPServer.allow_reuse_address = True
    server = socketserver.TCPServer(("127.0.0.1", int(os.environ["PORT"])), Monitoring)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    db = pg.Connection(os.environ["OUTBOXTEST_POSTGRES_URL"])
    if os.environ.get("NO_TIMEOUT"):
        db.socket.settimeout(None)
    while True:
        poll(db)
        time.sleep(1)


run()
