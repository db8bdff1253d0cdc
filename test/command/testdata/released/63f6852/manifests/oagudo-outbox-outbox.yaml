name: oagudo-outbox
build: [[go, build, -o, bin/oagudo-outbox, .]]
schema: [schema.sql]
app:
  start: [bin/oagudo-outbox, app]
  place: {http: POST /orders, body: '{"ref":"{{.Order}}","customer":"{{.Customer}}"}'}
  abort: {http: POST /orders, body: '{"ref":"{{.Order}}","customer":"{{.Customer}}","abort":true}'}
relay:
  start: [bin/oagudo-outbox, relay]
committed: SELECT ref, id FROM orders
pending: SELECT count(*) FROM outbox
event: {order: 'body:$.ref', id: 'header:Event-Id'}
drain: {seconds: 3}
claims: [writes-survive-broker-outage]
