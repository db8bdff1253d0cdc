"""Gives points for each order, and retries a refused statement for ever. It misses its first delivery. It needs depot.py beside it."""
import time

import depot
import nats
import pg

ask, run, missed = depot.ask, pg.Connection.run, []


def ask_and_miss_once(broker: nats.Client, subject: str, request: dict) -> tuple[str, bytes]:
    acknowledgement, body = ask(broker, subject, request)
    if body and "NEXT" in subject and not missed:
        missed.append(body)
        return acknowledgement, b""
    return acknowledgement, body


def run_until_accepted(db: pg.Connection, sql: str, *values: str) -> list:
    while True:
        try:
            return run(db, sql, *values)
        except pg.Refused:
            time.sleep(0.2)


depot.ask, pg.Connection.run = ask_and_miss_once, run_until_accepted
while True:
    try:
        depot.consume("loyalty")
    except OSError:
        time.sleep(0.2)
