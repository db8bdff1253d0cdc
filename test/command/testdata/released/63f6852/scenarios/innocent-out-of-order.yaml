# Two orders of one customer, and the lower id commits later: the events come out
# of order. polling documents no ordering.
version: 1
target: polling
replicas: 2
workload:
  - overlap: [{order: o1, customer: c1}, {order: o2, customer: c1}]
