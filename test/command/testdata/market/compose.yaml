# A project whose programs exist only in its images. MARKS_FIRST plants a bug in the relay.
x-market: &market
  build: {context: app, args: {BASE: "${BASE_IMAGE}"}}
  environment:
    DATABASE_URL: postgres://market:secret@db:5432/market
    NATS_URL: nats://broker:4222
    STORE_URL: http://store:9000/prices
    MARKS_FIRST: "${MARKS_FIRST:-}"
  volumes: [keys:/keys, ./uploads:/uploads]

services:
  api:
    <<: *market
    ports: ["18000:8000"]
    depends_on:
      migrate: {condition: service_completed_successfully}
      store: {condition: service_healthy}
  worker:
    <<: *market
    command: [relay.py]
    depends_on:
      migrate: {condition: service_completed_successfully}
  migrate:
    <<: *market
    command: [migrate.py]
    depends_on: [db]
  db:
    image: "${DATABASE_IMAGE}"
    environment: {POSTGRES_USER: market, POSTGRES_PASSWORD: secret}
  broker:
    image: nats:2
    command: [-js]
  store:
    image: "${STORE_IMAGE}"
    healthcheck: {test: [CMD, store, get, "http://localhost:9000/"]}
  create-buckets:
    image: "${STORE_IMAGE}"
    entrypoint: [store, put, "http://store:9000/prices"]
    depends_on:
      store: {condition: service_healthy}

volumes:
  keys:
