# per-customer-order: the event of o2 came before that of o1, which the same customer had placed before
# replay it: outboxtest replay o-overtake-locked-rows/failures/overtake-locked-rows-per-customer-order-1.yaml
version: 1
target: overtake-locked-rows
workload:
  - place:
      order: o1
      customer: c1
  - place:
      order: o2
      customer: c1
faults:
  - at: 'relay.0/postgres "select outbox" #1 unanswered'
    do: kill
    then:
      restart: while backends linger
