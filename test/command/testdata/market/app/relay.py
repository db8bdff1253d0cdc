"""Publishes the outbox so rarely that a run needs the clock that skips. It must see the file that the API has written."""
import json
import os
import pathlib
import time

import nats
import pg


def publish_pending(db: pg.Connection, broker: nats.Client) -> None:
    for row_id, body in db.run("SELECT id, body FROM outbox WHERE NOT sent ORDER BY id"):
        assert pathlib.Path("/uploads/last-order").exists()
        if os.environ["MARKS_FIRST"]:
            db.run("UPDATE outbox SET sent = true WHERE id = %s", int(row_id))
        broker.publish("market.ordered", body.encode(), headers={"Event-Id": row_id})
        if not os.environ["MARKS_FIRST"]:
            db.run("UPDATE outbox SET sent = true WHERE id = %s", int(row_id))


while True:
    try:
        db, broker = pg.Connection(os.environ["DATABASE_URL"]), nats.Client(os.environ["NATS_URL"])
        broker.publish("$JS.API.STREAM.CREATE.MARKET", json.dumps({"name": "MARKET", "subjects": ["market.>"]}).encode(), headers={})
        while True:
            publish_pending(db, broker)
            time.sleep(20)
    except (OSError, pg.Refused):
        time.sleep(1)
