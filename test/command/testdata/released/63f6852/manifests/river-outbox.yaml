name: river
build: [[go, build, -o, bin/river, .]]
schema: {files: [schema.sql], run: [bin/river, migrate]}
app:
  start: [bin/river, app]
  place: {http: POST /orders, body: '{"ref":"{{.Order}}","customer":"{{.Customer}}"}'}
  abort: {http: POST /orders, body: '{"ref":"{{.Order}}","customer":"{{.Customer}}","abort":true}'}
relay:
  start: [bin/river, relay]
committed: SELECT ref, id FROM orders
pending: SELECT count(*) FROM river_job WHERE state NOT IN ('completed', 'cancelled', 'discarded')
event: {order: 'body:$.ref', id: 'header:Event-Id'}
# An event is called lost after ten times this promise, a minute. Within it every job is rescued: the leader
# looks for jobs whose worker died every 30 seconds, and where it died itself the next one is elected after
# 15 to 21. Until then pending counts the job.
drain: {seconds: 6}
claims: [writes-survive-broker-outage]
