# The relay dies between the two messages of the second transaction.
version: 1
target: confirm-inside-transaction
workload:
  - place: {order: o1, customer: c1}
  - place: {order: o2, customer: c1}
faults:
  - at: 'relay.0/postgres "status" #2 after'
    do: kill
    drop: ['relay.0/broker "publish" #4 before']
