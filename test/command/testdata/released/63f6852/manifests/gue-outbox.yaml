name: gue
build: [[go, build, -o, bin/gue, .]]
schema: [schema.sql]
app:
  start: [bin/gue, app]
  place: {http: POST /orders, body: '{"ref":"{{.Order}}","customer":"{{.Customer}}"}'}
  abort: {http: POST /orders, body: '{"ref":"{{.Order}}","customer":"{{.Customer}}","abort":true}'}
relay:
  start: [bin/gue, relay]
  replicas: 2
committed: SELECT ref, id FROM orders
pending: SELECT count(*) FROM gue_jobs
event: {order: 'body:$.ref', id: 'header:Event-Id'}
# A job that failed is tried again after 1 to 2 seconds.
drain: {seconds: 4}
claims: [writes-survive-broker-outage]
