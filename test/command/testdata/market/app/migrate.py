"""Creates the tables, and leaves a key in a volume."""
import os
import pathlib

import pg

db = pg.Connection(os.environ["DATABASE_URL"])
db.run("CREATE EXTENSION vector")
db.run("""
CREATE TABLE orders (id bigserial PRIMARY KEY, ref text NOT NULL);
CREATE TABLE outbox (id bigserial PRIMARY KEY, body text NOT NULL, sent boolean NOT NULL DEFAULT false);
""")
pathlib.Path("/keys/signing").write_text("key")
