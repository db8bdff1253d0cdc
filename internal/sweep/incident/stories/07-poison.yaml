version: 1
name: poison
story: The broker refuses the events of 150 orders for ever. Ordinary orders of other customers follow.
symptoms:
  - the same error for the same rows at every poll, and newer rows wait
  - message too large, and nothing has gone out since
  - head-of-line blocking
# A team may prefer to block behind such an event, to keep the order of all events.
warns_unless: survives-poison
variants:
  - workload:
      - place: {order: o1, customer: c1}
      - bulk: {orders: 150, prefix: poison, poison: true}
      - place: {order: o2, customer: c2}
      - place: {order: o3, customer: c3}
