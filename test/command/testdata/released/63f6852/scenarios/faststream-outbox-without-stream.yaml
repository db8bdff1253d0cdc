# no-lost-event: the connection to NATS breaks under a publish that nobody acknowledges, and the row is deleted all the same
# replay it: outboxtest replay targets/thirdparty/faststream-outbox/found/without-stream.yaml
version: 1
target: ../without-stream.yaml
workload:
  - place: {order: o1, customer: c1}
faults:
  - at: 'relay.0/broker "publish" #1 before'
    do: cut
