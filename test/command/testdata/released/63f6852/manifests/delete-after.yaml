name: delete-after
schema: [schema.sql]
broker: {kind: nats}
app:
  start: [python3, ../programs/app.py]
  stdio: true
  abort: true
relay:
  start: [python3, ../programs/relay.py]
  env: {MODE: delete-after}
  replicas: 2
committed: SELECT ref, id FROM orders
pending: SELECT count(*) FROM outbox WHERE true
event: {order: 'body:$.order', id: 'header:Event-Id'}
