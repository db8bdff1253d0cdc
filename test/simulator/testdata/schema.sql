CREATE TABLE orders (ref text PRIMARY KEY);
CREATE TABLE outbox (
    seq serial PRIMARY KEY,
    ref text NOT NULL,
    sent boolean NOT NULL DEFAULT false,
    attempts integer NOT NULL DEFAULT 0,
    claimed boolean NOT NULL DEFAULT false,
    claimed_until timestamptz
);
CREATE TABLE workers (id integer PRIMARY KEY, seen_at timestamptz);
INSERT INTO workers VALUES (1, NULL);
CREATE TABLE effects (seq serial PRIMARY KEY, event_id text NOT NULL, ref text NOT NULL);
