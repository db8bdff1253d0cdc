CREATE TABLE orders (ref text PRIMARY KEY);
CREATE TABLE outbox (seq serial PRIMARY KEY, ref text NOT NULL);
CREATE TABLE seen (key text PRIMARY KEY);
CREATE TABLE invoices (seq serial PRIMARY KEY, ref text NOT NULL);
