# The same, but an order that is not to be ends its transaction by an error, not by an exception: NOTES.md says what comes of it.
name: transaction-outbox-error
build: [[mvn, --quiet, --batch-mode, package]]
schema:
  files: [schema.sql]
  run: [java, -XX:ArchiveClassesAtExit=target/shop.jsa, -XX:TieredStopAtLevel=1, -XX:+UseSerialGC, -jar, target/shop.jar, prepare]
  env:
    DATABASE_URL: &database 'jdbc:postgresql://{{.Postgres.Host}}:{{.Postgres.Port}}/{{.Postgres.Database}}?user={{.Postgres.User}}&password={{.Postgres.Password}}&sslmode=disable'
    OUTBOXTEST_BROKER_URL: nats://127.0.0.1:1
    OUTBOXTEST_TOPIC: none
    PORT: '0'
app:
  start: [java, -XX:SharedArchiveFile=target/shop.jsa, -XX:TieredStopAtLevel=1, -XX:+UseSerialGC, -jar, target/shop.jar]
  env: {DATABASE_URL: *database}
  place: {http: POST /orders, body: '{"ref":"{{.Order}}","customer":"{{.Customer}}","end":"commit"}'}
  abort: {http: POST /orders, body: '{"ref":"{{.Order}}","customer":"{{.Customer}}","end":"error"}'}
relay: app
committed: SELECT ref, id FROM orders
pending: SELECT count(*) FROM txno_outbox WHERE NOT processed
event: {order: 'body:$.ref', id: 'header:Event-Id'}
claims: [writes-survive-broker-outage]
