# no-ghost-event: the broker's log holds an event of x1, which the business rolled back
# replay it: outboxtest replay o-send-then-save/failures/send-then-save-no-ghost-event-1.yaml
version: 1
target: send-then-save
pace: batch
workload:
  - place:
      order: o1
      customer: c1
  - abort:
      order: x1
      customer: c1
  - place:
      order: o2
      customer: c1
