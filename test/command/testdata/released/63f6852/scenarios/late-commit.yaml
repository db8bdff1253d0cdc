# The late commit: `late` gets a lower id than `early` and commits after it.
# A relay that remembers the last id it has read never publishes `late`.
#   outboxtest replay docs/examples/late-commit.yaml --times 5
version: 1
target: last-id-cursor
workload:
  - place: {order: before}
  - overlap: [{order: late}, {order: early}]
