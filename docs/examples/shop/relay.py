"""Publishes the rows of the outbox. The tutorial finds and fixes a bug in this file."""
import os
import sys
import time

from vendor import nats, pg


def one_round(db, broker, subject):
    db.run("BEGIN")
    rows = db.run("SELECT id, payload FROM outbox WHERE sent_at IS NULL ORDER BY seq LIMIT 20 FOR UPDATE SKIP LOCKED")
    for event_id, payload in rows:
        db.run("UPDATE outbox SET sent_at = now() WHERE id = %s", event_id)
    db.run("COMMIT")
    for event_id, payload in rows:
        broker.publish(subject, payload.encode(), headers={"Event-Id": event_id})
    return len(rows)


def run():
    while True:
        db = broker = None
        try:
            db = pg.Connection(os.environ["DATABASE_URL"])
            broker = nats.Client(os.environ["NATS_URL"])
            while True:
                if not one_round(db, broker, os.environ.get("ORDERS_SUBJECT", "orders.placed")):
                    time.sleep(0.1)
        except (OSError, pg.Refused) as error:
            print("relay:", error, file=sys.stderr, flush=True)
            time.sleep(0.2)
        finally:
            for connection in (db, broker):
                if connection:
                    connection.close()
