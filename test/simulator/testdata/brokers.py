"""The least of Redis's streams and of JetStream that outbox.py needs."""
import json
import os
import socket
from typing import Any, NamedTuple, Optional
from urllib.parse import unquote, urlsplit

from vendor import nats

TOPIC, GROUP = "orders", "billing"
BLOCKING_READ_SECONDS = 10


class Delivery(NamedTuple):
    receipt: str
    body: str


class Redis:
    def __init__(self, url: str) -> None:
        at = urlsplit(url)
        self.socket = socket.create_connection((at.hostname, at.port), timeout=3 * BLOCKING_READ_SECONDS)
        self.stream = self.socket.makefile("rb")
        if at.password:
            self.call("AUTH", unquote(at.password))

    def call(self, *words: object) -> Any:
        self.socket.sendall((f"*{len(words)}\r\n" + "".join(f"${len(str(word))}\r\n{word}\r\n" for word in words)).encode())
        return self.reply()

    def reply(self) -> Any:
        line = self.stream.readline().decode().strip()
        if not line or line[0] == "-" and "BUSYGROUP" not in line:
            raise ConnectionError(line)
        if line[0] not in "*$":
            return line[1:]
        if (size := int(line[1:])) < 0:
            return None
        return [self.reply() for _ in range(size)] if line[0] == "*" else self.stream.read(size + 2)[:-2].decode()

    def send(self, body: str) -> None:
        self.call("XADD", TOPIC, "*", "data", body)

    def subscribe(self, _ack_timeout: float) -> None:
        self.call("XGROUP", "CREATE", TOPIC, GROUP, 0, "MKSTREAM")

    def receive(self) -> Optional[Delivery]:
        found = self.call("XREADGROUP", "GROUP", GROUP, os.getpid(), "COUNT", 1, "BLOCK", 1000 * BLOCKING_READ_SECONDS, "STREAMS", TOPIC, ">")
        return first_of(found[0][1] if found else [])

    def reclaim(self) -> Optional[Delivery]:
        return first_of(self.call("XAUTOCLAIM", TOPIC, GROUP, os.getpid(), 0, 0, "COUNT", 1)[1])

    def ack(self, delivery: Delivery) -> None:
        self.call("XACK", TOPIC, GROUP, delivery.receipt)


def first_of(entries: list[Any]) -> Optional[Delivery]:
    return Delivery(entries[0][0], entries[0][1][1]) if entries else None


class JetStream(nats.Client):
    has_bucket = False

    def lock(self, key: str, ttl: float) -> bool:
        if not self.has_bucket:
            config = {"name": "KV_locks", "subjects": ["$KV.locks.>"], "max_msgs_per_subject": 1, "max_age": int(ttl * 1e9)}
            self.publish("$JS.API.STREAM.CREATE.KV_locks", json.dumps(config).encode(), {})
            self.has_bucket = True
        try:
            self.publish(f"$KV.locks.{key}", b"1", {"Nats-Expected-Last-Subject-Sequence": "0"})
        except ConnectionError as error:
            if "wrong last sequence" in str(error):
                return False
            raise
        return True

    def send(self, body: str) -> None:
        self.publish(TOPIC, body.encode(), {})

    def subscribe(self, ack_timeout: float) -> None:
        stream = os.environ["OUTBOXTEST_STREAM"]
        config = {"durable_name": GROUP, "deliver_subject": "deliveries", "ack_policy": "explicit", "ack_wait": int(ack_timeout * 1e9)}
        self.publish(f"$JS.API.CONSUMER.DURABLE.CREATE.{stream}.{GROUP}", json.dumps({"stream_name": stream, "config": config}).encode(), {})
        self.socket.sendall(b"SUB deliveries 2\r\n")
        self.socket.settimeout(None)

    def receive(self) -> Optional[Delivery]:
        words = self.line().split()
        if words[0] == "PING":
            self.socket.sendall(b"PONG\r\n")
        if words[0] not in ("MSG", "HMSG"):
            return None
        header_size = int(words[-2]) if words[0] == "HMSG" else 0
        return Delivery(words[3], self.stream.read(int(words[-1]) + 2)[header_size:-2].decode())

    def reclaim(self) -> Optional[Delivery]:
        return None  # the broker redelivers by itself

    def ack(self, delivery: Delivery) -> None:
        self.socket.sendall(f"PUB {delivery.receipt} 4\r\n+ACK\r\n".encode())
