# no-lost-event: the connection breaks while the worker asks for the ids of its tasks, and it never takes a job
# replay it: outboxtest replay targets/thirdparty/graphile-worker/found/tasks.yaml
version: 1
target: ../outbox.yaml
replicas: 1
workload:
  - place: {order: o1, customer: c1}
faults:
  - at: 'relay.0/postgres "select _private_tasks" #1 before'
    do: cut
