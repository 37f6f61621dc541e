-- The columns and keys that the adapter's manual asks for.
CREATE TABLE verification_token (identifier text, expires timestamptz NOT NULL, token text, PRIMARY KEY (identifier, token));
CREATE TABLE users (id serial PRIMARY KEY, name text, email text, "emailVerified" timestamptz, image text);
CREATE TABLE sessions (id serial PRIMARY KEY, "userId" int NOT NULL, expires timestamptz NOT NULL, "sessionToken" text NOT NULL);
CREATE TABLE accounts (id serial PRIMARY KEY, "userId" int NOT NULL, type text, provider text, "providerAccountId" text);
