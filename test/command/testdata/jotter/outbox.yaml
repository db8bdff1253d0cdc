name: jotter
isolate: true
schema: [schema.sql]
broker: {kind: nats, topics: [orders.placed]}
app: {start: [python3, jotter.py], port: 8080, ready: port}
relay: app
requests: {run: [python3, client.py], port: 8080}
routes:
  POST /notes:
    decides: [insert notes]
    owes: [NoteAdded]
  POST /tags:
    decides: [insert tags]
    owes: [TagAdded]
