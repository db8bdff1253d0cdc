CREATE TABLE orders (
  id bigserial PRIMARY KEY,
  reference text NOT NULL UNIQUE,
  status text NOT NULL DEFAULT 'placed'
);
CREATE TABLE outbox (
  id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  seq bigserial,
  destinations text NOT NULL,
  payload text NOT NULL,
  sent_at timestamptz
);
