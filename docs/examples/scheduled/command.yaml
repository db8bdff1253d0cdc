name: scheduled-command
schema: [schema.sql]
app:
  sql:
    - INSERT INTO orders (reference) VALUES ('{{.Order}}')
    - INSERT INTO outbox (payload) VALUES ('{"order":"{{.Order}}"}')
relay:
  every: 1m
  start: [python3, -BS, send.py]
  env:
    PYTHONPATH: ../shop/vendor
    DATABASE_URL: '{{.Database.URL}}'
    NATS_URL: '{{.Broker.URL}}'
    ORDERS_SUBJECT: '{{.Topic}}'
committed: SELECT reference FROM orders
pending: SELECT count(*) FROM outbox WHERE sent_at IS NULL
event: {order: 'body:$.order', id: 'header:Event-Id'}
claims: [one-owner]
