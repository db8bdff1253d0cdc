version: 1
target: by-hand.yaml
workload:
  - place: {order: o1, customer: c1}
faults:
  - {at: 'app.0/destinations.mail "publish" #1 before', do: refuse, with: '451'}
