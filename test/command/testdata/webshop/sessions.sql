CREATE TABLE sessions (id text PRIMARY KEY, csrf text NOT NULL);
INSERT INTO sessions VALUES ('made-up-session-4711', 'made-up-csrf-4711');
