# The same, with the publisher as the library's documentation writes it for NATS: NOTES.md says what comes of it.
name: faststream-outbox-without-stream
build:
  - [python3, -m, venv, .venv]
  - [.venv/bin/pip, install, --quiet, --disable-pip-version-check, --require-hashes, --requirement, requirements.txt]
schema:
  files: [schema.sql]
  run: [.venv/bin/python, migrate.py]
app:
  start: [.venv/bin/python, app.py]
  ready: {log: ready}
  ready-within: 90
  stdio: true
  abort: true
relay:
  start: [.venv/bin/python, relay.py]
  env: {WITHOUT_STREAM: "yes"}
  ready: {log: started successfully}
  ready-within: 90
committed: SELECT ref, id FROM orders
pending: SELECT count(*) FROM outbox
event: {order: 'body:$.ref', id: 'header:Event-Id'}
# A row whose relay died is leased for 3 seconds, and a relay without its database
# begins again after one to two.
drain: {seconds: 6}
claims: [writes-survive-broker-outage]
