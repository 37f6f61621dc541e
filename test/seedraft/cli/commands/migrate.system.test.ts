/**
 * Proves what `migrate` reports about a backup: the changes and the invariants of a dry run, each
 * reason why it fails, and the conversion of Maps to tables.
 */
import { getHeapStatistics } from 'node:v8';
import { defineMachine, table } from 'seedraft';
import { describe, expect, test } from 'vitest';
import { checkedInvariants } from '../../../../packages/seedraft/src/cli/commands/migrate-preview.ts';
import { terminalWithMember } from './terminal.ts';

const STATE = "users: table().index('age', (user) => user.age), notes: table(), total: 0";

/** Saves a backup `old` of version 2. `define` writes the next definition to app.ts. */
async function withBackup(state, fill) {
  const machine = defineMachine({ name: 'app', version: 2, state, commands: { fill } });
  const shell = await terminalWithMember({ machine }, { SEEDRAFT_MACHINE: 'app.ts' });
  await shell.node.commands.fill();
  await shell.text('backup old');
  await shell.node.stop();
  const define = (more, fields = STATE) =>
    shell.write(
      'app.ts',
      `import { defineMachine, table } from 'seedraft';
      export default defineMachine({ name: 'app', version: 3, commands: { fill() {} },
        state: () => ({ ${fields} }), ...{ ${more} } });`,
    );
  return { ...shell, define };
}

