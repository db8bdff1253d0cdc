# The app dies when the broker has answered it, before it writes anything.
version: 1
target: send-then-save
workload:
  - place: {order: o1, customer: c1}
faults:
  - at: 'app.0/broker "publish" #1 unanswered'
    do: kill
