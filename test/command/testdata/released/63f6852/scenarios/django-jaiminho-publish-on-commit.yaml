# no-lost-event: the app dies between its commit and the call of the decorated function, and nothing is kept of the event
# replay it: outboxtest replay targets/thirdparty/django-jaiminho/found/publish-on-commit.yaml
version: 1
target: ../publish-on-commit.yaml
workload:
  - place: {order: o1, customer: c1}
faults:
  - at: 'app.0/postgres "commit" #1 unanswered'
    do: kill
