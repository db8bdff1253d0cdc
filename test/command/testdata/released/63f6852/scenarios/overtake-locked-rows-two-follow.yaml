# Two events of the customer overtake the locked one.
version: 1
target: overtake-locked-rows
workload:
  - place: {order: o1, customer: c1}
  - place: {order: o2, customer: c1}
  - place: {order: o3, customer: c1}
faults:
  - at: 'relay.0/postgres "select outbox" #1 unanswered'
    do: kill
    then: {restart: while backends linger}
