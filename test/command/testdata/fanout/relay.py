"""Sends the outbox, which has a row for each destination. It is correct unless BUG names one of these:

any-succeeded  one row for all, marked if any destination took the event (as in TencentBlueKing/bk-lite, issue 4490)
after-mark     one row for all, and the mail goes out after the mark (as the webhook does in mohamedboukari/bunmail, issue 184)
retry-all      one row for all, sent to all until all take it (as foreseen in openedx/event-routing-backends, pull request 103)
in-line        a failure ends the round
swallowed      a row is marked although its mail has failed
"""
import http.client
import json
import os
import smtplib
import time
from contextlib import closing

from vendor import nats, pg

BUG = os.environ.get("BUG", "")
HAS_ONE_ROW = BUG in ("any-succeeded", "after-mark", "retry-all")
DATABASE_URL = os.environ.get("DATABASE_URL", "postgres://shop:shop@localhost:5432/shop")


def to_stream(event_id: str, payload: str) -> None:
    with closing(nats.Client(os.environ.get("NATS_URL", "nats://localhost:4222"))) as broker:
        broker.publish("orders.events", payload.encode(), headers={"Event-Id": event_id})


def to_hook(event_id: str, payload: str) -> None:
    with closing(http.client.HTTPConnection(os.environ.get("HOOK_ADDR", "localhost:9000"), timeout=5)) as hook:
        hook.request("POST", "/hooks", payload, {"Webhook-Id": event_id})
        if hook.getresponse().status != 200:
            raise ConnectionError("the webhook was refused")


def to_mail(event_id: str, payload: str) -> None:
    with closing(smtplib.SMTP(os.environ.get("MAIL_ADDR", "localhost:1025"), local_hostname="shop", timeout=5)) as mail:
        text = f"Message-ID: <{event_id}@shop.test>\nSubject: Your order {json.loads(payload)['order']}\n\nThank you."
        mail.sendmail("shop@shop.test", "ann@shop.test", text)


def send(destination: str, event_id: str, payload: str) -> bool:
    try:
        {"stream": to_stream, "hook": to_hook, "mail": to_mail}[destination](event_id, payload)
        return True
    except (OSError, http.client.HTTPException):
        return BUG == "swallowed" and destination == "mail"


def one_round(db: pg.Connection) -> None:
    failed: set[str] = set()
    for event_id, names, payload in db.run("SELECT id, destinations, payload FROM outbox WHERE sent_at IS NULL ORDER BY seq"):
        if names in failed and not HAS_ONE_ROW:  # each destination gets its events in order
            continue
        is_mail_late = BUG == "after-mark" and "mail" in names
        results = [send(name, event_id, payload) for name in names.split() if not (is_mail_late and name == "mail")]
        if any(results) if BUG == "any-succeeded" else all(results):
            db.run("UPDATE outbox SET sent_at = now() WHERE id = %s", event_id)
            if is_mail_late:
                send("mail", event_id, payload)
        elif BUG == "in-line":
            return
        else:
            failed.add(names)


def run() -> None:
    while True:
        try:
            with closing(pg.Connection(DATABASE_URL)) as db:
                while not db.run("SELECT 1 WHERE pg_try_advisory_lock(1)"):
                    time.sleep(0.2)
                while True:
                    one_round(db)
                    time.sleep(0.2)
        except (OSError, pg.Refused):
            time.sleep(0.2)
