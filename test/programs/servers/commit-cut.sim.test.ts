/**
 * Proves on the real servers what `commit-cut` takes for a commit, however it is spelled, and what
 * it leaves alone.
 */
import { describe, expect, test } from 'vitest';
import { RedisSession } from '../../../packages/programs/src/servers/sessions/redis-session.ts';
import { hasServer } from './installed.ts';
import { PG, REDIS, Scripts } from './scripts.ts';

const scripts = new Scripts();

const ADD = 'UPDATE account SET money = money + 1';
/** Each adds 1 and commits with its last query. A list stands for a query with parameters. */
const COMMITS = [
  [`/* app=shop /* nested; */ */ ${ADD} -- rollback`],
  ['BEGIN', ADD, 'COMMIT /* trace */'],
  ['begin', ADD, '-- why\nEND'],
  ['BEGIN', ADD, 'COMMIT AND CHAIN'],
  ['BEGIN', 'ROLLBACK AND CHAIN', ADD, 'SAVEPOINT s', 'ROLLBACK TO s', 'COMMIT WORK'],
  ['BEGIN', 'SELECT deposit(1)', ['COMMIT', []]],
  [`SELECT ';begin', $x$;begin$x$; ${ADD}; SELECT 1`],
  [`BEGIN; ${ADD}; COMMIT; SELECT 1`],
  [`WITH changed AS (${ADD} RETURNING money) SELECT * FROM changed`],
  ['SET synchronous_commit = off', `WITH changed AS (${ADD}) SELECT 1`],
  [['/* app */ UPDATE account SET money = money + $1', [1]]],
  ['CALL pay()'],
  [`DO $$ BEGIN ${ADD}; END $$`],
  ['SELECT deposit(1)'],
  [['SELECT * FROM deposit($1)', [1]]],
];
const NO_COMMITS = [
  "SELECT 'commit', count(*) FROM account -- ; COMMIT",
  'SELECT deposit(1) / 0',
  'UPDATE account SET money = 1 / 0',
  'BEGIN',
  ADD,
  'SELECT deposit(1)',
  'ROLLBACK',
  `${ADD}; ROLLBACK`,
  'BEGIN',
  ADD,
  'SELECT 1 / 0',
  'COMMIT',
  // Only the transaction status tells that this BEGIN has never run.
  'SELECT 1 / 0; BEGIN',
];

describe.skipIf(!hasServer('postgres'))('PostgreSQL', () => {
  scripts.write(
    'bank.sql',
    `CREATE TABLE account AS SELECT 0 AS money;
    CREATE FUNCTION deposit(int) RETURNS int LANGUAGE sql AS 'UPDATE account SET money = money + $1 RETURNING money';
    CREATE PROCEDURE pay() LANGUAGE plpgsql AS 'BEGIN ${ADD}; COMMIT; END';`,
  );

  /** Sends each list of queries on its own connection, after a cut of its own. */
  async function cut(when: string, lists: readonly unknown[][], first = 'SELECT 1') {
    const play = await scripts.load(
      "db: postgres({ setup: './bank.sql' })",
      `${PG}
      async function script() {
        const reader = await open();
        for (const query of ${JSON.stringify([first].flat())}) await reader.query(query);
        const found = [];
        for (const [at, queries] of ${JSON.stringify(lists)}.entries()) {
          const [db, before] = [await open(), await reader.one('SELECT money FROM account')];
          await until(210 + 150 * at);
          let sent = 0;
          for (const query of queries) {
            sent += 1;
            const [text, values] = typeof query === 'string' ? [query] : query;
            if ((await db.one({ text, values, queryMode: values && 'extended' }).catch(() => 0)) === 'ECONNRESET') break;
          }
          const isCut = (await db.one('SELECT 1')) !== 1;
          found.push({ isLastCut: isCut && sent === queries.length, added: (await reader.one('SELECT money FROM account')) - before });
          await db.end();
        }
        return found;
      }`,
    );
    return play(lists.map((_, at) => ({ at: `${200 + 150 * at}ms`, 'commit-cut': when }))).found;
  }

  test('a cut after a commit hides a write that has happened', async () => {
    const lists = [...COMMITS, [...NO_COMMITS, ADD]];
    expect(await cut('after', lists)).toEqual(lists.map(() => ({ isLastCut: true, added: 1 })));
  });

  test('a cut before a commit prevents it, also of a function that has written earlier', async () => {
    const lists = [...COMMITS, [NO_COMMITS[0], ...NO_COMMITS.slice(3, 8), NO_COMMITS.at(-1), ADD]];
    const earlier = ['SELECT deposit(7)', 'select * from deposit(7)'];
    const found = await cut('before', lists, earlier);
    expect(found).toEqual(lists.map(() => ({ isLastCut: true, added: 0 })));
  });
});

describe.skipIf(!hasServer('redis'))('Redis', () => {
  test('no read, error, empty pop or failed transaction is cut, and a script is', async () => {
    const play = await scripts.load(
      'db: redis()',
      `${REDIS}
      async function script() {
        const [db, other] = [open(), open()];
        const commands = await db.command();
        await db.watch('text');
        await other.set('text', 'x');
        await until(300);
        await db.multi().incr('n').exec();
        await db.multi().get('text').exec();
        await db.incr('text').catch(() => {});
        await db.blpop('list', 0.01);
        await db.sinter('a', 'b');
        const outcome = await db.eval("return redis.call('incr', 'n')", 0).catch(() => 'unknown');
        return { outcome, n: await other.get('n'), flags: commands.map(([name, , flags]) => [name, flags]) };
      }`,
    );
    const { flags, ...found } = play([{ at: '250ms', 'commit-cut': 'after' }]).found;
    expect(found).toEqual({ outcome: 'unknown', n: '1' });

    const misjudged = flags.filter(([name, all]) => {
      const [{ commits }] = new RedisSession().request(Buffer.from(`${name}\r\n`));
      return all.includes(commits ? 'readonly' : 'write');
    });
    expect(misjudged).toEqual([]);
  });

  test('of two cuts that wait together, the one that saw no commit is not tested', async () => {
    const play = await scripts.load(
      'db: redis(), idle: redis()',
      `${REDIS}
      async function script() {
        const db = open();
        await until(300);
        return await db.incr('n').catch(() => 'unknown');
      }`,
    );
    const cuts = [
      { at: '200ms', 'commit-cut': 'after', target: 'n1' },
      { at: '250ms', 'commit-cut': 'after', target: 'n2' },
    ];
    expect(() => play(cuts)).toThrow(/commit-cut at 250ms never struck/);
  });
});
