/**
 * A user may edit a `migrate` function after `seedraft dev` has already run it. Tests whether the
 * edited function then runs on the original rows, on the migrated rows, or not at all.
 */
import { rmSync } from 'node:fs';
import { transformSync } from 'esbuild';
import { defineMachine, table } from 'seedraft';
import { connect } from 'seedraft/client';
import { expect, onTestFinished, test } from 'vitest';
import { browse } from '../../../packages/seedraft/src/dev/browse.ts';
import { migrationCodeOf } from '../../../packages/seedraft/src/dev/migration-code.ts';
import { handlers } from '../../machine/tables/alone.ts';
import { freePort } from '../../node/free-ports.ts';
import { temporaryFolder } from '../../tools/members.ts';
import { Reloading } from './reloading.ts';

const notes = (version, migrate, fields = { last: 0 }) =>
  defineMachine({
    version,
    state: () => ({ notes: table(), ...fields }),
    ...(migrate && { migrate: { notes: migrate } }),
    commands: handlers({ write: (state, text) => void state.notes.set([text, 1], text) }),
    invariants: { 'no note is empty': (state) => [...state.notes.values()].every(Boolean) },
    queries: { texts: (state) => [...state.notes.values()].join() },
  });
const upper = notes(2, (row, version) => (version < 2 ? row.toUpperCase() : row));
const twice = notes(2, (row, version) => (version < 2 ? row + row : row));

async function started() {
  const dev = new Reloading(temporaryFolder());
  onTestFinished(() => dev.stop());
  await dev.load(notes(1));
  await dev.command('write', 'a');
  const save = async (...saved) => [(await dev.load(...saved))?.choices, await dev.query('texts')];
  return { dev, save };
}

test('each save of a migrate runs on the earlier rows, and a failing one changes nothing', async () => {
  const { save } = await started();
  expect(await save(notes(2))).toEqual([undefined, 'a']);
  expect(await save(twice)).toEqual([undefined, 'aa']);
  expect(await save(notes(2, (row, _) => row.no.text))).toEqual([['reset'], 'aa']);
  expect(await save(notes(2, (row, _) => row, { next: 0 }))).toEqual([['reset'], 'aa']);
  expect(await save(upper)).toEqual([undefined, 'A']);

  const early = (row, version) => (version < 3 ? `${row}!` : row);
  expect(await save(notes(2, early))).toEqual([['migrate', 'keep'], 'A']);
  // `dev` has already rerun an edited `migrate`, which the user may have written for version 3.
  // Migrating to version 3 could then convert the rows twice, so `dev` asks what to do.
  expect(await save(notes(3, early))).toEqual([['migrate', 'keep'], 'A']);
  expect(await save(notes(3, early), 'keep')).toEqual([undefined, 'A!']);
});

test('a server that connects only once follows the rows through migrate, restore and reset', async () => {
  const clientListen = { host: '127.0.0.1', port: await freePort() };
  const dev = new Reloading(temporaryFolder(), { clientListen, isDev: true });
  onTestFinished(() => dev.stop());
  await dev.load(notes(1));
  const endpoints = [`127.0.0.1:${clientListen.port}`];
  const db = await connect({ endpoints, machine: notes(1), timeouts: { call: 60_000 } });
  onTestFinished(() => db.close({ within: 0 }));
  const live = db.live.texts()[Symbol.asyncIterator]();
  async function expectAfter(machine, choice, text, expected) {
    expect(await dev.load(machine, choice)).toBeNull();
    // Many entries make the next rows' log the shorter one.
    for (let count = 0; count < 10; count += 1) await db.commands.write(text);
    expect(await db.queries.texts()).toBe(expected);
    while ((await live.next()).value !== expected);
  }

  await expectAfter(notes(1), undefined, 'a', 'a');
  await expectAfter(upper, undefined, 'b', 'A,b');
  await expectAfter(twice, 'migrate', 'c', 'aa,c');
  await expectAfter(notes(1), 'restore', 'd', 'a,d');
  await expectAfter(notes(1), 'reset', 'e', 'e');
});

