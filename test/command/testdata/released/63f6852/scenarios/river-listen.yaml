# no-lost-event: the connection breaks while River's producer subscribes, and no job is worked any more
# replay it: outboxtest replay targets/thirdparty/river/found/listen.yaml
version: 1
target: ../outbox.yaml
workload:
  - place: {order: o1, customer: c1}
faults:
  - at: 'relay.0/postgres "listen" #4 unanswered'
    do: cut
