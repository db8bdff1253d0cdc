CREATE TABLE IF NOT EXISTS orders (ref text PRIMARY KEY);
CREATE TABLE IF NOT EXISTS outbox (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), at timestamptz NOT NULL DEFAULT clock_timestamp(), ref text NOT NULL, sent_at timestamptz);
