name: cte-autocommit
schema: [schema.sql]
broker: {kind: nats}
app:
  start: [node, ../programs/app.js]
  stdio: true
  env: {MODE: 'cte'}
  abort: false
relay:
  start: [node, ../programs/relay.js]
  env: {SCAN: '1', POLL: '200'}
committed: SELECT ref, id FROM orders
pending: SELECT count(*) FROM outbox WHERE published_at IS NULL
event: {order: 'body:$.order', id: 'header:Event-Id'}
