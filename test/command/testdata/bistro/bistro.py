"""A correct service on MySQL whose addresses are in its source. Its table of orders has the name of its database.

It needs nats.py from the example shop, and uses the program mariadb as its driver.
With the argument stale-snapshot, its relay sees only the rows that existed at its start.
"""
import json
import os
import subprocess
import sys
import threading
import time
import uuid
from http.server import BaseHTTPRequestHandler, HTTPServer

import nats

SCHEMA = """
CREATE DATABASE IF NOT EXISTS `order`; USE `order`;
CREATE TABLE IF NOT EXISTS `order`.`order` (id binary(16) PRIMARY KEY, `key` varchar(80), paid tinyint(1) DEFAULT 0, items int unsigned DEFAULT 0, extra json);
CREATE TABLE IF NOT EXISTS outbox (id bigint AUTO_INCREMENT PRIMARY KEY, payload json, sent tinyint(1) DEFAULT 0)
"""
CHANGES = {"pay": "paid = 1", "add": "items = `order`.items + 1", "wrap": "extra = JSON_OBJECT('gift', JSON_OBJECT('state', 'wrapped'))"}


class Connection:
    def __init__(self, *arguments):
        address = os.environ.get("ADDRESS", "--host=db.internal").split()
        command = ["mariadb", "--no-defaults", *address, "--user=waiter", "--password=own", "--batch", "--raw", "--skip-column-names", "--unbuffered", "--skip-reconnect"]
        self.client = subprocess.Popen(command + list(arguments), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def run(self, sql):
        try:
            print(sql + "; SELECT 'end';", file=self.client.stdin, flush=True)
            rows = []
            for line in self.client.stdout:
                if line == "end\n":
                    return rows
                rows.append(line.rstrip("\n").split("\t"))
        except OSError:
            pass
        os._exit(1)  # the client has said why


def commit_with_event(sql, order, kind):
    event = json.dumps({"id": str(uuid.uuid4()), "type": kind, "order": order})
    db.run(f"BEGIN; {sql}; INSERT INTO `order`.outbox (payload) VALUES ('{event}'); COMMIT")


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        body, parts = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}"), self.path.split("/")
        if len(parts) == 2:
            order = uuid.uuid4()
            commit_with_event(f"INSERT INTO `order`.`order` (id, `key`) VALUES (X'{order.hex}', '{body['key']}')", str(order), "placed")
        else:
            order = uuid.UUID(parts[2])
            commit_with_event(f"UPDATE `order`.`order` SET {CHANGES[parts[3]]} WHERE `order`.id = X'{order.hex}'", str(order), parts[3])
        answer = json.dumps({"id": str(order)}).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)


def relay(own: Connection) -> None:
    try:
        broker = nats.Client("nats://localhost:4222")
        while True:
            for row, payload in own.run("SELECT id, payload FROM outbox WHERE sent = 0 ORDER BY id"):
                broker.publish("orders", payload.encode(), {})
                own.run(f"UPDATE outbox SET sent = 1 WHERE id = {row}")
            time.sleep(0.1)
    finally:
        os._exit(1)


db = Connection()
db.run(SCHEMA)
if not db.run("SELECT 1 FROM information_schema.tables WHERE table_schema = 'order' AND table_name = 'order'"):
    sys.exit("the catalog does not list the table")
own = Connection("order")
if "stale-snapshot" in sys.argv:
    own.run("START TRANSACTION WITH CONSISTENT SNAPSHOT")
threading.Thread(target=relay, args=[own], daemon=True).start()
HTTPServer(("", 8080), Handler).serve_forever()
