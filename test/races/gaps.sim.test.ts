/** Proves that the search does not pass over a step that it ought to try, or else says so. */
import { describe, expect, test } from 'vitest';
import { hasServer } from '../servers/installed.ts';
import { findingsIn, search } from './shop.ts';

const clientOf = (body) => `import { operation } from 'seedraft/programs';
  const step = (route, input) => operation(route, async () =>
    (await fetch('http://shop/' + route, { method: 'POST', body: JSON.stringify(input) })).json());
  export default async ({ client, iteration }) => { const user = client + '-' + iteration; ${body} };`;

describe.skipIf(!hasServer('postgres'))('the search tries', () => {
  test('a toggle, which changes nothing if it is sent twice in turn', async () => {
    const routes = (lock) => `export const routes = { async like(sql, { user }) {
      await sql('SELECT ${lock}');
      const gone = await sql('DELETE FROM users WHERE email = $1 RETURNING id', user);
      if (gone.length === 0) await sql('INSERT INTO users (email) VALUES ($1)', user);
    } };`;
    const like = (lock) =>
      search(clientOf("await step('like', { user });"), { files: { 'routes.js': routes(lock) } });
    expect(findingsIn(await like('1'))).toEqual({
      like: expect.stringContaining('users: 2 new rows instead of no new row'),
    });
    expect((await like('pg_advisory_xact_lock(1)')).verdict).toBe('pass');
  });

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

  test('the retry of a step that may race', async () => {
    const races = { allow: ['charge'], retry: ['charge'] };
    const result = await search(clientOf("await step('charge', { key: user });"), { races });
    expect(findingsIn(result)).toEqual({ charge: expect.stringContaining('answer was lost') });
  });

  test('a rare step of a random client whose first iterations are alike', async () => {
    const client = clientOf(`if (Math.random() > 1 || iteration % 8 > 0) await step('count', {});
      else await step('deposit', { account: 'account 1', amount: 5 });`);
    expect(Object.keys(findingsIn(await search(client)))).toEqual(['deposit']);
  });

  test('a retry, and tells if the service has died before it', async () => {
    const app = `import { createServer } from 'node:http';
      import pg from 'pg';
      const db = new pg.Client({ host: 'db', user: 'postgres' });
      await db.connect();
      createServer(async ({ url }, response) => {
        await db.query('INSERT INTO items VALUES ($1, 0) ON CONFLICT DO NOTHING', [url]);
        response.end('{}');
      }).listen(80);`;
    const client = clientOf(
      "await operation('add', async () => (await fetch('http://shop/' + user)).json());",
    );
    const { races } = await search(client, { races: { retry: ['add'] }, files: { 'app.js': app } });
    expect(races.notes).toEqual([expect.stringMatching(/^"add": a retry met no service.*shop-1/)]);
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
