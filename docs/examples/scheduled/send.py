"""Sends one batch of the outbox, and exits. The variable BUG chooses a mistake that docs/guides/scheduled.md describes."""
import os
from contextlib import closing

import nats
import pg

BUG = os.environ.get("BUG")

UNCLAIMED = "(claimed_at IS NULL OR claimed_at < now() - interval '5 minutes')"
DUE = {"claim-for-ever": "claimed_at IS NULL", "three-attempts": f"{UNCLAIMED} AND attempts < 3"}.get(BUG, UNCLAIMED)
BATCH = f"FROM outbox WHERE sent_at IS NULL AND {DUE} ORDER BY seq LIMIT 2"
CLAIM = f"UPDATE outbox SET claimed_at = now() WHERE id IN (SELECT id {BATCH} FOR UPDATE SKIP LOCKED) RETURNING id, payload"


def publish(event_id: str, payload: str) -> None:
    with closing(nats.Client(os.environ["NATS_URL"])) as broker:
        broker.publish(os.environ.get("ORDERS_SUBJECT", "orders.placed"), payload.encode(), headers={"Event-Id": event_id})


def send_batch() -> bool:
    """Returns whether all events of the batch went out."""
    has_succeeded = True
    with closing(pg.Connection(os.environ["DATABASE_URL"])) as db:
        for event_id, payload in db.run(f"SELECT id, payload {BATCH}" if BUG == "no-claim" else CLAIM):
            try:
                publish(event_id, payload)
            except OSError:
                has_succeeded = False
                db.run("UPDATE outbox SET claimed_at = NULL, attempts = attempts + 1 WHERE id = %s", event_id)
            else:
                db.run("UPDATE outbox SET sent_at = now() WHERE id = %s", event_id)
    return has_succeeded


if __name__ == "__main__":
    raise SystemExit(0 if send_batch() else "an event could not be published")
