version: 1
name: downtime
story: A consumer is down for a week while the broker holds a duplicate. Or the relay is, while the clean-up jobs run.
symptoms:
  - an old event is applied a second time after a consumer was switched on again
  - the clean-up has deleted rows that were never sent
# A team may have chosen to keep its records for less than a week.
warns_unless: survives-long-downtime
variants:
  - name: consumer
    workload: [{place: {order: o1, customer: c1}}]
    faults:
      - {at: first-ack, do: kill consumer, for: the workload}
      - {do: elapse 168h}
  - name: relay
    workload: [{place: {order: o1, customer: c1}}, {bulk: {orders: 3}}]
    faults:
      - {at: first-publish, do: kill relay, for: the workload}
      - {do: elapse 168h}
