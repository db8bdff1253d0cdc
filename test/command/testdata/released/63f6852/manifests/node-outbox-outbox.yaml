name: node-outbox
build: [[npm, ci, --no-audit, --no-fund]]
schema: [schema.sql]
app:
  start: [node, app.js]
  env: {DATABASE_URL: '{{.Postgres.URL}}'}
  place: {http: POST /orders, body: '{"reference":"{{.Order}}","customer":"{{.Customer}}"}'}
  abort: {http: POST /orders, body: '{"reference":"{{.Order}}","customer":"{{.Customer}}","abort":true}'}
relay:
  start: [node, relay.js]
  env: &broker
    DATABASE_URL: '{{.Postgres.URL}}'
    NATS_ADDRESS: '{{.Broker.Addr}}'
    NATS_USER: '{{.Broker.User}}'
    NATS_PASSWORD: '{{.Broker.Password}}'
    SUBJECT: '{{.Topic}}'
    STREAM: '{{.Stream}}'
  replicas: 2
consumer:
  start: [node, consumer.js]
  env: *broker
  names: [shipping]
  applied: SELECT event_id, consumer, count(*) FROM shipments GROUP BY event_id, consumer
# The server makes the order's id; the event names the order by it.
committed: SELECT reference, id FROM orders
pending: SELECT count(*) FROM outbox WHERE published_at IS NULL
event: {order: 'body:$.orderId', id: 'header:Event-Id'}
claims: [writes-survive-broker-outage]
