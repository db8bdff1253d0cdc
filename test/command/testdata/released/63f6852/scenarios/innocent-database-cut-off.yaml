# The app refuses an order because its own database was cut off, while the
# broker is away as well.
version: 1
target: polling
replicas: 1
workload:
  - place: {order: o1, customer: c1}
  - place: {order: o2, customer: c1}
faults:
  - at: relay.0/broker "publish" #1 before
    do: hang
  - at: app.0/postgres "insert orders" #2 before
    do: cut
