# A relay dies with a batch half published; the other one publishes it again.
version: 1
target: polling
pace: batch
replicas: 2
workload:
  - place: {order: o1, customer: c1}
  - place: {order: o2, customer: c1}
  - place: {order: o3, customer: c2}
faults:
  - at: relay.*/broker "publish" #2 unanswered
    do: kill
    then: {restart: never}
