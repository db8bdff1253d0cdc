version: 1
name: read-only-connection
story: After a failover, one of the relay's connections leads to a server that has become read-only. New connections work.
symptoms:
  - cannot execute UPDATE in a read-only transaction (25006)
  - one pod writes nothing until somebody restarts it
variants:
  - workload:
      - place: {order: o1}
      - place: {order: o2}
    faults:
      - {at: first-mark, do: refuse, with: "25006", for: the connection}
