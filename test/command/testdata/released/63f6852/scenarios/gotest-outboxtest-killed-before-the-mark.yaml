# The relay has published and dies before anybody knows: the event goes out again.
version: 1
replicas: 1
workload:
  - place: {order: o1, customer: c1}
faults:
  - at: 'relay.0/broker "publish" #1 unanswered'
    do: kill
