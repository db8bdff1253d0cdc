# no-lost-event: the connection breaks once before the handler is called, and the library gives the message up
# replay it: outboxtest replay targets/thirdparty/pg-transactional-outbox-replication/found/first-error.yaml
version: 1
target: ../outbox.yaml
workload:
  - place: {order: o1, customer: c1}
faults:
  - at: 'relay.0/postgres "select outbox" #1 before'
    do: cut
