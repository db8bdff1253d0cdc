"""Takes orders. It works only as its image's user, with the migration's key, the bucket of the store, and the owner's uploads."""
import json
import os
import pathlib
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pg


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        ref = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["ref"]
        pathlib.Path("/uploads", "last-order").write_text(ref)
        db = pg.Connection(os.environ["DATABASE_URL"])
        db.run("BEGIN")
        db.run("INSERT INTO orders (ref) VALUES (%s)", ref)
        db.run("INSERT INTO outbox (body) VALUES (%s)", json.dumps({"order": ref}))
        db.run("COMMIT")
        db.close()
        self.send_response(201)
        self.end_headers()


assert os.getuid() == 4321 and pathlib.Path("/keys/signing").exists() and pathlib.Path("/uploads/logo.txt").exists()
urllib.request.urlopen(os.environ["STORE_URL"])
ThreadingHTTPServer(("0.0.0.0", 8000), Handler).serve_forever()
