# Two orders commit late.
version: 1
target: last-id-cursor
workload:
  - overlap: [{order: o1, customer: c1}, {order: o2, customer: c1}]
  - overlap: [{order: o3, customer: c2}, {order: o4, customer: c2}]
