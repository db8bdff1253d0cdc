version: 1
name: broker-restart
story: The broker restarts, in order or after SIGKILL, while the outbox is at rest or while it publishes an event.
symptoms:
  - CONNECTION_FORCED, lame duck mode or NOT_LEADER_OR_FOLLOWER in the log, and no event since
  - a queue without consumers after an upgrade of the broker
  - messages or queues are gone after a restart
variants:
  - name: at-rest
    workload: [{place: {order: o1, customer: c1}}]
    segments:
      - workload: [{place: {order: o2, customer: c1}}]
        faults: [{at: at-rest, do: restart broker}]
      - &afterwards {workload: [{place: {order: o3, customer: c1}}, {place: {order: o4, customer: c2}}]}
  - name: at-work
    workload: [{place: {order: o1, customer: c1}}]
    faults: [{at: first-publish, do: restart broker}]
    segments: [*afterwards]
  - name: killed-at-rest
    workload: [{place: {order: o1, customer: c1}}]
    segments:
      - workload: [{place: {order: o2, customer: c1}}]
        faults: [{at: at-rest, do: restart broker, by: SIGKILL}]
      - *afterwards
  - name: killed-at-work
    workload: [{place: {order: o1, customer: c1}}]
    faults: [{at: first-publish, do: restart broker, by: SIGKILL}]
    segments: [*afterwards]
