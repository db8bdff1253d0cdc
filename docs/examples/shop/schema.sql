CREATE TABLE orders (
  id bigserial PRIMARY KEY,
  reference text NOT NULL UNIQUE,   -- the caller's own number
  customer text NOT NULL,
  quantity integer NOT NULL CHECK (quantity > 0)
);
CREATE TABLE outbox (
  id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
  seq bigserial,
  payload text NOT NULL,
  sent_at timestamptz
);
