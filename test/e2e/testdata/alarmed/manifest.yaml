# Each test gives this target another alarm.
name: alarmed
schema: [schema.sql]
app:
  sql:
    - INSERT INTO orders VALUES ('{{.Order}}')
    - INSERT INTO outbox (id, payload) VALUES (gen_random_uuid(), '{"order":"{{.Order}}"}')
relay:
  start: [python3, -B, relay.py]
  env: {PYTHONPATH: ../../../../docs/examples/shop/vendor}
  ready: port
committed: SELECT ref FROM orders
pending: SELECT count(*) FROM outbox WHERE status <> 'sent'
event: {order: 'body:$.order', id: 'header:Event-Id'}
drain: {seconds: 20}
limits: {replicas: 1, exits-on-error: true}
