# One customer places two orders, and the lower id commits later, so the events arrive
# out of order. The target polling guarantees no order.
version: 1
target: polling
replicas: 2
workload:
  - overlap: [{order: o1, customer: c1}, {order: o2, customer: c1}]
