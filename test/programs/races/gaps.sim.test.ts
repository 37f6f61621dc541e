/** Proves that the search does not pass over a step that it ought to try, or else says so. */
import { describe, expect, test } from 'vitest';
import { hasServer } from '../servers/installed.ts';
import { findingsIn, search } from './shop.ts';

const clientOf = (body) => `import { operation } from 'seedraft/programs';
  const step = (route, input) => operation(route, async () =>
    (await fetch('http://shop/' + route, { method: 'POST', body: JSON.stringify(input) })).json());
  export default async () => { ${body} };`;

describe.skipIf(!hasServer('postgres'))('the search tries', () => {
  test('a step around another, which replaces a table and writes after its answer', async () => {
    const routes = `import pg from 'pg';
    const db = new pg.Pool({ host: 'db', user: 'postgres' });
    export const routes = { async buy(sql) {
      const [{ stock }] = await sql("SELECT stock FROM items WHERE name = 'print'");
      await db.query('SELECT pg_advisory_xact_lock(1); DROP TABLE jobs; CREATE TABLE jobs ()');
      setTimeout(() => db.query("UPDATE items SET stock = $1 WHERE name = 'print'", [stock - 1]), 10);
    } };`;
    const client = clientOf("await operation('visit', () => step('buy', {}));");
    // An entry of `ignore` is a whole name.
    const races = { allow: ['buy', 'visit + buy'], ignore: ['item'] };
    expect(findingsIn(await search(client, { races, files: { 'routes.js': routes } }))).toEqual({
      visit: expect.stringContaining('items.stock: -1 instead of -2'),
    });
  });

  test('a pause at a timer, on rows that are restored exactly', async () => {
    const files = {
      // PostgreSQL also has a type named `line`.
      'schema.sql': `CREATE TABLE hooks (url text);
        CREATE TABLE line AS SELECT 0 AS n;
        CREATE TABLE "Odd" (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, r int,
          twice int GENERATED ALWAYS AS (2 * r) STORED, j jsonb NOT NULL, b bytea, list text[]);
        CREATE TABLE child (odd int REFERENCES "Odd" ON DELETE CASCADE);
        INSERT INTO "Odd" (r, j, b, list) VALUES (0, 'null', '\\x00ff', ARRAY['it''s', NULL]);
        INSERT INTO child VALUES (1);`,
      // The lock belongs to a connection, which the pool hands to the other request.
      'app.js': `import { createServer } from 'node:http';
        import pg from 'pg';
        const db = new pg.Pool({ host: 'db', user: 'postgres' });
        createServer(async ({ url }, response) => {
          await db.query('SELECT pg_advisory_lock(hashtext($1))', [url]);
          const { rowCount } = await db.query('SELECT FROM hooks WHERE url = $1', [url]);
          await new Promise((resolve) => setTimeout(resolve, 30));
          if (rowCount === 0) await db.query('INSERT INTO hooks VALUES ($1)', [url]);
          await db.query('SELECT pg_advisory_unlock(hashtext($1))', [url]);
          await db.query('UPDATE "Odd" SET r = r + length(b) + length(list[1]) FROM child; UPDATE line SET n = n + 1');
          response.end('{}');
        }).listen(80);`,
    };
    const client = clientOf(`const url = 'http://shop/' + crypto.randomUUID();
      await operation('add', async () => (await fetch(url)).text());`);
    // With a new user for each trial, the URL would be masked.
    expect((await search(client, { files })).races).toMatchObject({
      findings: [{ allowEntries: ['add: hooks'] }],
      masked: [],
    });
  });

  test('no retry if it sees no commit, and says so', async () => {
    const files = {
      'schema.sql': `CREATE TABLE charges (id serial);
        CREATE FUNCTION charge() RETURNS int AS 'INSERT INTO charges DEFAULT VALUES RETURNING id' LANGUAGE sql;
        CREATE VIEW charging AS SELECT charge();`,
      'app.js': `import { createServer } from 'node:http';
        import pg from 'pg';
        const db = new pg.Pool({ host: 'db', user: 'postgres' }).on('error', () => {});
        createServer((_, response) => db.query('SELECT * FROM charging').catch(() => {}).then(() => response.end('{}'))).listen(80);`,
    };
    const { races } = await search(clientOf("await step('charge', {});"), {
      races: { retry: ['charge'] },
      files,
    });
    expect(races.notTried).toContainEqual({
      kind: 'retry',
      name: 'charge',
      reason: expect.stringContaining('no commit'),
    });
  });
});
