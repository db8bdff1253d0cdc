# The relay dies after it has published and before it marks the row, so the event is published again.
version: 1
replicas: 1
workload:
  - place: {order: o1, customer: c1}
faults:
  - at: 'relay.0/broker "publish" #1 unanswered'
    do: kill
