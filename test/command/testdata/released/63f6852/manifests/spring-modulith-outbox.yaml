name: spring-modulith
build:
  - [mvn, --quiet, --batch-mode, package]
  - [java, -Djarmode=tools, -jar, target/shop.jar, extract, --force, --destination, target/app]
schema:
  files: [schema.sql]
  # The service starts once and ends, so that the JVM keeps the classes that it has loaded: each start of a trial is shorter by half.
  run: [java, -XX:ArchiveClassesAtExit=target/app/shop.jsa, -XX:TieredStopAtLevel=1, -XX:+UseSerialGC, -Dspring.aot.enabled=true, -Dspring.context.exit=onRefresh, -jar, target/app/shop.jar]
  env:
    SPRING_DATASOURCE_URL: &database 'jdbc:postgresql://{{.Postgres.Host}}:{{.Postgres.Port}}/{{.Postgres.Database}}?sslmode=disable'
    SPRING_DATASOURCE_USERNAME: &user '{{.Postgres.User}}'
    SPRING_DATASOURCE_PASSWORD: &password '{{.Postgres.Password}}'
    # There is no broker yet. The client goes on trying.
    OUTBOXTEST_BROKER_URL: nats://127.0.0.1:1
    OUTBOXTEST_TOPIC: none
app:
  start: [java, -XX:SharedArchiveFile=target/app/shop.jsa, -XX:TieredStopAtLevel=1, -XX:+UseSerialGC, -Dspring.aot.enabled=true, -jar, target/app/shop.jar]
  env: {SPRING_DATASOURCE_URL: *database, SPRING_DATASOURCE_USERNAME: *user, SPRING_DATASOURCE_PASSWORD: *password}
  place: {http: POST /orders, body: '{"ref":"{{.Order}}","customer":"{{.Customer}}","abort":false}'}
  abort: {http: POST /orders, body: '{"ref":"{{.Order}}","customer":"{{.Customer}}","abort":true}'}
relay: app
committed: SELECT ref, id FROM orders
pending: SELECT count(*) FROM event_publication WHERE completion_date IS NULL OR status <> 'COMPLETED'
event: {order: 'body:$.ref', id: 'header:Event-Id'}
# A publication that a broken connection leaves is stale after 2 seconds, and submitted again within another.
drain: {seconds: 4}
# A connection that breaks while the service starts ends it: a supervisor starts it again.
limits: {exits-on-error: true}
claims: [writes-survive-broker-outage]
