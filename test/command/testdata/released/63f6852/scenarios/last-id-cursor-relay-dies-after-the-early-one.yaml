# The relay dies between the two, and the next one begins where it was.
version: 1
target: last-id-cursor
workload:
  - place: {order: o1, customer: c1}
  - overlap: [{order: o2, customer: c1}, {order: o3, customer: c1}]
faults:
  - at: 'relay.0/broker "publish" #2 after'
    do: kill
