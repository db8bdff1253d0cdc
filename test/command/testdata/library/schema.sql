CREATE TYPE shelf AS ENUM ('open', 'locked');
CREATE TABLE readers (id serial PRIMARY KEY, email text NOT NULL UNIQUE);
CREATE TABLE loans (
    id integer GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    reader_id integer NOT NULL REFERENCES readers,
    barcode text NOT NULL UNIQUE,
    shelf shelf NOT NULL DEFAULT 'open',
    label text GENERATED ALWAYS AS (upper(barcode)) STORED,
    status text NOT NULL DEFAULT 'out'
);
CREATE TABLE outbox (
    id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
    position bigserial,
    type text NOT NULL,
    payload jsonb NOT NULL,
    attempts integer NOT NULL DEFAULT 0,
    due_at timestamptz NOT NULL DEFAULT now(),
    sent_at timestamptz
);
