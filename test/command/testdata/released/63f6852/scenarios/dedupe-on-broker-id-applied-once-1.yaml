# applied-once: kitchen applied the event of o1 more than once
# replay it: outboxtest replay o-dedupe-on-broker-id/failures/dedupe-on-broker-id-applied-once-1.yaml
version: 1
target: dedupe-on-broker-id
workload:
  - place:
      order: o1
      customer: c1
faults:
  - at: 'relay.0/broker "publish" #1 unanswered'
    do: kill
