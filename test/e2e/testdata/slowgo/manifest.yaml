name: slowgo
build: [[go, build, -o, bin/relay, .]]
schema: [../slow/schema.sql]
app:
  sql:
    - INSERT INTO orders VALUES ('{{.Order}}')
    - INSERT INTO outbox (id, payload) VALUES (gen_random_uuid(), '{"order":"{{.Order}}"}')
relay:
  start: [bin/relay]
committed: SELECT ref FROM orders
pending: SELECT count(*) FROM outbox WHERE sent_at IS NULL
event: {order: 'body:$.order', id: 'header:Event-Id'}
limits: {replicas: 1}
