# The relay dies between the two messages of a transaction; another order follows.
version: 1
target: confirm-inside-transaction
workload:
  - place: {order: o1, customer: c1}
  - place: {order: o2, customer: c2}
faults:
  - at: 'relay.0/postgres "status" #1 after'
    do: kill
    drop: ['relay.0/broker "publish" #2 before']
