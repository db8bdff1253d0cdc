# The commit never reaches Postgres, and the event is out.
version: 1
target: send-then-save
workload:
  - place: {order: o1, customer: c1}
  - place: {order: o2, customer: c1}
faults:
  - at: 'app.0/postgres "commit" #2 before'
    do: cut
