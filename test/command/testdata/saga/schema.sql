CREATE TABLE orders (ref text PRIMARY KEY, status text NOT NULL DEFAULT 'new', version int NOT NULL DEFAULT 0, is_gift boolean);
CREATE TABLE outbox (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), type text NOT NULL, ref text NOT NULL);
CREATE TABLE inbox (event text PRIMARY KEY);
CREATE TABLE journal (event text);
CREATE TABLE shelves (name text PRIMARY KEY);
CREATE TABLE stock (item text PRIMARY KEY, quantity int NOT NULL);
INSERT INTO stock VALUES ('tea', 100000);
CREATE TABLE activity (ref text NOT NULL);
