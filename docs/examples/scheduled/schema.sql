CREATE TABLE orders (
  id bigserial PRIMARY KEY,
  reference text NOT NULL UNIQUE
);
CREATE TABLE outbox (
  id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  seq bigserial,
  payload text NOT NULL,
  attempts integer NOT NULL DEFAULT 0,
  claimed_at timestamptz,
  sent_at timestamptz
);
