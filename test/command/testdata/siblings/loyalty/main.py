"""Gives points for each order, and never exits after an error. It misses its first delivery. It needs depot.py beside it."""
import time

import depot
import nats
import pg

ask, missed = depot.ask, []


def ask_and_miss_once(broker: nats.Client, subject: str, request: dict) -> tuple[str, bytes]:
    acknowledgement, body = ask(broker, subject, request)
    if body and "NEXT" in subject and not missed:
        missed.append(body)
        return acknowledgement, b""
    return acknowledgement, body


depot.ask = ask_and_miss_once
while True:
    try:
        depot.consume("loyalty")
    except (OSError, pg.Refused):
        time.sleep(0.2)
