"""outbox.py app|relay|consumer: the real counterpart of the simulator's model. OUTBOX holds the drawn settings."""
import contextlib
import itertools
import json
import os
import sys
import threading
import time
from typing import Any, Callable, Iterator, NamedTuple

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../docs/examples/shop"))

import brokers
from vendor import pg

OUTBOX = json.loads(os.environ["OUTBOX"])
BUG, LEASE = OUTBOX["Bug"], OUTBOX["Lease"]
POLL, MAX_BACKOFF, LEASE_TIME, RENEWAL, REDELIVERY = (OUTBOX[key] / 1e9 for key in ("Poll", "MaxBackoff", "LeaseTime", "Renewal", "Redelivery"))
HEARTBEAT, CACHE_TIME = (OUTBOX["Background"][key] / 1e9 for key in ("Heartbeat", "CacheTime"))
FAILURES = (OSError, pg.Refused)
# A heartbeat stores the present, and any other lease its end.
AHEAD, TOLERATED_AGE = (0, LEASE_TIME) if LEASE == "heartbeat" else (LEASE_TIME, 0)
CLAIM, HAS_ENDED = f"claimed_until = now() + interval '{AHEAD} s'", f"claimed_until <= now() - interval '{TOLERATED_AGE} s'"


class Link:
    """A connection that opens when it is used, and again after an error."""

    def __init__(self, connect: Callable[[], Any]) -> None:
        self.connect, self.connection = connect, None

    @contextlib.contextmanager
    def use(self) -> Iterator[Any]:
        try:
            self.connection = self.connection or self.connect()
            yield self.connection
        except FAILURES:
            self.connection = None
            raise


class Database(Link):
    def __init__(self) -> None:
        super().__init__(lambda: pg.Connection(os.environ["DATABASE_URL"]))

    def run(self, statement: str, *values: object) -> list[list[str]]:
        with self.use() as db:
            return db.run(statement, *values)


def connect_to_broker() -> Any:
    return {"redis": brokers.Redis, "nats": brokers.JetStream}[OUTBOX["Broker"]](os.environ["BROKER_URL"])


def place(order: str, cache: brokers.Redis) -> None:
    db = Database()
    for tables in [["orders"], ["outbox"]] if BUG == "outbox-row-apart" else [["orders", "outbox"]]:
        db.run("BEGIN")
        for table in tables:
            db.run(f"INSERT INTO {table} (ref) VALUES (%s)", order)
        db.run("COMMIT")
    if BUG == "job-after-commit":
        cache.call("SADD", "jobs", order)


def run_app() -> None:
    cache = brokers.Redis(os.environ["CACHE_URL"])
    for request in map(json.loads, sys.stdin):
        try:
            place(request["order"], cache)
            print(json.dumps({"id": request["id"], "ok": True}), flush=True)
        except FAILURES as error:
            print(json.dumps({"id": request["id"], "ok": False, "error": repr(error)}), flush=True)


class Row(NamedTuple):
    seq: int
    order: str
    is_sent: bool


class Relay:
    def __init__(self) -> None:
        self.db, self.broker, self.cache = Database(), Link(connect_to_broker), brokers.Redis(os.environ["CACHE_URL"])
        self.free_claims_at = time.monotonic() + LEASE_TIME

    def round(self) -> None:
        if LEASE == "memory" and BUG != "lease-never-ends" and time.monotonic() >= self.free_claims_at:
            self.db.run("UPDATE outbox SET claimed = false WHERE claimed AND NOT sent")
            self.free_claims_at = time.monotonic() + LEASE_TIME
        batch = sorted(Row(int(seq), order, sent == "t") for seq, order, sent in self.take_batch())
        for i, row in enumerate(batch):
            stopped = threading.Event()
            try:
                if self.lock(row):
                    if RENEWAL:
                        threading.Thread(target=renew, args=[row, stopped], daemon=True).start()
                    for step in (self.mark, self.publish) if BUG == "marks-before-publish" else (self.publish, self.mark):
                        step(row)
            except FAILURES:
                if BUG != "renews-for-ever":
                    stopped.set()
                    self.release(batch[i:])
                raise
            stopped.set()

    def take_batch(self) -> list[list[str]]:
        due = f"NOT sent AND NOT claimed AND (claimed_until IS NULL OR {HAS_ENDED})"
        if BUG == "gives-up":
            due += f" AND attempts < {OUTBOX['Attempts']}"
        elif BUG == "resends-with-new-ids":
            due += " OR attempts > 0"
        elif BUG == "job-after-commit":
            if not (jobs := self.cache.call("SMEMBERS", "jobs")):
                return []
            due += f" AND ref IN ({', '.join(map(pg.quote, jobs))})"
        rows = f"FROM outbox WHERE {due} ORDER BY seq LIMIT {OUTBOX['Batch']}"
        if LEASE not in ("row", "heartbeat", "memory"):
            return self.db.run(f"SELECT seq, ref, sent {rows}")
        claim = "claimed = true" if LEASE == "memory" or BUG == "lease-never-ends" else CLAIM
        return self.db.run(f"UPDATE outbox SET {claim} WHERE seq IN (SELECT seq {rows}) RETURNING seq, ref, sent")

    def lock(self, row: Row) -> bool:
        if LEASE == "broker":
            with contextlib.suppress(*FAILURES), self.broker.use() as broker:
                return broker.lock(f"row-{row.seq}", 0 if BUG == "lease-never-ends" else LEASE_TIME)
            return False
        expiry = [] if BUG == "lease-never-ends" else ["EX", int(LEASE_TIME)]
        return LEASE != "redis" or bool(self.cache.call("SET", row.order, 1, "NX", *expiry))

    def publish(self, row: Row) -> None:
        event_id = f"event-of-{row.order}" + (f"-{os.urandom(8).hex()}" if row.is_sent else "")
        with self.broker.use() as broker:
            broker.send(json.dumps({"id": event_id, "order": row.order}))

    def mark(self, row: Row) -> None:
        self.db.run("UPDATE outbox SET sent = true WHERE seq = %s", row.seq)

    def release(self, rest: list[Row]) -> None:
        self.cache.call("DEL", rest[0].order)
        self.db.run("UPDATE outbox SET claimed = false, claimed_until = NULL, attempts = attempts + (seq = %s)::int WHERE seq = ANY(%s)",
                    rest[0].seq, {row.seq for row in rest})


