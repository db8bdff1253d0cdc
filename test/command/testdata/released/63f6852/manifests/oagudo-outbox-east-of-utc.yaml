# The same, with the relay's database session in a time zone east of UTC: NOTES.md says what comes of it.
name: oagudo-outbox-east-of-utc
build: [[go, build, -o, bin/oagudo-outbox, .]]
schema: [schema.sql]
app:
  start: [bin/oagudo-outbox, app]
  place: {http: POST /orders, body: '{"ref":"{{.Order}}","customer":"{{.Customer}}"}'}
  abort: {http: POST /orders, body: '{"ref":"{{.Order}}","customer":"{{.Customer}}","abort":true}'}
relay:
  start: [bin/oagudo-outbox, relay]
  env: {PGTZ: Asia/Tokyo}
committed: SELECT ref, id FROM orders
pending: SELECT count(*) FROM outbox
event: {order: 'body:$.ref', id: 'header:Event-Id'}
drain: {seconds: 1}
