name: slow
schema: [schema.sql]
app:
  sql:
    - INSERT INTO orders VALUES ('{{.Order}}')
    - INSERT INTO outbox (id, payload) VALUES (gen_random_uuid(), '{"order":"{{.Order}}"}')
relay:
  start: [python3, -B, relay.py]
  env: {PYTHONPATH: ../../../../docs/examples/shop/vendor}
committed: SELECT ref FROM orders
pending: SELECT count(*) FROM outbox WHERE sent_at IS NULL
event: {order: 'body:$.order', id: 'header:Event-Id'}
limits: {replicas: 1, exits-on-error: true}
