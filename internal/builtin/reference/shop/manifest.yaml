name: shop
schema: [schema.sql]
broker: {kind: nats, queues: [kitchen, billing]}
app: {stdio: true, abort: true}
operations:
  pay:
    committed: SELECT ref FROM orders WHERE status = 'paid'
    events: [OrderPaid]
  # A fault-free trial shows the events of cancel.
  cancel:
    committed: SELECT ref FROM orders WHERE status = 'cancelled'
  delete:
    after: cancel
    gone: SELECT ref FROM orders
    events: [OrderDeleted]
relay: {replicas: 1}
consumer:
  names: [kitchen, billing]
  applied: SELECT event_id, consumer, count(*) FROM effects GROUP BY event_id, consumer
committed: SELECT ref, id FROM orders
pending: SELECT count(*) FROM outbox WHERE published_at IS NULL
event: {order: 'body:$.order', id: 'header:Event-Id', type: 'body:$.type', sequence: 'body:$.version'}
drain: {polls: 3, seconds: 0.2}
claims: [writes-survive-broker-outage, one-event-per-change, every-change-has-event, events-in-order]
limits: {replicas: 1}
# A built-in target may be on the real clock, so the alarm's times are seconds in place of minutes.
alarm:
  sql: SELECT 1 FROM outbox WHERE published_at IS NULL AND created_at < now() - interval '2' second
  within: 4s
