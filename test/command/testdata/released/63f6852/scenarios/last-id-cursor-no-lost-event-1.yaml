# no-lost-event: o2 was committed and its event never reached the broker's log
# replay it: outboxtest replay o-last-id-cursor/failures/last-id-cursor-no-lost-event-1.yaml
version: 1
target: last-id-cursor
workload:
  - place:
      order: o1
      customer: c1
  - overlap:
      - order: o2
        customer: c1
      - order: o3
        customer: c2
