name: scheduled-request
schema: [schema.sql]
app:
  start: [python3, -B, service.py]
  place: {http: POST /orders, body: '{"reference":"{{.Order}}"}'}
  env:
    PYTHONPATH: ../shop/vendor
    DATABASE_URL: '{{.Database.URL}}'
    NATS_URL: '{{.Broker.URL}}'
    ORDERS_SUBJECT: '{{.Topic}}'
    CRON_SECRET: for-the-test
relay:
  every: 1m
  request: {http: GET /cron, headers: {Authorization: Bearer for-the-test}}
committed: SELECT reference FROM orders
pending: SELECT count(*) FROM outbox WHERE sent_at IS NULL
event: {order: 'body:$.order', id: 'header:Event-Id'}
claims: [one-owner]
