CREATE TABLE accounts (name text PRIMARY KEY, money integer NOT NULL);
INSERT INTO accounts VALUES ('ann', 100), ('bob', 100);
