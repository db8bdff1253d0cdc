version: 1
name: backlog
story: 5,000 orders of as many customers wait when the relays start.
symptoms:
  - canceling statement due to statement timeout (57014) at every poll
  - the more rows wait, the slower the relay gets
  - a batch is too large for the broker, or outlasts its lease
variants:
  - pace: batch
    workload: [{bulk: {orders: 5000}}]
