# The tests choose the broker, may remove the pending query, and give each role the drawn settings as OUTBOX.
name: drawn
schema: [schema.sql]
broker: {kind: nats, topics: [orders]}
services:
  redis:
    start: [redis-server, --bind, 127.0.0.1, --port, '{{.Port}}', --dir, '{{.Files}}', --save, '']
app:
  start: [python3, -SB, outbox.py, app]
  stdio: true
relay:
  start: [python3, -SB, outbox.py, relay]
  replicas: 1
consumer:
  start: [python3, -SB, outbox.py, consumer]
  names: [billing]
  applied: SELECT event_id, 'billing', count(*) FROM effects GROUP BY 1
committed: SELECT ref FROM orders
pending: SELECT count(*) FROM outbox WHERE NOT sent
event: {order: 'body:$.order', id: 'body:$.id'}
limits: {replicas: 1}
