name: slowgo-gives-up
build: [[go, build, -o, bin/gives-up, .]]
schema: [../slow/schema.sql]
app:
  sql:
    - INSERT INTO orders VALUES ('{{.Order}}')
    - INSERT INTO outbox (id, payload) VALUES (gen_random_uuid(), '{"order":"{{.Order}}"}')
relay:
  start: [bin/gives-up, -tries=3]
committed: SELECT ref FROM orders
pending: SELECT count(*) FROM outbox WHERE sent_at IS NULL
event: {order: 'body:$.order', id: 'header:Event-Id'}
limits: {replicas: 1}
