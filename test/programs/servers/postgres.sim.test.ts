/**
 * Proves: `postgres()` is PostgreSQL, with many sessions and in virtual time; its setup runs once;
 * and its faults lose what its settings allow, and no more.
 */
import { mkdirSync } from 'node:fs';
import path from 'node:path';
import { postgres, program } from 'seedraft/programs';
import { describe, expect, test } from 'vitest';
import { Project, ProjectCode, RealServers } from '../../../packages/programs/src/index.ts';
import { hasServer } from './installed.ts';
import { PG, Scripts } from './scripts.ts';

const scripts = new Scripts();

describe.skipIf(!hasServer('postgres'))('PostgreSQL', () => {
  test('has separate sessions, locks, notifications and timeouts; a seed repeats every byte', async () => {
    const play = await scripts.load(
      "db: postgres({ setup: './schema.sql' })",
      `${PG}
      async function script() {
        const [a, b] = [await open(), await open({ password: 'any' })];
        const found = { heard: [] };
        await a.query("INSERT INTO notes VALUES ('x'), ('y'); BEGIN");
        await a.query("COMMIT; BEGIN; SELECT FROM notes WHERE id = 'x' FOR UPDATE; SELECT pg_advisory_lock(7)");
        found.skipped = await b.one('SELECT id FROM notes ORDER BY id FOR UPDATE SKIP LOCKED');
        found.advisory = await b.one('SELECT pg_try_advisory_lock(7)');
        await b.query("SET lock_timeout = '20s'");
        const began = Date.now();
        found.blocked = [await b.one("DELETE FROM notes WHERE id = 'x'"), Math.round((Date.now() - began) / 1000)];
        await a.query('COMMIT; LISTEN news');
        a.on('notification', ({ payload }) => found.heard.push(payload));
        await b.query("NOTIFY news, 'hello'");
        const sleeping = b.one('SELECT pg_sleep(100)');
        await sleep(50);
        await a.query('SELECT pg_cancel_backend($1)', [b.processID]);
        found.cancelled = await sleeping;
        found.isOnTime = Math.abs((await a.one('SELECT clock_timestamp()')) - Date.now()) < 50;
        found.large = (await a.one("SELECT repeat('ab', 600000)")).length;
        found.program = await a.one("COPY notes TO PROGRAM 'true'");
        found.client = await a.one('SELECT host(inet_client_addr())');
        found.random = await a.one("SELECT random() || ' ' || gen_random_uuid() || current_setting('data_directory')");
        return found;
      }`,
    );
    const first = play();
    expect(first.found).toEqual({
      skipped: 'y',
      advisory: false,
      blocked: ['55P03', 20],
      heard: ['hello'],
      cancelled: '57014',
      isOnTime: true,
      large: 1_200_000,
      program: 'XX000',
      client: '10.0.0.2',
      random: expect.stringMatching(/^0\.\d+ [\da-f-]{36}\//),
    });
    expect(first.unrepeatable).toBeUndefined();
    expect(play([], 2).found.random).not.toBe(first.found.random);
    expect(play().hash).toBe(first.hash);
  });

  test('loses acknowledged commits only by a crash with synchronous_commit off', async () => {
    const play = await scripts.load(
      "db: postgres({ setup: './schema.sql', settings: { wal_writer_delay: '10s' } })",
      `${PG}
      async function script() {
        const db = await open();
        await db.query("INSERT INTO notes VALUES ('flushed')");
        await until(500);
        // A later commit writes the WAL of both, and the disk holds its flush back.
        await db.query("SET synchronous_commit = off; INSERT INTO notes VALUES ('lazy')");
        await until(700);
        db.query("SET synchronous_commit = on; INSERT INTO notes VALUES ('in flight')").catch(() => {});
        await until(2500);
        return (await open()).one("SELECT string_agg(id, ', ' ORDER BY id) FROM notes");
      }`,
    );
    const stall = { at: '400ms', 'disk-stall': 'db-1', stall: '1s' };
    const crash = (disk) => [stall, { at: '1s', crash: 'db-1', disk, restart: '100ms' }];
    expect(play(crash('dropped')).found).toBe('flushed');
    expect(play(crash('torn')).found).toMatch(/^flushed/);
    // The page cache outlives the processes.
    expect(play(crash('kept')).found).toMatch(/^flushed.*lazy$/);
    expect(play([{ at: '1s', own: 'SIGTERM', for: '500ms' }]).found).toBe(
      'flushed, in flight, lazy',
    );
  });

  test('a cut at the commit gives the client one error for both outcomes; a slow disk delays it', async () => {
    const play = await scripts.load(
      "db: postgres({ setup: './schema.sql' })",
      `${PG}
      async function script() {
        const db = await open();
        await until(200);
        await db.query('BEGIN');
        await db.query('INSERT INTO notes VALUES ($1)', ['x']);
        const error = await db.one('COMMIT');
        const isLate = performance.now() > 1000;
        await sleep(100);
        return [error, isLate, await (await open()).one('SELECT id FROM notes')];
      }`,
    );
    expect(play([{ at: '100ms', 'commit-cut': 'before' }]).found).toEqual([
      'ECONNRESET',
      false,
      null,
    ]);
    expect(play([{ at: '100ms', 'commit-cut': 'after' }]).found).toEqual([
      'ECONNRESET',
      false,
      'x',
    ]);
    const cuts = [
      [{ message: 'statement', nth: 3, when: 'before' }, null],
      [{ message: 'statement', matching: 'COMMIT', when: 'within' }, null],
      [{ message: 'statement', matching: 'COMMIT', when: 'after' }, 'x'],
      [{ message: 'result', nth: 3, when: 'before' }, 'x'],
    ];
    for (const [cut, stored] of cuts)
      expect(play([{ 'traffic-cut': cut }]).found).toEqual(['ECONNRESET', false, stored]);
    expect(play([{ at: '100ms', 'disk-stall': 'db-1', stall: '1s' }]).found).toEqual([
      null,
      true,
      'x',
    ]);
  });

  test('after a failover the names follow the roles, and the old primary replicates the new one', async () => {
    const play = await scripts.load(
      "db: postgres({ setup: './schema.sql', replica: true })",
      `${PG}
      const state = async (host) => (await open({ host })).one(
        "SELECT concat_ws(' ', host(inet_server_addr()), pg_is_in_recovery(), string_agg(id, ' ')) FROM notes");
      async function script() {
        const db = await open();
        await db.query("INSERT INTO notes VALUES ('copied')");
        await until(600);
        await db.query("INSERT INTO notes VALUES ('lost')");
        const before = [await state('db'), await state('db-replica')];
        await until(2000);
        await (await open()).query("INSERT INTO notes VALUES ('new')");
        await sleep(500);
        return [...before, await state('db'), await state('db-replica')];
      }`,
    );
    const { found, unrepeatable } = play([{ at: '500ms', failover: 'db-1', lag: '500ms' }]);
    expect(found).toEqual([
      '10.0.0.1 f copied lost',
      '10.0.0.2 t copied',
      '10.0.0.2 f copied new',
      '10.0.0.1 t copied new',
    ]);
    expect(unrepeatable).toBeUndefined();

    // The new primary is killed before it has heard of its promotion.
    const interrupted = play([
      { at: '500ms', failover: 'db-1', lag: '500ms' },
      { at: '900ms', hang: 'db-2' },
      { at: '1100ms', crash: 'db-2', disk: 'kept', restart: '100ms' },
    ]);
    expect(interrupted.found[2]).toBe('10.0.0.2 f copied new');
  });

  test('a primary that waits for its replica in a busy loop lets time pass, and then stops', async () => {
    const play = await scripts.load(
      "db: postgres({ setup: './schema.sql', replica: true })",
      `${PG}
      async function script() {
        await until(300);
        await (await open()).query("INSERT INTO notes VALUES ('x')");
        await until(2900);
        return (await open({ host: 'db-replica' })).one('SELECT id FROM notes');
      }`,
    );
    const { found, events } = play([
      { at: '200ms', pause: 'db-2', for: '2s' },
      { at: '500ms', own: 'SIGTERM', target: 'db-1', for: '2s' },
    ]);
    expect(found).toBe('x');
    expect(events).toBeLessThan(1000);
  });

  test('runs folders of SQL and programs as its setup, and again when what they read has changed', async () => {
    mkdirSync(path.join(scripts.path, 'migrations/2_rows'), { recursive: true });
    scripts.write(
      'migrations/1.sql',
      'CREATE TABLE words (word text); CREATE INDEX CONCURRENTLY ON words (word);',
    );
    scripts.write('migrations/2_rows/migration.sql', 'COPY words FROM stdin;\ncopied\n\\.\n');
    scripts.write('migrations/10.up.sql', 'UPDATE words SET word = upper(word);');
    scripts.write('migrations/10.down.sql', 'DROP TABLE words;');
    scripts.write(
      'fill.js',
      `${PG}
      import { readFileSync } from 'node:fs';
      const db = await open({ user: 'shop', database: process.env.NAME });
      await db.query('INSERT INTO words VALUES ($1)', [readFileSync('word.txt', 'utf8')]);
      await db.end();`,
    );
    const wordsAfter = async (word) => {
      scripts.write('word.txt', word);
      const setup = "['./migrations', program('./fill.js', { env: { NAME: 'a \"b' } })]";
      const play = await scripts.load(
        `db: postgres({ user: 'shop', database: 'a "b', setup: ${setup} })`,
        `${PG}
        const script = async () => (await open({ user: 'shop', database: 'a "b' })).one("SELECT string_agg(word, ' ') FROM words");`,
      );
      return play().found;
    };
    expect(await wordsAfter('first')).toBe('COPIED first');
    expect(await wordsAfter('second')).toBe('COPIED second');
  });

  test('an SQL file may include others, and runs again when one of them has changed', async () => {
    mkdirSync(path.join(scripts.path, 'sql/parts'), { recursive: true });
    scripts.write(
      'sql/all.sql',
      "\\ir parts/table.sql\n\\i sql/rooted.sql\n\\include beside.sql\n\\copy words from 'words.txt'\n",
    );
    scripts.write('sql/parts/table.sql', "CREATE TABLE words (word text);\n\\ir '../../a b.sql'");
    scripts.write('sql/rooted.sql', "INSERT INTO words VALUES ('rooted');");
    scripts.write('sql/beside.sql', "INSERT INTO words VALUES ('beside');");
    scripts.write('words.txt', 'copied\n');
    for (const word of ['first', 'second']) {
      scripts.write('a b.sql', `INSERT INTO words VALUES ('${word}');`);
      const play = await scripts.load(
        "db: postgres({ setup: './sql/all.sql' })",
        `${PG}
        const script = async () => (await open()).one("SELECT string_agg(word, ' ') FROM words");`,
      );
      expect(play().found).toBe(`${word} rooted beside copied`);
    }
  });

  test.each([
    [{ setup: program('./hides.cjs') }, /code 1\nnote: setup loads the native addon a\.node/],
    [{ setup: './lacks.sql' }, /psql:lacks\.sql:1: error: absent\.sql: No such file/],
    [{ setup: './itself.sql' }, /the setup \.\/itself\.sql failed/],
    [
      { setup: './wrong.sql' },
      /programs\.db: the setup \.\/wrong\.sql failed:\npsql:wrong\.sql:2: ERROR: +syntax error/,
    ],
    [
      { setup: program('./wrong.js') },
      /programs\.db: the setup \.\/wrong\.js failed: .*no such luck/s,
    ],
    [{ setup: './missing.sql' }, /the setup \.\/missing\.sql is neither a file nor a folder/],
    [
      { settings: { max_conections: 5 } },
      /does not start.*unrecognized configuration parameter "max_conections"/s,
    ],
    [
      { bin: './nowhere' },
      /there is no postgres in .*nowhere\. Install it \(apt-get install postgresql/,
    ],
  ])('%j is refused with its cause', async (options, message) => {
    scripts.write('wrong.sql', 'SELECT 1;\nSELEKT 2;');
    scripts.write('a.node', '');
    scripts.write('hides.cjs', "try { require('./a.node'); } catch { process.exit(1); }");
    scripts.write('lacks.sql', '\\ir absent.sql');
    scripts.write('itself.sql', '\\ir itself.sql');
    scripts.write('wrong.js', "throw new Error('no such luck');");
    const code = new ProjectCode(new Project({ root: scripts.path }));
    const project = { code, configFolder: '/project', realFolder: scripts.path };
    const servers = new RealServers({ programs: { db: postgres(options) }, client: '' }, project);
    await expect(servers.prepare()).rejects.toThrow(message);
  });
});
