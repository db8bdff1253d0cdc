# The dead relay's lock stands while the customer's next event goes out.
version: 1
target: overtake-locked-rows
workload:
  - place: {order: o1, customer: c1}
  - place: {order: o2, customer: c1}
faults:
  - at: 'relay.0/broker "publish" #1 before'
    do: kill
    then: {restart: while backends linger}
