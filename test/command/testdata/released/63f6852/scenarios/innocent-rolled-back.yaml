# The business rolls an order back, and the reply to that is lost.
version: 1
target: polling
workload:
  - place: {order: o1, customer: c1}
  - abort: {order: x1, customer: c1}
  - place: {order: o2, customer: c1}
faults:
  - at: app.0/postgres "rollback" #1 unanswered
    do: cut
