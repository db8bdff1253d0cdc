name: watermill-sql
build: [[go, build, -o, bin/watermill-sql, .]]
schema: {files: [schema.sql], run: [bin/watermill-sql, migrate]}
app:
  start: [bin/watermill-sql, app]
  place: {http: POST /orders, body: '{"ref":"{{.Order}}","customer":"{{.Customer}}"}'}
  abort: {http: POST /orders, body: '{"ref":"{{.Order}}","customer":"{{.Customer}}","abort":true}'}
relay:
  start: [bin/watermill-sql, relay]
  replicas: 2
committed: SELECT ref, id FROM orders
# What lies behind the position that the Forwarder's subscriber has acknowledged.
pending: >-
  SELECT count(*) FROM watermill_outbox m WHERE NOT EXISTS (SELECT FROM watermill_offsets_outbox o
  WHERE (m.transaction_id, m."offset") <= (o.last_processed_transaction_id, o.offset_acked))
event: {order: 'body:$.ref', id: 'header:_watermill_message_uuid'}
drain: {seconds: 3}
claims: [writes-survive-broker-outage]
