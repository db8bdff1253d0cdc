name: django-jaiminho
build:
  - [python3, -m, venv, .venv]
  - [.venv/bin/pip, install, --quiet, --disable-pip-version-check, --require-hashes, --requirement, requirements.txt]
schema:
  files: [schema.sql]
  run: [.venv/bin/python, manage.py, migrate]
app:
  start: [.venv/bin/python, manage.py, runserver, --noreload, --skip-checks, '127.0.0.1:{{.Port}}']
  place: {http: POST /orders, body: '{"ref":"{{.Order}}","customer":"{{.Customer}}"}'}
  abort: {http: POST /orders, body: '{"ref":"{{.Order}}","customer":"{{.Customer}}","abort":true}'}
  ready-within: 90
relay:
  start: [.venv/bin/python, -u, manage.py, events_relay, --run-in-loop, --loop-interval, '0.2']
  ready: {log: run_in_loop}
  ready-within: 90
committed: SELECT ref, id FROM orders
pending: SELECT count(*) FROM jaiminho_event WHERE sent_at IS NULL
event: {order: 'body:$.ref', id: 'header:Event-Id'}
claims: [writes-survive-broker-outage]
