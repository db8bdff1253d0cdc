name: pg-transactional-outbox-polling
build: [[npm, ci, --no-audit, --no-fund]]
schema:
  files: [schema.sql]
  run: [node, migrate.js]
  env: {DATABASE_URL: '{{.Postgres.URL}}'}
app:
  start: [node, app.js]
  env: {DATABASE_URL: '{{.Postgres.URL}}'}
  place: {http: POST /orders, body: '{"ref":"{{.Order}}","customer":"{{.Customer}}"}'}
  abort: {http: POST /orders, body: '{"ref":"{{.Order}}","customer":"{{.Customer}}","abort":true}'}
relay:
  start: [node, relay.js]
  env:
    DATABASE_URL: '{{.Postgres.URL}}'
    NATS_ADDRESS: '{{.Broker.Addr}}'
    NATS_USER: '{{.Broker.User}}'
    NATS_PASSWORD: '{{.Broker.Password}}'
    SUBJECT: '{{.Topic}}'
  replicas: 2
committed: SELECT ref, id FROM orders
# A message that was given up is not pending; the library calls it abandoned.
pending: SELECT count(*) FROM outbox WHERE processed_at IS NULL AND abandoned_at IS NULL
event: {order: 'body:$.ref', id: 'header:Event-Id'}
# A message stays locked for 2 seconds after its relay died or its publish failed.
drain: {seconds: 4}
claims: [writes-survive-broker-outage]
