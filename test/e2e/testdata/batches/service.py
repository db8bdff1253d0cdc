"""service.py relay|worker: the worker applies a batch in one transaction. TRIES and REMEMBERS=batches each plant a bug.

With TAKES_BACK it applies and acknowledges one message at a time. The value "one" plants a bug.
"""
import contextlib
import json
import os
import sys
import time

from brokers import GROUP, TOPIC, Redis
from vendor import pg

BATCH_SIZE, READ_MILLISECONDS, LINGER_MILLISECONDS = 3, 20_000, 1000
redis = Redis(os.environ["BROKER_URL"])


def relay() -> None:
    db = pg.Connection(os.environ["DATABASE_URL"])
    while True:
        for seq, order in db.run("SELECT seq, ref FROM outbox ORDER BY seq"):
            redis.send(json.dumps({"id": f"event-{seq}", "order": order}))
            db.run("DELETE FROM outbox WHERE seq = %s", seq)
        time.sleep(0.5)


def read(after: str, milliseconds: int) -> dict[str, str]:
    found = redis.call("XREADGROUP", "GROUP", GROUP, "worker", "BLOCK", milliseconds, "STREAMS", TOPIC, after)
    return {receipt: json.loads(fields[1])["order"] for receipt, fields in found[0][1]} if found else {}


def store(orders: list[str]) -> None:
    db = pg.Connection(os.environ["DATABASE_URL"])
    db.run("BEGIN")
    for group in [orders] if os.environ.get("REMEMBERS") == "batches" else [[order] for order in orders]:
        if db.run("INSERT INTO seen VALUES (%s) ON CONFLICT DO NOTHING RETURNING key", ",".join(group)):
            for order in group:
                db.run("INSERT INTO invoices (ref) VALUES (%s)", order)
    db.run("COMMIT")


def worker() -> None:
    redis.subscribe(0)
    batch = read("0", READ_MILLISECONDS)
    while True:
        while not batch:
            batch = read(">", READ_MILLISECONDS)
        while len(batch) < BATCH_SIZE and (more := read(">", LINGER_MILLISECONDS)):
            batch |= more
        for attempt in range(int(os.environ.get("TRIES", sys.maxsize))):
            with contextlib.suppress(OSError, pg.Refused):
                store(list(batch.values()))
                break
            time.sleep(min(2**attempt, 600))
        redis.call("XACK", TOPIC, GROUP, *batch)
        batch = {}


def reader() -> None:
    redis.subscribe(0)
    held = read("0", READ_MILLISECONDS)
    if os.environ["TAKES_BACK"] == "one":
        for receipt in list(held)[1:]:
            redis.call("XACK", TOPIC, GROUP, receipt)
            del held[receipt]
    while True:
        for receipt, order in held.items():
            store([order])
            redis.call("XACK", TOPIC, GROUP, receipt)
        held = read(">", READ_MILLISECONDS)


{"relay": relay, "worker": reader if "TAKES_BACK" in os.environ else worker}[sys.argv[1]]()
