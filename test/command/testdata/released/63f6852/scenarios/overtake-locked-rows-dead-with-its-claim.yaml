# The relay dies when it has read the row, with another customer's order before.
version: 1
target: overtake-locked-rows
workload:
  - place: {order: o1, customer: c2}
  - place: {order: o2, customer: c1}
  - place: {order: o3, customer: c1}
faults:
  - at: 'relay.0/postgres "select outbox" #2 after'
    do: kill
    then: {restart: while backends linger}
