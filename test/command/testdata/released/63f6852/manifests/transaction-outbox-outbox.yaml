name: transaction-outbox
build: [[mvn, --quiet, --batch-mode, package]]
schema:
  files: [schema.sql]
  # The library makes its tables, and the JVM keeps the classes that it has loaded, so that each start of a trial is shorter.
  run: [java, -XX:ArchiveClassesAtExit=target/shop.jsa, -XX:TieredStopAtLevel=1, -XX:+UseSerialGC, -jar, target/shop.jar, prepare]
  env:
    DATABASE_URL: &database 'jdbc:postgresql://{{.Postgres.Host}}:{{.Postgres.Port}}/{{.Postgres.Database}}?user={{.Postgres.User}}&password={{.Postgres.Password}}&sslmode=disable'
    # There is no broker yet. The client goes on trying.
    OUTBOXTEST_BROKER_URL: nats://127.0.0.1:1
    OUTBOXTEST_TOPIC: none
    PORT: '0'
app:
  start: [java, -XX:SharedArchiveFile=target/shop.jsa, -XX:TieredStopAtLevel=1, -XX:+UseSerialGC, -jar, target/shop.jar]
  env: {DATABASE_URL: *database}
  place: {http: POST /orders, body: '{"ref":"{{.Order}}","customer":"{{.Customer}}","end":"commit"}'}
  abort: {http: POST /orders, body: '{"ref":"{{.Order}}","customer":"{{.Customer}}","end":"exception"}'}
relay: app
committed: SELECT ref, id FROM orders
pending: SELECT count(*) FROM txno_outbox WHERE NOT processed
event: {order: 'body:$.ref', id: 'header:Event-Id'}
claims: [writes-survive-broker-outage]
