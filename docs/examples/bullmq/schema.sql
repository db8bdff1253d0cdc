CREATE TABLE orders (id bigserial PRIMARY KEY, reference text NOT NULL UNIQUE);
CREATE TABLE outbox (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), payload jsonb NOT NULL);
CREATE TABLE invoices (id bigserial PRIMARY KEY, reference text NOT NULL UNIQUE);
