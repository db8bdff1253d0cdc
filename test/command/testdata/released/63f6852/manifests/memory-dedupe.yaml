name: memory-dedupe
schema: [schema.sql]
broker: {kind: nats}
app:
  start: [python3, ../programs/app.py]
  stdio: true
  abort: true
relay:
  start: [python3, ../programs/relay.py]
  env: {MODE: async-acks}
  replicas: 1
committed: SELECT ref, id FROM orders
pending: SELECT count(*) FROM outbox WHERE published_at IS NULL
event: {order: 'body:$.order', id: 'header:Event-Id'}
consumer:
  start: [python3, ../programs/consumer.py]
  env: {MODE: memory, NAME: billing}
  names: [billing]
  applied: SELECT event_id, consumer, count(*) FROM effects GROUP BY event_id, consumer
