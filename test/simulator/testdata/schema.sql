CREATE TABLE orders (ref text PRIMARY KEY);
CREATE TABLE outbox (
    seq serial PRIMARY KEY,
    ref text NOT NULL,
    sent boolean NOT NULL DEFAULT false,
    attempts integer NOT NULL DEFAULT 0,
    claimed boolean NOT NULL DEFAULT false,
    claimed_until timestamptz
);
CREATE TABLE workers (id integer PRIMARY KEY, beats integer NOT NULL);
INSERT INTO workers VALUES (1, 0);
CREATE TABLE effects (seq serial PRIMARY KEY, event_id text NOT NULL, ref text NOT NULL);
