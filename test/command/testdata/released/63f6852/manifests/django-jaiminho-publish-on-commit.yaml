# The same with the library's default strategy, as its README configures it: NOTES.md says what comes of it.
name: django-jaiminho-publish-on-commit
build:
  - [python3, -m, venv, .venv]
  - [.venv/bin/pip, install, --quiet, --disable-pip-version-check, --require-hashes, --requirement, requirements.txt]
schema:
  files: [schema.sql]
  run: [.venv/bin/python, manage.py, migrate]
# The app publishes, and the relay only what the app could not: they run beside each other, and the relay is started
# again when it ends.
app:
  start:
    - sh
    - -c
    - |
      while :; do .venv/bin/python manage.py events_relay --run-in-loop --loop-interval 0.2; sleep 0.2; done &
      exec .venv/bin/python manage.py runserver --noreload --skip-checks '127.0.0.1:{{.Port}}'
  env: {PUBLISH_STRATEGY: publish-on-commit}
  place: {http: POST /orders, body: '{"ref":"{{.Order}}","customer":"{{.Customer}}"}'}
  abort: {http: POST /orders, body: '{"ref":"{{.Order}}","customer":"{{.Customer}}","abort":true}'}
  ready-within: 90
relay: app
committed: SELECT ref, id FROM orders
pending: SELECT count(*) FROM jaiminho_event WHERE sent_at IS NULL
event: {order: 'body:$.ref', id: 'header:Event-Id'}
