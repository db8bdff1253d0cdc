name: shop-in-parts
schema: by app
broker: {topics: [orders.placed]}
app:
  dockerfile: Dockerfile
  start: [orders]
  env: {DATABASE_URL: '{{.Postgres.URL}}'}
  ready: {log: the tables are there}
  stdio: true
  abort: true
relay:
  dockerfile: Dockerfile
  start: [relay]
  hosts: {db: postgres, events: broker}
  files: {etc/database: 'postgres://{{.Postgres.User}}:{{.Postgres.Password}}@db/{{.Postgres.Database}}'}
  env: {DATABASE_URL_FILE: '{{.Files}}/etc/database', NATS_URL: 'nats://{{.Broker.User}}:{{.Broker.Password}}@events'}
committed: SELECT ref FROM orders
pending: SELECT count(*) FROM outbox WHERE sent_at IS NULL
event: {order: 'body:$.order', id: 'header:Event-Id'}
