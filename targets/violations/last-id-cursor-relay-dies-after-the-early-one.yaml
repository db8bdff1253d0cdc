# The relay dies once it has stored its position, and the next one begins there.
version: 1
target: last-id-cursor
workload:
  - place: {order: o1, customer: c1}
  - overlap: [{order: o2, customer: c1}, {order: o3, customer: c1}]
faults:
  - at: 'relay.0/postgres "commit" of "update outbox" for o3 #1 after'
    do: kill
