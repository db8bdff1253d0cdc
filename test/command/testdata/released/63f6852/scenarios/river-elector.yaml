# no-lost-event: the connection breaks while River's elector subscribes, nobody leads any more, and a job whose claim was not
# answered is never rescued
# replay it: outboxtest replay targets/thirdparty/river/found/elector.yaml
version: 1
target: ../outbox.yaml
workload:
  - place: {order: o1, customer: c1}
faults:
  - at: 'relay.0/postgres "listen" #1 unanswered'
    do: cut
  - at: 'relay.0/postgres "update river_job" #1 unanswered'
    do: cut
