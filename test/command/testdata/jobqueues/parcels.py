"""An app with an outbox. Its argument names the module whose queue gets the jobs. Without one, another process is the relay."""
import importlib
import json
import os
import sys
import threading
import time
import traceback
from wsgiref.simple_server import make_server

import psycopg

# A file chooses the broken twin, so that both run with the manifest that init has written.
IS_BROKEN = os.path.exists("broken")


def transaction():
    return psycopg.connect("postgres://post:post@localhost/post")


def print_label(parcel_id):
    with transaction() as db:
        db.execute("INSERT INTO labels VALUES (%s) ON CONFLICT DO NOTHING", [parcel_id])


def book(environ, respond):
    if environ["REQUEST_METHOD"] != "POST":
        respond("404 Not Found", [])
        return []
    booking = json.loads(environ["wsgi.input"].read(int(environ["CONTENT_LENGTH"])))
    with transaction() as db:
        parcel = db.execute("INSERT INTO parcels (reference) VALUES (%(reference)s) RETURNING id", booking).fetchone()
        db.execute("INSERT INTO outbox (parcel_id) VALUES (%s)", parcel)
    respond("201 Created", [])
    return []


def relay(enqueue):
    while True:
        try:
            with transaction() as db:
                while True:
                    for (parcel_id,) in db.execute("DELETE FROM outbox RETURNING parcel_id::text"):
                        enqueue(parcel_id)
                    db.commit()
                    time.sleep(0.3)
        except Exception:
            traceback.print_exc()
            time.sleep(1)


if __name__ == "__main__":
    for name in sys.argv[1:]:
        threading.Thread(target=relay, args=[importlib.import_module(name).enqueue], daemon=True).start()
    make_server("127.0.0.1", 8080, book).serve_forever()
