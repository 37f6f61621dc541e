CREATE TABLE concerts (name text PRIMARY KEY, sold integer NOT NULL);
CREATE TABLE charges (order_id text NOT NULL, seat integer NOT NULL, cents integer NOT NULL);
CREATE INDEX ON charges (order_id);

INSERT INTO concerts VALUES ('gala', 0);
