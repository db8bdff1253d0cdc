"""A relay that claims each row for five minutes, and gives a row up if its publish times out."""
import os
import time

import nats
import pg

LINGER_SECONDS = float(os.environ["LINGER"])  # as a client does that collects a batch, or waits before it reconnects
TIMEOUT_SECONDS = 20
CLAIM = """UPDATE outbox SET claimed_at = now()
    WHERE sent_at IS NULL AND (claimed_at IS NULL OR claimed_at < now() - interval '5 minutes') RETURNING id, payload"""


def run() -> None:
    db = pg.Connection(os.environ["OUTBOXTEST_POSTGRES_URL"])
    while True:
        for event_id, payload in db.run(CLAIM):
            deadline = time.monotonic() + TIMEOUT_SECONDS
            time.sleep(LINGER_SECONDS)
            if time.monotonic() < deadline:
                broker = nats.Client(os.environ["OUTBOXTEST_BROKER_URL"])
                broker.publish(os.environ["OUTBOXTEST_TOPIC"], payload.encode(), {"Event-Id": event_id})
                broker.close()
            db.run("UPDATE outbox SET sent_at = now() WHERE id = %s", event_id)
        time.sleep(1)


run()
