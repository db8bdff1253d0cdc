name: async-mark-early
schema: [schema.sql]
broker: {kind: nats}
app:
  start: [python3, ../programs/app.py]
  stdio: true
  abort: true
relay:
  start: [python3, ../programs/relay.py]
  env: {MODE: async-mark-early}
  replicas: 1
committed: SELECT ref, id FROM orders
pending: SELECT count(*) FROM outbox WHERE published_at IS NULL
event: {order: 'body:$.order', id: 'header:Event-Id'}
