name: debezium-engine
build: [[mvn, -q, -B, package]]
schema: [schema.sql]
broker: {kind: nats, topics: ['outbox.event.*']}
app:
  sql:
    - INSERT INTO orders (ref, customer) VALUES ('{{.Order}}', '{{.Customer}}')
    - >-
      INSERT INTO outbox (id, aggregatetype, aggregateid, type, payload)
      VALUES (gen_random_uuid(), 'order', '{{.Order}}', 'OrderPlaced', jsonb_build_object('ref', '{{.Order}}', 'customer', '{{.Customer}}'))
relay:
  start: [java, -XX:+UseSerialGC, -XX:TieredStopAtLevel=1, -Xshare:auto, -jar, target/relay.jar, '{{.Files}}/relay.properties']
  ready: {log: 'Searching for WAL resume position|Processing messages'}
  ready-within: 90 # a JVM on a busy machine
  files:
    relay.properties: |
      name=outbox
      connector.class=io.debezium.connector.postgresql.PostgresConnector
      offset.storage=org.apache.kafka.connect.storage.FileOffsetBackingStore
      offset.storage.file.filename={{.Files}}/offsets.dat
      offset.flush.interval.ms=0
      database.hostname={{.Postgres.Host}}
      database.port={{.Postgres.Port}}
      database.user={{.Postgres.User}}
      database.password={{.Postgres.Password}}
      database.dbname={{.Postgres.Database}}
      topic.prefix=shop
      plugin.name=pgoutput
      publication.autocreate.mode=filtered
      table.include.list=public.outbox
      transforms=outbox
      transforms.outbox.type=io.debezium.transforms.outbox.EventRouter
      heartbeat.interval.ms=200
      status.update.interval.ms=200
      poll.interval.ms=50
      retriable.restart.connector.wait.ms=200
      slot.retry.delay.ms=200
committed: SELECT ref, id FROM orders
event: {order: 'body:$.ref', id: 'header:id', key: 'header:key'}
drain: {seconds: 3}
limits: {replicas: 1}
claims: [writes-survive-broker-outage]
