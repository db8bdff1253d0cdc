# Two services in folders of their own. Only its database's start script has the tables of the second, whose name hints at no role.
services:
  orders:
    build: {context: orders, args: {BASE: "${BASE_IMAGE}"}}
    ports: ["18000:8080"]
    environment: {DATABASE_URL: 'postgres://depot@orders-db/orders', NATS_URL: 'nats://broker:4222', PORT: 8080}
  loyalty:
    build: {context: loyalty, args: {BASE: "${BASE_IMAGE}"}}
    environment: {DATABASE_URL: 'postgres://depot@loyalty-db/loyalty', NATS_URL: 'nats://broker:4222', TABLE: points}
  loyalty-db:
    image: postgres:none-such
    volumes: [./loyalty/tables.sql:/docker-entrypoint-initdb.d/tables.sql]
  orders-db:
    image: "${DATABASE_IMAGE}"
    volumes: [./orders/schema.sql:/docker-entrypoint-initdb.d/schema.sql]
  broker:
    image: nats:2
