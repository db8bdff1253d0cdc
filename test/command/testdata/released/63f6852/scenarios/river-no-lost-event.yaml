# no-lost-event: o1 was committed and its event never reached the broker's log
# replay it: outboxtest replay targets/thirdparty/river/found/no-lost-event.yaml
version: 1
target: ../outbox.yaml
workload:
  - place:
      order: o1
      customer: c1
  - abort:
      order: x1
      customer: c1
faults:
  - at: 'relay.0/postgres "insert river_queue" #1 after'
    do: cut
