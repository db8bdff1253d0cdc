CREATE TABLE orders (
    id       bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    ref      text   NOT NULL UNIQUE,
    customer text   NOT NULL
);

CREATE TABLE outbox (
    id         bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    event_id   text   NOT NULL UNIQUE,
    payload    json   NOT NULL,
    handled_at timestamptz
);

CREATE INDEX outbox_unhandled ON outbox (id) WHERE handled_at IS NULL;

-- The table has no unique key, so a handler that runs twice leaves two rows.
CREATE TABLE effects (
    id        bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    order_ref text   NOT NULL,
    handler   text   NOT NULL
);
