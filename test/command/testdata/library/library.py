"""A library whose only tests call its functions. It needs pg.py from the example shop.

$BUG is marks-first for a relay that loses events, and apart for a loan that commits before its event.
"""
import json
import os
import socket
import sys
import time
import urllib.request
from http.server import BaseHTTPRequestHandler, HTTPServer

import pg

BUG = os.environ.get("BUG")


def connect(name: str = "library", port: int = 5432) -> pg.Connection:
    return pg.Connection(f"postgres://clerk:own@localhost:{port}/{name}")


def announce(db: pg.Connection, kind: str, payload: dict[str, int]) -> None:
    db.run("INSERT INTO outbox (type, payload) VALUES (%s, %s)", kind, json.dumps(payload))


def lend(db: pg.Connection, reader: int, barcode: str) -> int:
    db.run("BEGIN")
    loan = int(db.run("INSERT INTO loans (reader_id, barcode) VALUES (%s, %s) RETURNING id", reader, barcode)[0][0])
    if BUG == "apart":
        db.run("COMMIT; BEGIN")
    announce(db, "loan.made", {"id": loan, "reader_id": reader, "copies": 1})
    db.run("COMMIT")
    return loan


def take_back(db: pg.Connection, loan: int) -> None:
    db.run("BEGIN")
    db.run("UPDATE loans SET status = 'back' WHERE id = %s", loan)
    announce(db, "loan.ended", {"loan_id": loan})
    db.run("COMMIT")


def enrol(db: pg.Connection, email: str) -> None:
    db.run("BEGIN")
    reader = db.run("INSERT INTO readers (email) VALUES (%s) RETURNING id", email)[0][0]
    body = f'{{"type": "reader.joined", "reader_id": {reader}}}'
    with socket.create_connection(("localhost", 6379)) as redis:
        redis.sendall(f"*3\r\n$5\r\nLPUSH\r\n$4\r\njobs\r\n${len(body)}\r\n{body}\r\n".encode())
        assert redis.recv(16) == b":1\r\n"
    db.run("COMMIT")  # of the reader


def send_one(db: pg.Connection) -> bool:
    """The join finds a row only if its event has the id of a stored loan, whose reader is stored too."""
    db.run("BEGIN")
    rows = db.run("""SELECT o.id, type, l.id, email FROM outbox o JOIN loans l ON l.id = coalesce(payload->>'loan_id', payload->>'id')::int
        JOIN readers r ON r.id = l.reader_id WHERE sent_at IS NULL AND due_at <= now() AND coalesce(payload->>'copies', '1') = '1'
        ORDER BY position LIMIT 1 FOR UPDATE OF o SKIP LOCKED""")
    for event, kind, loan, email in rows:
        db.run("UPDATE outbox SET sent_at = now() WHERE id = %s", event)
        if BUG == "marks-first":
            db.run("COMMIT; BEGIN")
        body = json.dumps({"id": event, "type": kind, "loan_id": int(loan), "email": email}).encode()
        urllib.request.urlopen(urllib.request.Request("http://desk.internal:9000/events", body, {"Content-Type": "application/json"}), timeout=5).close()
    db.run("COMMIT")
    return bool(rows)


def relay() -> None:
    """It ends if it lacks its tables."""
    while True:
        try:
            db = connect()
            while True:
                if not send_one(db):
                    time.sleep(0.2)
        except OSError:
            db = None
            time.sleep(0.2)


class Desk(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        db = connect()
        reader = db.run("SELECT id FROM readers")
        if reader:
            lend(db, int(reader[0][0]), "B-2001")
        db.close()
        self.send_response(201 if reader else 404)
        self.end_headers()


if __name__ == "__main__":
    relay() if "relay" in sys.argv else HTTPServer(("127.0.0.1", 8080), Desk).serve_forever()
