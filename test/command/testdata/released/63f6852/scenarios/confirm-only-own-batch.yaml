# The order is there when the relay starts.
version: 1
target: confirm-only-own
pace: batch
workload:
  - place: {order: o1, customer: c1}
  - place: {order: o2, customer: c2}
