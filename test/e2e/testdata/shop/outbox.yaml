name: shop-in-compose
schema: [schema.sql]
broker: {topics: [orders.placed]}
app:
  compose: docker-compose.yml
  service: shop
  place: {http: POST /orders, body: '{"ref":"{{.Order}}"}'}
relay: app
committed: SELECT ref FROM orders
pending: SELECT count(*) FROM outbox WHERE sent_at IS NULL
event: {order: 'body:$.order', id: 'header:Event-Id'}
