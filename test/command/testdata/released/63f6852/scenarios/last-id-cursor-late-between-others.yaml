# The late commit stands between orders that arrive.
version: 1
target: last-id-cursor
workload:
  - place: {order: o1, customer: c1}
  - overlap: [{order: o2, customer: c1}, {order: o3, customer: c2}]
  - place: {order: o4, customer: c1}