describe('a backup with tables', () => {
  const withTables = () =>
    withBackup(
      () => ({ users: table().index('age', (user) => user.age), notes: table(), total: 0 }),
      (state) => {
        state.users.set('ada', { age: 36 });
        state.users.set('bob', { age: 7 });
        state.total = 2;
      },
    );

  test('shows what changes and what stays, and that the invariants hold', async () => {
    const { define, seedraft, text, json } = await withTables();
    define(`migrate: { users: (user, _) => (user.age < 18 ? { ...user, ward: 1n } : user), total: (n, _) => n },
      invariants: { counted: ({ users, total }) => users.size === total }`);
    expect(await seedraft('migrate old')).toMatchInlineSnapshot(`
      {
        "code": 0,
        "stderr": "",
        "stdout": "notes: 0 rows, unchanged: there is no migrate.notes
      users: the migration changes 1 of 2 rows
        key     'bob'
        before  { age: 7 }
        after   { age: 7, ward: 1n }
      total: the migration keeps this field
        stays   2
      The migrated rows keep 1 invariant.
      The dry run from version 2 to 3 has passed on 2 rows.
      ",
      }
    `);
    const { changes, ...summary } = await json('migrate old --json');
    expect(summary).toEqual({
      passed: true,
      from: 2,
      to: 3,
      rows: 2,
      changedIndexes: [],
      dropped: [],
      invariants: ['counted'],
    });
    expect(changes.find(({ name }) => name === 'notes').example).toBeNull();
    expect(changes).toContainEqual({
      name: 'users',
      isField: false,
      hasMigration: true,
      rows: 2,
      changedRows: 1,
      lostValues: [],
      example: { key: 'bob', before: { age: 7 }, after: { age: 7, ward: { $bigint: '1' } } },
    });

    define("migrate: { users: () => ({ age: 1, a: { b: { c: { d: 'x'.repeat(2000) } } } }) }");
    const long = await text('migrate old');
    expect(long).toMatch(/^ {2}after {3}(?=\{ age: 1, a: \{ b: \{ c: \{ d: 'x).{1000}\.{3}$/m);
    expect(long).toContain('total: a field, unchanged: there is no migrate.total\n');
    define('version: 2');
    expect(await text('migrate old')).toBe('The dry run of version 2 has passed on 2 rows.\n');
  });

  test('warns of lost values and of dropped tables', async () => {
    const { define, seedraft, json } = await withTables();
    define(
      'migrate: { users: (user, _) => ({ age: user.aeg + 1 }), total: (n, _) => n.sum * 2 }',
      'users: table(), total: 0',
    );
    expect(await seedraft('migrate old')).toMatchInlineSnapshot(`
      {
        "code": 0,
        "stderr": "warning: the machine no longer has notes. Members keep that data, unused.
      warning: after migrate.users, row.age is NaN in 2 rows, and was not before. Look for a misspelled property before you deploy, since a migration cannot be undone.
      warning: after migrate.total, total is NaN, and was not before. Look for a misspelled property before you deploy, since a migration cannot be undone.
      ",
        "stdout": "users: the migration changes 2 of 2 rows
        key     'ada'
        before  { age: 36 }
        after   { age: NaN }
      total: the migration changes this field
        before  2
        after   NaN
      The dry run from version 2 to 3 has passed on 2 rows.
      ",
      }
    `);
    const { changes, dropped } = await json('migrate old --json');
    expect(dropped).toContainEqual(expect.stringContaining('notes'));
    expect(changes[0].lostValues).toEqual([{ problem: 'row.age is NaN', rows: 2 }]);
  });

  test('fails for a migration that throws, a broken invariant, or an index that changed silently', async () => {
    const { define, refuses, json } = await withTables();
    define('migrate: { users: (user, _) => user.name.first }');
    await refuses('migrate old', /^error: the dry run has failed at .*ada.*TypeError/s, 1);

    define(`invariants: { fine: () => true, never: () => false,
      adult: ({ users }) => users.get('bob').age > 17, throws() { throw new Error('oh'); } }`);
    expect(await json('migrate old --json', 1)).toMatchInlineSnapshot(`
      {
        "error": {
          "code": "MIGRATION_FAILS",
          "message": "the invariant "never" does not hold on the migrated rows.
      the invariant "adult" does not hold on the migrated rows. The last rows that it read: state.users.get('bob') is { age: 7 }
      the invariant "throws" threw on the migrated rows: Error: oh",
        },
        "passed": false,
      }
    `);
    define('version: 2, invariants: { never: () => false }');
    await refuses('migrate old', 'the invariant "never" does not hold', 1);

    const reversed = STATE.replace('user.age', '-user.age');
    define('version: 2', reversed);
    await refuses('migrate old', /index users.age has other keys .* version 3, so/, 1);
    define('', reversed);
    expect((await json('migrate old --json')).changedIndexes).toEqual(['users.age']);
  });

  test('is refused for another machine, an earlier version, or --out', async () => {
    const { define, refuses, file } = await withTables();
    define("name: 'other'");
    await refuses(
      'migrate old',
      /IDENTITY_MISMATCH: .*app.*, not of .*other.* has the same name as in the backup/,
    );
    define('version: 1');
    await refuses(
      'migrate old',
      'has version 2, but the definition has version 1: give the definition version 2',
    );
    define('', 'total: 0');
    await refuses('migrate old', 'app.ts has no tables');
    define('');
    await refuses('migrate old --out new', 'leave out --out');
    await refuses('migrate old --out s3://b/new', '--out: give a local file');

    const store = await terminalWithMember();
    await store.text('backup keys');
    await store.refuses('migrate keys', 'give --machine FILE');
    await store.refuses(
      `migrate keys --machine ${file('app.ts')}`,
      'Only the state of a machine that is written with defineMachine',
    );
  });

  test('fails for the invariants, as not tested, if the rows would not fit into the heap', () => {
    const mebibytes = Math.ceil(getHeapStatistics().heap_size_limit / 2 ** 20);
    const check = (invariants) => {
      const machine = defineMachine({
        state: () => ({ rows: table() }),
        commands: { a() {} },
        invariants,
      });
      return checkedInvariants(machine(), [], mebibytes * 2 ** 20, []);
    };
    expect(check({})).toEqual({ checked: [], untested: [] });
    expect(check({ never: () => false }).untested).toMatchObject([
      { fails: true, sentence: expect.stringContaining(`--max-old-space-size=${20 * mebibytes}`) },
    ]);
  });
});

describe('a backup without tables', () => {
  const withMaps = (isShared = false) =>
    withBackup(
      () => ({ users: new Map(), total: 0 }),
      ({ users }) => {
        users.set('ada', { age: 36 });
        users.set('bob', isShared ? users.get('ada') : { age: 7 });
      },
    );
  const TIMERS = 'timers: { never: { at: () => undefined, run() {} } }';

  test('is converted, and written only with --out, to a new file', async () => {
    const { define, seedraft, text, json, refuses } = await withMaps();
    define('migrate: { users: ({ age }, _) => ({ age: age + 1 }) }', `${STATE}, fresh: 1`);
    expect(await seedraft('migrate old')).toMatchInlineSnapshot(`
      {
        "code": 0,
        "stderr": "",
        "stdout": "users: a table of 2 rows, from a Map, through migrate.users
      notes: a table of 0 rows, new
      total: kept
      fresh: new
      The conversion has passed. Give --out FILE to write it.
      ",
      }
    `);
    expect(await json('migrate old --json')).toMatchObject({
      passed: true,
      file: null,
      sharedObjects: 0,
    });
    expect(await text('migrate old --out new')).toMatch(/\nnew is written\. .* restore --help\n$/);
    expect(await text('rows export users --backup new')).toBe(
      '{"key":"ada","row":{"age":37}}\n{"key":"bob","row":{"age":8}}\n',
    );
    await refuses('migrate old --out new', 'FILE_EXISTS');
    expect(await text('backup --check old')).toMatch(/^of .*app.*, version 2$/m);
    expect(await text('backup --check new')).toMatch(/^of .*app.*, version 3, with tables$/m);
    expect((await json('backup --check new --json')).machine).toEqual({
      name: 'app',
      version: 3,
      hasTables: true,
    });
  });

  test('warns of shared objects and of unconverted times, and writes nothing if it fails', async () => {
    const { define, seedraft, refuses, exists } = await withMaps(true);
    define(TIMERS);
    const { stdout, stderr } = await seedraft('migrate old --out new --json');
    expect(JSON.parse(stdout)).toMatchObject({ file: 'new', sharedObjects: 1 });
    expect(stderr).toMatch(
      /held 1 object in several places\..*\nwarning: .*no migration has called dateOf/,
    );
    define(`${TIMERS}, migrate: { total: (time, _, { dateOf }) => dateOf(time) }`);
    expect((await seedraft('migrate old')).stderr).toMatch(
      /^warning: the old state held 1 object .*\n$/,
    );

    define('migrate: { users: (user, _) => user.name.first }');
    await refuses('migrate old --out other', /ada.*Nothing was written\.\n$/s, 1);
    expect(exists('other')).toBe(false);
  });
});
