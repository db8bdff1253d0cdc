name: batches
schema: [schema.sql]
broker: {kind: redis, topics: [orders]}
app:
  sql:
    - INSERT INTO orders VALUES ('{{.Order}}')
    - INSERT INTO outbox (ref) VALUES ('{{.Order}}')
relay:
  start: [python3, -SB, service.py, relay]
  env: &env
    PYTHONPATH: ../../../../docs/examples/shop:../../../simulator/testdata
    DATABASE_URL: '{{.Database.URL}}'
    BROKER_URL: '{{.Broker.URL}}'
consumer:
  start: [python3, -SB, service.py, worker]
  env: *env
  effects: [insert invoices]
committed: SELECT ref FROM orders
pending: SELECT count(*) FROM outbox
event: {order: 'body:$.order', id: 'body:$.id'}
limits: {replicas: 1, exits-on-error: true}
