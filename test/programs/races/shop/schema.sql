CREATE TABLE users (id serial PRIMARY KEY, email text NOT NULL, created timestamptz DEFAULT now());
CREATE TABLE accounts (name text PRIMARY KEY, balance int NOT NULL, changed timestamptz);
CREATE TABLE doctors (ward text, name text, on_call boolean DEFAULT true, PRIMARY KEY (ward, name));
CREATE TABLE tokens (token uuid PRIMARY KEY DEFAULT gen_random_uuid(), email text, used timestamptz);
CREATE TABLE sessions (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), email text);
CREATE TABLE items (name text PRIMARY KEY, stock int NOT NULL);
CREATE TABLE sales (id bigint GENERATED ALWAYS AS IDENTITY, item text REFERENCES items, buyer text);
CREATE TABLE charges (id serial PRIMARY KEY, key text, cents int);
CREATE TABLE invoices (id serial PRIMARY KEY, number int, buyer text);
CREATE TABLE jobs (id serial PRIMARY KEY, queue text, worker int);

INSERT INTO accounts SELECT 'account ' || n, 1000000 FROM generate_series(1, 5) n;
INSERT INTO items VALUES ('print', 4);
