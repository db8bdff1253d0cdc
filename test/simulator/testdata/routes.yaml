# The model plays the processes and the requests, so none of these commands runs.
name: routes
schema: [schema.sql]
broker: {kind: nats, topics: [shop]}
destinations:
  smtp: {kind: smtp}
  hook: {kind: http}
app:
  start: [app, '{{.Port}}', '{{.Database.URL}}', '{{.Broker.URL}}', '{{.Destinations.smtp.URL}}']
relay:
  start: [relay, '{{.Database.URL}}', '{{.Broker.URL}}', '{{.Destinations.smtp.URL}}']
  replicas: 1
consumer:
  start: [consumer, '{{.Database.URL}}', '{{.Broker.URL}}', '{{.Destinations.hook.URL}}']
requests:
  send: [{http: POST /0}]
limits: {replicas: 1}
