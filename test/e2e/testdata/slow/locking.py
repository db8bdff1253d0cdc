"""A relay that publishes under a lock, which expires in JetStream's key-value store after TTL seconds. MARK=first is a bug."""
import json
import os
import time

import nats
import pg

BUCKET = {"name": "KV_locks", "subjects": ["$KV.locks.>"], "max_msgs_per_subject": 1, "max_age": int(os.environ["TTL"]) * 10**9}
MARK = "UPDATE outbox SET sent_at = now() WHERE id = %s"


def try_lock(broker: nats.Client, key: str) -> bool:
    try:
        broker.publish("$KV.locks." + key, b"taken", {"Nats-Expected-Last-Subject-Sequence": "0"})
    except ConnectionError as error:
        if "wrong last sequence" not in str(error):
            raise
        return False
    return True


def run() -> None:
    db = pg.Connection(os.environ["OUTBOXTEST_POSTGRES_URL"])
    broker = nats.Client(os.environ["OUTBOXTEST_BROKER_URL"])
    broker.publish("$JS.API.STREAM.CREATE.KV_locks", json.dumps(BUCKET).encode(), {})
    while True:
        for event_id, payload in db.run("SELECT id, payload FROM outbox WHERE sent_at IS NULL"):
            if try_lock(broker, event_id):
                if os.environ.get("MARK") == "first":
                    db.run(MARK, event_id)
                broker.publish(os.environ["OUTBOXTEST_TOPIC"], payload.encode(), {"Event-Id": event_id})
                db.run(MARK, event_id)
        time.sleep(1)


run()