def renew(row: Row, stopped: threading.Event) -> None:
    db, cache = Database(), brokers.Redis(os.environ["CACHE_URL"])
    while not stopped.wait(RENEWAL):
        with contextlib.suppress(*FAILURES):
            if LEASE == "redis":
                cache.call("EXPIRE", row.order, int(LEASE_TIME))
            elif LEASE in ("row", "heartbeat"):
                db.run(f"UPDATE outbox SET {CLAIM} WHERE seq = %s AND NOT sent AND NOT {HAS_ENDED}", row.seq)


def send_heartbeats() -> None:
    db = Database()
    while True:
        with contextlib.suppress(*FAILURES):
            db.run("UPDATE workers SET seen_at = now()")
        time.sleep(HEARTBEAT)


def run_relay() -> None:
    relay, pause = Relay(), POLL
    if HEARTBEAT:
        threading.Thread(target=send_heartbeats, daemon=True).start()
    if CACHE_TIME:
        relay.cache.call("SET", "cache", 1, "EX", int(CACHE_TIME))
    while True:
        try:
            relay.round()
            pause = POLL
        except FAILURES:
            pause = 1000 * 3600 if BUG == "loop-ends-on-error" else min(2 * pause, MAX_BACKOFF)
        time.sleep(pause)


class Consumer:
    def __init__(self) -> None:
        self.db, self.broker = Database(), Link(self.subscribe)
        self.reclaim_at = time.monotonic() + REDELIVERY

    @staticmethod
    def subscribe() -> Any:
        broker = connect_to_broker()
        broker.subscribe(REDELIVERY)
        return broker

    def round(self) -> None:
        with self.broker.use() as broker:
            delivery = None
            if BUG != "never-reclaims" and time.monotonic() >= self.reclaim_at and not (delivery := broker.reclaim()):
                self.reclaim_at = time.monotonic() + REDELIVERY
            delivery = delivery or broker.receive()
        if delivery:
            for step in (self.ack, self.apply) if BUG == "acks-before-effect" else (self.apply_with_retries, self.ack):
                step(delivery)

    def apply_with_retries(self, delivery: brokers.Delivery) -> None:
        for attempt in range(OUTBOX["Attempts"]) if BUG == "consumer-gives-up" else itertools.count():
            time.sleep(min(2 ** attempt // 2, OUTBOX["RetryPause"] / 1e9))
            with contextlib.suppress(*(FAILURES if OUTBOX["RetryPause"] else ())):
                return self.apply(delivery)

    def ack(self, delivery: brokers.Delivery) -> None:
        with self.broker.use() as broker:
            broker.ack(delivery)

    def apply(self, delivery: brokers.Delivery) -> None:
        event = json.loads(delivery.body)
        if BUG == "marks-before-call":
            if self.insert_row(event):
                call_hook(event)
            return
        if OUTBOX["Outputs"] != "row":
            call_hook(event)
        if OUTBOX["Outputs"] != "call":
            self.insert_row(event)

    def insert_row(self, event: dict[str, str]) -> bool:
        return bool(self.db.run("INSERT INTO effects (event_id, ref) SELECT %s, %s WHERE %s OR NOT EXISTS (SELECT FROM effects WHERE event_id = %s) RETURNING seq",
                                event["id"], event["order"], BUG == "no-deduplication", event["id"]))


def call_hook(event: dict[str, str]) -> None:
    from urllib import request  # it would slow down the start of every role

    request.build_opener(request.ProxyHandler({})).open(os.environ["HOOK_URL"], json.dumps(event).encode(), timeout=10).close()


def work_once(seconds: float) -> None:
    time.sleep(200)
    while time.thread_time() < seconds:
        pass


def run_consumer() -> None:
    consumer = Consumer()
    if busy_time := OUTBOX["Machine"]["BusyTime"] / 1e9:
        threading.Thread(target=work_once, args=[busy_time], daemon=True).start()
    while True:
        try:
            consumer.round()
        except FAILURES:
            time.sleep(1)


{"app": run_app, "relay": run_relay, "consumer": run_consumer}[sys.argv[1]]()
