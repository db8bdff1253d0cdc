# The business rolls an order back.
version: 1
target: confirm-only-own
workload:
  - place: {order: o1, customer: c1}
  - abort: {order: x1, customer: c1}
