name: listen-lossy
schema: [schema.sql]
broker: {kind: nats}
app:
  start: [node, ../programs/app.js]
  stdio: true
  env: {MODE: ''}
  abort: true
relay:
  start: [node, ../programs/relay.js]
  env: {SCAN: '0'}
committed: SELECT ref, id FROM orders
pending: SELECT count(*) FROM outbox WHERE published_at IS NULL
event: {order: 'body:$.order', id: 'header:Event-Id'}
