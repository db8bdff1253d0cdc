# The order committed, and its app died before it knew.
version: 1
target: polling
workload:
  - place: {order: o1, customer: c1}
  - place: {order: o2, customer: c1}
faults:
  - at: app.0/postgres "commit" #1 unanswered
    do: kill
