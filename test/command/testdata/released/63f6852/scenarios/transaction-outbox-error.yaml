# no-lost-event: the transaction of x1 ends by an error, and the library commits the order without its event
# replay it: outboxtest replay targets/thirdparty/transaction-outbox/found/error.yaml
version: 1
target: ../error.yaml
workload:
  - place: {order: o1, customer: c1}
  - abort: {order: x1, customer: c1}