test('two branches with a version 2 each keep their own rows', async () => {
  const { dev, save } = await started();
  await save(upper);
  await dev.command('write', 'b');
  expect(await save(twice)).toEqual([['migrate', 'keep'], 'A,b']);
  expect(await save(twice, 'migrate')).toEqual([undefined, 'aa']);
  await dev.command('write', 'c');
  expect(await save(upper)).toEqual([undefined, 'A,b']);
  await dev.stop();
  expect(await save(twice)).toEqual([undefined, 'aa,c']);
  expect(await save(notes(2), 'keep')).toEqual([undefined, 'aa,c']);
  expect(await save(notes(2))).toEqual([undefined, 'aa,c']);
});

test('a migrate that is saved before its version converts no row twice', async () => {
  const { dev, save } = await started();
  const early = (row, version) => (version === 1 ? `${row.toUpperCase()}!` : `${row}!`);
  await save(upper);
  await save(notes(2, early));
  expect(await save(notes(3, early))).toEqual([undefined, 'A!']);

  const asking = (row, _) => `${row}?`;
  await save(notes(3, asking));
  await dev.command('write', 'b');
  expect(await save(notes(4, asking))).toEqual([['migrate', 'keep'], 'a?,b']);
  expect(await save(notes(4, asking), 'keep')).toEqual([undefined, 'a??,b?']);
});

test('removing migrate does not bring back the rows that had none', async () => {
  const { dev, save } = await started();
  await save(notes(2));
  await dev.command('write', 'b');
  await save(upper, 'migrate');
  expect(await save(notes(2))).toEqual([['migrate', 'keep'], 'A']);
});

test('a branch and main each get their rows back', async () => {
  const { dev, save } = await started();
  await save(upper);
  await dev.command('write', 'b');
  expect(await save(notes(1), 'restore')).toEqual([undefined, 'a']);
  await dev.command('write', 'c');
  expect(await save(upper)).toEqual([undefined, 'A,b']);
  expect(await save(notes(1), 'restore')).toEqual([undefined, 'a,c']);
});

test('an edited migrate that breaks an invariant changes nothing', async () => {
  const { save } = await started();
  await save(upper);
  expect(await save(notes(2, (row, _) => row.slice(1)))).toEqual([['reset'], 'A']);
});

test('an edited migrate runs again on imported rows, until a command has run', async () => {
  const { dev, save } = await started();
  await dev.stop();
  rmSync(`${dev.data.current}/dev-version`);
  expect(await save(twice)).toEqual([undefined, 'aa']);
  expect(await save(upper)).toEqual([undefined, 'A']);
  await dev.command('write', 'b');
  expect(await save(twice)).toEqual([['migrate', 'keep'], 'A,b']);
});

test('an edit counts if migrate uses the declaration, unless it changes only the layout', () => {
  const source = "var END = 'a b', text = 1; function up(row) { return { text: row.text + END }; }";
  const spec = { version: 2, migrations: new Map([['notes', '(row, _) => up(row)']]) };
  const hashOf = (...edit) =>
    migrationCodeOf(
      spec,
      transformSync(source.replace(', text', '; var text').replace(...edit)).code,
    ).hash;
  const edits = [
    ['a b', 'ab'],
    ['+', '-'],
    ['= 1', '= 2'],
    ['{ text', '{\n// Note\ntext'],
    [/row/g, 'row2'],
  ];
  expect(edits.map((edit) => hashOf(...edit) !== hashOf('', ''))).toEqual([
    true,
    true,
    false,
    false,
    false,
  ]);
});

test('on the page, a prefix finds the tuples that begin with it', async () => {
  const { dev } = await started();
  await dev.command('write', 7);
  const keysOf = (prefix) => {
    const bounds = { key: '', from: '', to: '', prefix };
    const request = { table: 'notes', index: '', bounds, reverse: false, page: 0 };
    return browse(dev.reloader.running.machine, request)
      .rows.map(([key]) => key)
      .join();
  };
  expect(['a', '"a"', '["a"]', '7', 'b'].map(keysOf)).toEqual([
    ...Array(3).fill('["a",1]'),
    '[7,1]',
    '',
  ]);
  expect(() => keysOf('["a", "x"]')).toThrow('part 2 of the keys is a number');
});
