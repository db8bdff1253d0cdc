CREATE TABLE orders (ref text PRIMARY KEY);
CREATE TABLE outbox (id uuid PRIMARY KEY, payload text NOT NULL, tries integer NOT NULL DEFAULT 0, claimed_at timestamptz, sent_at timestamptz);
