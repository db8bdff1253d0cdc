# no-lost-event: five publishes of o1 fail in a row, as when the broker is away, and the library gives the message up
# replay it: outboxtest replay targets/thirdparty/pg-transactional-outbox-polling/found/five-publishes.yaml
version: 1
target: ../outbox.yaml
replicas: 1
workload:
  - place: {order: o1, customer: c1}
faults:
  - {at: 'relay.0/broker "publish" #1 before', do: cut}
  - {at: 'relay.0/broker "publish" #2 before', do: cut}
  - {at: 'relay.0/broker "publish" #3 before', do: cut}
  - {at: 'relay.0/broker "publish" #4 before', do: cut}
  - {at: 'relay.0/broker "publish" #5 before', do: cut}
