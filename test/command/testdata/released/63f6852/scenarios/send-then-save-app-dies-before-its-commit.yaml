# The app dies with its commit on the way, and the event is out.
version: 1
target: send-then-save
workload:
  - place: {order: o1, customer: c1}
faults:
  - at: 'app.0/postgres "commit" #1 before'
    do: kill
