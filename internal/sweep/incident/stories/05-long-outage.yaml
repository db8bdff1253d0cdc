version: 1
name: long-outage
story: The broker is away for ten minutes while 1,400 orders come, or only one. On the real clock, nine of the minutes pass only in the database.
symptoms:
  - rows are marked as failed or expired after an outage of the broker
  - checkout fails or hangs while the broker is down
  - the relay needs hours to catch up
variants:
  - name: many-orders
    workload: [{place: {order: o1, customer: c1}}]
    segments:
      - workload: [{bulk: {orders: 1400, customers: 100}}]
        faults: &outage
          - {at: at-rest, do: cut all/broker, for: the workload}
          - {do: elapse 10m}
  # A relay uses up the attempts of a single row fastest, and at the same pace on any machine.
  - name: one-order
    workload: [{place: {order: o1, customer: c1}}]
    segments:
      - workload: [{place: {order: o2, customer: c1}}]
        faults: *outage
