name: fanout
schema: [schema.sql]
broker: {kind: nats, topics: [orders.events]}
destinations:
  hook:
    kind: http
    event: {order: 'body:$.order', id: 'header:Webhook-Id'}
  mail:
    kind: smtp
    event: {order: 'header:Subject', id: 'header:Message-ID'}
app:
  start: [python3, service.py]
  env:
    DATABASE_URL: '{{.Database.URL}}'
    NATS_URL: '{{.Broker.URL}}'
    HOOK_ADDR: '{{.Destinations.hook.Addr}}'
    MAIL_ADDR: '{{.Destinations.mail.Addr}}'
  place: {http: POST /orders, body: '{"reference": "{{.Order}}"}'}
relay: app
committed: SELECT reference, id FROM orders
pending: SELECT count(*) FROM outbox WHERE sent_at IS NULL
event: {order: 'body:$.order', id: 'header:Event-Id'}
