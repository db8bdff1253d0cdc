# The app, the relay and the consumer are Go functions of this package: that is
# why no role says what to start.
name: polling
schema: [schema.sql]
# The queues are for RabbitMQ. Without a queue, a consumer misses the events that are
# published before it starts.
broker: {kind: nats, queues: [kitchen, billing]}
app: {stdio: true, abort: true}
relay: {replicas: 2}
consumer:
  names: [kitchen, billing]
  applied: SELECT event_id, consumer, count(*) FROM effects GROUP BY event_id, consumer
committed: SELECT ref, id FROM orders
pending: SELECT count(*) FROM outbox WHERE published_at IS NULL
event: {order: 'body:$.order', id: 'header:Event-Id'}
drain: {polls: 3, seconds: 0.2}
claims: [writes-survive-broker-outage]
# A built-in target may be on the real clock, so the alarm's times are seconds in place of minutes.
alarm:
  sql: SELECT 1 FROM outbox WHERE published_at IS NULL AND created_at < now() - interval '2' second
  within: 4s
