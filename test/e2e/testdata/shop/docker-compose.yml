services:
  db:
    image: postgres:16
    environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: secret}
  events:
    image: nats:2
    command: [-js]
  shop:
    build: .
    environment:
      DATABASE_URL: postgres://shop:secret@db:5432/shop
      NATS_URL: nats://events:4222
    ports: ['80:8000']
    depends_on: [db, events]
    restart: always
