"""A relay whose timers take minutes. The variables POLL, PAUSE and TRIES set them."""
import mmap
import os
import signal
import struct
import threading
import time

import nats
import pg

POLL_SECONDS = float(os.environ.get("POLL", "60"))
PAUSE_SECONDS = float(os.environ.get("PAUSE", "300"))  # after a failed publish; only the process remembers it
MAX_TRIES = int(os.environ.get("TRIES", "1000000"))
# So many seconds after a failed publish, the relay stops sleeping, and asks the database without a pause.
SPIN_SECONDS = float(os.environ.get("SPIN", "inf"))


def publish(event_id: str, payload: str) -> bool:
    try:
        broker = nats.Client(os.environ["OUTBOXTEST_BROKER_URL"])
        broker.publish(os.environ["OUTBOXTEST_TOPIC"], payload.encode(), {"Event-Id": event_id, "Nats-Msg-Id": event_id})
        broker.close()
    except OSError:
        return False
    return True


def wait(db: pg.Connection, seconds: float, spin_from: float) -> None:
    end = time.monotonic() + seconds
    time.sleep(max(0.0, min(end, spin_from) - time.monotonic()))
    while time.monotonic() < end:
        db.run("SELECT 1")


def supervise(is_hasty: bool) -> None:
    """Returns in a forked worker. The master replaces one whose heartbeat is 30 s old, and a hasty one also any that it has not seen for so long."""
    beat = mmap.mmap(-1, 8)
    while True:
        seen_at = time.monotonic()
        struct.pack_into("d", beat, 0, seen_at)
        if (worker := os.fork()) == 0:
            threading.Thread(target=send_heartbeats, args=[beat], daemon=True).start()
            return
        while time.monotonic() - (seen_at if is_hasty else struct.unpack_from("d", beat)[0]) < 30:
            seen_at = time.monotonic()
            time.sleep(1)
        os.kill(worker, signal.SIGKILL)
        os.waitpid(worker, 0)


def send_heartbeats(beat: mmap.mmap) -> None:
    while True:
        struct.pack_into("d", beat, 0, time.monotonic())
        time.sleep(10)


def run() -> None:
    if os.environ.get("ALARM"):
        signal.alarm(3600)
    if master := os.environ.get("MASTER"):
        supervise(master == "hasty")
    db = pg.Connection(os.environ["OUTBOXTEST_POSTGRES_URL"])
    buffered: list[tuple[str, str]] = []  # what a client library keeps for its next connection
    spin_from = float("inf")
    while True:
        pause = POLL_SECONDS
        buffered = [event for event in buffered if not publish(*event)]
        for event_id, payload in db.run(f"SELECT id, payload FROM outbox WHERE sent_at IS NULL AND tries < {MAX_TRIES}"):
            if publish(event_id, payload):
                db.run("UPDATE outbox SET sent_at = now() WHERE id = %s", event_id)
            else:
                db.run("UPDATE outbox SET tries = tries + 1 WHERE id = %s", event_id)
                pause = PAUSE_SECONDS
                spin_from = min(spin_from, time.monotonic() + SPIN_SECONDS)
                if os.environ.get("BUFFER") and (event_id, payload) not in buffered:
                    buffered.append((event_id, payload))
        wait(db, pause, spin_from)


run()
