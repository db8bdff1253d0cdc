name: prefork
schema: [../slow/schema.sql]
broker: http
setup:
  - {http: POST /login, save: {token: 'header:Token'}}
app:
  start: [python3, -B, service.py, '{{.Port}}']
  env: {PYTHONPATH: ../../../../docs/examples/shop/vendor}
  place: {http: 'POST /orders/{{.Order}}', headers: {Authorization: '{{.Saved.token}}'}}
relay: app
committed: SELECT ref FROM orders
pending: SELECT count(*) FROM outbox WHERE sent_at IS NULL
event: {order: 'body:$.order', id: 'body:$.id'}
limits: {replicas: 1}
