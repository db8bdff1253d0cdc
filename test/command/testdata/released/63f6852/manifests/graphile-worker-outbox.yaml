name: graphile-worker
build: [[npm, ci, --no-audit, --no-fund]]
schema:
  files: [schema.sql]
  run: [node_modules/.bin/graphile-worker, --schema-only, --connection, '{{.Postgres.URL}}']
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
pending: SELECT count(*) FROM graphile_worker._private_jobs
event: {order: 'body:$.ref', id: 'header:Event-Id'}
# A job waits 3 seconds when its worker is gone, and as long when its first attempt failed.
drain: {seconds: 5}
claims: [writes-survive-broker-outage]
