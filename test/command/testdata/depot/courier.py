"""A worker for the depot's events, which calls a webhook and sends a mail. It needs depot.py beside it, and ends at every error.

These arguments give it a bug. drops: it ignores a failed call. claims: it records the event first. keyless: each attempt has a new key.
"""
import json
import os
import smtplib
import sys
import urllib.request
import uuid

import depot
import nats
import pg


def notify(event: str, ref: str) -> None:
    key = str(uuid.uuid4()) if "keyless" in sys.argv else event
    try:
        urllib.request.urlopen(urllib.request.Request(f"http://localhost:9000/parcels/{ref}", b"{}", {"Idempotency-Key": key}), timeout=5).close()
    except OSError:
        if "drops" not in sys.argv:
            raise
    with smtplib.SMTP("localhost", 2525, "courier", timeout=5) as server:
        server.sendmail("depot@example.com", "ann@example.com", f"Message-ID: <{event}@example.com>\r\n\r\nYour parcel is on its way.")


def is_new(event: str) -> bool:
    return "claims" not in sys.argv or bool(pg.Connection(depot.DATABASE).run("INSERT INTO invoices VALUES (%s) ON CONFLICT DO NOTHING RETURNING 1", event))


broker, stream = nats.Client(depot.BROKER), os.environ["OUTBOXTEST_STREAM"]
broker.socket.settimeout(None)  # the broker ends a pull by the real clock
depot.ask(broker, f"CREATE.{stream}.courier", {"stream_name": stream, "config": {"durable_name": "courier", "ack_policy": "explicit", "ack_wait": 10**9}})
while True:
    acknowledgement, body = depot.ask(broker, f"MSG.NEXT.{stream}.courier", {"batch": 1, "expires": 10**9})
    if body:
        if is_new(json.loads(body)["event"]):
            notify(**json.loads(body))
        broker.socket.sendall(f"PUB {acknowledgement} 4\r\n+ACK\r\n".encode())
