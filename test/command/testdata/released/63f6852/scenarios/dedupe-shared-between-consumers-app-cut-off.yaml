# The app loses its connection when it has committed.
version: 1
target: dedupe-shared-between-consumers
workload:
  - place: {order: o1, customer: c1}
  - place: {order: o2, customer: c1}
faults:
  - at: 'app.0/postgres "commit" #1 unanswered'
    do: cut
