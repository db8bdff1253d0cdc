# no-lost-event: o1 was committed and its event never reached the broker's log
# replay it: outboxtest replay targets/thirdparty/graphile-worker/found/no-lost-event.yaml
version: 1
target: ../outbox.yaml
replicas: 1
workload:
  - place:
      order: o1
      customer: c1
  - abort:
      order: x1
      customer: c1
faults:
  - at: 'relay.0/postgres "listen" #1 before'
    do: cut
