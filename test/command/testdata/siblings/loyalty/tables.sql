CREATE TABLE points (event text PRIMARY KEY);
