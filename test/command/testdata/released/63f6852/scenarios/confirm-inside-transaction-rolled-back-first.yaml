# The relay dies between the two messages of a transaction, behind one that the business rolled back.
version: 1
target: confirm-inside-transaction
workload:
  - abort: {order: x1, customer: c1}
  - place: {order: o1, customer: c1}
  - place: {order: o2, customer: c2}
faults:
  - at: 'relay.0/postgres "status" #1 after'
    do: kill
    drop: ['relay.0/broker "publish" #2 before']
