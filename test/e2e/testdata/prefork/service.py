"""A master that replaces its worker when a file shows no heartbeat, and a worker whose logins last a minute."""
import json
import os
import signal
import sys
import tempfile
import threading
import time
import urllib.request
from http.server import BaseHTTPRequestHandler, HTTPServer

import pg

HEARTBEAT_TIMEOUT, LOGIN_SECONDS = 30, 60
DATABASE = os.environ["OUTBOXTEST_POSTGRES_URL"]


class Shop(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        if self.path == "/login":
            self.send_response(200)
            self.send_header("Token", str(time.time() + LOGIN_SECONDS))
        elif float(self.headers["Authorization"]) < time.time():
            self.send_response(401)
        else:
            pg.Connection(DATABASE).run(
                "WITH o AS (INSERT INTO orders VALUES (%s) RETURNING ref) INSERT INTO outbox SELECT gen_random_uuid(), ref FROM o",
                self.path.removeprefix("/orders/"))
            self.send_response(201)
        self.end_headers()


def relay() -> None:
    db = pg.Connection(DATABASE)
    while True:
        try:
            for event_id, order in db.run("SELECT id, payload FROM outbox WHERE sent_at IS NULL"):
                urllib.request.urlopen(os.environ["OUTBOXTEST_BROKER_URL"], json.dumps({"id": event_id, "order": order}).encode()).close()
                db.run("UPDATE outbox SET sent_at = now() WHERE id = %s", event_id)
        except OSError:
            if os.environ.get("ON_ERROR") == "end":
                return
        time.sleep(0.5)


def work(server: HTTPServer, heartbeat: int) -> None:
    threading.Thread(target=relay, daemon=True).start()
    server.timeout = HEARTBEAT_TIMEOUT / 2
    while True:
        os.utime(heartbeat)
        server.handle_request()


def supervise() -> None:
    server = HTTPServer(("127.0.0.1", int(sys.argv[1])), Shop)
    while True:
        with tempfile.TemporaryFile() as heartbeat:
            if not (worker := os.fork()):
                work(server, heartbeat.fileno())
            while time.time() - os.fstat(heartbeat.fileno()).st_ctime < HEARTBEAT_TIMEOUT:
                time.sleep(1)
        os.kill(worker, signal.SIGKILL)
        os.wait()


supervise()
