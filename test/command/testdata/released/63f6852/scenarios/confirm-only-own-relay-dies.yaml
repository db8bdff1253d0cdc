# The relay dies with its event out and comes back.
version: 1
target: confirm-only-own
workload:
  - place: {order: o1, customer: c1}
faults:
  - at: 'relay.0/broker "publish" #1 unanswered'
    do: kill
