# no-lost-event: o1 was committed and its event is not out after ten times the promise
# replay it: outboxtest replay targets/thirdparty/oagudo-outbox/found/east-of-utc.yaml
version: 1
target: ../east-of-utc.yaml
workload:
  - place: {order: o1, customer: c1}
