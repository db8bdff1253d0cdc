version: 1
name: alarm
story: One event cannot go out. The manifest's alarm has to fire in time, to end afterwards, and to be silent otherwise.
symptoms:
  - events had stopped for hours, and nobody was paged
variants:
  - name: healthy
    watch: alarm
    workload: &first [{place: {order: o1, customer: c1}}]
    segments:
      - workload: &second [{place: {order: o2, customer: c2}}]
  - name: relay-down
    watch: alarm
    workload: *first
    segments:
      - workload: *second
        faults: [{at: at-rest, do: kill relay, for: the workload}]
  # In the next two variants the publisher has claimed the row. Only in the second does its process still run.
  - name: relay-frozen
    watch: alarm
    workload: *first
    segments:
      - workload: *second
        faults: [{at: first-publish, do: pause, for: the workload}]
  - name: relay-hangs
    watch: alarm
    workload: *first
    segments:
      - workload: *second
        faults: [{at: first-publish, do: hang, for: the workload}]
  - name: broker-outage
    watch: alarm
    workload: *first
    segments:
      - workload: *second
        faults: [{at: at-rest, do: cut all/broker, for: the workload}]
  - name: poison
    watch: alarm
    workload: *first
    segments:
      - workload: [{place: {order: o2, customer: c2, poison: true}}]
  # This stops a reader of the log, and blocks a polling loop whose publish has a timeout.
  - name: database-hangs
    watch: alarm
    workload: *first
    segments:
      - workload: *second
        faults: [{at: at-rest, do: hang relay/postgres, for: the workload}]
  # The loop waits for one statement, while its process still answers and can still query the database.
  - name: statement-hangs
    watch: alarm
    workload: *first
    segments:
      - workload: [{place: {order: o2, customer: c2}}, {place: {order: o3, customer: c3}}]
        faults: [{at: first-mark unanswered, do: hang, one_connection: true, for: the workload}]
